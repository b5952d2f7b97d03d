package holdfast.server;

/// Thrown if a server cannot start. The message is shown to the user.
public final class StartException extends Exception {
  /// The exit code for any failure that has no code of its own.
  static final int FAILED = 1;

  /// The exit code for an invalid configuration.
  static final int CONFIG = 2;

  /// The exit code if a port or the data directory is in use.
  static final int IN_USE = 3;

  /// The exit code if the cluster rejects this server, or if this server must not use its data
  /// directory, for example because the schema version is unsupported.
  static final int REJECTED = 4;

  private static final long serialVersionUID = 1L;

  private final int exitCode;

  public StartException(int exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  public int exitCode() {
    return exitCode;
  }
}
