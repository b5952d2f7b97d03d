package holdfast.node.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class WarningTest {
  private static Warning from(int peer, String line) {
    return Warning.fromPeer(new ServerId(peer), line);
  }

  @Test
  void aWarningOfSeveralServersIsOneLineThatNamesThem() {
    List<Warning> warnings =
        List.of(
            from(2, "server 2: a; b"),
            from(2, "slow"),
            from(3, "server 3: a; b"),
            from(3, "slow"),
            from(3, "server 3: c (also on 443)"),
            new Warning(Optional.empty(), "a; b"));
    assertEquals(
        Optional.of("a; b (also on server 2, server 3)\nslow\nserver 3: c (also on 443)"),
        Warning.join(warnings));
    assertEquals(Optional.empty(), Warning.join(List.of()));
  }
}
