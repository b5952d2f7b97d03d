package holdfast.console;

import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.api.TermText;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;

/// Formats accounts, rooms, conversations and servers as tables.
public final class TextTable {
  private TextTable() {}

  public static List<String> users(OkPayload.Users users, LongFunction<String> time) {
    List<List<String>> rows = new ArrayList<>();
    for (OkPayload.User user : users.users()) {
      rows.add(
          List.of(
              "@" + user.username(),
              user.online() ? "online" : seen(user, time),
              user.guest() ? "guest" : (user.name().orElse("") + mark(user.kind())).strip()));
    }
    return listed(rows, "No account found.");
  }

  /// Returns when a user was last seen, or an empty string if that is unknown.
  static String seen(OkPayload.User user, LongFunction<String> time) {
    if (user.pending()) {
      return "has not signed in yet";
    }
    return user.lastSeen() == 0 ? "" : "last seen " + time.apply(user.lastSeen());
  }

  /// Returns the text that follows the name of an account that is not ordinary.
  static String mark(Optional<? extends Enum<?>> kind) {
    return kind.map(one -> " (" + one.name().toLowerCase(Locale.ROOT) + ")").orElse("");
  }

  public static List<String> rooms(OkPayload.Rooms rooms) {
    List<List<String>> rows = new ArrayList<>();
    for (OkPayload.RoomInfo room : rooms.rooms()) {
      rows.add(
          List.of(
              room.room(),
              count(room.members(), "member"),
              (room.member() ? "joined" : "") + (room.isPrivate() ? " private" : ""),
              room.description()));
    }
    return listed(rows, "No room found. /create #NAME creates one.");
  }

  public static List<String> members(OkPayload.Members members) {
    List<List<String>> rows = new ArrayList<>();
    for (OkPayload.MemberInfo member : members.members()) {
      rows.add(
          List.of(
              "@" + member.username(),
              (member.role().equals("member") ? "" : member.role())
                  + (member.guest() ? " guest" : "")
                  + mark(member.kind()),
              member.online() ? "online" : ""));
    }
    return listed(rows, "No members.");
  }

  public static List<String> bans(OkPayload.Bans bans, String none, LongFunction<String> date) {
    List<List<String>> rows = new ArrayList<>();
    for (OkPayload.BanInfo ban : bans.bans()) {
      rows.add(List.of("@" + ban.username(), "by " + ban.by(), date.apply(ban.time())));
    }
    return listed(rows, none);
  }

  public static List<String> codes(
      OkPayload.InviteCodes codes, String none, LongFunction<String> date) {
    List<List<String>> rows = new ArrayList<>();
    for (OkPayload.InviteCodeInfo code : codes.codes()) {
      rows.add(
          List.of(
              code.id(),
              count(code.uses(), "use") + " left",
              "until " + date.apply(code.until()),
              "by " + code.by().orElse("an operator")));
    }
    return listed(rows, none);
  }

  public static List<String> sessions(
      OkPayload.Sessions sessions, String none, LongFunction<String> date) {
    List<List<String>> rows = new ArrayList<>();
    for (OkPayload.SessionInfo session : sessions.sessions()) {
      rows.add(
          List.of(
              Long.toString(session.session()),
              session.client().isEmpty() ? "unnamed client" : session.client(),
              "since " + date.apply(session.begin()),
              session.current() ? "here" : "last seen " + date.apply(session.lastSeen())));
    }
    return listed(rows, none);
  }

  public static List<String> conversations(
      OkPayload.Conversations conversations, ToLongFunction<OkPayload.Conversation> unread) {
    List<List<String>> rows = new ArrayList<>();
    for (OkPayload.Conversation c : conversations.conversations()) {
      rows.add(
          List.of(
              c.conversation() + c.options().title().map(" "::concat).orElse(""),
              unread.applyAsLong(c) == 0 ? "" : unread.applyAsLong(c) + " unread",
              c.last().map(last -> last.sender() + ": " + last.text()).orElse("")));
    }
    return listed(rows, "No conversations yet. @NAME TEXT starts one.");
  }

  /// Formats a summary of the unread messages: their total, followed by the count for each
  /// conversation.
  public static String unread(
      OkPayload.LoggedIn login,
      OkPayload.Conversations conversations,
      ToLongFunction<OkPayload.Conversation> unread) {
    // The servers' totals cover all pages, but not the messages that are marked as unread.
    long listed = conversations.conversations().stream().mapToLong(unread).sum();
    long total = Math.max(login.unread().messages(), listed);
    if (total == 0) {
      return "No unread messages.";
    }
    List<String> each =
        conversations.conversations().stream()
            .filter(c -> unread.applyAsLong(c) > 0)
            .map(c -> c.conversation() + " " + unread.applyAsLong(c))
            .toList();
    long places = Math.max(login.unread().conversations(), each.size());
    String sum = total + " unread in " + count(places, "conversation");
    boolean all = each.size() >= login.unread().conversations();
    return each.isEmpty() ? sum + "." : sum + ": " + String.join(", ", each) + (all ? "." : ", …");
  }

  public static List<String> status(OkPayload.Status status) {
    List<List<String>> rows = new ArrayList<>();
    rows.add(List.of("server", "address", "role", "behind"));
    for (ServerStatus server : status.servers()) {
      rows.add(
          List.of(
              server.serverId(),
              server.host() + ":" + server.clientPort(),
              server.up() ? server.role() + (server.voter() ? "" : " (learner)") : "down",
              server.up() ? server.lagMs() + " ms" : ""));
    }
    List<String> lines = new ArrayList<>(table(rows));
    lines.add(
        status.primary().map(id -> "Server " + id + " is primary").orElse("No primary")
            + " in term "
            + TermText.of(status.term())
            + "; "
            + count(status.failuresTolerated(), "more server")
            + " may fail"
            + status.why().map(why -> ": " + why).orElse(".")
            + (status.solo() ? " It continues alone." : ""));
    return lines;
  }

  public static String count(long number, String what) {
    return number + " " + what + (number == 1 ? "" : "s");
  }

  private static List<String> listed(List<List<String>> rows, String ifNone) {
    return rows.isEmpty() ? List.of(ifNone) : table(rows);
  }

  /// Aligns cells in columns, two spaces apart. Cells are sanitized before they are measured,
  /// because sanitizing can change their width.
  public static List<String> table(List<List<String>> rows) {
    List<List<String>> safe =
        rows.stream().map(row -> row.stream().map(TerminalSanitizer::line).toList()).toList();
    Map<Integer, Integer> widths = new HashMap<>();
    for (List<String> row : safe) {
      for (int column = 0; column < row.size(); column++) {
        widths.merge(column, Graphemes.width(row.get(column)), Math::max);
      }
    }
    List<String> lines = new ArrayList<>();
    for (List<String> row : safe) {
      StringBuilder line = new StringBuilder();
      for (int column = 0; column < row.size(); column++) {
        int widest = widths.get(column);
        String cell = row.get(column);
        line.append(cell);
        if (widest > 0) {
          line.append(" ".repeat(widest - Graphemes.width(cell) + 2));
        }
      }
      lines.add(line.toString().stripTrailing());
    }
    return lines;
  }
}
