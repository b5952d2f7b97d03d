package holdfast.util;

import java.io.Console;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;

/// Standard output of a command, which notices when it is cut: the disk is full, or the reader has
/// gone. Java's own streams do not say so, and a command would end with status 0.
///
/// A command finishes its work and then fails. One whose only work is its output ends at once, see
/// `endWhenCut`.
public final class StandardOutput extends OutputStream {
  private static final int FAILED = 1;

  /// The file descriptor of standard output.
  private static final int FILE_DESCRIPTOR = 1;

  private static final StandardOutput INSTANCE = new StandardOutput();

  private final OutputStream out = new FileOutputStream(FileDescriptor.out);
  private volatile Optional<String> failure = Optional.empty();
  private final AtomicReference<String> unsaid = new AtomicReference<>("");
  private volatile boolean endsWhenCut;
  private volatile IntConsumer exit = _ -> {};

  private StandardOutput() {}

  /// Makes `System.out` this output.
  ///
  /// @param exit ends the process with a status
  public static void install(IntConsumer exit) {
    INSTANCE.exit = exit;
    System.setOut(new PrintStream(INSTANCE, true, System.out.charset()));
  }

  /// Whether a user works at a terminal: neither input nor output is redirected.
  public static boolean isTerminal() {
    return Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false);
  }

  /// From now on the process ends with status 1 when its output is cut, also while it has nothing
  /// to write.
  public static void endWhenCut() {
    INSTANCE.endsWhenCut = true;
    Thread.ofPlatform().name("reader-watch").daemon().start(INSTANCE::awaitReaderGone);
  }

  /// The exit status of a command that would end with `status`: 1 instead of 0 if its output was
  /// cut.
  public static int exitStatus(int status) {
    System.out.flush();
    if (INSTANCE.failure.isEmpty()) {
      return status;
    }
    // Two threads may end the process at the same time.
    String reason = INSTANCE.unsaid.getAndSet("");
    if (!reason.isEmpty()) {
      System.err.println("holdfast: the output is incomplete: " + reason);
    }
    return status == 0 ? FAILED : status;
  }

  @Override
  public void write(int one) throws IOException {
    write(new byte[] {(byte) one}, 0, 1);
  }

  @Override
  public void write(byte[] text, int offset, int length) throws IOException {
    try {
      out.write(text, offset, length);
    } catch (IOException e) {
      cut(isReaderGone(0) ? "" : String.valueOf(e.getMessage()));
      throw e;
    }
  }

  /// @param reason empty: the reader has gone, which needs no words
  private void cut(String reason) {
    if (failure.isEmpty()) {
      unsaid.set(reason);
      failure = Optional.of(reason);
      if (endsWhenCut) {
        // Not on this thread: it may hold a lock that a shutdown hook needs.
        Thread.ofPlatform().name("output-cut").start(() -> exit.accept(exitStatus(FAILED)));
      }
    }
  }

  private void awaitReaderGone() {
    if (isReaderGone(-1)) {
      cut("");
    }
  }

  /// Asks the system whether nobody can read what is written. A file always can be.
  ///
  /// @param waitMs how long to wait until that is so; -1: for ever
  @SuppressWarnings("restricted")
  private static boolean isReaderGone(int waitMs) {
    try (Arena arena = Arena.ofConfined()) {
      Linker linker = Linker.nativeLinker();
      MethodHandle poll =
          linker.downcallHandle(
              linker.defaultLookup().findOrThrow("poll"),
              FunctionDescriptor.of(
                  ValueLayout.JAVA_INT,
                  ValueLayout.ADDRESS,
                  ValueLayout.JAVA_LONG,
                  ValueLayout.JAVA_INT));
      // struct pollfd: int fd, short events, short revents. Errors are reported without asking.
      MemorySegment question = arena.allocate(ValueLayout.JAVA_INT, 2);
      question.set(ValueLayout.JAVA_INT, 0, FILE_DESCRIPTOR);
      int ready = (int) poll.invokeExact(question, 1L, waitMs);
      return ready > 0;
    } catch (Throwable e) {
      // Then only a write notices.
      return false;
    }
  }
}
