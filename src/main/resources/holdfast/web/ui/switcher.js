// The quick switcher (Ctrl+K), which goes to a conversation or starts a search.

import { unreadOf } from '../core/unread.js';
import { html, useEffect, useMemo, useState } from '/lib/preact.js';
import { client, isRoom, realName, title, useChat } from './client.js';
import { beginNavigation, conversationAddress, go, searchAddress } from './address.js';
import { exists } from './exact.js';
import { closeDialog } from './layers.js';
import { badge, Icon, moreHint, Name, ConversationIcon } from './parts.js';
import { usePeople } from './people.js';
import { folded } from './folding.js';
import { invitations } from './sections.js';
import { hasInTitle } from './titles.js';
import { withTypeAhead } from './typing.js';
import { focusMessageBox, hasMouse } from './viewport.js';

const SHOWN_MAX = 8;
const NAME = /^[@#]?[a-z0-9][a-z0-9_.-]{0,31}$/;

const hasNews = ({ name }) => unreadOf(client.state, name).hasNews;

function unreadLabel({ name }) {
  const { isInvited, count } = unreadOf(client.state, name);
  return isInvited ? 'Invitation' : count > 0 ? `${badge(count)} unread` : '';
}

/** Returns a function like `folded` that folds each text once. Every key compares all titles, in several renders. */
function cachedFolding() {
  const known = new Map();
  return text => known.get(text) ?? known.set(text, folded(text)).get(text);
}

/**
 * Returns the conversations whose names contain the word: the exact name or title first, then prefix matches, then
 * unread ones, then in list order.
 */
function matching(conversations, word, fold) {
  const bare = word.replace(/^[@#]/, '');
  const exactness = one => (one.name.slice(1) === bare ? 2 : Number(bare !== '' && fold(one.title) === bare));
  return conversations
    .filter(one =>
      /^[@#]/.test(word)
        ? one.name.startsWith(word) || (word.startsWith('#') && hasInTitle(one.title, bare))
        : one.name.includes(bare) || fold(isRoom(one.name) ? one.title : realName(one.name.slice(1))).includes(bare),
    )
    .map(one => ({ one, ranks: [exactness(one), Number(one.name.startsWith(bare, 1)), Number(hasNews(one))] }))
    .sort(({ ranks: a }, { ranks: b }) => b[0] - a[0] || b[1] - a[1] || b[2] - a[2])
    .map(({ one }) => one);
}

/**
 * Resolves to the account or room with exactly this name, if another conversation would otherwise be the first choice.
 * The user need not have a conversation with it.
 */
async function exactName(word, [first]) {
  if (!first || first.name.slice(1) === word.replace(/^[@#]/, '')) return null;
  const names = /^[@#]/.test(word) ? [word] : ['@' + word, '#' + word];
  return names[(await Promise.all(names.map(exists))).indexOf(true)] ?? null;
}

export function Switcher() {
  const conversations = useChat(state => state.conversations);
  const [text, setText] = useState('');
  const [at, setAt] = useState(0);
  const word = folded(text).trim();
  const fold = useMemo(cachedFolding, []);
  const matches = matching([...conversations, ...invitations(client.state)], word, fold);
  const found = matches.slice(0, SHOWN_MAX);
  const [looked, setLooked] = useState({ word, name: null });
  useEffect(() => {
    let isCurrent = true;
    exactName(word, found).then(name => isCurrent && setLooked({ word, name }));
    return () => (isCurrent = false);
  }, [word]);
  const exact = looked.word === word ? looked.name : null;
  const person = NAME.test(word) &&
    !exact?.startsWith('@') &&
    !word.startsWith('#') &&
    !found.some(one => one.name.slice(1) === word.replace(/^@/, '')) && {
      key: 'person',
      address: conversationAddress('@' + word.replace(/^@/, '')),
      sign: html`<${Icon} name="edit" size=${16} />`,
      label: `Write to ${word.replace(/^@/, '')}`,
      more: '',
    };
  const search = word && {
    key: 'search',
    address: searchAddress(text.trim()),
    sign: html`<${Icon} name="search" size=${16} />`,
    label: `Search for “${text.trim()}”`,
    more: '',
  };
  const { users } = usePeople(word.length > 1 && !word.startsWith('#') ? word : null);
  const otherUsers = (users ?? []).filter(
    ({ username }) => username !== word.replace(/^@/, '') && !found.some(one => one.name === '@' + username),
  );
  const others = otherUsers.slice(0, SHOWN_MAX).map(({ username }) => ({
    key: '@' + username,
    address: conversationAddress('@' + username),
    sign: html`<${ConversationIcon} name=${'@' + username} />`,
    label: html`<${Name} of=${username} />`,
    more: '',
  }));
  const items = [
    ...(exact ? [exact] : []).map(name => ({
      key: name,
      address: conversationAddress(name),
      sign: html`<${ConversationIcon} name=${name} />`,
      label: isRoom(name) ? name : html`<${Name} of=${name.slice(1)} />`,
      more: '',
    })),
    ...found.map(one => ({
      key: one.name,
      address: conversationAddress(one.name),
      sign: html`<${ConversationIcon} name=${one.name} />`,
      label: isRoom(one.name)
        ? title(one.name)
        : html`<${Name} of=${one.name.slice(1)} otherwise=${title(one.name)} />`,
      more: unreadLabel(one),
    })),
    ...(word.startsWith('@') ? [person, search] : [search, person]).filter(Boolean),
    ...others,
  ];
  const open = item => {
    closeDialog();
    // No view takes the focus if the address stays the same.
    if (item?.address === location.hash && hasMouse()) focusMessageBox();
    if (item) go(item.address);
  };
  const onKeyDown = event => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
      setAt((at + step + items.length) % items.length);
    } else if (event.key === 'Enter') {
      event.preventDefault();
      const isWanted = beginNavigation();
      if (at > 0) open(items[at]);
      else
        withTypeAhead(async moveText => {
          const name = await exactName(word, found);
          if (!isWanted()) return;
          open(name ? { address: conversationAddress(name) } : items[0]);
          moveText();
        });
    }
  };
  return html`
    <input class="input" type="text" role="combobox" aria-label="Conversation or words" aria-expanded="true" aria-controls="places"
      aria-activedescendant=${items.length > 0 ? `place-${at}` : null}
      placeholder="A room, a person, or words to search for" autocapitalize="none" autocomplete="off" spellcheck=${false} autofocus
      value=${text} onInput=${event => { setText(event.target.value); setAt(0); }} onKeyDown=${onKeyDown} />
    <ul id="places" class="choose" role="listbox" aria-label="Places"
      data-more=${word ? moreHint(Math.max(matches.length, otherUsers.length), SHOWN_MAX) : null}>
      ${items.map((item, i) => html`
        <li key=${item.key} id="place-${i}" class="choice" role="option" aria-selected=${i === at} onClick=${() => open(item)}
          onPointerMove=${() => i !== at && setAt(i)}>
          <span class="sign">${item.sign}</span><span class="choice-text"><b>${item.label}</b></span><small>${item.more}</small>
        </li>`)}
    </ul>`;
}
