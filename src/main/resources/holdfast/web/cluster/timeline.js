// The SVG timeline: one lane per server, the gaps without a primary, and the writes per second on the same axis.

import { html, useLayoutEffect, useRef, useState } from '/lib/preact.js';
import { HISTORY_MS, niceMaximum, SILENT, writeRates } from './model.js';
import { gaps, laneParts } from './terms.js';
import { ROLE_WORDS, formatDuration, timelineText } from './words.js';

const LANE = 26;
const LANE_GAP = 6;
const TOP = 24; // space above the lanes, for the labels of periods without a primary
const CHART = 84;
const CHART_GAP = 18;
const AXIS = 22;
const LETTERS = { PRIMARY: 'P', BACKUP: 'B', CANDIDATE: '?', [SILENT]: '×' };

/**
 * Minimum drawn width of a period without a primary. A period of 84 ms would otherwise be invisible on a ten-minute
 * axis.
 */
const GAP_PIXELS_MIN = 3;

/** Width of one interval of the chart. */
const PART_PIXELS = 5;

const STEPS_MS = [100, 200, 500, 1_000, 2_000, 5_000, 10_000, 20_000, 60_000, 120_000];

/**
 * @param rates returns the writes per second in `count` equal intervals; by default derived from the commit index
 * @param chart renders a replacement for the rate chart
 * @param until everything after this time is hidden
 */
export function Timeline({ model, terms, ids, from, to, until = to, rates = null, chart = null }) {
  const [frame, width] = useWidth();
  const left = width < 560 ? 30 : 74;
  const right = 8;
  const x = time => left + ((Math.min(to, Math.max(from, time)) - from) / (to - from)) * (width - left - right);
  const lanesEnd = TOP + ids.length * (LANE + LANE_GAP);
  const chartEnd = lanesEnd + CHART_GAP + CHART;
  const area = { x, from, to, left, right: width - right, top: lanesEnd + CHART_GAP, bottom: chartEnd };
  const shown = gaps(terms)
    .map(gap => ({ ...gap, to: gap.to ?? to }))
    .filter(gap => gap.to >= from && gap.from <= to);
  return html`
    <div class="timeline" ref=${frame}>
      ${width > 0 && html`
        <svg width=${width} height=${chartEnd + AXIS} role="img" aria-label=${timelineText(terms, from, to)}>
          <${Axis} x=${x} from=${from} to=${to} width=${width - left} top=${TOP} bottom=${chartEnd} />
          ${ids.map((id, i) => html`
            <${Lane} key=${id} id=${id} y=${TOP + i * (LANE + LANE_GAP)} left=${left} x=${x}
              parts=${laneParts(model.lanes[id] ?? [], terms, id, from, to)} />`)}
          ${chart?.(area) ?? html`<${Rates} ...${area} rates=${rates ?? ((count) => writeRates(model.commits, shown, from, to, count))} />`}
          <${Gaps} gaps=${shown} x=${x} bottom=${chartEnd} />
          ${until < to && html`
            <rect class="later" x=${x(until)} y=${0} width=${x(to) - x(until) + right} height=${chartEnd} />
            <line class="playhead" x1=${x(until)} x2=${x(until)} y1=${TOP - 6} y2=${chartEnd} />`}
        </svg>`}
    </div>`;
}

/**
 * Tracks an element's width.
 *
 * @returns {[any, number]} a ref for the element, and its width
 */
function useWidth() {
  const frame = useRef(null);
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(Math.floor(entry.contentRect.width)));
    observer.observe(frame.current);
    return () => observer.disconnect();
  }, []);
  return [frame, width];
}

function Lane({ id, y, left, x, parts }) {
  return html`
    <g>
      <text class="lane-name" x=${left - 10} y=${y + LANE / 2} text-anchor="end">${left > 40 ? `Server ${id}` : id}</text>
      ${parts.map((part) => {
        const [begin, end] = [x(part.from), x(part.to)];
        return html`
          <g key=${`${part.role}${part.from}`} class=${`part ${part.role.toLowerCase()}`}>
            <title>${`Server ${id}: ${ROLE_WORDS[part.role]}, ${formatDuration(part.to - part.from)}`}</title>
            <rect x=${begin} y=${y} width=${Math.max(1, end - begin)} height=${LANE} rx=${Math.min(4, (end - begin) / 2)} />
            ${end - begin > 16 && html`<text x=${begin + 8} y=${y + LANE / 2}>${LETTERS[part.role]}</text>`}
          </g>`;
      })}
    </g>`;
}

function Gaps({ gaps: all, x, bottom }) {
  let free = 0; // where the next label may begin
  return all.map(gap => {
    const begin = x(gap.from);
    const width = Math.max(GAP_PIXELS_MIN, x(gap.to) - begin);
    const label = formatDuration(gap.ms ?? gap.to - gap.from);
    const half = label.length * 3.6 + 4;
    const middle = Math.max(half, begin + width / 2);
    const fits = middle - half >= free;
    free = fits ? middle + half : free;
    return html`
      <g key=${gap.from} class="gap">
        <title>${`No primary for ${label}`}</title>
        <rect x=${begin} y=${TOP - 4} width=${width} height=${bottom - TOP + 4} />
        ${fits && html`<text x=${middle} y=${12} text-anchor="middle">${label}</text>`}
      </g>`;
  });
}

function Rates({ x, from, to, left, right, top, bottom, rates }) {
  const count = Math.max(10, Math.floor((right - left) / PART_PIXELS));
  const values = rates(count);
  const highest = niceMaximum(Math.max(10, ...values.map(value => value ?? 0)));
  const y = value => bottom - (value / highest) * (bottom - top);
  const step = (to - from) / count;
  const runs = [];
  values.forEach((value, i) => {
    if (value !== null) {
      const point = `${x(from + (i + 0.5) * step).toFixed(1)},${y(value).toFixed(1)}`;
      (values[i - 1] ?? null) === null ? runs.push([point]) : runs.at(-1).push(point);
    }
  });
  return html`
    <g class="rates">
      <line class="base" x1=${left} x2=${right} y1=${bottom} y2=${bottom} />
      ${runs.map((points) => html`
        <path class="area" d=${`M${points[0].split(',')[0]},${bottom}L${points.join('L')}L${points.at(-1).split(',')[0]},${bottom}Z`} />
        <path class="curve" d=${`M${points.join('L')}`} />`)}
      <text class="scale" x=${left + 4} y=${top - 5}>${`${highest.toLocaleString('en')} writes per second`}</text>
      <line class="top" x1=${left} x2=${right} y1=${top} y2=${top} />
    </g>`;
}

function Axis({ x, from, to, width, top, bottom }) {
  const step = STEPS_MS.find(ms => (ms / (to - from)) * width > 70) ?? HISTORY_MS;
  const first = Math.ceil(from / step) * step;
  const ticks = Array.from({ length: Math.max(0, Math.floor((to - first) / step) + 1) }, (_, i) => first + i * step);
  return html`
    <g class="axis">
      ${ticks.map((time) => html`
        <g key=${time}>
          <line x1=${x(time)} x2=${x(time)} y1=${top} y2=${bottom} />
          <text x=${Math.min(x(time), x(to) - 22)} y=${bottom + 15} text-anchor="middle">${clock(time, step)}</text>
        </g>`)}
    </g>`;
}

function clock(time, step) {
  const date = new Date(time);
  const two = value => String(value).padStart(2, '0');
  const minutes = `${two(date.getHours())}:${two(date.getMinutes())}`;
  return step >= 60_000
    ? minutes
    : step >= 1_000
      ? `${minutes}:${two(date.getSeconds())}`
      : `${two(date.getSeconds())}.${Math.floor(date.getMilliseconds() / 100)} s`;
}
