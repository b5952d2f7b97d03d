package holdfast.console;

import holdfast.console.LineRenderer.Dates;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.Optional;

/// The user of a session, their screen and their clock. All output of the session goes through this
/// object. Thread-safe.
final class UserInterface extends OrderedOutput {
  private volatile String me;
  private final Screen screen;
  private final InstantSource clock;
  private final ZoneId zone;

  UserInterface(String me, Screen screen, Output output, InstantSource clock, ZoneId zone) {
    super(output);
    this.me = me;
    this.screen = screen;
    this.clock = clock;
    this.zone = zone;
  }

  String me() {
    return me;
  }

  /// Records that the user's account has been renamed.
  void setMe(String name) {
    me = name;
  }

  Screen screen() {
    return screen;
  }

  /// Alerts the user once the output so far, which the alert is about, is printed.
  void alert(String text) {
    print(() -> screen.alert(text));
  }

  Optional<TerminalScreen> terminal() {
    return screen instanceof TerminalScreen full ? Optional.of(full) : Optional.empty();
  }

  boolean isTerminal() {
    return screen instanceof TerminalScreen;
  }

  /// Returns true if the input comes from a program, which sees no prompt and is never asked.
  boolean isScript() {
    return !screen.echoes();
  }

  long now() {
    return clock.millis();
  }

  Dates dates() {
    return new Dates(zone, now());
  }
}
