package holdfast.demo;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatClient;
import holdfast.client.DirectClient;
import holdfast.replication.log.Member;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The users who write while a cluster is split. Alice and bob write to the same direct
/// conversation from different sides. On each side, a new user also registers and creates a room.
final class SplitUsers implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final int round;
  private final LossCheck acknowledged;
  private final List<Member> servers;
  private final String alice;
  private final String bob;
  private final List<DirectClient> sessions = new ArrayList<>();
  private long requests;

  private SplitUsers(int round, List<Member> servers, LossCheck acknowledged) {
    this.round = round;
    this.servers = List.copyOf(servers);
    this.acknowledged = acknowledged;
    this.alice = "alice-" + round;
    this.bob = "bob-" + round;
  }

  /// Registers alice and bob.
  static SplitUsers signUp(int round, List<Member> servers, LossCheck acknowledged)
      throws InterruptedException, DrillException {
    SplitUsers users = new SplitUsers(round, servers, acknowledged);
    users.client(users.bob).close();
    users.sendViaAnyServer(users.alice, users.bob, "hi");
    return users;
  }

  private static String password(String name) {
    return "password of " + name;
  }

  private ChatClient client(String name) throws InterruptedException, DrillException {
    return SteadyLoad.signUp(
        name, password(name), servers.getFirst(), new ChatClient.Listener() {});
  }

  /// Registers and signs in with a client that cannot fail over to the other side. Retries of the
  /// registration use the same request id, so they create no second account.
  private DirectClient signedIn(String name, Member side) throws InterruptedException, IOException {
    DirectClient session = DirectClient.open(side.host(), side.clientPort(), TIMEOUT);
    sessions.add(session);
    session.askWithRetries(
        new ClientRequest.Register(
            RequestHeader.of("register-" + name), name, password(name), Optional.empty()),
        OkPayload.Registered.class,
        TIMEOUT);
    session.askWithRetries(
        ClientRequest.Login.byPassword(RequestHeader.PLAIN, name, password(name)),
        OkPayload.LoggedIn.class,
        TIMEOUT);
    return session;
  }

  /// Writes on both sides, one after the other. Neither side sees the other's messages.
  void write(Member left, Member right, int messages) throws InterruptedException, IOException {
    writeOn(left, "left", alice, bob, messages);
    writeOn(right, "right", bob, alice, messages);
  }

  private void writeOn(Member side, String name, String sender, String recipient, int messages)
      throws InterruptedException, IOException {
    DirectClient known = signedIn(sender, side);
    for (int number = 1; number <= messages; number++) {
      send(known, sender, "@" + recipient, "message %d on the %s side".formatted(number, name));
    }
    String newUser = name + "-" + round;
    String room = "#" + newUser;
    DirectClient newcomer = signedIn(newUser, side);
    newcomer.askWithRetries(
        new ClientRequest.CreateRoom(request(), room, "made on one side", false),
        OkPayload.Written.class,
        TIMEOUT);
    known.askWithRetries(
        new ClientRequest.JoinRoom(request(), room), OkPayload.Written.class, TIMEOUT);
    for (int number = 1; number <= messages; number++) {
      send(newcomer, newUser, room, "message %d into a new room".formatted(number));
    }
    correctLast(newcomer, newUser, room);
  }

  /// Edits a message on the side where it was written. Its seq may change when the sides are
  /// merged.
  private void correctLast(DirectClient session, String sender, String room)
      throws InterruptedException, IOException {
    String first = "said by mistake in round " + round;
    OkPayload.Sent sent =
        session.askWithRetries(
            new ClientRequest.Send(request(), room, first, Optional.empty()),
            OkPayload.Sent.class,
            TIMEOUT);
    String text = "corrected in round " + round;
    session.askWithRetries(
        new ClientRequest.Edit(request(), room, sent.seq(), text),
        OkPayload.Written.class,
        TIMEOUT);
    acknowledged.add(sender, text, sent.seq());
  }

  /// Continues the conversation of alice and bob after the merge.
  void writeTogether() throws InterruptedException, DrillException {
    sendViaAnyServer(alice, bob, "together again");
    sendViaAnyServer(bob, alice, "so we are");
  }

  private void sendViaAnyServer(String sender, String recipient, String words)
      throws InterruptedException, DrillException {
    String text = words + " (" + round + ")";
    try (ChatClient client = client(sender)) {
      acknowledged.add(
          sender,
          text,
          SteadyLoad.await(client.send("@" + recipient, text), sender + " cannot write").seq());
    }
  }

  private void send(DirectClient session, String sender, String to, String words)
      throws InterruptedException, IOException {
    String text = words + " (" + round + ")";
    OkPayload.Sent sent =
        session.askWithRetries(
            new ClientRequest.Send(request(), to, text, Optional.empty()),
            OkPayload.Sent.class,
            TIMEOUT);
    acknowledged.add(sender, text, sent.seq());
  }

  private RequestHeader request() {
    return RequestHeader.of("split-%d-%d".formatted(round, ++requests));
  }

  @Override
  public void close() throws IOException {
    for (DirectClient session : sessions) {
      session.close();
    }
  }
}
