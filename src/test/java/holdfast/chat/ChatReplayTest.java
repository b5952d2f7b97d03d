package holdfast.chat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomRole;
import holdfast.util.Cases;
import holdfast.wire.CommandCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Applies the same log on two servers, one of which crashes and restarts at random points.
final class ChatReplayTest {
  private static final int SEEDS = Cases.of(60);
  private static final int COMMANDS = 300;

  /// The number of commands during which a member may be outside, so that requests are kept for
  /// longer.
  private static final int FROZEN_COMMANDS = 100;

  private static final List<RoomRole> ROLES = List.of(RoomRole.values());
  private static final ChatLimits LIMITS = new ChatLimits(400, 60, 4, 3, 2, 2, 2, 2);

  /// A simulated server: rows that a crash can roll back, the machine that uses them, and the
  /// digest stored with them.
  private static final class Server {
    private final Journal journal = new Journal();
    private final MemoryChatState state = new MemoryChatState(journal);
    private final List<byte[]> digests = new ArrayList<>(List.of(new RunningDigest().value()));
    private final List<ApplyResult> applied = new ArrayList<>();
    private ChatMachine machine = new ChatMachine(state, LIMITS);

    void applyNext(List<Command> log) {
      Command command = log.get(applied.size());
      long id = applied.size() + 1L;
      ApplyResult result = machine.apply(id, command);
      RunningDigest digest = new RunningDigest(digests.getLast());
      digest.add(id, Digest.bytesOf(command.toString()), result.outcome());
      digests.add(digest.value());
      applied.add(result);
      journal.commit();
    }

    void crash(int kept) {
      int lost = journal.unsynced() - kept;
      journal.crash(kept);
      for (int i = 0; i < lost; i++) {
        applied.removeLast();
        digests.removeLast();
      }
      machine = new ChatMachine(state, LIMITS);
    }
  }

  @Test
  void aServerThatCrashesReachesTheSameStateAsOneThatDoesNot() {
    for (long seed = 0; seed < SEEDS; seed++) {
      RandomGenerator random = new SplittableRandom(seed);
      List<Command> log = randomLog(random);
      Server steady = new Server();
      for (int i = 0; i < log.size(); i++) {
        steady.applyNext(log);
      }
      Server shaken = new Server();
      while (shaken.applied.size() < log.size()) {
        shaken.applyNext(log);
        if (random.nextInt(20) == 0) {
          shaken.journal.sync();
        }
        if (random.nextInt(15) == 0) {
          shaken.crash(random.nextInt(shaken.journal.unsynced() + 1));
        }
      }
      assertEquals(steady.applied, shaken.applied, "seed " + seed);
      assertEquals(steady.state.tables(), shaken.state.tables(), "seed " + seed);
      assertArrayEquals(steady.digests.getLast(), shaken.digests.getLast(), "seed " + seed);
      assertFalse(
          steady.applied.stream().noneMatch(ApplyResult::duplicate), "no duplicates, seed " + seed);
      assertTrue(
          steady.applied.stream()
              .map(ApplyResult::outcome)
              .anyMatch(
                  o -> o instanceof Outcome.Rejected r && r.code() == RejectionCode.FORGOTTEN),
          "nothing was forgotten, seed " + seed);
    }
  }

  @Test
  void theDigestDependsOnIndexCommandOutcomeAndHistory() {
    Outcome done = new Outcome.Done(1);
    byte[] command = {1, 2};
    byte[] base = digest(1, command, done);
    assertArrayEquals(base, digest(1, command, done));
    assertFalse(Arrays.equals(base, digest(2, command, done)));
    assertFalse(Arrays.equals(base, digest(1, new byte[] {1, 3}, done)));
    assertFalse(Arrays.equals(base, digest(1, command, new Outcome.Done(2))));
    assertFalse(
        Arrays.equals(
            base, digest(1, command, new Outcome.Rejected(1, RejectionCode.LIMIT, "no"))));
    RunningDigest twice = new RunningDigest(base);
    twice.add(1, command, done);
    assertFalse(Arrays.equals(base, twice.value()));
  }

  @Test
  void theDigestIgnoresTheTextOfRejections() {
    byte[] command = {1};
    assertArrayEquals(
        digest(1, command, new Outcome.Rejected(1, RejectionCode.LIMIT, "no")),
        digest(1, command, new Outcome.Rejected(1, RejectionCode.LIMIT, "never")));
    assertFalse(
        Arrays.equals(
            digest(1, command, new Outcome.Rejected(1, RejectionCode.LIMIT, "no")),
            digest(1, command, new Outcome.Rejected(1, RejectionCode.FORBIDDEN, "no"))));
  }

  /// During an upgrade, old and new servers compare their digests.
  @Test
  void digestsEqualThoseOfEarlierVersions() {
    RunningDigest digest = new RunningDigest();
    digest.add(1, "{}".getBytes(UTF_8), new Outcome.Done(1));
    digest.add(2, "{\"v\":1}".getBytes(UTF_8), new Outcome.Sent(2, new ConversationId(3, 4), 5, 6));
    digest.add(3, new byte[0], new Outcome.Rejected(3, RejectionCode.NO_SUCH_MESSAGE, "x"));
    assertEquals(
        "5c2d1fbcd6e007ff2bc75553794fc095025ee20ac8bd0349b7113dd443942ccf",
        HexFormat.of().formatHex(digest.value()));
    assertEquals(
        new Digest(-967_254_053_323_610_693L, 3_004_433_828_532_704_118L),
        Digest.of("ab".getBytes(UTF_8), "c".getBytes(UTF_8)));
  }

  private static byte[] digest(long index, byte[] command, Outcome outcome) {
    RunningDigest digest = new RunningDigest();
    digest.add(index, command, outcome);
    return digest.value();
  }

  /// Returns random commands of every kind. They concern only a few accounts and rooms, so that
  /// they interact. Some are duplicates, and some reuse another request's id.
  private static List<Command> randomLog(RandomGenerator random) {
    List<Command> log = new ArrayList<>();
    long time = 0;
    for (int i = 0; i < COMMANDS; i++) {
      time += random.nextInt(8);
      if (!log.isEmpty() && random.nextInt(6) == 0) {
        log.add(log.get(Math.max(0, log.size() - 1 - random.nextInt(40))));
      } else {
        log.add(randomCommand(random, time, i));
      }
    }
    return log;
  }

  private static Command operators(RandomGenerator random, long time, long account) {
    RequestKey request = ChatBench.request(0, "a" + random.nextInt(50), "x");
    return switch (random.nextInt(7)) {
      case 3 -> new Command.SetInviteCode(time, request, code(random), 0, 3, 1);
      case 4 -> new Command.GiveRoom(time, request, 1L + random.nextInt(50), account);
      case 0 -> new Command.ResetPassword(time, request, account, "one-time");
      case 2 -> new Command.EndAccountSession(time, request, account, 1 + random.nextInt(100));
      case 1 -> TestCommands.announce(time, request, "soon");
      default -> new Command.DisableAccount(time, request, account, random.nextInt(3) == 0);
    };
  }

  /// Returns a request key. Sometimes its `since` is old, as if the client had been offline for a
  /// long time.
  private static RequestKey request(RandomGenerator random, long account, int number) {
    return new RequestKey(
        account,
        Optional.empty(),
        "q" + random.nextInt(200),
        ChatBench.payload("content " + random.nextInt(3)),
        random.nextBoolean()
            ? Optional.empty()
            : Optional.of((long) Math.max(0, number - random.nextInt(120))));
  }

  private static Command register(RandomGenerator random, long time, String name, String id) {
    return new Command.Register(
        time,
        ChatBench.registration(name, id),
        "hash",
        random.nextInt(3) == 0 ? Optional.of(code(random)) : Optional.empty(),
        0,
        true);
  }

  private static Digest code(RandomGenerator random) {
    return ChatBench.payload("code " + random.nextInt(3));
  }

  private static Command randomCommand(RandomGenerator random, long time, int number) {
    long account = 1L + random.nextInt(5);
    RequestKey request = request(random, account, number);
    long thing = 1L + random.nextInt(Math.max(1, number));
    ConversationId conversation =
        random.nextBoolean()
            ? ConversationId.direct(account, 1L + random.nextInt(5))
            : ConversationId.room(thing);
    if (number < 5) {
      return register(random, time, "user" + number, "r");
    }
    return switch (random.nextInt(32)) {
      case 0 -> register(random, time, "user" + random.nextInt(20), "r2");
      case 1 -> new Command.LogoutAll(time, request);
      case 2 ->
          new Command.CreateRoom(
              time, request, "#room" + random.nextInt(5), "topic", random.nextBoolean());
      case 3 -> new Command.JoinRoom(time, request, thing);
      case 4 -> TestCommands.leaveRoom(time, request, thing);
      case 5 -> new Command.MarkRead(time, request, conversation, random.nextInt(number));
      case 6 -> new Command.Seen(time, List.of(account));
      case 7 -> new Command.Noop();
      case 8 -> TestCommands.send(time, request, conversation, "re", Optional.of(thing));
      case 9 ->
          new Command.SetPassword(
              time, request, "hash " + random.nextInt(3), Digest.of(Digest.bytesOf("hash")));
      case 10 ->
          new Command.SetPreference(
              time,
              request,
              "name " + random.nextInt(3),
              random.nextBoolean() ? Optional.of("value") : Optional.empty());
      case 11 -> new Command.Block(time, request, 1L + random.nextInt(6));
      case 12 -> new Command.Unblock(time, request, 1L + random.nextInt(6));
      case 13 -> new Command.Invite(time, request, thing, 1L + random.nextInt(5));
      case 14 -> TestCommands.kick(time, request, thing, 1L + random.nextInt(5));
      case 15 ->
          new Command.SetRole(
              time,
              request,
              thing,
              1L + random.nextInt(5),
              ROLES.get(random.nextInt(ROLES.size())));
      case 16 -> new Command.SetTopic(time, request, thing, "topic " + random.nextInt(2));
      case 17 ->
          random.nextInt(8) == 0
              ? new Command.DeleteAccount(time, request, Digest.of(Digest.bytesOf("hash")))
              : new Command.Noop();
      case 18 ->
          new Command.Members(
              time, number < FROZEN_COMMANDS && random.nextInt(3) > 0, CommandCodec.VERSION);
      case 19 -> new Command.Ban(time, request, thing, 1L + random.nextInt(5));
      case 20 -> new Command.Unban(time, request, thing, 1L + random.nextInt(5));
      case 21 -> operators(random, time, account);
      case 22 ->
          new Command.Sessions(
              time,
              List.of(
                  new Command.SeenSession(account, 0, 1 + random.nextInt(100), "client", time)));
      case 23 ->
          new Command.EndSession(time, request, 1 + random.nextInt(100), random.nextInt(100));
      case 25, 26 -> new Command.SetInviteCode(time, request, code(random), thing, 2, 1);
      case 27 -> new Command.UseInviteCode(time, request, code(random));
      case 28 -> TestCommands.send(time, request, conversation, "@all", Optional.empty());
      case 24 ->
          new Command.Purge(time, conversation, LongStream.rangeClosed(1, number).boxed().toList());
      default -> TestCommands.send(time, request, conversation, "text", Optional.empty());
    };
  }
}
