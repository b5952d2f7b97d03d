package holdfast.service.login;

import holdfast.util.DurableFiles;
import holdfast.util.Hmac;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Remembers the addresses from which each account has logged in on this server. The (account,
/// address) pairs are stored in a file, so that `LoginThrottle` still recognizes them after a
/// restart. The file contains keyed hashes, not addresses. A login never waits for the disk.
/// Thread-safe.
public final class KnownAddresses {
  /// Maximum number of account and address pairs. Beyond that, the least recently used pair is
  /// evicted.
  private static final int PAIRS_MAX = 65_536;

  private static final Pattern LINE = Pattern.compile("[0-9a-f]{16}");
  private static final Logger log = LoggerFactory.getLogger(KnownAddresses.class);

  private final Path file;
  private final Supplier<byte[]> key;
  private final Executor saver;

  // Guarded by `this`.

  /// Hashes of the known (account, address) pairs, least recently used first.
  private final Map<Long, Boolean> pairs = new LinkedHashMap<>(16, 0.75f, true);

  private List<Long> unsaved = new ArrayList<>();
  private boolean isSaving;

  /// Number of lines in the file, including those of evicted pairs.
  private int lines;

  /// @param key supplies the HMAC key
  public KnownAddresses(Path file, Supplier<byte[]> key) {
    this(file, key, save -> Thread.ofPlatform().name("known-addresses").daemon().start(save));
  }

  /// @param saver runs the tasks that write to the file
  KnownAddresses(Path file, Supplier<byte[]> key, Executor saver) {
    this.file = file;
    this.key = key;
    this.saver = saver;
    try (var stored = Files.lines(file, StandardCharsets.ISO_8859_1)) {
      // Skip malformed lines, which a crash during a write can leave behind.
      stored
          .filter(line -> LINE.matcher(line).matches())
          .forEach(line -> {
            lines++;
            put(HexFormat.fromHexDigitsToLong(line));
          });
    } catch (NoSuchFileException e) {
      log.debug("{} does not exist yet", file);
    } catch (IOException e) {
      warn(e);
    }
  }

  boolean contains(String username, String origin) {
    long pair = hash(username, origin);
    synchronized (this) {
      return pairs.get(pair) != null;
    }
  }

  void add(String username, String origin) {
    long pair = hash(username, origin);
    synchronized (this) {
      if (put(pair) && unsaved.size() < PAIRS_MAX) {
        unsaved.add(pair);
        if (!isSaving) {
          isSaving = true;
          saver.execute(this::save);
        }
      }
    }
  }

  /// Adds the hash of an (account, address) pair. Returns true if it was not known yet.
  private synchronized boolean put(long pair) {
    boolean isNew = pairs.put(pair, true) == null;
    if (pairs.size() > PAIRS_MAX) {
      pairs.remove(pairs.keySet().iterator().next());
    }
    return isNew;
  }

  private void save() {
    for (List<Long> next = takeUnsaved(); !next.isEmpty(); next = takeUnsaved()) {
      try {
        write(next);
      } catch (IOException e) {
        warn(e);
      }
    }
  }

  private synchronized List<Long> takeUnsaved() {
    List<Long> taken = unsaved;
    unsaved = new ArrayList<>();
    isSaving = !taken.isEmpty();
    notifyAll();
    return taken;
  }

  /// Waits until all (account, address) pairs have been written to the file, or `timeout` has
  /// passed.
  public synchronized void awaitSaved(Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    try {
      while (isSaving && deadline - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Appends pairs to the file. If that would make the file longer than `2 * PAIRS_MAX` lines,
  /// rewrites the whole file instead, which drops the evicted pairs.
  private void write(List<Long> added) throws IOException {
    List<Long> all = List.of();
    synchronized (this) {
      lines += added.size();
      if (lines > 2 * PAIRS_MAX) {
        all = List.copyOf(pairs.keySet());
        lines = all.size();
      }
    }
    if (all.isEmpty()) {
      OwnerOnly.createFile(file);
      Files.writeString(file, text(added), StandardOpenOption.APPEND);
      return;
    }
    DurableFiles.replace(file, text(all).getBytes(StandardCharsets.UTF_8));
  }

  /// Formats the hashes of (account, address) pairs, one per line. The newline is written before
  /// each line rather than after it. If a crash leaves a line incomplete, the next hash therefore
  /// still starts on a new line.
  private static String text(List<Long> pairs) {
    return pairs.stream()
        .map(pair -> "\n" + HexFormat.of().toHexDigits(pair))
        .collect(Collectors.joining());
  }

  private long hash(String username, String origin) {
    return ByteBuffer.wrap(Hmac.sha256(key.get(), username + "\n" + origin)).getLong();
  }

  private void warn(IOException e) {
    log.warn(
        "cannot read or write {}: {}; after a restart, this server may not recognize users' usual addresses, so an attacker's failed logins could lock those users out",
        file,
        e.toString());
  }
}
