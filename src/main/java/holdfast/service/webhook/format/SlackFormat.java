package holdfast.service.webhook.format;

import static holdfast.service.webhook.format.Texts.first;
import static holdfast.service.webhook.format.Texts.join;
import static holdfast.service.webhook.format.Texts.labelled;
import static holdfast.service.webhook.format.Texts.lines;
import static holdfast.service.webhook.format.Texts.linked;
import static holdfast.service.webhook.format.Texts.words;

import holdfast.util.Emoji;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/// Formats Slack's incoming webhooks, which Mattermost and Rocket.Chat also use: `text`, Block Kit
/// and attachments. An instance reads one body.
public final class SlackFormat {
  /// Matches links and mentions: `<target>` or `<target|label>`. Other brackets are text, because
  /// not even Slack escapes them all. A match never scans past the next `<`, which keeps the time
  /// linear.
  public static final Pattern MARKUP =
      Pattern.compile(
          """
          <( (?:[a-zA-Z][\\w+.-]*+://|(?:mailto|tel|sms|sip|callto|skype):)[^<>|]++  # URL
           | [\\w-]++\\.[^<>|\\s]++(?=\\|)                # labelled URL without a scheme
           | [@\\#][\\p{L}\\p{N}_.-]++                    # user or channel
           | !(?:channel|here|everyone|group)
           | ![a-z]++(?:\\^[^<>|]*+|(?=\\|))              # user group, date or other command
           ) (?:\\|([^<>]*+))?+>
          """,
          Pattern.COMMENTS);

  private static final Set<String> BROADCASTS = Set.of("!channel", "!here", "!everyone");

  /// Maximum depth to which nested blocks are read. The limit is needed because the text of a block
  /// is copied once per enclosing level. Valid Block Kit has at most five levels.
  private static final int DEPTH_MAX = 10;

  /// The fields that may hold the children of a block.
  private static final List<String> CHILDREN =
      List.of("title", "subtitle", "text", "body", "fields", "elements", "accessory");

  private boolean notifiesRoom;

  /// The nesting depth of the current block.
  private int depth;

  private SlackFormat() {}

  /// Converts a body to a message. The message's text is empty if the body has none of Slack's
  /// fields.
  static WebhookMessage read(Json body) {
    SlackFormat format = new SlackFormat();
    String text =
        lines(
            Stream.of(
                    format.markup(body.text("text")),
                    format.blocks(body),
                    lines(body.items("attachments").map(format::attachment)))
                .distinct());
    // Show `username` as a prefix of the text. It must not replace the account name, because a
    // sender could then impersonate any user.
    return new WebhookMessage(
        text.isEmpty() ? "" : labelled(body.text("username"), text), format.notifiesRoom);
  }

  /// Returns the text of a message's `blocks`. Mentions keep Slack's ids, as in `@U123`.
  public static String blocksOf(JsonNode message) {
    return new SlackFormat().blocks(new Json(message));
  }

  /// Returns the text of one attachment. Mentions keep Slack's ids, as in `@U123`.
  public static String attachmentOf(JsonNode attachment) {
    return new SlackFormat().attachment(new Json(attachment));
  }

  private String attachment(Json attachment) {
    String content =
        lines(
            linked(markup(attachment.text("title")), attachment.text("title_link")),
            markup(attachment.text("text")),
            blocks(attachment),
            lines(
                attachment
                    .items("fields")
                    .map(field -> markup(labelled(field.text("title"), field.text("value"))))));
    return lines(
        markup(attachment.text("pretext")),
        words(
            StatusDot.ofColour(attachment.text("color")),
            content.isEmpty() ? markup(attachment.text("fallback")) : content),
        lines(attachment.items("actions").map(this::block)),
        attachment.text("image_url"),
        markup(join(" · ", attachment.text("author_name"), attachment.text("footer"))));
  }

  private String blocks(Json parent) {
    return lines(parent.items("blocks").map(this::block));
  }

  /// Reads a block, an element or a text object.
  private String block(Json block) {
    if (!block.isObject()) {
      return markup(block.value());
    }
    depth++;
    String text = depth > DEPTH_MAX ? "…" : blockByType(block);
    depth--;
    return text;
  }

  /// Formats a block by its type. For an unknown type, formats its children.
  private String blockByType(Json block) {
    return switch (block.text("type")) {
      case "plain_text", "raw_text" -> unescaped(block.text("text"));
      case "markdown" -> block.text("text");
      case "button" -> {
        // Omit a button that has no link. It would only call back to the sender's Slack app.
        String url = block.text("url");
        yield url.isEmpty() ? "" : linked(block(block.at("text")), url);
      }
      case "image", "video" ->
          linked(
              first(block(block.at("title")), block.text("alt_text")),
              block.text("image_url", "title_url", "video_url"));
      case "context" -> join(" · ", block.items("elements").map(this::block));
      case "rich_text_section", "rich_text_quote", "rich_text_preformatted" ->
          join("", block.items("elements").map(this::inline)).strip();
      case "rich_text_list" -> lines(block.items("elements").map(item -> "- " + block(item)));
      case "table" ->
          lines(block.items("rows").map(row -> join(" | ", row.each().map(this::block))));
      default ->
          lines(
              CHILDREN.stream()
                  .filter(block.node()::has)
                  .flatMap(child -> block.at(child).each())
                  .map(this::block));
    };
  }

  /// Reads one element of a rich text block. The element's text is taken literally, because Slack
  /// does not use markup inside rich text.
  private String inline(Json element) {
    return switch (element.text("type")) {
      case "link" -> linked(element.text("text"), element.text("url"));
      case "emoji" -> Emoji.expand(":" + element.text("name") + ":");
      case "broadcast" -> broadcast(element.text("range"));
      case "user", "usergroup" -> "@" + element.text("user_id", "usergroup_id");
      case "channel" -> "#" + element.text("channel_id");
      case "date" -> element.text("fallback", "timestamp");
      default -> {
        String text = element.at("text").rawValue();
        boolean isBold = element.is("style.bold") && !text.isBlank() && text.equals(text.strip());
        yield isBold ? "*" + text + "*" : text;
      }
    };
  }

  /// Converts Slack's markup to plain text. HTML entities are decoded last, so that
  /// `&lt;!channel&gt;` does not notify the room.
  private String markup(String text) {
    if (text.isEmpty()) {
      return text;
    }
    return unescaped(
        MARKUP.matcher(text).replaceAll(found -> Matcher.quoteReplacement(linkOrMention(found))));
  }

  private String linkOrMention(MatchResult markup) {
    String target = markup.group(1);
    String label = markup.group(2) == null ? "" : markup.group(2);
    if (BROADCASTS.contains(target)) {
      return broadcast(target.substring(1));
    }
    return switch (target.charAt(0)) {
      case '!' -> first(label, "@" + target.substring(1));
      case '@', '#' -> target.charAt(0) + first(label, target.substring(1));
      default -> linked(label, target);
    };
  }

  private String broadcast(String range) {
    notifiesRoom = true;
    return "@" + range;
  }

  private static String unescaped(String text) {
    return withoutEntities(Emoji.expand(text));
  }

  /// Decodes the three HTML entities that Slack uses.
  public static String withoutEntities(String text) {
    return text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&");
  }
}
