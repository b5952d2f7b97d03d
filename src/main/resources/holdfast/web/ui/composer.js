// The message input box.

/** @import { Message } from '../core/messages.js' */
import { isInMainView } from '../core/messages.js';
import { belongsTo, conversationOf, editOf } from '../core/state.js';
import { html, useEffect, useLayoutEffect, useMemo, useRef, useState } from '/lib/preact.js';
import { canModerate, client, isRoom, onSessionEnd, senderName, title, useChat, useCopies } from './client.js';
import { Completion, complete } from './completion.js';
import { askToConfirm } from './confirm.js';
import { EmojiPicker } from './emoji.js';
import { hasEmojiName, loadEmoji, withEmoji } from './emoji-data.js';
import { askToReveal, AttachButton, Tray, useAttached } from './files.js';
import { closePopup, openPopup, toast } from './layers.js';
import { autoResize, isSendKey } from './message.js';
import { Icon, IconButton } from './parts.js';
import { StrandedDraft } from './stranded-draft.js';
import { plain } from './text.js';
import { focusMessageBox, REPLY_BOX } from './viewport.js';

const DRAFT_MS = 250; // The draft is saved after this pause in typing.
const LENGTH_MAX = 8192; // Characters per message.
const COMMAND = /^\/(?!me\s)[a-z]+(?=\s|$)/i; // A slash command, as in the console, IRC or Slack.
const LENGTH_SHOWN = 7500; // From this length on, the number of remaining characters is shown.

/** @type {Map<string, { seq: number, text: string, oldText?: string }>} Unfinished edits, by account and conversation or thread. */
const edits = new Map();
// Like drafts, they outlast a session that the servers have ended.
onSessionEnd(() => client.state.notice || edits.clear());

/**
 * Tracks which message in a list is being replied to or edited. `box` is the id of the list's message box, `name`
 * is its conversation, and `place` names its conversation or thread. A failed edit is offered again while no other
 * edit is open.
 *
 * @param {Message[]} messages
 */
export function useWriting(messages, box, name, place = name) {
  const key = `${client.state.me} ${place}`;
  const [replyTo, setReplyTo] = useState(null);
  const [quoted, setQuoted] = useCopies([]);
  const [chosen, setEditing] = useState(edits.get(key)?.seq ?? null);
  const failed = useChat(state => messages.find(one => editOf(state, name, one.seq)?.error)?.seq ?? null);
  const editing = chosen ?? failed;
  // Memoized, so that a new object does not make every message render again.
  const actions = useMemo(
    () => ({
      reply: message => {
        setReplyTo({ ...message, text: null });
        setQuoted([{ ...message, conversation: name }]);
        focusMessageBox(box);
      },
      edit: message => {
        client.flush(); // The box takes its text from the row, which can be a frame behind.
        setEditing(message.seq);
      },
      editBox: `${box}-edit`,
      keepEdit: (seq, text, oldText) => {
        edits.set(key, { seq, text, oldText });
        setEditing(seq);
      },
      keptEdit: seq => (edits.get(key)?.seq === seq ? edits.get(key) : null),
      endEdit: seq => {
        if (edits.get(key)?.seq === seq) edits.delete(key);
        client.dismissEdit(name, seq);
        setEditing(null);
        focusMessageBox(box);
      },
    }),
    [],
  );
  const editLast = () => {
    // `messages` can be a frame behind, and lack a message that was just written.
    const { me, open } = client.state;
    const thread = box === REPLY_BOX ? open?.thread : null;
    const view = thread ?? open;
    if (view?.status !== 'ready' || placeOf(open.name, thread?.root) !== place) return;
    const isHere = one => (thread ? belongsTo(thread, one) : isInMainView(place, one));
    const last = view.messages.findLast(one => one.sender === me && !one.deleted && one.seq);
    // A failed message stays in the list, also after later ones were sent.
    const isNewer = one => isHere(one) && !(one.error && one.afterSeq < last?.seq);
    const isWaiting = open.messages.some(one => !one.seq && isNewer(one));
    if (isWaiting) toast('You can edit your last message once it has been sent.');
    else if (last) {
      actions.edit(last);
      // The edit box may be open already, or be a failed edit, which does not take the focus by itself.
      queueMicrotask(() => focusMessageBox(actions.editBox));
    }
  };
  // The message may have been edited or deleted since the user chose to reply to it.
  const current = replyTo && (messages.find(one => one.seq === replyTo.seq) ?? quoted[0] ?? replyTo);
  return { replyTo: current, endReply: () => setReplyTo(null), editing, editLast, actions };
}

/** Returns the name under which the draft of a conversation, or of its thread `root`, is stored. */
const placeOf = (name, root) => (root ? `${name}/${root}` : name);

/** The message box, or the reason why the user cannot post in the room. */
export function Composer(props) {
  const posting = useChat(state => conversationOf(state, props.name)?.posting);
  // The box is shown until the role is known, or a moderator's first words would be lost.
  const mayModerate = useChat(({ open }) => open?.name !== props.name || !open.room || canModerate(open.room));
  const closed = why =>
    html`<${StrandedDraft} place=${placeOf(props.name, props.root)} /><p class="no-posting">${why}</p>`;
  if (posting === 'nobody') return closed('This room is archived. You can still read and search it.');
  if (posting === 'moderators' && !mayModerate) return closed('Only moderators can post here. You can react.');
  return html`<${MessageBox} ...${props} />`;
}

/**
 * The message box. With `root`, it sends replies to that thread and has its own draft and attachments.
 *
 * @param {{ id: string, name: string, root?: number, typing: string[], replyTo: Message, endReply: () => void, editLast: () => void }} props
 */
function MessageBox({ id, name, root = null, typing, replyTo, endReply, editLast }) {
  const box = useRef();
  const place = placeOf(name, root);
  const [text, setText] = useState(() => client.draft(place));
  const [author] = useState(client.state.me);
  const keep = useDraft(place, author);
  const [choices, setChoices] = useState(null);
  const [isBroadcast, setBroadcast] = useState(false);
  const attached = useAttached(place, box);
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
    setText(value);
    keep(value);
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
    const { selectionStart: at, selectionEnd: end, value } = box.current;
    box.current.focus();
    box.current.setRangeText(words, at - replaced, end, 'end');
    write(box.current.value);
    setChoices(null);
    return value;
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
    const revealing = attached.items.filter(item => item.prepared?.isUnchanged).map(item => item.file);
    if (COMMAND.test(text) && !(await askToSend(name, text))) return;
    if (revealing.length > 0 && !(await askToReveal(revealing))) return;
    const words = withEmoji(text.trimEnd());
    const options = { replyTo: replyTo?.seq ?? root, isBroadcast, to: name, inThread: root !== null };
    if (attached.items.length === 0) client.send(words, options);
    else sendWithFiles(words, options, revealing);
    write('');
    setChoices(null);
    setBroadcast(false);
    endReply();
  };
  /** Sends once the files are prepared. Only then is it known whether those that are not `confirmed` need a question. */
  const sendWithFiles = async (words, options, confirmed) => {
    const attachments = await attached.take();
    if (client.state.me !== author) return;
    const revealing = attachments.filter(one => one.isUnchanged && !confirmed.includes(one.source));
    const isWanted = revealing.length === 0 || (await askToReveal(revealing.map(one => one.source)));
    if (client.state.me !== author) return;
    if (isWanted) return (words || attachments.length > 0) && client.send(words, { ...options, attachments });
    attached.append(attachments.map(one => one.source));
    const draft = [words, box.current?.value ?? client.draft(place)].filter(Boolean).join('\n');
    if (box.current) write(draft);
    else client.setDraft(place, draft, author);
  };
  const onKeyDown = event => {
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
        ${replyTo && html`
          <p class="replying"><${Icon} name="reply" size=${14} /><span>Reply to <bdi class="sender">${senderName(replyTo.sender)}</bdi> <span
            dir="auto">${replyTo.text === null ? 'Deleted message' : plain(replyTo.text)}</span></span>
            <${IconButton} icon="close" label="Cancel reply" size=${14} onClick=${endReply} /></p>`}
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
        onChange=${event => setBroadcast(event.target.checked)} />Also send to the room</label>`}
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

/** Returns a function that saves the draft after a pause in typing, or when the user leaves. */
function useDraft(name, author) {
  const waiting = useRef(null);
  const timer = useRef();
  const keepNow = () => {
    clearTimeout(timer.current);
    if (waiting.current !== null) client.setDraft(name, waiting.current, author);
    // Keep a non-empty draft in memory, so that it is saved again when the user leaves. All tabs share the stored
    // draft, and another tab deletes it when it sends a message in this conversation.
    waiting.current ||= null;
  };
  useEffect(() => {
    addEventListener('pagehide', keepNow);
    return () => {
      removeEventListener('pagehide', keepNow);
      keepNow();
    };
  }, []);
  return text => {
    waiting.current = text;
    clearTimeout(timer.current);
    if (text === '') keepNow();
    else timer.current = setTimeout(keepNow, DRAFT_MS);
  };
}

function Typing({ names }) {
  const who =
    names.length > 2 ? 'Several people are' : names.length === 2 ? `${names[0]} and ${names[1]} are` : `${names[0]} is`;
  return html`<p class="typing">${names.length > 0 && html`<i></i><i></i><i></i> ${who} typing`}</p>`;
}
