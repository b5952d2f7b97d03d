package holdfast.migration;

/// Keeps an import within the heap, so that a huge or hostile export gets an error message instead
/// of an `OutOfMemoryError`. Whatever stays in memory is charged before it is stored, with an
/// estimate that includes its copies in later steps. The rest of the heap holds one JSON record.
final class HeapBudget {
  private static final int RETAINED_PERCENT = 40;

  /// Heap for each byte of a record, whose text may double in size and is copied while it is read.
  private static final int HEAP_BYTES_PER_RECORD_BYTE = 14;

  /// Heap for each token of a record. A token takes up to 100 bytes in a tree.
  private static final int HEAP_BYTES_PER_RECORD_TOKEN = 450;

  private final long heapBytes;
  private long chargedBytes;

  HeapBudget(long heapBytes) {
    this.heapBytes = heapBytes;
  }

  /// Charges objects of `bytes`, and their texts.
  ///
  /// @param what names the objects in the error message, in the plural
  void charge(String what, long bytes, String... texts) throws ImportException {
    chargedBytes += bytes;
    for (String text : texts) {
      chargedBytes += (long) text.length() * (text.chars().allMatch(c -> c <= 0xFF) ? 1 : 2);
    }
    if (chargedBytes > heapBytes / 100 * RETAINED_PERCENT) {
      throw exceeded("the export has too many " + what);
    }
  }

  /// Whether a JSON record of this size can be parsed.
  boolean fitsRecord(long bytes, long tokens) {
    return bytes <= heapBytes / HEAP_BYTES_PER_RECORD_BYTE
        && tokens <= heapBytes / HEAP_BYTES_PER_RECORD_TOKEN;
  }

  /// Returns the error for something that needs a larger heap.
  ImportException exceeded(String problem) {
    return new ImportException(
        "%s for a heap of %d MiB: if you trust the export, repeat the command with HOLDFAST_JAVA_OPTS=-Xmx%dg",
        problem, heapBytes >> 20, 2 * Math.ceilDiv(heapBytes, 1L << 30));
  }
}
