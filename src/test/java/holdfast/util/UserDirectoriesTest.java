package holdfast.util;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("changes user.home")
final class UserDirectoriesTest {
  @Test
  void noDirectoryDependsOnTheWorkingDirectory() {
    String home = System.setProperty("user.home", "?");
    try {
      assertTrue(UserDirectories.config(Map.of()).isAbsolute());
      assertTrue(UserDirectories.state(Map.of("XDG_STATE_HOME", "state")).isAbsolute());
      assertEquals(
          Path.of("/etc/holdfast"), UserDirectories.config(Map.of("XDG_CONFIG_HOME", "/etc")));
    } finally {
      System.setProperty("user.home", home);
    }
  }
}
