package holdfast.api;

import holdfast.chat.Command;
import java.util.Optional;

/// What every request can say besides what it asks for.
///
/// @param requestId makes a repeat of a write recognisable; 1–64 characters
/// @param since an `index` that the client knew before it first sent this write; the same in every
///   repeat
/// @param minIndex an `index` from an earlier OK: answer only once that much is applied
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

  /// @throws InvalidRequestException that names the field which breaks its rule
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

  /// The header of a write that may be repeated.
  public static RequestHeader of(String requestId) {
    return of(requestId, Optional.empty());
  }

  /// The header of a write that may be repeated at any later time.
  public static RequestHeader of(String requestId, Optional<String> since) {
    return new RequestHeader(
        Optional.of(requestId), since, PLAIN.minIndex(), PLAIN.ack(), PLAIN.read());
  }

  /// How many disks a write must be on before it is acknowledged.
  public enum AckLevel {
    MAJORITY,
    /// Every voter that answered a heartbeat within the election timeout.
    ALL,
    /// The primary's alone: acknowledged before it is committed, and lost with that disk.
    PRIMARY
  }

  /// What a read must see.
  public enum ReadLevel {
    /// This server's copy, and every write acknowledged on this connection.
    LOCAL,
    /// Every write acknowledged anywhere before the read began.
    LINEARIZABLE
  }
}
