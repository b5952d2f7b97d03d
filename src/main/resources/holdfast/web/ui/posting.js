// Decides whether the user can write in a conversation: send, reply and edit.

/** @import { State } from '../core/model.js' */
import { isFormerGuest } from '../core/former-names.js';
import { conversationOf, isWithDeleted } from '../core/state.js';
import { canModerate } from './client.js';

/**
 * Returns the reason why the user cannot write in a conversation, or null if there is none.
 *
 * @param {State} state
 * @param {string} name
 */
export function whyClosed(state, name) {
  const { open } = state;
  const posting = conversationOf(state, name)?.posting;
  if (isWithDeleted(state, name))
    return `${isFormerGuest(name.slice(1)) ? 'This guest has left' : 'This account was deleted'}. You can still read the conversation.`;
  if (posting === 'nobody') return 'This room is archived. You can still read and search it.';
  // The user may write until the role is known, or a moderator's first words would be lost.
  const mayModerate = open?.name !== name || !open.room || canModerate(open.room);
  return posting === 'moderators' && !mayModerate ? 'Only moderators can post here. You can react.' : null;
}
