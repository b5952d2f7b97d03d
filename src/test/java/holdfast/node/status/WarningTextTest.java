package holdfast.node.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.util.Facts;
import java.util.List;
import org.junit.jupiter.api.Test;

final class WarningTextTest {
  @Test
  void aWarningOfSeveralServersIsOneLineThatNamesThem() {
    List<String> lines =
        WarningText.of(List.of("server 2: a; b", "slow", "server 3: a; b", "slow", "a; b"))
            .orElseThrow()
            .lines()
            .toList();
    assertEquals(List.of("a; b", "slow"), lines.stream().map(WarningText::body).toList());
    Facts.assertMentions(lines.getFirst(), "server 2", "server 3");
  }
}
