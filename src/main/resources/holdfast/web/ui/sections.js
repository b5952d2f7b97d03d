// The sections of the conversation list.

/** @import { Conversation, State } from '../core/model.js' */
import { conversationOf } from '../core/state.js';
import { isFavourite, unreadOf } from '../core/unread.js';
import { hasContent } from '../core/unsent.js';
import { isRoom } from './client.js';
import { WIDE } from './address.js';
import { alphabetical } from './titles.js';

/**
 * Returns the conversations' names in display order: alphabetical in a wide window, and newest first on a phone, where
 * the rows show message previews.
 *
 * @param {Conversation[]} conversations
 */
export const listed = conversations =>
  WIDE.matches ? alphabetical(conversations) : conversations.map(one => one.name);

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
 * Returns the names of the conversations that are not in the list, but have unsent text. The open one counts only after
 * a failure, because the first message to a user is written there.
 *
 * @param {State} state
 */
export const withUnsentOnly = state =>
  Object.keys(state.isListComplete ? state.unsent : {}).filter(
    name =>
      !conversationOf(state, name) &&
      state.unsent[name].some(one => hasContent(one) && (one.error || name !== state.open?.name)),
  );

/**
 * Returns the names in "For you": what the tab title counts. In a wide window, conversations keep their places, so
 * only invitations are listed.
 *
 * @param {State} state
 */
export const forYou = state =>
  [
    ...(WIDE.matches ? [] : state.conversations.filter(one => unreadOf(state, one.name).forYou > 0)),
    ...invitations(state),
  ].map(one => one.name);

/**
 * Distributes the names of conversations and invitations to the sections, from top to bottom. Below "For you", the
 * order is kept.
 *
 * @param {State} state
 * @param {string[]} names
 */
export function sections(state, names) {
  const lifted = forYou(state);
  const rest = names.filter(name => !lifted.includes(name));
  const others = rest.filter(name => !isFavourite(state.preferences, name));
  const isWithPeople = name => !isRoom(name) || conversationOf(state, name)?.isGroup;
  return {
    lifted,
    favourites: rest.filter(name => isFavourite(state.preferences, name)),
    rooms: others.filter(name => !isWithPeople(name)),
    people: others.filter(isWithPeople),
  };
}
