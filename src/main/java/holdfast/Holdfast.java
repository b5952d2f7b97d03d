package holdfast;

import holdfast.command.HoldfastCommand;
import java.util.Locale;

/// The entry point. Sets the locale and runs the command line.
public final class Holdfast {
  private Holdfast() {}

  public static void main(String[] arguments) {
    // Digits in SQL, on the wire and in files must not depend on the machine's language.
    Locale.setDefault(Locale.ROOT);
    HoldfastCommand.main(arguments);
  }
}
