// Administration: who may sign up, and invitation links.

import { html, useState } from '/lib/preact.js';
import { client } from '../client.js';
import { askToConfirm, ignoreRepeatedClicks } from '../confirm.js';
import { isLocalOnly, joinLink } from '../links.js';
import { newCode } from '../members.js';
import { attempt } from '../message.js';
import { usePages, useRequest, useSubmit } from '../panel.js';
import { count } from '../parts.js';
import { shortTime } from '../time.js';
import { change } from './change.js';
import { ExternalRooms, externalRoomsOf } from './external.js';
import { Secret } from './parts.js';

const LINK_DAYS = 7;
const REGISTRATIONS = {
  guests: ['Everybody, and guests', 'Guests enter without a password, and their accounts are deleted when they leave.'],
  open: ['Everybody', 'Anybody who can reach this page.'],
  invite: ['Invited people', 'They need a link from an administrator or from the owner of a room.'],
  team: [
    'People invited by an administrator',
    'Links from the owners of rooms work only for people who have an account.',
  ],
  closed: ['Nobody', 'Administrators create accounts under People. Invitation links do not allow signing up.'],
};

export function Invitations() {
  const [loaded] = useRequest('HELLO', {});
  // HELLO can lag behind a change, so it is not requested again after one.
  const [newer, setHello] = useState(null);
  const shared = { hello: newer ?? loaded, setHello };
  return html`<${Links} ...${shared} /><${Registration} ...${shared} />`;
}

/** Returns why invitation links cannot be used to sign up, or null if they can. */
function whyUseless(hello) {
  if (hello?.sso_required) return 'Links do not work while the operator requires single sign-on.';
  return hello?.registration === 'closed'
    ? 'Links do not work while nobody may sign up. Change that below first.'
    : null;
}

/** Resolves to true if changing the setting is harmless, or once the user has confirmed its consequences. */
async function mayChange(from, to) {
  const warnings = [
    from === 'guests' &&
      'All guest accounts are deleted permanently, and so are the messages of conversations that have only guests.',
    ['guests', 'open'].includes(to) &&
      'Anybody who can reach this page can then join every public room and read its whole history.',
  ].filter(Boolean);
  if (from === to || warnings.length === 0) return true;
  const content = warnings.map(text => html`<p>${text}</p>`);
  return askToConfirm(`Change who may sign up to “${REGISTRATIONS[to][0]}”?`, content, 'Change');
}

function Registration({ hello, setHello }) {
  const [chosen, setChosen] = useState(null);
  const shown = chosen ?? hello?.registration;
  const choose = async registration => {
    setChosen(registration);
    let current = shown;
    // Read the setting again, because guests may have been admitted since this view was loaded.
    const isChanged =
      (await attempt(client.request('HELLO').then(now => (current = now.registration)))) &&
      (await mayChange(current, registration)) &&
      (await change('SET_REGISTRATION', { registration }));
    setHello({ ...hello, registration: isChanged ? registration : current });
    setChosen(now => (now === registration ? null : now));
  };
  return html`
    <fieldset>
      <legend>Who may sign up</legend>
      ${hello?.sso_required && html`<p class="hint">This has no effect while the operator requires single sign-on.</p>`}
      ${Object.entries(REGISTRATIONS).map(([value, [label, hint]]) => html`
        <label key=${value} class="switch"><input type="radio" name="registration" checked=${shown === value}
          onChange=${() => choose(value)} /><span>${label}<small>${hint}</small></span></label>`)}
    </fieldset>`;
}

function Links({ hello, setHello }) {
  const useless = whyUseless(hello);
  const [link, setLink] = useState(null);
  const [externalRooms, setExternalRooms] = useState(null); // Null for ordinary accounts.
  const { items, end, reload } = usePages(
    'ALL_INVITE_CODES',
    {},
    'codes',
    page => page.more && { after: page.codes.at(-1).id },
  );
  const create = useSubmit(async form => {
    const uses = Number(form.elements.uses.value);
    const code = newCode();
    let now = null;
    // Read the setting again, because another administrator may have changed it since this view was loaded.
    await attempt(client.request('HELLO').then(found => setHello((now = found))));
    if (!now || whyUseless(now)) return;
    const request = { invite_code: code, uses, days: LINK_DAYS, rooms: externalRooms ?? undefined };
    if (!(await change(externalRooms ? 'ISSUE_EXTERNAL_LINK' : 'ISSUE_INVITE_CODE', request))) return;
    setLink(joinLink(code));
    reload();
  });
  const withdraw = async id => {
    if (await change('ISSUE_INVITE_CODE', { invite_code: id, uses: 0 })) setLink(null); // It may be the one on screen.
    reload();
  };
  return html`
    <section>
      <h3>Invitation links</h3>
      <label class="switch"><input type="checkbox" checked=${externalRooms !== null} onChange=${event => {
        setExternalRooms(event.target.checked ? [] : null);
        setLink(null);
      }} /><span>For external people<small>They see only the rooms that you choose, and the people in them.</small></span></label>
      ${externalRooms && html`<${ExternalRooms} hello=${hello} chosen=${externalRooms} setChosen=${setExternalRooms} />`}
      <form class="with-button" onSubmit=${create}>
        <select class="input" name="uses" aria-label="Number of people">
          ${[1, 10, 100, 1000].map(uses => html`<option key=${uses} value=${uses}>For ${count(uses, 'person', 'people')}</option>`)}
        </select>
        <button class="button" disabled=${useless !== null || externalRooms?.length === 0} onClick=${ignoreRepeatedClicks}>Create a link</button>
      </form>
      ${useless && html`<p class="notice warn" role="status">${useless}</p>`}
      ${link && !useless && html`<${Secret} label="Invitation link" value=${link}>It is valid for ${LINK_DAYS} days, and shown only once.
        ${isLocalOnly() && ' It works on this computer only, until an operator runs “holdfast open”.'}<//>`}
      <ul class="people">
        ${items?.map(({ id, uses, until, by, ...code }) => html`
          <li key=${id}><span class="person">${count(uses, 'use')} left, until ${shortTime(until)}${by && `, by ${by}`}${code.external_rooms &&
            html`<small>${externalRoomsOf(code)}</small>`}</span><button type="button"
            class="button" onClick=${() => withdraw(id)}>Withdraw</button></li>`)}
      </ul>
      ${end}
    </section>`;
}
