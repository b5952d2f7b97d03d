package holdfast.fuzz;

/// A parser of untrusted input.
///
/// @param name the name of its corpus, and its name for `fuzz.sh`
/// @param bytesMax the size to which [Repetition] expands an input; at least the parser's own limit
/// @param allocationFactor the bytes that the parser may allocate for each byte of input. That
///   counts garbage, too, so it is far more than the parser holds at any time.
record FuzzTarget(String name, int bytesMax, int allocationFactor, Parser parser) {
  /// Enough to reach all code that an input leads to, at a small part of the cost.
  static final int SMALL_BYTES = 2_000;

  /// Parses an input and checks the result.
  interface Parser {
    /// Returns normally also if the input is rejected in the documented way.
    void parse(byte[] input) throws Exception;
  }

  /// Returns this target with inputs that are expanded only a little.
  FuzzTarget small() {
    return new FuzzTarget(name, SMALL_BYTES, allocationFactor, parser);
  }

  /// Expands an input of the corpus, parses it, and checks what that has cost.
  void run(byte[] input, CostLimit limit) throws Exception {
    limit.check(this, Repetition.expand(input, bytesMax));
  }
}
