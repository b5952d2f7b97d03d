package holdfast.tidy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.Promtool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests the alert rules in docs/deploy.
final class AlertsTest {
  private static final String RULES = "docs/deploy/alerts.yml";
  private static final Pattern RUNBOOK = Pattern.compile("runbook: ([^#\\s]+)#(\\S+)");

  @Tag("slow")
  @Test
  void rulesFireWhenTheyShould() throws Exception {
    Promtool.run("", "check", "rules", RULES);
    Promtool.run("", "test", "rules", "src/test/resources/holdfast/alerts-test.yml");
  }

  @Test
  void runbooksExist() throws IOException {
    Matcher runbook = RUNBOOK.matcher(Files.readString(Path.of(RULES)));
    int count = 0;
    while (runbook.find()) {
      Document document = Document.of(Path.of(runbook.group(1)));
      assertTrue(document.anchors().contains(runbook.group(2)), runbook.group());
      count++;
    }
    assertEquals(Files.readString(Path.of(RULES)).split("- alert: ", -1).length - 1, count);
  }
}
