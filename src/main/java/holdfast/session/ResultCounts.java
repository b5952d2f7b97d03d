package holdfast.session;

import holdfast.api.ErrorCode;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/// Counts results: OK, and each error code. Thread-safe.
public final class ResultCounts {
  private static final String OK = "OK";

  private final LongAdder done = new LongAdder();
  private final Map<ErrorCode, LongAdder> refused = new EnumMap<>(ErrorCode.class);

  public ResultCounts() {
    for (ErrorCode code : ErrorCode.values()) {
      refused.put(code, new LongAdder());
    }
  }

  public void ok() {
    done.increment();
  }

  public void error(ErrorCode code) {
    refused.get(code).increment();
  }

  /// Returns the count of each result, including those that are zero.
  public Map<String, Long> totals() {
    Map<String, Long> totals = new LinkedHashMap<>();
    totals.put(OK, done.sum());
    refused.forEach((code, count) -> totals.put(code.name(), count.sum()));
    return totals;
  }
}
