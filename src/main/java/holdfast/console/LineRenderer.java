package holdfast.console;

import holdfast.console.Output.PrintedMessage;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntSupplier;
import java.util.regex.Pattern;
import org.jline.utils.AttributedString;
import org.jline.utils.AttributedStringBuilder;
import org.jline.utils.AttributedStyle;

/// Formats messages and notes as lines. All text of other users is sanitized here.
final class LineRenderer {
  /// Minimum width of a message's text when it is printed beside its header. If less space is left,
  /// the text starts on the next line.
  private static final int TEXT_COLUMNS_MIN = 20;

  /// Indentation of a text that starts on the next line.
  private static final int SMALL_INDENT = 2;

  private static final Pattern ENDS_WITH_LINK = Pattern.compile(".* https?://\\S+");

  // These colours come from the terminal's own palette, so they suit its background.
  private static final AttributedStyle DIM = AttributedStyle.DEFAULT.faint();
  private static final AttributedStyle BAD =
      AttributedStyle.DEFAULT.foreground(AttributedStyle.RED);
  private static final List<Integer> SENDERS =
      List.of(
          AttributedStyle.GREEN,
          AttributedStyle.YELLOW,
          AttributedStyle.BLUE,
          AttributedStyle.MAGENTA,
          AttributedStyle.CYAN);

  private final ZoneId zone;
  private final InstantSource clock;
  private final IntSupplier columns;

  /// @param columns supplies the current screen width, or 0 to disable wrapping
  LineRenderer(ZoneId zone, InstantSource clock, IntSupplier columns) {
    this.zone = zone;
    this.clock = clock;
    this.columns = columns;
  }

  /// Creates a renderer that does not wrap, for output read by programs.
  static LineRenderer unwrapped() {
    return new LineRenderer(ZoneId.systemDefault(), InstantSource.system(), () -> 0);
  }

  /// Formats time, conversation (unless it is the open one), sender and text.
  List<AttributedString> message(PrintedMessage message, String me, String current) {
    AttributedStringBuilder head = new AttributedStringBuilder();
    head.styled(DIM, time(message.time())).append(" ");
    String sender = TerminalSanitizer.line(message.sender());
    if (message.conversation().equals(current)) {
      head.styled(colour(sender), sender);
    } else if (message.conversation().startsWith("#")) {
      head.styled(DIM, TerminalSanitizer.line(message.conversation()))
          .append(" ")
          .styled(colour(sender), sender);
    } else if (message.sender().equals(me)) {
      head.append("to ").styled(colour(sender), TerminalSanitizer.line(message.conversation()));
    } else {
      head.styled(colour(sender), "@" + sender);
    }
    head.styled(DIM, message.mark()).append(": ");
    return beside(head.toAttributedString(), TerminalSanitizer.text(message.text()));
  }

  /// Puts the text beside its header and indents the following lines.
  private List<AttributedString> beside(AttributedString head, String text) {
    int width = columns.getAsInt();
    int headWidth = Graphemes.width(head.toString());
    boolean fits = width == 0 || width - headWidth >= TEXT_COLUMNS_MIN;
    int indent = fits ? headWidth : SMALL_INDENT;
    List<String> lines = Wrapping.lines(text, width == 0 ? 0 : width - indent);
    List<AttributedString> shown = new ArrayList<>();
    if (!fits) {
      shown.add(head);
    }
    for (String line : lines) {
      AttributedStringBuilder built = new AttributedStringBuilder();
      if (shown.isEmpty()) {
        built.append(head);
      } else {
        built.append(" ".repeat(indent));
      }
      shown.add(built.append(line).toAttributedString());
    }
    return shown;
  }

  /// Formats a note from the console itself, as opposed to a chat message.
  List<AttributedString> info(String text) {
    String safe = TerminalSanitizer.text(text);
    // If the line ends with a link, let the terminal wrap it. A line break inserted here would make
    // the link impossible to click or copy.
    return ENDS_WITH_LINK.matcher(safe).matches()
        ? List.of(new AttributedString(safe, DIM))
        : wrapped(safe, DIM);
  }

  List<AttributedString> error(String text) {
    return wrapped(TerminalSanitizer.text(text), BAD);
  }

  /// Formats a row of a table. If it is too long, its last column is wrapped.
  List<AttributedString> row(String text) {
    String row = TerminalSanitizer.line(text);
    int gap = Math.max(0, row.lastIndexOf("  "));
    int last = gap == 0 ? 0 : gap + 2;
    return Graphemes.width(row) <= columns.getAsInt() || columns.getAsInt() == 0
        ? List.of(new AttributedString(row))
        : beside(new AttributedString(row.substring(0, last)), row.substring(last));
  }

  private List<AttributedString> wrapped(String text, AttributedStyle style) {
    return Wrapping.lines(text, columns.getAsInt()).stream()
        .map(line -> new AttributedString(line, style))
        .toList();
  }

  /// Formats the time of day; adds the date unless it is today.
  String time(long millis) {
    return new Dates(zone, clock.millis()).dayAndTime(millis);
  }

  /// Returns a sender's colour, which depends only on the name.
  private static AttributedStyle colour(String name) {
    return AttributedStyle.BOLD.foreground(
        SENDERS.get(Math.floorMod(name.hashCode(), SENDERS.size())));
  }

  /// Formats times relative to the current time in a time zone.
  ///
  /// @param now the current time, in milliseconds since the epoch
  public record Dates(ZoneId zone, long now) {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm", Locale.ROOT);
    private static final DateTimeFormatter DAY_AND_TIME =
        DateTimeFormatter.ofPattern("d MMM HH:mm", Locale.ENGLISH);
    private static final DateTimeFormatter YEAR_AND_TIME =
        DateTimeFormatter.ofPattern("d MMM yyyy HH:mm", Locale.ENGLISH);

    private ZonedDateTime at(long millis) {
      return Instant.ofEpochMilli(millis).atZone(zone);
    }

    /// Formats the time of day; adds the date unless it is today.
    public String dayAndTime(long millis) {
      ZonedDateTime then = at(millis);
      ZonedDateTime current = at(now);
      if (then.toLocalDate().equals(current.toLocalDate())) {
        return then.format(TIME);
      }
      return then.format(then.getYear() == current.getYear() ? DAY_AND_TIME : YEAR_AND_TIME);
    }
  }
}
