package holdfast.fuzz;

/// A parser of untrusted input.
///
/// @param name the name of its corpus, and its name for `fuzz.sh`
/// @param bytesMax the size to which [Repetition] expands an input; at least the parser's own limit
/// @param allocationFactor the bytes that the parser may allocate per byte of input. This includes
///   garbage, so it is far more than the parser holds at any time.
record FuzzTarget(String name, int bytesMax, int allocationFactor, Parser parser) {
  /// An input size that reaches the same code as the maximum size, at a fraction of the cost.
  static final int SMALL_BYTES = 2_000;

  /// Parses an input and checks the result.
  interface Parser {
    /// Parses an input. Also returns normally if the input is rejected in the documented way.
    void parse(byte[] input) throws Exception;
  }

  /// Returns this target with inputs that are expanded only a little.
  FuzzTarget small() {
    return new FuzzTarget(name, SMALL_BYTES, allocationFactor, parser);
  }

  /// Expands an input of the corpus, parses it, and checks the cost.
  void run(byte[] input, CostLimit limit) throws Exception {
    limit.check(this, Repetition.expand(input, bytesMax));
  }
}
