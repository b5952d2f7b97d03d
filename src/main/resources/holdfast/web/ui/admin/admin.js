// The administration page, #/-/admin/SECTION. The servers decide what an administrator may do.

import { html, useEffect, useRef } from '/lib/preact.js';
import { adminAddress } from '../address.js';
import { useChat } from '../client.js';
import { Back } from '../back.js';
import { Activity } from './activity.js';
import { Announce } from './announce.js';
import { Invitations } from './invitations.js';
import { People } from './people.js';
import { Rooms } from './rooms.js';
import { Storage } from './storage.js';

// The sections of the page. Each `View` receives the part of the URL after the section's id as its `item` prop.
const SECTIONS = [
  { id: 'people', label: 'People', View: People },
  { id: 'invitations', label: 'Invitations', View: Invitations },
  { id: 'rooms', label: 'Rooms', View: Rooms },
  { id: 'storage', label: 'Storage', View: Storage },
  { id: 'announcement', label: 'Announcement', View: Announce },
  { id: 'activity', label: 'Activity', View: Activity },
];

export function Admin({ section, item }) {
  const isAdministrator = useChat(state => state.isAdministrator);
  const current = SECTIONS.find(({ id }) => id === section) ?? SECTIONS[0];
  const content = useRef();
  useEffect(() => content.current?.scrollTo(0, 0), [section, item]);
  return html`
    <main class="admin">
      <header class="head">
        <${Back} href=${item ? adminAddress(current.id) : '#/'} label="Back" />
        <div class="head-text"><h1>Administration</h1></div>
      </header>
      ${isAdministrator ? html`
        <div class="results" ref=${content}>
          <nav class="buttons tabs" aria-label="Administration">
            ${SECTIONS.map(({ id, label }) => html`<a key=${id} class="button" href=${adminAddress(id)}
              aria-current=${id === current.id ? 'page' : null}>${label}</a>`)}
          </nav>
          <div class="settings"><${current.View} key=${`${current.id}/${item}`} item=${item} /></div>
        </div>` : html`
        <div class="empty"><h2>For administrators only</h2><p>An operator appoints them with <code>user admin NAME</code>.</p></div>`}
    </main>`;
}
