package holdfast.cluster;

import static holdfast.protocol.RawClient.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.RawClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/// Checks a room's messages on all servers against the acknowledged writes. No message may be lost,
/// duplicated or reordered, and all servers must agree.
public final class Histories {
  private static final int PAGE = 200;

  private Histories() {}

  /// A message as reported by a server.
  record Message(long seq, String sender, String text, long time) {}

  /// Returns all messages of the room, read from server `number` with linearizable reads.
  public static List<Message> read(
      ServerProcesses servers, int number, String username, String room)
      throws InterruptedException {
    List<Message> all = new ArrayList<>();
    ServerProcesses.await(
        "the history of " + room + " on server " + number + " in " + servers.workDirectory(),
        () -> {
          all.clear();
          try (RawClient client = RawClient.connect(servers.clientPort(number))) {
            client.ok(
                "LOGIN",
                json("{'username':'%s','password':'%s'}".formatted(username, Writer.PASSWORD)));
            boolean more = true;
            while (more) {
              JsonNode reply =
                  client.ask(
                      "HISTORY",
                      "{'conversation':'%s','after':%d,'limit':%d}"
                          .formatted(room, all.size(), PAGE),
                      "'read':'linearizable'");
              if (reply.path("payload").path("retry").asBoolean()) {
                return false;
              }
              JsonNode page = RawClient.okPayload(reply);
              page.path("messages").forEach(message -> all.add(toMessage(message)));
              more = page.path("more").asBoolean();
            }
            return true;
          } catch (AssertionError e) {
            throw new IOException("not yet", e);
          }
        });
    return all;
  }

  private static Message toMessage(JsonNode message) {
    return new Message(
        message.path("seq").asLong(),
        message.path("sender").asString(),
        message.path("text").asString(),
        message.path("time").asLong());
  }

  /// Fails unless each server in `among` has every acknowledged message exactly once, with its
  /// acknowledged `seq`.
  public static void check(
      ServerProcesses servers, List<Integer> among, Collection<Writer> writers, String room)
      throws InterruptedException, IOException {
    String reader = writers.iterator().next().name();
    List<Message> first = read(servers, among.getFirst(), reader, room);
    checkOrder(first);
    checkAcknowledged(first, writers);
    for (int number : among.subList(1, among.size())) {
      List<Message> other = read(servers, number, reader, room);
      assertEquals(first, other, "servers " + among.getFirst() + " and " + number + " differ");
    }
  }

  /// Like `check`, but after a split in which both sides accepted writes. The messages of one side
  /// may have a new `seq`.
  static void checkAfterSplit(
      ServerProcesses servers, List<Integer> among, Collection<Writer> writers, String room)
      throws InterruptedException, IOException {
    String reader = writers.iterator().next().name();
    List<Message> first = read(servers, among.getFirst(), reader, room);
    Set<String> texts = new HashSet<>();
    for (Message entry : first) {
      assertTrue(texts.add(entry.text()), () -> "duplicate: " + entry);
    }
    for (Writer writer : writers) {
      for (Writer.Acknowledged acknowledged : writer.acknowledged()) {
        assertTrue(texts.contains(acknowledged.text()), () -> "lost: " + acknowledged);
      }
    }
    for (int number : among.subList(1, among.size())) {
      List<Message> other = read(servers, number, reader, room);
      assertEquals(first, other, "servers " + among.getFirst() + " and " + number + " differ");
    }
  }

  private static void checkOrder(List<Message> all) {
    Map<String, Integer> last = new HashMap<>();
    long time = 0;
    for (int i = 0; i < all.size(); i++) {
      Message entry = all.get(i);
      assertEquals(i + 1, entry.seq(), "a gap: " + entry);
      assertTrue(entry.time() >= time, () -> "time went backwards: " + entry);
      time = entry.time();
      int number = Integer.parseInt(entry.text().substring(entry.text().indexOf(' ') + 1));
      // Each writer sends one message at a time and retries it until it is acknowledged, so the
      // numbers in its texts have no gaps either.
      int before = last.getOrDefault(entry.sender(), 0);
      assertEquals(before + 1, number, "lost, duplicated or reordered: " + entry);
      last.put(entry.sender(), number);
    }
  }

  private static void checkAcknowledged(List<Message> all, Collection<Writer> writers) {
    Map<String, Long> stored = new HashMap<>();
    for (Message entry : all) {
      assertNull(stored.put(entry.text(), entry.seq()), () -> "duplicate: " + entry);
    }
    for (Writer writer : writers) {
      for (Writer.Acknowledged acknowledged : writer.acknowledged()) {
        assertEquals(acknowledged.seq(), stored.get(acknowledged.text()), acknowledged::toString);
      }
    }
  }
}
