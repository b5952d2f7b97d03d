package holdfast.service.login;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.RequestKey;
import holdfast.node.ReadConsistency;
import holdfast.node.status.ClusterViews;
import holdfast.service.token.LoginTokens;
import holdfast.service.write.WriteHandler;
import holdfast.session.Login;
import holdfast.storage.Reads;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// One-time tickets that sign in another device of the same account, on any server. A ticket is
/// `t1.` + base64url(account id, generation, begin, until, session, requester, HMAC-SHA-256),
/// signed like `LoginTokens`. Tickets are not stored. A ticket counts as used once the login
/// session that it starts exists (`Command.UseTicket`). Thread-safe.
public final class LoginTickets {
  private static final String PREFIX = "t1.";
  private static final int FIELDS_BYTES = 4 * Long.BYTES + 2 * Integer.BYTES;

  /// Time within which a ticket must be used.
  private static final long VALID_MS = TimeUnit.SECONDS.toMillis(60);

  /// Grace period after `VALID_MS` in which a client that got no response may retry its LOGIN.
  private static final long RETRY_GRACE_MS = TimeUnit.SECONDS.toMillis(60);

  private final LoginTokens tokens;
  private final LoginThrottle throttle;
  private final Reads reads;
  private final ReadConsistency consistency;
  private final ClusterViews views;

  LoginTickets(
      LoginTokens tokens,
      LoginThrottle throttle,
      Reads reads,
      ReadConsistency consistency,
      ClusterViews views) {
    this.tokens = tokens;
    this.throttle = throttle;
    this.reads = reads;
    this.consistency = consistency;
    this.views = views;
  }

  /// The content of a ticket.
  ///
  /// @param begin when the requesting session signed in with the password; the new token expires at
  ///   the same time as that session's token
  /// @param until the cluster time at which the ticket expires, in ms since the epoch
  /// @param session the id of the login session that the ticket starts
  /// @param requester the id of the login session that requested the ticket
  public record Ticket(
      long account, long generation, long begin, long until, long session, long requester) {
    /// Returns the command that marks this ticket as used and starts its login session. `client` is
    /// the name of the client program.
    Command.Write use(RequestKey key, String client) {
      return new Command.UseTicket(
          WriteHandler.UNSTAMPED, key, generation, session, requester, until, client);
    }

    private static Ticket of(byte[] fields) {
      ByteBuffer from = ByteBuffer.wrap(fields);
      return new Ticket(
          from.getLong(),
          from.getLong(),
          from.getLong(),
          from.getLong(),
          from.getInt(),
          from.getInt());
    }
  }

  /// Submits the write that marks a ticket as used, and throws if it is rejected.
  public interface Use {
    void run(Ticket ticket) throws RequestRejectedException, InterruptedException;
  }

  /// Issues a ticket for the account of `login`.
  public String issue(Login login) throws RequestRejectedException {
    byte[] fields =
        ByteBuffer.allocate(FIELDS_BYTES)
            .putLong(login.account())
            .putLong(login.generation())
            .putLong(login.begin())
            .putLong(views.time() + VALID_MS)
            .putInt((int) tokens.newSession())
            .putInt((int) login.session())
            .array();
    return PREFIX + tokens.sign(tokenKey(), fields);
  }

  /// Uses a ticket to start a login session, and returns the session's token.
  ///
  /// A forged ticket is not counted as a failure. Its signature cannot be guessed, and rejecting it
  /// is so cheap that the counters would fill `LoginThrottle`. A genuine ticket that was already
  /// used counts as a wrong password, because each attempt costs a write.
  public String redeem(String ticket, String origin, Use use)
      throws RequestRejectedException, InterruptedException {
    Ticket valid = verify(ticket).orElseThrow(LoginHandler::badCredentials);
    Account account =
        consistency
            .confirmed(() -> reads.account(valid.account()), Optional::isEmpty)
            .orElseThrow(LoginHandler::badCredentials);
    try (LoginThrottle.Attempt attempt = throttle.begin(account, origin)) {
      try {
        use.run(valid);
        attempt.succeeded();
        return tokens.issue(
            tokenKey(),
            new LoginTokens.Claims(
                valid.account(), valid.generation(), valid.begin(), valid.session()));
      } catch (RequestRejectedException e) {
        if (e.code() == ErrorCode.BAD_CREDENTIALS) {
          attempt.failed();
        }
        throw e;
      }
    }
  }

  private Optional<Ticket> verify(String ticket) throws RequestRejectedException {
    if (!ticket.startsWith(PREFIX)) {
      return Optional.empty();
    }
    return tokens
        .open(tokenKey(), ticket.substring(PREFIX.length()), FIELDS_BYTES)
        .map(Ticket::of)
        .filter(found -> views.time() < found.until() + RETRY_GRACE_MS);
  }

  private byte[] tokenKey() throws RequestRejectedException {
    return views.tokenKey().orElseThrow(LoginHandler::notBootstrapped);
  }
}
