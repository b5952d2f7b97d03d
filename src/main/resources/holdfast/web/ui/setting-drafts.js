// Keeps what the user has typed into a room's panel, and not saved, as unsent text.

import { unsentIn } from '../core/unsent.js';
import { useLayoutEffect, useRef } from '/lib/preact.js';
import { client, useChat } from './client.js';

/**
 * A field's unsaved text, or null, and a function that changes it. With `expected`, the function changes only that text,
 * because the user may have typed on during a request.
 *
 * @typedef {[string | null, (text: string | null, expected?: string | null) => void]} Draft
 */

/**
 * @param {string} room
 * @param {'topic' | 'title' | 'name'} setting
 * @returns {Draft}
 */
export function useSettingDraft(room, setting) {
  const shown = useChat(state => unsentIn(state, room).findLast(one => one.payload.setting === setting));
  const key = useRef('');
  key.current = shown?.key ?? '';
  // By its key, because the room may have been renamed during a request.
  const current = () =>
    Object.values(client.state.unsent)
      .flat()
      .find(one => one.key === key.current);
  // Nothing would remind the user of an emptied field.
  const discardIfEmpty = () => void (current()?.payload.text?.trim() || client.discard(key.current));
  useLayoutEffect(() => discardIfEmpty, []);
  return [
    shown?.payload.text ?? null,
    (text, expected) => {
      if (expected !== undefined && current()?.payload.text !== expected) return;
      if (text === null) client.discard(key.current);
      else key.current = client.compose(key.current, { type: 'SETTING', to: room, payload: { setting, text } });
      client.flush(); // The field must have its new text before the next key.
    },
  ];
}
