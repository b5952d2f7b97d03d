package holdfast.tools;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatClient;
import holdfast.client.DirectClient;
import holdfast.demo.DrillException;
import holdfast.demo.LossCheck;
import holdfast.demo.SteadyLoad;
import holdfast.replication.log.Member;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The users who write while a cluster is split. Alice and bob write to the same direct
/// conversation from different sides. On each side, a new user also registers and creates a room.
final class SplitUsers implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final int round;
  private final LossCheck acknowledged;
  private final List<Member> everywhere;
  private final String alice;
  private final String bob;
  private final List<DirectClient> sessions = new ArrayList<>();
  private long requests;

  private SplitUsers(int round, List<Member> everywhere, LossCheck acknowledged) {
    this.round = round;
    this.everywhere = List.copyOf(everywhere);
    this.acknowledged = acknowledged;
    this.alice = "alice-" + round;
    this.bob = "bob-" + round;
  }

  /// Registers alice and bob.
  static SplitUsers signUp(int round, List<Member> servers, LossCheck acknowledged)
      throws InterruptedException, DrillException {
    SplitUsers people = new SplitUsers(round, servers, acknowledged);
    people.client(people.bob).close();
    people.sayAnywhere(people.alice, people.bob, "hi");
    return people;
  }

  private static String password(String name) {
    return "password of " + name;
  }

  private ChatClient client(String name) throws InterruptedException, DrillException {
    return SteadyLoad.signUp(
        name, password(name), everywhere.getFirst(), new ChatClient.Listener() {});
  }

  /// Registers and signs in with a client that cannot fail over to the other side. Retries of the
  /// registration use the same request id, so they create no second account.
  private DirectClient signedIn(String name, Member side) throws InterruptedException, IOException {
    DirectClient session = DirectClient.open(side.host(), side.clientPort(), PATIENCE);
    sessions.add(session);
    session.askWithRetries(
        new ClientRequest.Register(
            RequestHeader.of("register-" + name), name, password(name), Optional.empty()),
        OkPayload.Registered.class,
        PATIENCE);
    session.askWithRetries(
        ClientRequest.Login.byPassword(RequestHeader.PLAIN, name, password(name)),
        OkPayload.LoggedIn.class,
        PATIENCE);
    return session;
  }

  /// Writes on both sides, one after the other. Neither side sees the other's messages.
  void write(Member left, Member right, int messages) throws InterruptedException, IOException {
    writeOn(left, "left", alice, bob, messages);
    writeOn(right, "right", bob, alice, messages);
  }

  private void writeOn(Member side, String name, String who, String whom, int messages)
      throws InterruptedException, IOException {
    DirectClient known = signedIn(who, side);
    for (int number = 1; number <= messages; number++) {
      say(known, who, "@" + whom, "message %d on the %s side".formatted(number, name));
    }
    String stranger = name + "-" + round;
    String room = "#" + stranger;
    DirectClient newcomer = signedIn(stranger, side);
    newcomer.askWithRetries(
        new ClientRequest.CreateRoom(request(), room, "made on one side", false),
        OkPayload.Written.class,
        PATIENCE);
    known.askWithRetries(
        new ClientRequest.JoinRoom(request(), room), OkPayload.Written.class, PATIENCE);
    for (int number = 1; number <= messages; number++) {
      say(newcomer, stranger, room, "message %d into a new room".formatted(number));
    }
    correctLast(newcomer, stranger, room);
  }

  /// Edits a message on the side where it was written. Its seq may change when the sides are
  /// merged.
  private void correctLast(DirectClient session, String who, String room)
      throws InterruptedException, IOException {
    String first = "said by mistake in round " + round;
    OkPayload.Sent sent =
        session.askWithRetries(
            new ClientRequest.Send(request(), room, first, Optional.empty()),
            OkPayload.Sent.class,
            PATIENCE);
    String text = "corrected in round " + round;
    session.askWithRetries(
        new ClientRequest.Edit(request(), room, sent.seq(), text),
        OkPayload.Written.class,
        PATIENCE);
    acknowledged.add(who, text, sent.seq());
  }

  /// Continues the conversation of alice and bob after the merge.
  void writeTogether() throws InterruptedException, DrillException {
    sayAnywhere(alice, bob, "together again");
    sayAnywhere(bob, alice, "so we are");
  }

  private void sayAnywhere(String who, String whom, String words)
      throws InterruptedException, DrillException {
    String text = words + " (" + round + ")";
    try (ChatClient client = client(who)) {
      acknowledged.add(
          who, text, SteadyLoad.await(client.send("@" + whom, text), who + " cannot write").seq());
    }
  }

  private void say(DirectClient session, String who, String to, String words)
      throws InterruptedException, IOException {
    String text = words + " (" + round + ")";
    OkPayload.Sent sent =
        session.askWithRetries(
            new ClientRequest.Send(request(), to, text, Optional.empty()),
            OkPayload.Sent.class,
            PATIENCE);
    acknowledged.add(who, text, sent.seq());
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
