package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.TestPayloads;
import holdfast.client.FakeCluster;
import holdfast.client.FakeServer;
import holdfast.console.RunningConsole.Mode;
import holdfast.protocol.TestServers;
import holdfast.util.Facts;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

final class ListingTest {
  private static OkPayload.Users page(ClientRequest.Users request) {
    List<OkPayload.User> rest =
        IntStream.range(1_000, 1_450)
            .mapToObj(i -> TestPayloads.user(i < 1_449 ? "user" + i : "zora", true, 0, false))
            .filter(user -> user.username().compareTo(request.after().orElse("")) > 0)
            .toList();
    return new OkPayload.Users(
        rest.stream().limit(request.limit()).toList(), rest.size() > request.limit());
  }

  @Test
  void historyEndsWithOneLineWhereRetentionHasDeletedIt() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      var kept =
          new OkPayload.HistoryMessage(
              41,
              "bob",
              "kept",
              FakeCluster.NOON,
              Optional.empty(),
              Map.of(),
              Optional.empty(),
              false);
      server.script((peer, request) -> {
        if (request instanceof ClientRequest.History asked) {
          boolean isNewest = asked.before().isEmpty();
          var messages = Stream.of(kept).filter(_ -> isNewest).toList();
          peer.ok(request, new OkPayload.History(messages, isNewest, Optional.empty(), 40));
        }
        return request instanceof ClientRequest.History;
      });
      try (var console = new RunningConsole(server.address().port(), "alice")) {
        console.type("/room #plans");
        assertFalse(console.await("kept").contains("deleted"));
        console.type("/more");
        assertFalse(console.await("were deleted").contains("No earlier"));
      }
    }
  }

  @Test
  void theOnlyOwnerOfALargeRoomIsAskedBeforeLeaving() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      server.script((peer, request) -> {
        if (request instanceof ClientRequest.Members asked) {
          boolean isFirst = asked.after().isEmpty();
          var member =
              new OkPayload.MemberInfo(
                  isFirst ? "aaron" : "alice", isFirst ? "member" : "owner", true, false);
          peer.ok(request, new OkPayload.Members(List.of(member), isFirst, Optional.empty()));
        }
        return request instanceof ClientRequest.Members;
      });
      try (var console = new RunningConsole(server.address().port(), "alice")) {
        console.type("/leave #team");
        Facts.assertMentions(console.await("to confirm"), "only owner of #team");
        assertEquals(List.of(), server.all(ClientRequest.LeaveRoom.class));
      }
    }
  }

  @Test
  void listsAndCompletionReachBeyondTheFirstPage() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      server.script((peer, request) -> {
        if (request instanceof ClientRequest.Users users) {
          peer.ok(request, page(users));
        }
        return request instanceof ClientRequest.Users;
      });
      try (var console = new RunningConsole(server.address().port(), "alice", Mode.TERMINAL)) {
        while (page(server.next(ClientRequest.Users.class)).more()) {
          // The console loads every page at its start.
        }
        console.type("/users");
        console.await("@zora");
        console.type("#team hi @zo\t");
        Awaitility.await().until(world::texts, List.of("hi @zora")::equals);
      }
    }
  }
}
