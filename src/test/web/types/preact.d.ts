// Types for the parts of Preact that the web client uses.

export function html(element: any): any;
export function h<T>(type: T, props: PropertiesOf<T>): any;
export function render(element: any, parent: Element): void;
export class Component<P = any> {
  constructor(props?: P);
  props: P;
  forceUpdate(done?: () => void): void;
}
export function useState<T = any>(initial?: T | (() => T)): [T, (next: T | ((before: T) => T)) => void];
export function useReducer<S>(reduce: (state: S) => S, initial: S): [S, () => void];
export function useRef<T = any>(initial?: T): { current: T };
export function useMemo<T>(make: () => T, inputs: any[]): T;
export function useEffect(effect: () => any, inputs?: any[]): void;
export function useLayoutEffect(effect: () => any, inputs?: any[]): void;

type PropertiesOf<T> =
  T extends new (properties: infer P) => any ? P & { key?: any } : T extends (properties: infer P) => any ? P & { key?: any } : Attributes;

/** The attributes of an HTML element. */
type Attributes = { [handler: `on${string}`]: ((event: any) => unknown) | false | null | undefined; [name: string]: unknown };

declare global {
  /** An element of a template: see check.js. */
  function createElement<T>(type: T, properties: PropertiesOf<T>): any;

  /** All elements of the page are HTML or SVG. */
  interface Element extends HTMLOrSVGElement {}
}
