package holdfast.server.irc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ProfilesTest {
  @Test
  void aProfileCannotControlTheTerminalOfOthers() {
    Profiles.Profile profile =
        new Profiles.Profile("x", "re\u001b]0;pwn\u0007al", Optional.of("gone\u009b2J"));
    assertEquals("re]0;pwnal", profile.realName());
    assertEquals(Optional.of("gone2J"), profile.away());
  }
}
