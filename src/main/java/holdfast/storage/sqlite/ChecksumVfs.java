package holdfast.storage.sqlite;

import static holdfast.storage.sqlite.Schema.PAGE_BYTES;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.core.NativeDB;

/// An SQLite VFS that writes a [PageStamp] into each page, and fails the read of a page that does
/// not match its stamp with `SQLITE_CORRUPT`. It wraps SQLite's own VFS for a database and its
/// write-ahead log, and rejects a database without stamps with [#NO_STAMPS].
///
/// This is the only code that reaches into SQLite's own memory. The driver exports no function of
/// SQLite, so `register` takes the connection's private pointer, and finds the list of VFSs in the
/// first field of `struct sqlite3`. The other structures are public: sqlite.org/c3ref/vfs.html and
/// io_methods.html. Use it only after [PageChecksums] has tested it.
///
/// SQLite calls the methods named `x…` on the thread that runs a statement. An exception that
/// escapes from one would crash the JVM, so each catches everything. They neither log nor wait for
/// Java code on another thread, because SQLite may hold locks.
@SuppressWarnings("restricted")
final class ChecksumVfs {
  /// The error of opening a database whose stamps are missing or outdated. SQLite never uses it.
  static final SQLiteErrorCode NO_STAMPS = SQLiteErrorCode.SQLITE_FORMAT;

  /// The name of a wrapping VFS is this prefix, followed by the name of the wrapped one.
  static final String PREFIX = "checksum-";

  // `sqlite3_vfs`, version 3. A copy is followed by the address of its original.
  private static final int VFS_NEXT = 16;
  private static final int VFS_NAME = 24;
  private static final int VFS_OPEN = 40;
  private static final int VFS_BYTES = 168;

  // `sqlite3_io_methods`, version 2. Version 3 adds memory-mapped reads, which would bypass
  // `xRead`. A copy is followed by the address of its original, and by the kind of file.
  private static final int METHODS_VERSION_MAX = 2;
  private static final int READ = 16;
  private static final int WRITE = 24;
  private static final int FILE_CONTROL = 80;
  private static final int DEVICE_CHARACTERISTICS = 96;
  private static final int METHODS_BYTES = 136;
  private static final int KIND = METHODS_BYTES + Long.BYTES;

  // From sqlite3.h.
  private static final int OK = 0;
  private static final int IOERR = 10;
  private static final int CORRUPT = 11;
  private static final int IOERR_SHORT_READ = 522;
  private static final int OPEN_MAIN_DB = 0x100;
  private static final int OPEN_WAL = 0x80000;
  private static final int IOCAP_SUBPAGE_READ = 0x8000;
  private static final int FCNTL_CKPT_DONE = 37;
  private static final int FCNTL_CKPT_START = 39;

  /// SQLite reads the file header before page 1, which then verifies it.
  private static final int HEADER_BYTES = 100;

  /// `xOpen` holds no lock, so it reads a page 1 that may be torn this often, at this interval.
  private static final int HEAD_READS_MAX = 10;

  private static final Duration HEAD_READ_INTERVAL = Duration.ofMillis(2);

  // Pointers are passed as numbers, so that the JVM allocates nothing outside the `try` blocks.
  private static final FunctionDescriptor OPEN_TYPE =
      FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_LONG);
  private static final FunctionDescriptor IO_TYPE =
      FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_LONG);
  private static final FunctionDescriptor CONTROL_TYPE =
      FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_INT, JAVA_LONG);
  private static final FunctionDescriptor QUERY_TYPE = FunctionDescriptor.of(JAVA_INT, JAVA_LONG);

  private static final Linker LINKER = Linker.nativeLinker();
  private static final MethodHandle CALL_OPEN = LINKER.downcallHandle(OPEN_TYPE);
  private static final MethodHandle CALL_IO = LINKER.downcallHandle(IO_TYPE);
  private static final MethodHandle CALL_CONTROL = LINKER.downcallHandle(CONTROL_TYPE);
  private static final MethodHandle CALL_QUERY = LINKER.downcallHandle(QUERY_TYPE);

  private static final long OPEN_STUB = stub("xOpen", OPEN_TYPE);
  private static final Map<Integer, Long> METHOD_STUBS =
      Map.of(
          READ, stub("xRead", IO_TYPE),
          WRITE, stub("xWrite", IO_TYPE),
          FILE_CONTROL, stub("xFileControl", CONTROL_TYPE),
          DEVICE_CHARACTERISTICS, stub("xDeviceCharacteristics", QUERY_TYPE));

  private static final MemorySegment MEMORY = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

  /// The address of each copy of a method table. The copies are never freed.
  private static final Map<Methods, Long> COPIES = new ConcurrentHashMap<>();

  /// Whether the thread is copying a write-ahead log into its database. A corrupt page is then
  /// copied as it is. Failing would leave a mix of old and new pages with valid stamps.
  private static final ThreadLocal<Boolean> IS_CHECKPOINTING = ThreadLocal.withInitial(() -> false);

  private record Methods(long original, int kind) {}

  private ChecksumVfs() {}

  private static long stub(String name, FunctionDescriptor type) {
    try {
      MethodHandle method =
          MethodHandles.lookup().findStatic(ChecksumVfs.class, name, type.toMethodType());
      return LINKER.upcallStub(method, type, Arena.global()).address();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(name, e);
    }
  }

  /// Adds a VFS that wraps the VFS `wrapped`. Calls must not overlap.
  ///
  /// @throws IllegalStateException if the platform or the library is not as expected
  static void register(String wrapped) throws SQLException, ReflectiveOperationException {
    String url = "jdbc:sqlite:file::memory:?vfs=" + wrapped;
    try (Connection connection = new SQLiteConfig().createConnection(url)) {
      Field pointer = NativeDB.class.getDeclaredField("pointer");
      pointer.setAccessible(true);
      long database = pointer.getLong(connection.unwrap(SQLiteConnection.class).getDatabase());
      long vfs = ValueLayout.ADDRESS.byteSize() == Long.BYTES ? pointer(database) : 0;
      if (vfs == 0
          || MEMORY.get(JAVA_INT, vfs) != 3
          || !MEMORY.getString(pointer(vfs + VFS_NAME)).equals(wrapped)) {
        throw new IllegalStateException("SQLite's VFS has an unknown layout");
      }
      MemorySegment copy = copy(vfs, VFS_BYTES);
      copy.set(JAVA_LONG, VFS_NAME, Arena.global().allocateFrom(PREFIX + wrapped).address());
      copy.set(JAVA_LONG, VFS_OPEN, OPEN_STUB);
      // Other threads may be searching the list.
      VarHandle.fullFence();
      MEMORY.set(JAVA_LONG, vfs + VFS_NEXT, copy.address());
    }
  }

  /// Copies a structure, and appends the original's address and one unused field.
  private static MemorySegment copy(long original, int bytes) {
    MemorySegment copy = Arena.global().allocate(bytes + 2L * Long.BYTES, Long.BYTES);
    copy.copyFrom(MEMORY.asSlice(original, bytes)).set(JAVA_LONG, bytes, original);
    return copy;
  }

  private static long wrap(Methods methods) {
    MemorySegment copy = copy(methods.original, METHODS_BYTES);
    copy.set(JAVA_INT, 0, Math.min(copy.get(JAVA_INT, 0), METHODS_VERSION_MAX));
    METHOD_STUBS.forEach((offset, stub) -> copy.set(JAVA_LONG, offset, stub));
    copy.set(JAVA_INT, KIND, methods.kind);
    return copy.address();
  }

  private static long pointer(long address) {
    return MEMORY.get(JAVA_LONG, address);
  }

  /// Returns the function at `offset` of the original method table of a wrapped file.
  private static MemorySegment original(long file, int offset) {
    return MemorySegment.ofAddress(pointer(pointer(pointer(file) + METHODS_BYTES) + offset));
  }

  private static boolean isWal(long file) {
    return MEMORY.get(JAVA_INT, pointer(file) + KIND) == OPEN_WAL;
  }

  private static ByteBuffer page(long buffer) {
    return MEMORY.asSlice(buffer, PAGE_BYTES).asByteBuffer();
  }

  private static int pageNumber(long file, long offset) {
    return isWal(file) ? PageStamp.UNNUMBERED : (int) (offset / PAGE_BYTES + 1);
  }

  /// Opens a file. If this fails after the file was opened, SQLite closes it.
  @SuppressWarnings("UnusedMethod") // Called through a stub.
  private static int xOpen(long vfs, long name, long file, int flags, long outFlags) {
    try (Arena arena = Arena.ofConfined()) {
      long wrapped = pointer(vfs + VFS_BYTES);
      MemorySegment open = MemorySegment.ofAddress(pointer(wrapped + VFS_OPEN));
      int result = (int) CALL_OPEN.invokeExact(open, wrapped, name, file, flags, outFlags);
      int kind = flags & (OPEN_MAIN_DB | OPEN_WAL);
      if (result != OK || kind == 0) {
        return result;
      }
      long methods = COPIES.computeIfAbsent(new Methods(pointer(file), kind), ChecksumVfs::wrap);
      MEMORY.set(JAVA_LONG, file, methods);
      if (kind == OPEN_WAL) {
        return OK;
      }
      // Java must not open the file itself: closing it would drop the process's locks (POSIX).
      MemorySegment head = arena.allocate(PageStamp.HEAD_BYTES);
      return checkHead(head, () -> read(file, head.address(), PageStamp.HEAD_BYTES, 0));
    } catch (Throwable e) {
      return IOERR;
    }
  }

  /// Fills a buffer, and returns SQLite's result code.
  interface Read {
    int run() throws Throwable;
  }

  /// Returns `OK` if the file's stamps are in use. `read` fills `head` from the start of the file.
  static int checkHead(MemorySegment head, Read read) throws Throwable {
    for (int reads = 1; ; reads++) {
      int result = read.run();
      if (result != OK && result != IOERR_SHORT_READ) {
        return result;
      }
      if (reads == HEAD_READS_MAX || !PageStamp.mayBeTorn(head.asByteBuffer())) {
        return PageStamp.isInUse(head.asByteBuffer()) ? OK : NO_STAMPS.code;
      }
      LockSupport.parkNanos(HEAD_READ_INTERVAL.toNanos());
    }
  }

  private static int read(long file, long buffer, int size, long offset) throws Throwable {
    return (int) CALL_IO.invokeExact(original(file, READ), file, buffer, size, offset);
  }

  @SuppressWarnings("UnusedMethod") // Called through a stub.
  private static int xRead(long file, long buffer, int size, long offset) {
    try {
      int result = read(file, buffer, size, offset);
      boolean hasData = result == OK || result == IOERR_SHORT_READ;
      return hasData && !isAcceptable(file, buffer, size, offset) ? CORRUPT : result;
    } catch (Throwable e) {
      return IOERR;
    }
  }

  private static boolean isAcceptable(long file, long buffer, int size, long offset) {
    if (size != PAGE_BYTES) {
      // SQLite itself verifies the headers and whole frames of the write-ahead log.
      return isWal(file) || offset + size <= HEADER_BYTES;
    }
    return PageStamp.matches(page(buffer), pageNumber(file, offset))
        || (isWal(file) && IS_CHECKPOINTING.get());
  }

  /// Stamps a page in SQLite's buffer, so that a rollback journal gets stamped pages too.
  @SuppressWarnings("UnusedMethod") // Called through a stub.
  private static int xWrite(long file, long buffer, int size, long offset) {
    try {
      if (size == PAGE_BYTES
          && (!IS_CHECKPOINTING.get() || PageStamp.matches(page(buffer), PageStamp.UNNUMBERED))) {
        PageStamp.write(page(buffer), pageNumber(file, offset));
      }
      return (int) CALL_IO.invokeExact(original(file, WRITE), file, buffer, size, offset);
    } catch (Throwable e) {
      return IOERR;
    }
  }

  @SuppressWarnings("UnusedMethod") // Called through a stub.
  private static int xFileControl(long file, int operation, long argument) {
    try {
      if (operation == FCNTL_CKPT_START || operation == FCNTL_CKPT_DONE) {
        IS_CHECKPOINTING.set(operation == FCNTL_CKPT_START);
      }
      return (int)
          CALL_CONTROL.invokeExact(original(file, FILE_CONTROL), file, operation, argument);
    } catch (Throwable e) {
      return IOERR;
    }
  }

  /// Makes SQLite read whole pages, even those that only continue a long value.
  @SuppressWarnings("UnusedMethod") // Called through a stub.
  private static int xDeviceCharacteristics(long file) {
    try {
      return (int) CALL_QUERY.invokeExact(original(file, DEVICE_CHARACTERISTICS), file)
          & ~IOCAP_SUBPAGE_READ;
    } catch (Throwable e) {
      return 0;
    }
  }
}
