package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.demo.FaultProxy;
import holdfast.protocol.RawClient;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests real servers at three sites, with 10 Mbit/s links and a round-trip time of 80 ms.
@Tag("nightly")
final class SlowLinksIT {
  private static final long BYTES_PER_SECOND = 10_000_000 / 8;
  private static final long ONE_WAY_MS = 40;
  private static final int MESSAGES = 600;
  private static final int IN_FLIGHT = 256;
  private static final int CHARACTERS = 8_000;

  private static void throttleLinks(ServerProcesses servers) {
    for (int one : servers.all()) {
      FaultProxy.Link up = new FaultProxy.Link(BYTES_PER_SECOND, ONE_WAY_MS, 0);
      FaultProxy.Link down = new FaultProxy.Link(BYTES_PER_SECOND, ONE_WAY_MS, 0);
      servers.allBut(one).forEach(other -> servers.proxy(one, other).routeOver(up, down));
    }
  }

  @Test
  void longMessagesOnSlowLinksCauseNoElection() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.createWithProxies(
            3,
            ServerProcesses.LONG_ELECTION_TIMEOUT,
            ServerProcesses.FAST_WRITES,
            "request.timeout=30s")) {
      throttleLinks(servers);
      servers.startAll();
      int primary = servers.awaitPrimary();
      long term = servers.term(primary);
      try (RawClient client = RawClient.connect(servers.clientPort(primary % 3 + 1))) {
        client.ok("REGISTER", "{'username':'anna','password':'%s'}".formatted(Writer.PASSWORD));
        client.ok("LOGIN", "{'username':'anna','password':'%s'}".formatted(Writer.PASSWORD));
        client.ok("CREATE_ROOM", "{'room':'#long'}");
        String text = "x".repeat(CHARACTERS);
        Queue<String> inFlight = new ArrayDeque<>();
        for (int i = 0; i < MESSAGES; i++) {
          if (inFlight.size() == IN_FLIGHT) {
            RawClient.okPayload(client.reply(inFlight.remove()));
          }
          inFlight.add(
              client.send(
                  "SEND",
                  "{'to':'#long','text':'%s'}".formatted(text),
                  "'request_id':'t" + i + "'"));
        }
        long seq = 0;
        while (!inFlight.isEmpty()) {
          seq = RawClient.okPayload(client.reply(inFlight.remove())).path("seq").asLong();
        }
        assertEquals(MESSAGES, seq);
      }
      assertEquals(term, servers.term(servers.awaitPrimary()));
      servers.passed();
    }
  }
}
