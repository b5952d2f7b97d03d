// Names a group after its members, whoever has joined or left since it got its title.

const NAMES_MAX = 5; // Servers list one more, which shows that there are others.

/**
 * Returns the first names of a group's other members. A chosen title comes first. A generated one is a list that
 * names one of them.
 *
 * @param {{ title: string, members: string[] }} group
 * @param {(username: string) => string} realNameOf returns '' if there is none
 */
export function groupLabel({ title, members }, realNameOf) {
  const firstNames = members.map(username => realNameOf(username).split(' ')[0] || username);
  const names = firstNames.map((name, at) =>
    firstNames.indexOf(name) === firstNames.lastIndexOf(name) ? name : members[at],
  );
  const list = names.slice(0, NAMES_MAX).join(', ') + (names.length > NAMES_MAX ? ' and others' : '');
  const words = new Set(title.toLowerCase().split(/[\s,]+/));
  const isGenerated = title.includes(',') && [...members, ...firstNames].some(name => words.has(name.toLowerCase()));
  return title && !isGenerated ? `${title}: ${list}` : list;
}
