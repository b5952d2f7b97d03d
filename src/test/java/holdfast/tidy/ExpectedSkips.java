package holdfast.tidy;

import static org.junit.jupiter.api.Assertions.fail;

import holdfast.util.RootSafe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.opentest4j.TestAbortedException;

/// With `CI=true`, fails a test whose assumption does not hold, unless `expected-skips.txt` lists
/// it. CI would otherwise lose a check without notice.
public final class ExpectedSkips implements AfterEachCallback, AfterAllCallback {
  static final Path LIST = Path.of("src/test/resources/expected-skips.txt");

  private final boolean isCi;
  private final boolean isRoot;
  private final List<String> entries;

  public ExpectedSkips() throws IOException {
    this("true".equals(System.getenv("CI")), RootSafe.isRoot(), Files.readAllLines(LIST));
  }

  ExpectedSkips(boolean isCi, boolean isRoot, List<String> entries) {
    this.isCi = isCi;
    this.isRoot = isRoot;
    this.entries = entries;
  }

  @Override
  public void afterEach(ExtensionContext context) {
    check(context);
  }

  /// Covers assumptions in `@BeforeAll` methods.
  @Override
  public void afterAll(ExtensionContext context) {
    check(context);
  }

  private void check(ExtensionContext context) {
    if (isCi && context.getExecutionException().orElse(null) instanceof TestAbortedException skip) {
      String type = context.getRequiredTestClass().getSimpleName();
      String test =
          context.getTestMethod().map(method -> type + "." + method.getName()).orElse(type);
      if (!isExpected(type) && !isExpected(test)) {
        fail(
            "%s was skipped with CI=true, but %s does not expect that: %s"
                .formatted(test, LIST, skip.getMessage()));
      }
    }
  }

  private boolean isExpected(String name) {
    return entries.contains(name) || (!isRoot && entries.contains(name + " unless root"));
  }
}
