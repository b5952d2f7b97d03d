package holdfast.service.request;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.ImportAdmin;
import holdfast.api.OkPayload;
import holdfast.api.RequestTypes;
import holdfast.api.ServerAdmin;
import holdfast.api.UserAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Outcome;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.session.ClientConnection;
import holdfast.util.LogThrottle;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Writes the audit log: one line, with the result, for each request of an operator or
/// administrator, and for each ban. Thread-safe.
public final class AuditLog {
  private static final Logger log = LoggerFactory.getLogger(AuditLog.class);

  /// Throttles the lines about forbidden requests, per address.
  private static final LogThrottle FORBIDDEN = new LogThrottle(Duration.ofMinutes(1), 5, 64);

  /// Throttles the lines about bans, per moderator.
  private static final LogThrottle MODERATORS = new LogThrottle(Duration.ofMinutes(1), 60, 1_024);

  /// Throttles the lines about reads, per administrator. Lines about changes need no throttle,
  /// because the changes themselves are rate-limited.
  private static final LogThrottle READS = new LogThrottle(Duration.ofMinutes(1), 10, 1_024);

  private AuditLog() {}

  /// The work of an operator's request.
  public interface Work {
    OkPayload run() throws RequestRejectedException, InterruptedException;
  }

  /// Runs the request of an operator or administrator, and logs it.
  ///
  /// @param actor describes the requester in the log line
  public static OkPayload runAndLog(
      ClientConnection connection, String actor, ClientRequest.Operator request, Work work)
      throws RequestRejectedException, InterruptedException {
    Optional<String> what = description(request);
    try {
      OkPayload reply = work.run();
      if (what.isPresent()) {
        lineSuffix(connection, actor, request)
            .ifPresent(end ->
                log.info("{} from {}: {}: done{}", actor, connection.remote(), what.get(), end));
      }
      return reply;
    } catch (RequestRejectedException e) {
      Optional<String> end =
          e.code() == ErrorCode.FORBIDDEN
              ? FORBIDDEN.next(connection.origin(), System.nanoTime())
              : lineSuffix(connection, actor, request);
      if (!isRetried(request, e.code()) && end.isPresent()) {
        log.info(
            "{} from {}: {}: {}, {}{}",
            actor,
            connection.remote(),
            what.orElseGet(() -> RequestTypes.of(request)),
            e.code(),
            e.getMessage(),
            end.get());
      }
      throw e;
    }
  }

  /// Returns the text to append to the request's log line, or empty if the line must be dropped
  /// because of throttling. Only administrators' reads are throttled here. Without throttling, an
  /// administrator could hide earlier actions by flooding the log with reads until the old log
  /// files are rotated out.
  private static Optional<String> lineSuffix(
      ClientConnection connection, String actor, ClientRequest.Operator request) {
    return request instanceof UserAdmin.Change || connection.operatorAuth().isAuthenticated()
        ? Optional.of("")
        : READS.next(actor, System.nanoTime());
  }

  /// Returns true if a rejected request had no effect and the operator's command-line tool will
  /// retry it automatically.
  static boolean isRetried(ClientRequest.Operator request, ErrorCode code) {
    return request instanceof UserAdmin.Change && code.retry() && code != ErrorCode.TIMEOUT;
  }

  private static String naming(String role, Optional<String> username) {
    return username.map(name -> ", " + role + " " + name).orElse("");
  }

  /// Describes the request, without secrets. Returns empty for requests that are not logged, such
  /// as later pages of a listing.
  private static Optional<String> description(ClientRequest.Operator request) {
    return switch (request) {
      case UserAdmin.ResetPassword r -> Optional.of("reset the password of " + r.username());
      case UserAdmin.DisableAccount r ->
          Optional.of("disable account " + r.username() + naming("successor", r.successor()));
      case UserAdmin.PreviewHandOver r ->
          r.after().isPresent()
              ? Optional.empty()
              : Optional.of("preview the hand-over of " + r.username());
      case UserAdmin.SetBot r ->
          Optional.of(
              (r.remove() ? "unmark bot " : "mark bot ")
                  + r.username()
                  + naming("responsible", r.responsible()));
      case UserAdmin.EnableAccount r -> Optional.of("enable account " + r.username());
      case UserAdmin.AccountSessions r -> Optional.of("list the sessions of " + r.username());
      case UserAdmin.EndAccountSession r ->
          Optional.of("end session " + r.session() + " of " + r.username());
      case UserAdmin.CreateAccount r -> Optional.of("create account " + r.username());
      case UserAdmin.CreateAdministrator r -> Optional.of("create administrator " + r.username());
      case UserAdmin.RenameAccount r ->
          Optional.of("rename account " + r.username() + " to " + r.name());
      case UserAdmin.RenameAnyRoom r -> Optional.of("rename room " + r.room() + " to " + r.name());
      case UserAdmin.SetExternal r ->
          Optional.of("make %s %s".formatted(r.username(), r.remove() ? "ordinary" : "external"));
      case UserAdmin.IssueExternalLink r ->
          Optional.of(
              "set a link for external accounts in %s: %d uses, %d days"
                  .formatted(String.join(" ", r.rooms()), r.uses(), r.days()));
      case UserAdmin.SetAdministrator r ->
          Optional.of((r.remove() ? "dismiss" : "appoint") + " administrator " + r.username());
      case UserAdmin.AdminActions _, UserAdmin.FileUsage _ -> Optional.empty();
      case UserAdmin.StoredFiles r ->
          r.before().isPresent() ? Optional.empty() : Optional.of("list files");
      case UserAdmin.RemoveFiles r -> Optional.of("remove files " + String.join(" ", r.files()));
      case UserAdmin.SetRegistration r -> Optional.of("set registration to " + r.registration());
      case UserAdmin.SetSsoRequired r ->
          Optional.of("make single sign-on " + (r.required() ? "required" : "optional"));
      case UserAdmin.SetSsoExempt r ->
          Optional.of(
              (r.remove() ? "end the exemption of %s" : "exempt %s").formatted(r.username())
                  + " from single sign-on");
      case UserAdmin.SetRetention r ->
          Optional.of(
              r.days() == 0 ? "turn retention off" : "set retention to " + r.days() + " days");
      case UserAdmin.Retention _ -> Optional.empty();
      case UserAdmin.SetReadOnly r -> Optional.of(r.readOnly() ? "stop writes" : "resume writes");
      case UserAdmin.IssueInviteCode r ->
          Optional.of(
              "set an invite code%s: %d uses, %d days"
                  .formatted(r.room().map(room -> " for " + room).orElse(""), r.uses(), r.days()));
      case UserAdmin.GiveRoom r ->
          Optional.of("make %s an owner of %s".formatted(r.username(), r.room()));
      case UserAdmin.AddAccounts r ->
          Optional.of(
              "add %s to %s"
                  .formatted(
                      r.everyone() ? "everyone" : String.join(" ", r.usernames()), r.room()));
      case UserAdmin.SetDefaultRoom r ->
          Optional.of((r.remove() ? "remove default room " : "add default room ") + r.room());
      case UserAdmin.AllRooms r ->
          r.after().isPresent() ? Optional.empty() : Optional.of("list rooms");
      case UserAdmin.SetHold r ->
          Optional.of((r.remove() ? "lift the hold of %s" : "put %s on hold").formatted(r.room()));
      case UserAdmin.RemoveRoom r -> Optional.of("delete room " + r.room());
      case UserAdmin.RemoveAccount r ->
          Optional.of("delete account " + r.username() + naming("successor", r.successor()));
      case UserAdmin.RemoveMessages r ->
          r.after().isPresent() || r.countOnly()
              ? Optional.empty()
              : Optional.of("delete the messages of " + r.username());
      case UserAdmin.AllInviteCodes r ->
          r.after().isPresent() ? Optional.empty() : Optional.of("list invite codes");
      case UserAdmin.Accounts r ->
          r.after().isPresent() ? Optional.empty() : Optional.of("list accounts");
      case UserAdmin.Announce r -> Optional.of("announce \"" + r.text() + '"');
      case UserAdmin.ExportAccount r ->
          r.after().isPresent()
              ? Optional.empty()
              : Optional.of("export what " + r.username() + " wrote and received");
      case ImportAdmin.ImportAccount r -> Optional.of("import account " + r.username());
      case ImportAdmin.ImportRoom r -> Optional.of("import room " + r.room());
      case ImportAdmin.IssueClaim r -> Optional.of("issue a claim link for " + r.username());
      case ImportAdmin.EndImport r when r.abandon() ->
          Optional.of("abandon import item " + r.item());
      case ImportAdmin _ -> Optional.empty();
      case ServerAdmin.MemberRequest r ->
          Optional.of(description(r.change()) + (r.loseFiles() ? ", even if files are lost" : ""));
      case ServerAdmin.TransferPrimary r ->
          Optional.of("transfer the primary role to server " + r.serverId());
      case ServerAdmin.BackupDatabase r ->
          r.after().isPresent() ? Optional.empty() : Optional.of("back up the database");
      case ServerAdmin.BackupFile _ -> Optional.empty();
      case ServerAdmin.Check _ -> Optional.of("check the database");
      case ServerAdmin.AcceptDatabase r ->
          Optional.of("accept the database of server " + r.serverId());
      case ServerAdmin.ReadSlice r ->
          r.skip().filter(skip -> skip == 0).map(_ -> "read rows of table " + r.table());
      case ServerAdmin.FoundCluster _ -> Optional.of("bootstrap a cluster");
      case ServerAdmin.AcceptLoss _ -> Optional.of("accept the loss of log entries");
      case ServerAdmin.OrderCertificate _ -> Optional.of("order the public certificate");
      case ServerAdmin.Survive _ -> Optional.of("let this server continue alone");
      case ServerAdmin.Unreplayable r ->
          Optional.of(
              r.forget().isPresent() ? "delete unreplayable writes" : "list unreplayable writes");
      case ClientRequest.Admin _ -> Optional.empty();
    };
  }

  static String description(MemberChange change) {
    return switch (change) {
      case MemberChange.Add(Member member) ->
          "add server %s at %s".formatted(member.id(), address(member));
      case MemberChange.Remove(ServerId subject) -> "remove server " + subject;
      case MemberChange.Move(ServerId subject, String host, int clientPort, int peerPort) ->
          "move server %s to %s".formatted(subject, address(host, clientPort, peerPort));
      case MemberChange.Replace(ServerId subject, Member successor) ->
          "replace server %s by server %s at %s"
              .formatted(subject, successor.id(), address(successor));
      case MemberChange.Transfer(ServerId subject) ->
          "transfer the primary role to server " + subject;
    };
  }

  private static String address(Member member) {
    return address(member.host(), member.clientPort(), member.peerPort());
  }

  private static String address(String host, int clientPort, int peerPort) {
    return "%s:%d:%d".formatted(host.contains(":") ? "[" + host + "]" : host, clientPort, peerPort);
  }

  /// Logs an applied write if it bans or unbans an account.
  public static void onApplied(
      ClientConnection connection, String username, ClientRequest.Write write, Outcome outcome) {
    String what;
    if (write instanceof ClientRequest.Ban ban) {
      what = "ban %s from %s".formatted(ban.username(), ban.room());
    } else if (write instanceof ClientRequest.Unban unban) {
      what = "lift the ban of %s from %s".formatted(unban.username(), unban.room());
    } else {
      return;
    }
    String result =
        outcome instanceof Outcome.Rejected rejected ? "rejected, " + rejected.message() : "done";
    MODERATORS
        .next(username, System.nanoTime())
        .ifPresent(end ->
            log.info("{} from {}: {}: {}{}", username, connection.remote(), what, result, end));
  }
}
