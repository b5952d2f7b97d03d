package holdfast.session;

import holdfast.api.ErrorCode;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/// Counts results: OK, and each error code. Thread-safe.
public final class ResultCounts {
  private static final String OK = "OK";

  private final LongAdder successes = new LongAdder();
  private final Map<ErrorCode, LongAdder> errors = new EnumMap<>(ErrorCode.class);

  public ResultCounts() {
    for (ErrorCode code : ErrorCode.values()) {
      errors.put(code, new LongAdder());
    }
  }

  public void ok() {
    successes.increment();
  }

  public void error(ErrorCode code) {
    errors.get(code).increment();
  }

  /// Returns the count of each result, including those that are zero.
  public Map<String, Long> totals() {
    Map<String, Long> totals = new LinkedHashMap<>();
    totals.put(OK, successes.sum());
    errors.forEach((code, count) -> totals.put(code.name(), count.sum()));
    return totals;
  }
}
