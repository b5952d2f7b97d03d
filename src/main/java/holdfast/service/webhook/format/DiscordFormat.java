package holdfast.service.webhook.format;

import static holdfast.service.webhook.format.Texts.labelled;
import static holdfast.service.webhook.format.Texts.lines;
import static holdfast.service.webhook.format.Texts.linked;
import static holdfast.service.webhook.format.Texts.words;

import holdfast.util.Emoji;

/// Formats Discord's webhooks, which have `content` and `embeds`.
final class DiscordFormat {
  private DiscordFormat() {}

  static boolean matches(Json body) {
    return body.items("embeds").findAny().isPresent();
  }

  static String read(Json body) {
    String text =
        lines(body.text("content"), lines(body.items("embeds").map(DiscordFormat::embed)));
    return text.isEmpty() ? "" : Emoji.expand(labelled(body.text("username"), text));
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
