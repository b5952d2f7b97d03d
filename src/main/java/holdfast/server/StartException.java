package holdfast.server;

/// Thrown if a server cannot start. The message is shown to the user.
public final class StartException extends Exception {
  private static final long serialVersionUID = 1L;

  private final int exitCode;

  /// @param exitCode 2 for a configuration error, 3 if a port or the directory is in use, 4 if the
  ///   cluster, disk or schema is rejected, and 1 otherwise
  public StartException(int exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  public int exitCode() {
    return exitCode;
  }
}
