package holdfast.node.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.api.ConditionCode;
import holdfast.api.StatusCondition;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.PeerFrame;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class WarningTest {
  private static Warning from(int peer, String line) {
    return Warning.fromPeer(
            new ServerId(peer),
            new PeerFrame.Warnings(
                1,
                List.of(line),
                List.of(StatusCondition.of(ConditionCode.CLOCK_OFF, new ServerId(peer), line))))
        .getFirst();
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
            Warning.own(new Condition.ExternalProblem(new ServerId(1), "a; b")));
    assertEquals(
        Optional.of("a; b (also on server 2, server 3)\nslow\nserver 3: c (also on 443)"),
        Warning.join(warnings));
    assertEquals(Optional.empty(), Warning.join(List.of()));
  }

  @Test
  void aWarningWithoutItsCodeIsIgnored() {
    assertEquals(
        List.of(),
        Warning.fromPeer(new ServerId(2), new PeerFrame.Warnings(1, List.of("slow"), List.of())));
  }

  @Test
  void aWarningKeepsTheServerThatItConcerns() {
    Condition clock = new Condition.ClockOff(new ServerId(3), 60_000);
    assertEquals(
        new StatusCondition("CLOCK_OFF", "warning", "3", clock.text()),
        Warning.fromPeer(new ServerId(2), Warning.frame(1, List.of(clock))).getFirst().condition());
  }
}
