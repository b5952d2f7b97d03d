// A stub for Preact and htm. An element is just its markup and its interpolated values.

export const html = (strings, ...values) => ({ markup: strings.join('$').trim(), values });
export const useEffect = () => {};
export const useLayoutEffect = () => {};
export const useState = initial => [initial, () => {}];
