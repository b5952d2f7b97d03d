package holdfast.cluster;

import holdfast.tools.Fuzzer;
import holdfast.util.Cases;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the port fuzzer of `test-scripts/fuzz.sh` for a few seconds.
@Tag("slow")
final class FuzzIT {
  private static final long SECONDS = 6;

  @Test
  void noInputMakesAServerFail(@TempDir Path directory) throws Exception {
    Fuzzer.run(directory, Cases.seed(), SECONDS);
  }
}
