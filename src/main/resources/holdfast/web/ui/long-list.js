// A list that costs the browser only what is in view.

import { html } from '/lib/preact.js';
import { nameHash } from './name-hash.js';

const GROUP_ROWS = 20; // The first group has at least this many rows, and the others this many on average.

/**
 * Splits rows into groups by their keys. A row that changes its group must be created again, so groups begin at certain
 * keys rather than at certain positions, which every insertion would shift.
 *
 * @template {{ key: string }} Row
 * @param {Row[]} rows
 */
export function grouped(rows) {
  /** @type {{ key: string, rows: Row[] }[]} */
  const groups = [{ key: '', rows: [] }];
  rows.forEach((row, at) => {
    if (at >= GROUP_ROWS && nameHash(row.key) % GROUP_ROWS === 0) groups.push({ key: row.key, rows: [] });
    groups[groups.length - 1].rows.push(row);
  });
  return groups;
}

/**
 * Shows list items, whose keys are names. The styles let the browser skip a group that is out of view, which is much
 * cheaper than skipping each of its rows. All rows stay in the document, for the keyboard and the browser's search.
 *
 * @param {{ rows: { key: string }[], kind?: string, labelledBy?: string }} props `kind` is a class.
 */
export const LongList = ({
  rows,
  kind = '',
  labelledBy,
}) => html`
  <div role="list" class="long-list ${kind}" aria-labelledby=${labelledBy}>
    ${grouped(rows).map(group => html`<div key=${group.key} role="none" style=${{ '--rows': group.rows.length }}>${group.rows}</div>`)}
  </div>`;
