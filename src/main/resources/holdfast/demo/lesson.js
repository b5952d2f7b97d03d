// Pure functions that suggest the next experiment, based on the user's actions so far.

const DONE = { kill: 'DEAD', pause: 'PAUSED', cut: 'CUT_OFF', start: 'RUNNING' };

/** The label of the button that recovers a server from each condition. */
export const BACK = { DEAD: 'Start', PAUSED: 'Continue', CUT_OFF: 'Connect' };

/** Returns the highest number of simultaneous failures, and the set of actions taken. */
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
 * Returns the next step, { text, label, server, action }, or null during an election. `action` may be 'replay'.
 *
 * @param conditions server id → RUNNING, DEAD, PAUSED or CUT_OFF
 * @param primary the primary's id, or null
 * @param gap the duration of the last failover as text, or null if there has been none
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
      `${ids.length - away.length} of ${ids.length} are left. That is not a majority, so nobody can write. Acknowledged messages are safe.`,
    );
  }
  if (!primary || conditions[primary] !== 'RUNNING') {
    return null;
  }
  const injectFault = (action, verb, text) => ({ text, label: `${verb} server ${primary}`, server: primary, action });
  if (!did.has('kill')) {
    return injectFault(
      'kill',
      'Kill',
      `Server ${primary} is the primary: it puts all messages in order. Kill it. How long do writes pause?`,
    );
  }
  if (gap && !wasReplayed) {
    return {
      text: `There was no primary for ${gap}. Watch it again, in slow motion.`,
      label: 'Slow motion',
      server: null,
      action: 'replay',
    };
  }
  if (most === 1 && away.length === 1) {
    return injectFault('kill', 'Kill', `Four of five keep running. Kill the new primary, too.`);
  }
  if (most === 2 && away.length === 2) {
    return injectFault('kill', 'Kill', 'Three of five are left, just a majority. What happens if one more fails?');
  }
  if (away.length > 0) {
    return start(
      {
        DEAD: `Start server ${back} again. It fetches what it missed: watch its log below.`,
        PAUSED: `Server ${back} was primary when it was paused, and still thinks it is. Let it continue: what happens?`,
        CUT_OFF: `Connect server ${back} again. It finds a higher term than its own, and becomes a backup.`,
      }[conditions[back]],
    );
  }
  if (!did.has('pause')) {
    return injectFault(
      'pause',
      'Pause',
      `A crashed server is noticed at once, because its connections break. Pause server ${primary}: it just stops responding. Compare the gap.`,
    );
  }
  if (!did.has('cut')) {
    return injectFault(
      'cut',
      'Cut off',
      `Cut server ${primary} off from the others. It keeps running, but has no majority. See what it reports below.`,
    );
  }
  return {
    text: 'You have seen it all. Now break them as you like: can you make it lose a message?',
    label: null,
    server: null,
    action: null,
  };
}
