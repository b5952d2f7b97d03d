package holdfast.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.api.RequestHeader;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Mentions;
import holdfast.chat.SearchQuery;
import holdfast.chat.SearchWords;
import holdfast.gateway.irc.IrcLineFuzzing;
import holdfast.gateway.web.WebhookPost;
import holdfast.importexport.ImportFuzzing;
import holdfast.service.files.ImageHeaderFuzzing;
import holdfast.service.webhook.format.WebhookBody;
import holdfast.service.webhook.format.WebhookHeaders;
import holdfast.service.webhook.format.WebhookMessage;
import holdfast.wire.ClientCodec;
import holdfast.wire.FrameException;
import holdfast.wire.ServerFrame;
import holdfast.wire.peer.HandshakeCodec;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// All fuzz targets. A target that needs a package-private parser has its code in the parser's
/// package.
final class FuzzTargets {
  /// The size of the largest response to JOIN. The other handshake frames are smaller.
  private static final int HANDSHAKE_BYTES_MAX = 64 << 10;

  /// The longest message, at four bytes per character.
  private static final int TEXT_BYTES_MAX = 4 * ClientRequest.TEXT_CHARACTERS_MAX;

  private static final int QUERY_CHARACTERS_MAX = 256;

  /// The input size for files. Real files may be larger, but this distinguishes linear from
  /// quadratic cost.
  private static final int FILE_BYTES = 256 << 10;

  static final List<FuzzTarget> ALL =
      List.of(
          new FuzzTarget("client-frame", ClientCodec.LINE_BYTES_MAX, 100, FuzzTargets::clientFrame),
          new FuzzTarget("peer-handshake", HANDSHAKE_BYTES_MAX, 100, FuzzTargets::handshake),
          new FuzzTarget("irc-line", IrcLineFuzzing.BYTES_MAX, 100, IrcLineFuzzing::parse),
          webhook("body", input -> postWithHeader("content-type", input)),
          webhook("github", input -> postWithHeader("x-github-event", input)),
          webhook("gitlab", input -> post(Map.of("x-gitlab-event", "System Hook"), input)),
          webhook("slack", input -> post(Map.of(), input)),
          webhook("discord", input -> post(Map.of(), input)),
          webhook("alertmanager", input -> post(Map.of(), input)),
          webhook("other", input -> post(Map.of(), input)),
          new FuzzTarget("image-header", FILE_BYTES, 100, ImageHeaderFuzzing::parse),
          new FuzzTarget("search-query", TEXT_BYTES_MAX, 1_000, FuzzTargets::search),
          new FuzzTarget("mentions", TEXT_BYTES_MAX, 100, FuzzTargets::mentions),
          new FuzzTarget("import-slack", FILE_BYTES, 1_000, ImportFuzzing::slack),
          new FuzzTarget("import-table", FILE_BYTES, 1_000, ImportFuzzing::table),
          new FuzzTarget("import-mattermost", FILE_BYTES, 1_000, ImportFuzzing::mattermost));

  private FuzzTargets() {}

  static Optional<FuzzTarget> named(String name) {
    return ALL.stream().filter(target -> target.name().equals(name)).findFirst();
  }

  /// A rejected frame must get an error that the client can read and match to its request.
  private static void clientFrame(byte[] line) throws FrameException {
    try {
      ClientCodec.parse(line);
    } catch (FrameException e) {
      byte[] response = ClientCodec.error(e.id(), e.code(), e.getMessage(), OptionalLong.empty());
      ServerFrame read = ClientCodec.parseServer(Arrays.copyOf(response, response.length - 1));
      assertEquals(e.id(), ((ServerFrame.Error) read).id());
      assertTrue(response.length <= ClientCodec.LINE_BYTES_MAX, "the error is too long");
    }
  }

  private static void handshake(byte[] line) {
    try {
      HandshakeCodec.decode(line);
    } catch (FrameException expected) {
      // The link is closed.
    }
  }

  /// Creates the target for one webhook format. All formats share an entry point, and the corpus
  /// steers the fuzzer into the right one. The allocation limit is high, because a list element of
  /// two bytes can produce 3 KB of garbage.
  private static FuzzTarget webhook(String format, FuzzTarget.Parser parser) {
    return new FuzzTarget("webhook-" + format, WebhookPost.FORMATTED_BYTES_MAX, 2_000, parser);
  }

  /// Uses the input up to the first `|` as the value of a header, and the rest as the body.
  private static void postWithHeader(String header, byte[] input) {
    int end = 0;
    while (end < input.length && input[end] != '|') {
      end++;
    }
    post(
        Map.of(header, new String(input, 0, end, UTF_8)),
        Arrays.copyOfRange(input, Math.min(end + 1, input.length), input.length));
  }

  private static void post(Map<String, String> headers, byte[] body) {
    try {
      WebhookHeaders given = WebhookHeaders.of(name -> Optional.ofNullable(headers.get(name)));
      // Half of the inputs count as the start of a larger body.
      WebhookMessage message =
          body.length % 2 == 0 ? WebhookBody.read(given, body) : WebhookBody.readStart(given, body);
      assertTrue(message.text().codePoints().count() <= ClientRequest.TEXT_CHARACTERS_MAX);
      message.toRequest(RequestHeader.PLAIN, "s".repeat(32));
    } catch (RequestRejectedException expected) {
      // The sender gets status 400 or 415.
    }
  }

  /// Indexes the input as a message, and searches for a prefix of it.
  private static void search(byte[] input) {
    String text = new String(input, UTF_8);
    List<String> words = SearchWords.of(text);
    words.forEach(SearchWords::indexed);
    SearchQuery.parse(SearchWords.prefix(text, QUERY_CHARACTERS_MAX))
        .ifPresent(query -> query.matches(words));
  }

  private static void mentions(byte[] input) {
    for (String name : Mentions.namesInProse(new String(input, UTF_8))) {
      assertTrue(NameSyntax.account(name).isPresent(), name);
    }
  }
}
