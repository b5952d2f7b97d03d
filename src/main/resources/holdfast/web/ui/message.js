// A single message: its text, reactions and actions.

/** @import { Message as MessageData } from '../core/messages.js' */
import { namesOf } from '../core/files.js';
import { isFor, own } from '../core/messages.js';
import { conversationOf, isWithDeleted } from '../core/state.js';
import { isIgnored, unreadReplies } from '../core/unread.js';
import { editOf, isPending, unsentIn } from '../core/unsent.js';
import { Component, h, html, useEffect, useLayoutEffect, useRef, useState } from '/lib/preact.js';
import { isErased, isFormerGuest } from '../core/former-names.js';
import {
  canModerate,
  client,
  isRoom,
  senderName,
  errorMessage,
  title,
  useChat,
  useCopies,
  useProfile,
} from './client.js';
import { conversationAddress, go, messageAddress, threadAddress, withInstance } from './address.js';
import { askToConfirm, singleClick } from './confirm.js';
import { linkTo } from './links.js';
import { EmojiPicker, QUICK } from './emoji.js';
import { hasEmojiName, loadEmoji, withEmoji } from './emoji-data.js';
import { Attachments } from './files.js';
import { closeDialog, closePopup, isPopupOpen, openMenu, openPopup, toast } from './layers.js';
import { hasBlocks, useParser } from './markdown.js';
import { Avatar, count, Icon, IconButton } from './parts.js';
import { NameButton, showPerson } from './person.js';
import { whyClosed } from './posting.js';
import { isKnownRoom, useRoomLinks } from './room-links.js';
import { action, formatted, isLong, isOnlyEmoji, plain } from './text.js';
import { clock, full } from './time.js';
import { Unreached } from './unreached.js';
import { hasMouse, usesKeyboard } from './viewport.js';

const FOLD_OPAQUE_PART = 0.8; // Fraction of a collapsed text's height that does not fade out, as in chat.css.
const WAITING_MS = 2_000; // A request that waits this long has revealed a silent connection.

/** Re-renders a message only when one of its props has changed. */
export class Message extends Component {
  shouldComponentUpdate(next) {
    return Object.keys(next).some(name => next[name] !== this.props[name]);
  }

  render(props) {
    return h(MessageRow, props);
  }
}

/** Waits for a request, and shows a toast if it fails or must wait for a server. Resolves to true on success. */
export async function attempt(promise) {
  const timer = setTimeout(() => {
    const { status, noPrimarySince } = client.state.connection;
    if (status !== 'connected' || noPrimarySince) toast('Your change is waiting for a server.');
  }, WAITING_MS);
  try {
    await promise;
    return true;
  } catch (error) {
    toast(errorMessage(error));
    return false;
  } finally {
    clearTimeout(timer);
  }
}

/** Returns the user's changes of a message that no server has confirmed yet, oldest first. */
const changesOf = (state, conversation, seq) =>
  unsentIn(state, conversation).filter(record => record.payload.seq === seq && isPending(record));

const hasSameItems = (a, b) => a.length === b.length && a.every((item, i) => item === b[i]);

const waitingText = ({ type, payload: { emoji, remove } }) =>
  type === 'DELETE' ? 'waiting to be deleted' : `${emoji} waiting to be ${remove ? 'removed' : 'added'}`;

/** @param {{ message: MessageData, [other: string]: any }} props */
function MessageRow({
  message,
  conversation,
  role,
  me,
  grouped,
  original,
  isRead,
  isTarget,
  isPinned,
  isEditing,
  isFromIgnored,
  isLast,
  root,
  actions,
}) {
  const [isUnderMouse, setUnderMouse] = useState(false);
  const [hasFocus, setFocus] = useState(false); // The focus is on the message or inside it.
  const [hasPopup, setPopup] = useState(false); // The message's menu or emoji picker is open.
  const hasParser = useParser();
  const [isUnfolded, setUnfolded] = useState(false);
  const changes = useChat(state => changesOf(state, conversation, message.seq), hasSameItems);
  const edit = changes.findLast(one => one.type === 'EDIT');
  const isSaving = edit && message.text !== null;
  const shown = isSaving ? { ...message, text: edit.payload.text, status: 'saving' } : message;
  const { seq, sender, text, time, edited, status } = shown;
  const own = sender === me;
  const links = useRoomLinks(text);
  // The actions of an open menu have the text that the message had when it opened.
  useLayoutEffect(() => void (hasPopup && closePopup()), [message.text]);
  const isFolded = !isUnfolded && !isTarget && !isEditing && text !== null && isLong(text, innerWidth);
  // Mentions are not highlighted in a thread, because nearly every reply there notifies the user.
  const mentionsMe = !root && isFor(message, me);
  const names = [
    'message',
    grouped && 'grouped',
    status !== 'sent' && status,
    isTarget && 'target',
    mentionsMe && 'mentions-me',
    hasPopup && 'has-popup',
    isFolded && 'folded',
  ];
  // A message that was opened through a link gets the focus automatically. On a touch screen, ignore that focus, so
  // that the toolbar appears only when the user taps the message.
  const focus = () => (!isTarget || hasMouse() || usesKeyboard()) && setFocus(true);
  const tap = event => isTarget && event.currentTarget.contains(document.activeElement) && setFocus(true);
  const blur = event => !event.currentTarget.contains(event.relatedTarget) && setFocus(false);
  const unfoldForLink = event => {
    if (!isFolded || !isCutOff(event.target.closest('.text a[target]'))) return;
    event.preventDefault();
    setUnfolded(true);
  };
  // Only a real mouse counts as hovering. After a touch, browsers emulate mouse events, which may land on a
  // neighbouring message.
  const hover = isOver => event =>
    event.pointerType === 'mouse' && hasMouse() && !(isOver && isPopupOpen()) && setUnderMouse(isOver);
  return html`
    <article class=${names.filter(Boolean).join(' ')} data-key=${message.key} data-seq=${seq} tabindex=${isLast ? 0 : -1}
      aria-label="${senderName(sender)}, ${clock(time)}"
      onPointerEnter=${hover(true)} onPointerLeave=${hover(false)} onfocusin=${focus} onfocusout=${blur} onClick=${tap}>
      <div class="gutter">${grouped ? html`<time class="gutter-time" title=${full(time)}>${clock(time).replace(/ .*/, '')}</time>` :
        html`<${Avatar} name=${sender} />`}</div>
      <div class="message-body" onClick=${unfoldForLink} onAuxClick=${unfoldForLink}>
        ${!grouped && html`
          <p class="message-head"><span class="sender"><${NameButton} of=${sender} /></span>
            <${SenderNote} message=${message} /> <time title=${full(time)}>${clock(time)}</time></p>`}
        ${message.replyTo && message.replyTo !== root && html`<${Quote} conversation=${conversation} reply=${message} original=${original} />`}
        ${isEditing ? html`<${EditBox} conversation=${conversation} message=${shown} actions=${actions} />`
          : text === null ? html`<p class="text deleted">${isFromIgnored ? 'This message is hidden because you ignore its sender' : 'This message was deleted'}</p>`
          : text !== namesOf(message.files) && html`<${Text} key=${`${status} ${edited} ${hasParser && hasBlocks(text)} ${message.notifies} ${message.notifiesAll} ${links} ${text}`} message=${shown} me=${me} />`}
        ${isFolded && html`<button type="button" class="link-button unfold" onClick=${() => setUnfolded(true)}>Show all</button>`}
        ${message.files.length > 0 && html`<${Attachments} conversation=${conversation} message=${message} />`}
        <${Reactions} conversation=${conversation} message=${message} me=${me} />
        ${changes.filter(one => one.type !== 'EDIT').map(one => html`<p key=${one.key} class="waiting change">${waitingText(one)}</p>`)}
        ${own && seq && text !== null && html`<${Unreached} conversation=${conversation} seq=${seq} />`}
        <${Failure} message=${message} conversation=${conversation} />
        ${isPinned && text !== null && html`<p class="read-mark"><${Icon} name="pin" size=${12} />Pinned</p>`}
        ${isRead && html`<p class="read-mark"><${Icon} name="check" size=${12} />Read</p>`}
        ${root && message.isBroadcast && text !== null && html`<p class="read-mark">Also sent to the room</p>`}
      </div>
      ${hasReplies(message) && !root && html`<${Replies} conversation=${conversation} message=${message} />`}
      ${(isUnderMouse || hasFocus || hasPopup) && !isEditing && seq && text !== null && html`
        <div class="toolbar-track"><${Toolbar} message=${message} conversation=${conversation} role=${role} own=${own} me=${me}
          actions=${actions} inThread=${Boolean(root)} onPopup=${setPopup} /></div>`}
    </article>`;
}

/**
 * Returns whether a link in a collapsed message extends into the part that fades out. A click on that link must not
 * open it, because the user may be unable to see which host it leads to.
 */
function isCutOff(link) {
  if (!link) return false;
  const { top, height } = link.closest('.text').getBoundingClientRect();
  return link.getBoundingClientRect().bottom > top + height * FOLD_OPAQUE_PART;
}

/**
 * A note about the sender, such as "guest". The name of a former guest (anna~3f) may now belong to another
 * user.
 *
 * @param {{ message: MessageData }} props
 */
function SenderNote({ message: { sender, senderDeleted, isGuest } }) {
  const { isDeleted = senderDeleted } = useProfile(sender);
  const what = isGuest
    ? 'guest'
    : isFormerGuest(sender)
      ? 'guest, has left'
      : isDeleted || isErased(sender)
        ? 'account deleted'
        : null;
  return what && html` <small>${what}</small>`;
}

function toggle(conversation, { seq, reactions }, emoji, me) {
  const waiting = changesOf(client.state, conversation, seq).findLast(one => one.payload.emoji === emoji);
  const isSet = waiting ? !waiting.payload.remove : own(reactions, emoji)?.includes(me);
  return attempt(client.react(conversation, seq, emoji, isSet));
}

/**
 * A message's formatted text, followed by its status. This component never updates in place, because a browser's page
 * translation may have replaced its text nodes. Its key includes everything that can change, so a change creates a new
 * instance.
 *
 * @extends {Component<{ message: MessageData, me: string }>}
 */
class Text extends Component {
  shouldComponentUpdate() {
    return false;
  }

  render({ message, me }) {
    const { key, sender, text, edited, status, files } = message;
    const actionText = action(text);
    return html`
      <div class="text ${isOnlyEmoji(text) ? 'only-emoji' : ''} ${actionText ? 'action' : ''}" dir="auto" translate="yes">
        ${actionText ? [html`<bdi>${senderName(sender)}</bdi> `, formatted(actionText, me, message, isKnownRoom)] : formatted(text, me, message, isKnownRoom)}
        ${edited && html` <small class="edited" title="Edited: ${full(edited)}">edited</small>`}
        ${status === 'sending' && files.length === 0 && html` <small class="waiting">waiting to be sent <button type="button" class="link-button"
          onClick=${singleClick(() => client.discard(key))}>Discard</button></small>`}
        ${status === 'saving' && html` <small class="waiting">waiting to be saved</small>`}
      </div>`;
  }
}

/** Removes the focus on touch screens. A focused message would keep its toolbar open, covering other messages. */
const leaveOnTouch = () => hasMouse() || document.activeElement.blur();

/**
 * @param {string} conversation
 * @param {MessageData} message
 * @param {'me' | 'everyone'} whom
 */
async function askToRemove(conversation, { seq, sender, text }, whom, { isDefault = true } = {}) {
  const content = html`
    <p>This message in ${isRoom(conversation) ? '' : 'your conversation with '}<bdi>${title(conversation)}</bdi> cannot be restored:</p>
    <${Excerpt} message=${{ conversation, seq, sender, text }} />`;
  if (await askToConfirm(`Delete for ${whom}?`, content, 'Delete', { isDefault }))
    attempt(client.remove(conversation, seq, whom));
}

/** Shows the message that a dialog is about. If it is deleted elsewhere, the dialog closes. */
function Excerpt({ message }) {
  const [[shown]] = useCopies([message]);
  useLayoutEffect(() => void (shown || closeDialog()), [shown]);
  return (
    shown &&
    html`<p class="removed card"><bdi class="sender">${senderName(shown.sender)}</bdi> <span dir="auto">${plain(shown.text)}</span></p>`
  );
}

/** @param {{ message: MessageData, [other: string]: any }} props */
function Toolbar({ message, conversation, role, own, me, actions, inThread, onPopup }) {
  const { seq, text } = message;
  const link = linkTo(withInstance(messageAddress(conversation, message), client.state.open?.room?.instance));
  const copy = what => attempt(navigator.clipboard.writeText(what));
  const moderates = isRoom(conversation) && canModerate({ role });
  const isFrozen = useChat(
    state => isWithDeleted(state, conversation) || conversationOf(state, conversation)?.posting === 'nobody',
  );
  const mayPost = useChat(state => !whyClosed(state, conversation));
  const opensThread = !inThread && isRoom(conversation);
  const openThread = () => go(threadAddress(conversation, message.root ?? seq));
  const more = event =>
    openMenu(
      event.currentTarget,
      'Message',
      [
        { label: 'Copy text', icon: 'copy', run: () => copy(text) },
        { label: 'Copy link', icon: 'link', run: () => copy(link) },
        !own && { label: `About ${senderName(message.sender)}`, icon: 'people', run: () => showPerson(message.sender) },
        !inThread && {
          label: 'Mark as unread',
          icon: 'unread',
          run: () => attempt(client.markUnread(conversation, seq)),
        },
        {
          label: 'Save for me',
          icon: 'bookmark',
          run: () =>
            attempt(
              client
                .request('SAVE', { conversation, seq }, { write: true })
                .then(() => toast('Saved. Only you see it, under “Saved messages”.')),
            ),
        },
        moderates && {
          label: 'Pin to the room',
          icon: 'pin',
          run: () =>
            attempt(
              client
                .request('PIN', { room: conversation, seq }, { write: true })
                .then(() => toast('Pinned. Everyone can find it under “Pinned”.')),
            ),
        },
        { label: 'Delete for me', icon: 'trash', run: () => askToRemove(conversation, message, 'me') },
        (own || moderates) && {
          label: 'Delete for everyone',
          icon: 'trash',
          danger: true,
          run: () => askToRemove(conversation, message, 'everyone'),
        },
      ],
      { onToggle: onPopup },
    );
  const react = emoji => {
    leaveOnTouch();
    toggle(conversation, message, emoji, me);
  };
  const pick = event =>
    openPopup(event.currentTarget, html`<${EmojiPicker} choose=${emoji => { closePopup(); react(emoji); }} />`, {
      label: 'Choose a reaction',
      onToggle: onPopup,
    });
  return html`
    <div class="toolbar" role="toolbar" aria-label="Message">
      ${!isFrozen && QUICK.map(emoji => html`<button key=${emoji} type="button" class="icon-button quick" aria-label="React with ${emoji}"
        onClick=${() => react(emoji)}>${emoji}</button>`)}
      ${!isFrozen && html`<${IconButton} icon="smile" label="React" onClick=${pick} />`}
      ${mayPost && !inThread && !isRoom(conversation) && html`<${IconButton} icon="thread" label="Reply in thread" onClick=${openThread} />`}
      ${mayPost && html`<${IconButton} icon="reply" label="Reply" onClick=${opensThread ? openThread : () => actions.reply(message)} />`}
      ${mayPost && own && html`<${IconButton} icon="edit" label="Edit" onClick=${() => actions.edit(message)} />`}
      <${IconButton} icon="more" label="More" aria-haspopup="menu" onClick=${more} />
    </div>`;
}

const REPLIERS_SHOWN = 3;
const REPLIES_COUNTED_MAX = 1_000; // Servers stop counting at this number.

/** @param {MessageData} message */
const hasReplies = ({ seq, thread }) =>
  thread?.lastSeq > seq && (thread.replies > thread.deleted || thread.replies >= REPLIES_COUNTED_MAX);

export const replyCount = ({ replies, deleted }) =>
  replies >= REPLIES_COUNTED_MAX
    ? `${REPLIES_COUNTED_MAX - deleted}+ replies`
    : count(replies - deleted, 'reply', 'replies');

/**
 * The link from a thread's first remaining message to its replies, or to the first unread one.
 *
 * @param {{ conversation: string, message: MessageData }} props
 */
function Replies({ conversation, message }) {
  const { thread } = message;
  const seq = message.root ?? message.seq;
  const unread = useChat(state => unreadReplies(state, conversation, seq).length);
  const firstUnread = useChat(state => unreadReplies(state, conversation, seq)[0]);
  const shown = thread.repliers.slice(0, REPLIERS_SHOWN);
  const names = shown.map(senderName).join(', ') + (thread.repliers.length > shown.length ? ' and others' : '');
  return html`
    <a class="replies" href=${threadAddress(conversation, seq, firstUnread)}>
      ${shown.map(name => html`<${Avatar} key=${name} name=${name} small />`)}
      <b>${replyCount(thread)}</b> ${unread > 0 && html`<span class="count urgent">${unread} unread</span> `}<span>from ${names}</span>
    </a>`;
}

/** @param {{ conversation: string, message: MessageData, me: string }} props */
function Reactions({ conversation, message, me }) {
  const all = Object.entries(message.reactions);
  if (all.length === 0) return null;
  return html`
    <ul class="reactions" aria-label="Reactions">
      ${all.map(([emoji, names]) => {
        const mine = names.includes(me);
        const who = names.map(name => (name === me ? 'you' : name)).join(', ');
        return html`<li key=${emoji}><button type="button" class="reaction" aria-pressed=${mine} title=${who}
          onClick=${() => toggle(conversation, message, emoji, me)}>${emoji}<span>${names.length}</span><span
          class="visually-hidden"> ${who}</span></button></li>`;
      })}
    </ul>`;
}

/**
 * Shows why a message was not sent.
 *
 * @param {{ message: MessageData, conversation: string }} props
 */
export function Failure({ message: { key, status, error }, conversation }) {
  if (status !== 'rejected' && status !== 'unknown') return null;
  return html`
    <p class="failure" role="alert">
      <span>${status === 'rejected' ? `Not sent. ${errorMessage(error)}` :
        'No server has confirmed this message. It may already have been sent.'}</span>
      ${error?.code === 'NOT_A_MEMBER' && isRoom(conversation) ? html`<button type="button" class="link-button"
        onClick=${() => attempt(client.joinRoom(conversation).then(() => client.retry(key)))}>Join and send</button>` : html`<button
        type="button" class="link-button" onClick=${() => client.retry(key)}>Try again</button>`}
      <button type="button" class="link-button" onClick=${singleClick(() => client.discard(key))}>Discard</button>
    </p>`;
}

/**
 * Returns the quoted message `seq`. The caller passes it as `original` if it is already loaded; otherwise this hook
 * loads it.
 */
export function useOriginal(seq, original) {
  const visit = useChat(state => state.open?.visit);
  const quoted = useChat(state => state.open?.quoted.find(message => message.seq === seq));
  const message = original ?? quoted;
  useEffect(() => {
    if (!message) client.loadQuoted(seq).catch(() => {});
  }, [visit, seq, !message]);
  return message;
}

/** Shows the message that a reply refers to, as a link to it. */
function Quote({ conversation, reply: { replyTo: seq, root }, original }) {
  const message = useOriginal(seq, original);
  const isHidden = useChat(state => Boolean(message) && isIgnored(state.preferences, message.sender));
  const isExpired = useChat(state => seq <= state.open?.expired);
  const address = root
    ? threadAddress(conversation, root, seq === root ? null : seq)
    : conversationAddress(conversation, seq);
  return html`
    <a class="quote" href=${address}>
      <${Icon} name="reply" size=${14} /><span class="visually-hidden">In reply to </span>
        ${message ? html`<bdi class="sender">${senderName(message.sender)}</bdi> <span class="quote-text" dir="auto">
          ${isHidden ? 'Hidden message' : message.text === null ? 'Deleted message' : plain(message.text)}</span>` : isExpired ? 'Deleted message' : `message ${seq}`}
    </a>`;
}

/**
 * The box in which a message is edited. Saving closes it without waiting for a server, so that the next key goes to the
 * message box. From the first key on, its text is in a draft. A rejected edit is a draft again.
 *
 * @param {{ conversation: string, message: MessageData, actions: any }} props
 */
function EditBox({ conversation, message, actions: { editBox, endEdit, keepEdit } }) {
  const draft = useChat(state => editOf(state, conversation, message.seq));
  const [begunFrom] = useState(message.text);
  const uncaptioned = namesOf(message.files);
  const untouched = begunFrom === uncaptioned ? '' : (begunFrom ?? '');
  const text = draft?.payload.text ?? untouched;
  // After a conflict, the newer text is displayed below the box, and saving replaces it.
  const isConflict = draft?.error?.code === 'CONFLICT';
  const oldText = (isConflict ? message.text : (draft?.payload.old_text ?? begunFrom)) ?? undefined;
  const box = useRef();
  const end = () => endEdit(message.seq);
  useLayoutEffect(() => autoResize(box.current), [text]);
  const save = event => {
    event.preventDefault();
    const wanted = withEmoji(text.trimEnd()) || uncaptioned;
    // Without a draft, the text is untouched. Another device may have edited the message since the box opened.
    if (draft && wanted && wanted !== message.text) client.edit(conversation, message.seq, wanted, oldText);
    end();
    // A message cannot be empty.
    if (!wanted && message.text !== null) askToRemove(conversation, message, 'everyone', { isDefault: false });
  };
  const onInput = ({ target }) => {
    keepEdit({ seq: message.seq, text: target.value, old_text: oldText }, target.value !== untouched);
    if (hasEmojiName(target.value)) loadEmoji();
  };
  const onKeyDown = event => {
    if (event.key === 'Escape') {
      event.preventDefault();
      end();
    } else if (isSendKey(event)) save(event);
  };
  return html`
    <form class="edit-box" onSubmit=${save}>
      <textarea ref=${box} id=${editBox} class="input" aria-label="Edited text" dir="auto" rows="1" value=${text} onInput=${onInput}
        onKeyDown=${onKeyDown} />
      ${draft?.error && html`<p class="failure">Not saved. ${errorMessage(draft.error)}</p>`}
      ${isConflict && oldText && html`<p class="hint">It now reads: <bdi>${oldText}</bdi></p>`}
      <div class="buttons"><button class="button primary">Save</button><button type="button" class="button quiet"
        onClick=${end}>Cancel</button></div>
    </form>`;
}

const FITS_ITSELF = CSS.supports('field-sizing', 'content');

/**
 * Resizes a text area to fit its content, in browsers that lack CSS field-sizing. The box must collapse to be measured,
 * and a margin holds its space meanwhile. Otherwise the browser would scroll the message list to fill that space.
 */
export function autoResize(box) {
  if (FITS_ITSELF) return;
  box.style.marginBottom = `${box.offsetHeight}px`;
  box.style.height = 'auto';
  box.style.height = `${box.scrollHeight + box.offsetHeight - box.clientHeight}px`;
  box.style.marginBottom = '';
}

/** Returns whether a key press sends the message: Enter without Shift, except on touch screens. */
export const isSendKey = event =>
  event.key === 'Enter' && !event.shiftKey && !matchMedia('(hover: none) and (pointer: coarse)').matches;
