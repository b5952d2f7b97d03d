// A small choice of emoji, and the picker.

import { html, useState } from '/lib/preact.js';
import EMOJI from './emoji.json' with { type: 'json' };

export const QUICK = ['👍', '❤️', '😂'];

// Pairs of emoji and name. The picker offers the common ones; the console knows the others, too.
const LIST = EMOJI.common;

/** Returns up to limit of [emoji, name] with names that have the word in them, those beginning with it first. */
export function findEmoji(word, limit = LIST.length) {
  const at = name => (name.startsWith(word) ? 0 : name.includes(word) ? 1 : 2);
  return LIST.filter(([, name]) => at(name) < 2)
    .sort(([, a], [, b]) => at(a) - at(b))
    .slice(0, limit);
}

export function EmojiPicker({ choose }) {
  const [word, setWord] = useState('');
  const found = findEmoji(word.trim().toLowerCase().replace(/^:|:$/g, '').replace(/ /g, '_'));
  const onKeyDown = event => event.key === 'Enter' && found.length > 0 && (event.preventDefault(), choose(found[0][0]));
  return html`
    <div class="emoji-picker">
      <input class="input" type="search" aria-label="Find an emoji" placeholder="Find an emoji" value=${word}
        onInput=${event => setWord(event.target.value)} onKeyDown=${onKeyDown} />
      <div class="emoji-grid">
        ${found.map(([emoji, name]) => html`<button key=${name} type="button" aria-label=${name.replace(/_/g, ' ')}
          title=${name.replace(/_/g, ' ')} onClick=${() => choose(emoji)}>${emoji}</button>`)}
      </div>
      ${found.length === 0 && html`<p class="hint">None of that name. Your keyboard has more.</p>`}
    </div>`;
}
