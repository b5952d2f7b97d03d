package holdfast.console;

import holdfast.client.ChatException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Keeps input lines in order while some of them wait for a server to look up a name.
final class LookupQueue {
  private final UserInterface ui;
  private final Requests requests;
  private final Thread inputThread = Thread.currentThread();

  /// Completes when the last input line with a lookup has been executed.
  private CompletableFuture<Void> lastLookup = Requests.DONE;

  /// Like `lastLookup`, for the lines that the outbox does not hold.
  private CompletableFuture<Void> lastUnheld = Requests.DONE;

  /// Like `lastLookup`, for the lines whose conversation is not known yet.
  private CompletableFuture<Void> lastName = Requests.DONE;

  LookupQueue(UserInterface ui, Requests requests) {
    this.ui = ui;
    this.requests = requests;
  }

  /// Passes the result of a name lookup to `done`. Results are handled in the order of the input
  /// lines that started the lookups.
  ///
  /// Except in a script, this method waits briefly until the result has been handled.
  ///
  /// @param what the text to quote when telling the user that the line is delayed
  /// @param isHeld whether the line is a message that the outbox holds meanwhile
  <T> void add(
      CompletableFuture<T> lookup,
      String what,
      boolean isHeld,
      Consumer<? super T> done,
      Consumer<ChatException> failed) {
    CompletableFuture<Void> handled = new CompletableFuture<>();
    lastName = handled;
    if (!isHeld) {
      lastUnheld = handled;
    }
    if (!enqueue(lookup, handled, done, failed)) {
      ui.info("Waiting for a server to check the name: " + ConsoleTexts.quoted(what));
    }
  }

  /// Like [#add], for a message that the outbox holds, and whose conversation is known.
  <T> void addForMessage(
      CompletableFuture<T> lookup,
      String text,
      Consumer<? super T> done,
      Consumer<ChatException> failed) {
    if (!enqueue(lookup, new CompletableFuture<>(), done, failed)) {
      ui.info("Waiting for the servers: " + ConsoleTexts.quoted(text));
    }
  }

  /// Completes `handled` after the callback. Returns false if the user has to wait for that.
  private <T> boolean enqueue(
      CompletableFuture<T> lookup,
      CompletableFuture<Void> handled,
      Consumer<? super T> done,
      Consumer<ChatException> failed) {
    CompletableFuture<T> inOrder = lastLookup.thenCompose(_ -> lookup);
    lastLookup = handled;
    Consumer<T> unlessFinished =
        found -> Optional.of(found).filter(_ -> !requests.isClosed()).ifPresent(done);
    var _ =
        requests
            .whenHandled(inOrder, unlessFinished, failed)
            .whenComplete((_, _) -> handled.complete(null));
    return ui.isScript() || requests.awaitBriefly(handled);
  }

  /// Returns true on the input thread. On any other, the caller is the oldest waiting line.
  boolean isNewestLine() {
    return Thread.currentThread().equals(inputThread);
  }

  /// Runs `action` after the earlier lines that wait for a lookup.
  void inOrder(Runnable action) {
    if (isNewestLine()) {
      lastLookup = lastLookup.thenRun(action);
    } else {
      action.run();
    }
  }

  /// Returns true if a line that the user typed, perhaps their newest message, waits for a lookup.
  boolean isWaiting() {
    return !ui.isScript() && !lastLookup.isDone();
  }

  /// Like [#isWaiting], but only for a line whose conversation is not known yet.
  boolean isWaitingForName() {
    return !ui.isScript() && !lastName.isDone();
  }

  /// Returns true if a waiting line would be lost if the console ended now.
  boolean hasUnheldLines() {
    return !lastUnheld.isDone();
  }

  /// Returns a future that completes when all lines so far have been executed.
  CompletableFuture<Void> drained() {
    return lastLookup;
  }
}
