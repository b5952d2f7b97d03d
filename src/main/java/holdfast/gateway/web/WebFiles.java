package holdfast.gateway.web;

import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Digest;
import holdfast.session.limits.WorkerPool;
import holdfast.util.ProgramLocation;
import holdfast.util.WebLibraries;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;

/// The web client's files, by URL path. A worker pool reads each file from the jar and compresses
/// it when it is first requested. Thread-safe.
///
/// Scripts and styles are served only under `/assets/VERSION/`, where VERSION is a digest of all
/// files. Browsers can therefore cache them indefinitely, and a page never mixes files from two
/// builds of the web client.
final class WebFiles implements AutoCloseable {
  private static final String DIRECTORY = "holdfast/web/";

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

  /// The end of a JavaScript statement that imports a JSON file. Older browsers do not support such
  /// imports, so the statement is rewritten to import `NAME.json.js`, a module that exports the
  /// JSON.
  private static final String JSON_IMPORT = ".json' with { type: 'json' }";

  private static final String JSON_MODULE = ".json.js";

  /// The start of the absolute path under which the web client's scripts import libraries. It is
  /// rewritten to a relative path, which resolves to `/assets/VERSION/lib/`.
  private static final String LIBRARY_IMPORT = "'/lib/";

  /// The placeholder in the service worker's source that is replaced with `Catalog.version`.
  private static final String VERSION_PLACEHOLDER = "%VERSION%";

  /// Matches an HTML page's reference to a script or a stylesheet.
  private static final Pattern ASSET_REFERENCE =
      Pattern.compile("(?<=(?:src|href)=\")/[^\"]+\\.(?:js|css)(?=\")");

  /// Matches the line of an HTML page that loads a module.
  private static final Pattern ENTRY =
      Pattern.compile(
          "<(?:script type=\"module\" src|link rel=\"modulepreload\" href)=\"([^\"]+)\"");

  /// Matches a static import or re-export, as Prettier formats it.
  private static final Pattern IMPORT =
      Pattern.compile("^(?:import|export) [^;'=]*?\\bfrom '([^']+)';$", Pattern.MULTILINE);

  /// The number of hex digits in a content digest.
  private static final int TAG_LENGTH = 16;

  /// The number of threads that load files. Building the emoji list takes a second, and with a
  /// single thread it would delay all other files.
  private static final int THREADS = 2;

  /// Maximum number of requests that wait for a file to be loaded. A browser requests about a
  /// hundred files at once.
  private static final int WAITING_REQUESTS_MAX = 8_192;

  private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(30);

  private static final String FILE_LIST = "/files.json";
  private static final String EMOJI_LIST = "/emoji.json";
  private static final String WORKER = "/worker.js";

  /// The path of the loader script. The script is inlined into the HTML pages, because it must run
  /// even if every other request fails.
  private static final String LOADER = "/loader.js";

  /// The source file of each HTML page, by URL path.
  private static final Map<String, String> PAGES =
      Map.of("/", "/index.html", "/cluster", "/cluster.html");

  /// The files that are served without a digest in their URL. Browsers store these URLs with
  /// installed applications and notifications, so the URLs must never change.
  private static final Set<String> UNVERSIONED =
      Set.of("/icon.png", "/icon.svg", "/manifest.webmanifest");

  private static final String REVALIDATE = "no-cache";
  private static final String CACHE_ONE_DAY = "max-age=86400";
  private static final String IMMUTABLE = "max-age=31536000, immutable";

  /// One file, ready to be served.
  ///
  /// @param tag the ETag, which changes with the content
  /// @param compressed the gzipped content, or empty if that is not smaller
  record WebFile(
      String type, String tag, String cacheControl, byte[] content, Optional<byte[]> compressed) {}

  /// The files of this build of the web client.
  ///
  /// @param version a digest of all files
  /// @param loaderHash the hash of the inline script, for the Content-Security-Policy
  /// @param sources the source file for each URL path
  record Catalog(String version, String loaderHash, SortedMap<String, String> sources) {}

  private final Path program;

  /// The program's jar, or empty if the program runs from a directory. It stays open, so that its
  /// files can still be listed after an upgrade has replaced it on disk.
  private final Optional<JarFile> jar;

  private final Map<String, WebFile> loaded = new ConcurrentHashMap<>();

  private final WorkerPool loaders =
      new WorkerPool("web-files", THREADS, WAITING_REQUESTS_MAX, LOAD_TIMEOUT);

  /// Empty until the first request. Written once.
  private volatile Optional<Catalog> catalog = Optional.empty();

  /// @throws IOException if the program's jar cannot be opened
  WebFiles() throws IOException {
    program = ProgramLocation.path();
    jar =
        Files.isDirectory(program) ? Optional.empty() : Optional.of(new JarFile(program.toFile()));
  }

  /// Returns the catalog, which the first call builds.
  ///
  /// @param origin the client's address
  /// @throws RequestRejectedException BUSY if the files cannot be read in time
  Catalog catalog(String origin)
      throws IOException, RequestRejectedException, InterruptedException {
    return catalog.isPresent() ? catalog.get() : loaders.call(origin, this::buildCatalog);
  }

  /// Returns the file at a URL path, or empty if there is none.
  ///
  /// @param origin the client's address
  /// @throws RequestRejectedException BUSY if the file cannot be loaded in time
  Optional<WebFile> find(String origin, String path)
      throws IOException, RequestRejectedException, InterruptedException {
    Catalog served = catalog(origin);
    if (served.sources().containsKey(path) && !loaded.containsKey(path)) {
      return Optional.of(loaders.call(origin, () -> load(served, path)));
    }
    return Optional.ofNullable(loaded.get(path));
  }

  private WebFile load(Catalog served, String path) throws IOException {
    if (!loaded.containsKey(path)) {
      String source = served.sources().get(path);
      loaded.putIfAbsent(path, file(source, content(served, source)));
    }
    return loaded.get(path);
  }

  private static byte[] content(Catalog served, String source) throws IOException {
    return switch (source) {
      case FILE_LIST -> list(served);
      case EMOJI_LIST -> EmojiList.json();
      case WORKER -> bytes(text(read(source)).replace(VERSION_PLACEHOLDER, served.version()));
      default -> PAGES.containsValue(source) ? page(served, source) : forBrowsers(source);
    };
  }

  private static byte[] forBrowsers(String source) throws IOException {
    if (WebLibraries.paths().contains(source)) {
      return WebLibraries.read(source);
    }
    if (source.endsWith(JSON_MODULE)) {
      return bytes("export default " + text(read(source.replace(JSON_MODULE, ".json"))));
    }
    if (!source.endsWith(".js")) {
      return read(source);
    }
    int depth = (int) source.chars().filter(character -> character == '/').count() - 1;
    return bytes(
        text(read(source))
            .replace(JSON_IMPORT, JSON_MODULE + "'")
            .replace(LIBRARY_IMPORT, "'./" + "../".repeat(depth) + "lib/"));
  }

  private static byte[] page(Catalog served, String source) throws IOException {
    String page =
        withPreloads(text(read(source)))
            .replace("<script src=\"" + LOADER + "\">", "<script>" + loader());
    return bytes(ASSET_REFERENCE.matcher(page).replaceAll(assetPath(served.version(), "$0")));
  }

  /// Returns the loader script with normalized line endings. Browsers normalize line endings before
  /// they hash an inline script, so the hash in the Content-Security-Policy must be computed from
  /// the normalized text.
  private static String loader() throws IOException {
    return text(read(LOADER)).replace("\r\n", "\n");
  }

  private static String assetPath(String version, String source) {
    return "/assets/" + version + source;
  }

  /// Adds preload links for the transitive imports of each module that a page loads. A browser
  /// would otherwise discover them level by level, at one round trip per level. Dynamic `import()`
  /// is not followed.
  private static String withPreloads(String page) throws IOException {
    StringBuilder result = new StringBuilder();
    Set<String> listed = new HashSet<>();
    for (String line : page.lines().toList()) {
      result.append(line).append('\n');
      Queue<String> modules = new ArrayDeque<>(matches(ENTRY, line));
      listed.addAll(modules);
      while (!modules.isEmpty()) {
        String module = modules.remove();
        for (String specifier : matches(IMPORT, text(forBrowsers(module)))) {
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

  private synchronized Catalog buildCatalog() throws IOException {
    if (catalog.isPresent()) {
      return catalog.get();
    }
    SortedSet<String> all = new TreeSet<>(WebLibraries.paths());
    for (String name : names()) {
      String source = "/" + name.substring(DIRECTORY.length());
      all.add(source.endsWith(".json") ? source + ".js" : source);
    }
    StringBuilder tags = new StringBuilder();
    for (String source : all) {
      tags.append(source).append(tag(forBrowsers(source)));
    }
    String version = tag(bytes(tags.toString()));
    all.remove(LOADER);
    all.addAll(List.of(FILE_LIST, EMOJI_LIST));
    SortedMap<String, String> sources = new TreeMap<>(PAGES);
    all.forEach(
        source -> sources.put(isAsset(source) ? assetPath(version, source) : source, source));
    String loaderHash = Base64.getEncoder().encodeToString(Digest.sha256().digest(bytes(loader())));
    catalog = Optional.of(new Catalog(version, "'sha256-" + loaderHash + "'", sources));
    return catalog.get();
  }

  private static boolean isAsset(String source) {
    return cacheControl(source).equals(IMMUTABLE);
  }

  private static String cacheControl(String source) {
    if (PAGES.containsValue(source) || source.equals(WORKER) || source.equals(FILE_LIST)) {
      return REVALIDATE;
    }
    return UNVERSIONED.contains(source) || source.equals(EMOJI_LIST) ? CACHE_ONE_DAY : IMMUTABLE;
  }

  private List<String> names() throws IOException {
    if (jar.isPresent()) {
      return jar.get().stream()
          .filter(entry -> entry.getName().startsWith(DIRECTORY) && !entry.isDirectory())
          .map(JarEntry::getName)
          .toList();
    }
    try (Stream<Path> found = Files.walk(program.resolve(DIRECTORY))) {
      return found
          .filter(Files::isRegularFile)
          .map(file -> program.relativize(file).toString().replace('\\', '/'))
          .toList();
    }
  }

  private static byte[] read(String path) throws IOException {
    String name = DIRECTORY + path.substring(1);
    try (InputStream content = WebFiles.class.getClassLoader().getResourceAsStream(name)) {
      if (content == null) {
        throw new IOException("missing resource " + name);
      }
      return content.readAllBytes();
    }
  }

  private static WebFile file(String source, byte[] content) throws IOException {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(compressed)) {
      gzip.write(content);
    }
    String extension = source.substring(source.lastIndexOf('.') + 1);
    return new WebFile(
        TYPES.getOrDefault(extension, "application/octet-stream"),
        tag(content),
        cacheControl(source),
        content,
        compressed.size() < content.length
            ? Optional.of(compressed.toByteArray())
            : Optional.empty());
  }

  private static String tag(byte[] content) {
    return HexFormat.of().formatHex(Digest.sha256().digest(content)).substring(0, TAG_LENGTH);
  }

  /// Lists the files that the service worker caches when it is installed. Service workers from
  /// release 1.1 read this list too.
  private static byte[] list(Catalog served) {
    String files =
        served.sources().keySet().stream()
            .filter(path ->
                PAGES.containsKey(path)
                    || UNVERSIONED.contains(path)
                    || isAsset(served.sources().get(path)))
            .map(path -> "\"" + path + "\"")
            .collect(Collectors.joining(","));
    return bytes("{\"version\":\"%s\",\"files\":[%s]}".formatted(served.version(), files));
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
