// The sections of the conversation list.

/** @import { Conversation, State } from '../core/model.js' */
import { conversationOf } from '../core/state.js';
import { isFavourite, unreadOf } from '../core/unread.js';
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
 * Returns the rooms to which the user is invited, with the fields of a conversation that lists need.
 *
 * @param {State} state
 */
export const invitations = state =>
  state.invitedTo
    .filter(name => unreadOf(state, name).isInvited)
    .map(name => ({ name, title: state.titles[name] ?? '' }));

/**
 * Returns the names of the conversations that are not in the list, but have a message that could not be sent.
 *
 * @param {State} state
 */
export const withUnsentOnly = state =>
  Object.keys(state.unsent).filter(
    name => state.isListComplete && state.unsent[name].error && !conversationOf(state, name),
  );

/**
 * Returns the entries of "For you": what the tab title counts. In a wide window, conversations keep their places, so
 * only invitations are listed.
 *
 * @param {State} state
 */
export const forYou = state => [
  ...(WIDE.matches ? [] : state.conversations.filter(one => unreadOf(state, one.name).forYou > 0)),
  ...invitations(state),
];

/**
 * Distributes conversations and invitations to the sections, from top to bottom. Below "For you", the order is kept.
 *
 * @param {State} state
 * @param {Conversation[]} conversations
 */
export function sections(state, conversations) {
  const lifted = forYou(state);
  const rest = conversations.filter(one => !lifted.includes(one));
  const others = rest.filter(one => !isFavourite(state.preferences, one.name));
  return {
    lifted,
    favourites: rest.filter(one => isFavourite(state.preferences, one.name)),
    rooms: others.filter(one => isRoom(one.name)),
    people: others.filter(one => !isRoom(one.name)),
  };
}
