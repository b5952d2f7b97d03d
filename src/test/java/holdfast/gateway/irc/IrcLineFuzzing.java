package holdfast.gateway.irc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

/// The fuzz target for the lines of IRC clients.
public final class IrcLineFuzzing {
  /// The longest line, with its tags.
  public static final int BYTES_MAX = ClientLine.TAGS_BYTES_MAX + ClientLine.BYTES_MAX;

  private static final int WRAPPED_BYTES_MAX = 100;

  private IrcLineFuzzing() {}

  /// Parses a line, and then parses each parameter in every way that a command might. Also wraps
  /// the input as if it were a message to an IRC client.
  public static void parse(byte[] input) {
    String text = new String(input, UTF_8);
    for (String part : ServerLine.wrap(text, WRAPPED_BYTES_MAX, /* withBlank= */ true)) {
      assertTrue(part.getBytes(UTF_8).length <= WRAPPED_BYTES_MAX, part);
    }
    if (ClientLine.fault(input).isPresent()) {
      return;
    }
    ClientLine line = ClientLine.parse(text);
    line.tags().values().forEach(MessageId::parse);
    for (int i = 0; i < line.params().size(); i++) {
      line.list(i).forEach(ClientLine::reason);
      line.param(i).ifPresent(History.Reference::parse);
    }
  }
}
