package holdfast.wire;

import holdfast.replication.log.ServerId;
import holdfast.wire.peer.HandshakeCodec;
import holdfast.wire.peer.HandshakeCodecTest;
import holdfast.wire.peer.PeerCodec;
import holdfast.wire.peer.PeerCodecTest;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Generates random, mutated and truncated frames.
public final class HostileFrames {
  private static final ServerId SELF = new ServerId(2);
  private static final int RANDOM_BYTES_MAX = 5_000;

  private final List<byte[]> valid;

  private HostileFrames(List<byte[]> valid) {
    this.valid = valid;
  }

  public static HostileFrames ofClients() {
    return new HostileFrames(SampleLines.all());
  }

  public static HostileFrames ofPeers() {
    return new HostileFrames(
        Stream.concat(
                HandshakeCodecTest.frames().stream().map(f -> HandshakeCodec.encode(2, f)),
                PeerCodecTest.frames().stream().map(f -> PeerCodec.encode(SELF, f)))
            .toList());
  }

  /// Returns the next frame, which is usually invalid.
  public byte[] next(SplittableRandom random) {
    if (random.nextInt(20) == 0) {
      byte[] bytes = new byte[random.nextInt(RANDOM_BYTES_MAX)];
      random.nextBytes(bytes);
      return bytes;
    }
    byte[] frame = valid.get(random.nextInt(valid.size()));
    return random.nextInt(3) == 0 ? frame : HostileInputTest.mutated(frame, random);
  }

  /// Returns a JSON array of objects whose 924 field names all have the same hash in Jackson's
  /// symbol table: after the first 12 bytes, each has six groups `aaaa` and six groups `bbbb`.
  public static String collidingNames() {
    return IntStream.range(0, 1 << 12)
        .filter(bits -> Integer.bitCount(bits) == 6)
        .mapToObj(bits ->
            Integer.toBinaryString(bits | 1 << 12).replace("0", "aaaa").replace("1", "bbbb"))
        .map("{\"abcdefgh%s\":0}"::formatted)
        .collect(Collectors.joining(",", "[", "]"));
  }
}
