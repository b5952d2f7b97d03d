// Choosing whom to write to.

import { html, useEffect, useState } from '/lib/preact.js';
import { client, sentence, useChat } from './client.js';
import { conversationAddress, go } from './address.js';
import { closeDialog } from './layers.js';
import { Avatar, Name } from './parts.js';
import { folded } from './text.js';
import { moment } from './time.js';

const TYPED_MS = 150;
const WORD_MAX = 32;

/** Accounts whose name begins with the word, then those whose real name contains it. */
async function find(word) {
  const name = [...word].slice(0, WORD_MAX).join('');
  const questions = [/^[a-z0-9_.-]*$/.test(name) && { pattern: name + '*' }, name && { name }].filter(Boolean);
  const answers = await Promise.all(questions.map(payload => client.request('USERS', payload)));
  return [...new Map(answers.flatMap(({ users }) => users).map(user => [user.username, user])).values()];
}

export function People() {
  const me = useChat(state => state.me);
  const [text, setText] = useState('');
  const [users, setUsers] = useState(null);
  const [error, setError] = useState(null);
  const word = folded(text).trim().replace(/^@/, '');

  useEffect(() => {
    const timer = setTimeout(() => find(word).then(setUsers, setError), users ? TYPED_MS : 0);
    return () => clearTimeout(timer);
  }, [word]);

  const write = name => {
    closeDialog();
    go(conversationAddress('@' + name));
  };
  const submit = event => {
    event.preventDefault();
    const chosen = users?.find(one => one.username === word) ?? users?.[0];
    if (chosen) write(chosen.username);
  };
  return html`
    <form onSubmit=${submit}>
      <input class="input" aria-label="Person" placeholder="Name" maxlength="33" autocapitalize="none" autocomplete="off"
        spellcheck=${false} autofocus value=${text} onInput=${event => setText(event.target.value)} />
    </form>
    ${error && html`<p class="notice bad" role="alert">${sentence(error)}</p>`}
    <ul class="choose">
      ${users?.map(({ username, online, last_seen: lastSeen, guest }) => html`
        <li key=${username}>
          <button type="button" class="choice" onClick=${() => write(username)}>
            <${Avatar} name=${username} online=${online} small />
            <span class="choice-text"><b><${Name} of=${username} /></b>${guest && html` <small>guest</small>`}</span>
            <small>${username === me ? 'Notes to yourself' : online ? 'Online' : `Seen ${moment(lastSeen)}`}</small>
          </button>
        </li>`)}
    </ul>
    ${users?.length === 0 && html`<p class="hint">Nobody is named “${word}”.</p>`}`;
}
