// Replays the last failover in slow motion.

import { html, useEffect, useState } from '/lib/preact.js';
import { Timeline } from '/cluster/timeline.js';
import { formatDuration } from '/cluster/words.js';
import { lastFailover, steps } from '/failover.js';

const SLOWER = 10;

/** A long outage is replayed faster, so that the replay takes no longer than this. */
const LENGTH_MS_MAX = 20_000;

export function Replay({ model, terms, ids, actions, writes, onEnd }) {
  // Capture the data once, so that later events do not change the replay.
  const [{ from, to, story, shown }] = useState(() => {
    const time = lastFailover(terms, actions);
    return {
      ...time,
      story: steps(time, terms, actions, writes),
      shown: writes.filter(([at]) => at >= time.from && at <= time.to),
    };
  });
  const slower = Math.max(1, Math.min(SLOWER, Math.round(LENGTH_MS_MAX / (to - from))));
  const longest = Math.max(50, ...shown.map(([, took]) => took));
  const until = usePlayhead(from, to, slower);
  return html`
    <section aria-labelledby="replay" class="replay">
      <div class="title">
        <h2 id="replay">${slower} times slower</h2>
        <button type="button" class="button" onClick=${onEnd}>Back to now</button>
      </div>
      <${Timeline} model=${model} terms=${terms} ids=${ids} from=${from} to=${to} until=${until} chart=${(area) => html`<${Dots} ...${area} writes=${shown} longest=${longest} />`} />
      <p class="remark">A dot is a message. The higher it is, the longer its sender waited: up to ${formatDuration(longest)}.</p>
      <ol class="story" aria-live="polite">
        ${story.filter((step) => step.time <= until).map((step) => html`
          <li key=${step.text}><time>${step.time <= story[0].time ? '0 ms' : `+ ${formatDuration(step.time - story[0].time)}`}</time><span>${step.text}</span></li>`)}
      </ol>
    </section>`;
}

/** Returns a time that advances from `from` to `to`, slowed down by the factor `slower`. */
function usePlayhead(from, to, slower) {
  const [until, setUntil] = useState(from);
  useEffect(() => {
    const begin = performance.now();
    let frame = requestAnimationFrame(function move(now) {
      const time = Math.min(to, from + (now - begin) / slower);
      setUntil(time);
      if (time < to) {
        frame = requestAnimationFrame(move);
      }
    });
    return () => cancelAnimationFrame(frame);
  }, []);
  return until;
}

/** Draws a dot per message. Its x is the acknowledgement time, and its height is the response time. */
function Dots({ x, left, right, top, bottom, writes, longest }) {
  return html`
    <g class="dots">
      <line class="base" x1=${left} x2=${right} y1=${bottom} y2=${bottom} />
      ${writes.map(([time, took], i) => html`<circle key=${i} cx=${x(time)} cy=${bottom - 4 - (took / longest) * (bottom - top - 8)} r="2.5" />`)}
    </g>`;
}
