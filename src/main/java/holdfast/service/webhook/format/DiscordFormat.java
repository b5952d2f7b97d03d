package holdfast.service.webhook.format;

import static holdfast.service.webhook.format.Texts.labelled;
import static holdfast.service.webhook.format.Texts.lines;
import static holdfast.service.webhook.format.Texts.linked;
import static holdfast.service.webhook.format.Texts.words;

import holdfast.util.Emoji;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/// Formats Discord's webhooks, which have `content` and `embeds`.
final class DiscordFormat {
  /// The fields of a body without embeds. With any other field, `content` is not Discord's.
  private static final Set<String> FIELDS =
      Set.of(
          "content",
          "username",
          "avatar_url",
          "tts",
          "embeds",
          "allowed_mentions",
          "components",
          "attachments",
          "flags",
          "thread_name",
          "applied_tags");

  /// Matches a time in seconds since the epoch, with an optional style.
  private static final Pattern TIME = Pattern.compile("<t:(\\d{1,11})(?::[a-zA-Z])?>");

  private static final DateTimeFormatter UTC =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss 'UTC'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private DiscordFormat() {}

  static boolean matches(Json body) {
    return body.items("embeds").findAny().isPresent()
        || (!body.text("content").isEmpty()
            && body.items("attachments").findAny().isEmpty()
            && body.fields().allMatch(field -> FIELDS.contains(field.getKey())));
  }

  static String read(Json body) {
    String text =
        lines(body.text("content"), lines(body.items("embeds").map(DiscordFormat::embed)));
    return text.isEmpty() ? "" : Emoji.expand(labelled(body.text("username"), withTimes(text)));
  }

  private static String withTimes(String text) {
    return TIME.matcher(text)
        .replaceAll(time -> UTC.format(Instant.ofEpochSecond(Long.parseLong(time.group(1)))));
  }

  private static String embed(Json embed) {
    return words(
        StatusDot.ofRgb(embed.at("color").node().asInt(0)),
        lines(
            linked(embed.text("title"), embed.text("url")),
            embed.text("description"),
            lines(
                embed
                    .items("fields")
                    .map(field -> labelled(field.text("name"), field.text("value")))),
            embed.text("image.url"),
            embed.text("author.name"),
            embed.text("footer.text")));
  }
}
