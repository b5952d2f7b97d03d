package holdfast.api;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.RequestHeader.ReadLevel;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A valid sample of every request type, both with a plain header and with all header fields set.
/// All tests share this list, so add each new request here.
public final class SampleRequests {
  private static final String CLUSTER = "3fa9c0120123456789abcdef01234567";

  private static final RequestHeader FULL =
      new RequestHeader(
          Optional.of("c7f2-17"),
          Optional.of(IndexToken.text(CLUSTER, 97)),
          Optional.of(IndexToken.text(CLUSTER, 99)),
          AckLevel.ALL,
          ReadLevel.LINEARIZABLE);

  private static final Member NEWCOMER =
      new Member(new ServerId(6), "10.0.0.6", 8091, 8081, false, Optional.empty());

  private static final String FILE = "0123456789abcdef0123456789abcdef";

  private SampleRequests() {}

  private static Optional<String> none() {
    return Optional.empty();
  }

  private static Optional<Long> none(int ignored) {
    return Optional.empty();
  }

  public static List<ClientRequest> all() {
    List<ClientRequest> requests = new ArrayList<>();
    requests.add(new ClientRequest.Withdraw(FULL));
    requests.add(
        new ClientRequest.Preferences(
            RequestHeader.PLAIN, Optional.of("mute"), Optional.of("theme")));
    requests.add(
        new UserAdmin.ExportAccount(RequestHeader.PLAIN, "bob", none(), Optional.of("mute"), true));
    requests.add(new ServerAdmin.BackupDatabase(RequestHeader.PLAIN, none(), true));
    requests.add(
        new ImportAdmin.IssueClaim(
            RequestHeader.PLAIN, "bob", "c".repeat(22), Optional.of("bob@example.org")));
    for (RequestHeader header : List.of(RequestHeader.PLAIN, FULL)) {
      String cursor = EventCursor.text(CLUSTER, 17, 3);
      requests.addAll(
          List.of(
              new ClientRequest.Hello(header, none(), Optional.empty()),
              new ClientRequest.Hello(header, Optional.of("console/0.1.0"), Optional.empty()),
              new ClientRequest.Hello(header, none(), Optional.of(40_000L)),
              new ClientRequest.Ping(header),
              new ClientRequest.Help(header),
              new ClientRequest.Quit(header),
              new ClientRequest.Status(header),
              new ClientRequest.Elections(header),
              new ClientRequest.Register(
                  header, "alice", "correct horse \t\\\"é🐙", Optional.empty()),
              new ClientRequest.Login(
                  header, Optional.of("alice"), Optional.of("x"), none(), Optional.of(cursor)),
              new ClientRequest.Login(header, none(), none(), Optional.of("h1.token"), none()),
              new ClientRequest.Login(header, none(), none(), none(), Optional.of("t1.x"), none()),
              new ClientRequest.Logout(header, false, false),
              new ClientRequest.Logout(header, true, false),
              new ClientRequest.Logout(header, false, true),
              new ClientRequest.Send(header, "@bob", "hi\n\tthere \"\\/ äöü € 🐙", none(0)),
              new ClientRequest.Send(header, "#room.x_1-2", "?", Optional.of(41L)),
              new ClientRequest.Edit(header, "@bob", 12, "better"),
              new ClientRequest.Edit(header, "@bob", 12, "better", Optional.of("good")),
              new ClientRequest.Send(header, "@bob", "hi", none(0)).withSeen(Optional.of(0L)),
              new ClientRequest.SetPreference(
                  header, "ignore", Optional.of("bob"), Optional.of("bob"), none()),
              new ClientRequest.SetPreference(
                  header, "ignore", Optional.of(""), none(), Optional.of("bob")),
              new ClientRequest.Login(
                  header, none(), none(), Optional.of("h1.token"), none(), none(), false, true),
              new ClientRequest.Delete(header, "@bob", List.of(12L), false),
              new ClientRequest.Delete(header, "#r", List.of(3L, 1L, 2L), true),
              new ClientRequest.React(header, "#r", 3, "👩‍👩‍👧‍👦", false),
              new ClientRequest.React(header, "#r", 3, ":+1:", true),
              new ClientRequest.Typing(header, "#r"),
              new ClientRequest.Search(
                  header, "x", Optional.of("@bob"), Optional.of(SearchToken.text(77)), 10),
              new ClientRequest.MarkRead(header, "@bob", 12),
              new ClientRequest.CreateRoom(header, "#r", "a topic", true),
              new ClientRequest.CreateRoom(header, "#r", "", false),
              new ClientRequest.JoinRoom(header, "#r"),
              new ClientRequest.LeaveRoom(header, "#r"),
              new ClientRequest.Exists(header, "alice"),
              new ClientRequest.SetPassword(
                  header, Optional.empty(), "x", "correct horse \t\\\"é🐙"),
              new ClientRequest.SetPassword(header, Optional.of("alice"), "x", "correct horse"),
              new ClientRequest.DeleteAccount(header, "x"),
              new ClientRequest.Preferences(header, Optional.empty(), Optional.empty()),
              new ClientRequest.Sessions(header),
              new ClientRequest.EndSession(header, 123_456_789),
              new ClientRequest.SetPreference(header, "mute.#r-1_@", Optional.of("a\n🐙")),
              new ClientRequest.SetPreference(header, "x", Optional.of("")),
              new ClientRequest.SetPreference(header, "x", none()),
              new ClientRequest.Block(header, "bob"),
              new ClientRequest.Unblock(header, "bob"),
              new ClientRequest.Invite(header, "#r", "bob"),
              new ClientRequest.Kick(header, "#r", "bob", Optional.empty()),
              new ClientRequest.Ban(header, "#r", "bob"),
              new ClientRequest.Unban(header, "#r", "bob"),
              new ClientRequest.Bans(header, "#r", Optional.empty(), 50),
              new ClientRequest.Bans(header, "#r", Optional.of("bob"), 10),
              new ClientRequest.InviteCodes(header, "#r", Optional.of("id-00ff00ff00ff00ff"), 50),
              new ClientRequest.SetRole(header, "#r", "bob", "moderator"),
              new ClientRequest.Pin(header, "#r", 12),
              new ClientRequest.Unpin(header, "#r", 12),
              new ClientRequest.Save(header, "#r", 12, true),
              new ClientRequest.Saved(header, Optional.of(SearchToken.text(7))),
              new ClientRequest.Pins(header, "#r", Optional.of(SearchToken.text(7))),
              new ClientRequest.SetTopic(header, "#r", "")));
      requests.addAll(byTopic(header, cursor));
    }
    return requests;
  }

  private static List<ClientRequest> byTopic(RequestHeader header, String cursor) {
    List<ClientRequest> requests = new ArrayList<>(reads(header, cursor));
    requests.addAll(invitations(header));
    requests.addAll(moderation(header));
    requests.addAll(profiles(header));
    requests.addAll(webhooks(header));
    requests.addAll(operatorsRequests(header));
    requests.addAll(threads(header));
    requests.addAll(administration(header));
    return requests;
  }

  private static List<ClientRequest> administration(RequestHeader header) {
    return List.of(
        new ClientRequest.CreateGroup(header, "#anna-bob", "Anna, Bob", List.of("anna", "bob")),
        new ClientRequest.SetRoom(header, "#r", Optional.of("Büro"), Optional.of("moderators")),
        new UserAdmin.FileUsage(header),
        new UserAdmin.StoredFiles(
            header,
            Optional.of("bob"),
            Optional.of(5L),
            Optional.of(FILE),
            Optional.of(SearchToken.text(7))),
        new UserAdmin.RemoveFiles(header, List.of(FILE)),
        new UserAdmin.SetAdministrator(header, "bob", false),
        new UserAdmin.Accounts(header, "*", none(), 50, Optional.of("mül")),
        new UserAdmin.AdminActions(header, Optional.of(SearchToken.text(7)), 10));
  }

  private static List<ClientRequest> threads(RequestHeader header) {
    return List.of(
        new ClientRequest.Replies(header, "#r", 3, Optional.of(9L), none(0), 50),
        new ClientRequest.Replies(header, "#r", 3, none(0), Optional.of(0L), 10),
        new ClientRequest.Send(header, "#r", "yes", Optional.of(3L), false, List.of(), true),
        new ClientRequest.History(header, "#r", none(0), none(0), 50, true),
        new ClientRequest.Conversations(header, none(), 50, true),
        new ClientRequest.Unreached(header, "#r", 3),
        new ClientRequest.MuteThread(header, "#r", 3, true),
        new ClientRequest.Mentions(header, true, Optional.of(SearchToken.text(7)), 10),
        new ClientRequest.MarkSeen(header, "#r", List.of(3L, 9L)),
        new ClientRequest.PostWebhook(header, CLUSTER, "the shop is down", true));
  }

  private static List<ClientRequest> reads(RequestHeader header, String cursor) {
    return List.of(
        new ClientRequest.Ticket(header, Optional.of("correct horse")),
        new ClientRequest.QrCode(header, "a link"),
        new ClientRequest.SsoUrl(header, "state", "v".repeat(43), "https://a/", true),
        new ClientRequest.SsoToken(
            header, "code", "v".repeat(43), "https://a/", Optional.of("anna"), true, none(), false),
        new ClientRequest.SsoToken(
            header, "code", "v".repeat(43), "https://a/", none(), false, none(), true),
        new ClientRequest.SsoToken(
            header,
            "code",
            "v".repeat(43),
            "https://a/",
            none(),
            true,
            Optional.of("correct horse"),
            false),
        new ClientRequest.AppPassword(header),
        new ClientRequest.Search(header, "a b* \"c d\"", none(), none(), 50),
        ClientRequest.Login.asGuest(header, "anna"),
        new ClientRequest.Users(header, "al*", Optional.of("alf"), 200),
        new ClientRequest.Users(header, "*", none(), 50),
        new ClientRequest.Conversations(header, Optional.of("#r"), 1),
        new ClientRequest.Conversations(header, none(), 1),
        new ClientRequest.History(header, "@bob", Optional.of(9L), none(0), 50),
        new ClientRequest.History(header, "@bob", none(0), Optional.of(0L), 50),
        new ClientRequest.Rooms(header, "#a*", Optional.of("#ab"), 10),
        new ClientRequest.Members(header, "#r", Optional.of("bob"), 10),
        new ClientRequest.Sync(header, cursor, 1_000));
  }

  private static List<ClientRequest> moderation(RequestHeader header) {
    return List.of(
        new ClientRequest.Send(header, "#r", "disk full", none(0), true),
        new ClientRequest.Send(
            header,
            "#r",
            "look",
            none(0),
            false,
            List.of(
                new ClientRequest.SentFile(FILE, "a ä.png", Optional.of("f".repeat(32)), 4, 3))),
        new ClientRequest.Upload(header, FILE, 9, 0, Optional.empty()),
        new ClientRequest.Upload(header, FILE, 9, 6, Optional.of("YWJj")),
        new ClientRequest.Links(header, List.of(FILE)),
        new ClientRequest.Delete(header, "#r", List.of(3L), false, Optional.of("spam")),
        new ClientRequest.Kick(header, "#r", "bob", Optional.of("spam")),
        new ClientRequest.LeaveRoom(header, "#r", Optional.of("bye")),
        new ClientRequest.DeleteRoom(header, "#r"),
        new ClientRequest.DeleteAccount(header, Optional.of("x"), List.of("#r")),
        new ClientRequest.RenameRoom(header, "#r", "#s"),
        new ClientRequest.SetPrivate(header, "#r", true));
  }

  private static List<ClientRequest> profiles(RequestHeader header) {
    return List.of(
        new ClientRequest.Push(header),
        new ClientRequest.SetPush(header, none(), none(), none()),
        new ClientRequest.SetPush(
            header, Optional.of("https://a/b"), Optional.of("BA"), Optional.of("AA")),
        new ClientRequest.SetProfile(header, Optional.of("Anna Müller"), none()),
        new ClientRequest.SetProfile(header, none(), Optional.of("")),
        new ClientRequest.Profiles(header, List.of("anna", "bob"), false),
        new ClientRequest.Profiles(header, List.of("anna"), true),
        new ClientRequest.Users(header, "*", none(), 50, Optional.of("mül")));
  }

  private static List<ClientRequest> webhooks(RequestHeader header) {
    return List.of(
        new ClientRequest.CreateWebhook(header, "#r", CLUSTER, "alerts"),
        new ClientRequest.Webhooks(header, "#r"),
        new ClientRequest.PostWebhook(header, CLUSTER, "backup done", false),
        new ClientRequest.EndWebhook(header, "#r", "00ff00ff00ff00ff"));
  }

  private static List<ClientRequest> invitations(RequestHeader header) {
    return List.of(
        new ClientRequest.Register(
            header, "alice", "correct horse", Optional.of("kibomu-tasole-refina")),
        new ClientRequest.SetInviteCode(header, "kibomu-tasole-refina", "#r", 0, 7),
        new ClientRequest.UseInviteCode(header, "kibomu-tasole-refina"),
        new ClientRequest.Invitation(header, "kibomu-tasole-refina"),
        new ClientRequest.Register(header, "alice", "correct horse", Optional.empty(), true));
  }

  private static List<ClientRequest> operatorsRequests(RequestHeader header) {
    return List.of(
        new ClientRequest.Admin(header, none()),
        new ClientRequest.Admin(header, Optional.of("00ff")),
        new ServerAdmin.AddServer(header, new MemberChange.Add(NEWCOMER)),
        new ServerAdmin.RemoveServer(header, new MemberChange.Remove(new ServerId(3)), false),
        new ServerAdmin.MoveServer(
            header, new MemberChange.Move(new ServerId(3), "::1", 8091, 8081)),
        new ServerAdmin.ReplaceServer(header, new MemberChange.Replace(new ServerId(3), NEWCOMER)),
        new ServerAdmin.RemoveServer(header, new MemberChange.Remove(new ServerId(3)), true),
        new ServerAdmin.ReplaceServer(
            header, new MemberChange.Replace(new ServerId(3), NEWCOMER), true),
        new ServerAdmin.BackupFile(header, FILE + "-2-9-" + FILE + FILE, 4),
        new UserAdmin.ResetPassword(header, "bob", "kibomu-tasole", false),
        new UserAdmin.ResetPassword(header, "bob", "kibomu-tasole", true),
        new UserAdmin.DisableAccount(header, "bob", Optional.empty()),
        new UserAdmin.DisableAccount(header, "bob", Optional.of("ann")),
        new UserAdmin.PreviewHandOver(header, "bob", Optional.of("ann"), true, Optional.of(200L)),
        new UserAdmin.SetBot(header, "bob", Optional.of("ann"), false),
        new UserAdmin.SetBot(header, "bob", Optional.empty(), true),
        new UserAdmin.CreateAccount(header, "bob", "kibomu-tasole", true, Optional.of("ann")),
        new UserAdmin.RemoveAccount(header, "bob", List.of(), false, Optional.of("ann")),
        new UserAdmin.EnableAccount(header, "bob"),
        new UserAdmin.AccountSessions(header, "bob"),
        new UserAdmin.EndAccountSession(header, "bob", 123_456_789),
        new UserAdmin.CreateAccount(header, "bob", "kibomu-tasole", false, Optional.empty()),
        new UserAdmin.CreateAccount(header, "bob", "kibomu-tasole", true, Optional.empty()),
        new UserAdmin.CreateAdministrator(header, "bob", "kibomu-tasole"),
        new UserAdmin.SetRegistration(header, "invite"),
        new UserAdmin.SetRegistration(header, "guests"),
        new UserAdmin.SetReadOnly(header, true),
        new UserAdmin.SetRetention(header, 365),
        new UserAdmin.SetHold(header, "#r", false),
        new UserAdmin.Retention(header, Optional.of(7L)),
        new UserAdmin.SetSsoRequired(header, true),
        new UserAdmin.SetSsoExempt(header, "bob", true),
        new UserAdmin.RenameAccount(header, "bob", "robert"),
        new UserAdmin.RenameAnyRoom(header, "#r", "#s"),
        new UserAdmin.SetExternal(header, "bob", false),
        new UserAdmin.AddAccounts(header, "#r", List.of("anna", "bob"), false),
        new UserAdmin.AddAccounts(header, "#r", List.of(), true),
        new UserAdmin.SetDefaultRoom(header, "#r", true),
        new ClientRequest.AddMembers(header, "#r", List.of("anna", "bob")),
        new ClientRequest.SetRoom(header, "#r", none(), none(), Optional.of(true)),
        new UserAdmin.IssueExternalLink(header, "kibomu-tasole-refina", List.of("#r"), 1, 7),
        new UserAdmin.AllInviteCodes(header, Optional.of("id-00ff00ff00ff00ff"), 10),
        new UserAdmin.IssueInviteCode(header, "kibomu-tasole-refina", none(), 1_000, 365),
        new UserAdmin.IssueInviteCode(header, "kibomu-tasole-refina", Optional.of("#r"), 1, 7),
        new UserAdmin.Accounts(header, "al*", Optional.of("alf"), 200),
        new UserAdmin.GiveRoom(header, "#r", "bob"),
        new UserAdmin.AllRooms(header, "#a*", Optional.of("#ab"), 200),
        new UserAdmin.RemoveRoom(header, "#r"),
        new UserAdmin.RemoveAccount(header, "bob", List.of(), false, Optional.empty()),
        new UserAdmin.RemoveAccount(header, "bob", List.of("#r"), true, Optional.empty()),
        new UserAdmin.RemoveMessages(header, "bob", Optional.of(SearchToken.text(7)), true),
        new UserAdmin.Announce(header, "soon", 0),
        new UserAdmin.Announce(header, "soon", 7_200),
        new UserAdmin.ExportAccount(
            header, "bob", Optional.of("i2.3fa9c012.0"), Optional.empty(), false),
        new ServerAdmin.TransferPrimary(header, new ServerId(4_095)),
        new ServerAdmin.BackupDatabase(header, Optional.empty(), false),
        new ServerAdmin.BackupDatabase(header, Optional.of("a 1"), false),
        new ServerAdmin.Check(header, none(0)),
        new ServerAdmin.Check(header, Optional.of(12L)),
        new ServerAdmin.Survive(header),
        new ServerAdmin.Unreplayable(header, none(0), none(0)),
        new ServerAdmin.Unreplayable(header, Optional.of(7L), Optional.of(9L)),
        new ServerAdmin.FoundCluster(header),
        new ServerAdmin.AcceptLoss(header),
        new ServerAdmin.OrderCertificate(header),
        new ImportAdmin.ImportStatus(header, 1, 2),
        new ImportAdmin.ImportLookup(header, "#r"),
        new ImportAdmin.ImportAccount(header, 1, 2, "bob", "Bob", true, true, Optional.empty()),
        new ImportAdmin.ImportAccount(header, 1, 2, "bob", "Bob", true, true, Optional.of("")),
        new ImportAdmin.ImportRoom(header, 1, 2, "#r", "R", "soon", true, true, false),
        new ImportAdmin.ImportDirect(header, 1, 2, "alice", "bob"),
        new ImportAdmin.ImportFile(header, "ci[bot]", "0".repeat(32), 9, 3, Optional.of("YWJj")),
        new ImportAdmin.ImportMessages(header, List.of(importedMessage())),
        new ImportAdmin.ImportMembers(header, 2, List.of("bob"), true),
        new ImportAdmin.ImportTally(header, 2, 1, 9),
        new ImportAdmin.EndImport(header, 2, List.of(1L), true),
        new ImportAdmin.IssueClaim(header, "bob", "c".repeat(32), none()),
        new ServerAdmin.AcceptDatabase(header, new ServerId(2)),
        new ServerAdmin.ReadSlice(header, "message", Optional.of("-5"), Optional.of(0L), 12));
  }

  private static ImportAdmin.ImportedMessage importedMessage() {
    return new ImportAdmin.ImportedMessage(
        2,
        3,
        "bob",
        4,
        "hi",
        Optional.of(1L),
        5,
        false,
        true,
        List.of(new ImportAdmin.ImportedReaction("+", "alice")),
        List.of(),
        false);
  }
}
