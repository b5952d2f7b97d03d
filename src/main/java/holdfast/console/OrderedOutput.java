package holdfast.console;

import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Keeps output in order even if part of it must first be fetched from a server, such as the links
/// to a message's files. Later output is queued behind the missing part, so no caller blocks.
sealed class OrderedOutput implements Output permits UserInterface {
  private final Output target;

  /// Output that has not been printed yet. Invariant: the head of the queue, if any, is not ready.
  private final Deque<CompletableFuture<Runnable>> queue = new ArrayDeque<>();

  OrderedOutput(Output target) {
    this.target = target;
  }

  /// Reserves a place in the output for notes whose text is not known yet. Later output is held
  /// back until they are printed.
  ///
  /// @param notes must complete normally and soon
  /// @return a future that completes once the notes no longer delay other output
  CompletableFuture<Void> reserve(Kind kind, CompletableFuture<List<String>> notes) {
    return reserve(notes.thenApply(lines -> () -> lines.forEach(line -> target.note(kind, line))));
  }

  /// Reserves the current position for a message, as `reserve` does for notes.
  CompletableFuture<Void> reserve(
      CompletableFuture<PrintedMessage> printed, String me, String current, boolean asked) {
    return reserve(printed.thenApply(message -> () -> target.message(message, me, current, asked)));
  }

  private synchronized CompletableFuture<Void> reserve(CompletableFuture<Runnable> printing) {
    queue.add(printing);
    return printing.thenRun(this::printReady);
  }

  @Override
  public void message(PrintedMessage printed, String me, String current, boolean asked) {
    print(() -> target.message(printed, me, current, asked));
  }

  @Override
  public void note(Kind kind, String text) {
    print(() -> target.note(kind, text));
  }

  @Override
  public void event(ServerEvent event) {
    target.event(event);
  }

  @Override
  public void response(String request, OkPayload payload) {
    target.response(request, payload);
  }

  /// Prints a note whose text is chosen once all earlier output is printed. `text` must not block.
  void info(Supplier<String> text) {
    print(() -> target.info(text.get()));
  }

  /// Runs `printing` once all earlier output is printed.
  final synchronized void print(Runnable printing) {
    queue.add(CompletableFuture.completedFuture(printing));
    printReady();
  }

  private synchronized void printReady() {
    while (!queue.isEmpty() && queue.peek().isDone()) {
      queue.remove().join().run();
    }
  }

  /// Waits until all earlier output is printed.
  void flush() {
    List<CompletableFuture<Runnable>> waiting;
    synchronized (this) {
      waiting = List.copyOf(queue);
    }
    waiting.forEach(CompletableFuture::join);
    printReady();
  }
}
