// The message input box.

/** @import { Message } from '../core/messages.js' */
/** @import { Unsent } from '../core/unsent.js' */
import { fromUnsent, isInMainView } from '../core/messages.js';
import { belongsTo } from '../core/state.js';
import { firstUnreadSeq } from '../core/unread.js';
import { editOf, isDraft, unsentIn } from '../core/unsent.js';
import { html, useEffect, useLayoutEffect, useMemo, useRef, useState } from '/lib/preact.js';
import { client, isRoom, senderName, title, useChat } from './client.js';
import { askAboutAll } from './all-mention.js';
import { Completion, complete } from './completion.js';
import { askToConfirm } from './confirm.js';
import { EmojiPicker } from './emoji.js';
import { hasEmojiName, loadEmoji, withEmoji } from './emoji-data.js';
import { askToReveal, AttachButton, Tray, useAttached } from './files.js';
import { closePopup, openPopup, toast } from './layers.js';
import { autoResize, isSendKey, useOriginal } from './message.js';
import { Icon, IconButton } from './parts.js';
import { whyClosed } from './posting.js';
import { plain } from './text.js';
import { insertText } from './typing.js';
import { SentNote, UnsentStrip } from './unsent.js';
import { focusMessageBox, MESSAGE_BOX, REPLY_BOX } from './viewport.js';

const LENGTH_MAX = 8192; // Characters per message.
const COMMAND = /^\/(?!me\s)[a-z]+(?=\s|$)/i; // A slash command, as in the console, IRC or Slack.
const LENGTH_SHOWN = 7500; // From this length on, the number of remaining characters is shown.

/** @type {Partial<Unsent>} */
const NO_DRAFT = { payload: {}, attachments: [] };

/**
 * Tracks which records a list of messages has open: the draft in its message box, and the edit in its edit box. `name`
 * is its conversation, and `root` its thread. An unsaved edit opens again while no other one is open.
 *
 * @param {Message[]} messages
 */
export function useWriting(messages, name, root = null) {
  const box = root ? REPLY_BOX : MESSAGE_BOX;
  const isOwnDraft = one => one.type === 'SEND' && isDraft(one) && one.root === root;
  // The box keeps its record, so a draft that another tab begins later does not mix with it.
  const key = useRef();
  // The actions outlast a rename. A box that was opened by an alias finds its draft only then.
  const to = useRef();
  if (to.current !== name) {
    const drafts = unsentIn(client.state, name).filter(isOwnDraft);
    if (!drafts.some(one => one.key === key.current)) key.current = drafts.at(-1)?.key;
    to.current = name;
  }
  const [chosen, setEditing] = useState(null);
  const opensHere = one => {
    const message = one.type === 'EDIT' && isDraft(one) && messages.find(({ seq }) => seq === one.payload.seq);
    return message && (one.root === root || !isInMainView(name, message));
  };
  const editing = useChat(state => chosen ?? unsentIn(state, name).findLast(opensHere)?.payload.seq ?? null);
  // Memoized, so that a new object does not make every message render again.
  const actions = useMemo(() => {
    const compose = changes => {
      key.current = client.compose(key.current, { ...changes, to: to.current, root });
      client.flush(); // The box must have its new text before the next key.
    };
    return {
      compose,
      draft: () => unsentIn(client.state, to.current).find(one => one.key === key.current && isDraft(one)) ?? NO_DRAFT,
      resume: record => {
        if (record.root !== root || !isDraft(record) || record.type === 'SETTING') return;
        if (record.type === 'EDIT') return setEditing(record.payload.seq);
        key.current = record.key;
        compose({});
      },
      reply: message => {
        compose({ payload: { reply_to: message.seq } });
        focusMessageBox(box);
      },
      edit: message => {
        client.flush(); // The box takes its text from the row, which can be a frame behind.
        setEditing(message.seq);
        // An edit box does not take the focus by itself: an unsaved edit can open while the user writes a message.
        queueMicrotask(() => focusMessageBox(`${box}-edit`));
      },
      editBox: `${box}-edit`,
      keepEdit: (payload, isChanged) => {
        const key = editOf(client.state, to.current, payload.seq)?.key;
        if (isChanged) client.compose(key, { type: 'EDIT', to: to.current, root, payload });
        else client.discard(key);
        client.flush();
        setEditing(payload.seq);
      },
      endEdit: seq => {
        client.discard(editOf(client.state, to.current, seq)?.key);
        client.flush();
        setEditing(null);
        focusMessageBox(box);
      },
    };
  }, []);
  const editLast = () => {
    // `messages` can be a frame behind, and lack a message that was just written.
    const { me, open } = client.state;
    const thread = root ? open?.thread : null;
    const view = thread ?? open;
    if (view?.status !== 'ready' || open.name !== name || (thread?.root ?? null) !== root) return;
    const isHere = one => (thread ? belongsTo(thread, one) : isInMainView(name, one));
    const last = view.messages.findLast(one => one.sender === me && !one.deleted && one.seq);
    // A failed message stays in the list, also after later ones were sent.
    const isNewer = one => isHere(one) && !(one.error && one.afterSeq < last?.seq);
    const isWaiting = open.messages.some(one => !one.seq && isNewer(one));
    if (isWaiting) toast('You can edit your last message once it has been sent.');
    else if (last) actions.edit(last);
  };
  return { name, root, box, messages, editing, editLast, actions };
}

/**
 * The message box, or the reason why the user cannot post in the room. `openRoot` is the thread that is open beside it.
 *
 * @param {{ writing: ReturnType<typeof useWriting>, typing?: string[], openRoot?: number, hasList?: boolean,
 *     hasSettings?: boolean }} props `hasSettings` is true while the room's panel is open.
 */
export function Composer({ writing, typing = [], openRoot, hasList = true, hasSettings = false }) {
  const { name, root, messages, editing, actions } = writing;
  const isBehind = useChat(state => !root && name in state.unsent && firstUnreadSeq(state, name) !== null);
  const closed = useChat(state => whyClosed(state, name));
  const isElsewhere = record => {
    const { key, type, stage, payload } = record;
    if (root ? record.root !== root : record.root === openRoot) return true;
    if (type === 'SETTING') return hasSettings;
    if (type === 'EDIT')
      return messages.some(one => one.seq === payload.seq) && (!isDraft(record) || editing === payload.seq);
    if (isDraft(record)) return !closed && key === actions.draft().key;
    return hasList && (record.root === root || stage === 'failed' || isInMainView(name, fromUnsent(record)));
  };
  return html`
    ${!root && html`<${SentNote} name=${name} />`}
    <${UnsentStrip} name=${name} isBehind=${isBehind} isElsewhere=${isElsewhere} resume=${closed ? undefined : actions.resume} />
    ${closed ? html`<p class="no-posting">${closed}</p>` : html`<${MessageBox} writing=${writing} typing=${typing} />`}`;
}

/** Shows the message to which the draft replies. */
function Replying({ seq, original, cancel }) {
  const message = useOriginal(seq, original);
  return html`
    <p class="replying"><${Icon} name="reply" size=${14} /><span>Reply to ${message ? html`<bdi class="sender">${senderName(message.sender)}</bdi> <span
      dir="auto">${message.text === null ? 'Deleted message' : plain(message.text)}</span>` : `message ${seq}`}</span>
      <${IconButton} icon="close" label="Cancel reply" size=${14} onClick=${cancel} /></p>`;
}

/**
 * The message box. It has no text of its own: every key changes the draft's record.
 *
 * @param {{ writing: ReturnType<typeof useWriting>, typing: string[] }} props
 */
function MessageBox({ writing: { name, root, box: id, messages, editLast, actions }, typing }) {
  const box = useRef();
  const { compose } = actions;
  const { key, payload } = useChat(actions.draft);
  const { text = '', reply_to: replyTo, broadcast: isBroadcast = false } = payload;
  const isOpen = useChat(state => state.open?.name === name);
  const endReply = () => compose({ payload: { reply_to: undefined } });
  const [choices, setChoices] = useState(null);
  const attached = useAttached(actions, box);
  const isEmpty = !text.trim() && attached.items.length === 0;
  const length = text.length < LENGTH_SHOWN ? 0 : [...text].length;
  const beforeCursor = () => box.current.value.slice(0, box.current.selectionStart);
  useLayoutEffect(() => autoResize(box.current), [text]);
  // Refresh the suggestions when the room's members or their real names have loaded. Loading starts when the user types
  // `@`, and there may be no further keystroke after it finishes.
  const members = useChat(state => state.open?.members);
  const profiles = useChat(state => state.profiles);
  useEffect(() => {
    if (box.current.matches(':focus') && /@\S*$/.test(beforeCursor()) && !choices?.at)
      setChoices(complete(beforeCursor()));
  }, [members, profiles]);
  useEffect(() => {
    let isCurrent = true;
    choices?.pending?.then(
      hasChanged => hasChanged && isCurrent && box.current && setChoices(complete(beforeCursor())),
    );
    return () => (isCurrent = false);
  }, [choices]);

  const write = value => {
    compose({ payload: { text: value } });
    if (value && client.state.open?.name === name) client.typing();
  };
  const onInput = ({ target }) => {
    const { value } = target;
    const suggest = () => setChoices(complete(value.slice(0, target.selectionStart)));
    write(value);
    suggest();
    if (hasEmojiName(value)) loadEmoji().then(() => target.value === value && target.matches(':focus') && suggest());
  };
  /** Inserts text, replacing the last `replaced` characters before the cursor. */
  const insert = (words, replaced = 0) => {
    insertText(box.current, words, box.current.selectionStart - replaced);
    setChoices(null);
  };
  /** Inserts the selected suggestion, once it is certain that the typed word is not a full name itself. */
  const accept = async () => {
    const before = beforeCursor();
    const hasChanged = choices.pending && (await choices.pending);
    if (!box.current || beforeCursor() !== before) return;
    const final = hasChanged ? complete(before) : choices;
    if (final) insert(final.items[final.at].text, final.replaced);
  };
  const send = async event => {
    event?.preventDefault();
    box.current.focus();
    if (isEmpty || length > LENGTH_MAX) return;
    const revealing = attached.items.filter(item => item.prepared?.isUnchanged);
    if (COMMAND.test(text) && !(await askToSend(name, text))) return;
    if (revealing.length > 0 && !(await askToReveal(revealing))) return;
    const answer = askAboutAll(name, text);
    if (answer && !(await answer)) return;
    // While the room's details were loading, the user may have sent or changed the text, or begun the next message.
    const now = actions.draft();
    const written = now.payload.text ?? '';
    if (now.key !== key || !written.startsWith(text)) return;
    const draft = { key, revealed: revealing.map(item => item.id) };
    const options = { replyTo: replyTo ?? root, isBroadcast, to: name, inThread: root !== null, draft };
    client.send(withEmoji(text.trimEnd()), options);
    if (written !== text) compose({ payload: { text: written.slice(text.length) } });
    client.flush();
    setChoices(null);
  };
  const onKeyDown = event => {
    const { altKey, ctrlKey, metaKey, shiftKey } = event;
    // With a modifier, an arrow key is a shortcut or moves the caret.
    if (event.key.startsWith('Arrow') && (altKey || ctrlKey || metaKey || shiftKey)) return;
    if (choices && choices.onKey(event, setChoices, accept)) return;
    if (isSendKey(event)) send(event);
    else if (event.key === 'ArrowUp' && text === '') {
      event.preventDefault();
      editLast();
    } else if (event.key === 'Escape' && replyTo) {
      event.preventDefault();
      endReply();
    }
  };
  const attachText = () => {
    if (attached.add([new File([text], 'message.txt', { type: 'text/plain' })])) write('');
  };
  const pickEmoji = event =>
    openPopup(
      event.currentTarget,
      html`<${EmojiPicker} choose=${emoji => { closePopup(); if (box.current) insert(emoji); }} />`,
      {
        label: 'Choose an emoji',
      },
    );

  return html`
    <form class="composer" onSubmit=${send}>
      <${Typing} names=${typing} />
      ${choices && html`<${Completion} choices=${choices} insert=${insert} />`}
      <div class="composer-box">
        ${replyTo && isOpen && html`<${Replying} seq=${replyTo} original=${messages.find(one => one.seq === replyTo)} cancel=${endReply} />`}
        <${Tray} attached=${attached} />
        <div class="composer-row">
          <${AttachButton} add=${attached.add} />
          <textarea ref=${box} id=${id} aria-label=${root ? 'Reply' : 'Message'} rows="1" dir="auto"
            placeholder=${root ? 'Reply…' : `Write to ${title(name)}`} value=${text}
            aria-autocomplete="list" aria-controls=${choices ? 'choices' : null}
            aria-activedescendant=${choices ? `choice-${choices.at}` : null}
            onInput=${onInput} onKeyDown=${onKeyDown} onBlur=${() => setChoices(null)} />
          <${IconButton} icon="smile" label="Emoji" onClick=${pickEmoji} />
          <button class="send" aria-label="Send" title="Send" aria-disabled=${isEmpty || length > LENGTH_MAX}><${Icon}
            name="send" size=${18} /></button>
        </div>
      </div>
      ${root && isRoom(name) && html`<label class="switch broadcast"><input type="checkbox" checked=${isBroadcast}
        onChange=${event => compose({ payload: { broadcast: event.target.checked || undefined } })} />Also send to the room</label>`}
      ${length > 0 && html`<p class="length ${length > LENGTH_MAX ? 'bad' : ''}" aria-live="polite">
        ${length > LENGTH_MAX ? `${length - LENGTH_MAX} characters too many` : `${LENGTH_MAX - length} characters left`}
        ${length > LENGTH_MAX && !client.state.isGuest && html` <button type="button" class="link-button"
          onClick=${attachText}>Attach as a file</button>`}</p>`}
    </form>`;
}

/**
 * Asks for confirmation before sending text that looks like a slash command. The web client has no commands, so it
 * would post the text, which the user may not have meant others to read.
 */
function askToSend(name, text) {
  const content = html`
    <p>The web client has no slash commands. ${isRoom(name) ? `Everyone in ${title(name)}` : title(name)} would read:</p>
    <p class="removed card" dir="auto">${text}</p>`;
  return askToConfirm('Send this as a message?', content, 'Send');
}

function Typing({ names }) {
  const who =
    names.length > 2 ? 'Several people are' : names.length === 2 ? `${names[0]} and ${names[1]} are` : `${names[0]} is`;
  return html`<p class="typing">${names.length > 0 && html`<i></i><i></i><i></i> ${who} typing`}</p>`;
}
