// Message search: #/search/WORDS. The servers interpret filters such as "from:anna" and "in:#town".

import { namesOf } from '../core/files.js';
import { revised } from '../core/revisions.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from '/lib/preact.js';
import {
  client,
  isRoom,
  onSessionEnd,
  realName,
  errorMessage,
  title,
  useChat,
  useCopies,
  withRevisions,
} from './client.js';
import { go, messageAddress, searchAddress } from './address.js';
import { Back } from './back.js';
import { Attachments } from './files.js';
import { Avatar, Icon, moreHint, Name } from './parts.js';
import { usePeople } from './people.js';
import { folded } from './folding.js';
import { excerpt } from './text.js';
import { relativeTime } from './time.js';
import { hasMouse } from './viewport.js';

const TYPED_MS = 300; // The search starts after this pause in typing.
const FILTER = /(?<!\S)(?:in:["“”„‟«»][^"“”„‟«»]*["“”„‟«»]?|(?:from|in):\S*|has:file(?!\S))/gi;
const BEGUN_FILTER = /(?<!\S)(from|in):[@#]?([\p{L}\p{M}\p{N}_.-]{0,32})$/iu;
const SUGGESTIONS_MAX = 6;
const RESULTS_MIN = 10; // If a server ends a search early, continue until this many new results are found.

/** @typedef {{ next?: string, error?: Error & { code?: string }, busy?: boolean }} SearchStatus */

/** @type {{ id: number, gaps: number, query: string, messages: any[], next: string, scrollTop: number }} The search that the user left last. */
let left = null;
onSessionEnd(() => (left = null));
client.onRevision(revision => left && (left.messages = revised(left.messages, revision)));

export function Search({ query }) {
  const gaps = useChat(state => state.gaps);
  // The history entry has the id only if the user has come back to it.
  const [resumed] = useState(() =>
    left && left.id === history.state?.search && left.gaps === gaps && left.query === query ? left : null,
  );
  const [text, setText] = useState(query);
  const [messages, setMessages] = useCopies(resumed?.messages ?? null);
  const [{ next, error, busy }, setStatus] = useState(/** @type {SearchStatus} */ ({ next: resumed?.next }));
  /** @param {any[]} found @param {SearchStatus} status */
  const show = (found, status) => {
    setMessages(found);
    setStatus(status);
  };
  const filters = (query.match(FILTER) ?? []).filter(filter => !/:[@#]?$/.test(filter));
  const words = query.replace(FILTER, ' ').trim();
  const isAsked = words !== '' || filters.some(filter => /^(from|has)/i.test(filter));
  const begun = BEGUN_FILTER.exec(text);
  // Match word prefixes. Otherwise a search-as-you-type would find nothing until each word is complete.
  const asked = /["“”„‟«»]/.test(words) ? words : words.replace(/[\p{L}\p{N}](?=\s|$)/gu, '$&*');
  const box = useRef();
  const list = useRef();
  const round = useRef(0);

  const remember = () => {
    left = { id: Date.now(), gaps, query, messages, next, scrollTop: list.current.scrollTop };
    history.replaceState({ ...history.state, search: left.id }, '');
  };
  useLayoutEffect(() => {
    if (resumed) list.current.scrollTop = resumed.scrollTop;
  }, []);

  // Layout effects, because later ones would undo the keys that were pressed before them.
  useLayoutEffect(() => setText(query), [query]);
  useLayoutEffect(() => {
    if (hasMouse() || !words) {
      box.current.focus();
      box.current.setSelectionRange(text.length, text.length);
    }
  }, []);
  useLayoutEffect(() => {
    if (text === query) return undefined;
    const timer = setTimeout(() => go(searchAddress(text), { replace: true }), TYPED_MS);
    return () => clearTimeout(timer);
  }, [text]);

  /** Loads results until there are enough to show, because a server may return a partial page. */
  const load = (found, before = null) =>
    withRevisions(async update => {
      const mine = ++round.current;
      const wanted = (found?.length ?? 0) + RESULTS_MIN;
      try {
        let page;
        do {
          show(update(found), { busy: true });
          page = await client.request('SEARCH', {
            query: [asked, ...filters].join(' ').trim(),
            ...(before && { before }),
          });
          if (mine !== round.current) return;
          found = [...(found ?? []), ...page.messages];
          before = page.next;
        } while (page.unfinished && found.length < wanted);
        show(update(found), { next: page.more ? before : null });
      } catch (failure) {
        if (mine === round.current) show(update(found), { error: failure, next: before });
      }
    });
  useEffect(() => {
    if (round.current++ === 0 && resumed) return;
    if (isAsked) load(null);
    else show(null, {});
  }, [words, filters.join(), gaps]);

  const completeFilter = name => {
    setText(`${text.slice(0, begun.index)}${begun[1]}:${name} `);
    box.current.focus();
  };
  const submit = event => {
    event.preventDefault();
    if (text.trim() === query.trim() && isAsked) load(null);
    go(searchAddress(text), { replace: true });
  };
  return html`
    <main class="search">
      <header class="head">
        <${Back} />
        <h1 class="visually-hidden">Search</h1>
        <form class="search-form" role="search" onSubmit=${submit}>
          <${Icon} name="search" size=${18} />
          <input ref=${box} type="search" aria-label="Search" placeholder="Search in all messages" value=${text}
            onInput=${event => setText(event.target.value)} />
        </form>
      </header>
      <div class="results" ref=${list} aria-live="polite" aria-busy=${busy}>
        ${begun && html`<${Suggestions} isPerson=${begun[1].toLowerCase() === 'from'} word=${folded(begun[2])} choose=${completeFilter} />`}
        ${error && !(begun && /^(NO_SUCH|BAD_REQUEST)/.test(error.code)) && html`<p class="notice bad">${errorMessage(error)}</p>`}
        ${!isAsked && html`<div class="empty"><h2>Search messages</h2>
          <p>A message must contain all the words. <code>plan</code> finds “planning”, too; <code>"plan b"</code> finds exactly this phrase.</p>
          <p><code>from:anna</code> finds one person’s messages; <code>in:#room</code> or <code>in:@anna</code> searches one conversation.</p>
          <p><code>has:file</code> finds images and files.</p></div>`}
        ${messages?.length === 0 && !busy && !error && html`<div class="empty"><h2>Nothing found</h2>
          <p>Try fewer words.</p></div>`}
        <ul class="cards">
          ${messages?.map(({ conversation, seq, root, sender, text: found, time, files = [] }) => html`
            <li key=${conversation + seq}>
              <a class="card result" href=${messageAddress(conversation, { seq, root })} onClick=${remember}>
                <${Avatar} name=${sender} />
                <span><span class="message-head"><span class="sender"><${Name} of=${sender} /></span> <time>
                  ${title(conversation)}, ${relativeTime(time)}</time></span>
                ${found !== namesOf(files) && html`<span class="text" dir="auto">${excerpt(found, words)}</span>`}</span>
              </a>
              ${files.length > 0 && html`<div class="result-files"><${Attachments} conversation=${conversation} message=${{ seq, files, status: 'sent' }} /></div>`}
            </li>`)}
        </ul>
        ${busy && html`<p class="hint">Searching…</p>`}
        ${next && html`<button type="button" class="button" onClick=${() => load(messages, next)}>Older results</button>`}
      </div>
    </main>`;
}

/** Offers the accounts or conversations that match what was typed after `from:` or `in:`. */
function Suggestions({ isPerson, word, choose }) {
  const { users } = usePeople(isPerson ? word : null);
  const matches = name =>
    name.slice(1).startsWith(word) || folded(isRoom(name) ? title(name) : realName(name.slice(1))).includes(word);
  const names = isPerson
    ? (users ?? []).map(user => user.username)
    : client.state.conversations.map(one => one.name).filter(matches);
  const label = name => (isRoom(name) ? title(name) : html`<${Name} of=${name.replace('@', '')} otherwise=${name} />`);
  return html`
    <div class="buttons filters" role="group" aria-label="Suggestions" data-more=${moreHint(names.length, SUGGESTIONS_MAX)}>
      ${names.slice(0, SUGGESTIONS_MAX).map(name => html`<button key=${name} type="button" class="button"
        onClick=${() => choose(name)}>${label(name)}</button>`)}
    </div>`;
}
