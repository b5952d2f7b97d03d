package holdfast.gateway.web;

import holdfast.api.service.RequestRefused;
import holdfast.session.limits.WorkerPool;
import holdfast.util.PageLibraries;
import holdfast.util.ProgramLocation;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;

/// The page's files, by their paths. Each is read from the program's jar and compressed when it is
/// first requested, in a pool. Thread-safe.
final class WebFiles implements AutoCloseable {
  private static final String FOLDER = "holdfast/web/";

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "json", "application/json",
          "webmanifest", "application/manifest+json",
          "svg", "image/svg+xml",
          "png", "image/png",
          "woff2", "font/woff2",
          "txt", "text/plain; charset=utf-8");

  /// Older browsers cannot import JSON. They import `NAME.json.js` instead, which exports it.
  private static final String JSON_IMPORT = ".json' with { type: 'json' }";

  private static final String JSON_MODULE = ".json.js";

  /// A line of a page that loads a module.
  private static final Pattern ENTRY =
      Pattern.compile(
          "<(?:script type=\"module\" src|link rel=\"modulepreload\" href)=\"([^\"]+)\"");

  /// A static import or re-export, as Prettier formats it.
  private static final Pattern IMPORT =
      Pattern.compile("^(?:import|export) [^;'=]*?\\bfrom '([^']+)';$", Pattern.MULTILINE);

  /// Hex digits of a content's digest.
  private static final int TAG_LENGTH = 16;

  /// Two, so that the emoji list, which takes a second, does not delay the other files.
  private static final int THREADS = 2;

  /// Requests that may wait for a file's first use. A browser asks for about a hundred at once.
  private static final int WAITING_REQUESTS_MAX = 8_192;

  private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(30);

  private static final String FILE_LIST = "/files.json";
  private static final String EMOJI_LIST = "/emoji.json";

  /// One file.
  ///
  /// @param tag changes with the content
  /// @param compressed empty if that would not make it smaller
  record WebFile(String type, String tag, byte[] content, Optional<byte[]> compressed) {}

  private final Path program;

  /// Stays open, so that files can be listed after another version has taken the place of this
  /// program. Empty: the program is a folder.
  private final Optional<JarFile> jar;

  private final Map<String, WebFile> loaded = new ConcurrentHashMap<>();

  private final WorkerPool loaders =
      new WorkerPool("web-files", THREADS, WAITING_REQUESTS_MAX, LOAD_TIMEOUT);

  /// The paths of all files but the generated ones; empty until the first request. Written once.
  private volatile SortedSet<String> paths = Collections.emptySortedSet();

  /// @throws IOException if the program's own file cannot be opened
  WebFiles() throws IOException {
    program = ProgramLocation.path();
    jar =
        Files.isDirectory(program) ? Optional.empty() : Optional.of(new JarFile(program.toFile()));
  }

  /// Returns the file at a path such as `/main.js`, or empty if there is none.
  ///
  /// @param origin the client's address
  /// @throws RequestRefused BUSY if the file cannot be loaded in time
  Optional<WebFile> find(String origin, String path)
      throws IOException, RequestRefused, InterruptedException {
    boolean mayExist =
        paths.isEmpty()
            || paths.contains(path)
            || path.equals(FILE_LIST)
            || path.equals(EMOJI_LIST);
    return mayExist && !loaded.containsKey(path)
        ? loaders.call(origin, () -> load(path))
        : Optional.ofNullable(loaded.get(path));
  }

  private Optional<WebFile> load(String path) throws IOException {
    if (!loaded.containsKey(path)) {
      Optional<byte[]> content = content(path);
      if (content.isPresent()) {
        loaded.putIfAbsent(path, file(path, content.get()));
      }
    }
    return Optional.ofNullable(loaded.get(path));
  }

  private WebFile require(String path) throws IOException {
    return load(path).orElseThrow(() -> new IOException("the page has no file " + path));
  }

  private Optional<byte[]> content(String path) throws IOException {
    return switch (path) {
      case FILE_LIST -> Optional.of(list());
      case EMOJI_LIST -> Optional.of(EmojiList.json());
      default -> paths().contains(path) ? Optional.of(forBrowsers(path)) : Optional.empty();
    };
  }

  private byte[] forBrowsers(String path) throws IOException {
    if (PageLibraries.paths().contains(path)) {
      return PageLibraries.read(path);
    }
    if (path.endsWith(JSON_MODULE)) {
      return bytes("export default " + text(read(path.replace(JSON_MODULE, ".json"))));
    }
    byte[] content = read(path);
    if (path.endsWith(".js")) {
      return bytes(text(content).replace(JSON_IMPORT, JSON_MODULE + "'"));
    }
    return path.endsWith(".html") ? bytes(withPreloads(text(content))) : content;
  }

  /// Lists, after each module that a page names, the modules that it imports. A browser would
  /// otherwise find them level by level, at a round trip each. `import()` is not followed.
  private String withPreloads(String page) throws IOException {
    StringBuilder result = new StringBuilder();
    Set<String> listed = new HashSet<>();
    for (String line : page.lines().toList()) {
      result.append(line).append('\n');
      Queue<String> modules = new ArrayDeque<>(matches(ENTRY, line));
      listed.addAll(modules);
      while (!modules.isEmpty()) {
        String module = modules.remove();
        for (String specifier : matches(IMPORT, text(require(module).content()))) {
          String imported = URI.create(module).resolve(specifier).getPath();
          if (listed.add(imported)) {
            modules.add(imported);
            result.append("  <link rel=\"modulepreload\" href=\"%s\">\n".formatted(imported));
          }
        }
      }
    }
    return result.toString();
  }

  private static List<String> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(found -> found.group(1)).toList();
  }

  private synchronized SortedSet<String> paths() throws IOException {
    if (paths.isEmpty()) {
      SortedSet<String> all = new TreeSet<>(PageLibraries.paths());
      for (String name : names()) {
        String path = "/" + name.substring(FOLDER.length());
        all.add(path.endsWith(".json") ? path + ".js" : path);
      }
      paths = all;
    }
    return paths;
  }

  private List<String> names() throws IOException {
    if (jar.isPresent()) {
      return jar.get().stream()
          .filter(entry -> entry.getName().startsWith(FOLDER) && !entry.isDirectory())
          .map(JarEntry::getName)
          .toList();
    }
    try (Stream<Path> found = Files.walk(program.resolve(FOLDER))) {
      return found
          .filter(Files::isRegularFile)
          .map(file -> program.relativize(file).toString().replace('\\', '/'))
          .toList();
    }
  }

  private static byte[] read(String path) throws IOException {
    String name = FOLDER + path.substring(1);
    try (InputStream content = WebFiles.class.getClassLoader().getResourceAsStream(name)) {
      if (content == null) {
        throw new IOException("the program has no file " + name);
      }
      return content.readAllBytes();
    }
  }

  private static WebFile file(String path, byte[] content) throws IOException {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(compressed)) {
      gzip.write(content);
    }
    String ending = path.substring(path.lastIndexOf('.') + 1);
    return new WebFile(
        TYPES.getOrDefault(ending, "application/octet-stream"),
        tag(content),
        content,
        compressed.size() < content.length
            ? Optional.of(compressed.toByteArray())
            : Optional.empty());
  }

  private static String tag(byte[] content) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(content);
      return HexFormat.of().formatHex(digest).substring(0, TAG_LENGTH);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }

  /// Lists what the page's service worker keeps. Other contents have another version.
  private byte[] list() throws IOException {
    List<String> tags = new ArrayList<>();
    for (String path : paths()) {
      tags.add(path + require(path).tag());
    }
    return bytes(
        "{\"version\":\"%s\",\"files\":[%s]}"
            .formatted(
                tag(bytes(String.join("\n", tags))),
                paths().stream().map(path -> "\"" + path + "\"").collect(Collectors.joining(","))));
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public void close() {
    jar.ifPresent(open -> {
      try {
        open.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    });
  }
}
