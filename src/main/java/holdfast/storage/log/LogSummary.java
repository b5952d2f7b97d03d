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

/// The metadata of a log's entries that must survive compaction: their terms, and the membership
/// entries. Every log file begins with a summary, and every snapshot carries one.
public final class LogSummary {
  /// The number of terms that are remembered for compacted entries. They are needed to find the
  /// last entry that this log shares with a log from another timeline.
  private static final int TERMS_KEPT = 10_000;

  /// The number of compacted membership entries that are remembered. Keeping only the latest entry
  /// would not be enough, because a snapshot in progress may need the membership at an earlier
  /// index.
  private static final int MEMBERSHIPS_KEPT = 4;

  /// Maps the first known index of each term to that term.
  private final TreeMap<Long, Long> terms = new TreeMap<>();

  /// The membership entries, by index.
  private final TreeMap<Long, LogEntry> memberships = new TreeMap<>();

  private long lastIndex;

  /// Creates the summary of a log of which only the last position is known.
  public LogSummary(LogPosition last) {
    lastIndex = last.index();
    if (lastIndex > 0) {
      terms.put(lastIndex, last.term());
    }
  }

  public LogPosition last() {
    return positionAt(lastIndex);
  }

  /// Returns the lowest log index whose term this summary knows, or 0 if it knows the terms back to
  /// the beginning of the log.
  public long firstKnown() {
    return terms.isEmpty() || terms.firstKey() == 1 ? 0 : terms.firstKey();
  }

  /// Returns the position of the entry at `index`, which must be between `firstKnown` and `last`.
  public LogPosition positionAt(long index) {
    Check.that(firstKnown() <= index && index <= lastIndex, "no term is known for index %d", index);
    return index == 0
        ? LogPosition.NONE
        : new LogPosition(terms.floorEntry(index).getValue(), index);
  }

  /// Returns whether the entry at `position` is part of this log's history.
  boolean knows(LogPosition position) {
    return firstKnown() <= position.index()
        && position.index() <= lastIndex
        && positionAt(position.index()).equals(position);
  }

  /// Returns the position of the last membership entry.
  Optional<LogPosition> lastMembership() {
    return Optional.ofNullable(memberships.lastEntry()).map(last -> last.getValue().position());
  }

  /// Returns a copy of this summary that is extended to end at `position`. Used when the entries
  /// leading up to `position` were lost; they must not have changed the membership.
  ///
  /// If `position` has a newer term, the index at which that term began is unknown, so the copy
  /// forgets all earlier terms.
  LogSummary continuedTo(LogPosition position) {
    LogSummary copy = upTo(position.index() - 1);
    if (copy.last().term() != position.term()) {
      copy.terms.clear();
    }
    copy.add(new LogEntry(position.index(), position.term(), new byte[0]), false);
    return copy;
  }

  /// Returns the last entry that both logs contain: the greatest index with equal terms (Log
  /// Matching, thesis §3.5). Returns empty if the summaries do not reach back that far.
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

  /// Returns the position of the first entry of each term, considering only the entries after
  /// `index`.
  List<LogPosition> termsAfter(long index) {
    List<LogPosition> runs = new ArrayList<>();
    if (index < lastIndex) {
      runs.add(positionAt(index + 1));
      terms.tailMap(index + 1, false).forEach((at, term) -> runs.add(new LogPosition(term, at)));
    }
    return runs;
  }

  /// Returns the membership entry in effect at `index`, and all later ones.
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

  /// Returns a copy that ends at `index`.
  public LogSummary upTo(long index) {
    LogSummary copy = new LogSummary(LogPosition.NONE);
    copy.terms.putAll(terms);
    copy.memberships.putAll(memberships);
    copy.truncateAfter(Math.min(index, lastIndex));
    return copy;
  }

  /// Called after the entries up to `index` were compacted away. Of the terms and memberships of
  /// compacted entries, only the newest `TERMS_KEPT` and `MEMBERSHIPS_KEPT` are retained.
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
