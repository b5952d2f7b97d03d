package holdfast.node.members;

/// The result of a membership change that was requested.
public sealed interface ChangeResult {
  /// The change is committed.
  record Done() implements ChangeResult {}

  /// The change was not made. `sentence` gives the reason, with numbers.
  record Refused(String sentence) implements ChangeResult {}

  /// The change may or may not take effect. `sentence` says what it waits for.
  record Unknown(String sentence) implements ChangeResult {}
}
