package holdfast.console;

import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import java.util.List;
import org.jline.utils.AttributedString;

/// The console's output. Implementations are thread-safe.
interface Output {
  /// Kinds of the console's own messages.
  enum Kind {
    INFO,
    ERROR,
    /// A row of a table.
    ROW
  }

  /// A message as it is printed.
  ///
  /// @param mark the text that follows the sender's name
  record PrintedMessage(String conversation, String sender, String mark, String text, long time) {}

  /// Prints a message.
  ///
  /// @param current the open conversation, whose name is omitted
  /// @param asked whether a command requested the message
  void message(PrintedMessage message, String me, String current, boolean asked);

  void note(Kind kind, String text);

  default void info(String text) {
    note(Kind.INFO, text);
  }

  default void error(String text) {
    note(Kind.ERROR, text);
  }

  default void rows(List<String> rows) {
    rows.forEach(row -> note(Kind.ROW, row));
  }

  /// Reports an event before it is handled. Used for machine-readable output.
  default void event(ServerEvent event) {}

  /// Reports the response to a request. Used for machine-readable output.
  default void response(String request, OkPayload payload) {}

  /// Prints human-readable lines.
  record Lines(Screen screen, LineRenderer renderer) implements Output {
    @Override
    public void message(PrintedMessage message, String me, String current, boolean asked) {
      renderer.message(message, me, current).forEach(screen::print);
    }

    @Override
    public void note(Kind kind, String text) {
      for (AttributedString line :
          switch (kind) {
            case INFO -> renderer.info(text);
            case ERROR -> renderer.error(text);
            case ROW -> renderer.row(text);
          }) {
        screen.print(line);
      }
    }
  }
}
