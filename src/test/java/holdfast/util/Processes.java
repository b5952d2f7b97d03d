package holdfast.util;

import java.io.IOException;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/// Starts the child processes of tests.
///
/// Between its fork and its exec, a child holds a copy of every socket of this JVM. A port that a
/// server closes during that time stays bound, and binding it again fails. So no child is started
/// while a server in this JVM starts.
public final class Processes {
  private static final ReadWriteLock LOCK = new ReentrantReadWriteLock();

  private Processes() {}

  /// An action that binds ports.
  public interface Binding<T, E extends Exception> {
    T run() throws E;
  }

  /// Starts a process. When this returns, the child has closed the sockets that it inherited.
  public static Process start(ProcessBuilder builder) throws IOException {
    LOCK.writeLock().lock();
    try {
      return builder.start();
    } finally {
      LOCK.writeLock().unlock();
    }
  }

  /// Runs `binding` while no child holds a socket of this JVM. It must not wait for another thread
  /// that uses this class.
  public static <T, E extends Exception> T withoutForks(Binding<T, E> binding) throws E {
    LOCK.readLock().lock();
    try {
      return binding.run();
    } finally {
      LOCK.readLock().unlock();
    }
  }
}
