package holdfast.util;

import java.net.URI;
import java.nio.file.Path;

/// Locates the classes of the running program.
public final class ProgramLocation {
  private static final String RESOURCE = "holdfast/util/ProgramLocation.class";

  private ProgramLocation() {}

  /// Returns the program's jar file or class directory. `CodeSource` cannot be used for this,
  /// because it has no location if the JVM's start-up cache was recorded in another directory. That
  /// is the case in every installation package.
  public static Path path() {
    String url = ProgramLocation.class.getResource("/" + RESOURCE).toString();
    String root = url.substring(0, url.length() - RESOURCE.length());
    return Path.of(URI.create(root.replaceFirst("^jar:(.*)!/$", "$1")));
  }
}
