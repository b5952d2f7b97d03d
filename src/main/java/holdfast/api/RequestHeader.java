package holdfast.api;

import holdfast.chat.Command;
import java.util.Locale;
import java.util.Optional;

/// The fields that all requests have in common.
///
/// @param requestId identifies a write, so that a retry is recognized as a duplicate; 1–64
///   characters
/// @param since an `index` token that the client had received before its first attempt at this
///   write; every retry must carry the same token
/// @param minIndex an `index` token from an earlier OK; the server responds only once it has
///   applied the corresponding command
public record RequestHeader(
    Optional<String> requestId,
    Optional<String> since,
    Optional<String> minIndex,
    RequestHeader.AckLevel ack,
    RequestHeader.ReadLevel read) {
  private static final int REQUEST_ID_CHARACTERS_MAX = 64;

  public static final RequestHeader PLAIN =
      new RequestHeader(
          Optional.empty(), Optional.empty(), Optional.empty(), AckLevel.MAJORITY, ReadLevel.LOCAL);

  /// The header of a read that sees every acknowledged write.
  public static final RequestHeader LINEARIZABLE =
      new RequestHeader(
          PLAIN.requestId, PLAIN.since, PLAIN.minIndex, PLAIN.ack, ReadLevel.LINEARIZABLE);

  /// Validates the fields.
  ///
  /// @throws InvalidRequestException if a field is invalid
  public RequestHeader {
    requestId.ifPresent(
        text -> TextRules.checkLine("request_id", text, 1, REQUEST_ID_CHARACTERS_MAX));
    if (requestId.filter(Command.DeleteAccount.LEFT::equals).isPresent()) {
      throw new InvalidRequestException(
          "`request_id` " + requestId.get() + " is reserved for servers; choose another one");
    }
    since.ifPresent(token -> IndexToken.check("since", token));
    minIndex.ifPresent(token -> IndexToken.check("min_index", token));
  }

  /// Returns the header of a write that may be retried.
  public static RequestHeader of(String requestId) {
    return of(requestId, Optional.empty());
  }

  /// Returns the header of a write that may be retried. If `since` is given, a retry is safe no
  /// matter how late it is sent.
  public static RequestHeader of(String requestId, Optional<String> since) {
    return new RequestHeader(
        Optional.of(requestId), since, PLAIN.minIndex(), PLAIN.ack(), PLAIN.read());
  }

  /// Which servers must have stored a write on disk before it is acknowledged.
  public enum AckLevel {
    MAJORITY,
    /// All voters that responded to a heartbeat within the election timeout must have stored the
    /// write.
    ALL,
    /// Only the primary must have stored the write. The write is acknowledged before it is
    /// committed, and may be lost in a failover. Applies only to SEND.
    PRIMARY;

    private final String text = name().toLowerCase(Locale.ROOT);

    /// Returns the name in the protocol.
    public String text() {
      return text;
    }

    /// Parses the name in the protocol.
    ///
    /// @throws InvalidRequestException if it is unknown
    public static AckLevel of(String text) {
      return switch (text) {
        case "majority" -> MAJORITY;
        case "all" -> ALL;
        case "primary" -> PRIMARY;
        default -> throw new InvalidRequestException("`ack` must be majority, all or primary");
      };
    }
  }

  /// The consistency level of a read.
  public enum ReadLevel {
    /// The read uses this server's copy, and sees every write acknowledged on this connection.
    LOCAL,
    /// The read sees every write that any server acknowledged before the read began.
    LINEARIZABLE
  }
}
