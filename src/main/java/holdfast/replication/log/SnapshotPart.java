package holdfast.replication.log;

import java.util.Arrays;
import java.util.Objects;

/// One part of a snapshot. The receiver requests the next part by sending the position `to` back.
/// Any server with the same history can respond, so a transfer can continue after an election.
///
/// @param from the opaque position at which this part starts, or an empty string for the first part
/// @param to the opaque position at which this part ends
/// @param schema the schema version if the snapshot starts or restarts with this part, and 0
///   otherwise
/// @param last whether this part completes a consistent snapshot
/// @param bytes the approximate size of the whole snapshot
/// @param rows the packed row changes
public record SnapshotPart(
    String from, String to, int schema, boolean last, long bytes, byte[] rows) {
  @Override
  public boolean equals(Object other) {
    return other instanceof SnapshotPart part
        && from.equals(part.from)
        && to.equals(part.to)
        && schema == part.schema
        && last == part.last
        && bytes == part.bytes
        && Arrays.equals(rows, part.rows);
  }

  @Override
  public int hashCode() {
    return Objects.hash(from, to);
  }
}
