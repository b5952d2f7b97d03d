package holdfast.console;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatException;
import holdfast.client.FileSender;
import holdfast.console.SavedSessions.Unsent;
import holdfast.util.Emoji;
import holdfast.wire.ErrorMessages;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Messages from here until a server has acknowledged them. The client repeats them across
/// failovers under the same request_id; what it gives up can be sent again, also by the next
/// console.
///
/// Guarded by its chat's monitor.
final class Outbox {
  /// Maximum number of unacknowledged messages. Further ones are refused.
  private static final int UNANSWERED_MAX = 500;

  /// Maximum number of files that are sent at the same time.
  private static final int UPLOADS_MAX = 8;

  /// Maximum number of withdrawn messages that are remembered.
  private static final int WITHDRAWN_MAX = 100;

  /// Maximum number of unread messages printed before an answer.
  private static final int UNREAD_MAX = 100;

  /// After how long without a server a message that waits is printed, ms.
  private static final long LOST_MS = 1_000;

  private final Chat chat;

  /// Messages without an answer, by request_id.
  private final Map<String, Unsent> sending = new LinkedHashMap<>();

  private final Map<String, CompletableFuture<OkPayload.Sent>> replies = new HashMap<>();

  /// The request_ids of messages that the user took back before their outcome was known.
  private final Deque<String> withdrawn = new ArrayDeque<>();

  /// Those that were refused or not answered in time.
  private final List<Unsent> failed = new ArrayList<>();

  /// Files that are being uploaded or sent.
  private final List<Upload> uploads = new ArrayList<>();

  private record Upload(String conversation, Path file) {}

  private long numbers;

  Outbox(Chat chat) {
    this.chat = chat;
  }

  /// Sends a message and returns at once.
  ///
  /// @param replyTo seq of the message that this one replies to; 0: none
  void send(String to, String text, long replyTo) {
    String said = sendable(text);
    if (sending() >= UNANSWERED_MAX) {
      throw new Arguments.BadLineException(
          "Not sent: %d messages are waiting for a server. Arrow up restores the text."
              .formatted(UNANSWERED_MAX));
    }
    post(new Unsent(to, said, replyTo, chat.now(), "", ""));
    if (chat.isTerminal() && chat.isLostSince(chat.now() - LOST_MS)) {
      chat.out.info("Waits for a server: " + Chat.quoted(said));
    }
  }

  /// Uploads and sends a file on a thread of its own. Messages typed meanwhile overtake it.
  void sendFile(String to, Path file) {
    Upload upload = new Upload(to, file);
    synchronized (chat) {
      if (uploads.size() >= UPLOADS_MAX) {
        throw new Arguments.BadLineException(
            "Not sent: %d files are still being sent.".formatted(UPLOADS_MAX));
      }
      uploads.add(upload);
    }
    chat.refresh();
    Thread.ofVirtual().name("console-upload").start(() -> run(upload));
  }

  private void run(Upload upload) {
    String what = upload.file().getFileName() + " to " + upload.conversation();
    try {
      chat.out.answer("SEND", FileSender.send(chat.client, upload.conversation(), upload.file()));
      if (!chat.isTerminal()) {
        chat.out.info("Sent " + what + ".");
      }
    } catch (ChatException e) {
      chat.error("Cannot send " + what + ". " + ConsoleTexts.failure(e));
    } catch (InvalidRequestException e) {
      chat.error("Cannot send " + what + ". " + ErrorMessages.of(e));
    } catch (IOException e) {
      chat.error("Cannot send " + what + ": " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      synchronized (chat) {
        uploads.remove(upload);
        chat.notifyAll();
      }
      chat.refresh();
    }
  }

  /// At a terminal, prints what is unread in a conversation that is not open: a message sent there
  /// marks it as read.
  void showUnread(String name) {
    long read;
    int unread;
    synchronized (chat) {
      Conversation there = chat.conversation(name);
      read = there.readSeq;
      unread = (int) Math.min(there.unread(), UNREAD_MAX);
    }
    if (chat.isTerminal() && !name.equals(chat.present()) && unread > 0) {
      chat.ask(
          chat.client.ask(
              header ->
                  new ClientRequest.History(
                      header, name, Optional.empty(), Optional.of(read), unread),
              OkPayload.History.class),
          page -> chat.print(name, page.messages()),
          _ -> {});
    }
  }

  /// Returns the text to send: at a terminal, emoji names are expanded.
  String sendable(String text) {
    String said = chat.isTerminal() ? Emoji.expand(text) : text;
    int characters = said.codePointCount(0, said.length());
    if (characters > ClientRequest.TEXT_CHARACTERS_MAX) {
      throw new Arguments.BadLineException(
          String.format(
              Locale.ROOT,
              "Not sent: the text has %,d characters, and a message has at most %,d.",
              characters,
              ClientRequest.TEXT_CHARACTERS_MAX));
    }
    return said;
  }

  /// Sends a message, perhaps not for the first time.
  private void post(Unsent given) {
    Unsent message;
    synchronized (chat) {
      message =
          given.requestId().isEmpty()
              ? given.under(
                  chat.client.requestPrefix() + "c" + ++numbers, chat.client.applied().orElse(""))
              : given;
      sending.put(message.requestId(), message);
    }
    RequestHeader header =
        RequestHeader.of(
            message.requestId(), Optional.of(message.since()).filter(index -> !index.isEmpty()));
    Optional<Long> replyTo = Optional.of(message.replyTo()).filter(seq -> seq > 0);
    CompletableFuture<OkPayload.Sent> reply =
        chat.client.ask(
            _ -> new ClientRequest.Send(header, message.conversation(), message.text(), replyTo),
            OkPayload.Sent.class);
    synchronized (chat) {
      replies.put(message.requestId(), reply);
    }
    var _ =
        reply.whenComplete((done, failure) -> {
          synchronized (chat) {
            sending.remove(message.requestId());
            replies.remove(message.requestId());
            if (failure == null) {
              chat.onSent(message, done);
            } else if (Chat.cause(failure) instanceof ChatException why) {
              onNotSent(message, why);
            }
            chat.notifyAll();
          }
          chat.refresh();
        });
    chat.refresh();
  }

  private void onNotSent(Unsent message, ChatException why) {
    boolean forgotten =
        why instanceof ChatException.Rejected refused && refused.code() == ErrorCode.FORGOTTEN;
    boolean unknown = why.outcomeUnknown() && !forgotten;
    String to = message.conversation();
    failed.add(unknown ? message : message.under("", ""));
    boolean kept = to.equals(chat.present()) || !chat.forgetIfEmpty(to);
    chat.error(
        (unknown ? "No answer for " : "Not sent to ")
            + to
            + ": "
            + Chat.quoted(message.text())
            + "\n"
            + ConsoleTexts.failure(why)
            + (chat.isTerminal() && kept ? "\n/retry sends it again, /delete removes it." : ""));
  }

  /// Sends the messages of the open conversation again that were not sent.
  void retry() {
    List<Unsent> again;
    synchronized (chat) {
      again = failedIn(chat.present());
      failed.removeAll(again);
    }
    if (again.isEmpty()) {
      chat.out.info("Every message here was sent.");
    }
    again.forEach(this::post);
  }

  /// Returns the messages to that conversation that were not sent.
  List<Unsent> failedIn(String conversation) {
    synchronized (chat) {
      return failed.stream().filter(one -> one.conversation().equals(conversation)).toList();
    }
  }

  /// Takes back the newest message to that conversation if it still waits for a server, or if it
  /// was not sent and written after `time`. Returns false if there is none.
  boolean removeLast(String conversation, long time) {
    Optional<CompletableFuture<OkPayload.Sent>> reply;
    synchronized (chat) {
      if (uploads.stream().anyMatch(upload -> upload.conversation().equals(conversation))) {
        throw new Arguments.BadLineException(
            "A file is still being sent here. Repeat the command when it has arrived.");
      }
      Optional<String> waiting =
          sending.values().stream()
              .filter(one -> one.conversation().equals(conversation))
              .map(Unsent::requestId)
              .reduce((_, later) -> later);
      if (waiting.isEmpty()) {
        return failedIn(conversation).stream()
            .max(Comparator.comparingLong(Unsent::time))
            .filter(last -> last.time() >= time && failed.remove(last))
            .isPresent();
      }
      withdrawn.add(waiting.get());
      if (withdrawn.size() > WITHDRAWN_MAX) {
        withdrawn.remove();
      }
      reply = waiting.map(replies::get);
    }
    reply.ifPresent(one -> one.cancel(false));
    return true;
  }

  /// Whether a message that arrives was taken back while an attempt was under way.
  boolean isWithdrawn(String requestId) {
    synchronized (chat) {
      return withdrawn.contains(requestId);
    }
  }

  /// A message with that request_id has arrived: it was sent.
  void confirm(String requestId) {
    failed.removeIf(one -> one.requestId().equals(requestId));
  }

  /// Removes what was refused, unless something for that conversation may still be sent. Returns
  /// false if so.
  boolean forget(String conversation) {
    boolean waits = all().stream().anyMatch(message -> message.conversation().equals(conversation));
    if (!waits) {
      failed.removeAll(failedIn(conversation));
    }
    return !waits;
  }

  /// Returns the messages that may be sent, the oldest first.
  List<Unsent> all() {
    synchronized (chat) {
      return Stream.concat(failed.stream(), sending.values().stream())
          .filter(message -> !message.requestId().isEmpty())
          .sorted(Comparator.comparingLong(Unsent::time))
          .toList();
    }
  }

  /// Names the messages that may be sent, so that nobody believes they were.
  ///
  /// @param kept the next console has them
  List<String> named(boolean kept) {
    List<String> lines = new ArrayList<>();
    for (Unsent message : all()) {
      lines.add(
          (chat.isLostSince(message.time()) ? "Not sent to " : "Maybe not sent to ")
              + message.conversation()
              + ": "
              + message.text());
    }
    if (kept && !lines.isEmpty()) {
      lines.add("At the next start you can send what is missing, or remove it.");
    }
    synchronized (chat) {
      uploads.forEach(
          one -> lines.add("Maybe not sent to " + one.conversation() + ": " + one.file()));
    }
    return lines;
  }

  int sending() {
    synchronized (chat) {
      return sending.size() + uploads.size();
    }
  }

  /// Puts messages here that an earlier console may not have sent. The user decides whether they
  /// are sent now: they may be out of date.
  void restore(List<Unsent> unsent) {
    if (unsent.isEmpty()) {
      return;
    }
    synchronized (chat) {
      failed.addAll(unsent);
    }
    Map<String, Long> counts =
        unsent.stream()
            .collect(
                Collectors.groupingBy(
                    Unsent::conversation, LinkedHashMap::new, Collectors.counting()));
    chat.out.info(
        TextTable.count(unsent.size(), "message")
            + " may not have been sent when you left: "
            + counts.entrySet().stream()
                .map(entry -> entry.getKey() + " " + entry.getValue())
                .collect(Collectors.joining(", "))
            + ".\nIn the conversation, /retry sends what is missing, /delete removes it.");
  }

  /// Waits for a while until the servers have what was sent.
  void await(long patienceMs) {
    long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(patienceMs);
    synchronized (chat) {
      if (sending() > 0) {
        chat.out.info(
            "Waiting for a server to take " + TextTable.count(sending(), "message") + " …");
      }
      try {
        for (long left = 1; sending() > 0 && left > 0; ) {
          left = TimeUnit.NANOSECONDS.toMillis(until - System.nanoTime());
          chat.wait(Math.max(1, left));
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      if (sending() > 0) {
        chat.out.error("Not every message was sent.");
      }
    }
  }
}
