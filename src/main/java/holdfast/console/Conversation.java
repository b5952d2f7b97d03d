package holdfast.console;

import holdfast.api.OkPayload.HistoryMessage;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// The console's local state of one conversation. Guarded by the monitor of its [Chat].
final class Conversation {
  /// Maximum number of messages kept, for edits, quotes and `/more`.
  private static final int MESSAGES_MAX = 1_000;

  /// The messages printed or received, by seq.
  final NavigableMap<Long, HistoryMessage> messages = new TreeMap<>();

  /// The parents of replies, by seq. These messages are fetched only so that they can be quoted
  /// above the replies. A future completes with empty if the fetch failed.
  final NavigableMap<Long, CompletableFuture<Optional<HistoryMessage>>> parents = new TreeMap<>();

  /// Whether a page of history has arrived.
  boolean loaded;

  /// The highest seq in any loaded page.
  long loadedSeq;

  /// Whether the first page is being loaded. Messages that arrive in the meantime are printed after
  /// it.
  boolean loading;

  /// The seq of the newest message.
  long lastSeq;

  /// The seq of the newest message that this account has read.
  long readSeq;

  /// The seq from which the conversation is marked as unread, or 0. Sending moves `readSeq` to the
  /// end, so only this mark can keep earlier messages unread.
  long markedSeq;

  /// Number of unread messages that mention the user.
  long mentions;

  /// The seqs of printed mentions that have not been reported with MARK_SEEN yet.
  private final NavigableSet<Long> printedMentions = new TreeSet<>();

  boolean muted;

  /// The members of a room, if they were listed.
  List<String> members = List.of();

  /// The partly typed input line.
  String draft = "";

  /// The user who is typing, and when that indicator expires.
  String typist = "";

  long typingUntil;

  /// Returns the seq after which messages are unread.
  long position() {
    return markedSeq == 0 ? readSeq : Math.min(readSeq, markedSeq - 1);
  }

  long unread() {
    return Math.max(0, lastSeq - position());
  }

  void read(long seq) {
    readSeq = Math.max(readSeq, seq);
    if (unread() == 0) {
      mentions = 0;
    }
  }

  /// Discards the messages and read positions, because their seqs may now belong to other messages.
  void discardHistory() {
    messages.clear();
    parents.clear();
    printedMentions.clear();
    lastSeq = 0;
    readSeq = 0;
    loadedSeq = 0;
    mentions = 0;
  }

  /// Adds a new message. Returns false if it was already present.
  boolean add(HistoryMessage message) {
    if (!messages.isEmpty()) {
      HistoryMessage last = messages.lastEntry().getValue();
      if (message.seq() <= last.seq() && message.time() > last.time()) {
        // The message is newer than the last stored one, but its seq is not higher. It must belong
        // to a new conversation with the same name, so discard the old one. This can happen because
        // the name of a closed room or a departed guest can be reused.
        discardHistory();
      }
    }
    if (lastSeq == 0) {
      readSeq = Math.max(readSeq, message.seq() - 1);
    }
    lastSeq = Math.max(lastSeq, message.seq());
    boolean isNew = messages.putIfAbsent(message.seq(), message) == null;
    if (messages.size() > MESSAGES_MAX) {
      messages.pollFirstEntry();
    }
    return isNew;
  }

  /// Adds a page of history. If it is the newest page, all older messages are discarded, so that
  /// `/more` continues with the messages just before the page.
  void add(List<HistoryMessage> page, boolean isNewest) {
    loaded = true;
    if (isNewest && !page.isEmpty()) {
      messages.headMap(page.getFirst().seq()).clear();
    }
    page.forEach(message -> messages.put(message.seq(), message));
    if (!page.isEmpty()) {
      loadedSeq = Math.max(loadedSeq, page.getLast().seq());
    }
    if (!messages.isEmpty()) {
      lastSeq = Math.max(lastSeq, messages.lastKey());
    }
  }

  /// Returns the newest undeleted message from `sender`, or from anyone else if `others` is true.
  ///
  /// @param limit the number of recent messages to search
  Optional<HistoryMessage> newest(String sender, boolean others, int limit) {
    return messages.descendingMap().values().stream()
        .limit(limit)
        .filter(message -> !message.deleted() && message.sender().equals(sender) != others)
        .findFirst();
  }

  /// Returns the seq of the first message of the most recently active thread.
  Optional<Long> newestThread() {
    return messages.descendingMap().values().stream()
        .flatMap(one -> one.root().or(() -> one.thread().map(_ -> one.seq())).stream())
        .findFirst();
  }

  /// Records that `message` was printed. If it is a message that notifies the user, such as a
  /// mention, the next MARK_SEEN request reports it as seen.
  ///
  /// @param me the user's account name
  void onPrinted(HistoryMessage message, String me) {
    if (!message.sender().equals(me) && (message.all() || message.notifies().contains(me))) {
      printedMentions.add(message.seq());
      if (printedMentions.size() > MESSAGES_MAX) {
        printedMentions.pollFirst();
      }
    }
  }

  /// Removes and returns up to `count` of the printed mentions.
  List<Long> takePrintedMentions(int count) {
    List<Long> taken = printedMentions.stream().limit(count).toList();
    taken.forEach(printedMentions::remove);
    return taken;
  }

  /// Formats the unread count and the number of mentions, like `14` or `14 (2 for you)`.
  String unreadText() {
    return unread() + (mentions == 0 ? "" : " (" + mentions + " for you)");
  }

  static String text(HistoryMessage message) {
    return message.deleted()
        ? "(deleted)"
        : message.text() + (message.edited().isPresent() ? " (edited)" : "");
  }

  /// Returns the seq of the message to quote above the reply `message` on a terminal, or empty if
  /// nothing is quoted.
  ///
  /// @param inThread see `decoratedText`
  static Optional<Long> quotedSeq(HistoryMessage message, boolean inThread) {
    boolean answersRoot = message.replyTo().equals(message.root());
    return message
        .replyTo()
        .filter(seq -> seq > 0 && !message.deleted() && !(inThread && answersRoot));
  }

  /// Returns the text to show on a terminal. A `/me` action is put between asterisks, a reply
  /// quotes its parent, and a thread's root shows its reply count.
  ///
  /// @param parent the message that `quotedSeq` refers to, if it could be read
  /// @param inThread whether the whole thread is being printed. If so, the reply count is omitted,
  ///   and replies do not quote the root.
  static String decoratedText(
      HistoryMessage message, Optional<HistoryMessage> parent, boolean inThread) {
    String text = text(message);
    if (text.startsWith(Commands.ACTION_PREFIX)) {
      text = "*" + text.substring(Commands.ACTION_PREFIX.length()) + "*";
    }
    if (quotedSeq(message, inThread).isPresent()) {
      String quote =
          parent
              .map(one -> one.sender() + ": " + Chat.quoted(one.deleted() ? text(one) : one.text()))
              .orElse("an earlier message");
      text = "(to " + quote + ")\n" + text;
    }
    if (!inThread && message.thread().isPresent()) {
      long replies = message.thread().get().replies();
      text +=
          "\n(%d %s: /thread %d)"
              .formatted(replies, replies == 1 ? "reply" : "replies", message.seq());
    }
    return text;
  }
}
