// What to try next, from what was done so far. Pure.

const DONE = { kill: 'DEAD', pause: 'PAUSED', cut: 'CUT_OFF', start: 'RUNNING' };

/** What brings a server back. */
export const BACK = { DEAD: 'Start', PAUSED: 'Continue', CUT_OFF: 'Connect' };

/** How many servers failed together at most, and which kinds of failure there were. */
function past(actions) {
  const conditions = {};
  let most = 0;
  for (const { server, action } of actions) {
    conditions[server] = DONE[action];
    most = Math.max(most, Object.values(conditions).filter(condition => condition !== 'RUNNING').length);
  }
  return { most, did: new Set(actions.map(({ action }) => action)) };
}

/**
 * The next thing to try: { text, label, server, action }, or `action` 'replay', or null while something happens.
 *
 * @param conditions server id → RUNNING, DEAD, PAUSED or CUT_OFF
 * @param primary its id, or null
 * @param gap how long the last change of the primary took, as text; null if there was none since the start
 */
export function nextStep({ conditions, actions, primary, gap, wasReplayed }) {
  const ids = Object.keys(conditions);
  const away = ids.filter(id => conditions[id] !== 'RUNNING');
  const majority = Math.floor(ids.length / 2) + 1;
  const { most, did } = past(actions);
  const back = away.at(-1);
  const start = text => ({ text, label: `${BACK[conditions[back]]} server ${back}`, server: back, action: 'start' });
  if (ids.length - away.length < majority) {
    return start(
      `${ids.length - away.length} of ${ids.length} are left. They cannot know what the others decide, so nobody can write. What was written is safe.`,
    );
  }
  if (!primary || conditions[primary] !== 'RUNNING') {
    return null;
  }
  const break_ = (action, verb, text) => ({ text, label: `${verb} server ${primary}`, server: primary, action });
  if (!did.has('kill')) {
    return break_(
      'kill',
      'Kill',
      `Server ${primary} is the primary: it gives every message its place. Kill it. How long can nobody write?`,
    );
  }
  if (gap && !wasReplayed) {
    return {
      text: `Nobody was primary for ${gap}. Watch it again, in slow motion.`,
      label: 'Slow motion',
      server: null,
      action: 'replay',
    };
  }
  if (most === 1 && away.length === 1) {
    return break_('kill', 'Kill', `Four of five go on. Kill the new primary, too.`);
  }
  if (most === 2 && away.length === 2) {
    return break_('kill', 'Kill', 'Three of five are left, just a majority. What happens if one more dies?');
  }
  if (away.length > 0) {
    return start(
      {
        DEAD: `Start server ${back} again. It fetches what it missed: watch its log below.`,
        PAUSED: `Server ${back} was primary when it fell silent, and still believes it. Let it continue: who is right?`,
        CUT_OFF: `Connect server ${back} again. It finds a higher term than its own, and follows.`,
      }[conditions[back]],
    );
  }
  if (!did.has('pause')) {
    return break_(
      'pause',
      'Pause',
      `A dead server is noticed at once, because its connections break. Pause server ${primary}: it only falls silent. Compare the gap.`,
    );
  }
  if (!did.has('cut')) {
    return break_(
      'cut',
      'Cut off',
      `Cut server ${primary} off from the others. It lives, but has no majority. What does it say of itself, below?`,
    );
  }
  return {
    text: 'You have seen it all. Now break them as you like: can you make it lose a message?',
    label: null,
    server: null,
    action: null,
  };
}
