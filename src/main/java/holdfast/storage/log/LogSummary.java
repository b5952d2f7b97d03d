package holdfast.storage.log;

import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.util.Check;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// What must be known of a log's entries after they were deleted: their terms, and the memberships
/// that they stated. Every log file begins with it, and every snapshot carries it.
public final class LogSummary {
  /// The number of terms that are remembered of deleted entries. A server of another timeline needs
  /// them to find the last common entry.
  private static final int TERMS_KEPT = 10_000;

  /// The number of memberships that are remembered of deleted entries. A snapshot that is being
  /// read may still need an earlier one.
  private static final int MEMBERSHIPS_KEPT = 4;

  /// The first known index of each run of entries with the same term, mapped to that term.
  private final TreeMap<Long, Long> terms = new TreeMap<>();

  /// The entries that state a membership, by index.
  private final TreeMap<Long, LogEntry> memberships = new TreeMap<>();

  private long lastIndex;

  /// The summary of a log of which only the last position is known.
  public LogSummary(LogPosition last) {
    lastIndex = last.index();
    if (lastIndex > 0) {
      terms.put(lastIndex, last.term());
    }
  }

  public LogPosition last() {
    return positionAt(lastIndex);
  }

  /// The first index whose term is known; 0 if all are.
  public long firstKnown() {
    return terms.isEmpty() || terms.firstKey() == 1 ? 0 : terms.firstKey();
  }

  /// The position of the entry at `index`, from `firstKnown` to `last`.
  public LogPosition positionAt(long index) {
    Check.that(firstKnown() <= index && index <= lastIndex, "no term is known for %d", index);
    return index == 0
        ? LogPosition.NONE
        : new LogPosition(terms.floorEntry(index).getValue(), index);
  }

  /// Whether the entry at `position` is part of this log's history.
  boolean knows(LogPosition position) {
    return firstKnown() <= position.index()
        && position.index() <= lastIndex
        && positionAt(position.index()).equals(position);
  }

  /// The last entry that states a membership.
  Optional<LogPosition> lastMembership() {
    return Optional.ofNullable(memberships.lastEntry()).map(last -> last.getValue().position());
  }

  /// A copy that ends at `position`, after lost entries that stated no membership. If the term
  /// changed among them, nobody knows where: then the earlier terms are forgotten.
  LogSummary continuedTo(LogPosition position) {
    LogSummary copy = upTo(position.index() - 1);
    if (copy.last().term() != position.term()) {
      copy.terms.clear();
    }
    copy.add(new LogEntry(position.index(), position.term(), new byte[0]), false);
    return copy;
  }

  /// The last entry that both logs have: the greatest index with equal terms (Log Matching, thesis
  /// §3.5). Empty if none is remembered.
  public Optional<LogPosition> lastCommon(LogSummary other) {
    long first = Math.max(firstKnown(), other.firstKnown());
    long index = Math.min(lastIndex, other.lastIndex);
    while (index >= first) {
      if (positionAt(index).equals(other.positionAt(index))) {
        return Optional.of(positionAt(index));
      }
      index = Math.max(terms.floorKey(index), other.terms.floorKey(index)) - 1;
    }
    return Optional.empty();
  }

  /// The first position of each run of equal terms among the entries after `index`.
  List<LogPosition> termsAfter(long index) {
    List<LogPosition> runs = new ArrayList<>();
    if (index < lastIndex) {
      runs.add(positionAt(index + 1));
      terms.tailMap(index + 1, false).forEach((at, term) -> runs.add(new LogPosition(term, at)));
    }
    return runs;
  }

  /// The entry of the membership in force at `index`, and all later ones.
  List<LogEntry> membershipsFrom(long index) {
    long first = Optional.ofNullable(memberships.floorKey(index)).orElse(0L);
    return List.copyOf(memberships.tailMap(first).values());
  }

  /// Adds an entry, which replaces all entries from its index on.
  void add(LogEntry entry, boolean isMembership) {
    if (entry.index() <= lastIndex) {
      truncateAfter(entry.index() - 1);
    }
    if (terms.isEmpty() || terms.get(terms.lastKey()) != entry.term()) {
      terms.put(entry.index(), entry.term());
    }
    if (isMembership) {
      memberships.put(entry.index(), entry);
    }
    lastIndex = entry.index();
  }

  private void truncateAfter(long index) {
    terms.tailMap(index, false).clear();
    memberships.tailMap(index, false).clear();
    lastIndex = index;
  }

  /// A copy that ends at `index`.
  public LogSummary upTo(long index) {
    LogSummary copy = new LogSummary(LogPosition.NONE);
    copy.terms.putAll(terms);
    copy.memberships.putAll(memberships);
    copy.truncateAfter(Math.min(index, lastIndex));
    return copy;
  }

  /// Bounds what is remembered of the entries up to `index`, which were deleted.
  void onDeleted(long index) {
    for (int over = terms.headMap(index, true).size() - TERMS_KEPT; over > 0; over--) {
      terms.pollFirstEntry();
    }
    while (memberships.headMap(index, true).size() > MEMBERSHIPS_KEPT) {
      memberships.pollFirstEntry();
    }
  }

  public byte[] encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeLong(lastIndex);
      out.writeInt(terms.size());
      for (Map.Entry<Long, Long> run : terms.entrySet()) {
        out.writeLong(run.getKey());
        out.writeLong(run.getValue());
      }
      out.writeInt(memberships.size());
      for (LogEntry entry : memberships.values()) {
        out.writeLong(entry.index());
        out.writeLong(entry.term());
        out.writeInt(entry.command().length);
        out.write(entry.command());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /// Reads what `encode` wrote.
  public static LogSummary decode(byte[] bytes) throws IOException {
    return decode(new DataInputStream(new ByteArrayInputStream(bytes)));
  }

  static LogSummary decode(DataInputStream in) throws IOException {
    LogSummary summary = new LogSummary(LogPosition.NONE);
    summary.lastIndex = in.readLong();
    for (int left = in.readInt(); left > 0; left--) {
      summary.terms.put(in.readLong(), in.readLong());
    }
    for (int left = in.readInt(); left > 0; left--) {
      LogEntry entry = new LogEntry(in.readLong(), in.readLong(), in.readNBytes(in.readInt()));
      summary.memberships.put(entry.index(), entry);
    }
    return summary;
  }
}
