package holdfast.api;

import holdfast.chat.Command;
import java.util.Locale;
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
    PRIMARY;

    private final String text = name().toLowerCase(Locale.ROOT);

    /// Returns the name in the protocol.
    public String text() {
      return text;
    }

    /// Parses the name in the protocol.
    ///
    /// @throws InvalidRequestException if no level has it
    public static AckLevel of(String text) {
      return switch (text) {
        case "majority" -> MAJORITY;
        case "all" -> ALL;
        case "primary" -> PRIMARY;
        default -> throw new InvalidRequestException("`ack` must be majority, all or primary");
      };
    }
  }

  /// What a read must see.
  public enum ReadLevel {
    /// This server's copy, and every write acknowledged on this connection.
    LOCAL,
    /// Every write acknowledged anywhere before the read began.
    LINEARIZABLE
  }
}
