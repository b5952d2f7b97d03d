package holdfast.tools;

import holdfast.cluster.ServerProcesses;
import holdfast.cluster.Writer;
import holdfast.demo.FaultProxy;
import holdfast.protocol.RawClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/// Measures write latency and failover time for three distant servers, and prints a table. Each
/// argument is a round-trip time in milliseconds, with optional packet loss: `40/1` means 40 ms and
/// 1 % loss.
public final class Distances {
  private static final long BYTES_PER_SECOND = 100_000_000 / 8;
  private static final int SERVERS = 3;
  private static final int WRITES = 40;
  private static final int CRASHES = 5;
  private static final int SETTLE_SECONDS = 4;

  private Distances() {}

  public static void main(String[] arguments) throws Exception {
    System.out.println(
        "| round trip | loss | write at the primary | write at a backup | write outage after a"
            + " crash (median, longest) | elections |");
    System.out.println("|---|---|---|---|---|---|");
    for (String argument : arguments) {
      String[] parts = argument.split("/", 2);
      measure(Long.parseLong(parts[0]), parts.length > 1 ? Double.parseDouble(parts[1]) : 0);
    }
  }

  private static void measure(long roundTripMs, double lossPercent) throws Exception {
    try (ServerProcesses servers = ServerProcesses.createWithProxies(SERVERS)) {
      for (int one : servers.all()) {
        FaultProxy.Link up = new FaultProxy.Link(BYTES_PER_SECOND, roundTripMs / 2, lossPercent);
        FaultProxy.Link down = new FaultProxy.Link(BYTES_PER_SECOND, roundTripMs / 2, lossPercent);
        for (int other : servers.allBut(one)) {
          servers.proxy(one, other).routeOver(up, down);
        }
      }
      servers.startAll();
      int primary = servers.awaitPrimary();
      long term = servers.term(primary);
      double near = write(servers.clientPort(primary), "near");
      double far = write(servers.clientPort(primary % SERVERS + 1), "far");
      List<Double> outages = new ArrayList<>();
      for (int crash = 0; crash < CRASHES; crash++) {
        TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
        outages.add(outage(servers, servers.awaitPrimary()));
      }
      Collections.sort(outages);
      long terms = servers.term(servers.awaitPrimary()) - term;
      System.out.printf(
          Locale.ROOT,
          "| %d ms | %.0f %% | %.0f ms | %.0f ms | %.1f s, %.1f s | %d terms for %d crashes |%n",
          roundTripMs,
          lossPercent,
          near,
          far,
          outages.get(CRASHES / 2) / 1_000,
          outages.getLast() / 1_000,
          terms,
          CRASHES);
      servers.passed();
    }
  }

  /// Sends messages one at a time through the server at `port`, and returns their median latency in
  /// ms.
  private static double write(int port, String name) throws IOException {
    try (RawClient client = RawClient.connect(port)) {
      String credentials = "{'username':'%s','password':'%s'}".formatted(name, Writer.PASSWORD);
      client.ok("REGISTER", credentials);
      client.ok("LOGIN", credentials);
      List<Double> took = new ArrayList<>();
      for (int i = 0; i < WRITES; i++) {
        long startNanos = System.nanoTime();
        client.ok("SEND", "{'to':'@%s','text':'hello'}".formatted(name));
        took.add(millisSince(startNanos));
      }
      Collections.sort(took);
      return took.get(WRITES / 2);
    }
  }

  /// Kills the primary. Returns how many ms a client of another server waits for its next write.
  private static double outage(ServerProcesses servers, int primary) throws Exception {
    try (RawClient client = RawClient.connect(servers.clientPort(primary % SERVERS + 1))) {
      client.ok("LOGIN", "{'username':'near','password':'%s'}".formatted(Writer.PASSWORD));
      client.ok("SEND", "{'to':'@near','text':'before'}");
      servers.kill(primary);
      long startNanos = System.nanoTime();
      while (!client
          .ask("SEND", "{'to':'@near','text':'after'}", "'request_id':'after " + startNanos + "'")
          .path("type")
          .asString()
          .equals("OK")) {
        // Retry as a client would. NO_PRIMARY arrives after 3 s.
      }
      double took = millisSince(startNanos);
      servers.start(primary);
      return took;
    }
  }

  private static double millisSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e6;
  }
}
