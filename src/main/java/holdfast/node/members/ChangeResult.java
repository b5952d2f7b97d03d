package holdfast.node.members;

/// The result of a requested change to the cluster.
public sealed interface ChangeResult {
  /// The change is committed.
  record Done() implements ChangeResult {}

  /// The change was rejected for the reason in `message`.
  record Rejected(String message) implements ChangeResult {}

  /// The change may or may not take effect. `message` says what it is waiting for.
  record Unknown(String message) implements ChangeResult {}
}
