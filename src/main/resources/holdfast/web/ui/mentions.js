// The list of mentions and replies to this account, across rooms.

/** @import { Mention } from '../core/model.js' */
import { isIgnored, unreadMentions } from '../core/unread.js';
import { html, useEffect } from '/lib/preact.js';
import { client, errorMessage, title, useChat } from './client.js';
import { messageAddress } from './address.js';
import { attempt } from './message.js';
import { Avatar, Icon, Name } from './parts.js';
import { plain } from './text.js';
import { relativeTime } from './time.js';

export function Mentions() {
  const state = useChat(all => all);
  const { more, isLoaded, error } = state.mentions;
  const items = state.mentions.items.filter(item => !isIgnored(state.preferences, item.message.sender));
  const unread = new Set(unreadMentions(state));
  useEffect(() => client.refreshMentions(), []);
  return html`
    <main class="mentions">
      <header class="head">
        <a class="icon-button back" href="#/" aria-label="Back to the list"><${Icon} name="back" /></a>
        <div class="head-text"><h1>Mentions and replies</h1></div>
        ${unread.size > 0 && html`<button type="button" class="button quiet"
          onClick=${() => attempt(client.markAllSeen())}>Mark all as read</button>`}
      </header>
      <div class="results" aria-busy=${!isLoaded}>
        ${error && html`<p class="notice bad" role="alert">${errorMessage(error)}</p>`}
        ${!isLoaded && html`<p class="loading">Loading…</p>`}
        ${isLoaded && !error && items.length === 0 && html`<div class="empty"><h2>Nothing yet</h2>
          <p>Messages in your rooms that mention you or reply to you are collected here.</p></div>`}
        <ul class="cards">
          ${items.map(item => html`<${Item} key=${`${item.conversation}/${item.message.seq}`} item=${item} isUnread=${unread.has(item)} />`)}
        </ul>
        ${more && html`<button type="button" class="button" onClick=${() => client.loadMoreMentions()}>Show older ones</button>`}
      </div>
    </main>`;
}

/** @param {{ item: Mention, isUnread: boolean }} props */
function Item({ item: { conversation, message }, isUnread }) {
  const { root, sender, text, time } = message;
  const address = messageAddress(conversation, message);
  return html`
    <li>
      <a class="card result ${isUnread ? 'unread' : ''}" href=${address}>
        <${Avatar} name=${sender} />
        <span><span class="message-head">${isUnread && html`<span class="count urgent">New</span>`} <span class="sender"><${Name}
          of=${sender} /></span> <time>${root ? 'replied in' : 'in'} ${title(conversation)} ${relativeTime(time)}</time></span>
        <span class="text excerpt" dir="auto">${text === null ? 'Deleted message' : plain(text)}</span></span>
      </a>
    </li>`;
}
