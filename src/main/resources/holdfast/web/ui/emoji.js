// The emoji picker: search, groups and skin tones.

import { deviceStorage } from '../core/storage.js';
import { html, useEffect, useState } from '/lib/preact.js';
import { emojiGroups, inTone, loadEmoji, searchEmoji } from './emoji-data.js';
import { moreHint } from './parts.js';

export const QUICK = ['👍', '❤️', '😂'];

const TONE = 'skin-tone'; // Storage key: an index into TONES.
const TONES = ['None', 'Light', 'Medium-light', 'Medium', 'Medium-dark', 'Dark'];
const HAND = { emoji: '✋', light: '✋🏻', label: 'hand', names: [] };
const COLUMNS = 8; // As in chat.css.
const RESULTS_MAX = 200;

/** Returns the skin tone chosen on this device. */
export const skinTone = () => deviceStorage.get(TONE) ?? 0;

/**
 * Returns a handler that moves the focus among an element's buttons with the arrow keys. The Tab key stops at only one
 * of those buttons.
 */
const arrowKeys = columns => event => {
  const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -columns, ArrowDown: columns }[event.key];
  if (!step) return;
  event.preventDefault();
  const buttons = [...event.currentTarget.children];
  buttons[buttons.indexOf(event.target) + step]?.focus();
};

export function EmojiPicker({ choose }) {
  const [query, setQuery] = useState('');
  const [group, setGroup] = useState(0);
  const [tone, setTone] = useState(skinTone);
  const [isComplete, setComplete] = useState(null); // Null while the list loads.
  useEffect(() => {
    loadEmoji().then(setComplete);
  }, []);
  const groups = emojiGroups();
  const isSearch = query.trim() !== '';
  const found = isSearch ? searchEmoji(query) : [];
  const shown = isSearch ? found.slice(0, RESULTS_MAX) : groups[group].emoji;
  const onKeyDown = event => {
    if (event.key === 'Enter' && shown.length > 0) choose(inTone(shown[0], tone));
    else if (event.key === 'ArrowDown')
      event.target.closest('.emoji-picker').querySelector('.emoji-grid button')?.focus();
    else return;
    event.preventDefault();
  };
  const onTone = ({ target }) => {
    deviceStorage.set(TONE, target.selectedIndex);
    setTone(target.selectedIndex);
  };
  const showGroup = at => {
    setQuery('');
    setGroup(at);
  };
  return html`
    <div class="emoji-picker">
      <div class="with-button">
        <input class="input" type="search" aria-label="Find an emoji" placeholder="Find an emoji" autocapitalize="none" value=${query}
          onInput=${event => setQuery(event.target.value)} onKeyDown=${onKeyDown} />
        <select class="skin-tone" aria-label="Skin tone" title="Skin tone" onChange=${onTone}>
          ${TONES.map((name, at) => html`<option key=${name} aria-label=${name} selected=${at === tone}>${inTone(HAND, at)}</option>`)}
        </select>
      </div>
      <div class="emoji-groups" role="toolbar" aria-label="Groups" onKeyDown=${arrowKeys(1)}>
        ${groups.map(({ name, emoji: [first] }, at) => html`<button key=${name} type="button" aria-label=${name} title=${name}
          aria-pressed=${!isSearch && at === group} tabindex=${at === group ? 0 : -1} onClick=${() => showGroup(at)}>${at === 0 ? '⭐' : first.emoji}</button>`)}
      </div>
      <div key=${isSearch || group} class="emoji-grid" role="group" aria-label=${isSearch ? 'Results' : groups[group].name}
        data-more=${moreHint(found.length, RESULTS_MAX)} onKeyDown=${arrowKeys(COLUMNS)}>
        ${shown.map((entry, at) => html`<button key=${entry.emoji} type="button" aria-label=${entry.label} tabindex=${at === 0 ? 0 : -1}
          title=${entry.names.length > 0 ? `:${entry.names[0]}:` : entry.label} onClick=${() => choose(inTone(entry, tone))}>${inTone(entry, tone)}</button>`)}
        ${shown.length === 0 && html`<p class="hint" role="status">${isComplete === null ? 'Loading…' : 'No emoji has that name.'}</p>`}
      </div>
      ${isComplete === false && html`<p class="hint">The full list could not be loaded. You can type any emoji into the search box.</p>`}
    </div>`;
}
