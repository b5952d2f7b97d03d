package holdfast.demo;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatClient;
import holdfast.operate.Poll;
import holdfast.replication.log.ServerId;
import holdfast.util.Directories;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;
import org.sqlite.SQLiteConfig;

/// Records acknowledged messages and verifies that none is lost. While the load runs, it reads them
/// back from the cluster. At the end, it checks the servers' databases: all copies must be equal,
/// every conversation must have consecutive seqs, and every acknowledged message must exist exactly
/// once and in its sender's order. Thread-safe.
public final class LossCheck {
  /// Maximum number of messages that are read back at once.
  private static final int PAGE_MAX = 200;

  private static final Duration READ_BACK_INTERVAL = Duration.ofMillis(250);

  /// Maximum number of faults reported of each kind.
  private static final int REPORTED_MAX = 5;

  private static final int BUSY_MILLIS_MAX = 5_000;

  private static final String MESSAGES =
      "SELECT m.id, m.low, m.high, m.seq, m.sender, m.time, m.text, a.username FROM message m"
          + " LEFT JOIN account a ON a.id = m.sender ORDER BY m.id";

  /// An acknowledged message. Each sender uses a text only once.
  public record Acknowledged(String sender, String text, long seq) {}

  /// The progress of reading messages back.
  ///
  /// @param checked the number of messages checked since the primary last changed
  /// @param lost the number of acknowledged messages that the cluster does not have
  record ReadBack(int checked, int lost) {}

  /// The result of a comparison.
  ///
  /// @param messages the number of messages on each server
  /// @param digests the digest of all messages, by server
  /// @param faults descriptions of the faults found
  public record Report(long messages, Map<ServerId, String> digests, List<String> faults) {}

  private record Message(long low, long high, long seq, String sender, String text) {}

  private final List<Acknowledged> entries = new ArrayList<>();
  private volatile ReadBack readBack = new ReadBack(0, 0);

  /// Records an acknowledgement. Each sender calls this in the order of sending.
  public synchronized void add(String sender, String text, long seq) {
    entries.add(new Acknowledged(sender, text, seq));
  }

  /// Returns the acknowledgements so far.
  public synchronized List<Acknowledged> entries() {
    return List.copyOf(entries);
  }

  /// Returns the number of acknowledgements so far.
  public synchronized int count() {
    return entries.size();
  }

  // ---- reading back

  ReadBack readBack() {
    return readBack;
  }

  /// Keeps reading the acknowledged messages back through the recipient's client, to check that no
  /// message is lost. In each new term, the check starts again from the first message. Runs until
  /// the thread is interrupted.
  void keepReadingBack(ChatClient receiver, LongSupplier term) {
    Set<Acknowledged> missing = new HashSet<>();
    try {
      while (true) {
        long checkedTerm = term.getAsLong();
        for (int checked = 0; term.getAsLong() == checkedTerm; ) {
          List<Acknowledged> batch = batch(checked);
          Set<Acknowledged> stored = fetch(receiver, batch);
          missing.addAll(batch);
          missing.removeAll(stored);
          checked += batch.size();
          readBack = new ReadBack(checked, missing.size());
          if (batch.size() < PAGE_MAX) {
            Thread.sleep(READ_BACK_INTERVAL);
          }
        }
      }
    } catch (InterruptedException e) {
      // The demo is shutting down.
    } catch (ExecutionException e) {
      throw new IllegalStateException("cannot read the acknowledged messages back", e);
    }
  }

  private synchronized List<Acknowledged> batch(int from) {
    return List.copyOf(entries.subList(from, Math.min(entries.size(), from + PAGE_MAX)));
  }

  /// Reads one page of each sender's conversation, starting at that sender's first message in
  /// `batch`. The read is linearizable, so it must include every message acknowledged earlier.
  private static Set<Acknowledged> fetch(ChatClient receiver, List<Acknowledged> batch)
      throws InterruptedException, ExecutionException {
    Set<String> senders = new HashSet<>();
    Set<Acknowledged> stored = new HashSet<>();
    for (Acknowledged first : batch) {
      if (senders.add(first.sender())) {
        ClientRequest page =
            new ClientRequest.History(
                RequestHeader.LINEARIZABLE,
                "@" + first.sender(),
                Optional.empty(),
                Optional.of(first.seq() - 1),
                PAGE_MAX);
        for (OkPayload.HistoryMessage found :
            receiver.ask(page, OkPayload.History.class).get().messages()) {
          stored.add(new Acknowledged(first.sender(), found.text(), found.seq()));
        }
      }
    }
    return stored;
  }

  // ---- comparing databases

  /// Returns the number of entries by which the slowest database is behind the fastest.
  static long lag(Map<ServerId, Path> files) throws SQLException {
    List<Long> applied = appliedIndexes(files);
    return Collections.max(applied) - Collections.min(applied);
  }

  /// Returns the applied index of each database.
  private static List<Long> appliedIndexes(Map<ServerId, Path> files) throws SQLException {
    List<Long> applied = new ArrayList<>();
    for (Path file : files.values()) {
      try (Connection database = open(file);
          Statement statement = database.createStatement();
          ResultSet row = statement.executeQuery("SELECT applied_index FROM state")) {
        applied.add(row.next() ? row.getLong(1) : 0);
      }
    }
    return applied;
  }

  /// Compares the databases repeatedly until there are no faults or `timeout` expires. No writer
  /// may be active.
  ///
  /// The comparison is repeated because servers may still be catching up, and applied entries reach
  /// the database file with a delay. Repeating it cannot hide a loss, because a lost message never
  /// reappears.
  public static Report compareSettled(
      SortedMap<ServerId, Path> files, List<Acknowledged> acknowledged, Duration timeout)
      throws SQLException, InterruptedException {
    Optional<Report> passed =
        Poll.until(
            timeout,
            () ->
                // Checking the applied indexes first is faster than comparing all messages.
                lag(files) == 0
                    ? Optional.of(compare(files, acknowledged))
                        .filter(report -> report.faults().isEmpty())
                    : Optional.empty());
    return passed.isPresent() ? passed.get() : compare(files, acknowledged);
  }

  /// Compares the current state of the databases.
  public static Report compare(SortedMap<ServerId, Path> files, List<Acknowledged> acknowledged)
      throws SQLException {
    List<String> faults = new ArrayList<>();
    List<Long> applied = appliedIndexes(files);
    if (new HashSet<>(applied).size() > 1) {
      faults.add(
          "the servers have not caught up with each other; their applied indexes are " + applied);
    }
    Map<ServerId, String> digests = new TreeMap<>();
    ServerId reference = files.firstKey();
    List<Message> first = new ArrayList<>();
    digests.put(reference, read(files.get(reference), first));
    for (Map.Entry<ServerId, Path> file : files.tailMap(reference).entrySet()) {
      List<Message> messages = new ArrayList<>();
      String digest = read(file.getValue(), messages);
      if (!digest.equals(digests.get(reference))) {
        faults.add(difference(reference, first, file.getKey(), messages));
      }
      digests.put(file.getKey(), digest);
    }
    checkSeq(first, faults);
    checkAcknowledged(first, acknowledged, faults);
    return new Report(first.size(), digests, faults);
  }

  /// Opens a server's database for reading. On some file systems, a running server keeps the index
  /// of its write-ahead log in private memory (see `Sqlite`), so other processes cannot open the
  /// database. In that case, this method opens a copy of the files. The copy may be inconsistent if
  /// the server is writing.
  public static Connection open(Path file) throws SQLException {
    Path log = file.resolveSibling(file.getFileName() + "-wal");
    boolean isShared = Files.exists(file.resolveSibling(file.getFileName() + "-shm"));
    if (isShared || !Files.exists(log)) {
      return connect(file);
    }
    try {
      Path directory = Files.createTempDirectory(file.getParent(), "copy-");
      Path copy = directory.resolve(file.getFileName());
      try {
        Files.copy(log, directory.resolve(log.getFileName()));
        Files.copy(file, copy);
        Connection connection = connect(copy);
        try (Statement first = connection.createStatement()) {
          // Run a query so that SQLite opens the copied files. They can then be deleted while the
          // connection stays usable.
          first.execute("SELECT count(*) FROM sqlite_schema");
        }
        return connection;
      } finally {
        Directories.deleteRecursively(directory);
      }
    } catch (IOException e) {
      throw new SQLException("cannot copy " + file, e);
    }
  }

  private static Connection connect(Path file) throws SQLException {
    SQLiteConfig config = new SQLiteConfig();
    config.setReadOnly(true);
    config.setBusyTimeout(BUSY_MILLIS_MAX);
    return config.createConnection("jdbc:sqlite:" + file.toUri());
  }

  /// Reads the messages in log order and returns a digest of all their columns.
  private static String read(Path file, List<Message> messages) throws SQLException {
    MessageDigest digest = sha256();
    try (Connection database = open(file);
        Statement statement = database.createStatement();
        ResultSet row = statement.executeQuery(MESSAGES)) {
      while (row.next()) {
        for (int column = 1; column <= 8; column++) {
          digest.update(String.valueOf(row.getString(column)).getBytes(StandardCharsets.UTF_8));
          digest.update((byte) 0);
        }
        messages.add(
            new Message(
                row.getLong(2),
                row.getLong(3),
                row.getLong(4),
                String.valueOf(row.getString(8)),
                row.getString(7)));
      }
    }
    return HexFormat.of().formatHex(digest.digest(), 0, 8);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java runtime does not support SHA-256", e);
    }
  }

  private static String difference(
      ServerId one, List<Message> first, ServerId other, List<Message> second) {
    int same = 0;
    while (same < Math.min(first.size(), second.size())
        && first.get(same).equals(second.get(same))) {
      same++;
    }
    return "servers "
        + one
        + " and "
        + other
        + " differ: they have "
        + first.size()
        + " and "
        + second.size()
        + " messages, and only the first "
        + same
        + " are equal";
  }

  private static void checkSeq(List<Message> messages, List<String> faults) {
    Map<List<Long>, Long> last = new HashMap<>();
    int reported = 0;
    for (Message message : messages) {
      List<Long> conversation = List.of(message.low(), message.high());
      long expected = last.getOrDefault(conversation, 0L) + 1;
      if (message.seq() != expected && reported++ < REPORTED_MAX) {
        faults.add("gap: '" + message.text() + "' has seq " + message.seq() + ", not " + expected);
      }
      last.put(conversation, message.seq());
    }
  }

  private static void checkAcknowledged(
      List<Message> messages, List<Acknowledged> acknowledged, List<String> faults) {
    Map<List<String>, Long> stored = new HashMap<>();
    int reported = 0;
    for (Message message : messages) {
      Long before = stored.put(List.of(message.sender(), message.text()), message.seq());
      if (before != null && reported++ < REPORTED_MAX) {
        faults.add("duplicate: '" + message.text() + "', seq " + before + " and " + message.seq());
      }
    }
    Map<String, Long> lastOfSender = new HashMap<>();
    reported = 0;
    for (Acknowledged message : acknowledged) {
      Long seq = stored.get(List.of(message.sender(), message.text()));
      if (seq == null) {
        if (reported++ < REPORTED_MAX) {
          faults.add("acknowledged but missing: '" + message.text() + "', seq " + message.seq());
        }
        continue;
      }
      long before = lastOfSender.getOrDefault(message.sender(), 0L);
      if ((seq != message.seq() || seq <= before) && reported++ < REPORTED_MAX) {
        faults.add(
            "out of order: '%s' was acknowledged with seq %d and is stored with seq %d; the sender's previous message has seq %d"
                .formatted(message.text(), message.seq(), seq, before));
      }
      lastOfSender.put(message.sender(), seq);
    }
  }
}
