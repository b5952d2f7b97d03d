package holdfast.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.ConditionCode;
import holdfast.api.ErrorCode;
import holdfast.api.NoLink;
import holdfast.api.OkPayload;
import holdfast.api.RequestTypes;
import holdfast.api.SampleRequests;
import holdfast.api.ServerAddress;
import holdfast.api.ServerEvent;
import holdfast.api.ServerStatus;
import holdfast.api.StatusCondition;
import holdfast.api.TestPayloads;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.wire.ClientCodec.RequestFrame;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests that frames survive a round trip, and match the tables of the protocol document.
class ClientCodecTest {
  private static final String INDEX = "i2.3fa9c012.x";
  private static final String CURSOR = "c2.3fa9c012.4.0";
  private static final String START = "c2.3fa9c012.0.0";

  private static byte[] body(byte[] line) {
    assertEquals('\n', line[line.length - 1]);
    return Arrays.copyOf(line, line.length - 1);
  }

  private static Optional<String> none() {
    return Optional.empty();
  }

  private static Optional<Long> none(int ignored) {
    return Optional.empty();
  }

  @ParameterizedTest
  @MethodSource("holdfast.api.SampleRequests#all")
  void everyRequestIsParsedAsItWasWritten(ClientRequest request) throws FrameException {
    assertEquals(
        new RequestFrame(SampleLines.id(request), request),
        ClientCodec.parse(body(SampleLines.of(request))));
  }

  @Test
  void everyRequestTypeIsTested() {
    TreeSet<String> tested = new TreeSet<>();
    SampleRequests.all().forEach(request -> tested.add(RequestTypes.of(request)));
    assertEquals(new TreeSet<>(RequestTypes.names()), tested);
  }

  private static final OkPayload.HistoryMessage EDITED =
      new OkPayload.HistoryMessage(
          3,
          "bob",
          "hi",
          5,
          Optional.of(9L),
          false,
          none(0),
          Map.of(),
          none(),
          false,
          false,
          true,
          List.of(),
          false,
          none(0),
          List.of(),
          false,
          Optional.empty(),
          List.of());

  private static final OkPayload.HistoryMessage DELETED =
      new OkPayload.HistoryMessage(
          4, "bob", "", 5, none(0), true, none(0), Map.of(), none(), false);

  @Test
  void reasonForAMissingLinkIsReadWithOrWithoutItsCode() throws Exception {
    String row = new String(Json.write(aStatus()), StandardCharsets.UTF_8).substring(1);
    Map<String, NoLink> reasons =
        Map.of(
            "'why':'is starting'", new NoLink("is starting", ""),
            "'why':'runs late','why_code':'LATER'", new NoLink("runs late", "LATER"));
    for (var reason : reasons.entrySet()) {
      String json = "{" + reason.getKey().replace('\'', '"') + "," + row;
      assertEquals(
          Optional.of(reason.getValue()),
          Json.read(ServerStatus.class, json.getBytes(StandardCharsets.UTF_8)).why());
    }
  }

  private static ServerStatus aStatus() {
    return new ServerStatus(
        "1",
        "h",
        8091,
        8081,
        "PRIMARY",
        7,
        true,
        12,
        11,
        10,
        true,
        0,
        4,
        "0.1.0",
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static OkPayload conversations() {
    return new OkPayload.Conversations(
        List.of(
            TestPayloads.conversation(
                "@bob",
                9,
                7,
                2,
                0,
                Optional.of(new OkPayload.LastMessage(9, "bob", "hi 🐙", 5, false))),
            TestPayloads.conversation(
                "#r", 9, 7, 2, 1, Optional.of(new OkPayload.LastMessage(9, "bob", "", 5, true))),
            TestPayloads.conversation("#empty", 0, 0, 0, 0, Optional.empty())),
        false,
        Optional.empty());
  }

  private static OkPayload elections() {
    return new OkPayload.Elections(
        1_795_219_200_000L,
        List.of(
            new OkPayload.Election(
                7,
                "3",
                1_795_219_100_000L,
                List.of(),
                Optional.empty(),
                Optional.of(
                    new OkPayload.PrimaryLoss(1_795_219_150_000L, "its process has ended"))),
            new OkPayload.Election(
                8,
                "1",
                1_795_219_150_084L,
                List.of("1", "2"),
                Optional.of(84L),
                Optional.empty())));
  }

  static Stream<OkPayload> payloads() {
    return Stream.concat(serverAndAccountPayloads(), conversationPayloads());
  }

  private static Stream<OkPayload> serverAndAccountPayloads() {
    List<ServerAddress> one = List.of(new ServerAddress("1", "::1", 8091));
    ServerStatus status = aStatus();
    return Stream.of(
        new OkPayload.Empty(),
        new OkPayload.HelpText("one\ntwo"),
        new OkPayload.Ticket("t1.x"),
        new OkPayload.QrCode(List.of("10", "01")),
        new OkPayload.SsoUrl("https://login.example.org/auth?state=x"),
        new OkPayload.SsoToken("anna", "h1.t"),
        new OkPayload.AppPassword("h1.t"),
        elections(),
        new OkPayload.Pong(Optional.of("i2.x")),
        TestPayloads.hello(1, "c", "2", "BACKUP", 7, Optional.of("1"), one, false, none()),
        TestPayloads.hello(1, "c", "2", "CANDIDATE", 7, none(), List.of(), true, Optional.of("i")),
        TestPayloads.with(
            TestPayloads.status(
                List.of(status, status),
                Optional.of("1"),
                7,
                3,
                2,
                false,
                none(),
                Optional.of("the log is large")),
            Optional.empty(),
            none()),
        TestPayloads.with(
            TestPayloads.status(
                List.of(), none(), 7, 3, 0, false, Optional.of("no majority"), none()),
            Optional.empty(),
            none()),
        TestPayloads.status(List.of(), none(), 7, 3, 0, false, Optional.of("no majority"), none()),
        TestPayloads.with(
            TestPayloads.status(
                List.of(), none(), 7, 3, 0, false, Optional.of("no majority"), none()),
            Optional.of(
                List.of(
                    StatusCondition.of(ConditionCode.NO_QUORUM, new ServerId(1), "no majority"))),
            Optional.of("ab12")),
        new OkPayload.Written(INDEX, OptionalInt.empty()),
        new OkPayload.Written(INDEX, OptionalInt.of(5)),
        new OkPayload.Accepted(),
        new OkPayload.Registered("alice", INDEX, OptionalInt.of(3)),
        new OkPayload.Sent("@bob", 4, 1_790_000_000_000L, INDEX, OptionalInt.empty()),
        new OkPayload.Sent("#r", 4, 1_790_000_000_000L, INDEX, OptionalInt.of(5)),
        TestPayloads.loggedIn(
            "alice", "h1.t", START, new OkPayload.Unread(12, 3), 1_790_000_000_000L, true),
        new OkPayload.Users(List.of(TestPayloads.user("bob", true, 5, false)), true),
        new OkPayload.Users(List.of(TestPayloads.user("bob", true, 5, true)), true),
        new OkPayload.Accounts(
            List.of(
                new OkPayload.AccountState(
                    "bob",
                    4,
                    5,
                    true,
                    true,
                    false,
                    false,
                    false,
                    false,
                    false,
                    none(),
                    false,
                    false,
                    Optional.empty(),
                    Optional.empty(),
                    none())),
            false),
        new OkPayload.Existence(true, false),
        new OkPayload.PasswordSet("h1.t", INDEX, OptionalInt.of(3)),
        new OkPayload.PasswordSet("h1.t", INDEX, OptionalInt.empty()),
        new OkPayload.Preferences(Map.of("mute.@bob", "yes"), Optional.empty()),
        new OkPayload.Preferences(Map.of(), Optional.empty()));
  }

  private static Stream<OkPayload> conversationPayloads() {
    return Stream.of(
        conversations(),
        new OkPayload.History(
            List.of(
                new OkPayload.HistoryMessage(
                    1, "bob", "hi", 5, none(0), Map.of(), Optional.of("r-1"), false),
                new OkPayload.HistoryMessage(
                    2,
                    "alice",
                    "hi",
                    6,
                    Optional.of(1L),
                    Map.of("🐙", List.of("bob", "alice")),
                    none(),
                    true)),
            true),
        new OkPayload.History(List.of(EDITED, DELETED), false),
        new OkPayload.SearchResults(
            List.of(new OkPayload.FoundMessage("#r", EDITED)), Optional.of("s1.x"), true, true),
        new OkPayload.SearchResults(List.of(), none(), false, false),
        new OkPayload.Rooms(
            List.of(
                new OkPayload.RoomInfo(
                    "#r", "t", true, 2, true, false, OkPayload.RoomOptionsInfo.NONE)),
            false),
        new OkPayload.Rooms(
            List.of(
                new OkPayload.RoomInfo(
                    "#r", "t", true, 2, false, true, OkPayload.RoomOptionsInfo.NONE)),
            false),
        new OkPayload.Members(
            List.of(new OkPayload.MemberInfo("bob", "owner", false, false)),
            false,
            Optional.empty()),
        new OkPayload.Sessions(
            List.of(
                new OkPayload.SessionInfo(123_456_789, "console/0.1", 4, 5, true),
                new OkPayload.SessionInfo(987_654_321, "", 4, 5, false)),
            List.of()),
        new OkPayload.Bans(List.of(new OkPayload.BanInfo("bob", "alice", 5)), false),
        new OkPayload.Synced(Optional.of(START), true, false),
        new OkPayload.Synced(none(), false, true));
  }

  static Stream<OkPayload> operatorsPayloads() {
    return Stream.concat(
        Stream.of(
            new OkPayload.Invitation(Optional.of("#r"), Optional.of("alice"), Optional.empty()),
            new OkPayload.Profiles(
                List.of(
                    new OkPayload.ProfileInfo(
                        "anna", Optional.of("Anna"), Optional.of("7"), none(), Optional.empty())),
                List.of("jo"),
                Optional.of(false)),
            new OkPayload.Webhooks(
                List.of(new OkPayload.WebhookInfo("00ff", "ci[bot]", "bob", 5, true))),
            new OkPayload.Push("BA", Optional.of("https://a/b")),
            new OkPayload.Push("BA", Optional.empty()),
            new OkPayload.AdminChallenge("00ff", "ab12"),
            new OkPayload.PrimaryMoved("2", 8),
            new OkPayload.InviteCodes(
                List.of(
                    new OkPayload.InviteCodeInfo(
                        "id-00ff00ff00ff00ff", Optional.of("#r"), 2, 5, Optional.of("alice")),
                    new OkPayload.InviteCodeInfo(
                        "id-00ff00ff00ff00fe", Optional.empty(), 1, 5, Optional.empty())),
                true),
            new OkPayload.Exported(
                Optional.of(
                    new OkPayload.ExportedAccount(
                        "bob",
                        4,
                        5,
                        true,
                        Map.of("theme", "dark"),
                        List.of("eve"),
                        List.of(new OkPayload.ExportedRoom("#r", "owner")),
                        none(),
                        none())),
                List.of(),
                Optional.of("i2.3fa9c012.0"),
                none(),
                List.of()),
            new OkPayload.Exported(
                Optional.of(
                    new OkPayload.ExportedAccount(
                        "bob",
                        4,
                        5,
                        true,
                        Map.of("theme", "dark"),
                        List.of("eve"),
                        List.of(new OkPayload.ExportedRoom("#r", "owner")),
                        Optional.of("Bob"),
                        Optional.empty())),
                List.of(),
                Optional.of("i2.3fa9c012.0"),
                Optional.empty(),
                List.of("key")),
            new OkPayload.BackupPart(new SnapshotPart("", "a 1", 3, false, 65_537, new byte[] {7})),
            new OkPayload.BackupPiece("Bw=="),
            new OkPayload.Uploaded(9, 131_072, 1, 2),
            new OkPayload.ImportItems(
                List.of(new OkPayload.ImportItem(1, 2, "#r", 3, 4, 5, true, false, 0)),
                true,
                6,
                7,
                Optional.empty(),
                Optional.empty(),
                false,
                false,
                Optional.empty()),
            new OkPayload.ImportItems(
                List.of(new OkPayload.ImportItem(1, 2, "#r", 3, 4, 5, false, false, 2)),
                false,
                6,
                7,
                Optional.empty(),
                none(),
                true,
                true,
                Optional.of(8L)),
            new OkPayload.ImportName(true, false, Optional.empty(), false),
            new OkPayload.ImportName(true, false, Optional.of(false), true),
            new OkPayload.Tally(6, 5, 4, 3, 2, 1),
            new OkPayload.Links(List.of(new OkPayload.Link("a".repeat(32), "/f/x"))),
            new OkPayload.Checked(12, 0, none(), List.of(), List.of("torn")),
            new OkPayload.Unreplayables(0, 0, List.of(), false),
            new OkPayload.Unreplayables(
                3,
                2,
                List.of(new OkPayload.UnreplayableCommand(1, 7, "{\"v\":1}", "the name is taken")),
                true)),
        moreOperatorsPayloads());
  }

  private static Stream<OkPayload> moreOperatorsPayloads() {
    return Stream.of(
        new OkPayload.HandOverPreview(
            List.of(
                new OkPayload.HandOverItem(
                    OkPayload.HandOverItem.Type.ROOM,
                    Optional.of("#r"),
                    none(),
                    Optional.of("anna"),
                    false,
                    Optional.of(3L))),
            2,
            1,
            Optional.of(200L)),
        new OkPayload.AllRooms(
            List.of(
                new OkPayload.RoomState(
                    "#r",
                    true,
                    false,
                    new OkPayload.RoomAccounts(0, 0, List.of()),
                    new OkPayload.RoomAccounts(1, 1, List.of("anna")),
                    3,
                    Optional.of(5L),
                    false,
                    1,
                    false)),
            false),
        new OkPayload.AddedAccounts(
            2, List.of(new OkPayload.SkippedAccount("bob", "banned")), false, "i2.3fa9c012.2s"),
        new OkPayload.Retention(7, Optional.of("restore"), Optional.of(5L), 3),
        new OkPayload.History(List.of(), false, Optional.empty(), 4),
        new OkPayload.RemovedMessages("anna", 3, Optional.of("next"), 0, false),
        new OkPayload.Checked(
            1_012,
            1_000,
            Optional.of("ab"),
            List.of(new OkPayload.TableCheck("message", 12, 5, "cd")),
            List.of()),
        new OkPayload.DatabaseAccepted(true),
        new OkPayload.TableSlice(
            12,
            "cd",
            Optional.of("-5"),
            List.of(new OkPayload.TableRow(List.of("7"), Map.of("text", "'a'"))),
            true),
        new OkPayload.FileUsage(
            2, 900, 1 << 20, List.of(new OkPayload.AccountUsage("bob", 2, 900))),
        new OkPayload.StoredFiles(
            List.of(
                new OkPayload.StoredFileInfo(
                    "a".repeat(32), "bob", 5, 9, Optional.of("a.png"), Optional.of("#r"), false)),
            Optional.of(2L),
            Optional.of(900L),
            Optional.of("s1.7")),
        new OkPayload.AdminActions(
            List.of(
                new OkPayload.ActionInfo(
                    5,
                    Optional.of("anna"),
                    "give_room",
                    Optional.of("bob"),
                    Optional.of("#r"),
                    none())),
            none()),
        new OkPayload.Rooms(
            List.of(
                new OkPayload.RoomInfo(
                    "#r",
                    "",
                    false,
                    2,
                    true,
                    false,
                    new OkPayload.RoomOptionsInfo(
                        Optional.of("Büro"), Optional.of("nobody"), false))),
            false));
  }

  @ParameterizedTest
  @MethodSource({"payloads", "operatorsPayloads", "guestsPayloads", "threadsPayloads"})
  void everyPayloadSurvivesARoundTrip(OkPayload payload) throws FrameException {
    ServerFrame frame = ClientCodec.parseServer(body(ClientCodec.ok(Optional.of("17"), payload)));
    ServerFrame.Ok ok = (ServerFrame.Ok) frame;
    assertEquals(Optional.of("17"), ok.id());
    assertEquals(payload, ClientCodec.payload(payload.getClass(), ok.payload()));
  }

  @Test
  void everyKindOfPayloadIsTested() {
    TreeSet<String> tested = new TreeSet<>();
    Stream.of(payloads(), operatorsPayloads(), threadsPayloads())
        .flatMap(some -> some)
        .forEach(payload -> tested.add(payload.getClass().getName()));
    TreeSet<String> known = new TreeSet<>();
    for (Class<?> kind : OkPayload.class.getPermittedSubclasses()) {
      known.add(kind.getName());
    }
    assertEquals(known, tested);
  }

  static Stream<OkPayload> threadsPayloads() {
    OkPayload.HistoryMessage root =
        new OkPayload.HistoryMessage(
            3,
            "bob",
            "@all",
            5,
            none(0),
            false,
            none(0),
            Map.of(),
            none(),
            false,
            false,
            false,
            List.of(),
            true,
            none(0),
            List.of(),
            false,
            Optional.of(new OkPayload.ThreadInfo(1, List.of("anna"), 4, 1)),
            List.of());
    OkPayload.HistoryMessage reply =
        new OkPayload.HistoryMessage(
            4,
            "anna",
            "yes",
            5,
            none(0),
            false,
            Optional.of(3L),
            Map.of(),
            none(),
            false,
            false,
            false,
            List.of(),
            false,
            Optional.of(3L),
            List.of("bob"),
            false,
            Optional.empty(),
            List.of());
    return Stream.of(
        new OkPayload.Replies(Optional.of(root), List.of(reply), false, true, false, 0),
        new OkPayload.Replies(Optional.empty(), List.of(broadcast()), false, false, true, 0),
        new OkPayload.Replies(Optional.empty(), List.of(), false, false, true, 3),
        new OkPayload.Mentions(
            List.of(new OkPayload.Mention("#r", broadcast(), false, true)), none(), false, 0),
        new OkPayload.History(List.of(), true, Optional.of(7L), 0),
        new OkPayload.Unreached(List.of(new OkPayload.UnreachedAccount("bob", "disabled"))),
        new OkPayload.Conversations(List.of(mainView()), false, Optional.empty()),
        new OkPayload.Mentions(
            List.of(new OkPayload.Mention("#r", reply, true, false)),
            Optional.of("s1.7"),
            true,
            1));
  }

  private static OkPayload.Conversation mainView() {
    return new OkPayload.Conversation(
        "#r",
        4,
        1,
        3,
        0,
        Optional.empty(),
        Optional.empty(),
        false,
        OkPayload.RoomOptionsInfo.NONE,
        Optional.of(List.of(2L, 4L)),
        Optional.of(1L),
        List.of("bob"));
  }

  private static OkPayload.HistoryMessage broadcast() {
    return new OkPayload.HistoryMessage(
        5,
        "anna",
        "@all",
        6,
        none(0),
        false,
        Optional.of(3L),
        Map.of(),
        none(),
        false,
        false,
        false,
        List.of(),
        true,
        Optional.of(3L),
        List.of(),
        true,
        Optional.empty(),
        List.of());
  }

  /// Returns the payloads that describe guests, for whom some fields are omitted.
  static Stream<OkPayload> guestsPayloads() {
    return Stream.of(
        new OkPayload.Hello(
            1,
            "c",
            "2",
            "BACKUP",
            7,
            Optional.of("1"),
            List.of(),
            false,
            none(),
            true,
            Optional.of("guests"),
            none(),
            false,
            none(),
            false),
        new OkPayload.LoggedIn(
            "anna",
            "h1.t",
            START,
            new OkPayload.Unread(0, 0),
            5,
            false,
            Optional.empty(),
            true,
            false,
            false,
            false),
        new OkPayload.Users(
            List.of(new OkPayload.User("anna", true, 5, false, true, none())), false),
        new OkPayload.Accounts(
            List.of(
                new OkPayload.AccountState(
                    "anna",
                    4,
                    5,
                    false,
                    false,
                    false,
                    true,
                    true,
                    false,
                    false,
                    none(),
                    false,
                    false,
                    Optional.empty(),
                    Optional.empty(),
                    none())),
            false),
        new OkPayload.Members(
            List.of(new OkPayload.MemberInfo("anna", "member", true, true)),
            false,
            Optional.empty()),
        new OkPayload.History(
            List.of(
                new OkPayload.HistoryMessage(
                    1,
                    "anna",
                    "hi",
                    5,
                    none(0),
                    false,
                    none(0),
                    Map.of(),
                    none(),
                    false,
                    true,
                    false,
                    List.of(),
                    false,
                    none(0),
                    List.of(),
                    false,
                    Optional.empty(),
                    List.of())),
            false));
  }

  static Stream<ServerEvent> guestsEvents() {
    return Stream.of(
        new ServerEvent.Message(
            "#r",
            4,
            "bob",
            "look",
            5,
            none(0),
            none(),
            none(0),
            false,
            false,
            false,
            false,
            List.of(
                new OkPayload.FileInfo(
                    "a".repeat(32),
                    "ä.png",
                    "image/png",
                    9,
                    Optional.of("b".repeat(32)),
                    4,
                    3,
                    false)),
            none(0),
            List.of(),
            false,
            "c2.3fa9c012.h.0"),
        new ServerEvent.Message(
            "#r", 4, "anna", "hi", 5, none(0), none(), none(0), false, true, false, false,
            List.of(), none(0), List.of(), false, CURSOR),
        new ServerEvent.Room(
            "#r",
            "left",
            "anna",
            "anna",
            none(),
            none(),
            none(),
            none(),
            none(0),
            false,
            true,
            true,
            false,
            false,
            0,
            Optional.of("bye"),
            Optional.of(5L),
            CURSOR));
  }

  static Stream<ServerEvent> events() {
    return Stream.of(
        new ServerEvent.Message("@bob", 4, "bob", "hi 🐙", 5, none(0), none(), CURSOR),
        new ServerEvent.Message(
            "#r", 4, "bob", "hi", 5, Optional.of(3L), Optional.of("r-1"), CURSOR),
        new ServerEvent.Message(
            "#r",
            4,
            "bob",
            "hi",
            5,
            none(0),
            none(),
            Optional.of(9L),
            false,
            false,
            true,
            true,
            List.of(),
            none(0),
            List.of(),
            false,
            CURSOR),
        new ServerEvent.Message("#r", 4, "bob", "", 5, none(0), none(), none(0), true, CURSOR),
        new ServerEvent.Expired("#r", 4, CURSOR),
        new ServerEvent.FilesRemoved("#r", 4, List.of("a".repeat(32)), CURSOR),
        new ServerEvent.MessageEdited("#r", 4, "hi!", 9, "c2.3fa9c012.5.0"),
        new ServerEvent.MessageDeleted(
            "@bob", List.of(4L, 7L), "bob", none(), true, "c2.3fa9c012.5.0"),
        new ServerEvent.MessageDeleted(
            "#r", List.of(4L), "bob", Optional.of("spam"), false, "c2.3fa9c012.5.0"),
        new ServerEvent.Reaction("@bob", 4, "bob", "🐙", true, "c2.3fa9c012.5.0"),
        new ServerEvent.Typing("#r", "bob"),
        new ServerEvent.Read("@bob", "bob", 4, CURSOR),
        TestPayloads.roomEvent("#r", "joined", "bob", "bob", none(), none(), CURSOR),
        TestPayloads.roomEvent("#r", "role", "bob", "alice", Optional.of("owner"), none(), CURSOR),
        TestPayloads.roomEvent("#r", "topic", "bob", "bob", none(), Optional.of(""), CURSOR),
        new ServerEvent.Renamed("#r", "#s", CURSOR),
        new ServerEvent.Announcement("soon", 5, CURSOR),
        new ServerEvent.Presence("bob", true),
        new ServerEvent.Seen("#r"),
        new ServerEvent.CaughtUp(Optional.empty()),
        new ServerEvent.Preference("ignore", Optional.of("bob")),
        new ServerEvent.Preference("ignore", none()),
        new ServerEvent.Profile("anna", Optional.of("Anna"), Optional.of("7")),
        new ServerEvent.Cluster(
            Optional.of("2"), 7, List.of(new ServerAddress("2", "h", 8092)), false),
        new ServerEvent.Cluster(none(), 8, List.of(), true));
  }

  @ParameterizedTest
  @MethodSource({"events", "guestsEvents"})
  void everyEventSurvivesARoundTrip(ServerEvent event) throws FrameException {
    assertEquals(
        new ServerFrame.Pushed(event), ClientCodec.parseServer(body(ClientCodec.event(event))));
  }

  @Test
  void anErrorSurvivesARoundTrip() throws FrameException {
    for (ErrorCode code : ErrorCode.values()) {
      byte[] line = ClientCodec.error(Optional.of("\"x\""), code, "why", OptionalLong.of(250));
      assertEquals(
          new ServerFrame.Error(
              Optional.of("\"x\""),
              code.name(),
              Optional.of(code),
              "why",
              code.retry(),
              OptionalLong.of(250)),
          ClientCodec.parseServer(body(line)));
    }
  }

  @Test
  void framesOfANewerServerAreParsedAsUnknown() throws FrameException {
    assertEquals(
        new ServerFrame.Unknown("NEWS"),
        ClientCodec.parseServer("{\"type\":\"NEWS\",\"payload\":{}}".getBytes(UTF_8)));
    ServerFrame.Error error =
        (ServerFrame.Error)
            ClientCodec.parseServer(
                """
                {"type":"ERROR","payload":{"code":"NEW","message":"m","retry":true,"x":[]}}\
                """
                    .getBytes(UTF_8));
    assertEquals("NEW", error.name());
    assertTrue(error.code().isEmpty());
    assertTrue(error.retry());
    assertTrue(error.id().isEmpty());
  }

  @Test
  void onlyTheseTypesAreServedWithoutLogin() {
    Set<String> open =
        RequestTypes.names().stream()
            .filter(type -> !RequestTypes.needsLogin(type))
            .collect(toSet());
    assertEquals(
        Set.of(
            "HELLO",
            "PING",
            "HELP",
            "QUIT",
            "STATUS",
            "ELECTIONS",
            "EXISTS",
            "INVITATION",
            "POST_WEBHOOK",
            "REGISTER",
            "LOGIN",
            "SSO_URL",
            "SSO_TOKEN",
            "SET_PASSWORD",
            "ADMIN",
            "ADD_SERVER",
            "REMOVE_SERVER",
            "MOVE_SERVER",
            "REPLACE_SERVER",
            "RESET_PASSWORD",
            "DISABLE_ACCOUNT",
            "ENABLE_ACCOUNT",
            "ACCOUNT_SESSIONS",
            "END_ACCOUNT_SESSION",
            "CREATE_ACCOUNT",
            "CREATE_ADMINISTRATOR",
            "SET_REGISTRATION",
            "SET_READ_ONLY",
            "PREVIEW_HAND_OVER",
            "SET_BOT",
            "ALL_ROOMS",
            "REMOVE_ROOM",
            "REMOVE_ACCOUNT",
            "REMOVE_MESSAGES",
            "RETENTION",
            "SET_RETENTION",
            "SET_HOLD",
            "SET_SSO_REQUIRED",
            "SET_SSO_EXEMPT",
            "SET_EXTERNAL",
            "RENAME_ACCOUNT",
            "RENAME_ANY_ROOM",
            "ISSUE_EXTERNAL_LINK",
            "ALL_INVITE_CODES",
            "ISSUE_INVITE_CODE",
            "ACCOUNTS",
            "GIVE_ROOM",
            "ADD_ACCOUNTS",
            "SET_DEFAULT_ROOM",
            "SET_ADMINISTRATOR",
            "ADMIN_ACTIONS",
            "FILE_USAGE",
            "STORED_FILES",
            "REMOVE_FILES",
            "ANNOUNCE",
            "EXPORT_ACCOUNT",
            "TRANSFER_PRIMARY",
            "BACKUP_DATABASE",
            "BACKUP_FILE",
            "CHECK",
            "READ_SLICE",
            "ACCEPT_DATABASE",
            "FOUND_CLUSTER",
            "ACCEPT_LOSS",
            "ORDER_CERTIFICATE",
            "IMPORT_STATUS",
            "IMPORT_LOOKUP",
            "IMPORT_ACCOUNT",
            "IMPORT_ROOM",
            "IMPORT_DIRECT",
            "IMPORT_FILE",
            "IMPORT_MESSAGES",
            "IMPORT_MEMBERS",
            "IMPORT_TALLY",
            "END_IMPORT",
            "ISSUE_CLAIM",
            "SURVIVE",
            "UNREPLAYABLE"),
        open);
    assertFalse(open.contains("SEND"));
  }
}
