package holdfast.wire.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.wire.FrameException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

public class HandshakeCodecTest {
  private static final PeerIdentity IDENTITY = ofVersion110(Optional.of("cl"));

  private static PeerIdentity ofVersion110(Optional<String> clusterId) {
    return new PeerIdentity(
        clusterId,
        "key",
        "boot",
        new HandshakeFrame.Versions(1, 2),
        1,
        Optional.empty(),
        DirectoryContent.EMPTY,
        Optional.empty());
  }

  public static List<HandshakeFrame> frames() {
    return List.of(
        new HandshakeFrame.Hello("00ff", "home é", HandshakeCodec.PROTOCOL),
        new HandshakeFrame.Welcome("00ff", "ab12"),
        new HandshakeFrame.Proof("abcd", Optional.empty()),
        new HandshakeFrame.Proof("abcd", Optional.of("ef01")),
        new HandshakeFrame.Identity(IDENTITY),
        new HandshakeFrame.Rejected(
            "OTHER_CLUSTER",
            "why, in a sentence",
            Optional.of(
                new PeerIdentity(
                    Optional.of("restored"),
                    "key",
                    "boot",
                    new HandshakeFrame.Versions(4, 5),
                    new DirectoryContent(41, 12, Optional.empty(), false, List.of("c2", "c1"))))),
        new HandshakeFrame.Identity(ofVersion110(Optional.empty())),
        new HandshakeFrame.Rejected("OTHER_KEY", "why, in a sentence", Optional.empty()),
        new HandshakeFrame.Join(IDENTITY, "2001:db8::6", 8096, 8086),
        new HandshakeFrame.Joined(
            "c1",
            List.of(
                new Member(new ServerId(1), "a", 1, 2, true, Optional.of("key")),
                new Member(new ServerId(6), "b", 3, 4, false, Optional.empty()))),
        new HandshakeFrame.JoinRejected("REFUSED", "why, in a sentence"),
        new HandshakeFrame.Rejected("OTHER_KEY", "why, in a sentence", Optional.of(IDENTITY)),
        new HandshakeFrame.Identity(
            new PeerIdentity(
                Optional.empty(),
                "key",
                "boot",
                new HandshakeFrame.Versions(1, 2),
                1,
                Optional.empty(),
                new DirectoryContent(41, 12, Optional.of("older data in data/server-2.old-1")),
                Optional.empty())),
        new HandshakeFrame.Identity(
            new PeerIdentity(
                Optional.of("cl"),
                "key",
                "boot",
                new HandshakeFrame.Versions(1, 2),
                2,
                Optional.empty(),
                DirectoryContent.EMPTY,
                Optional.empty())),
        new HandshakeFrame.Identity(
            new PeerIdentity(
                Optional.of("cl"),
                "key",
                "boot",
                new HandshakeFrame.Versions(1, 2),
                2,
                Optional.of(new PeerIdentity.Address("10.0.0.3", 8091, 8081)),
                DirectoryContent.EMPTY,
                Optional.empty())),
        new HandshakeFrame.Identity(
            IDENTITY.withSeen(Optional.of(new SeenPosition(new ServerId(2), 6, 41)))));
  }

  @ParameterizedTest
  @MethodSource("frames")
  void everyFrameSurvivesARoundTrip(HandshakeFrame frame) throws FrameException {
    byte[] line = HandshakeCodec.encode(7, frame);
    assertEquals(
        new HandshakeCodec.Received(7, frame),
        HandshakeCodec.decode(Arrays.copyOf(line, line.length - 1)));
  }

  @Test
  void versionRangesOverlapIfTheyShareAVersion() {
    HandshakeFrame.Versions oneToTwo = new HandshakeFrame.Versions(1, 2);
    assertTrue(oneToTwo.overlaps(new HandshakeFrame.Versions(2, 3)));
    assertTrue(new HandshakeFrame.Versions(2, 3).overlaps(oneToTwo));
    assertFalse(oneToTwo.overlaps(new HandshakeFrame.Versions(3, 3)));
    assertFalse(new HandshakeFrame.Versions(3, 3).overlaps(oneToTwo));
  }
}
