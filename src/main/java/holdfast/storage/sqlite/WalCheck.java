package holdfast.storage.sqlite;

import static holdfast.storage.sqlite.Schema.PAGE_BYTES;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import holdfast.storage.sqlite.WalFrames.Frame;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Predicts what SQLite's recovery makes of the write-ahead log that a crash has left.
///
/// Recovery drops everything from the first invalid frame on, and copies the earlier frames into
/// the database. If a checkpoint has already copied dropped frames, the result has pages of
/// different ages, each with a valid stamp. A crash alone cannot cause that, because SQLite fsyncs
/// the log before a checkpoint.
public final class WalCheck {
  private static final int CACHE_KIB = 256;
  private static final String APPLIED = "SELECT coalesce(max(applied_index), 0) FROM state";
  private static final String STATE_PAGE =
      "SELECT coalesce(max(rootpage), 0) FROM sqlite_schema WHERE name = 'state'";

  /// What recovery would do.
  public enum Result {
    /// It keeps every commit.
    INTACT,
    /// It drops frames that do not seem to be in the database, as after a power cut.
    TORN,
    /// It mixes pages, but the database file alone is the state after a later commit.
    SUPERSEDED,
    /// It mixes pages, and the database file alone may be mixed too.
    MIXED;

    public boolean mixesPages() {
      return this == SUPERSEDED || this == MIXED;
    }
  }

  private final FileChannel database;
  private final FileChannel wal;
  private final WalFrames frames;

  private WalCheck(FileChannel database, FileChannel wal) throws IOException {
    this.database = database;
    this.wal = wal;
    frames =
        WalFrames.read(wal, PageStamp.isInUse(WalFrames.read(database, 0, PageStamp.HEAD_BYTES)));
  }

  /// Checks a database, which no connection may have open. Changes neither it nor its log.
  public static Result run(Path file) throws IOException {
    Path wal = DataDirectory.withSuffix(file, "-wal");
    if (CorruptionMarker.MIXED.exists(file)) {
      return Result.MIXED;
    }
    if (!Files.exists(file) || !Files.exists(wal)) {
      return Result.INTACT;
    }
    // This also notices a log that has lost its end, where no frame is left to compare.
    boolean goesBack =
        number(() -> Sqlite.openReadOnly(file, CACHE_KIB), APPLIED).orElse(Long.MAX_VALUE)
            < number(() -> Sqlite.openWithoutWal(file), APPLIED).orElse(0);
    long statePage = number(() -> Sqlite.openWithoutWal(file), STATE_PAGE).orElse(0);
    try (FileChannel databaseChannel = FileChannel.open(file);
        FileChannel walChannel = FileChannel.open(wal)) {
      return new WalCheck(databaseChannel, walChannel).compare(goesBack, statePage);
    }
  }

  /// Makes recovery stop at a frame whose stamp was not written, which would otherwise become a
  /// corrupt page. Call this if the result is `TORN`.
  public static void dropBadStamp(Path file) throws IOException {
    try (FileChannel database = FileChannel.open(file);
        FileChannel wal = FileChannel.open(DataDirectory.withSuffix(file, "-wal"), READ, WRITE)) {
      OptionalLong end = new WalCheck(database, wal).frames.badStampAt();
      if (end.isPresent()) {
        wal.truncate(end.getAsLong());
      }
    }
  }

  /// Runs a query. Returns empty if it fails, as it may in the middle of a checkpoint.
  private static OptionalLong number(Supplier<Sqlite> connection, String sql) {
    try (Sqlite sqlite = connection.get()) {
      return OptionalLong.of(sqlite.number(sql));
    } catch (DiskFailedException e) {
      return OptionalLong.empty();
    }
  }

  /// @param goesBack whether recovery lowers the applied index of the database file
  /// @param statePage the page with the applied index, which never has the same content twice
  private Result compare(boolean goesBack, long statePage) throws IOException {
    List<Frame> all = frames.all();
    boolean isAhead = goesBack;
    boolean hasMatch = false;
    int lastCopied = all.size();
    for (int i = frames.recovered(); i < all.size(); i++) {
      Frame frame = all.get(i);
      long differing = differingBytes(frame);
      hasMatch =
          hasMatch || differing == 0 || (frame.isFlipped() && matchesUnderOtherNumber(frame));
      // Any other invalid frame proves nothing: a power cut can leave an earlier page in it.
      if (differing == 0 && (frame.isValid() || frame.isFlipped())) {
        lastCopied = i;
        isAhead |= frame.isFlipped() || frame.page() == statePage;
      }
      // Two states differ in their digests, so this is one state with a flipped bit.
      isAhead |= differing == 1 && frame.page() == statePage && !frame.isValid();
      // An interrupted checkpoint may have copied such a frame, but not the state.
      isAhead |= differing == 1 && !frame.isValid() && isStampOfStoredPage(frame);
    }
    // A checkpoint copies whole transactions.
    List<Frame> reached =
        all.subList(
            0,
            IntStream.range(lastCopied, all.size())
                    .filter(i -> all.get(i).isCertainCommit())
                    .findFirst()
                    .orElse(-1)
                + 1);
    // A dropped frame can also equal the database by chance, if it restores a page's content. A
    // checkpoint would have copied all other pages too, except those that were written again.
    isAhead |=
        !reached.isEmpty()
            && areCopied(
                latest(all).stream()
                    .filter(
                        frame -> frame.isValid() && frame.offset() <= reached.getLast().offset())
                    .toList());
    // An interrupted checkpoint has copied only some. After a flipped bit, which a crash alone does
    // not cause, any match is therefore taken for a copy.
    isAhead |= hasMatch && breaksAtFlippedBit();
    boolean isWhole =
        reached.stream().anyMatch(frame -> frame.page() == statePage) && areCopied(latest(reached));
    if (!isAhead || (isWhole && frames.recovered() == 0)) {
      return frames.isBroken() ? Result.TORN : Result.INTACT;
    }
    return isWhole ? Result.SUPERSEDED : Result.MIXED;
  }

  /// Returns whether the database has the frame's content at a page number that is one bit off.
  private boolean matchesUnderOtherNumber(Frame frame) throws IOException {
    for (int bit = 0; bit < Integer.SIZE; bit++) {
      long page = frame.page() ^ (1L << bit);
      if (differingBytes(new Frame(page, frame.offset(), frame.isCommit(), false, true)) == 0) {
        return true;
      }
    }
    return false;
  }

  private boolean breaksAtFlippedBit() throws IOException {
    Frame first = frames.all().stream().filter(frame -> !frame.isValid()).findFirst().orElse(null);
    return first != null
        && (first.isFlipped()
            || PageStamp.isOneBitOff(WalFrames.read(wal, first.offset(), PAGE_BYTES)));
  }

  /// Returns whether the frame's stamp was made for the content that the database has.
  private boolean isStampOfStoredPage(Frame frame) throws IOException {
    ByteBuffer stored =
        WalFrames.read(database, (frame.page() - 1) * PAGE_BYTES, PageStamp.CONTENT_BYTES);
    ByteBuffer page = WalFrames.read(wal, frame.offset(), PAGE_BYTES);
    return PageStamp.matches(page.put(0, stored, 0, PageStamp.CONTENT_BYTES), PageStamp.UNNUMBERED);
  }

  /// Returns the last frame of each page.
  private static Collection<Frame> latest(List<Frame> frames) {
    Map<Long, Frame> latest = new HashMap<>();
    frames.forEach(frame -> latest.put(frame.page(), frame));
    return latest.values();
  }

  /// Returns whether the database has these frames. An invalid one may have one wrong byte.
  private boolean areCopied(Collection<Frame> some) throws IOException {
    for (Frame frame : some) {
      if (differingBytes(frame) > (frame.isValid() ? 0 : 1)) {
        return false;
      }
    }
    return true;
  }

  /// Compares a frame with its page in the database, except for the stamp, which a checkpoint
  /// changes.
  private long differingBytes(Frame frame) throws IOException {
    long offset = (frame.page() - 1) * PAGE_BYTES;
    if (offset < 0 || offset >= database.size()) {
      return PAGE_BYTES;
    }
    ByteBuffer logged = WalFrames.read(wal, frame.offset(), PageStamp.CONTENT_BYTES);
    ByteBuffer stored = WalFrames.read(database, offset, PageStamp.CONTENT_BYTES);
    return logged.equals(stored)
        ? 0
        : IntStream.range(0, logged.limit()).filter(i -> logged.get(i) != stored.get(i)).count();
  }
}
