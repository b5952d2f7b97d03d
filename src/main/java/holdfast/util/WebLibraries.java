package holdfast.util;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;

/// The JavaScript libraries that the web client loads from WebJars. The versions must match
/// `pom.xml`.
public final class WebLibraries {
  /// Maps each URL path to its WebJar resource.
  private static final Map<String, String> RESOURCES =
      Map.of(
          "/lib/htm.js", "_static/htm/3.1.1/dist/htm.module.js",
          "/lib/marked.js", "webjars/marked/18.1.3/lib/marked.esm.js",
          "/lib/preact-core.js", "webjars/preact/10.28.0/dist/preact.module.js",
          "/lib/preact-hooks.js", "webjars/preact/10.28.0/hooks/dist/hooks.module.js");

  private WebLibraries() {}

  /// Returns the URL paths from which the web client imports libraries.
  public static Set<String> paths() {
    return RESOURCES.keySet();
  }

  /// Returns the script at one of `paths`.
  public static byte[] read(String path) throws IOException {
    String name = "/META-INF/resources/" + RESOURCES.get(path);
    try (InputStream content = WebLibraries.class.getResourceAsStream(name)) {
      if (content == null) {
        throw new IOException("missing class path resource " + name);
      }
      // Rewrite the bare import of `preact` to a relative path. Browsers resolve bare names only
      // through an import map, which would have to be an inline script.
      return new String(content.readAllBytes(), StandardCharsets.UTF_8)
          .replace("from\"preact\"", "from\"./preact-core.js\"")
          .getBytes(StandardCharsets.UTF_8);
    }
  }
}
