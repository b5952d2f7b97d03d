package holdfast.server.web;

/// Decides when to close a connection that sends invalid lines. A malicious web page can make a
/// browser send an HTTP request whose body contains valid frames: the request's first line must
/// close the connection before those are read. Not thread-safe.
final class InvalidLineLimit {
  /// Consecutive invalid lines after which the connection is closed.
  static final int LINES_MAX = 10;

  private boolean isKnown;
  private int inARow;

  /// Records a line that is a frame of this protocol, even if the request in it is invalid.
  void onFrame() {
    isKnown = true;
    inARow = 0;
  }

  /// Records an invalid line. Returns true if the connection must be closed: at the first line, or
  /// after `LINES_MAX`. Empty lines are ignored.
  boolean endsWith(byte[] line) {
    if (isBlank(line)) {
      return false;
    }
    inARow++;
    return !isKnown || inARow >= LINES_MAX;
  }

  private static boolean isBlank(byte[] line) {
    for (byte b : line) {
      if (b != ' ' && b != '\t' && b != '\r') {
        return false;
      }
    }
    return true;
  }
}
