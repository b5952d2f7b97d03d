package holdfast.protocol;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/// Allocates ports for test servers, below the ephemeral port range. Each test JVM reserves its own
/// blocks of ports, because several JVMs run concurrently and a stopped server releases its port. A
/// JVM reserves a block by listening on the block's first port.
public final class FreePorts {
  private static final int FIRST = 10_000;
  private static final int BLOCK_PORTS = 400;
  private static final int BLOCKS = 50;

  /// The end of each block is reserved for web ports, which are 100 above the client ports.
  private static final int USABLE_PORTS = BLOCK_PORTS - 101;

  /// Enough blocks for a whole run. A port that is allocated twice may belong to a stopped server
  /// of another test.
  private static final int OWNED_BLOCKS_MAX = 6;

  private static final List<ServerSocket> owned = new ArrayList<>();

  /// The number of ports allocated so far. Allocation is round-robin, so a port is reused as late
  /// as possible.
  private static int allocated;

  private FreePorts() {}

  private static int nextPort() {
    int block = allocated / USABLE_PORTS % OWNED_BLOCKS_MAX;
    if (block == owned.size()) {
      owned.add(ownBlock());
    }
    return owned.get(block).getLocalPort() + 1 + allocated++ % USABLE_PORTS;
  }

  private static ServerSocket ownBlock() {
    for (int block = 0; block < BLOCKS; block++) {
      try {
        return listen(FIRST + block * BLOCK_PORTS);
      } catch (IOException e) {
        // Taken: try the next one.
      }
    }
    throw new IllegalStateException("no block of ports is free");
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }

  /// Returns `count` unused ports.
  public static synchronized List<Integer> take(int count) {
    List<Integer> ports = new ArrayList<>();
    for (int tried = 0; ports.size() < count; tried++) {
      if (tried == USABLE_PORTS) {
        throw new IllegalStateException("fewer than " + count + " ports are free");
      }
      try (ServerSocket free = listen(nextPort())) {
        ports.add(free.getLocalPort());
      } catch (IOException e) {
        // Taken: try the next one.
      }
    }
    return List.copyOf(ports);
  }
}
