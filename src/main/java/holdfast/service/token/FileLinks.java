package holdfast.service.token;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.StoredFile;
import holdfast.node.ReadConsistency;
import holdfast.node.status.ClusterViews;
import holdfast.session.Login;
import holdfast.storage.Reads;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Signed links to files, valid on every server. A link is `/f/` + base64url(account id,
/// generation, week, file id, session, begin, HMAC-SHA-256), signed like `LoginTokens`.
///
/// A link identifies its requester but grants no access by itself. At each download, the server
/// checks that the requester's login session is still valid and that the account may read the file.
/// Signing a link therefore needs no database lookup. Thread-safe.
public final class FileLinks {
  public static final String PREFIX = "/f/";

  private static final int ID_BYTES = 16;

  /// The total length of a link's fields.
  private static final int FIELDS_BYTES = 4 * Long.BYTES + Integer.BYTES + ID_BYTES;

  /// The interval at which the link to a file changes. Browsers can cache the file for as long as
  /// its link stays the same. After a link has changed, the previous link remains valid for one
  /// more week.
  private static final long WEEK_MS = TimeUnit.DAYS.toMillis(7);

  private final LoginTokens tokens;
  private final Reads reads;
  private final ReadConsistency consistency;
  private final ClusterViews views;
  private final long tokenLifetimeMs;

  /// The content of an authentic link that has not expired.
  ///
  /// @param session the login session that requested the link, or 0 if unknown
  /// @param begin when that session signed in, in ms since the epoch, or 0 if unknown
  public record Claims(long account, long generation, String file, long session, long begin) {}

  /// A file that the link's account may read.
  ///
  /// @param name the file name in the message
  /// @param time the time of the message, in ms since the epoch
  public record Granted(StoredFile file, String name, long time) {}

  public FileLinks(
      LoginTokens tokens,
      Reads reads,
      ReadConsistency consistency,
      ClusterViews views,
      Duration tokenLifetime) {
    this.tokens = tokens;
    this.reads = reads;
    this.consistency = consistency;
    this.views = views;
    this.tokenLifetimeMs = tokenLifetime.toMillis();
  }

  /// Returns the path from which `login` can download the file with the id `file`. Does not block.
  public String path(Login login, String file) {
    byte[] fields =
        ByteBuffer.allocate(FIELDS_BYTES)
            .putLong(login.account())
            .putLong(login.generation())
            .putInt(week())
            .put(HexFormat.of().parseHex(file))
            .putLong(login.session())
            .putLong(login.begin())
            .array();

    // The token key is always present here. It is missing only until the bootstrap entry is
    // applied, and no client can log in before that.
    byte[] key = views.tokenKey().orElseThrow();
    return PREFIX + tokens.sign(key, fields);
  }

  private int week() {
    return Math.toIntExact(views.time() / WEEK_MS);
  }

  /// Verifies the URL path of a file link, which must begin with `PREFIX`. The signature may be
  /// followed by a slash and a file name, which are ignored. Does not block.
  public Optional<Claims> verify(String path) {
    String signed = path.substring(PREFIX.length()).split("/", -1)[0];
    return views
        .tokenKey()
        .flatMap(key -> tokens.open(key, signed, FIELDS_BYTES))
        .map(ByteBuffer::wrap)
        .flatMap(fields -> {
          long account = fields.getLong();
          long generation = fields.getLong();
          int week = fields.getInt();
          byte[] id = new byte[ID_BYTES];
          fields.get(id);
          long session = fields.getLong();
          long begin = fields.getLong();
          return Optional.of(
                  new Claims(account, generation, HexFormat.of().formatHex(id), session, begin))
              .filter(_ -> week() <= week + 1);
        });
  }

  /// Returns the linked file if the link's account may currently read the message that contains it.
  ///
  /// @throws RequestRejectedException NO_SUCH_MESSAGE if it may not; BEHIND if this server lags and
  ///   cannot tell
  public Granted authorize(Claims claims) throws RequestRejectedException, InterruptedException {
    consistency.awaitCatchUpAfterStart();
    return consistency.confirmed(() ->
        granted(claims)
            .orElseThrow(
                () -> new RequestRejectedException(ErrorCode.NO_SUCH_MESSAGE, "no such file")));
  }

  /// Returns true if the link belongs to a guest.
  public boolean belongsToGuest(Claims claims) {
    return reads.account(claims.account()).filter(Account::isGuest).isPresent();
  }

  private Optional<Granted> granted(Claims claims) {
    boolean isSignedIn =
        reads
            .account(claims.account())
            .filter(account -> !account.isDeleted() && !account.isDisabled())
            .filter(account -> !reads.ssoPolicy().suspends(account))
            .filter(account -> account.generation() == claims.generation())
            .filter(account ->
                claims.begin() == 0
                    || views.time() - claims.begin() <= account.tokenLifetimeMs(tokenLifetimeMs))
            .filter(account ->
                !reads.run(view ->
                    view.rows().isTokenRevoked(account.id(), claims.session(), claims.begin())))
            .isPresent();
    return reads
        .run(view -> view.messages().withFile(claims.file()))
        .filter(
            message -> isSignedIn && reads.isParticipant(claims.account(), message.conversation()))
        .flatMap(message ->
            message.files().stream()
                .flatMap(attachment -> named(attachment, claims.file(), message.time()).stream())
                .findFirst());
  }

  private static Optional<Granted> named(Attachment attachment, String id, long time) {
    return attachment
        .stored()
        .filter(file -> file.id().equals(id))
        .findFirst()
        .map(file -> new Granted(file, attachment.name(), time));
  }
}
