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
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// One-time tickets that sign in another device of the same account, on any server: `t1.` +
/// base64url(account id, generation, begin, until, session, asker, HMAC-SHA-256), signed like
/// `LoginTokens`. Tickets are not stored: the login session that one begins marks it as used
/// (`Command.UseTicket`). Thread-safe.
public final class LoginTickets {
  private static final String PREFIX = "t1.";
  private static final int FIELDS_BYTES = 4 * Long.BYTES + 2 * Integer.BYTES;

  /// Time within which a ticket must be used.
  private static final long VALID_MS = TimeUnit.SECONDS.toMillis(60);

  /// Time after that within which a client that got no answer may repeat its LOGIN.
  private static final long REPEAT_MS = TimeUnit.SECONDS.toMillis(60);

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
  /// @param begin when the password was given for the session that asked for the ticket: the new
  ///   token ends when that session's one does
  /// @param until cluster time from which on the ticket is void, ms since the epoch
  /// @param session id of the login session that the ticket begins
  /// @param asker id of the login session that asked for it
  public record Ticket(
      long account, long generation, long begin, long until, long session, long asker) {
    /// Returns the command that uses this ticket for a session of the program `client`.
    Command.Write use(RequestKey key, String client) {
      return new Command.UseTicket(
          WriteHandler.UNSTAMPED, key, generation, session, asker, until, client);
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

  /// Writes that a ticket is used, or refuses.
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

  /// Uses a ticket and returns the token of the login session that it begins. A wrong ticket counts
  /// as a wrong password for the account that it names.
  public String redeem(String ticket, String origin, Use use)
      throws RequestRejectedException, InterruptedException {
    long named = accountNamedBy(ticket).orElseThrow(LoginHandler::badCredentials);
    Account account =
        consistency
            .confirmed(() -> reads.account(named), Optional::isEmpty)
            .orElseThrow(LoginHandler::badCredentials);
    try (LoginThrottle.Attempt attempt = throttle.begin(account.username(), origin)) {
      try {
        Ticket valid = verify(ticket).orElseThrow(LoginHandler::badCredentials);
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

  /// The account that a ticket is said to be for. Anybody can write such a text.
  private static Optional<Long> accountNamedBy(String ticket) {
    if (!ticket.startsWith(PREFIX)) {
      return Optional.empty();
    }
    try {
      byte[] bytes = Base64.getUrlDecoder().decode(ticket.substring(PREFIX.length()));
      return bytes.length < FIELDS_BYTES
          ? Optional.empty()
          : Optional.of(ByteBuffer.wrap(bytes).getLong());
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private Optional<Ticket> verify(String ticket) throws RequestRejectedException {
    return tokens
        .open(tokenKey(), ticket.substring(PREFIX.length()), FIELDS_BYTES)
        .map(Ticket::of)
        .filter(found -> views.time() < found.until() + REPEAT_MS);
  }

  private byte[] tokenKey() throws RequestRejectedException {
    return views.tokenKey().orElseThrow(LoginHandler::notFounded);
  }
}
