package holdfast.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.cluster.LaunchedServer;
import holdfast.protocol.RawClient;
import holdfast.transport.tls.SecuredSocket;
import holdfast.transport.tls.ServerTrust;
import holdfast.wire.HostileFrames;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// Sends random, mutated and truncated frames to a server's client and peer ports, with and without
/// TLS, and with random delays. The server must not log an exception or leak memory.
public final class Fuzzer {
  private static final int CONNECTIONS = 24;
  private static final int FRAMES_MAX = 60;
  private static final int PAUSE_MS_MAX = 20;
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /// Allowed heap growth after the first third of the run, for caches and new accounts.
  private static final long GROWTH_BYTES_MAX = 16 << 20;

  private static final Pattern EXCEPTION =
      Pattern.compile("(?m)^(\\tat |.* ERROR ).*$|^\\S*(Exception|Error)\\b.*$");

  private final LaunchedServer server;
  private final HostileFrames clients = HostileFrames.ofClients();
  private final HostileFrames peers = HostileFrames.ofPeers();
  private final ServerTrust trust = LaunchedServer.trust();

  private Fuzzer(LaunchedServer server) {
    this.server = server;
  }

  /// Arguments: the duration in seconds, and optionally a seed to reproduce a run.
  public static void main(String[] args) throws Exception {
    long seed = args.length > 1 ? Long.parseLong(args[1]) : System.nanoTime();
    run(Files.createTempDirectory("holdfast-fuzz-"), seed, Long.parseLong(args[0]));
  }

  /// Starts a server and fuzzes it.
  public static void run(Path directory, long seed, long seconds) throws Exception {
    System.out.printf("fuzzing for %d s with seed %d; log in %s%n", seconds, seed, directory);
    try (LaunchedServer server = new LaunchedServer(directory)) {
      Fuzzer fuzzer = new Fuzzer(server);
      fuzzer.fuzz(seed, seconds / 3 + 1);
      long before = server.heapBytes();
      fuzzer.fuzz(seed + 1, seconds - seconds / 3);
      assertTrue(server.isAlive(), "the server exited");
      long after = server.heapBytes();
      System.out.printf("memory in use: %d KiB, then %d KiB%n", before >> 10, after >> 10);
      assertTrue(after < before + GROWTH_BYTES_MAX, "the heap keeps growing");
      String log = server.logText();
      assertFalse(EXCEPTION.matcher(log).find(), log);
      try (RawClient client = server.connect()) {
        client.ok("HELLO", "{}");
      }
    }
  }

  private void fuzz(long seed, long seconds) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < CONNECTIONS; i++) {
      SplittableRandom random = new SplittableRandom(seed * CONNECTIONS + i);
      threads.add(
          Thread.ofVirtual()
              .start(() -> {
                while (System.nanoTime() - end < 0) {
                  connect(random);
                }
              }));
    }
    for (Thread thread : threads) {
      thread.join();
    }
  }

  private void connect(SplittableRandom random) {
    boolean isPeer = random.nextInt(3) == 0;
    boolean isEncrypted = server.encrypts() && random.nextInt(3) == 0;
    try (Socket socket = new Socket()) {
      int port = isPeer ? server.peerPort() : server.clientPort();
      socket.connect(new InetSocketAddress(server.host(), port), (int) TIMEOUT.toMillis());
      SecuredSocket secured =
          isEncrypted ? trust.secure(socket, server.host(), TIMEOUT) : SecuredSocket.plain(socket);
      if (!isPeer && random.nextBoolean()) {
        signIn(secured.out(), random);
      }
      for (int left = random.nextInt(FRAMES_MAX); left > 0; left--) {
        send((isPeer ? peers : clients).next(random), secured.out(), random);
      }
      if (random.nextBoolean()) {
        socket.setSoLinger(true, 0);
      }
    } catch (IOException e) {
      // The server has closed the connection.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Signs in with one of a few accounts, so that requests get past NOT_LOGGED_IN.
  private static void signIn(OutputStream out, SplittableRandom random) throws IOException {
    String account =
        "{\"username\":\"fuzz%d\",\"password\":\"12345678\"}".formatted(random.nextInt(8));
    for (String type : List.of("REGISTER", "LOGIN")) {
      out.write("{\"type\":\"%s\",\"payload\":%s}\n".formatted(type, account).getBytes(UTF_8));
    }
  }

  private static void send(byte[] frame, OutputStream out, SplittableRandom random)
      throws IOException, InterruptedException {
    int cut = random.nextInt(frame.length + 1);
    if (random.nextInt(4) > 0) {
      out.write(frame);
    } else {
      out.write(frame, 0, cut);
      Thread.sleep(random.nextInt(PAUSE_MS_MAX));
      out.write(frame, cut, frame.length - cut);
    }
    if (random.nextInt(4) == 0) {
      out.write('\n');
    }
  }
}
