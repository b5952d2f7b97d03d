package holdfast.util;

import java.net.URI;
import java.nio.file.Path;

/// Where the running program's classes are.
public final class ProgramLocation {
  private static final String RESOURCE = "holdfast/util/ProgramLocation.class";

  private ProgramLocation() {}

  /// Returns the program's jar, or its folder of classes. A class's `CodeSource` cannot tell: it
  /// has no location if the start-up cache was recorded in another folder, as in every package.
  public static Path path() {
    String url = ProgramLocation.class.getResource("/" + RESOURCE).toString();
    String root = url.substring(0, url.length() - RESOURCE.length());
    return Path.of(URI.create(root.replaceFirst("^jar:(.*)!/$", "$1")));
  }
}
