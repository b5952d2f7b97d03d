package holdfast.console;

import holdfast.api.ErrorCode;
import holdfast.api.ServerAddress;
import holdfast.api.ServerEvent;
import holdfast.client.Availability;
import holdfast.client.ChatException;
import holdfast.client.Notice;
import holdfast.wire.ErrorMessages;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/// Messages for the user about failures, notices and room events.
public final class ConsoleTexts {
  /// Maximum width of a quoted message, in columns.
  static final int QUOTED_COLUMNS = 60;

  private ConsoleTexts() {}

  /// Returns the start of `text` as one line.
  static String quoted(String text) {
    return Graphemes.cut(TerminalSanitizer.line(text), QUOTED_COLUMNS);
  }

  /// Explains why a request failed, and what to do about it if known.
  public static String failure(ChatException why) {
    if (!(why instanceof ChatException.Rejected error)) {
      String cause =
          outage(((ChatException.Timeout) why).availability).orElse("No server answered");
      return why.outcomeUnknown()
          ? cause + "; the request may or may not have been carried out."
          : cause + "; the request was not carried out.";
    }
    String unknown =
        why.outcomeUnknown() && error.code() != ErrorCode.TIMEOUT
            ? " The request may still have taken effect."
            : "";
    return rejection(error.code(), error.getMessage(), error.retryAfter()) + unknown;
  }

  /// Returns why writes fail, if they do although a server responds.
  static Optional<String> outage(Availability availability) {
    return switch (availability) {
      case AVAILABLE, NO_SERVER -> Optional.empty();
      case NO_CLUSTER ->
          Optional.of("No cluster yet: a new cluster needs all of its servers running");
      case NO_PRIMARY -> Optional.of("No primary: a majority of the servers must be reachable");
      case WRITES_FAIL -> Optional.of("No majority of the servers can store messages");
    };
  }

  /// Returns the message for a server error, with a hint at a command that helps.
  public static String rejection(ErrorCode code, String message, Duration wait) {
    String hint =
        switch (code) {
          case NO_SUCH_USER -> " /users lists all accounts.";
          case NO_SUCH_ROOM -> " /rooms lists all rooms, /create creates one.";
          case NOT_A_MEMBER -> " Use /join with the room's name.";
          default -> "";
        };
    return ErrorMessages.of(code, message, wait) + hint;
  }

  /// Returns the line that is printed where retention ends a conversation's history.
  static String expired(String conversation) {
    return "Older messages in " + conversation + " were deleted automatically.";
  }

  /// Returns the line to show for a notice, if any.
  public static Optional<String> notice(Notice notice) {
    return switch (notice) {
      case Notice.Connecting(var searching) ->
          searching.isZero()
              ? Optional.empty()
              : Optional.of("no server has answered for " + seconds(searching) + "; retrying");
      case Notice.Untrusted(var why) -> Optional.of(why);
      case Notice.OtherCluster(var server, _) ->
          Optional.of(
              server(server)
                  + " belongs to another cluster than last time, as after a restore or a move");
      case Notice.Connected _, Notice.Lost _ -> Optional.empty();
      case Notice.FailedOver over -> Optional.of(failedOver(over));
      case Notice.Reset() ->
          Optional.of("events were missed while disconnected; /history shows the messages");
      case Notice.LoggedOut(var why) -> Optional.of("signed out: " + why);
      case Notice.SlowConsumer() ->
          Optional.of("this console receives events too slowly; catching up");
    };
  }

  private static String failedOver(Notice.FailedOver over) {
    String from = over.from().serverId();
    String to = over.to().serverId();
    String took = seconds(over.took());
    String where =
        from.equals(to)
            ? "server " + from + " is back after " + took
            : "server " + from + " is unavailable; on server " + to + " after " + took;
    if (over.unknown() > 0) {
      String requests = TextTable.count(over.unknown(), "request");
      return where + "; " + requests + " may or may not have taken effect";
    }
    return over.wasReset() ? where : where + "; nothing lost";
  }

  /// Formats a duration like `0.2 s`. A duration below 0.1 s is shown as `0.1 s`.
  static String seconds(Duration duration) {
    double seconds = Math.max(0.1, duration.toMillis() / 1000.0);
    return String.format(Locale.ROOT, "%.1f s", seconds);
  }

  public static String server(ServerAddress server) {
    return "server " + server.serverId() + " (" + server.host() + ":" + server.clientPort() + ")";
  }

  /// Describes a room event. Returns empty for the user's own actions, because the user's command
  /// has already printed a confirmation. Pinning and unpinning print no confirmation, so they are
  /// always described.
  public static Optional<String> room(ServerEvent.Room event, String me) {
    boolean isPin = event.seq().isPresent();
    if (event.by().equals(me) && !isPin) {
      return Optional.empty();
    }
    return Optional.of(
        switch (event.change()) {
          case "joined" ->
              event.username()
                  + (event.external() ? " (external)" : "")
                  + (event.added() > 0 ? " was added to " : " joined ")
                  + event.room()
                  + addedBy(event);
          case "added" ->
              "%d people%s were added to %s%s"
                  .formatted(
                      event.added(),
                      event.external() ? ", including external ones," : "",
                      event.room(),
                      addedBy(event));
          case "all_reserved" ->
              event.by() + " reserved @all in " + event.room() + " for moderators";
          case "all_allowed" -> event.by() + " let all members use @all in " + event.room();
          case "held" -> event.room() + " is on hold: nothing in it can be deleted or edited";
          case "hold_lifted" -> event.room() + " is no longer on hold";
          case "left" ->
              event.username()
                  + " left "
                  + event.room()
                  + event.reason().map(": "::concat).orElse("");
          case "created" -> event.username() + " created " + event.room();
          case "invited" ->
              event.by()
                  + " invited "
                  + whom(event, me)
                  + " to "
                  + event.room()
                  + joinHint(event, me);
          case "uninvited" ->
              event.by().equals(event.username())
                  ? event.by() + " declined the invitation to " + event.room()
                  : event.by() + " no longer invites " + whom(event, me) + " to " + event.room();
          case "kicked" ->
              event.by()
                  + (event.banned() ? " banned " : " removed ")
                  + whom(event, me)
                  + " from "
                  + event.room()
                  + event.reason().map(": "::concat).orElse("");
          case "topic" ->
              event.by() + " set the topic of " + event.room() + ": " + event.topic().orElse("");
          case "title" ->
              event.by() + " set the title of " + event.room() + ": " + event.title().orElse("");
          case "posting" ->
              switch (event.posting().orElse("")) {
                case "nobody" -> event.by() + " archived " + event.room();
                case "moderators" -> event.by() + " made " + event.room() + " read-only";
                default -> event.by() + " let all members post in " + event.room();
              };
          case "private", "public" -> event.by() + " made " + event.room() + " " + event.change();
          case "pinned", "unpinned" ->
              "%s %s message %d of %s; /pins lists them"
                  .formatted(event.by(), event.change(), event.seq().orElse(0L), event.room());
          case "role" ->
              event.role().orElse("another role")
                  + " of "
                  + event.room()
                  + " is now "
                  + whom(event, me);
          default -> event.room() + ": " + event.change() + " " + event.username();
        });
  }

  private static String addedBy(ServerEvent.Room event) {
    return event.by().equals(event.username()) ? "" : " by " + event.by();
  }

  private static String whom(ServerEvent.Room event, String me) {
    return event.username().equals(me) ? "you" : event.username();
  }

  private static String joinHint(ServerEvent.Room event, String me) {
    return event.username().equals(me) ? " (/join " + event.room() + ")" : "";
  }
}
