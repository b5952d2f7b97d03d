package holdfast.storage;

import holdfast.chat.model.Digest;
import holdfast.chat.model.StoredFile;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.util.Check;
import holdfast.util.Directories;
import holdfast.util.DurableFiles;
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
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// A directory of uploaded files, in a data directory or next to a backup. A file's path is
/// `ab/KEY`, where the *shard* `ab` is the first two characters of the file's id. The key contains
/// the size and SHA-256, so a copy can be verified without a database. A file is moved to that path
/// only when it is complete and on disk, and never changes afterwards. The directory is created
/// when the first file is stored.
///
/// Thread-safe. Virtual threads must not use it, because a hung disk would block their carrier
/// threads.
public final class FileDirectory {
  /// The name of this directory within a data directory, or within the directory of the daily
  /// backups.
  public static final String NAME = "files";

  private static final String PARTIAL = "partial";

  /// The suffix that is appended to the name of a stored file that failed verification. The corrupt
  /// file is kept until it is replaced or its message is deleted, because it may be the best copy
  /// that exists.
  private static final String CORRUPT_SUFFIX = ".damaged";

  private static final int SHARD_CHARACTERS = 2;

  /// A partial file is fsynced each time this many bytes have been written. One large fsync at the
  /// end would delay appends to the log.
  private static final long SYNC_BYTES = 1L << 20;

  /// Bytes read at a time.
  private static final int COPY_BYTES = 256 << 10;

  private final Path root;

  public FileDirectory(Path root) {
    this.root = root.toAbsolutePath();
  }

  /// Returns the file directory inside a data directory, or inside a directory of daily backups.
  public static FileDirectory in(Path parent) {
    return new FileDirectory(parent.resolve(NAME));
  }

  public Path root() {
    return root;
  }

  public static String shardOf(String id) {
    return id.substring(0, SHARD_CHARACTERS);
  }

  public Path path(StoredFile file) {
    return root.resolve(shardOf(file.id())).resolve(file.key());
  }

  private Path corruptPath(StoredFile file) {
    return DataDirectory.withSuffix(path(file), CORRUPT_SUFFIX);
  }

  private static void checkThread() {
    Check.that(
        !Thread.currentThread().isVirtual(),
        "uploaded files must not be accessed from a virtual thread");
  }

  /// Opens this directory's copy of `file`. The caller closes the stream.
  public InputStream open(StoredFile file) throws IOException {
    checkThread();
    return Files.newInputStream(path(file));
  }

  /// Returns whether this directory has a copy of `file` with the expected size.
  public boolean has(StoredFile file) {
    checkThread();
    return path(file).toFile().length() == file.size();
  }

  /// Returns whether this directory has a copy of `file` with the expected SHA-256. Reads the whole
  /// copy.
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
      // A lack of permissions or file descriptors does not mean that the copy is corrupt.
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

  /// Returns the time when this directory's copy of `file` was written.
  public Instant lastModified(StoredFile file) {
    checkThread();
    return Instant.ofEpochMilli(path(file).toFile().lastModified());
  }

  /// Fsyncs the directories on the path to `file`, so that the file can still be found after a
  /// power failure.
  public void sync(StoredFile file) throws IOException {
    checkThread();
    DurableFiles.sync(path(file).getParent());
    DurableFiles.sync(root);
    DurableFiles.sync(root.getParent());
  }

  /// Returns the names of the existing shards.
  public List<String> shards() throws IOException {
    return names(root, "").stream().filter(name -> name.length() == SHARD_CHARACTERS).toList();
  }

  /// Returns the files of a shard, including corrupt ones.
  public List<StoredFile> list(String shard) throws IOException {
    return names(root.resolve(shard), "").stream()
        .flatMap(name -> StoredFile.ofKey(name.replace(CORRUPT_SUFFIX, "")).stream())
        .distinct()
        .toList();
  }

  /// Returns the files of all shards, including corrupt ones.
  public List<StoredFile> listAll() throws IOException {
    List<StoredFile> files = new ArrayList<>();
    for (String shard : shards()) {
      files.addAll(list(shard));
    }
    return files;
  }

  /// Returns the complete file that `account` has uploaded under `id`, if any.
  public Optional<StoredFile> find(String id, long account) throws IOException {
    String prefix = id + "-" + account + "-";
    return names(root.resolve(shardOf(id)), prefix).stream()
        .flatMap(name -> StoredFile.ofKey(name).stream())
        .filter(this::has)
        .findFirst();
  }

  private static List<String> names(Path directory, String prefix) throws IOException {
    checkThread();
    try {
      return Directories.list(directory).stream()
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
    Files.deleteIfExists(corruptPath(file));
  }

  /// Marks this directory's copy of `file` as corrupt by renaming it, so that reads no longer find
  /// it. Returns false if there is no copy.
  public boolean markCorrupt(StoredFile file) throws IOException {
    try {
      Files.move(path(file), corruptPath(file), StandardCopyOption.ATOMIC_MOVE);
      return true;
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  /// Copies a file from `source`, as a hard link if possible. Returns false if `source` has no
  /// intact copy.
  public boolean copyFrom(FileDirectory source, StoredFile file) throws IOException {
    if (!source.isIntact(file)) {
      return false;
    }
    return link(source, file) || copy(source, file);
  }

  /// Writes a copy of the file in `source`, which replaces a link. Returns false if it is corrupt.
  private boolean copy(FileDirectory source, StoredFile file) throws IOException {
    PartialFile partial = createPartial();
    try {
      for (long at = 0; at < file.size(); at += COPY_BYTES) {
        partial.append(source.read(file, at, COPY_BYTES));
      }
      return partial.complete(file);
    } finally {
      partial.discard();
    }
  }

  /// Returns whether this directory and `other` share one copy of `file`.
  public boolean isLinked(FileDirectory other, StoredFile file) throws IOException {
    checkThread();
    try {
      return Files.isSameFile(path(file), other.path(file));
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  /// Replaces this directory's hard links to `other` by copies. They leave `reserveBytes` free, and
  /// the size of all files in addition, so that they do not take the space for future uploads.
  /// Returns the files for which there was no space.
  public List<StoredFile> separateFrom(FileDirectory other, long reserveBytes) throws IOException {
    List<StoredFile> linked = new ArrayList<>();
    List<StoredFile> all = listAll();
    long allBytes = all.stream().mapToLong(StoredFile::size).sum();
    for (StoredFile file : all) {
      if (!isLinked(other, file)) {
        continue;
      }
      if (root.toFile().getUsableSpace() - file.size() - allBytes < reserveBytes) {
        linked.add(file);
      } else {
        // A corrupt file stays linked, because a second copy of it would be no better.
        boolean _ = copy(this, file);
        FileOwner.inherit(root.resolve(PARTIAL));
        FileOwner.inherit(path(file));
      }
    }
    return linked;
  }

  /// Adds as many of `files` as possible by hard links to `source`, which take no space. Returns
  /// the bytes needed to copy the others. Files that `source` lacks are not counted.
  public long linkAll(FileDirectory source, List<StoredFile> files) throws IOException {
    long bytesToCopy = 0;
    boolean canLink = true;
    for (StoredFile file : files) {
      if (!has(file) && source.has(file)) {
        if (canLink && source.isIntact(file)) {
          canLink = link(source, file);
        }
        bytesToCopy += canLink ? 0 : file.size();
      }
    }
    return bytesToCopy;
  }

  /// Adds `file` to this directory as a hard link to the copy in `source`. Returns false if
  /// `source` is on another mount, or hard links are not supported.
  private boolean link(FileDirectory source, StoredFile file) throws IOException {
    OwnerOnly.createDirectories(path(file).getParent());
    try {
      Files.createLink(path(file), source.path(file));
      return true;
    } catch (UnsupportedOperationException | IOException e) {
      return false;
    }
  }

  /// Makes the directory entries of all files durable. Files that the superuser created are also
  /// given to the owner of the parent directory.
  public void syncAll() throws IOException {
    if (Files.isDirectory(root)) {
      FileOwner.inherit(root);
      for (String shard : shards()) {
        DurableFiles.sync(root.resolve(shard));
      }
      DurableFiles.sync(root);
      DurableFiles.sync(root.getParent());
    }
  }

  /// Creates an empty partial file.
  public PartialFile createPartial() throws IOException {
    checkThread();
    Path directory = OwnerOnly.createDirectories(root.resolve(PARTIAL));
    return new PartialFile(
        Files.createTempFile(directory, "", "", OwnerOnly.fileAttributes(directory)));
  }

  /// Deletes the partial files that an earlier process has left behind.
  public void deletePartialFiles() throws IOException {
    for (String name : names(root.resolve(PARTIAL), "")) {
      Files.deleteIfExists(root.resolve(PARTIAL).resolve(name));
    }
  }

  /// A file that is being written. It holds no file descriptor between calls. After an exception it
  /// must be discarded. Not thread-safe.
  public final class PartialFile {
    private final Path path;
    private final MessageDigest sha = Digest.sha256();
    private Optional<String> digest = Optional.empty();
    private long length;

    private PartialFile(Path path) {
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

    /// Returns the SHA-256 of the content, in hex. Nothing may be appended afterwards.
    public String sha256Hex() {
      if (digest.isEmpty()) {
        digest = Optional.of(HexFormat.of().formatHex(sha.digest()));
      }
      return digest.get();
    }

    /// Stores this partial file durably as the directory's copy of `file`. Returns false if its
    /// size or SHA-256 differs from that of `file`.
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
      Files.deleteIfExists(corruptPath(file));
      return true;
    }

    /// Deletes this partial file, unless it was completed. If that fails, it is deleted at the next
    /// startup.
    public void discard() {
      boolean _ = path.toFile().delete();
    }
  }
}
