// The message list of a conversation or thread. It measures the rows, turns input and arrivals into the events of
// core/following.js, and scrolls to where that says. It also loads further pages, and reports what is on the screen.

/** @import { Following, View } from '../core/following.js' */
/** @import { Open } from '../core/model.js' */
import { keepsUp, scrollTarget, shownSeqs, shownSoFar, transition } from '../core/following.js';
import { isInMainView, withoutIgnored } from '../core/messages.js';
import { canMarkRead } from '../core/read-position.js';
import { unreadOf } from '../core/unread.js';
import { Component, html } from '/lib/preact.js';
import { canModerate, client, isRoom, senderName, title, useChat } from './client.js';
import { conversationAddress, go, hidesConversation, rememberPlace } from './address.js';
import { badge, Icon } from './parts.js';
import { Message, replyCount } from './message.js';
import { isInField } from './viewport.js';
import { day, sameDay, since } from './time.js';

const GROUP_MS = 5 * 60 * 1000; // Messages from one sender within this time are grouped.
const SEEN_DELAY_MS = 150;
const ROW_HEIGHT_MIN = 26; // In px.
// The fields of the open conversation that this component renders.
const SHOWN = ['name', 'pins', 'messages', 'hasOlder', 'hasNewer', 'isLoading', 'firstUnread', 'room', 'jump'];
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
  /** @type {Following} */
  following = { mode: 'following', passedSeq: 0 };
  /** @type {number[]} The messages that the user has had on the screen, and the read position has not passed. */
  shown = [];
  /** @type {View | null} The last frame that was painted with unread messages. */
  painted = null;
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
    this.observer = new ResizeObserver(() => this.box && this.update());
    this.observer.observe(this.box);
    this.observer.observe(this.list);
    // Check which messages are read whenever the conversations or mentions change. Such a change may let the read
    // position advance past a new message that this list does not render, such as a thread reply.
    let known = client.state;
    const onChange = () => {
      if (WATCHED.some(name => client.state[name] !== known[name])) this.scheduleCheck();
      known = client.state;
    };
    // A user who returns by scrolling has seen the screen that was waiting.
    const onAttention = () => {
      this.keepShown();
      this.scheduleCheck();
    };
    this.subscriptions = [client.attention.subscribe(onAttention), client.subscribe(onChange)];
    this.scheduleCheck();
  }

  componentWillUnmount() {
    this.observer.disconnect();
    clearTimeout(this.timer);
    cancelAnimationFrame(this.frame);
    this.subscriptions.forEach(unsubscribe => unsubscribe());
  }

  shouldComponentUpdate(next) {
    return next.address !== this.props.address || hasOtherContent(next, this.props);
  }

  /**
   * Records the position of the first message whose top edge is on screen, so that scrolling can keep it in place when
   * content above it changes. The oldest loaded message is never chosen, because its height changes if older messages
   * arrive and it is grouped with them.
   */
  getSnapshotBeforeUpdate() {
    if (this.following.mode !== 'reading') return null; // Reading offsets would force another layout.
    const top = this.box.scrollTop;
    const [, ...rest] = [...this.list.children].filter(row => row.dataset.key);
    const row = rest.find(one => one.offsetTop > top);
    return row ? { row, offset: row.offsetTop - top } : null;
  }

  componentDidUpdate(previous, _, anchor) {
    const { open, address, root } = this.props;
    const isMoved = address.place ? address.seq !== previous.address.seq : address.seq;
    if (previous.address !== address && isMoved && previous.open.name === open.name) this.place();
    else if (anchor?.row.isConnected) this.scrollTo(anchor.row.offsetTop - anchor.offset);
    const hasArrivals = ['messages', 'hasNewer', 'firstUnread'].some(name => open[name] !== previous.open[name]);
    // The user may be reading on another device.
    const readSeq = root ? 0 : unreadOf(client.state, open.name).position;
    this.update(
      open.jump && open.jump !== previous.open.jump && { type: 'jumped', ...open.jump },
      hasArrivals && { type: 'arrived', isWatched: this.isWatched, firstUnread: open.firstUnread, readSeq },
    );
    if (open.messages !== previous.open.messages)
      this.announce(previous.open.hasNewer ? open.messages : previous.open.messages);
  }

  /** Applies the events, if there are any, and scrolls to the position that the mode and the layout call for. */
  update(...events) {
    const view = this.measure();
    // An open edit holds the list against arrivals, but not against the user's own jump.
    if (events.some(event => event?.type === 'jumped')) view.editTop = Infinity;
    for (const event of events.filter(Boolean)) this.following = transition(this.following, event, view);
    this.scrollTo(scrollTarget(this.following, view) ?? view.top);
    this.record({ ...view, top: this.box.scrollTop });
  }

  /** @param {View} view */
  record(view) {
    this.layout = layoutOf(this.box);
    this.box.parentElement.classList.toggle('at-end', keepsUp(this.following, view));
    this.remember(view);
    this.scheduleCheck();
    this.painted = null;
    if (view.rows.at(-1)?.seq > unreadOf(client.state, this.props.open.name).position)
      this.frame ??= requestAnimationFrame(this.onFrame);
  }

  /** Measures again, because the list can move several times before it is painted. */
  onFrame = () => {
    this.frame = null;
    this.painted = this.measure();
    this.keepShown();
  };

  /** Unlike marking, this does not wait for a delay, or for the end of a replay. */
  keepShown() {
    if (this.painted && this.isInSight) this.shown = shownSoFar(this.shown, this.painted);
  }

  /** @returns {View} */
  measure() {
    const { scrollTop: top, scrollHeight, clientHeight: height, parentElement: frame } = this.box;
    const { messages, hasNewer } = this.props.open;
    const own = new Set(messages.filter(({ sender }) => sender === client.state.me).map(({ seq }) => seq));
    const rows = [...this.list.children]
      .filter(row => row.dataset.seq)
      .map(({ dataset, offsetTop, offsetHeight }) => {
        const seq = Number(dataset.seq);
        return { seq, top: offsetTop, bottom: offsetTop + offsetHeight, isOwn: own.has(seq) };
      });
    // An edit that the user has scrolled past does not count. While it has the focus, any part of it does.
    const edited = this.list.querySelector('.edit-box')?.closest('.message');
    const margin = edited?.contains(document.activeElement) ? edited.offsetHeight : 1;
    const editTop = edited && edited.offsetTop + margin > top ? edited.offsetTop : Infinity;
    const covered = frame.matches('.at-end') ? 0 : height - frame.querySelector('.to-newest').offsetTop;
    return { rows, top, end: scrollHeight - height, height, covered, editTop, hasNewer };
  }

  get isInSight() {
    const { open, address } = this.props;
    return open.status === 'ready' && client.attention.isPresent && !hidesConversation(address.panel);
  }

  get isWatched() {
    return this.isInSight && !this.props.isReplaying && client.isWatched;
  }

  /** Scrolls in such a way that `onScroll` does not take it for the user's movement. */
  scrollTo(top) {
    const before = this.box.scrollTop;
    if (top !== before) this.box.scrollTop = top;
    // While the user reads, a movement whose scroll event is still to come must stay recognizable.
    this.top = this.following.mode === 'reading' ? this.top + this.box.scrollTop - before : this.box.scrollTop;
  }

  /** Records the message at the top of the screen, so that Back can return to it. @param {View} view */
  remember({ rows, top, height }) {
    const { open, address, root } = this.props;
    if (root || open.status !== 'ready' || this.isPartial || height === 0) return;
    const row = (this.following.mode !== 'following' || address.seq) && rows.find(one => one.bottom > top);
    rememberPlace(address, row && { seq: row.seq, offset: row.top - top });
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
    if (left) this.box.scrollTop = left.offsetTop - address.place.offset;
    else if (target) {
      this.box.scrollTop = target.offsetTop - (this.box.clientHeight - target.offsetHeight) / 2;
      if (!isInField()) target.focus({ preventScroll: true });
    }
    this.top = this.box.scrollTop;
    this.update({ type: 'opened', firstUnread: open.firstUnread }, (left || target) && { type: 'scrolled' });
  }

  /**
   * Browsers also scroll by themselves, when the content shrinks or its frame grows, even for a moment. Scrolling that
   * comes with a change of layout therefore cannot end following.
   */
  onScroll = () => {
    if (!this.box) return; // Browsers can fire a scroll event after the component has unmounted.
    if (this.following.mode !== 'reading' && this.layout !== layoutOf(this.box)) return this.update();
    if (this.box.scrollTop === this.top) return;
    const view = this.measure();
    this.following = transition(this.following, { type: 'scrolled', isDown: view.top > this.top }, view);
    this.top = view.top;
    this.record(view);
  };

  /** After a short delay, loads nearby messages and marks the visible ones as read. */
  scheduleCheck = () => {
    this.timer ??= setTimeout(() => {
      this.timer = null;
      if (this.isPartial) return this.renderRest();
      this.loadNearby();
      if (this.isWatched) this.look();
      if (!this.props.root) client.setReadingBack(this.following.mode === 'reading');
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

  /** Tells the client which messages the user has seen, and lets the list move on from them. */
  look() {
    this.onScroll(); // The event of the user's last movement may still be due.
    const view = this.measure();
    const before = this.following;
    const options = { inThread: Boolean(this.props.root), hasSkipped: before.hasSkipped };
    this.shown = client.markShown(shownSeqs(view), { ...options, soFar: shownSoFar(this.shown, view) });
    this.following = transition(before, { type: 'looked', canMark: canMarkRead(client.state) }, view);
    if (before.mode !== this.following.mode || before.passedSeq !== this.following.passedSeq) this.update();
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
    if (event.target.classList.contains('unfold')) this.update({ type: 'unfolded' });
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
          onScroll=${this.onScroll} onClick=${this.onClick} onKeyDown=${this.onKeyDown}>
          <div class="log-list" ref=${list => { this.list = list; }}>
            ${open.status === 'loading' ? html`<p key="loading" class="loading">Loading messages…</p>` : root ? root <= open.expired && !open.hasOlder && html`<p key="expired" class="beginning">${EXPIRED}</p>` : open.hasOlder ? html`<p key="older" class="log-older">${open.isLoading && 'Loading older messages…'}</p>` :
              html`<${Beginning} key="beginning" open=${open} />`}
            <${Rows} ...${props} isPartial=${this.isPartial} />
          </div>
        </div>
        <${ToNewest} name=${root ? null : open.name} run=${() => (root ? client.showNewestReplies() : client.showNewest())} />
        <div class="visually-hidden" aria-live="polite" ref=${speaker => { this.speaker = speaker; }}></div>
      </div>`;
  }
}

/** Returns whether two sets of props differ in what they show, apart from the address. */
const hasOtherContent = (a, b) =>
  SHOWN.some(name => a.open[name] !== b.open[name]) ||
  Object.keys(a).some(name => name !== 'open' && name !== 'address' && a[name] !== b[name]);

/**
 * Skips the rows if only a panel has opened or closed.
 *
 * @extends {Component<any>}
 */
class Rows extends Component {
  shouldComponentUpdate(next) {
    return (
      ['seq', 'place'].some(name => next.address[name] !== this.props.address[name]) ||
      hasOtherContent(next, this.props)
    );
  }

  render(props) {
    return rows(props, props.isPartial);
  }
}

const EXPIRED = 'Older messages were deleted automatically.';

const layoutOf = box => `${box.scrollHeight} ${box.clientHeight}`;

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
