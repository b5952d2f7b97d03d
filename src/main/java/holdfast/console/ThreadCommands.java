package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;
import static holdfast.console.Arguments.check;
import static holdfast.console.Arguments.isNumber;
import static holdfast.console.Arguments.number;
import static holdfast.console.Arguments.openConversation;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.console.Arguments.BadLineException;
import holdfast.console.Arguments.Words;
import holdfast.console.SavedSessions.Unsent;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// The commands for showing threads, muting threads and listing the user's mentions. This class
/// also fetches the parent message that is quoted above a reply, and tells the user if someone they
/// mentioned was not notified.
final class ThreadCommands {
  /// How long to wait while fetching the message to be quoted above a reply. The reply and all
  /// later output are held back meanwhile.
  private static final Duration PARENT_TIMEOUT = Duration.ofSeconds(3);

  /// Maximum number of fetched parents cached per conversation.
  private static final int PARENTS_MAX = 200;

  private ThreadCommands() {}

  static void thread(Chat chat, String rest) {
    Words words = Words.of(rest);
    boolean numbered = isNumber(words.first());
    String action = numbered ? words.rest() : rest;
    check(action.matches("|mute|unmute"));
    String name = openConversation(chat);
    long seq = numbered ? number(words.first()) : newestThread(chat);
    if (action.isEmpty()) {
      chat.ask(
          chat.client.ask(
              new ClientRequest.Replies(
                  PLAIN, name, seq, Optional.empty(), Optional.empty(), Commands.ROWS),
              OkPayload.Replies.class),
          thread -> print(chat, name, seq, thread));
    } else {
      boolean unmutes = action.equals("unmute");
      chat.change(
          new ClientRequest.MuteThread(PLAIN, name, seq, unmutes),
          unmutes ? "The thread is no longer muted." : "The thread is muted.");
    }
  }

  static void mentions(Chat chat, String rest) {
    check(rest.isEmpty() || rest.equals("all"));
    boolean onlyUnread = rest.isEmpty();
    Search results = new Search(chat, Optional.empty(), "");
    chat.search = results;
    chat.ask(
        chat.client.ask(
            new ClientRequest.Mentions(PLAIN, onlyUnread, Optional.empty(), Commands.ROWS),
            OkPayload.Mentions.class),
        page -> {
          chat.out.response("MENTIONS", page);
          results.rows(
              page.messages().stream()
                  .map(one -> new OkPayload.FoundMessage(one.conversation(), one.message()))
                  .toList());
          if (!page.messages().isEmpty()) {
            chat.out.info("/show 1 prints the first in context.");
          } else {
            chat.out.info(
                onlyUnread
                    ? "No unread mentions. /mentions all lists earlier ones."
                    : "No mentions.");
          }
        });
  }

  /// Returns the parent message to quote above a reply, fetching it from a server if necessary. The
  /// future never fails, and completes within `PARENT_TIMEOUT`. The caller must hold the monitor of
  /// `chat`.
  static CompletableFuture<Optional<HistoryMessage>> parent(Chat chat, String name, long seq) {
    Conversation in = chat.conversation(name);
    if (in.messages.containsKey(seq)) {
      return CompletableFuture.completedFuture(Optional.of(in.messages.get(seq)));
    }
    in.parents.values().removeIf(fetch -> fetch.isDone() && fetch.join().isEmpty());
    if (in.parents.size() >= PARENTS_MAX) {
      in.parents.pollFirstEntry();
    }
    return in.parents.computeIfAbsent(
        seq,
        _ ->
            chat.fetch(name, seq)
                .orTimeout(PARENT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(_ -> Optional.empty()));
  }

  /// Tells the user which recipients of a sent message were not notified. This requires a server of
  /// release 1.2 or later.
  static void reportUnreached(Chat chat, Unsent message, long seq) {
    String name = message.conversation();
    // Ask the server about notifications only when needed. For a room, ask if the message is a
    // reply or may contain a mention. For several direct messages in a row, ask only about the last
    // one.
    boolean mayMiss =
        name.startsWith("#")
            ? message.replyTo() > 0 || message.text().contains("@")
            : chat.outbox.sending() == 0;
    if (!mayMiss) {
      return;
    }
    chat.ask(
        chat.askAsync(new ClientRequest.Unreached(PLAIN, name, seq), OkPayload.Unreached.class),
        found -> found.accounts().forEach(account -> chat.out.info(unreached(name, account))),
        _ -> {});
  }

  private static String unreached(String conversation, OkPayload.UnreachedAccount account) {
    String who = account.username();
    return account.reason().equals("not_member")
        ? "%s is not in %s and was not notified. A moderator can invite them there: /invite %s"
            .formatted(who, conversation, who)
        : "%s was not notified: the account is %s.".formatted(who, account.reason());
  }

  private static long newestThread(Chat chat) {
    synchronized (chat) {
      return chat.conversation(chat.current())
          .newestThread()
          .orElseThrow(() ->
              new BadLineException("No recent message has replies. Alt-N shows message numbers."));
    }
  }

  private static void print(Chat chat, String name, long seq, OkPayload.Replies thread) {
    chat.out.response("REPLIES", thread);
    long root = thread.first().map(HistoryMessage::seq).orElse(seq);
    synchronized (chat) {
      chat.out.info(
          "-- thread %d in %s%s --".formatted(root, name, thread.muted() ? ", muted" : ""));
      thread.first().ifPresent(first -> chat.print(name, first, name, true, true));
      if (thread.more()) {
        chat.out.info("Only the newest " + thread.messages().size() + " replies are shown.");
      }
      thread.messages().forEach(reply -> chat.print(name, reply, name, true, true));
      chat.out.info("-- /reply " + root + " TEXT writes in this thread --");
    }
  }
}
