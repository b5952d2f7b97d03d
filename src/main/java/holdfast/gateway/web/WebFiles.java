package holdfast.gateway.web;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.jar.JarFile;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;

/// The page's files, by their paths. They are read from the program's jar, and compressed once,
/// when the first browser asks. Thread-safe.
final class WebFiles implements AutoCloseable {
  private static final String FOLDER = "holdfast/web/";

  /// Files of libraries, by their paths in the page.
  private static final Map<String, String> LIBRARIES =
      Map.of("/lib/preact.js", "META-INF/resources/_static/htm/3.1.1/preact/standalone.module.js");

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

  /// Scripts that pages start with. Each is served with the modules that it imports as one file: a
  /// browser finds imports only after it has loaded the file they stand in, which takes seconds on
  /// a phone's line.
  private static final List<String> ENTRIES = List.of("/main.js", "/cluster/main.js");

  private static final Pattern IMPORT =
      Pattern.compile("^(import|export) (\\{[^}]*\\}) from '([^']+)';\\n", Pattern.MULTILINE);

  private static final Pattern JSON_IMPORT =
      Pattern.compile(
          "^import (\\w+) from '([^']+)' with \\{ type: 'json' \\};$", Pattern.MULTILINE);

  private static final Pattern EXPORT =
      Pattern.compile(
          "^export ((?:const|class|function|async function) (\\w+))", Pattern.MULTILINE);

  /// Hex digits of a content's digest.
  private static final int TAG_LENGTH = 16;

  /// One file.
  ///
  /// @param tag changes with the content
  /// @param compressed empty if that would not make it smaller
  record WebFile(String type, String tag, byte[] content, Optional<byte[]> compressed) {
    String text() {
      return new String(content, StandardCharsets.UTF_8);
    }
  }

  private final Path program;

  /// Stays open, so that files can be listed after another version has taken the place of this
  /// program. Empty: the program is a folder.
  private final Optional<JarFile> jar;

  private final Object lock = new Object();
  private Optional<CompletableFuture<Map<String, WebFile>>> loaded = Optional.empty();

  /// @throws IOException if the program's own file cannot be opened
  WebFiles() throws IOException {
    try {
      program = Path.of(WebFiles.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException e) {
      throw new IOException("the program has no path", e);
    }
    jar =
        Files.isDirectory(program) ? Optional.empty() : Optional.of(new JarFile(program.toFile()));
  }

  /// All files by their paths, such as `/main.js`. Reads them at the first call, on a thread of its
  /// own.
  CompletableFuture<Map<String, WebFile>> all() {
    synchronized (lock) {
      if (loaded.isEmpty() || loaded.get().isCompletedExceptionally()) {
        CompletableFuture<Map<String, WebFile>> loading = new CompletableFuture<>();
        loaded = Optional.of(loading);
        Thread.ofPlatform()
            .name("web-files")
            .daemon()
            .start(() -> {
              try {
                loading.complete(load());
              } catch (IOException | RuntimeException e) {
                loading.completeExceptionally(e);
              }
            });
      }
      return loaded.get();
    }
  }

  private Map<String, WebFile> load() throws IOException {
    Map<String, WebFile> files = new TreeMap<>();
    for (String name : names()) {
      files.put("/" + name.substring(FOLDER.length()), file(name));
    }
    for (Map.Entry<String, String> library : LIBRARIES.entrySet()) {
      files.put(library.getKey(), file(library.getValue()));
    }
    Map<String, WebFile> modules = new TreeMap<>(files);
    Set<String> imported = new HashSet<>();
    for (String entry : ENTRIES) {
      StringBuilder script = new StringBuilder();
      Map<String, String> names = new LinkedHashMap<>();
      append(entry, modules, names, script);
      imported.addAll(names.keySet());
      files.put(entry, file(entry, script.toString().getBytes(StandardCharsets.UTF_8)));
    }
    imported.removeAll(ENTRIES);
    imported.removeAll(LIBRARIES.keySet());
    files.keySet().removeAll(imported);
    files.put("/files.json", file("files.json", list(files)));
    return Map.copyOf(files);
  }

  /// Appends a module behind those that it imports, unless it is there. Each becomes a function's
  /// result that has its exports, under a name of its own. Libraries stay files.
  ///
  /// @param names of the modules so far, by their paths
  private static void append(
      String path, Map<String, WebFile> modules, Map<String, String> names, StringBuilder script) {
    String source = withJsonInlined(path, modules, names);
    Matcher imports = IMPORT.matcher(source);
    StringBuilder body = new StringBuilder();
    List<String> exports = new ArrayList<>();
    while (imports.find()) {
      String module = URI.create(path).resolve(imports.group(3)).getPath();
      if (LIBRARIES.containsKey(module)) {
        if (names.putIfAbsent(module, "module" + names.size()) == null) {
          script.append("import * as %s from '%s';\n".formatted(names.get(module), module));
        }
      } else if (!names.containsKey(module)) {
        append(module, modules, names, script);
      }
      String taken = imports.group(2).replace(" as ", ": ");
      if (imports.group(1).equals("export")) {
        exports.add(taken.substring(1, taken.length() - 1).replaceFirst(",\\s*$", ""));
      }
      imports.appendReplacement(
          body, Matcher.quoteReplacement("const %s = %s;\n".formatted(taken, names.get(module))));
    }
    imports.appendTail(body);
    EXPORT.matcher(source).results().map(export -> export.group(2)).forEach(exports::add);
    names.put(path, "module" + names.size());
    script
        .append("// ")
        .append(path)
        .append("\nconst ")
        .append(names.get(path))
        .append(" = (() => {\n")
        .append(EXPORT.matcher(body).replaceAll("$1"))
        .append("return { %s };\n})();\n".formatted(String.join(", ", exports)));
  }

  /// Returns a module's source with a constant in place of each import of a JSON file. Older
  /// browsers cannot import JSON.
  private static String withJsonInlined(
      String path, Map<String, WebFile> modules, Map<String, String> names) {
    return JSON_IMPORT
        .matcher(modules.get(path).text())
        .replaceAll(found -> {
          String file = URI.create(path).resolve(found.group(2)).getPath();
          names.putIfAbsent(file, found.group(1));
          return Matcher.quoteReplacement(
              "const %s = %s;".formatted(found.group(1), modules.get(file).text().strip()));
        });
  }

  private List<String> names() throws IOException {
    if (jar.isPresent()) {
      return jar.get().stream()
          .filter(entry -> entry.getName().startsWith(FOLDER) && !entry.isDirectory())
          .map(entry -> entry.getName())
          .toList();
    }
    Path folder = program.resolve(FOLDER);
    if (!Files.isDirectory(folder)) {
      return List.of();
    }
    try (Stream<Path> found = Files.walk(folder)) {
      return found
          .filter(Files::isRegularFile)
          .map(file -> program.relativize(file).toString().replace('\\', '/'))
          .toList();
    }
  }

  private static WebFile file(String name) throws IOException {
    try (InputStream content = WebFiles.class.getClassLoader().getResourceAsStream(name)) {
      if (content == null) {
        throw new IOException("the program has no file " + name);
      }
      return file(name, content.readAllBytes());
    }
  }

  private static WebFile file(String name, byte[] content) throws IOException {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(compressed)) {
      gzip.write(content);
    }
    String ending = name.substring(name.lastIndexOf('.') + 1);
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

  /// What the page's service worker keeps. Other contents have another version.
  private static byte[] list(Map<String, WebFile> files) {
    List<String> tags = new ArrayList<>();
    files.forEach((path, file) -> tags.add(path + file.tag()));
    return "{\"version\":\"%s\",\"files\":[%s]}"
        .formatted(
            tag(String.join("\n", tags).getBytes(StandardCharsets.UTF_8)),
            files.keySet().stream()
                .map(path -> "\"" + path + "\"")
                .collect(Collectors.joining(",")))
        .getBytes(StandardCharsets.UTF_8);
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
