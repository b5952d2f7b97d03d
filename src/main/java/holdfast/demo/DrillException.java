package holdfast.demo;

/// A failed drill: no recovery in time, or an unexpected refusal.
public final class DrillException extends Exception {
  private static final long serialVersionUID = 1L;

  public DrillException(String message) {
    super(message);
  }
}
