package holdfast.transport;

/// Cuts the bytes that arrive on one connection into frames. `LineCutter` is the one for lines.
/// Called on the I/O thread.
public interface FrameCutter {
  /// Receives the frames.
  interface Sink {
    /// A frame. Returns false if no more may come for now.
    boolean onLine(byte[] line);

    /// A frame is longer than allowed, or breaks the rules. What follows cannot be told apart.
    void onTooLarge();
  }

  /// Cuts lines.
  ///
  /// @param lineBytesMax of a line, the newline not counted
  static FrameCutter ofLines(int lineBytesMax) {
    return new LineCutter(lineBytesMax);
  }

  /// The memory that is held for what is kept; more than 0 while a frame is incomplete.
  int keptBytes();

  /// Forgets what was kept.
  void clear();

  /// Continues with what was kept. Returns false if no more is wanted for now, or ever.
  boolean again(Sink sink);

  /// Continues with the first `count` bytes of `bytes`. Returns false if no more is wanted for now,
  /// or ever.
  boolean add(byte[] bytes, int count, Sink sink);
}
