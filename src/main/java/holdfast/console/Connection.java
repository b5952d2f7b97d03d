package holdfast.console;

import holdfast.api.ServerAddress;
import holdfast.client.Availability;
import holdfast.client.ChatClient;
import java.util.concurrent.TimeUnit;

/// The state of the connection, as the client library's notices report it.
final class Connection {
  /// How long the client must have been disconnected before the user is told that a line waits.
  private static final long LOST_MS = 1_000;

  private final UserInterface ui;
  private final ChatClient client;

  /// The server in use, or an empty string.
  private String server;

  /// When the connection was lost, in milliseconds since the epoch, or 0 while connected.
  private long lostAt;

  Connection(UserInterface ui, ChatClient client) {
    this.ui = ui;
    this.client = client;
    this.server = client.server().map(ServerAddress::serverId).orElse("");
    this.lostAt = server.isEmpty() ? ui.now() : 0;
  }

  /// Records that the client has connected to a server.
  void onConnected(String serverId) {
    server = serverId;
    lostAt = 0;
  }

  /// Records that the client has been disconnected for `searchingMs`.
  void onDisconnected(long searchingMs) {
    server = "";
    lostAt = lostAt > 0 ? lostAt : ui.now() - searchingMs;
  }

  /// Returns true if the client has been disconnected since before `time`.
  boolean isLostSince(long time) {
    return lostAt > 0 && lostAt < time;
  }

  boolean isOutage() {
    return isLostSince(ui.now() - LOST_MS)
        || ConsoleTexts.outage(client.availability()).isPresent();
  }

  /// Describes the connection for the status line, like ` on server 2`.
  String status() {
    Availability availability = client.availability();
    if (ConsoleTexts.outage(availability).isPresent()) {
      return availability == Availability.NO_PRIMARY ? ": no primary" : ": no majority";
    }
    long seconds = TimeUnit.MILLISECONDS.toSeconds(ui.now() - lostAt);
    return server.isEmpty()
        ? ": no server" + (seconds < 1 ? "" : " for " + seconds + " s")
        : " on server " + server;
  }
}
