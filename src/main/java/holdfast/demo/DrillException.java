package holdfast.demo;

/// Thrown if a drill fails: the cluster did not recover in time, or rejected a request
/// unexpectedly.
public final class DrillException extends Exception {
  private static final long serialVersionUID = 1L;

  public DrillException(String message) {
    super(message);
  }
}
