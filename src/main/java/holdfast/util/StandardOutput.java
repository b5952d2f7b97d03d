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

/// A standard output stream that detects write failures, such as a full disk or a closed pipe.
/// `System.out` hides these failures, so a command would exit with status 0 although its output is
/// incomplete.
///
/// By default, a command finishes its work and then reports the failure. A command that only
/// produces output can exit immediately instead; see [#exitOnFailure].
public final class StandardOutput extends OutputStream {
  private static final int FAILED = 1;

  /// The file descriptor of standard output.
  private static final int FILE_DESCRIPTOR = 1;

  private static final StandardOutput INSTANCE = new StandardOutput();

  private final OutputStream out = new FileOutputStream(FileDescriptor.out);
  private volatile Optional<String> failure = Optional.empty();
  private final AtomicReference<String> unreportedReason = new AtomicReference<>("");
  private volatile boolean exitsOnFailure;
  private volatile IntConsumer exit = _ -> {};

  private StandardOutput() {}

  /// Replaces `System.out` with this stream.
  ///
  /// @param exit terminates the process with the given status
  public static void install(IntConsumer exit) {
    INSTANCE.exit = exit;
    System.setOut(new PrintStream(INSTANCE, true, System.out.charset()));
  }

  /// Returns whether the process is interactive, with neither input nor output redirected.
  public static boolean isTerminal() {
    return Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false);
  }

  /// Makes the process exit with status 1 as soon as its output fails. A closed pipe is detected
  /// even while nothing is being written.
  public static void exitOnFailure() {
    INSTANCE.exitsOnFailure = true;
    Thread.ofPlatform().name("reader-watch").daemon().start(INSTANCE::awaitPipeClosed);
  }

  /// Returns the exit status to use for a command that returned `status`. A status of 0 becomes 1
  /// if the output is incomplete.
  public static int exitStatus(int status) {
    System.out.flush();
    if (INSTANCE.failure.isEmpty()) {
      return status;
    }
    // Two threads may be exiting at the same time. Only one of them prints the reason.
    String reason = INSTANCE.unreportedReason.getAndSet("");
    if (!reason.isEmpty()) {
      System.err.println("holdfast: the output is incomplete: " + reason);
    }
    return status == 0 ? FAILED : status;
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] text, int offset, int length) throws IOException {
    try {
      out.write(text, offset, length);
    } catch (IOException e) {
      onFailure(isPipeClosed(0) ? "" : String.valueOf(e.getMessage()));
      throw e;
    }
  }

  /// Records the first failure.
  ///
  /// @param reason the error to print, or an empty string for a closed pipe, which is not reported
  private void onFailure(String reason) {
    if (failure.isEmpty()) {
      unreportedReason.set(reason);
      failure = Optional.of(reason);
      if (exitsOnFailure) {
        // Exit on another thread, because this one may hold a lock that a shutdown hook needs.
        Thread.ofPlatform().name("output-cut").start(() -> exit.accept(exitStatus(FAILED)));
      }
    }
  }

  private void awaitPipeClosed() {
    if (isPipeClosed(-1)) {
      onFailure("");
    }
  }

  /// Returns whether standard output is a pipe whose reading end has been closed, using poll(2).
  ///
  /// @param waitMs how long to wait for the pipe to be closed, or -1 to wait indefinitely
  @SuppressWarnings("restricted")
  private static boolean isPipeClosed(int waitMs) {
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
      // struct pollfd: int fd, short events, short revents. Errors are reported even if `events` is
      // 0.
      MemorySegment pollFd = arena.allocate(ValueLayout.JAVA_INT, 2);
      pollFd.set(ValueLayout.JAVA_INT, 0, FILE_DESCRIPTOR);
      int ready = (int) poll.invokeExact(pollFd, 1L, waitMs);
      return ready > 0;
    } catch (Throwable e) {
      // Without poll, the next write detects the closed pipe.
      return false;
    }
  }
}
