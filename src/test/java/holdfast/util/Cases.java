package holdfast.util;

/// How many cases a test with random input tries: a part of them, or all with `mvn verify -Pall`.
public final class Cases {
  private static final int PART = Boolean.getBoolean("test.all") ? 1 : 5;

  private Cases() {}

  public static int of(int all) {
    return Math.ceilDiv(all, PART);
  }
}
