// The message list of a conversation or thread. It manages the scroll position, paging, and marking messages as read.
//
// Only the user skips messages. The list never scrolls past an unseen message by itself (`follow`), and messages above
// the screen are marked as read only after the user has scrolled or jumped to the end (`hasSkipped`).
// A change of layout never stops the list from following new messages (`onScrollEvent`).

/** @import { Open } from '../core/model.js' */
import { isInMainView, withoutIgnored } from '../core/messages.js';
import { conversationOf } from '../core/state.js';
import { canMarkRead, firstUnreadSeq, positionOf, unreadOf } from '../core/unread.js';
import { Component, html } from '/lib/preact.js';
import { canModerate, client, isRoom, senderName, title, useChat } from './client.js';
import { conversationAddress, go, hidesConversation, rememberPlace } from './address.js';
import { badge, Icon } from './parts.js';
import { Message, replyCount } from './message.js';
import { isInField } from './viewport.js';
import { day, sameDay, since } from './time.js';

const GROUP_MS = 5 * 60 * 1000; // Messages from one sender within this time are grouped.
const AT_END = 48; // A scroll position within this many px of the end counts as the end.
const SEEN_DELAY_MS = 150;
const ROW_HEIGHT_MIN = 26; // In px.
// The fields of the open conversation that this component renders.
const SHOWN = ['pins', 'messages', 'hasOlder', 'hasNewer', 'isLoading', 'firstUnread', 'room'];
// The fields of the state that decide what can be marked as read.
const WATCHED = ['mentions', 'conversations'];

/**
 * The message list. If `root` is set, it shows the thread of that message, and `open` holds the thread's messages.
 * `isReplaying` must come from the same state as `open`: the client's state can be a frame ahead of the rendered rows.
 *
 * @extends {Component<{ open: Open, isReplaying: boolean, root?: number, address: any, peerReadSeq: number, ignored: string, editing: number, actions: object }>}
 */
export class Log extends Component {
  // The first frame has only the messages that fit on the screen, because a hundred take too long to render.
  isPartial = document.visibilityState === 'visible';
  // The list may scroll past the messages up to this seq by itself.
  passedSeq = 0;
  // Whether the user has gone to the end since messages were last marked as read.
  hasSkipped = false;
  // Whether `follow` has stopped to keep the edit box on screen. It resumes when the edit ends.
  isHeldByEdit = false;
  // The messages whose text is in the live region for screen readers.
  announced = [];

  renderRest = () => {
    if (!this.isPartial || !this.box) return;
    this.isPartial = false;
    if (this.props.open.messages.length > rowsPerScreen()) this.forceUpdate(() => this.box && this.place());
    this.scheduleCheck();
  };

  componentDidMount() {
    this.place();
    // Ask for the profiles of all rows, not only those of the first frame, so that one request suffices.
    for (const { sender, thread } of this.props.open.messages)
      [sender, ...(thread?.repliers ?? [])].forEach(name => client.wantProfile(name));
    requestAnimationFrame(() => setTimeout(this.renderRest));
    this.observer = new ResizeObserver(() => (this.atEnd ? this.follow() : this.onScroll()));
    this.observer.observe(this.box);
    this.observer.observe(this.list);
    // Check which messages are read whenever the conversations or mentions change. Such a change may let the read
    // position advance past a new message that this list does not render, such as a thread reply.
    let known = client.state;
    const onChange = () => {
      if (WATCHED.some(name => client.state[name] !== known[name])) this.scheduleCheck();
      known = client.state;
    };
    this.subscriptions = [client.attention.subscribe(this.scheduleCheck), client.subscribe(onChange)];
    this.scheduleCheck();
  }

  componentWillUnmount() {
    this.observer.disconnect();
    clearTimeout(this.timer);
    this.subscriptions.forEach(unsubscribe => unsubscribe());
  }

  shouldComponentUpdate(next) {
    return (
      SHOWN.some(name => next.open[name] !== this.props.open[name]) ||
      Object.keys(next).some(name => name !== 'open' && next[name] !== this.props[name])
    );
  }

  /**
   * Records the position of the first message whose top edge is on screen, so that scrolling can keep it in place when
   * content above it changes. The oldest loaded message is never chosen, because its height changes if older messages
   * arrive and it is grouped with them.
   */
  getSnapshotBeforeUpdate() {
    if (this.atEnd) return null; // Reading offsets would force another layout.
    const top = this.box.scrollTop;
    const [, ...rest] = [...this.list.children].filter(row => row.dataset.key);
    const anchor = rest.find(row => row.offsetTop > top);
    return anchor ? { key: anchor.dataset.key, offset: anchor.offsetTop - top } : null;
  }

  componentDidUpdate(previous, _, anchor) {
    const { open, address } = this.props;
    const before = previous.open.messages;
    if (this.isHeldByEdit && previous.editing !== this.props.editing) this.follow();
    if (previous.isReplaying !== this.props.isReplaying) this.scheduleCheck();
    if (before === open.messages && previous.address === address) return;
    const last = open.messages.at(-1);
    // Sending does not move the main view if unread messages would be skipped, or for a reply written in the thread.
    const keepsPlace =
      !this.props.root &&
      (firstUnreadSeq(client.state, open.name) !== null ||
        (last?.replyTo && (address.panel === 'thread' || !isInMainView(open.name, last))));
    const wrote = last?.status === 'sending' && last.key !== before.at(-1)?.key && !keepsPlace;
    const isMoved = address.place ? address.seq !== previous.address.seq : address.seq;
    if (previous.address !== address && isMoved) this.place();
    else if (wrote) this.scrollToEnd();
    else if (this.atEnd && !previous.open.hasNewer) this.follow();
    else if (anchor) this.restore(anchor);
    this.announce(previous.open.hasNewer ? open.messages : before);
    this.remember();
    this.scheduleCheck();
  }

  restore({ key, offset }) {
    const row = [...this.list.children].find(one => one.dataset.key === key);
    if (row) this.scrollTo(row.offsetTop - offset);
  }

  /** Scrolls in such a way that `onScroll` does not take it for the user's movement. */
  scrollTo(top) {
    const before = this.box.scrollTop;
    this.box.scrollTop = top;
    this.top += this.box.scrollTop - before;
  }

  get sentRows() {
    return [...this.list.children].filter(row => row.dataset.seq);
  }

  get isNearEnd() {
    return this.box.scrollHeight - this.box.scrollTop - this.box.clientHeight < AT_END;
  }

  /** The message that is being edited, unless the user has scrolled past it. While it has the focus, any part counts. */
  get editOnScreen() {
    const row = this.list.querySelector('.edit-box')?.closest('.message');
    const margin = row?.contains(document.activeElement) ? row.offsetHeight : 1;
    return row && row.offsetTop + margin > this.box.scrollTop ? row : null;
  }

  /** The heights of the content and of its visible part, as a value that can be compared. */
  get layout() {
    return `${this.box.scrollHeight} ${this.box.clientHeight}`;
  }

  /** Lets `follow` scroll past this row, if there is one. */
  pass(row) {
    this.passedSeq = Math.max(this.passedSeq, Number(row?.dataset.seq ?? 0));
  }

  /** Records the message at the top of the screen, so that Back can return to it. */
  remember() {
    const { open, address, root } = this.props;
    if (root || open.status !== 'ready' || this.isPartial || this.box.clientHeight === 0) return;
    if (this.atEnd && !address.seq) return rememberPlace(address, null);
    const { scrollTop } = this.box;
    const row = this.sentRows.find(one => one.offsetTop + one.offsetHeight > scrollTop);
    rememberPlace(address, row && { seq: Number(row.dataset.seq), offset: row.offsetTop - scrollTop });
  }

  /**
   * Scrolls to the first of these that exists: the place to which the user has come back, the message in the address,
   * the first unread message, and the end.
   */
  place() {
    const { open, address, root } = this.props;
    const rowOf = seq => seq && this.list.querySelector(`[data-seq="${seq}"]`);
    const left = !root && rowOf(address.place?.seq);
    const target = rowOf(address.seq);
    this.scrollToEnd();
    if (open.firstUnread) this.passedSeq = open.firstUnread - 1;
    if (left) this.box.scrollTop = left.offsetTop - address.place.offset;
    else if (target) {
      this.box.scrollTop = target.offsetTop - (this.box.clientHeight - target.offsetHeight) / 2;
      if (!isInField()) target.focus({ preventScroll: true });
    } else if (open.firstUnread) {
      const line = this.list.querySelector('.new-line');
      if (line && line.offsetTop < this.box.scrollTop) this.box.scrollTop = line.offsetTop - AT_END;
    }
    this.top = this.box.scrollTop;
    this.atEnd = this.hasSkipped = this.isHeldByEdit = false;
    this.onScroll();
  }

  scrollToEnd() {
    this.box.scrollTop = this.box.scrollHeight;
    this.top = this.box.scrollTop;
    this.atEnd = !this.props.open.hasNewer;
    this.pass(this.sentRows.at(-1));
  }

  /**
   * Scrolls towards the end, but stops following it when the first unseen message reaches the top. That happens if the
   * user is away, if the list is covered, or if more than a screen of messages arrives at once. A message that is
   * being edited stays on screen, too, but the list never scrolls back to it.
   */
  follow() {
    const { open, root } = this.props;
    const conversation = !root && conversationOf(client.state, open.name);
    // The user may be reading on another device.
    const passed = Math.max(this.passedSeq, conversation ? positionOf(conversation, client.state.preferences) : 0);
    const first = open.messages.find(({ seq, sender }) => seq > passed && sender !== client.state.me);
    const unseen = first && this.sentRows.find(row => Number(row.dataset.seq) >= first.seq);
    const edited = this.editOnScreen;
    const end = unseen ? unseen.offsetTop - AT_END : this.box.scrollHeight;
    this.box.scrollTop = edited ? Math.min(end, Math.max(edited.offsetTop, this.box.scrollTop)) : end;
    this.isHeldByEdit = Boolean(edited);
    this.top = this.box.scrollTop;
    this.atEnd = this.isNearEnd && !open.hasNewer;
    this.onScroll();
  }

  toNewest = async () => {
    await (this.props.root ? client.showNewestReplies() : client.showNewest());
    if (!this.box) return;
    this.scrollToEnd();
    this.hasSkipped = true;
    this.onScroll();
  };

  /**
   * Handles a scroll event. Browsers also scroll by themselves, when the content shrinks or its frame grows, even for a
   * moment. Scrolling that comes with a change of layout is therefore not the user's.
   */
  onScrollEvent = () => (this.box && this.atEnd && this.layout !== this.lastLayout ? this.follow() : this.onScroll());

  /**
   * Updates `atEnd`. While that flag is set, the list follows new messages. Here, the flag is cleared only when the
   * user scrolls up. The distance from the end is not enough to clear it, because an incoming message also increases
   * that distance.
   */
  onScroll = () => {
    if (!this.box) return; // Browsers can fire a scroll event after the component has unmounted.
    const { scrollTop } = this.box;
    if (this.isNearEnd && !this.props.open.hasNewer) {
      if (scrollTop > this.top) {
        this.hasSkipped = true;
        this.pass(this.sentRows.at(-1));
      } else if (!this.atEnd) this.pass(this.sentRows.findLast(row => row.offsetTop - AT_END < scrollTop));
      this.atEnd = true;
    } else if (this.isNearEnd || scrollTop < this.top) this.atEnd = this.hasSkipped = this.isHeldByEdit = false;
    this.top = scrollTop;
    this.lastLayout = this.layout;
    this.box.parentElement.classList.toggle('at-end', this.atEnd);
    this.remember();
    this.scheduleCheck();
  };

  /** After a short delay, loads nearby messages and marks the visible ones as read. */
  scheduleCheck = () => {
    this.timer ??= setTimeout(() => {
      this.timer = null;
      if (this.isPartial) return this.renderRest();
      this.loadNearby();
      const { open, address, isReplaying } = this.props;
      if (open.status === 'ready' && !isReplaying && client.isWatched && !hidesConversation(address.panel))
        this.markRead();
    }, SEEN_DELAY_MS);
  };

  loadNearby() {
    const { open, root } = this.props;
    const { scrollTop, scrollHeight, clientHeight } = this.box;
    if (open.isLoading) return;
    if (open.hasOlder && scrollTop < 2 * clientHeight) root ? client.loadOlderReplies() : client.loadOlder();
    else if (open.hasNewer && scrollHeight - scrollTop - clientHeight < 2 * clientHeight)
      root ? client.loadNewerReplies() : client.loadNewer();
  }

  /**
   * Tells the client which messages the user has seen. A message counts as seen if its bottom edge is on screen, and
   * above the button that leads to the newest messages.
   */
  markRead() {
    const top = this.box.scrollTop;
    const height = this.atEnd ? this.box.clientHeight : this.box.parentElement.querySelector('.to-newest').offsetTop;
    const bottom = row => row.offsetTop + row.offsetHeight - top;
    const seen = this.sentRows.filter(row => bottom(row) > 0 && bottom(row) <= height + 1);
    const seqs = seen.map(row => Number(row.dataset.seq));
    client.markShown(seqs, { inThread: Boolean(this.props.root), isAtEnd: this.atEnd, hasSkipped: this.hasSkipped });
    this.hasSkipped = false;
    // Messages that cannot be marked yet stay on screen. Above it, they would remain unread although they were seen.
    if (seqs.at(-1) > this.passedSeq && canMarkRead(client.state)) {
      this.pass(seen.at(-1));
      if (this.atEnd) this.follow(); // It may have stopped just short of the end.
    }
  }

  /** Announces the sender and text of other users' new messages to screen readers, until one is edited or deleted. */
  announce(before) {
    const last = before.findLast(message => message.seq)?.seq ?? 0;
    const { open, root, ignored } = this.props;
    // A reply that is visible in both the thread and the main view is announced only by the main view.
    const isElsewhere = message => root && !hidesConversation('thread') && isInMainView(open.name, message);
    const isSilent = ({ sender }) => sender === client.state.me || ignored.split(' ').includes(sender);
    const fresh = open.messages.filter(
      message => message.seq > last && message.text && !isSilent(message) && !isElsewhere(message),
    );
    const isCurrent = ({ seq, text }) => open.messages.some(one => one.seq === seq && one.text === text);
    if (fresh.length === 0 && this.announced.every(isCurrent)) return;
    this.announced = fresh;
    this.speaker.textContent = fresh.map(message => `${senderName(message.sender)}: ${message.text}`).join('\n');
  }

  /**
   * Stops scrolling to new messages when the user expands a long message, so that they can continue reading where it
   * was cut off.
   */
  onClick = event => {
    if (event.target.classList.contains('unfold')) this.atEnd = false;
  };

  /** Moves the focus between messages with the arrow keys. */
  onKeyDown = event => {
    const row = event.target;
    if (event.altKey || !row.classList.contains('message')) return;
    const rows = [...this.list.querySelectorAll('.message')];
    const next = {
      ArrowUp: rows[rows.indexOf(row) - 1],
      ArrowDown: rows[rows.indexOf(row) + 1],
      Home: rows[0],
      End: rows.at(-1),
    }[event.key];
    if (!next) return;
    event.preventDefault();
    next.focus();
    next.scrollIntoView({ block: 'nearest' });
  };

  render(props) {
    const { open, root } = props;
    return html`
      <div class="log-frame at-end">
        <div class="log" role="log" aria-label=${root ? 'Thread' : 'Messages'} aria-live="off" aria-busy=${open.status === 'loading'} tabindex="-1" ref=${box => { this.box = box; }}
          onScroll=${this.onScrollEvent} onClick=${this.onClick} onKeyDown=${this.onKeyDown}>
          <div class="log-list" ref=${list => { this.list = list; }}>
            ${open.status === 'loading' ? html`<p key="loading" class="loading">Loading messages…</p>` : root ? root <= open.expired && !open.hasOlder && html`<p key="expired" class="beginning">${EXPIRED}</p>` : open.hasOlder ? html`<p key="older" class="log-older">${open.isLoading && 'Loading older messages…'}</p>` :
              html`<${Beginning} key="beginning" open=${open} />`}
            ${rows(props, this.isPartial)}
          </div>
        </div>
        <${ToNewest} name=${root ? null : open.name} run=${this.toNewest} />
        <div class="visually-hidden" aria-live="polite" ref=${speaker => { this.speaker = speaker; }}></div>
      </div>`;
  }
}

const EXPIRED = 'Older messages were deleted automatically.';

const rowsPerScreen = () => Math.ceil(innerHeight / ROW_HEIGHT_MIN);

/** Returns the index of the first message of the screen that `Log.place` scrolls to. */
function firstOnScreen(messages, centered, atTop) {
  const at = messages.findIndex(({ seq }) => seq >= (centered ?? atTop ?? Infinity));
  const first = at < 0 ? Infinity : at - (centered ? Math.floor(rowsPerScreen() / 2) : 2);
  return Math.max(0, Math.min(first, messages.length - rowsPerScreen()));
}

/** Renders the messages, with date separators and the unread divider. With `isPartial`, renders only one screen. */
function rows({ open, root, address, peerReadSeq, ignored, editing, actions }, isPartial) {
  const { me } = client.state;
  // An unsent reply appears only in its thread. A failed one also appears in the main view, where the user notices it.
  const belongsHere = message => root || isInMainView(open.name, message) || message.error;
  // While loading, the messages may be only a part of the first page.
  const isComplete = message => open.status !== 'loading' || message.seq === null;
  const ignoredNames = ignored.split(' ');
  const messages = withoutIgnored(
    open.messages.filter(message => belongsHere(message) && isComplete(message)),
    ignoredNames,
    root,
  );
  const bySeq = new Map(messages.map(message => [message.seq, message]));
  const lastRead = messages.findLast(message => message.seq && message.sender === me && message.seq <= peerReadSeq);
  const first =
    address.place && !root
      ? firstOnScreen(messages, null, address.place.seq)
      : firstOnScreen(messages, address.seq, open.firstUnread);
  return messages.flatMap((message, i) => {
    if (isPartial && (i < first || i >= first + rowsPerScreen())) return [];
    const before = messages[i - 1];
    const isNewDay = before ? !sameDay(before.time, message.time) : !root || !sameDay(Date.now(), message.time);
    const isFirstUnread =
      open.firstUnread !== null && message.seq >= open.firstUnread && !(before?.seq >= open.firstUnread);
    const grouped =
      !isNewDay &&
      !isFirstUnread &&
      before?.sender === message.sender &&
      before.seq !== root &&
      !before.thread &&
      !message.isBroadcast &&
      message.time - before.time < GROUP_MS &&
      (!message.replyTo || message.replyTo === root);
    return [
      isNewDay && html`<h2 key=${'day' + message.time} class="day"><span>${day(message.time)}</span></h2>`,
      isFirstUnread &&
        html`<p key="new" class="new-line"><span>New since ${since(open.unreadSince ?? message.time)}</span></p>`,
      html`
        <${Message} key=${message.key} message=${message} conversation=${open.name} role=${open.room?.role} me=${me}
          grouped=${grouped} original=${bySeq.get(message.replyTo)} isRead=${message === lastRead}
          isTarget=${message.seq !== null && message.seq === address.seq}
          isPinned=${open.pins?.some(pin => pin.seq === message.seq) ?? false}
          isEditing=${message.seq !== null && message.seq === editing}
          isFromIgnored=${ignoredNames.includes(message.sender)}
          isLast=${i === messages.length - 1} root=${root} actions=${actions} />`,
      message.seq === root &&
        html`<p key="replies" class="reply-count">${message.thread ? replyCount(message.thread) : 'No replies yet'}</p>`,
    ];
  });
}

/**
 * Returns the heading and the explanation shown above the first message.
 *
 * @param {Open} open
 */
function beginning({ name, room, messages, expired }) {
  if (expired) return [title(name), EXPIRED];
  if (isRoom(name)) {
    const isNew = room?.role === 'owner' && messages.length === 0;
    return [
      `${isNew ? 'You created' : 'This is the beginning of'} ${title(name)}`,
      'Everyone in the room can read this, including people who join later.',
    ];
  }
  if (title(name) === client.state.me)
    return ['Notes to yourself', 'Only you can read what you write here, on all your devices.'];
  return [`You and ${title(name)}`, 'Other people in the chat cannot read this.'];
}

/** @param {{ open: Open }} props */
function Beginning({ open }) {
  const [heading, explanation] = beginning(open);
  return html`
    <div class="beginning">
      <p class="beginning-title">${heading}</p>
      <p>${explanation}</p>
      ${canModerate(open.room) && html`
        <button type="button" class="link-button" onClick=${() => go(conversationAddress(open.name, 'about'))}>Invite people</button>`}
    </div>`;
}

function ToNewest({ name, run }) {
  const unread = useChat(state => unreadOf(state, name).mainView.length);
  return html`
    <button type="button" class="to-newest ${unread > 0 ? 'some' : ''}" onClick=${run}>
      <${Icon} name="down" size=${16} />${unread > 0 ? `${badge(unread)} new ${unread === 1 ? 'message' : 'messages'}` : 'Newest messages'}
    </button>`;
}
