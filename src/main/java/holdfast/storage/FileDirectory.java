package holdfast.storage;

import holdfast.chat.model.Digest;
import holdfast.chat.model.StoredFile;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.util.Check;
import holdfast.util.FileOwner;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A directory of uploaded files, in a data directory or beside a backup. A file is `ab/KEY`, where
/// the *shard* `ab` is the beginning of its id. The key contains size and SHA-256, so a copy can be
/// verified without a database. A file gets its name only when it is complete and synced, and never
/// changes. The directory is created with the first file. Thread-safe. Not for virtual threads: a
/// disk that hangs would block their carriers.
public final class FileDirectory {
  /// Its name in a data directory, and in the folder of the daily backups.
  public static final String NAME = "files";

  private static final String DRAFTS = "partial";

  /// Appended to the name of a copy that failed verification. It may be the last one, so it stays
  /// until it is replaced or its message is deleted.
  private static final String DAMAGED = ".damaged";

  private static final int SHARD_CHARACTERS = 2;

  /// A draft is synced in steps of this size: one large sync would delay those of the log.
  private static final long SYNC_BYTES = 1L << 20;

  /// Bytes read at a time.
  private static final int COPY_BYTES = 256 << 10;

  private final Path folder;

  public FileDirectory(Path folder) {
    this.folder = folder.toAbsolutePath();
  }

  /// The files of a data directory, or of a folder of daily backups.
  public static FileDirectory in(Path parent) {
    return new FileDirectory(parent.resolve(NAME));
  }

  public Path folder() {
    return folder;
  }

  public static String shardOf(String id) {
    return id.substring(0, SHARD_CHARACTERS);
  }

  public Path path(StoredFile file) {
    return folder.resolve(shardOf(file.id())).resolve(file.key());
  }

  private Path damagedPath(StoredFile file) {
    return DataDirectory.besides(path(file), DAMAGED);
  }

  private static void checkThread() {
    Check.that(!Thread.currentThread().isVirtual(), "file I/O on a virtual thread");
  }

  /// Opens a copy. The caller closes the stream.
  public InputStream open(StoredFile file) throws IOException {
    checkThread();
    return Files.newInputStream(path(file));
  }

  /// Whether there is a copy of the right size.
  public boolean has(StoredFile file) {
    checkThread();
    return path(file).toFile().length() == file.size();
  }

  /// Whether there is a copy with the right SHA-256. Reads all of it.
  public boolean isIntact(StoredFile file) throws IOException {
    MessageDigest sha = Digest.sha256();
    try (InputStream in = open(file)) {
      byte[] chunk = new byte[(int) Math.min(file.size(), COPY_BYTES)];
      for (int length = in.read(chunk); length >= 0; length = in.read(chunk)) {
        sha.update(chunk, 0, length);
      }
    } catch (NoSuchFileException e) {
      return false;
    } catch (FileSystemException | ClosedByInterruptException e) {
      // Missing permissions or file descriptors say nothing about the copy.
      throw e;
    } catch (IOException e) {
      // The copy opens but cannot be read, as with a bad sector.
      return false;
    }
    return HexFormat.of().formatHex(sha.digest()).equals(file.sha256());
  }

  /// Reads up to `length` bytes from the offset `at`.
  public byte[] read(StoredFile file, long at, int length) throws IOException {
    try (InputStream in = open(file)) {
      in.skipNBytes(at);
      return in.readNBytes(length);
    }
  }

  /// When the copy was written.
  public Instant written(StoredFile file) {
    checkThread();
    return Instant.ofEpochMilli(path(file).toFile().lastModified());
  }

  /// Makes the name of a copy durable, with the directories that lead to it.
  public void sync(StoredFile file) throws IOException {
    checkThread();
    DataDirectory.sync(path(file).getParent());
    DataDirectory.sync(folder);
    DataDirectory.sync(folder.getParent());
  }

  /// The shards that exist.
  public List<String> shards() throws IOException {
    return names(folder, "").stream().filter(name -> name.length() == SHARD_CHARACTERS).toList();
  }

  /// The files of a shard, including damaged ones.
  public List<StoredFile> list(String shard) throws IOException {
    return names(folder.resolve(shard), "").stream()
        .flatMap(name -> StoredFile.ofKey(name.replace(DAMAGED, "")).stream())
        .distinct()
        .toList();
  }

  /// The complete file that `account` has uploaded under `id`.
  public Optional<StoredFile> find(String id, long account) throws IOException {
    String prefix = id + "-" + account + "-";
    return names(folder.resolve(shardOf(id)), prefix).stream()
        .flatMap(name -> StoredFile.ofKey(name).stream())
        .filter(this::has)
        .findFirst();
  }

  private static List<String> names(Path directory, String prefix) throws IOException {
    checkThread();
    try (Stream<Path> entries = Files.list(directory)) {
      return entries
          .map(entry -> entry.getFileName().toString())
          .filter(name -> name.startsWith(prefix))
          .sorted()
          .toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  public void delete(StoredFile file) throws IOException {
    checkThread();
    Files.deleteIfExists(path(file));
    Files.deleteIfExists(damagedPath(file));
  }

  /// Renames a damaged copy, so that it no longer counts. Returns false if there is no copy.
  public boolean markDamaged(StoredFile file) throws IOException {
    try {
      Files.move(path(file), damagedPath(file), StandardCopyOption.ATOMIC_MOVE);
      return true;
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  /// Takes a file over from `source`: as a hard link if possible, otherwise as a copy. Returns
  /// false if `source` has no intact copy.
  public boolean copyFrom(FileDirectory source, StoredFile file) throws IOException {
    if (!source.isIntact(file)) {
      return false;
    }
    OwnerOnly.createDirectories(path(file).getParent());
    try {
      Files.createLink(path(file), source.path(file));
      return true;
    } catch (UnsupportedOperationException | IOException e) {
      // Another file system, or one without links.
      Draft draft = draft();
      try {
        for (long at = 0; at < file.size(); at += COPY_BYTES) {
          draft.append(source.read(file, at, COPY_BYTES));
        }
        return draft.complete(file);
      } finally {
        draft.discard();
      }
    }
  }

  /// Makes the names of all files durable, and gives what root has created to the owner of the
  /// parent directory.
  public void syncAll() throws IOException {
    if (Files.isDirectory(folder)) {
      FileOwner.inherit(folder);
      for (String shard : shards()) {
        DataDirectory.sync(folder.resolve(shard));
      }
      DataDirectory.sync(folder);
      DataDirectory.sync(folder.getParent());
    }
  }

  /// Begins a file.
  public Draft draft() throws IOException {
    checkThread();
    Path drafts = OwnerOnly.createDirectories(folder.resolve(DRAFTS));
    return new Draft(Files.createTempFile(drafts, "", "", OwnerOnly.fileAttributes(drafts)));
  }

  /// Deletes the drafts that an earlier process has left.
  public void deleteDrafts() throws IOException {
    for (String name : names(folder.resolve(DRAFTS), "")) {
      Files.deleteIfExists(folder.resolve(DRAFTS).resolve(name));
    }
  }

  /// A file that is being written. It holds no file descriptor between calls. After an exception it
  /// must be discarded. Not thread-safe.
  public final class Draft {
    private final Path path;
    private final MessageDigest sha = Digest.sha256();
    private Optional<String> digest = Optional.empty();
    private long length;

    private Draft(Path path) {
      this.path = path;
    }

    public long length() {
      return length;
    }

    public void append(byte[] bytes) throws IOException {
      checkThread();
      try (FileChannel channel = FileChannel.open(path, StandardOpenOption.APPEND)) {
        ByteBuffer rest = ByteBuffer.wrap(bytes);
        while (rest.hasRemaining()) {
          channel.write(rest);
        }
        if (length / SYNC_BYTES != (length + bytes.length) / SYNC_BYTES) {
          channel.force(false);
        }
      }
      sha.update(bytes);
      length += bytes.length;
    }

    /// The SHA-256 of the content, hex. Nothing may be appended afterwards.
    public String sha256Hex() {
      if (digest.isEmpty()) {
        digest = Optional.of(HexFormat.of().formatHex(sha.digest()));
      }
      return digest.get();
    }

    /// Makes the draft the durable copy of `file`. Returns false if it has another content.
    public boolean complete(StoredFile file) throws IOException {
      if (length != file.size() || !sha256Hex().equals(file.sha256())) {
        return false;
      }
      try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
        channel.force(true);
      }
      OwnerOnly.createDirectories(path(file).getParent());
      Files.move(path, path(file), StandardCopyOption.ATOMIC_MOVE);
      sync(file);
      Files.deleteIfExists(damagedPath(file));
      return true;
    }

    /// Deletes the draft, unless it is complete. If that fails, the next start does it.
    public void discard() {
      boolean _ = path.toFile().delete();
    }
  }
}
