package holdfast.service.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KnownAddressesTest {
  @TempDir Path directory;
  private Path file;

  @BeforeEach
  void name() {
    file = directory.resolve("known-addresses");
  }

  private KnownAddresses open() {
    return new KnownAddresses(file, () -> "key".getBytes(UTF_8), Runnable::run);
  }

  @Test
  void addressesSurviveRestartAndTornLine() throws Exception {
    KnownAddresses first = open();
    assertFalse(first.contains("alice", "home"));
    first.add("alice", "home");
    Files.writeString(file, "\n0123", StandardOpenOption.APPEND);
    KnownAddresses second = open();
    assertTrue(second.contains("alice", "home"));
    assertFalse(second.contains("bob", "home"));
    second.add("bob", "home");
    KnownAddresses third = open();
    assertTrue(third.contains("alice", "home"));
    assertTrue(third.contains("bob", "home"));
    assertFalse(Files.readString(file).contains("home"));
  }
}
