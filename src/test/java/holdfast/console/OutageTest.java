package holdfast.console;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.IndexToken;
import holdfast.api.TestPayloads;
import holdfast.client.Availability;
import holdfast.client.FakeCluster;
import holdfast.client.FakeServer;
import holdfast.protocol.TestServers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What an interactive console says and does while writes fail.
final class OutageTest {
  @Tag("slow")
  @Test
  void messagesOutlastTheTimeoutOfCommandsAndAreSentOnceInOrder() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      try (RunningConsole console =
          new RunningConsole(
              server.address().port(), "alice", RunningConsole.Mode.PLAIN, Duration.ofSeconds(5))) {
        console.type("/room #plans");
        console.await("No messages");
        server.hasPrimary(false);
        console.type("one");
        console.await("majority");
        console.type("/msg bob two", "/msg #plans three", "/mute");
        String shown = console.await("carried out");
        assertMentions(shown, "this change");
        assertFalse(shown.matches("(?si).*(is back|again|not sent|no server).*"), shown);
        server.hasPrimary(true);
        console.await("accept messages again");
        Awaitility.await().until(world::texts, List.of("one", "two", "three")::equals);
        assertEquals(3, server.all(ClientRequest.Send.class).stream().distinct().count());
      }
    }
  }

  @Tag("slow")
  @Test
  void mentionOfAllCanBeDeletedWhileItsRoomIsLookedUp() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      try (RunningConsole console =
          new RunningConsole(server.address().port(), "alice", RunningConsole.Mode.TERMINAL)) {
        console.type("/room #plans");
        console.await("No messages");
        CompletableFuture<Void> lookup = delayRooms(server);
        console.type("@all lunch");
        console.await("Waiting");
        console.type("/delete");
        console.await("to confirm");
        console.type("/yes");
        console.await("Deleted");
        console.type("two");
        lookup.complete(null);
        Awaitility.await().until(world::texts, List.of("two")::equals);
      }
    }
  }

  /// Makes each ROOMS request fail, but only once the returned future is complete.
  private static CompletableFuture<Void> delayRooms(FakeServer server) {
    CompletableFuture<Void> released = new CompletableFuture<>();
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.Rooms) {
        var _ = released.thenRun(() -> peer.fail(request, ErrorCode.BAD_REQUEST));
      }
      return request instanceof ClientRequest.Rooms;
    });
    return released;
  }

  @Tag("slow")
  @Test
  void mentionOfAllIsKeptIfTheUserMovesOnBeforeTheQuestion() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      try (RunningConsole console =
          new RunningConsole(server.address().port(), "alice", RunningConsole.Mode.TERMINAL)) {
        console.type("/room #plans");
        console.await("No messages");
        CompletableFuture<Void> lookup = delayRooms(server);
        console.clear();
        console.type("@all lunch", "@all dinner", "/server");
        console.await("Connected to");
        console.clear();
        lookup.complete(null);
        console.await("#plans: @all dinner");
        console.type("/retry");
        console.await("to confirm");
        console.type("/server");
        console.await("Not done");
        for (int sent : List.of(1, 2)) {
          console.clear();
          console.type("/retry");
          console.await("to confirm");
          console.type("/yes");
          Awaitility.await().until(() -> world.texts().size() == sent);
          console.clear();
          if (sent == 1) {
            // The hint has offered /delete for the other message, so it must ask first.
            console.type("/delete");
            console.await("to confirm");
            console.type("no");
            console.await("Not done");
          }
        }
        assertEquals(List.of("@all lunch", "@all dinner"), world.texts());
      }
    }
  }

  @Tag("slow")
  @Test
  void registerSaysThatThereIsNoPrimary() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      try (RunningConsole console = new RunningConsole(server.address().port(), "")) {
        server.hasPrimary(false);
        console.type("/register dora");
        console.await("No primary");
        server.hasPrimary(true);
        console.await("Welcome, dora");
      }
    }
  }

  @Tag("slow")
  @Test
  void messageDoesNotOvertakeOneWhoseRecipientIsBeingChecked() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      try (RunningConsole console = new RunningConsole(server.address().port(), "alice")) {
        console.type("/query carol");
        console.await("No messages");
        server.script((peer, request) -> {
          peer.fail(request, ErrorCode.BEHIND);
          return true;
        });
        console.type("/msg carol one", "/delete");
        console.await("earlier line");
        console.type("two");
        console.await("servers: two");
        server.hasPrimary(true);
        Awaitility.await().until(world::texts, List.of("one", "two")::equals);
      }
    }
  }

  @Tag("slow")
  @Test
  void newPrimaryThatCommitsNothingGivesNoAllClear() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      try (RunningConsole console = new RunningConsole(server.address().port(), "alice")) {
        console.type("/room #plans");
        console.await("No messages");
        server.hasPrimary(false);
        console.type("one");
        console.await("No primary");
        server.hasPrimaryThatCannotCommit();
        String shown = console.await("can store");
        assertFalse(shown.contains("again"), shown);
      }
    }
  }

  @Tag("slow")
  @Test
  void signingOutSendsNothingThatItReportedAsNotSent() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      try (RunningConsole console = new RunningConsole(server.address().port(), "alice")) {
        console.type("/room #plans");
        console.await("No messages");
        server.script((peer, request) -> {
          peer.fail(request, ErrorCode.BUSY);
          return true;
        });
        server.dropAll();
        console.type("one", "/msg bob two", "/msg #plans three", "/logout");
        assertMentions(
            console.await("to #plans: three"), "sent to #plans: one", "Not sent to @bob: two");
        server.hasPrimary(true);
        console.await("Signed out");
      }
      assertEquals(List.of(), server.all(ClientRequest.Send.class));
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"/msg bob one, false", "/room the plans, true"})
  void onlyALineThatIsNotListedAsUnsentIsCalledNotExecuted(String line, boolean isLost)
      throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      try (RunningConsole console = new RunningConsole(server.address().port(), "alice")) {
        server.script((peer, request) -> {
          peer.fail(request, ErrorCode.BUSY);
          return true;
        });
        server.dropAll();
        console.type(line, "/msg bob two", "/logout");
        assertEquals(isLost, console.await("Not sent to @bob: two").contains("not executed"));
        server.hasPrimary(true);
        console.await("Signed out");
      }
    }
  }

  @Tag("slow")
  @Test
  void newClusterIsSaidToNeedAllServers() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      var hello =
          TestPayloads.hello(
              1, "test", "1", "BACKUP", 0, Optional.empty(), List.of(), false, Optional.empty());
      server.script((peer, request) -> {
        if (request instanceof ClientRequest.Hello) {
          peer.ok(request, hello);
        }
        return request instanceof ClientRequest.Hello;
      });
      try (RunningConsole console = new RunningConsole(server.address().port(), "")) {
        assertFalse(console.await("needs all").contains("majority"));
      }
    }
  }

  @Tag("slow")
  @Test
  void onlyTheLastQueuedMessageIsChangedWithoutAQuestion() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      try (RunningConsole console = new RunningConsole(server.address().port(), "alice")) {
        console.type("/room #plans");
        console.await("No messages");
        server.hasPrimary(false);
        console.type("one", "tow", "/edit two", "three", "/delete");
        assertFalse(console.await("\"three\"").contains("confirm"));
        console.type("four", "/msg #other five", "/delete");
        assertMentions(console.await("to confirm"), "\"four\"");
        console.clear();
        console.type("/yes");
        console.await("Deleted");
        console.type("/edit 2nd");
        assertMentions(console.await("to confirm"), "\"two\"");

        // The target is delivered before the confirmation.
        server.hasPrimary(true);
        Awaitility.await().until(world::texts, List.of("one", "two", "five")::equals);
        world.add("#plans", "bob", "marker", Optional.empty());
        console.await("marker");
        console.type("/yes");
        assertEquals(2, server.next(ClientRequest.Edit.class).seq());
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"/room #plans, 0", "/query carol, 1"})
  void messageWrittenOfflineCarriesAnIndexFromBeforeTheOutageOnlyToARoom(String opening, long index)
      throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      try (RunningConsole console =
          new RunningConsole(server.address().port(), "alice", RunningConsole.Mode.TERMINAL)) {
        console.type(opening);
        console.await("No messages");
        server.script((peer, request) -> {
          peer.fail(request, ErrorCode.BUSY);
          return true;
        });
        server.dropAll();
        console.await("no server");
        console.type("secret");
        console.await("1 unsent");
        world.add("#other", "bob", "later", Optional.empty());
        server.hasPrimary(true);
        assertEquals(
            Optional.of(IndexToken.text(FakeCluster.ID, index)),
            server.next(ClientRequest.Send.class).header().since());
      }
    }
  }

  @Test
  void editsNameTheTextThatTheyReplaceAndAStaleOneIsShown() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      try (RunningConsole console =
          new RunningConsole(server.address().port(), "alice", RunningConsole.Mode.TERMINAL)) {
        console.type("/room #plans");
        console.await("No messages");
        console.type("at five");
        console.await("alice: at five");
        server.script((peer, request) -> {
          boolean isStale =
              request instanceof ClientRequest.Edit edit && edit.text().equals("at seven");
          if (isStale) {
            peer.fail(request, ErrorCode.CONFLICT);
          }
          return isStale;
        });
        // The fake server sends no event for an edit.
        console.type("/edit at six", "/edit at seven");
        console.await("/edit ^1 at seven");
        assertEquals(
            List.of("at five", "at six"),
            server.all(ClientRequest.Edit.class).stream()
                .map(edit -> edit.oldText().orElseThrow())
                .toList());
      }
    }
  }

  @Test
  void queuedReplyStaysInItsThreadWhenItIsEdited() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      try (RunningConsole console = new RunningConsole(server.address().port(), "alice")) {
        console.type("/room #plans");
        console.await("No messages");
        server.script((peer, request) ->
            request instanceof ClientRequest.Send send && send.text().equals("tow"));
        console.type("/unknown", "/reply ^7 tow", "/edit two");
        Awaitility.await().until(world::texts, List.of("two")::equals);
        assertEquals(Optional.of(7L), server.all(ClientRequest.Send.class).getLast().replyTo());
      }
    }
  }

  @Test
  void lineThatPrecedesTheQuestionConfirmsNothing() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      world.add("#plans", "bob", "marker", Optional.empty());
      try (RunningConsole console =
          new RunningConsole(server.address().port(), "alice", RunningConsole.Mode.TERMINAL)) {
        console.type("/room #plans");
        console.await("marker");
        CompletableFuture<Void> released = new CompletableFuture<>();
        server.script((peer, request) -> {
          var _ = released.thenRun(() -> peer.respond(request));
          return true;
        });
        console.type("/delete 1", "/yes", "/server");
        console.await("Connected to server 1.");
        released.complete(null);
        assertFalse(console.await("Not done").contains("to confirm"));
        console.clear();
        console.type("/delete 1");
        console.await("to confirm");
      }
      assertEquals(List.of(), server.all(ClientRequest.Delete.class));
    }
  }

  @Test
  void forgottenMessageIsReportedAndNotResent() throws Exception {
    try (FakeCluster world = new FakeCluster()) {
      FakeServer server = world.server("1");
      world.account("alice", TestServers.PASSWORD);
      server.script((peer, request) -> {
        if (request instanceof ClientRequest.Send) {
          peer.fail(request, ErrorCode.FORGOTTEN);
        }
        return request instanceof ClientRequest.Send;
      });
      try (RunningConsole console = new RunningConsole(server.address().port(), "alice")) {
        console.type("/room #plans", "old news");
        assertMentions(console.await("/retry"), "Maybe not sent", "old news");
      }
      assertEquals(1, server.all(ClientRequest.Send.class).size());
    }
  }

  @Test
  void failoverToAServerThatThenLosesItsPrimaryIsNoAllClear() {
    List<String> lines = new ArrayList<>();
    OutageReporter reporter = new OutageReporter(lines::add);
    reporter.onFailedOver("nothing lost");
    reporter.onTick(Availability.AVAILABLE);
    for (int i = 0; i < 20; i++) {
      reporter.onTick(Availability.NO_PRIMARY);
    }
    assertEquals(1, lines.size());
    assertMentions(lines.getFirst(), "primary");
  }
}
