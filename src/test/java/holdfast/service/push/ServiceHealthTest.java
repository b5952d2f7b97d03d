package holdfast.service.push;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ServiceHealthTest {
  private static final URI APPLE = URI.create("https://chosen-by-a-user.push.apple.com/device");
  private static final URI GOOGLE = URI.create("https://fcm.googleapis.com/device");
  private static final WebPush.Response FORBIDDEN =
      new WebPush.Response(403, Optional.empty(), "BadJwtToken");

  private final ServiceHealth health = new ServiceHealth();

  @Test
  void oneServiceDoesNotHideThatAnotherRejectsEverything() {
    for (int i = 0; i < 3; i++) {
      assertEquals(Optional.empty(), health.warning(0));
      health.onRejected(APPLE, FORBIDDEN, true, 0);
      health.onAccepted(GOOGLE);
    }
    assertMentions(health.warning(0), "*.push.apple.com", "403");
    assertFalse(health.warning(0).orElseThrow().contains("chosen"));
    assertEquals(Optional.empty(), health.warning(Duration.ofHours(1).toMillis()));
    health.onAccepted(APPLE);
    assertEquals(Optional.empty(), health.warning(0));
  }

  @Test
  void unreachableServiceIsReportedOnlyOnceANotificationIsLost() {
    for (int i = 0; i < 3; i++) {
      health.onUnreachable(GOOGLE, "cannot connect", false, 0);
    }
    assertEquals(Optional.empty(), health.warning(0));
    health.onUnreachable(GOOGLE, "cannot connect", true, 0);
    assertMentions(health.warning(0), "fcm.googleapis.com", "https_proxy");
  }
}
