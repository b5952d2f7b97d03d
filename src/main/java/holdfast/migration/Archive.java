package holdfast.migration;

import holdfast.util.IsolatedJsonFactory;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// The files of an export, in a zip or a folder. They are listed once, without following symbolic
/// links, and only listed files can be opened. So no path in an export leads outside it.
final class Archive implements Closeable {
  /// One JSON record, such as a message with its replies, must fit into memory.
  private static final long RECORD_BYTES_MAX = 16L << 20;

  /// The longest path on macOS, whose file names are the ones that need normalization.
  private static final int PATH_CHARACTERS_MAX = 1_024;

  private static final JsonMapper JSON =
      JsonMapper.builder(new IsolatedJsonFactory(JsonFactory.builder()))
          .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
          .build();

  private final Path path;
  private final Optional<ZipFile> zip;

  /// The stored name of each file, by its name in NFC below the export's root.
  private final NavigableMap<String, String> files = new TreeMap<>();

  /// Takes a record and its place, such as `users.json, line 7`.
  interface RecordVisitor {
    void visit(JsonNode record, String place) throws IOException;
  }

  private Archive(Path path, Optional<ZipFile> zip, List<String> stored) {
    this.path = path;
    this.zip = zip;
    Map<String, String> all = new HashMap<>();
    stored.forEach(name -> all.put(normal(name.replace('\\', '/')), name));
    all.keySet().removeIf(name -> name.startsWith("__MACOSX/") || name.matches("(.*/)?\\._[^/]*"));
    // Repacking often adds an outer folder.
    String root =
        all.keySet().stream()
            .filter(name -> name.matches("([^/]*/)?(users\\.json|channels\\.json|[^/]*\\.jsonl)"))
            .map(name -> name.substring(0, name.lastIndexOf('/') + 1))
            .min(Comparator.naturalOrder())
            .orElse("");
    all.forEach((name, original) -> {
      if (name.startsWith(root)) {
        files.put(name.substring(root.length()), original);
      }
    });
  }

  /// Opens a zip, a folder, or a JSONL file with the folder `data` beside it.
  static Archive open(Path given) throws IOException {
    Path path = given.toRealPath();
    if (Files.isDirectory(path)) {
      return new Archive(path, Optional.empty(), list(path, path));
    }
    if (path.toString().endsWith(".jsonl")) {
      List<String> names = new ArrayList<>(List.of(path.getFileName().toString()));
      if (Files.exists(path.resolveSibling("data"))) {
        names.addAll(list(path.getParent(), path.resolveSibling("data")));
      }
      return new Archive(path.getParent(), Optional.empty(), names);
    }
    ZipFile zip = openZip(given);
    return new Archive(
        given,
        Optional.of(zip),
        zip.stream().filter(entry -> !entry.isDirectory()).map(ZipEntry::getName).toList());
  }

  private static List<String> list(Path root, Path folder) throws IOException {
    try (Stream<Path> found =
        Files.find(folder, Integer.MAX_VALUE, (_, it) -> it.isRegularFile())) {
      return found.map(file -> root.relativize(file).toString()).toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /// Slack writes names in UTF-8 without the flag for it. Windows uses code page 437.
  private static ZipFile openZip(Path path) throws IOException {
    try {
      return new ZipFile(path.toFile(), StandardCharsets.UTF_8);
    } catch (ZipException notUtf8) {
      try {
        return new ZipFile(path.toFile(), Charset.forName("IBM437"));
      } catch (ZipException e) {
        throw new ImportException(
            "%s is not a complete zip file (%s): download it again", path, e.getMessage());
      }
    }
  }

  /// Returns the name of a file in NFC. One that is too long for a file stays as it is, because
  /// normalization takes quadratic time for a run of combining marks.
  static String normal(String name) {
    return name.length() > PATH_CHARACTERS_MAX
        ? name
        : Normalizer.normalize(name, Normalizer.Form.NFC);
  }

  Path path() {
    return path;
  }

  /// The names of all files, sorted.
  NavigableSet<String> names() {
    return files.navigableKeySet();
  }

  InputStream read(String name) throws IOException {
    String stored = Objects.requireNonNull(files.get(name), name);
    return zip.isPresent()
        ? zip.get().getInputStream(zip.get().getEntry(stored))
        : Files.newInputStream(path.resolve(stored), LinkOption.NOFOLLOW_LINKS);
  }

  long size(String name) throws IOException {
    String stored = files.get(name);
    return zip.isPresent()
        ? zip.get().getEntry(stored).getSize()
        : Files.size(path.resolve(stored));
  }

  /// Reads a file to its end, so that damage shows before the first write.
  void verify(String name) throws IOException {
    try (CheckedInputStream in = new CheckedInputStream(read(name), new CRC32())) {
      in.skipNBytes(size(name));
      checkEnd(name, in);
    } catch (IOException e) {
      throw damaged(name, e.getMessage());
    }
  }

  /// `ZipFile` does not compare checksums.
  private void checkEnd(String name, CheckedInputStream in) throws IOException {
    if (zip.isPresent()
        && (in.read() >= 0
            || in.getChecksum().getValue() != zip.get().getEntry(files.get(name)).getCrc())) {
      throw new ZipException("wrong checksum");
    }
  }

  /// Passes on the objects of a JSON array or of JSON lines, one at a time.
  void records(String name, RecordVisitor visitor) throws IOException {
    String place = name;
    try (RecordStream in = new RecordStream(read(name));
        JsonParser parser = JSON.createParser(in)) {
      JsonToken token = parser.nextToken();
      boolean isArray = token == JsonToken.START_ARRAY;
      if (token == null) {
        throw damaged(name, "it is empty");
      }
      token = isArray ? parser.nextToken() : token;
      // Slack writes `null` for some empty lists.
      while (token != null
          && !(isArray ? token == JsonToken.END_ARRAY : token == JsonToken.VALUE_NULL)) {
        place = name + ", line " + parser.currentTokenLocation().getLineNr();
        if (token != JsonToken.START_OBJECT) {
          throw damaged(place, "a JSON object is expected");
        }
        visitor.visit(JSON.readTree(parser), place);
        in.bytesLeft = RECORD_BYTES_MAX;
        token = parser.nextToken();
      }
      if (parser.nextToken() != null) {
        throw damaged(place, "more follows the end of the list");
      }
      checkEnd(name, in);
    } catch (JacksonException e) {
      boolean hasLine = e.getLocation() != null && e.getLocation().getLineNr() > 0;
      throw damaged(
          hasLine ? name + ", line " + e.getLocation().getLineNr() : place,
          e.getOriginalMessage().lines().findFirst().orElse(""));
    } catch (ZipException | EOFException e) {
      throw damaged(name, e.getMessage());
    }
  }

  private ImportException damaged(String place, String why) {
    return new ImportException(
        "%s: %s is damaged or cut short (%s): export it again", path, place, why);
  }

  /// Returns the value at a path of field names as text; empty if it is missing or a container.
  static String text(JsonNode node, String... path) {
    JsonNode found = node;
    for (String field : path) {
      found = found.path(field);
    }
    return found.isValueNode() && !found.isNull() ? found.asString() : "";
  }

  /// Returns the first text that is not blank, or else an empty one.
  static String first(String... texts) {
    return Stream.of(texts).filter(text -> !text.isBlank()).findFirst().orElse("");
  }

  static boolean is(JsonNode node, String field) {
    return text(node, field).equals("true");
  }

  @Override
  public void close() throws IOException {
    if (zip.isPresent()) {
      zip.get().close();
    }
  }

  /// Bounds the bytes of each record, however well they are compressed.
  private static final class RecordStream extends CheckedInputStream {
    private long bytesLeft = RECORD_BYTES_MAX;

    RecordStream(InputStream in) {
      super(in, new CRC32());
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      if (bytesLeft < 0) {
        throw new IOException("a record is larger than " + (RECORD_BYTES_MAX >> 20) + " MiB");
      }
      int count = super.read(buffer, offset, length);
      bytesLeft -= count;
      return count;
    }
  }
}
