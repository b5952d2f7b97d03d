package holdfast.server.irc;

import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/// MONITOR: tells the client when accounts come and go.
final class Monitor {
  /// Names that one client may watch, as 005 says.
  private static final int NAMES_MAX = 100;

  /// Names in one line.
  private static final int LINE_NAMES = 5;

  private Monitor() {}

  static void monitor(ClientLine line, Reply reply) {
    Set<String> monitored = reply.client().monitored();
    switch (line.param(0).orElse("").toUpperCase(Locale.ROOT)) {
      case "+" -> add(line, reply);
      case "-" -> line.list(1, NAMES_MAX).forEach(name -> monitored.remove(NameSyntax.fold(name)));
      case "C" -> monitored.clear();
      case "L" -> {
        lines(reply, Numeric.MONITOR_LIST, monitored.stream().sorted().toList());
        reply.numeric(Numeric.END_OF_MONITOR_LIST);
      }
      case "S" -> status(reply, monitored.stream().sorted().toList());
      default -> reply.numeric(Numeric.MORE_PARAMS, "MONITOR");
    }
  }

  private static void add(ClientLine line, Reply reply) {
    Set<String> monitored = reply.client().monitored();
    List<String> names = line.list(1, 2 * NAMES_MAX);
    List<String> added = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      String name = NameSyntax.fold(names.get(i));
      if (monitored.size() >= NAMES_MAX && !monitored.contains(name)) {
        reply.numeric(
            Numeric.MONITOR_LIST_FULL,
            "" + NAMES_MAX,
            String.join(",", names.subList(i, names.size())));
        break;
      }
      if (NameSyntax.account(name).isPresent() && monitored.add(name)) {
        added.add(name);
      }
    }
    status(reply, added);
  }

  /// Says which of the accounts are connected, and which are not or do not exist.
  private static void status(Reply reply, List<String> names) {
    IrcClient client = reply.client();
    People.online(
        reply,
        names,
        users -> {
          Set<String> online =
              users.stream().map(OkPayload.User::username).collect(Collectors.toSet());
          lines(
              reply,
              Numeric.MONITOR_ONLINE,
              names.stream().filter(online::contains).map(client::source).toList());
          lines(
              reply,
              Numeric.MONITOR_OFFLINE,
              names.stream().filter(name -> !online.contains(name)).toList());
        });
  }

  private static void lines(Reply reply, Numeric numeric, List<String> names) {
    for (int i = 0; i < names.size(); i += LINE_NAMES) {
      reply.numeric(
          numeric, String.join(",", names.subList(i, Math.min(i + LINE_NAMES, names.size()))));
    }
  }
}
