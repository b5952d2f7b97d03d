package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import holdfast.api.TestPayloads;
import holdfast.client.FakeCluster;
import holdfast.client.FakeServer;
import holdfast.console.RunningConsole.Mode;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Where a half-typed line goes when responses and events arrive late, in each kind of console.
/// Every test starts in `#team`, with `#town` as the previous conversation.
final class OpenConversationTest {
  private static final String ACCEPT = "/accept kibomu-tasole-refina";

  private final FakeCluster world = new FakeCluster();
  private final FakeServer server = world.server("1");
  private final List<Runnable> held = new ArrayList<>();
  private boolean isDelaying;
  private boolean isRejecting;
  private long events;
  private Mode mode;
  private RunningConsole console;

  private void start(Mode kind) throws IOException {
    mode = kind;
    world.account("alice", TestServers.PASSWORD);
    server.script(this::onRequest);
    console = new RunningConsole(server.address().port(), "alice", mode);
    for (String room : List.of("#town", "#team")) {
      console.type("/room " + room);
      console.await("No messages in " + room);
    }
    console.clear();
  }

  @AfterEach
  void stop() {
    world.close();
  }

  /// Each command that opens or closes a conversation, and what its success prints.
  static Stream<Arguments> commands() {
    List<List<String>> commands =
        List.of(
            List.of("/join #new", "You are in #new"),
            List.of("/join New Hall", "You are in #new"),
            List.of("/create #new", "was created"),
            List.of("/room #new", "No messages in #new"),
            List.of("/room New Hall", ""),
            List.of("/query dan", "No messages in @dan"),
            List.of("/query Dan Brown", ""),
            List.of("/msg dan", "No messages in @dan"),
            List.of("/last", "No messages in #town"),
            List.of("/next", ""),
            List.of("/leave", "You left"),
            List.of(ACCEPT, "You are in #new"));
    return Stream.of(Mode.values())
        .flatMap(mode -> commands.stream().map(one -> Arguments.of(mode, one.get(0), one.get(1))));
  }

  @Tag("slow")
  @ParameterizedTest
  @MethodSource("commands")
  void lateSuccessKeepsALaterChoice(Mode kind, String command, String success) throws Exception {
    start(kind);
    delay(false);
    typeAhead(command, "/query ann");
    release();
    console.await(success);
    console.await("No messages in @ann");
    assertLineGoesTo("@ann");
  }

  @Tag("slow")
  @ParameterizedTest
  @MethodSource("commands")
  void lateFailureKeepsALaterChoice(Mode kind, String command) throws Exception {
    start(kind);
    delay(true);
    typeAhead(command, "/query ann");
    release();
    // A script has nothing unread, so its `/next` sends no request.
    console.await(kind == Mode.PIPE && command.equals("/next") ? "" : "the test says");
    console.await("No messages in @ann");
    assertLineGoesTo("@ann");
  }

  @ParameterizedTest
  @EnumSource
  void lateFailureKeepsALaterChoiceOfTheSameRoom(Mode kind) throws Exception {
    start(kind);
    delay(true);
    typeAhead("/join #own", "/create #own");
    release();
    console.await("the test says");
    console.await("was created");
    assertLineGoesTo("#own");
  }

  @ParameterizedTest
  @EnumSource
  void lateLookupCompletesTheLatestChoice(Mode kind) throws Exception {
    start(kind);
    delay(false);
    typeAhead("/query Dan Brown");
    release();
    console.await("No messages in @dan");
    assertLineGoesTo("@dan");
  }

  @ParameterizedTest
  @EnumSource
  void lineForANewRoomDoesNotGoToAnExistingOne(Mode kind) throws Exception {
    start(kind);
    delay(true);
    typeAhead("/create --private #town");
    release();
    console.await("the test says");
    assertLineGoesTo();
  }

  @ParameterizedTest
  @EnumSource
  void inviteCodeTakesNoLineThatAUserHasBegun(Mode kind) throws Exception {
    start(kind);
    delay(false);
    typeAhead(ACCEPT);
    push("#other", "joined");
    release();
    console.await("You are in #new");
    if (kind == Mode.PIPE) {
      assertLineGoesTo("#new");
    } else {
      assertLineGoesTo();
    }
  }

  @ParameterizedTest
  @EnumSource
  void leavingOpensNoOtherConversation(Mode kind) throws Exception {
    start(kind);
    delay(false);
    typeAhead("/leave");
    release();
    console.await("You left");
    assertLineGoesTo();
  }

  @ParameterizedTest
  @EnumSource
  void removalFromARoomOpensNoOtherConversation(Mode kind) throws Exception {
    start(kind);
    typeAhead();
    push("#team", "kicked");
    assertLineGoesTo();
  }

  @ParameterizedTest
  @EnumSource
  void leavingAndJoiningOnAnotherDeviceOpensNothing(Mode kind) throws Exception {
    start(kind);
    typeAhead();
    push("#team", "left");
    push("#new", "joined");
    assertLineGoesTo();
  }

  @ParameterizedTest
  @EnumSource
  void lateEventsOfLeavingAndRejoiningKeepTheRoomOpen(Mode kind) throws Exception {
    start(kind);
    delay(false);
    typeAhead("/leave", "/join #team");
    release();
    console.await(kind == Mode.PIPE ? "You left" : "You stay");
    console.await("You are in #team");
    push("#team", "left");
    push("#team", "joined");
    assertLineGoesTo("#team");
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void mentionAfterARemovalIsNoRecipient(Mode kind) throws Exception {
    start(kind);
    push("#team", "kicked");
    typeAhead();
    assertLineGoesTo();
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void lineDoesNotOvertakeTheRejectionOfAnExistingRoom(Mode kind) throws Exception {
    start(kind);
    delay(true);
    typeAhead("/create --private #team");
    assertLineGoesTo();
  }

  @Test
  void removalClosesARoomThatAPipeHasFailedToLeave() throws Exception {
    start(Mode.PIPE);
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.LeaveRoom) {
        peer.fail(request, ErrorCode.FORBIDDEN);
      }
      return request instanceof ClientRequest.LeaveRoom;
    });
    console.type("/leave", "/server");
    console.await("Connected to server 1.");
    typeAhead();
    push("#team", "kicked");
    assertLineGoesTo();
  }

  @Test
  void lateEventOfItsOwnLeavingDoesNotCloseTheRoomThatAPipeRejoined() throws Exception {
    start(Mode.PIPE);
    typeAhead("/leave", "/join #team");
    console.await("You are in #team");
    push("#team", "left");
    assertLineGoesTo("#team");
  }

  /// Enters `commands`, and half a line. A user's line starts with a mention, which must not become
  /// its recipient.
  private void typeAhead(String... commands) {
    console.type(commands);
    if (mode == Mode.PIPE) {
      console.press("between us");
      return;
    }
    console.clear();
    console.type("/server");
    console.await("Connected to");
    console.press("@eve ¿between us?");
    console.await(mode == Mode.TERMINAL ? "¿" : "");
  }

  /// Completes the line, and quits.
  private void assertLineGoesTo(String... conversations) {
    console.type("");
    console.close();
    var sent = server.all(ClientRequest.Send.class).stream().map(ClientRequest.Send::to);
    assertEquals(List.of(conversations), sent.toList(), console.await(""));
  }

  /// Pushes a change of the user's membership, and waits until the console has handled it.
  private void push(String room, String change) {
    String cursor = EventCursor.text(FakeCluster.ID, ++events, 0);
    push(
        TestPayloads.roomEvent(
            room, change, "alice", "bob", Optional.empty(), Optional.empty(), cursor));
    String marker = "event" + ++events;
    push(
        new ServerEvent.Announcement(
            marker, FakeCluster.NOON, EventCursor.text(FakeCluster.ID, events, 0)));
    console.await(marker);
  }

  private void push(ServerEvent event) {
    server.peers().forEach(peer -> peer.push(event));
  }

  /// Holds responses back, and reports an outage, during which `--plain` keeps reading.
  private synchronized void delay(boolean rejects) {
    isDelaying = true;
    isRejecting = rejects;
    server.knowsNoPrimary();
    push(new ServerEvent.Cluster(Optional.empty(), 3, List.of(server.member()), false));
  }

  private synchronized void release() {
    isDelaying = false;
    held.forEach(Runnable::run);
  }

  private synchronized boolean onRequest(FakeServer.Peer peer, ClientRequest request) {
    boolean isForACommand =
        switch (request) {
          case ClientRequest.History _,
              ClientRequest.Rooms _,
              ClientRequest.Users _,
              ClientRequest.Members _,
              ClientRequest.Invitation _,
              ClientRequest.JoinRoom _,
              ClientRequest.CreateRoom _,
              ClientRequest.LeaveRoom _ ->
              true;
          case ClientRequest _ -> false;
        };
    if (isForACommand && isDelaying) {
      held.add(() -> respond(peer, request));
    } else if (isForACommand) {
      respond(peer, request);
    }
    return isForACommand;
  }

  private void respond(FakeServer.Peer peer, ClientRequest request) {
    Optional<String> title = Optional.of("New Hall");
    var options = new OkPayload.RoomOptionsInfo(title, Optional.empty(), false);
    var room = new OkPayload.RoomInfo("#new", "", false, 2, false, false, options);
    var dan = new OkPayload.User("dan", true, 0, false, false, Optional.of("Dan Brown"));
    switch (request) {
      case ClientRequest.History page when page.conversation().equals("@ann") -> peer.respond(page);
      case ClientRequest.CreateRoom create when create.room().equals("#own") ->
          peer.respond(create);
      case ClientRequest _ when isRejecting -> peer.fail(request, ErrorCode.FORBIDDEN);
      case ClientRequest.Rooms rooms when FakeCluster.isOtherName(rooms.pattern(), "new") ->
          peer.ok(request, new OkPayload.Rooms(List.of(), false));
      case ClientRequest.Users users when FakeCluster.isOtherName(users.pattern(), "dan") ->
          peer.ok(request, new OkPayload.Users(List.of(), false));
      case ClientRequest.Rooms _ -> peer.ok(request, new OkPayload.Rooms(List.of(room), false));
      case ClientRequest.Users _ -> peer.ok(request, new OkPayload.Users(List.of(dan), false));
      case ClientRequest.Invitation _ ->
          peer.ok(request, new OkPayload.Invitation(Optional.of("#new"), Optional.empty(), title));
      case ClientRequest _ -> peer.respond(request);
    }
  }
}
