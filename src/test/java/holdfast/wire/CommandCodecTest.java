package holdfast.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Identity;
import holdfast.chat.model.LoginId;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.StoredFile;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.util.Check;
import holdfast.util.RecordShape;
import holdfast.util.Since;
import holdfast.wire.CommandCodec.UnreadableCommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

public class CommandCodecTest {
  private static final long TIME = 1_790_000_000_123L;
  private static final Digest DIGEST = new Digest(-1, 0x0123456789abcdefL);

  /// An id of a later timeline takes all 63 bits.
  private static final long LARGE_ID = Long.MAX_VALUE;

  private static final RequestKey BY_OPERATOR =
      new RequestKey(0, Optional.empty(), "admin-1", new Digest(3, 4));
  private static final RequestKey BY_ALICE =
      new RequestKey(17, Optional.empty(), "c7f2-17 é\"", DIGEST);

  private static final RequestKey PLAIN = new RequestKey(17, Optional.empty(), "c7f2-17", DIGEST);

  /// Returns a SEND with nothing to escape, which is the common case.
  static Command.Send plainSend() {
    return TestCommands.send(TIME, PLAIN, ConversationId.direct(5, 9), "zoë 🐙", Optional.of(7L));
  }

  static List<Command.Write> writes() {
    List<Command.Write> all = new ArrayList<>(commonWrites());
    all.addAll(writesWithOptions());
    all.add(
        new Command.Send(
            TIME,
            PLAIN,
            ConversationId.room(9),
            new MessageContent("yes", false, List.of(), true),
            Optional.of(7L),
            Optional.empty()));
    all.add(new Command.SetProfile(TIME, BY_ALICE, Optional.of("Zoë"), "zoe", Optional.of("")));
    all.add(
        TestCommands.send(
            TIME,
            PLAIN,
            ConversationId.room(9),
            "look",
            Optional.empty(),
            false,
            List.of(
                new Attachment(
                    new StoredFile("a".repeat(32), 5, 900, "b".repeat(64)),
                    "ä.png",
                    "image/png",
                    Optional.of(new StoredFile("c".repeat(32), 5, 90, "d".repeat(64))),
                    4,
                    3))));
    all.add(new Command.CreateWebhook(TIME, BY_ALICE, LARGE_ID, DIGEST, "alerts"));
    all.add(new Command.EndWebhook(TIME, BY_ALICE, LARGE_ID, "00ff00ff00ff00ff"));
    all.add(TestCommands.postWebhook(TIME, BY_ALICE, DIGEST, "disk full"));
    all.addAll(writesOfVersion2());
    all.addAll(writesForGoingLive());
    all.addAll(writesWithAssumptions());
    return all;
  }

  private static List<Command.Write> writesWithAssumptions() {
    ConversationId room = ConversationId.room(9);
    MessageContent hi = MessageContent.plain("hi");
    Optional<String> bob = Optional.of("bob");
    return List.of(
        new Command.Send(
            TIME, PLAIN, room, hi, Optional.empty(), Optional.empty(), Optional.of(0L)),
        new Command.Edit(TIME, PLAIN, room, 7, "new", Optional.of(Command.Edit.digestOf("old"))),
        new Command.SetPreference(TIME, PLAIN, "ignore", bob, bob, Optional.empty()),
        new Command.SetPreference(TIME, PLAIN, "ignore", bob, Optional.empty(), bob),
        new Command.Withdraw(TIME, PLAIN.withdrawal(), Optional.of(LARGE_ID)));
  }

  /// A server of release 1.4 would apply them without their assumptions.
  @Test
  void writesWithAssumptionsNeedVersion5() {
    writesWithAssumptions()
        .forEach(write -> assertEquals(Command.VERSION_1_5, CommandCodec.versionNeeded(write)));
  }

  @Test
  void anAudienceWithAThreadNeedsVersion3() throws Exception {
    Audience audience = new Audience(List.of(3L, LARGE_ID), false, 7, List.of(3L));
    Command.Send reply =
        new Command.Send(
            TIME,
            PLAIN,
            ConversationId.room(9),
            MessageContent.plain("@bob"),
            Optional.of(7L),
            Optional.of(audience));
    byte[] encoded = CommandCodec.stamp(CommandCodec.body(reply), TIME);
    assertEquals(Command.VERSION_1_2, CommandCodec.versionOf(encoded));
    assertEquals(reply, CommandCodec.decode(encoded));
  }

  private static List<Command.Write> writesForGoingLive() {
    return List.of(
        new Command.CreateAccount(TIME, BY_OPERATOR, "bob", "$argon2id$", true),
        new Command.CreateAdministrator(TIME, BY_OPERATOR, "bob", "$argon2id$"),
        new Command.SetRegistration(TIME, BY_OPERATOR, Registration.TEAM));
  }

  /// A server of release 1.2 would read the new registration mode as `open`.
  @Test
  void writesForGoingLiveNeedVersion4() {
    writesForGoingLive()
        .forEach(write -> assertEquals(Command.VERSION_1_3, CommandCodec.versionNeeded(write)));
  }

  private static List<Command.Write> writesOfVersion2() {
    ConversationId room = ConversationId.room(9);
    Optional<Audience> nobody = Optional.of(new Audience(List.of(), false));
    Optional<Audience> some = Optional.of(new Audience(List.of(3L, LARGE_ID), true));
    return List.of(
        new Command.Send(
            TIME, PLAIN, room, MessageContent.plain("`@bob`"), Optional.empty(), nobody),
        new Command.Send(TIME, PLAIN, room, MessageContent.plain("@all"), Optional.of(7L), some),
        new Command.PostWebhook(TIME, PLAIN, DIGEST, "down", some),
        new Command.SsoRegister(
            TIME,
            new RequestKey(0, Optional.of("anna"), "r", DIGEST),
            new Identity("https://a", "7"),
            "Anna",
            "anna"),
        new Command.SsoLink(TIME, PLAIN, new Identity("https://a", "7"), DIGEST),
        new Command.MarkSeen(TIME, PLAIN, room, List.of(7L, LARGE_ID)),
        new Command.MuteThread(TIME, PLAIN, room, LARGE_ID, true),
        new Command.RemoveFiles(TIME, BY_OPERATOR, List.of("a".repeat(32))),
        new Command.SetAdministrator(TIME, BY_OPERATOR, LARGE_ID, false),
        new Command.CreateGroup(TIME, PLAIN, "#anna-bob", "Anna, Bob", List.of(3L, LARGE_ID)),
        new Command.SetRoom(
            TIME, PLAIN, 9, Optional.of("Büro"), Optional.of(RoomOptions.Posting.NOBODY)));
  }

  private static List<Command.Write> writesWithOptions() {
    return List.of(
        TestCommands.send(TIME, PLAIN, ConversationId.room(9), "full", Optional.empty(), true),
        new Command.Delete(
            TIME, BY_ALICE, ConversationId.room(9), List.of(7L), false, Optional.of("spam")),
        new Command.Kick(TIME, BY_ALICE, 9, LARGE_ID, Optional.of("spam")),
        new Command.LeaveRoom(TIME, BY_ALICE, 9, Optional.of("bye")),
        new Command.SetPrivate(TIME, BY_ALICE, 9, true),
        new Command.EnterAsGuest(TIME, new RequestKey(0, Optional.of("anna"), "~x", DIGEST)),
        new Command.Register(
            TIME,
            new RequestKey(0, Optional.of("anna"), "r", DIGEST),
            "$argon2id$",
            Optional.empty(),
            LARGE_ID,
            false),
        new Command.Register(
            TIME,
            new RequestKey(0, Optional.of("anna"), "r", DIGEST),
            "$argon2id$",
            Optional.empty(),
            0,
            true),
        new Command.SetRegistration(TIME, BY_OPERATOR, Registration.GUESTS),
        new Command.SetRetention(TIME, BY_OPERATOR, 604_800_000),
        new Command.SetHold(TIME, BY_OPERATOR, 9, false),
        new Command.SetSsoRequired(TIME, BY_OPERATOR, true),
        new Command.SetSsoExempt(TIME, BY_OPERATOR, 7, false),
        new Command.EraseAccount(TIME, BY_OPERATOR, 7, List.of(3L), true),
        new Command.RenameAccount(TIME, BY_OPERATOR, 7, "robert"),
        new Command.RenameRoom(TIME, BY_ALICE, 9, "#s"),
        new Command.SetExternal(TIME, BY_OPERATOR, 7, false),
        new Command.AddAccounts(TIME, BY_OPERATOR, 9, List.of(3L, LARGE_ID)),
        new Command.SetDefaultRoom(TIME, BY_OPERATOR, 9, false),
        new Command.AddMembers(TIME, PLAIN, 9, List.of(3L, LARGE_ID)),
        new Command.SetRoom(TIME, PLAIN, 9, Optional.empty(), Optional.empty(), Optional.of(false)),
        new Command.SetInviteCode(TIME, BY_OPERATOR, new Digest(1, 2), 0, 1, 7, List.of(3L, 4L)),
        new Command.SetReadOnly(TIME, BY_OPERATOR, true));
  }

  private static List<Command.Write> commonWrites() {
    return Stream.concat(
            Stream.<Command.Write>of(
                TestCommands.register(
                    TIME,
                    new RequestKey(0, Optional.of("alice"), "r", DIGEST),
                    "$argon2id$v=19$m=19456,t=2,p=1$c2FsdA$aGFzaA"),
                new Command.LogoutAll(TIME, BY_ALICE),
                TestCommands.send(
                    TIME,
                    BY_ALICE,
                    new ConversationId(3, LARGE_ID),
                    "line\n\t\"quoted\\\" 🐙 é \u0001",
                    Optional.empty()),
                TestCommands.send(
                    TIME, BY_ALICE, ConversationId.room(LARGE_ID), "x", Optional.of(LARGE_ID)),
                TestCommands.send(
                    TIME, BY_ALICE, ConversationId.direct(5, 5), "x", Optional.empty()),
                plainSend(),
                TestCommands.send(TIME, PLAIN, ConversationId.room(9), "", Optional.empty()),
                new Command.Edit(TIME, BY_ALICE, ConversationId.room(9), LARGE_ID, "zoë 🐙"),
                TestCommands.delete(
                    TIME, BY_ALICE, ConversationId.direct(4, 9), List.of(1L, LARGE_ID), true),
                TestCommands.delete(TIME, BY_ALICE, ConversationId.room(9), List.of(7L), false),
                new Command.React(TIME, BY_ALICE, ConversationId.room(9), LARGE_ID, "🐙", true),
                new Command.MarkRead(TIME, BY_ALICE, ConversationId.room(9), 0),
                new Command.MarkRead(TIME, BY_ALICE, ConversationId.direct(9, 4), LARGE_ID),
                new Command.CreateRoom(TIME, BY_ALICE, "#r", "a topic", true),
                new Command.JoinRoom(TIME, BY_ALICE, 9),
                TestCommands.leaveRoom(TIME, BY_ALICE, LARGE_ID),
                new Command.SetPassword(TIME, BY_ALICE, "$argon2id$v=19$x", new Digest(7, -8)),
                new Command.DeleteAccount(TIME, BY_ALICE, new Digest(7, -8)),
                new Command.SetPreference(TIME, BY_ALICE, "mute.@bob", Optional.of("\n\"yes\"")),
                new Command.SetPreference(TIME, BY_ALICE, "mute.@bob", Optional.empty()),
                new Command.Block(TIME, BY_ALICE, LARGE_ID),
                new Command.Unblock(TIME, BY_ALICE, 9),
                new Command.Invite(TIME, BY_ALICE, LARGE_ID, 9),
                TestCommands.kick(TIME, BY_ALICE, 9, LARGE_ID),
                new Command.Ban(TIME, BY_ALICE, 9, LARGE_ID),
                new Command.ResetPassword(TIME, BY_OPERATOR, LARGE_ID, "$argon2id$"),
                new Command.DisableAccount(TIME, BY_OPERATOR, 9, true),
                new Command.EndSession(TIME, BY_ALICE, 123_456_789, 0),
                new Command.EndSession(TIME, BY_ALICE, 123_456_789, 987_654_321),
                new Command.UseTicket(
                    TIME, BY_ALICE, 3, 123_456_789, 987_654_321, TIME + 60_000, "phone"),
                new Command.SetPush(TIME, BY_ALICE, 7, Optional.empty())),
            moreCommonWrites().stream())
        .toList();
  }

  private static List<Command.Write> moreCommonWrites() {
    return List.of(
        new Command.SetPush(
            TIME,
            BY_ALICE,
            7,
            Optional.of(new LoginSession.Subscription("https://a/b", "BA", "AA"))),
        new Command.EndPush(TIME, BY_ALICE, "https://a/b"),
        new Command.EndAccountSession(TIME, BY_OPERATOR, LARGE_ID, 123_456_789),
        TestCommands.announce(TIME, BY_OPERATOR, "soon \"🐙\""),
        new Command.Announce(TIME, BY_OPERATOR, "soon", 7_200),
        TestCommands.register(
            TIME,
            new RequestKey(0, Optional.of("alice"), "r", DIGEST),
            "$argon2id$",
            Optional.of(new Digest(7, -8))),
        new Command.CreateAccount(TIME, BY_OPERATOR, "bob", "$argon2id$", false),
        new Command.GiveRoom(TIME, BY_OPERATOR, LARGE_ID, 9),
        new Command.DeleteRoom(TIME, BY_ALICE, LARGE_ID),
        new Command.DeleteAccount(TIME, BY_ALICE, new Digest(7, -8), List.of(LARGE_ID)),
        new Command.RemoveRoom(TIME, BY_OPERATOR, LARGE_ID),
        new Command.RemoveAccount(TIME, BY_OPERATOR, 9, List.of(LARGE_ID), true),
        new Command.RemoveAccount(TIME, BY_OPERATOR, 9, List.of(), false, 7),
        new Command.DisableAccount(TIME, BY_OPERATOR, 9, true, 7),
        new Command.CreateAccount(TIME, BY_OPERATOR, "bob", "$argon2id$", true, 7),
        new Command.ResetPassword(TIME, BY_OPERATOR, 9, "$argon2id$", true),
        new Command.SetBot(TIME, BY_OPERATOR, 9, false, 7),
        new Command.RemoveMessages(TIME, BY_OPERATOR, 9, ConversationId.room(3), List.of(LARGE_ID)),
        new Command.ImportAccount(
            TIME, BY_OPERATOR, 1, 2, "bob", "Bob", "bob", true, false, Optional.empty()),
        new Command.ImportRoom(TIME, BY_OPERATOR, 1, 2, "#r", "soon", true, RoomOptions.DEFAULT),
        new Command.ImportDirect(TIME, BY_OPERATOR, 1, 2, ConversationId.direct(3, 4)),
        new Command.ImportMessage(
            TIME,
            BY_ALICE,
            ConversationId.room(9),
            2,
            "hi",
            Optional.of(1L),
            5,
            false,
            true,
            List.of(new Command.ImportedReaction("+", 3)),
            List.of(),
            0,
            false),
        new Command.ImportMember(TIME, BY_OPERATOR, ConversationId.room(9), 3, true),
        new Command.EndImport(TIME, BY_OPERATOR, 2, List.of(1L), false),
        new Command.IssueClaim(TIME, BY_OPERATOR, 3, "?1-2", Optional.empty()),
        new Command.SetRegistration(TIME, BY_OPERATOR, Registration.INVITE),
        new Command.SetInviteCode(TIME, BY_OPERATOR, new Digest(7, -8), 0, 1_000, 365),
        new Command.SetInviteCode(TIME, BY_ALICE, new Digest(7, -8), LARGE_ID, 0, 1),
        new Command.UseInviteCode(TIME, BY_ALICE, new Digest(-7, 8)),
        new Command.Unban(TIME, BY_ALICE, 9, LARGE_ID),
        new Command.SetRole(TIME, BY_ALICE, 9, 17, RoomRole.OWNER),
        new Command.SetRole(TIME, BY_ALICE, 9, 17, RoomRole.MODERATOR),
        new Command.SetRole(TIME, BY_ALICE, 9, 17, RoomRole.MEMBER),
        new Command.SetTopic(TIME, BY_ALICE, 9, ""),
        new Command.Pin(TIME, BY_ALICE, 9, LARGE_ID, true),
        new Command.Save(TIME, BY_ALICE, ConversationId.room(9), LARGE_ID, true));
  }

  @ParameterizedTest
  @MethodSource("writes")
  void everyWriteIsReadAsItWasWrittenAndStamped(Command.Write write) throws Exception {
    byte[] stamped = CommandCodec.stamp(CommandCodec.body(write), TIME);
    assertEquals(write, CommandCodec.decode(stamped));
    assertEquals(OptionalLong.of(TIME), CommandCodec.timeOf(stamped));
    assertTrue(new CommandCodec().membershipOf(new LogEntry(5, 1, stamped)).isEmpty());
  }

  @ParameterizedTest
  @MethodSource("writes")
  void everyWriteKeepsItsLoginWithoutNeedingANewerVersion(Command.Write write) throws Exception {
    String body =
        new String(CommandCodec.body(write), UTF_8)
            .replaceFirst("\"digest\":\"[^\"]+\"", "$0,\"login\":[" + LARGE_ID + ",5]");
    Command.Write read =
        (Command.Write) CommandCodec.decode(CommandCodec.stamp(body.getBytes(UTF_8), TIME));
    assertEquals(write.request().sentBy(new LoginId(LARGE_ID, 5)), read.request());
    assertEquals(body, new String(CommandCodec.body(read), UTF_8));
  }

  @Test
  void everyKindOfWriteIsTested() {
    TreeSet<String> tested = new TreeSet<>();
    writes().forEach(write -> tested.add(write.getClass().getName()));
    assertEquals(RecordShape.records(Command.Write.class).size(), tested.size());
  }

  @Test
  void commandsAreCompactTextThatBeginsWithTheVersion() {
    assertEquals(
        """
        {"v":1,"time":1790000000123,"type":"SEND","account":17,"request_id":"r",\
        "digest":"AAAAAAAAAAEAAAAAAAAAAg","direct":[3,4],"text":"hi","reply_to":2}\
        """,
        text(
            CommandCodec.stamp(
                CommandCodec.body(
                    TestCommands.send(
                        0,
                        new RequestKey(17, Optional.empty(), "r", new Digest(1, 2)),
                        ConversationId.direct(4, 3),
                        "hi",
                        Optional.of(2L))),
                TIME)));
    assertEquals("{\"v\":1,\"type\":\"NOOP\"}", text(CommandCodec.noop()));
    assertEquals(
        "{\"v\":1,\"type\":\"SEEN\",\"accounts\":[1,2]}",
        text(CommandCodec.body(new Command.Seen(0, List.of(1L, 2L)))));
    assertEquals(
        """
        {"v":1,"time":5,"type":"MEMBERS","members":[{"server_id":"1","host":"::1",\
        "client_port":8091,"peer_port":8081,"voter":true,"member_key":"00ff"}],"retired":[2,7]}\
        """,
        text(
            CommandCodec.members(
                5,
                new Membership(
                    3,
                    List.of(
                        new Member(new ServerId(1), "::1", 8091, 8081, true, Optional.of("00ff"))),
                    List.of(new ServerId(7), new ServerId(2))),
                false)));
  }

  @Test
  void seenAndNoopAreReadAsTheyWereWritten() throws Exception {
    Command.Seen seen = new Command.Seen(TIME, List.of(1L, LARGE_ID));
    assertEquals(seen, CommandCodec.decode(CommandCodec.stamp(CommandCodec.body(seen), TIME)));
    assertEquals(new Command.Noop(), CommandCodec.decode(CommandCodec.noop()));
    assertTrue(CommandCodec.timeOf(CommandCodec.noop()).isEmpty());
  }

  @Test
  void membershipEntriesAreReadAsTheyWereWritten() throws Exception {
    List<Member> members =
        List.of(
            new Member(new ServerId(1), "10.0.0.1", 8091, 8081, true, Optional.of("00ff")),
            new Member(new ServerId(4095), "b.example", 8092, 8082, false, Optional.empty()),
            new Member(new ServerId(5), "10.0.0.5", 8095, 8085, true, Optional.of("01"))
                .movedTo("10.0.0.6", 8095, 8085));
    byte[] key = new byte[32];
    key[0] = -1;

    byte[] bootstrap = CommandCodec.bootstrap(TIME, "abcd", key, members, 1);
    Command.Found found = (Command.Found) CommandCodec.decode(bootstrap);
    assertEquals(TIME, found.time());
    assertEquals("abcd", found.clusterId());
    assertArrayEquals(key, found.tokenKey());
    CommandCodec codec = new CommandCodec();
    assertEquals(
        Optional.of(new Membership(1, 1, members, List.of())),
        codec.membershipOf(new LogEntry(1, 1, bootstrap)));

    List<ServerId> retired = List.of(new ServerId(3), new ServerId(17));
    byte[] changed = CommandCodec.members(TIME, new Membership(0, members, retired), false);
    assertEquals(TestCommands.members(TIME, false), CommandCodec.decode(changed));
    byte[] outside = CommandCodec.members(TIME, new Membership(0, members, retired), true);
    assertEquals(TestCommands.members(TIME, true), CommandCodec.decode(outside));
    assertEquals(
        Optional.of(new Membership(77, 2, members, retired)),
        codec.membershipOf(new LogEntry(77, 2, changed)));
    assertEquals(OptionalLong.of(TIME), CommandCodec.timeOf(changed));
  }

  @Test
  void textThatLooksLikeAMembershipEntryIsNotOne() {
    Command.Send send =
        TestCommands.send(
            TIME,
            BY_ALICE,
            ConversationId.room(9),
            "{\"v\":1,\"time\":5,\"type\":\"MEMBERS\",\"members\":[]}",
            Optional.empty());
    byte[] stamped = CommandCodec.stamp(CommandCodec.body(send), TIME);
    assertTrue(new CommandCodec().membershipOf(new LogEntry(5, 1, stamped)).isEmpty());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"v\":9,\"time\":5,\"type\":\"NOOP\"}",
        "{\"v\":1,\"time\":5,\"type\":\"TELEPORT\"}",
        "{\"v\":1,\"time\":5,\"type\":\"JOIN_ROOM\",\"account\":1,\"request_id\":\"r\","
            + "\"digest\":\"AAAAAAAAAAEAAAAAAAAAAg\"}",
        "{\"v\":1,\"time\":5,\"type\":\"JOIN_ROOM\",\"account\":1,\"request_id\":\"r\","
            + "\"digest\":\"short\",\"room\":1}",
        "{\"v\":1,\"time\":5,\"type\":\"MARK_READ\",\"account\":1,\"request_id\":\"r\","
            + "\"digest\":\"AAAAAAAAAAEAAAAAAAAAAg\",\"direct\":[4,3],\"message\":1}",
        "{\"v\":1,\"time\":5,\"type\":\"SET_ROLE\",\"account\":1,\"request_id\":\"r\","
            + "\"digest\":\"AAAAAAAAAAEAAAAAAAAAAg\",\"room\":1,\"whom\":2,\"role\":\"king\"}",
        "{\"v\":1,\"time\":5,\"type\":\"DELETE_ACCOUNT\",\"account\":1,\"request_id\":\"r\","
            + "\"digest\":\"AAAAAAAAAAEAAAAAAAAAAg\",\"verified\":\"short\"}",
        "{\"v\":1,\"time\":5,\"type\":\"PURGE\",\"room\":0,\"messages\":[1]}",
        "{\"v\":1,\"time\":5,\"type\":\"SEEN\"}",
        "{\"v\":1,\"type\":\"SEEN\",\"accounts\":[1]}",
        "{\"v\":1,\"time\":5,\"type\":\"NOOP\"",
        "{}",
        "[]",
        ""
      })
  void anUnreadableCommandIsReported(String command) {
    assertThrows(
        UnreadableCommandException.class, () -> CommandCodec.decode(command.getBytes(UTF_8)));
  }

  @Test
  void fieldsOfLaterReleasesAreIgnored() throws Exception {
    assertEquals(
        new Command.Noop(),
        CommandCodec.decode("{\"v\":1,\"type\":\"NOOP\",\"origin\":{\"x\":[1]}}".getBytes(UTF_8)));
  }

  /// Commands of made-up later versions.
  @Since(2)
  public record Teleport(@Since(3) Optional<String> via, Speed speed) {
    public enum Speed {
      LIGHT,
      @Since(4)
      WARP
    }
  }

  @Test
  void aCommandHasTheVersionThatIntroducedIt() {
    assertEquals(1, CommandCodec.versionOf(CommandCodec.body(plainSend())));
    writesOfVersion2().forEach(write -> assertEquals(2, CommandCodec.versionNeeded(write)));
    assertEquals(
        2, CommandCodec.versionNeeded(new Teleport(Optional.empty(), Teleport.Speed.LIGHT)));
    assertEquals(
        3, CommandCodec.versionNeeded(new Teleport(Optional.of("x"), Teleport.Speed.LIGHT)));
    assertEquals(
        4, CommandCodec.versionNeeded(new Teleport(Optional.empty(), Teleport.Speed.WARP)));
    byte[] next = CommandCodec.stamp("{\"v\":2,\"type\":\"TELEPORT\"}".getBytes(UTF_8), TIME);
    assertEquals(2, CommandCodec.versionOf(next));
    assertEquals(OptionalLong.of(TIME), CommandCodec.timeOf(next));
    assertEquals(0, CommandCodec.versionOf(new byte[0]));
  }

  @Test
  void aMembershipRecordsTheNewestVersionThatAllMembersCanRead() throws Exception {
    Membership members = new Membership(0, List.of());
    assertEquals(
        new Command.Members(TIME, true, 2),
        CommandCodec.decode(CommandCodec.members(TIME, members, true, 2)));
    assertEquals(1, CommandCodec.versionOf(CommandCodec.members(TIME, members, true, 2)));
    assertEquals(
        3,
        CommandCodec.versionOf(CommandCodec.members(TIME, members, true, 3)),
        "release 1.1 must not apply the entry that migrates the schema");
    assertFalse(text(CommandCodec.members(TIME, members, true, 1)).contains("command_version"));
  }

  @Test
  void aCommandIsStampedOnce() {
    byte[] stamped = CommandCodec.stamp(CommandCodec.noop(), TIME);
    assertEquals("{\"v\":1,\"time\":1790000000123,\"type\":\"NOOP\"}", text(stamped));
    assertThrows(Check.InvariantException.class, () -> CommandCodec.stamp(stamped, TIME));
    assertThrows(
        Check.InvariantException.class, () -> CommandCodec.stamp("{}".getBytes(UTF_8), TIME));
  }

  private static String text(byte[] bytes) {
    return new String(bytes, UTF_8);
  }
}
