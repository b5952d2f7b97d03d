package holdfast.simulation;

import holdfast.api.ErrorCode;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.ChatState;
import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.Account;
import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomRole;
import holdfast.session.PendingWrite;
import holdfast.session.WriteReply;
import holdfast.session.WriteSession;
import holdfast.wire.CommandCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// A simulated chat client. It signs up, and then sends ordered writes through any server, with a
/// few in flight at a time. If the server fails or times out, it retries the writes in flight on
/// another server, with the same request ids.
final class Client {
  private static final long WIRE_US_MAX = 2 * Scheduler.MS;
  private static final long BACKOFF_US_MAX = 60 * Scheduler.MS;
  private static final long READ_NANOS_MAX = 5_000_000_000L;
  private static final int ROOM_NAMES = 4;

  /// Few enough that clients on different sides of a partition sometimes choose the same name.
  private static final int SHARED_NAMES = 50;

  private static final List<RoomRole> ROLES = List.of(RoomRole.values());
  private static final List<AckLevel> ACKS =
      List.of(
          AckLevel.MAJORITY, AckLevel.MAJORITY, AckLevel.ALL, AckLevel.MAJORITY, AckLevel.MAJORITY);

  /// A connection to one process. Messages arrive in order until either side closes it.
  final class Connection {
    private final ServerProcess process;
    private final WriteSession session = new WriteSession();
    private long latestArrival;
    private long latestReply;
    private boolean isDropped;

    private Connection(ServerProcess process) {
      this.process = process;
    }

    private void submit(Request request) {
      process
          .driver()
          .pendingWrites()
          .submit(
              session,
              new PendingWrite(
                  request.key(),
                  CommandCodec.body(request.at().apply(0)),
                  request.ack(),
                  true,
                  new Reply(this, request),
                  process.nanos()));
    }

    private void toServer(Consumer<ServerProcess> onArrival) {
      latestArrival = Math.max(latestArrival, wireTime());
      world
          .scheduler()
          .after(
              latestArrival - world.scheduler().now(),
              () -> process.arrive(() -> onArrival.accept(process)));
    }

    /// Delivers a response, unless the client has closed the connection by then.
    void toClient(Consumer<Client> onArrival) {
      if (isDropped) {
        return;
      }
      latestReply = Math.max(latestReply, wireTime());
      world
          .scheduler()
          .after(
              latestReply - world.scheduler().now(),
              () -> {
                if (connection.equals(Optional.of(this)) && process.alive()) {
                  onArrival.accept(Client.this);
                }
              });
    }

    private long wireTime() {
      return world.scheduler().now() + 50 + random.nextLong(WIRE_US_MAX);
    }
  }

  /// A write in flight.
  private static final class InFlight {
    private final Request request;

    /// Whether the write is certainly in no server's log.
    private boolean surelyNotDone = true;

    /// Whether the write was rejected on this connection and has not been resent.
    private boolean rejected;

    InFlight(Request request) {
      this.request = request;
    }
  }

  private final World world;
  private final int number;
  private final RandomGenerator random;
  private final AdminWorkload admin;
  private final List<Server> untried = new ArrayList<>();
  private final List<InFlight> inFlight = new ArrayList<>();
  private Optional<Connection> connection = Optional.empty();
  private Optional<Long> account = Optional.empty();

  /// The id of the latest command that this client has seen.
  private Optional<Long> known = Optional.empty();

  /// The client's latest message, unless it has withdrawn it.
  private Optional<Request> lastSend = Optional.empty();

  private int made;
  private boolean registers;
  private boolean stopped;
  private boolean dialing;

  Client(World world, int number, RandomGenerator random) {
    this.world = world;
    this.number = number;
    this.random = random;
    this.admin = new AdminWorkload(number, world.knownIds(), random);
  }

  void start() {
    dial();
    think();
  }

  /// Stops creating requests. Requests in flight continue.
  void stop() {
    stopped = true;
  }

  /// Returns whether all requests have completed.
  boolean isIdle() {
    return inFlight.isEmpty();
  }

  /// Returns whether the client has signed up.
  boolean registered() {
    return account.isPresent();
  }

  private void think() {
    if (stopped) {
      return;
    }
    boolean mayRegister = !registers && (known.isPresent() || !world.plan().forgets());
    boolean mayWrite = account.isPresent() ? inFlight.size() < world.plan().window() : mayRegister;
    if (random.nextInt(100) < world.plan().readPercent()) {
      read();
    } else if (lastSend.isPresent() && isUpToDate() && random.nextInt(4) == 0) {
      withdraw(lastSend.get());
    } else if (mayWrite) {
      int window = account.isPresent() ? world.plan().window() : 1;
      do {
        write(
            account
                .map(world.plan().survivor() ? this::timelineIndependentWrite : this::randomWrite)
                .orElseGet(this::register));
      } while (inFlight.size() < window && random.nextInt(window) > 0);
    }
    world.scheduler().after(1 + random.nextLong(2 * world.plan().thinkUs()), this::think);
  }

  private boolean isUpToDate() {
    return world.plan().withdraws() && hasVersion(Command.VERSION_1_5);
  }

  /// Withdraws a message. If it is the newest write in flight, the client abandons it with its
  /// connection, so that the message and its withdrawal race through different servers.
  private void withdraw(Request send) {
    lastSend = Optional.empty();
    if (send.number() == made && inFlight.removeIf(write -> write.request.equals(send))) {
      reconnect();
    }
    RequestKey key = send.key().withdrawal();
    made++;
    write(
        new Request(
            number,
            made,
            key,
            AckLevel.MAJORITY,
            time -> new Command.Withdraw(time, key, Optional.empty())));
  }

  private void write(Request request) {
    world.invariants().requested(request);
    InFlight added = new InFlight(request);
    inFlight.add(added);
    connection.ifPresent(c -> send(c, added));
  }

  private void send(Connection over, InFlight write) {
    write.rejected = false;
    world.trace().line(world.scheduler().now(), "client sends %s", write.request.name());
    over.toServer(_ -> over.submit(write.request));
    world
        .scheduler()
        .after(
            world.plan().clientTimeoutUs(),
            () -> {
              if (connection.equals(Optional.of(over)) && inFlight.contains(write)) {
                reconnect();
              }
            });
  }

  private void read() {
    connection.ifPresent(over -> {
      long floor = world.invariants().readFloor();
      over.toServer(process -> {
        CompletableFuture<Void> done = new CompletableFuture<>();
        CompletableFuture<Void> _ =
            done.thenRun(() -> {
              long index = process.driver().appliedIndex();
              over.toClient(_ -> world.invariants().readDone(process, floor, index));
            });
        process.driver().readIndexes().confirm(done, process.nanos() + READ_NANOS_MAX);
      });
    });
  }

  /// Receives the server's response to a write.
  private record Reply(Connection over, Request request) implements WriteReply {
    @Override
    public void applied(Outcome outcome, boolean repeat, OptionalInt acked) {
      over.toClient(client -> client.onDone(request, outcome));
    }

    @Override
    public void accepted() {
      throw new IllegalStateException(request.name() + " did not request ack=primary");
    }

    @Override
    public void failed(RequestRejectedException rejection) {
      over.toClient(client -> client.onFailed(over, request, rejection.code()));
    }
  }

  private Optional<InFlight> inFlight(Request request) {
    return inFlight.stream().filter(write -> write.request.equals(request)).findFirst();
  }

  private void onDone(Request request, Outcome outcome) {
    inFlight(request)
        .ifPresent(write -> {
          inFlight.remove(write);
          known = Optional.of(outcome.id());
          world.invariants().acknowledged(request, outcome);
          learn(request, outcome);
        });
  }

  private void onFailed(Connection over, Request request, ErrorCode code) {
    Optional<InFlight> found = inFlight(request);
    if (found.isEmpty()) {
      return;
    }
    InFlight write = found.get();
    world
        .trace()
        .line(world.scheduler().now(), "client request %s is rejected: %s", request.name(), code);
    write.rejected = true;
    write.surelyNotDone &= code != ErrorCode.TIMEOUT;
    // The connection's later writes are rejected too, so reconnecting preserves the order.
    boolean givesUp =
        write.surelyNotDone
            && account.isPresent()
            && !(request.at().apply(0) instanceof Command.Withdraw)
            && random.nextInt(4) == 0;
    if (givesUp) {
      inFlight.remove(write);
      if (write.surelyNotDone) {
        world.invariants().givenUp(request);
      }
    }
    // Wait for the other responses that are already in flight.
    world
        .scheduler()
        .after(WIRE_US_MAX + random.nextLong(BACKOFF_US_MAX), () -> retry(over, write, givesUp));
  }

  /// Retries the rejected writes, on the same connection or a new one.
  private void retry(Connection over, InFlight failed, boolean gaveUp) {
    if (!connection.equals(Optional.of(over)) || (!gaveUp && !failed.rejected)) {
      return;
    }
    if (!gaveUp && inFlight.stream().allMatch(write -> write.rejected) && random.nextBoolean()) {
      List.copyOf(inFlight).forEach(write -> send(over, write));
    } else {
      reconnect(Optional.of(failed));
    }
  }

  void onCrash(ServerProcess process) {
    if (connection.isPresent() && connection.get().process == process) {
      reconnect();
    }
  }

  private void reconnect() {
    reconnect(Optional.empty());
  }

  /// Closes the connection and reconnects. Any write without a response may still take effect.
  private void reconnect(Optional<InFlight> failed) {
    Connection over = connection.orElseThrow();
    over.toServer(process -> {
      over.isDropped = true;
      process.driver().pendingWrites().drop(over.session);
    });
    connection = Optional.empty();
    for (InFlight write : inFlight) {
      write.surelyNotDone &= failed.isPresent() && failed.get() == write;
    }
    dial();
  }

  /// Returns a random server, trying every server once before repeating any.
  private Server nextServer() {
    untried.retainAll(world.servers());
    if (untried.isEmpty()) {
      untried.addAll(world.servers());
    }
    return untried.remove(random.nextInt(untried.size()));
  }

  private void dial() {
    if (dialing || connection.isPresent()) {
      return;
    }
    dialing = true;
    world
        .scheduler()
        .after(
            1 + random.nextLong(BACKOFF_US_MAX),
            () -> {
              dialing = false;
              Server server = nextServer();
              if (server.process().isEmpty()) {
                dial();
                return;
              }
              Connection over = new Connection(server.process().orElseThrow());
              known = Optional.of(over.process.disk().appliedId());
              connection = Optional.of(over);
              world
                  .trace()
                  .line(world.scheduler().now(), "client %d is on %s", number, server.id());
              List.copyOf(inFlight).forEach(write -> send(over, write));
            });
  }

  // ---- workload

  private Request register() {
    registers = true;
    String username = "user" + number + (made == 0 ? "" : "-" + made);
    return request(
        0,
        Optional.of(username),
        "register",
        key -> time -> TestCommands.register(time, key, "hash"));
  }

  private Request randomWrite(long self) {
    if (world.plan().expires() && made % 12 == 1 && hasVersion(Command.VERSION_1_5)) {
      // Usually so short that only the deduplication table protects a message.
      long ageMs = made % 5 == 0 ? 0 : 1;
      return request(0, "retention", key -> time -> new Command.SetRetention(time, key, ageMs));
    }
    if (made % 15 == 4 && hasVersion(Command.VERSION_1_6)) {
      Optional<Long> room = world.knownIds().anyRoom(random);
      boolean remove = made % 45 == 34;
      if (room.isPresent()) {
        return request(
            0, "hold", key -> time -> new Command.SetHold(time, key, room.get(), remove));
      }
    }
    if (made % 15 == 10 && hasVersion(Command.VERSION_1_6)) {
      AdminWorkload.Draft draft = admin.joining(self);
      return request(
          draft.account(), draft.name(), key -> time -> draft.command().apply(time, key));
    }
    if (made % 30 == 16 && hasVersion(Command.VERSION_1_6)) {
      String name = "renamed" + self + "-" + made / 60 % 2;
      Optional<Long> renamed = world.knownIds().anyRoom(random).filter(_ -> made % 60 == 16);
      return request(
          0,
          "rename",
          key ->
              time ->
                  renamed.isPresent()
                      ? new Command.RenameRoom(time, key, renamed.get(), "#" + name)
                      : new Command.RenameAccount(time, key, self, name));
    }
    if (made % 15 == 8 && hasVersion(Command.VERSION_1_6)) {
      long other = world.knownIds().anyAccount(random).orElse(self);
      boolean remove = made % 2 == 1;
      return request(
          0, "external", key -> time -> new Command.SetExternal(time, key, other, remove));
    }
    if (made % 3 == 2 && hasVersion(Command.VERSION_1_1)) {
      AdminWorkload.Draft draft =
          made % 60 == 29 && hasVersion(Command.VERSION_1_6)
              ? admin.handOver(self)
              : admin.next(self, hasVersion(Command.VERSION_1_2), hasVersion(Command.VERSION_1_6));
      return request(
          draft.account(),
          draft.username(),
          draft.name(),
          key -> time -> draft.command().apply(time, key));
    }
    Optional<Long> room = world.knownIds().anyRoom(random);
    Optional<KnownIds.Known> message = world.knownIds().anyMessage(random);
    int choice = random.nextInt(23);
    if (choice == 0) {
      return writeAboutOwnAccount(self);
    }
    if (choice == 1) {
      String name = "#room" + random.nextInt(ROOM_NAMES);
      return request(
          self, "create", key -> time -> new Command.CreateRoom(time, key, name, "", false));
    }
    if (choice <= 3 && room.isPresent()) {
      return request(self, "join", key -> time -> new Command.JoinRoom(time, key, room.get()));
    }
    if (choice == 19 && room.isPresent() && isUpToDate()) {
      return deletion(self, room.get(), message);
    }
    if (choice == 4 && room.isPresent()) {
      return request(self, "leave", key -> time -> TestCommands.leaveRoom(time, key, room.get()));
    }
    if (choice <= 6 && message.isPresent()) {
      return mark(self, message.get());
    }
    if (choice == 20 && message.isPresent()) {
      String text = "edited " + number + "-" + (made + 1);
      return request(
          self,
          "edit",
          key ->
              time ->
                  new Command.Edit(
                      time, key, message.get().conversation(), message.get().id(), text));
    }
    if (choice == 21 && message.isPresent()) {
      boolean forMe = random.nextBoolean();
      return request(
          self,
          "delete",
          key ->
              time ->
                  TestCommands.delete(
                      time, key, message.get().conversation(), List.of(message.get().id()), forMe));
    }
    if (choice == 22 && message.isPresent()) {
      boolean remove = random.nextInt(3) == 0;
      return request(
          self,
          "react",
          key ->
              time ->
                  new Command.React(
                      time, key, message.get().conversation(), message.get().id(), "🐙", remove));
    }
    if (choice <= 8 && message.isPresent()) {
      return send(self, message.get().conversation(), Optional.of(message.get().id()));
    }
    if (choice <= 13 && room.isPresent()) {
      return send(self, ConversationId.room(room.get()), Optional.empty());
    }
    long other = world.knownIds().anyAccount(random).orElse(self);
    return made % 3 == 0
        ? writeAboutOtherUser(self, other, room.orElse(self))
        : send(self, ConversationId.direct(self, other), Optional.empty());
  }

  /// Returns a write that refers to no timeline-specific id, because the simulation does not
  /// translate ids. A room name may still be taken in the next timeline.
  private Request timelineIndependentWrite(long self) {
    if (random.nextInt(12) == 0) {
      String name = "#room" + made % SHARED_NAMES;
      return request(
          self, "create", key -> time -> new Command.CreateRoom(time, key, name, "", false));
    }
    long other = world.knownIds().anyAccount(random).orElse(self);
    return send(self, ConversationId.direct(self, other), Optional.empty());
  }

  /// Returns a write that affects another user. The choice consumes no random number, so adding
  /// kinds does not change existing seeds.
  private Request writeAboutOtherUser(long self, long other, long room) {
    RoomRole role = ROLES.get(made % ROLES.size());
    String topic = "topic " + made;
    return switch (made / 3 % 10) {
      case 0 -> request(self, "invite", key -> time -> new Command.Invite(time, key, room, other));
      case 1 -> request(self, "kick", key -> time -> TestCommands.kick(time, key, room, other));
      case 2 ->
          request(self, "role", key -> time -> new Command.SetRole(time, key, room, other, role));
      case 3 -> request(self, "topic", key -> time -> new Command.SetTopic(time, key, room, topic));
      case 4 -> request(self, "ban", key -> time -> new Command.Ban(time, key, room, other));
      case 5 -> request(self, "unban", key -> time -> new Command.Unban(time, key, room, other));
      case 6 -> request(self, "block", key -> time -> new Command.Block(time, key, other));
      case 7 ->
          request(0, "disable", key -> time -> new Command.DisableAccount(time, key, other, false));
      case 8 -> request(0, "announce", key -> time -> TestCommands.announce(time, key, topic));
      default -> request(self, "unblock", key -> time -> new Command.Unblock(time, key, other));
    };
  }

  private Request writeAboutOwnAccount(long self) {
    String value = "value " + made;
    // The password may have changed since sign-up, so both outcomes are tested.
    Digest verified = new Account(self, "", "hash", 0, 0, 0).passwordDigest();
    String password = made % 2 == 0 ? "hash" : "another";
    return switch (made % 5) {
      case 0 ->
          request(
              self,
              "prefer",
              key -> time -> new Command.SetPreference(time, key, "p", Optional.of(value)));
      case 1 ->
          request(
              self,
              "password",
              key -> time -> new Command.SetPassword(time, key, password, verified));
      case 2 ->
          made % 4 == 0
              ? request(
                  self, "delete", key -> time -> new Command.DeleteAccount(time, key, verified))
              : request(
                  self,
                  "forget",
                  key -> time -> new Command.SetPreference(time, key, "p", Optional.empty()));
      default -> request(self, "logout", key -> time -> new Command.LogoutAll(time, key));
    };
  }

  private Request send(long self, ConversationId conversation, Optional<Long> replyTo) {
    String text = "said " + number + "-" + (made + 1);
    Optional<Audience> audience =
        hasVersion(Command.VERSION_1_1) && conversation.isRoom() && made % 2 == 0
            ? Optional.of(new Audience(world.knownIds().accounts(), made % 8 == 0))
            : Optional.empty();
    Optional<Long> seen = Optional.of((long) (made % 7)).filter(_ -> isUpToDate());
    MessageContent content = MessageContent.plain(text);
    Request send =
        request(
            self,
            "send",
            key ->
                time ->
                    new Command.Send(time, key, conversation, content, replyTo, audience, seen));
    lastSend = Optional.of(send);
    return send;
  }

  /// Returns a deletion of a room by its owner or an operator, or an operator's deletion of another
  /// account or of its message.
  private Request deletion(long self, long room, Optional<KnownIds.Known> message) {
    long other = world.knownIds().anyAccount(random).orElse(self);
    return switch (random.nextInt(message.isPresent() ? 4 : 3)) {
      case 0 -> {
        List<Long> owners = connection.orElseThrow().process.disk().chat().owners(room);
        yield request(
            owners.isEmpty() ? self : owners.getFirst(),
            "delete-room",
            key -> time -> new Command.DeleteRoom(time, key, room));
      }
      case 1 -> request(0, "remove-room", key -> time -> new Command.RemoveRoom(time, key, room));
      case 2 ->
          hasVersion(Command.VERSION_1_6) && random.nextBoolean()
              ? erasure(other, room)
              : request(
                  0,
                  "remove-account",
                  key -> time -> new Command.RemoveAccount(time, key, other, List.of(room), true));
      default ->
          request(
              0,
              "remove-messages",
              key ->
                  time ->
                      new Command.RemoveMessages(
                          time,
                          key,
                          other,
                          message.get().conversation(),
                          List.of(message.get().id())));
    };
  }

  /// Returns the erasure of a deleted account that is not erased yet, or else of `other`.
  private Request erasure(long other, long room) {
    ChatState chat = connection.orElseThrow().process.disk().chat();
    long account =
        Stream.generate(() -> world.knownIds().anyAccount(random).orElse(other))
            .limit(8)
            .filter(id ->
                chat.account(id).filter(one -> one.isDeleted() && !one.isErased()).isPresent())
            .findFirst()
            .orElse(other);
    return request(
        0,
        "erase",
        key -> time -> new Command.EraseAccount(time, key, account, List.of(room), true));
  }

  /// Marks a message as read or seen, or mutes its thread.
  private Request mark(long self, KnownIds.Known message) {
    ConversationId in = message.conversation();
    long id = message.id();
    return switch (hasVersion(Command.VERSION_1_1) ? random.nextInt(3) : 0) {
      case 1 ->
          request(self, "seen", key -> time -> new Command.MarkSeen(time, key, in, List.of(id)));
      case 2 ->
          request(self, "mute", key -> time -> new Command.MuteThread(time, key, in, id, false));
      default -> request(self, "mark", key -> time -> new Command.MarkRead(time, key, in, id));
    };
  }

  /// Returns whether the connected server's log allows commands of `version`.
  private boolean hasVersion(int version) {
    return connection
        .filter(over -> over.process.disk().chat().commandVersion() >= version)
        .isPresent();
  }

  private Request request(
      long self, String what, Function<RequestKey, LongFunction<Command.Write>> command) {
    return request(self, Optional.empty(), what, command);
  }

  private Request request(
      long self,
      Optional<String> username,
      String what,
      Function<RequestKey, LongFunction<Command.Write>> command) {
    made++;
    RequestKey key =
        new RequestKey(
            self,
            username,
            what + "-" + number + "-" + made,
            new Digest(number, made),
            known.filter(_ -> world.plan().forgets()));
    return new Request(number, made, key, ACKS.get(made % ACKS.size()), command.apply(key));
  }

  private void learn(Request request, Outcome outcome) {
    switch (outcome) {
      case Outcome.Done(long id) -> {
        switch (request.at().apply(0)) {
          case Command.Register _ -> {
            account = Optional.of(id);
            world.knownIds().addAccount(id);
          }
          case Command.CreateRoom _ -> world.knownIds().addRoom(id);
          case Command.Write other -> admin.onDone(other, id);
        }
      }
      case Outcome.Sent(long id, ConversationId conversation, _, _) ->
          world.knownIds().addMessage(conversation, id);
      // After FORGOTTEN, the account may or may not exist, so sign up again under a new name.
      case Outcome.Rejected failed ->
          registers &= account.isPresent() || failed.code() != RejectionCode.FORGOTTEN;
    }
  }
}
