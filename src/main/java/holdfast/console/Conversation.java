package holdfast.console;

import holdfast.api.OkPayload.HistoryMessage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// The console's local state of one conversation.
final class Conversation {
  /// Prefix of an action message, such as `/me waves`.
  static final String ACTION_PREFIX = "/me ";

  /// Maximum number of messages kept, for edits, quotes and `/more`.
  private static final int MESSAGES_MAX = 1_000;

  /// The messages printed or received, by seq.
  final NavigableMap<Long, HistoryMessage> messages = new TreeMap<>();

  /// The parents of replies, by seq. These messages are fetched only so that they can be quoted
  /// above the replies. A future completes with empty if the fetch failed.
  final NavigableMap<Long, CompletableFuture<Optional<HistoryMessage>>> parents = new TreeMap<>();

  /// The text of this console's last edit of a message, by seq, until the edit's event arrives.
  final Map<Long, String> edits = new HashMap<>();

  /// Whether a page of history has arrived.
  boolean loaded;

  /// The highest seq in any loaded page.
  long loadedSeq;

  /// Whether the first page is being loaded. Messages that arrive in the meantime are printed after
  /// it.
  boolean loading;

  /// The members of a room, if they were listed.
  final Set<String> members = new HashSet<>();

  /// The partly typed input line.
  String draft = "";

  /// The user who is typing, and when that indicator expires.
  String typist = "";

  long typingUntil;

  /// Returns true if there is no history and no draft.
  boolean isEmpty() {
    return !loaded && !loading && messages.isEmpty() && draft.isEmpty();
  }

  /// Returns true if none of the messages `seqs` is stored, except as deleted.
  boolean lacksAll(List<Long> seqs) {
    return seqs.stream().allMatch(seq -> !messages.containsKey(seq) || messages.get(seq).deleted());
  }

  /// Discards the messages, because their seqs may now belong to other messages.
  void discardHistory() {
    messages.clear();
    parents.clear();
    edits.clear();
    loadedSeq = 0;
  }

  /// Follows the rename of an account, so that commands still find its messages.
  void onRenamed(String old, String name) {
    messages.replaceAll(
        (_, message) -> message.sender().equals(old) ? message.withSender(name) : message);
    if (members.remove(old)) {
      members.add(name);
    }
  }

  void discardUpTo(long seq) {
    messages.headMap(seq, true).clear();
    parents.headMap(seq, true).clear();
  }

  /// Returns true if `message` is newer than the last stored one, but its seq is not higher. It
  /// then belongs to a new conversation that reuses the name of a closed room or a departed guest.
  boolean isReplacedBy(HistoryMessage message) {
    return !messages.isEmpty()
        && message.seq() <= messages.lastKey()
        && message.time() > messages.lastEntry().getValue().time();
  }

  /// Adds a new message. Returns false if it was already present.
  boolean add(HistoryMessage message) {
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
    if (text.startsWith(ACTION_PREFIX)) {
      text = "*" + text.substring(ACTION_PREFIX.length()) + "*";
    }
    if (quotedSeq(message, inThread).isPresent()) {
      String quote =
          parent
              .map(one ->
                  one.sender() + ": " + ConsoleTexts.quoted(one.deleted() ? text(one) : one.text()))
              .orElse("an earlier message");
      text = "(to " + quote + ")\n" + text;
    }
    if (!inThread && message.thread().isPresent()) {
      long replies = message.thread().get().replies();
      text +=
          "\n(%d %s: /thread ^%d)"
              .formatted(replies, replies == 1 ? "reply" : "replies", message.seq());
    }
    return text;
  }
}
