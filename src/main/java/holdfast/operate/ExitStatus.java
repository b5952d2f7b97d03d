package holdfast.operate;

/// The exit statuses of failed commands. 0 is success.
public final class ExitStatus {
  /// Any failure without a status of its own.
  public static final int FAILED = 1;

  /// Wrong arguments or an invalid configuration.
  public static final int USAGE_ERROR = 2;

  /// A port or a data directory is in use.
  public static final int IN_USE = 3;

  /// The operation was rejected: for example, the data belongs to another cluster, the schema is
  /// newer, or the disk is unusable.
  public static final int REJECTED = 4;

  private ExitStatus() {}
}
