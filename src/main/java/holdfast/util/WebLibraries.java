package holdfast.util;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;

/// The JavaScript libraries that the web client loads. Preact's files are copies from its npm
/// package, which `.ci/lint` compares with the original. The others come from WebJars.
public final class WebLibraries {
  /// @param artifact the Maven artifact whose version replaces `%s` in `resource`, if any
  private record Library(Optional<String> artifact, String resource) {}

  private static final Map<String, Library> BY_PATH =
      Map.of(
          "/lib/htm.js", webJar("org.mvnpm/htm", "_static/htm/%s/dist/htm.module.js"),
          "/lib/marked.js", webJar("org.webjars.npm/marked", "webjars/marked/%s/lib/marked.esm.js"),
          "/lib/preact-core.js", preact("dist/preact.mjs"),
          "/lib/preact-hooks.js", preact("hooks/dist/hooks.mjs"));

  private WebLibraries() {}

  private static Library webJar(String artifact, String file) {
    return new Library(Optional.of(artifact), "/META-INF/resources/" + file);
  }

  private static Library preact(String file) {
    return new Library(Optional.empty(), "/holdfast/preact/" + file);
  }

  /// Returns the URL paths from which the web client imports libraries.
  public static Set<String> paths() {
    return BY_PATH.keySet();
  }

  /// Returns the script at one of `paths`.
  public static byte[] read(String path) throws IOException {
    Library library = BY_PATH.get(path);
    String name = library.resource;
    if (library.artifact.isPresent()) {
      name = name.formatted(version(library.artifact.get()));
    }
    try (InputStream content = open(name)) {
      // Rewrite the bare import of `preact` to a relative path. Browsers resolve bare names only
      // through an import map, which would have to be an inline script.
      return new String(content.readAllBytes(), StandardCharsets.UTF_8)
          .replace("from\"preact\"", "from\"./preact-core.js\"")
          .getBytes(StandardCharsets.UTF_8);
    }
  }

  private static String version(String artifact) throws IOException {
    try (InputStream content = open("/META-INF/maven/" + artifact + "/pom.properties")) {
      Properties properties = new Properties();
      properties.load(content);
      return properties.getProperty("version");
    }
  }

  private static InputStream open(String name) throws IOException {
    InputStream content = WebLibraries.class.getResourceAsStream(name);
    if (content == null) {
      throw new IOException("missing class path resource " + name);
    }
    return content;
  }
}
