// The back button of narrow windows. It counts what waits for the user in the hidden list.

import { alertCount, unreadOf, unreadReplies } from '../core/unread.js';
import { html } from '/lib/preact.js';
import { useChat } from './client.js';
import { parseAddress } from './address.js';
import { badge, Icon } from './parts.js';

/** Returns the number of alerts outside the conversation `name`, or outside its thread `root`. */
function useAlertsOutside(name, root) {
  return useChat(state => {
    const { alerts, forYou } = unreadOf(state, name);
    const here = root ? unreadReplies(state, name, root).filter(seq => alerts.includes(seq)).length : forYou;
    return alertCount(state) - here;
  });
}

const Link = ({ href, label, alerts, onClick = null }) =>
  html`
  <a class="icon-button back" href=${href} aria-label="${label}${alerts > 0 ? `, ${badge(alerts)} unread` : ''}" onClick=${onClick}>
    <${Icon} name="back" />${alerts > 0 && html`<span class="count urgent">${badge(alerts)}</span>`}
  </a>`;

/** Leads to the list. In a conversation (`name`) that was opened from a search result, it leads back to the results. */
export function Back({ name = null, href = '#/', label = 'Back to the list' }) {
  const alerts = useAlertsOutside(name, null);
  const previous = history.state?.previous;
  if (!name || !previous || parseAddress(previous).page !== 'search')
    return html`<${Link} href=${href} label=${label} alerts=${alerts} />`;
  const back = event => {
    event.preventDefault();
    history.back();
  };
  return html`<${Link} href=${previous} label="Back to the search" alerts=${alerts} onClick=${back} />`;
}

/** The back button of a panel that covers its conversation. A panel has a close button, so this only shows alerts. */
export function PanelAlerts({ name, root = null }) {
  const alerts = useAlertsOutside(root && name, root);
  return alerts > 0 && html`<${Link} href="#/" label="Back to the list" alerts=${alerts} />`;
}
