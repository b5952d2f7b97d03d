package holdfast.console;

import holdfast.api.OkPayload.HistoryMessage;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// A conversation as far as this console knows it. Guarded by its [Chat].
final class Conversation {
  /// Maximum number of messages kept, for edits, quotes and `/more`.
  private static final int MESSAGES_MAX = 1_000;

  /// The messages printed or received, by seq.
  final NavigableMap<Long, HistoryMessage> messages = new TreeMap<>();

  /// Messages that were fetched only to be quoted, by seq. Empty if they could not be read.
  final NavigableMap<Long, CompletableFuture<Optional<HistoryMessage>>> parents = new TreeMap<>();

  /// Whether a page of its history has come.
  boolean loaded;

  /// The newest message of any page that was loaded.
  long loadedSeq;

  /// Whether the first page has been requested. What arrives meanwhile is printed after it.
  boolean loading;

  /// The newest message, and the newest one read by this account.
  long lastSeq;

  long readSeq;

  /// Number of unread messages that mention the user.
  long mentions;

  /// Messages that notified the user and were printed, until MARK_SEEN reports them.
  private final NavigableSet<Long> printedMentions = new TreeSet<>();

  boolean muted;

  /// The members of a room, if they were listed.
  List<String> members = List.of();

  /// The line begun here.
  String draft = "";

  /// Who is typing, until when, ms.
  String typist = "";

  long typingUntil;

  long unread() {
    return Math.max(0, lastSeq - readSeq);
  }

  void read(long seq) {
    readSeq = Math.max(readSeq, seq);
    if (readSeq >= lastSeq) {
      mentions = 0;
    }
  }

  /// Adds a new message. Returns false if it was here before.
  boolean add(HistoryMessage message) {
    if (!messages.isEmpty()) {
      HistoryMessage last = messages.lastEntry().getValue();
      if (message.seq() <= last.seq() && message.time() > last.time()) {
        // The name of a closed room, or of a guest who has left, is free for others.
        messages.clear();
        parents.clear();
        lastSeq = 0;
        readSeq = 0;
        loadedSeq = 0;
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

  /// Adds a page of the history. After the newest page, `/more` goes on from its beginning.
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

  /// The newest message of this sender, or of anybody else, that is not deleted.
  ///
  /// @param limit the number of messages to search
  Optional<HistoryMessage> newest(String sender, boolean others, int limit) {
    return messages.descendingMap().values().stream()
        .limit(limit)
        .filter(message -> !message.deleted() && message.sender().equals(sender) != others)
        .findFirst();
  }

  /// Returns the root of the thread that had the newest activity.
  Optional<Long> newestThread() {
    return messages.descendingMap().values().stream()
        .flatMap(one -> one.root().or(() -> one.thread().map(_ -> one.seq())).stream())
        .findFirst();
  }

  /// Records that a message was printed, if it notified the account `me`.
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

  /// Formats `14` or `14 (2 for you)`.
  String unreadText() {
    return unread() + (mentions == 0 ? "" : " (" + mentions + " for you)");
  }

  static String text(HistoryMessage message) {
    return message.deleted()
        ? "(deleted)"
        : message.text() + (message.edited().isPresent() ? " (edited)" : "");
  }

  /// Returns the seq of the message that a terminal quotes above this one.
  ///
  /// @param inThread see `decoratedText`
  static Optional<Long> quotedSeq(HistoryMessage message, boolean inThread) {
    boolean answersRoot = message.replyTo().equals(message.root());
    return message
        .replyTo()
        .filter(seq -> seq > 0 && !message.deleted() && !(inThread && answersRoot));
  }

  /// Returns the text for a terminal: an action is marked, a reply quotes its original, and the
  /// root of a thread counts its replies.
  ///
  /// @param parent the message that `quotedSeq` names, if it could be read
  /// @param inThread the message is printed below its root, so neither needs to refer to the other
  static String decoratedText(
      HistoryMessage message, Optional<HistoryMessage> parent, boolean inThread) {
    String text = text(message);
    if (text.startsWith(Commands.DEED)) {
      text = "*" + text.substring(Commands.DEED.length()) + "*";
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
