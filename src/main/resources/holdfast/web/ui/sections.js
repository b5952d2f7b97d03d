// The sections of the conversation list.

/** @import { Conversation } from '../core/model.js' */
import { isFavourite } from '../core/unread.js';
import { isRoom } from './client.js';
import { WIDE } from './address.js';
import { alphabetical } from './titles.js';

/**
 * Returns the conversations in display order: alphabetical in a wide window, and newest first on a phone, where the
 * rows show message previews.
 *
 * @param {Conversation[]} conversations
 */
export const listed = conversations => (WIDE.matches ? alphabetical(conversations) : conversations);

/**
 * Distributes conversations to the sections, from top to bottom, and keeps their order.
 *
 * @param {Conversation[]} conversations
 */
export function sections(conversations, preferences) {
  const others = conversations.filter(one => !isFavourite(preferences, one.name));
  return {
    favourites: conversations.filter(one => isFavourite(preferences, one.name)),
    rooms: others.filter(one => isRoom(one.name)),
    people: others.filter(one => !isRoom(one.name)),
  };
}
