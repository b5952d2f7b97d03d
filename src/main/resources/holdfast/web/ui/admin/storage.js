// Administration: file storage usage, and deleting files.

import { html, useState } from '/lib/preact.js';
import { ConfirmButton } from '../about.js';
import { adminAddress } from '../address.js';
import { client, errorMessage } from '../client.js';
import { FileName, sizeText } from '../files.js';
import { toast } from '../layers.js';
import { attempt } from '../message.js';
import { usePages, useRequest } from '../panel.js';
import { count, IconButton, Name } from '../parts.js';
import { relativeTime } from '../time.js';
import { change } from './change.js';

const total = files => `${count(files.count, 'file')} (${sizeText(files.bytes)})`;

export function Storage({ item }) {
  const [round, setRound] = useState(0);
  const [day, setDay] = useState('');
  const reload = () => setRound(round + 1);
  const filter = {
    ...(item && { username: item }),
    ...(day && { sent_before: Math.max(0, Date.parse(`${day}T00:00`)) }),
  };
  return html`
    ${item ? html`<h2>Files of <${Name} of=${item} /></h2>` : html`<${Usage} key=${round} />`}
    <section class="storage">
      ${!item && html`<h3>Files</h3>`}
      <div class="field"><label for="sent-before">Only files sent before</label><input id="sent-before" class="input" type="date"
        max="9999-12-31" value=${day} onChange=${event => setDay(event.target.value)} /></div>
      ${(item || day) && html`<${DeleteAll} key=${`all ${round} ${day}`} filter=${filter} onDone=${reload} />`}
      <${Files} key=${`list ${round} ${day}`} filter=${filter} onDeleted=${reload} />
    </section>`;
}

function Usage() {
  const [usage, error] = useRequest('FILE_USAGE', {});
  if (!usage) return error && html`<p class="notice bad" role="alert">${errorMessage(error)}</p>`;
  const unlisted = usage.accounts.reduce((rest, account) => rest - account.count, usage.count);
  return html`
    <section class="storage">
      <h3>${total(usage)} of ${sizeText(usage.limit)}</h3>
      <meter aria-label="Space used" max=${usage.limit} value=${usage.bytes} />
      <ul class="choose">
        ${usage.accounts.map(account => html`
          <li key=${account.username}><a class="choice" href=${adminAddress('storage', account.username)}>
            <span class="choice-text"><b><${Name} of=${account.username} /></b></span><small>${total(account)}</small></a></li>`)}
      </ul>
      ${unlisted > 0 && html`<p class="hint">Accounts that use less space have ${count(unlisted, 'more file')}.</p>`}
    </section>`;
}

/**
 * A button that deletes all files matching the filter. The first page of matching files is loaded in advance, to show
 * their total. A click deletes the files on that page, and then those on the following, older pages. Files uploaded
 * after the first page was loaded are therefore kept.
 */
function DeleteAll({ filter, onDone }) {
  const [first] = useRequest('STORED_FILES', filter);
  const [isBusy, setBusy] = useState(false);
  if (!first?.count) return null;
  if (isBusy) return html`<p class="hint" role="status">Deleting ${total(first)}…</p>`;
  const removePages = async () => {
    let page = first;
    const held = [];
    while (page?.files.length > 0) {
      held.push(...page.files.filter(one => one.on_hold));
      const files = page.files.filter(one => !one.on_hold).map(({ file }) => file);
      if (files.length > 0 && !(await change('REMOVE_FILES', { files }))) return;
      page = page.next && (await client.request('STORED_FILES', { ...filter, before: page.next }));
    }
    const bytes = held.reduce((left, one) => left - one.bytes, first.bytes);
    const kept = held.length > 0 ? `, and kept ${count(held.length, 'file')} in rooms on hold` : '';
    toast(`Deleted ${total({ count: first.count - held.length, bytes })}${kept}.`);
  };
  const run = () => {
    setBusy(true);
    attempt(removePages()).then(onDone);
  };
  return html`<${ConfirmButton} label="Delete ${total(first)}" run=${run}
    question="This cannot be undone. The messages stay, and say that their files were removed." />`;
}

function Files({ filter, onDeleted }) {
  const { items, end } = usePages('STORED_FILES', filter, 'files', page => page.next && { before: page.next });
  const [asked, setAsked] = useState(null);
  const remove = async () => (await change('REMOVE_FILES', { files: [asked] })) && onDeleted();
  return html`
    ${items?.length === 0 && html`<p class="hint">There are no such files.</p>`}
    <ul class="choose">
      ${items?.map(({ file, name, sender, conversation, time, bytes }) => html`
        <li key=${file}><div class="choice">
          <span class="choice-text">${name ? html`<${FileName} name=${name} />` : 'A file that you cannot read'}
            <small>${[sizeText(bytes), sender, conversation, relativeTime(time)].filter(Boolean).join(' · ')}</small></span>
          <${IconButton} icon="trash" label="Delete ${name ?? 'this file'}" aria-expanded=${asked === file}
            onClick=${() => setAsked(asked === file ? null : file)} /></div>
          ${asked === file && html`<button type="button" class="button danger" onClick=${remove}>Delete ${total({ count: 1, bytes })} permanently</button>`}
        </li>`)}
    </ul>
    ${end}`;
}
