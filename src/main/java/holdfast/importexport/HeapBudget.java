package holdfast.importexport;

/// Keeps an import within the heap, so that a huge or hostile export causes an error message
/// instead of an `OutOfMemoryError`. Before callers keep an object in memory, they charge its size
/// to the budget, including any copies that later steps will make. The budget is only part of the
/// heap; the rest is reserved for parsing one JSON record.
final class HeapBudget {
  private static final int RETAINED_PERCENT = 40;

  /// The heap to allow for each byte of a JSON record. Decoding the text may double its size, and
  /// the parser copies it several times.
  private static final int HEAP_BYTES_PER_RECORD_BYTE = 14;

  /// The size of the whole heap is divided by this value to get the maximum number of tokens in a
  /// JSON record. A parsed token takes at most 100 bytes. This value is larger because a record may
  /// use only part of the heap.
  private static final int HEAP_BYTES_PER_RECORD_TOKEN = 450;

  private final long heapBytes;
  private long chargedBytes;

  HeapBudget(long heapBytes) {
    this.heapBytes = heapBytes;
  }

  /// Charges `bytes` plus the size of `texts` to the budget.
  ///
  /// @param what a plural noun for the objects, used in the error message
  void charge(String what, long bytes, String... texts) throws ImportException {
    chargedBytes += bytes;
    for (String text : texts) {
      chargedBytes += (long) text.length() * (text.chars().allMatch(c -> c <= 0xFF) ? 1 : 2);
    }
    if (chargedBytes > heapBytes / 100 * RETAINED_PERCENT) {
      throw exceeded("the export has too many " + what);
    }
  }

  /// Returns true if a JSON record of this size can be parsed.
  boolean fitsRecord(long bytes, long tokens) {
    return bytes <= heapBytes / HEAP_BYTES_PER_RECORD_BYTE
        && tokens <= heapBytes / HEAP_BYTES_PER_RECORD_TOKEN;
  }

  /// Returns an exception that reports `problem`, and tells the operator how to increase the heap.
  ImportException exceeded(String problem) {
    return new ImportException(
        "%s to fit in the Java heap of %d MiB; if you trust the export, run the command again with HOLDFAST_JAVA_OPTS=-Xmx%dg",
        problem, heapBytes >> 20, 2 * Math.ceilDiv(heapBytes, 1L << 30));
  }
}
