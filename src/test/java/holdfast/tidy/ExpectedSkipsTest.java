package holdfast.tidy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

final class ExpectedSkipsTest {
  private static final List<String> ENTRIES =
      List.of("Sample.listed", "Sample.needsRoot unless root");

  /// Tests that skip. Only `failures` runs them, because JUnit ignores static nested classes.
  static final class Sample {
    @RegisterExtension static ExpectedSkips skips;

    @Test
    void listed() {
      abort();
    }

    @Test
    void needsRoot() {
      abort();
    }

    @Test
    void unlisted() {
      abort();
    }
  }

  static final class SkippedClass {
    @RegisterExtension static ExpectedSkips skips;

    @BeforeAll
    static void skip() {
      abort();
    }

    @Test
    void neverRuns() {
      fail("the class was skipped");
    }
  }

  @Test
  void unlistedSkipFailsInCi() {
    assertEquals(
        Set.of("unlisted()", "ExpectedSkipsTest$SkippedClass"),
        failures(new ExpectedSkips(true, false, ENTRIES)));
  }

  @Test
  void testThatNeedsRootMustRunAsRoot() {
    assertTrue(failures(new ExpectedSkips(true, true, ENTRIES)).contains("needsRoot()"));
  }

  @Test
  void entryOfAClassCoversItsTests() {
    assertEquals(
        Set.of(), failures(new ExpectedSkips(true, true, List.of("Sample", "SkippedClass"))));
  }

  @Test
  void everySkipIsAllowedOutsideCi() {
    assertEquals(Set.of(), failures(new ExpectedSkips(false, true, List.of())));
  }

  @Test
  void extensionAppliesToAllTests() {
    assertTrue(
        ServiceLoader.load(Extension.class).stream()
            .anyMatch(one -> one.type() == ExpectedSkips.class));
  }

  @Test
  void everyEntryNamesATest() throws IOException {
    List<Path> sources;
    try (Stream<Path> files = Files.walk(Path.of("src"))) {
      sources = files.toList();
    }
    List<String> stale = new ArrayList<>();
    for (String entry : Files.readAllLines(ExpectedSkips.LIST)) {
      if (!entry.isEmpty() && !entry.startsWith("#")) {
        String[] name = entry.replace(" unless root", "").split("\\.", -1);
        Path source =
            sources.stream()
                .filter(file -> file.endsWith(name[0] + ".java"))
                .findAny()
                .orElse(null);
        if (source == null
            || (name.length > 1 && !Files.readString(source).contains(" " + name[1] + "("))) {
          stale.add(entry);
        }
      }
    }
    assertEquals(List.of(), stale, "remove these from " + ExpectedSkips.LIST);
  }

  /// Runs the samples with `skips`, and returns the names of those that fail.
  private static Set<String> failures(ExpectedSkips skips) {
    Sample.skips = skips;
    SkippedClass.skips = skips;
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create(
            LauncherConfig.builder().enableTestExecutionListenerAutoRegistration(false).build())
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(selectClass(Sample.class), selectClass(SkippedClass.class))
                .enableImplicitConfigurationParameters(false)
                .build(),
            listener);
    return listener.getSummary().getFailures().stream()
        .map(failure -> failure.getTestIdentifier().getDisplayName())
        .collect(Collectors.toSet());
  }
}
