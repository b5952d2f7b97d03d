// Applies room events to a loaded list of members.

/** @typedef {{ members: Protocol.MemberInfo[], invited: string[] }} Readers */

/**
 * Returns a room's members and invited users after a ROOM event. Applying an event twice changes nothing.
 *
 * @param {Readers} readers
 * @param {Protocol.Events['ROOM']} event
 * @returns {Readers}
 */
export function withMemberChange({ members, invited }, { change, username, role = 'member', guest, added }) {
  const otherInvited = invited.filter(name => name !== username);
  switch (change) {
    case 'joined': {
      const isListed = members.some(one => one.username === username);
      const all = isListed ? members : [...members, { username, role, online: !added, guest }];
      return { members: all, invited: otherInvited };
    }
    case 'left':
    case 'kicked':
      return { members: members.filter(one => one.username !== username), invited };
    case 'role':
      return { members: members.map(one => (one.username === username ? { ...one, role } : one)), invited };
    case 'invited':
      return { members, invited: [...otherInvited, username].sort() };
    case 'uninvited':
      return { members, invited: otherInvited };
    default:
      return { members, invited };
  }
}

/** @type {(a: Protocol.MemberInfo, b: Protocol.MemberInfo) => boolean} */
const isSameMember = (a, b) =>
  a.username === b.username && a.role === b.role && a.online === b.online && a.guest === b.guest && a.kind === b.kind;

/** @type {(known: Readers, loaded: Readers) => boolean} */
export const isSameList = (known, { members, invited }) =>
  known.members?.length === members.length &&
  known.members.every((one, i) => isSameMember(one, members[i])) &&
  known.invited.join() === invited.join();
