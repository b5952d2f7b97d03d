package holdfast.replication.log;

import holdfast.util.Check;

/// A server's id, from 1 to 4095. It is never reused within a cluster. On the wire it is a decimal
/// string.
public record ServerId(int value) implements Comparable<ServerId> {
  /// The largest id. Ids are limited to twelve bits, because each term number embeds the id of the
  /// server that created its timeline (docs/DESIGN.md).
  public static final int MAX = 4095;

  public ServerId {
    Check.that(value >= 1 && value <= MAX, "server id %d is not in 1..%d", value, MAX);
  }

  @Override
  public int compareTo(ServerId other) {
    return Integer.compare(value, other.value);
  }

  @Override
  public String toString() {
    return Integer.toString(value);
  }
}
