package holdfast.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

final class FileDescriptorLimitTest {
  private static final int WANTED = 999_999_999;
  private static final String OTHER =
      "Max processes             62799                62799  processes ";

  @Test
  void softLimitIsTheFirstOfTwoColumns() {
    assertEquals(
        OptionalInt.of(1024),
        FileDescriptorLimit.softLimit(
            List.of(
                OTHER,
                "Max open files            1024                 524288               files     ")));
  }

  @Test
  void unlimitedIsParsedAsNoLimit() {
    assertEquals(
        OptionalInt.empty(),
        FileDescriptorLimit.softLimit(
            List.of(
                OTHER,
                "Max open files            unlimited            unlimited            files     ")));
    assertEquals(OptionalInt.empty(), FileDescriptorLimit.softLimit(List.of()));
  }

  @Test
  void clientsGetAllButTheReserveAndAtLeastHalf() {
    assertEquals(1024 - FileDescriptorLimit.RESERVED, FileDescriptorLimit.availableToClients(1024));
    assertEquals(
        524_288 - FileDescriptorLimit.RESERVED, FileDescriptorLimit.availableToClients(524_288));
    assertEquals(75, FileDescriptorLimit.availableToClients(150));
  }

  @Test
  void connectionsAreLimitedByTheSettingAndTheSystem() {
    assertEquals(1, FileDescriptorLimit.connectionsMax(1));
    assumeTrue(Files.isReadable(Path.of("/proc/self/limits")));
    long limit =
        ManagementFactory.getPlatformMXBean(UnixOperatingSystemMXBean.class)
            .getMaxFileDescriptorCount();
    assumeTrue(limit <= WANTED);
    assertEquals(
        FileDescriptorLimit.availableToClients(Math.toIntExact(limit)),
        FileDescriptorLimit.connectionsMax(WANTED));
  }
}
