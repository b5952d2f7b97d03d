// The types and initial values of the client's state. state.js has the functions that change it.

/** @import { Message } from './messages.js' */
/** @import { Unsent } from './unsent.js' */

// Servers list at most this many unread messages per main view. If a list reaches this limit, older unread
// messages may be missing from it.
export const UNREAD_LISTED_MAX = 100;

// An item of the mentions list. unread.js decides from `isUnseen` and `isUntracked` whether it is unread.
/** @typedef {{ conversation: string, message: Message, isUnseen: boolean, isUntracked: boolean }} Mention */

/** @typedef {typeof INITIAL} State */

export const INITIAL = {
  phase: 'starting',
  me: null,
  /** @type {string[]} The names that `me` has had in this session. */
  formerNames: [],
  // Signed in without a password.
  isGuest: false,
  isAdministrator: false,
  // The account uses single sign-on, and has no password.
  isSso: false,
  // True if the account was just created in this tab. It may still lack a real name.
  isNew: false,
  // The state of the connection. `allowsGuests` is true if users may sign in without a password. `noPrimarySince` is
  // when the connected server started reporting that there is no primary, or null if there is a primary.
  connection: {
    status: 'connecting',
    server: null,
    since: 0,
    solo: false,
    allowsGuests: false,
    // The host name of the single sign-on provider, if there is one.
    sso: null,
    // True if only exempt accounts can sign in with a password.
    isSsoRequired: false,
    // The setting `web.url`, if there is one.
    webUrl: null,
    noPrimarySince: null,
    rejection: null,
  },
  servers: [],
  /** @type {Conversation[]} */
  conversations: [],
  // Whether all pages of `conversations` have been loaded.
  isListComplete: false,
  // True while a server replays the events that were missed in a short disconnection.
  isReplaying: false,
  /** @type {string[]} */
  invitedTo: [],
  // The titles of rooms that are not in `conversations`, by room name. The value is '' if a room has no title, and
  // null if the user can see no such room.
  /** @type {Record<string, string | null>} */
  titles: {},
  /** @type {Record<string, Unsent[]>} Each conversation's drafts and unconfirmed changes, oldest first. */
  unsent: {},
  // Upload progress by message key: bytes uploaded, and the number of servers that have a copy.
  /** @type {Record<string, { held: number, size: number, copies: number, needed: number }>} */
  uploads: {},
  // The recipients that the user's recent messages did not reach, by `conversation/seq`.
  /** @type {Record<string, { username: string, reason: string }[]>} */
  unreached: {},
  /** @type {Open} */
  open: null,
  /** @type {Open[]} The conversations that were open last, most recent first. Events keep them up to date. */
  kept: [],
  /** @type {{ items: Mention[], more: boolean, isLoaded: boolean, error: object }} */
  mentions: { items: [], more: false, isLoaded: false, error: null },
  /** @type {Record<string, boolean>} */
  presence: {},
  /** @type {Record<string, { last_seen: number, pending?: boolean }>} */
  lastSeen: {},
  // By username. `avatar` is a data URL.
  /** @type {Record<string, { name?: string, avatarId?: string, avatar?: string, kind?: string, isDeleted?: boolean }>} */
  profiles: {},
  /** @type {{ text: string, time: number }[]} */
  announcements: [],
  /** @type {Record<string, string>} */
  preferences: {},
  // Whether `preferences` has been loaded since events were last missed.
  hasPreferences: false,
  // How often events were missed. Messages that were loaded before a gap may have been edited or deleted.
  gaps: 0,
  notice: null,
};
Object.freeze(INITIAL);

/** @typedef {{ seq: number, hasSkipped: boolean }} Jump The user's last move to the end, past the messages up to `seq`. */

/** @typedef {ReturnType<typeof opened>} Open */

// Returns the initial state of an open conversation. `visit` distinguishes repeated openings of the same conversation.
export function opened(name, visit) {
  return {
    name,
    visit,
    status: 'loading',
    error: null,
    /** @type {string} The conversation's new name, once the other user, a guest, has left. */
    movedTo: null,
    /** @type {Message[]} */
    messages: [],
    // The highest seq that retention has deleted, or 0.
    expired: 0,
    hasOlder: false,
    hasNewer: false,
    isLoading: true,
    // True while the messages are being reloaded, because events were missed.
    isStale: false,
    firstUnread: null,
    unreadSince: null,
    // True if the user chose "Mark as unread" since opening this conversation. Reading then does not clear the mark.
    keepsMark: false,
    /** @type {{ topic: string, private: boolean, role: string | null, memberCount: number, external?: boolean,
     *   instance?: string, reservesAll?: boolean, isAllDenied?: boolean, isOnHold?: boolean }} */
    room: null,
    /** @type {Protocol.MemberInfo[]} All members, once something needs them. */
    members: null,
    /** @type {string[]} The invited users. Moderators and a group's members get them, together with `members`. */
    invited: [],
    /** @type {number[]} The messages that the user has sent from this tab while earlier ones were unread. */
    sentBehind: [],
    /** @type {string[]} */
    typing: [],
    /** @type {Message[]} */
    pins: null,
    /** @type {Message[]} Messages that were loaded separately, because a loaded reply quotes them. */
    quoted: [],
    /** @type {OpenThread} */
    thread: null,
    // True while the list does not follow. Incoming messages must then not evict the older ones from `messages`.
    isReadingBack: false,
    /** @type {Jump} */
    jump: null,
  };
}

/** @typedef {ReturnType<typeof openedThread>} OpenThread */

export function openedThread(root, visit) {
  return {
    root,
    visit,
    status: 'loading',
    error: null,
    /** @type {Message[]} The root (unless the user has hidden it), followed by a gapless run of confirmed replies. */
    messages: [],
    hasOlder: false,
    hasNewer: false,
    isLoading: true,
    // The seq of the reply below the "New since …" divider, or null if there is no divider.
    firstUnread: null,
    // The seq of the message at the top of the screen.
    topSeq: 0,
    // The highest seq that has been on the screen.
    shownSeq: 0,
    // True while the replies are being reloaded, because events were missed.
    isStale: false,
    isMuted: false,
    /** @type {Jump} */
    jump: null,
  };
}

/** @typedef {ReturnType<typeof fromConversation>} Conversation */

export function fromConversation(item) {
  const { last } = item;
  return {
    name: item.conversation,
    lastSeq: item.last_seq,
    readSeq: item.read_seq,
    /** @type {{ after: number, last: number } | null} The seqs that this tab has just read. See read-position.js. */
    readRun: null,
    /** @type {number[]} Ascending seqs of the main view's newest messages that may be unread. See unread.js. */
    recentSeqs: item.unread_seqs,
    // The seq at which the server stopped its backward search for unread messages, or 0 if the search was complete.
    // Unread messages at or below this seq may be missing from `recentSeqs`.
    unsearchedSeq: item.unsearched_seq ?? 0,
    // True from when events were missed until the servers have listed this conversation again.
    isStale: false,
    last: last && {
      seq: last.seq,
      sender: last.sender,
      text: last.text ?? null,
      time: last.time,
      deleted: last.deleted === true,
    },
    peerReadSeq: item.peer_read_seq ?? null,
    isPrivate: item.private === true,
    isGroup: item.group === true,
    /** @type {string[]} Some of a group's other members. */
    members: item.members ?? [],
    title: item.title ?? '',
    posting: item.posting ?? 'members',
  };
}
