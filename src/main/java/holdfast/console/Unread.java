package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// What is unread in one conversation.
///
/// The read position advances only over messages that were printed without a gap. Sending moves the
/// servers' position to the end, so they then keep the rest unread with a mark in the preferences
/// (PROTOCOL, Threads and mentions).
final class Unread {
  /// Maximum number of printed ranges, and of printed mentions. Further ones stay unread.
  private static final int PRINTED_MAX = 1_000;

  /// Maximum number of messages in one MARK_SEEN (PROTOCOL, Requests).
  private static final int SEEN_MAX = 64;

  private static final long NOT_HELD = Long.MAX_VALUE;

  private final UserInterface ui;
  private final Requests requests;
  private final Preferences preferences;
  private String name;

  /// The first and last seq of each range that was printed, but is not read yet. Ranges may
  /// overlap.
  private final NavigableMap<Long, Long> printed = new TreeMap<>();

  /// The seqs of printed mentions that have not been reported with MARK_SEEN yet.
  private final NavigableSet<Long> printedMentions = new TreeSet<>();

  /// Whether the servers' read position is known.
  boolean isListed;

  /// Whether the servers have listed this conversation as one of the user's.
  boolean isOwn;

  private boolean isGroup;

  /// The seq of the newest message.
  long lastSeq;

  /// The servers' read position.
  private long readSeq;

  /// The seq up to which retention has deleted the messages. They count as read.
  private long expiredSeq;

  /// Number of unread messages that mention the user, and the newest seq that it includes.
  private long mentions;

  private long mentionsSeq;

  /// The lowest `seen` of the messages sent since the last `settle`. The servers may set a mark
  /// just after it, so the position stays there, and what is printed meanwhile is remembered.
  private long heldSeq = NOT_HELD;

  /// Number of messages in flight, and of those acknowledged since the last `settle`.
  private int sending;

  private int sent;

  /// The seq of the last message that was acknowledged.
  private long sentSeq;

  /// The last write that marks messages. Writes keep their order, so it stands for earlier ones.
  private CompletableFuture<?> lastMark = Requests.DONE;

  Unread(UserInterface ui, Requests requests, Preferences preferences, String name) {
    this.ui = ui;
    this.requests = requests;
    this.preferences = preferences;
    this.name = name;
    this.isListed = ui.isScript();
  }

  void onListed(OkPayload.Conversation listed) {
    isListed = true;
    isOwn = true;
    isGroup = listed.options().group();
    lastSeq = Math.max(lastSeq, listed.lastSeq());
    mentions = Math.max(mentions, listed.mentions());
    mentionsSeq = listed.mentions() > 0 ? listed.lastSeq() : 0;
    onRead(listed.readSeq());
  }

  void onMessage(long seq) {
    if (ui.isScript() && lastSeq == 0) {
      onRead(seq - 1);
    }
    lastSeq = Math.max(lastSeq, seq);
  }

  void onMention(long seq) {
    mentions += seq > mentionsSeq ? 1 : 0;
  }

  /// Records that the servers' read position has reached `seq`.
  void onRead(long seq) {
    readSeq = Math.max(readSeq, seq);
    printed.values().removeIf(last -> last <= position());
    mentions = count() == 0 ? 0 : mentions;
  }

  void onExpired(long seq) {
    expiredSeq = Math.max(expiredSeq, seq);
    onRead(readSeq);
  }

  /// Records that a message was printed, or is hidden because its sender is ignored.
  void onPrinted(HistoryMessage message) {
    onPrinted(message.seq(), message.seq());
    boolean notifies = message.all() || message.notifies().contains(ui.me());
    if (notifies && !message.sender().equals(ui.me()) && printedMentions.size() < PRINTED_MAX) {
      printedMentions.add(message.seq());
    }
  }

  /// Records that nothing is left to print from `first` to `last`.
  void onPrinted(long first, long last) {
    lastSeq = Math.max(lastSeq, last);
    Map.Entry<Long, Long> before = printed.floorEntry(first);
    if (last > position()) {
      boolean joins = before != null && before.getValue() >= first - 1;
      printed.merge(joins ? before.getKey() : first, last, Math::max);
    }
    if (printed.size() > PRINTED_MAX) {
      printed.pollLastEntry();
    }
  }

  private Optional<Long> mark() {
    Optional<String> value = preferences.value(Preferences.UNREAD + name);
    return value.filter(seq -> seq.matches("[1-9]\\d{0,14}")).map(Long::valueOf);
  }

  /// Returns the seq after which messages are unread.
  long position() {
    long marked = Math.min(heldSeq, mark().orElse(Long.MAX_VALUE) - 1);
    return Math.max(expiredSeq, Math.min(readSeq, marked));
  }

  /// Returns the seq up to which every message is read or was printed.
  long printedSeq() {
    long seq = position();
    for (Map.Entry<Long, Long> range : printed.entrySet()) {
      seq = range.getKey() <= seq + 1 ? Math.max(seq, range.getValue()) : seq;
    }
    return seq;
  }

  long count() {
    return isListed ? Math.max(0, lastSeq - position()) : 0;
  }

  /// Returns the number of messages from the first unread one that was not printed. A script has
  /// none.
  long backlog() {
    return isListed && !ui.isScript() ? Math.max(0, lastSeq - printedSeq()) : 0;
  }

  /// Formats the backlog and the number of mentions, like `14` or `14 (2 for you)`.
  String text() {
    return backlog() + (mentions == 0 ? "" : " (" + mentions + " for you)");
  }

  /// Returns true if every message in the main view notifies, not only mentions.
  boolean notifiesAll() {
    Optional<String> level = preferences.value(Preferences.NOTIFY + name);
    return name.startsWith("@") || level.map("all"::equals).orElse(isGroup);
  }

  /// Returns true for a direct conversation or a group, whatever its notification level.
  boolean isPersonal() {
    return name.startsWith("@") || isGroup;
  }

  /// Ranks mentions highest, then direct messages and groups, rooms, and muted conversations.
  int urgency() {
    return preferences.isMuted(name) ? 0 : mentions > 0 ? 3 : notifiesAll() ? 2 : 1;
  }

  /// Records that a message is being sent, and returns its `seen`.
  long onSending() {
    sending++;
    if (ui.isScript()) {
      return 0; // A script marks only the history that it loads.
    }
    long seen = printedSeq();
    heldSeq = isListed ? Math.min(heldSeq, seen) : heldSeq;
    return seen;
  }

  /// @param seq the message's seq, or 0 if it has failed
  void onSendEnded(long seq) {
    sending--;
    if (seq > heldSeq) {
      sent++;
      sentSeq = Math.max(sentSeq, seq);
      onPrinted(seq, seq);
    }
  }

  /// Records that the account has read up to `seq`, perhaps on another device. No message in flight
  /// keeps those messages unread.
  void onReadEvent(long seq) {
    heldSeq = Math.max(heldSeq, seq);
    onRead(seq);
  }

  /// Releases the position once no message is in flight. What the messages have skipped stays
  /// unread, unless it was printed meanwhile and the user `isWatching`.
  CompletableFuture<?> settle(boolean isWatching) {
    if (heldSeq == NOT_HELD || sending > 0) {
      return Requests.DONE;
    }
    long seq = isWatching ? printedSeq() : position();
    // The mark's event may be on its way or lost, and servers set no mark during an upgrade.
    boolean lacksMark = sentSeq - heldSeq > sent && mark().isEmpty();
    heldSeq = NOT_HELD;
    sent = 0;
    return CompletableFuture.allOf(lacksMark ? setMark(seq + 1) : Requests.DONE, markRead(seq));
  }

  private CompletableFuture<?> setMark(long seq) {
    Optional<String> value = Optional.of(Long.toString(seq)).filter(_ -> seq <= lastSeq);
    lastMark = preferences.set(Preferences.UNREAD + name, value);
    return lastMark;
  }

  private CompletableFuture<?> sendMark(ClientRequest request) {
    lastMark = requests.send(request, OkPayload.Written.class);
    return lastMark;
  }

  /// Returns a future that completes when no mark that was sent so far is in flight.
  CompletableFuture<?> lastMark() {
    return lastMark;
  }

  /// Marks the messages up to `seq` as read.
  CompletableFuture<?> markRead(long seq) {
    if (seq <= position()) {
      return Requests.DONE;
    }
    if (heldSeq != NOT_HELD) {
      onPrinted(position() + 1, seq); // `settle` marks them.
      return Requests.DONE;
    }
    CompletableFuture<?> moved = mark().isPresent() ? setMark(seq + 1) : Requests.DONE;
    onRead(seq);
    return CompletableFuture.allOf(moved, sendMark(new ClientRequest.MarkRead(PLAIN, name, seq)));
  }

  /// Marks all messages as read. A script knows of no mark, so it removes any.
  CompletableFuture<?> markAllRead() {
    return CompletableFuture.allOf(
        ui.isScript() ? setMark(lastSeq + 1) : Requests.DONE, markRead(lastSeq));
  }

  /// Reports the printed mentions as seen.
  CompletableFuture<?> markSeen() {
    List<Long> seqs = printedMentions.stream().limit(SEEN_MAX).toList();
    seqs.forEach(printedMentions::remove);
    return seqs.isEmpty() ? Requests.DONE : sendMark(new ClientRequest.MarkSeen(PLAIN, name, seqs));
  }

  void onRenamed(String newName) {
    name = newName;
  }
}
