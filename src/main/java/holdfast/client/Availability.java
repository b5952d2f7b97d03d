package holdfast.client;

/// Whether a client can write, as far as it knows.
public enum Availability {
  AVAILABLE,
  NO_SERVER,
  /// A server responds, but it belongs to no cluster yet.
  NO_CLUSTER,
  /// A server responds, but it knows no primary.
  NO_PRIMARY,
  /// There is a primary, but it could not commit the last write.
  WRITES_FAIL
}
