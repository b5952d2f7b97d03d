package holdfast.util;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;

/// The scripts that the web pages take from WebJars. The versions are those in `pom.xml`.
public final class PageLibraries {
  /// The resource behind each path of the page.
  private static final Map<String, String> RESOURCES =
      Map.of(
          "/lib/htm.js", "_static/htm/3.1.1/dist/htm.module.js",
          "/lib/marked.js", "webjars/marked/18.1.3/lib/marked.esm.js",
          "/lib/preact-core.js", "webjars/preact/10.28.0/dist/preact.module.js",
          "/lib/preact-hooks.js", "webjars/preact/10.28.0/hooks/dist/hooks.module.js");

  private PageLibraries() {}

  /// The paths at which the pages import libraries.
  public static Set<String> paths() {
    return RESOURCES.keySet();
  }

  /// Returns the script at one of `paths`.
  public static byte[] read(String path) throws IOException {
    String name = "/META-INF/resources/" + RESOURCES.get(path);
    try (InputStream content = PageLibraries.class.getResourceAsStream(name)) {
      if (content == null) {
        throw new IOException("the program has no file " + name);
      }
      // Browsers resolve a package's name only by an import map, which is an inline script.
      return new String(content.readAllBytes(), StandardCharsets.UTF_8)
          .replace("from\"preact\"", "from\"./preact-core.js\"")
          .getBytes(StandardCharsets.UTF_8);
    }
  }
}
