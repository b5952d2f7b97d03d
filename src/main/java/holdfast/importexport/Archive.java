package holdfast.importexport;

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
import java.util.Comparator;
import java.util.Enumeration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// The files of an export, in a zip or a directory. The files are listed once, without following
/// symbolic links, and only listed files can be opened. This prevents a malicious export from using
/// a path in its data to read a file outside the export.
final class Archive implements Closeable {
  /// Maximum length of a JSON string. Slack's messages have up to 40,000 characters, and
  /// Mattermost's up to 65,535.
  private static final int STRING_CHARACTERS_MAX = 4 << 20;

  /// Estimated heap usage of one listed file, excluding its name.
  private static final int ENTRY_BYTES = 160;

  /// Number of leading bytes used to detect a file's format.
  private static final int HEAD_BYTES = 1_024;

  private static final Pattern MAC_METADATA =
      Pattern.compile("^__MACOSX/|(^|/)\\.(_[^/]*|DS_Store)$");

  /// The length of the longest path that is converted to Unicode NFC. The value matches the path
  /// limit of macOS, because only file names from macOS need that conversion.
  private static final int PATH_CHARACTERS_MAX = 1_024;

  private static final JsonMapper JSON =
      JsonMapper.builder(
              new IsolatedJsonFactory(
                  JsonFactory.builder()
                      .streamReadConstraints(
                          StreamReadConstraints.builder()
                              .maxStringLength(STRING_CHARACTERS_MAX)
                              // The parser counts its tokens only if a limit is set.
                              .maxTokenCount(Long.MAX_VALUE)
                              .build())))
          .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
          .build();

  private final Path path;
  private final Optional<ZipFile> zip;

  private final HeapBudget budget;

  /// The files by their NFC-normalized names, including the `root` prefix.
  private final NavigableMap<String, Entry> files = new TreeMap<>();

  /// The directory of the export within the archive: empty, or a name that ends with a slash.
  private String root = "";

  private static final class Entry {
    final String storedName;

    /// Whether the file was read or is referenced by a record.
    boolean isUsed;

    boolean isVerified;

    Entry(String storedName) {
      this.storedName = storedName;
    }
  }

  /// Receives a record and its location, such as `users.json, line 7`.
  interface RecordVisitor {
    void visit(JsonNode record, String location) throws IOException;
  }

  /// A test that may read the named file.
  interface NameTest {
    boolean test(String name) throws IOException;
  }

  private Archive(Path path, Optional<ZipFile> zip, HeapBudget budget) {
    this.path = path;
    this.zip = zip;
    this.budget = budget;
  }

  /// Opens a zip, a directory, or a JSON lines file with a `data` directory next to it.
  static Archive open(Path given, HeapBudget budget) throws IOException {
    Path path = given.toRealPath();
    if (Files.isDirectory(path)) {
      Archive archive = new Archive(path, Optional.empty(), budget);
      archive.addDirectory(path);
      return archive;
    }
    if (path.toString().matches("(?is).*\\.jsonl?")
        && !head(Files.newInputStream(path)).startsWith("PK")) {
      Archive archive = new Archive(path.getParent(), Optional.empty(), budget);
      archive.add(path.getFileName().toString());
      if (Files.isDirectory(path.resolveSibling("data"))) {
        archive.addDirectory(path.resolveSibling("data"));
      }
      return archive;
    }
    // Charge the heap budget for the zip's central directory, which `ZipFile` loads into memory,
    // plus 25% for the hash table that indexes it.
    budget.charge("files", ZipDirectory.bytes(path) * 5 / 4);
    ZipFile zip = openZip(given);
    try {
      Archive archive = new Archive(given, Optional.of(zip), budget);
      for (Enumeration<? extends ZipEntry> all = zip.entries(); all.hasMoreElements(); ) {
        ZipEntry entry = all.nextElement();
        if (!entry.isDirectory()) {
          archive.add(entry.getName());
        }
      }
      return archive;
    } catch (ImportException e) {
      zip.close();
      throw e;
    }
  }

  private void addDirectory(Path directory) throws IOException {
    try (Stream<Path> found =
        Files.find(directory, Integer.MAX_VALUE, (_, it) -> it.isRegularFile())) {
      for (Iterator<Path> all = found.iterator(); all.hasNext(); ) {
        add(path.relativize(all.next()).toString());
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private void add(String storedName) throws ImportException {
    if (storedName.length() > PATH_CHARACTERS_MAX) {
      throw new ImportException(
          "%s is not a valid export, because it contains a file name of more than %d characters: %s",
          path, PATH_CHARACTERS_MAX, Texts.line(storedName, PATH_CHARACTERS_MAX / 16));
    }
    String name = normalize(storedName.replace('\\', '/'));
    if (!MAC_METADATA.matcher(name).find()) {
      boolean isSame = name.equals(storedName);
      budget.charge("files", ENTRY_BYTES, storedName, isSame ? "" : name);
      files.put(isSame ? storedName : name, new Entry(storedName));
    }
  }

  /// Makes all names relative to the directory of the least deeply nested file that `isMain`
  /// accepts. Unpacking an export and zipping it again often adds enclosing directories.
  void findRoot(NameTest isMain) throws IOException {
    List<String> byDepth =
        files.keySet().stream()
            .sorted(Comparator.comparingLong(name -> name.chars().filter(c -> c == '/').count()))
            .toList();
    for (String name : byDepth) {
      if (isMain.test(name)) {
        root = name.substring(0, name.lastIndexOf('/') + 1);
        return;
      }
    }
  }

  /// Opens a zip, decoding its file names as UTF-8 or, if that fails, as code page 437. The zip's
  /// UTF-8 flag cannot be relied on: both Slack and Windows leave it unset, but Slack writes UTF-8
  /// and Windows writes code page 437.
  private static ZipFile openZip(Path path) throws IOException {
    try {
      return new ZipFile(path.toFile(), StandardCharsets.UTF_8);
    } catch (ZipException notUtf8) {
      try {
        return new ZipFile(path.toFile(), Charset.forName("IBM437"));
      } catch (ZipException e) {
        throw new ImportException(
            "%s is not a complete zip file (%s); download the export again", path, e.getMessage());
      }
    }
  }

  /// Normalizes a file name to NFC. An overlong name is returned unchanged, because normalization
  /// takes quadratic time on a run of combining marks.
  static String normalize(String name) {
    return name.length() > PATH_CHARACTERS_MAX
        ? name
        : Normalizer.normalize(name, Normalizer.Form.NFC);
  }

  Path path() {
    return path;
  }

  /// Returns the names of the export's files, sorted.
  Iterable<String> names() {
    return () ->
        files.keySet().stream()
            .filter(name -> name.startsWith(root))
            .map(name -> name.substring(root.length()))
            .iterator();
  }

  boolean has(String name) {
    return files.containsKey(root + name);
  }

  private Entry entry(String name) {
    return Objects.requireNonNull(files.get(root + name), name);
  }

  /// Marks a file as used, so that [#forEachUnused] skips it. Returns `name`.
  String use(String name) {
    entry(name).isUsed = true;
    return name;
  }

  /// Calls `action` for each file that was neither read nor referenced.
  void forEachUnused(Consumer<String> action) {
    files.forEach((name, entry) -> {
      if (!entry.isUsed) {
        action.accept(name);
      }
    });
  }

  InputStream read(String name) throws IOException {
    String stored = entry(name).storedName;
    return zip.isPresent()
        ? zip.get().getInputStream(zip.get().getEntry(stored))
        : Files.newInputStream(path.resolve(stored), LinkOption.NOFOLLOW_LINKS);
  }

  /// Returns the first bytes of a file, decoded as Latin-1.
  String head(String name) throws IOException {
    try {
      return head(read(name));
    } catch (ZipException | EOFException e) {
      throw corrupt(name, e.getMessage());
    }
  }

  /// Returns the first bytes of a stream, decoded as Latin-1, and closes the stream.
  static String head(InputStream in) throws IOException {
    try (in) {
      return new String(in.readNBytes(HEAD_BYTES), StandardCharsets.ISO_8859_1);
    }
  }

  long size(String name) throws IOException {
    String stored = entry(name).storedName;
    return zip.isPresent()
        ? zip.get().getEntry(stored).getSize()
        : Files.size(path.resolve(stored));
  }

  /// Reads a file completely, so that corruption is detected before the import writes anything.
  void verify(String name) throws IOException {
    if (entry(name).isVerified) {
      return;
    }
    try (CheckedInputStream in = new CheckedInputStream(read(name), new CRC32())) {
      in.skipNBytes(size(name));
      checkEnd(name, in);
    } catch (IOException e) {
      throw corrupt(name, e.getMessage());
    }
    entry(name).isVerified = true;
  }

  /// Verifies the length and checksum of a zip entry, which `ZipFile` does not do.
  private void checkEnd(String name, CheckedInputStream in) throws IOException {
    if (zip.isPresent()
        && (in.read() >= 0
            || in.getChecksum().getValue()
                != zip.get().getEntry(entry(name).storedName).getCrc())) {
      throw new ZipException("wrong checksum");
    }
  }

  /// Streams the objects of a JSON array or a JSON lines file to `visitor`.
  void records(String name, RecordVisitor visitor) throws IOException {
    String location = name;
    try (RecordStream in = new RecordStream(read(use(name)));
        JsonParser parser = JSON.createParser(in)) {
      in.tokens = parser::currentTokenCount;
      JsonToken token = parser.nextToken();
      boolean isArray = token == JsonToken.START_ARRAY;
      if (token == null) {
        throw corrupt(name, "it is empty");
      }
      token = isArray ? parser.nextToken() : token;
      // Slack writes `null` for some empty lists.
      while (token != null
          && !(isArray ? token == JsonToken.END_ARRAY : token == JsonToken.VALUE_NULL)) {
        location = name + ", line " + parser.currentTokenLocation().getLineNr();
        if (token != JsonToken.START_OBJECT) {
          throw corrupt(location, "expected a JSON object");
        }
        visitor.visit(JSON.readTree(parser), location);
        in.startRecord();
        token = parser.nextToken();
      }
      if (parser.nextToken() != null) {
        throw corrupt(location, "unexpected content after the end of the list");
      }
      checkEnd(name, in);
    } catch (RecordTooLargeException e) {
      throw budget.exceeded(path + ": the record in " + location + " is too large");
    } catch (StreamConstraintsException e) {
      throw new ImportException(
          "%s: the record in %s has a value that is too long or too deeply nested (%s); remove that record from the export",
          path, location, e.getOriginalMessage().replaceFirst(", from `.*`", ""));
    } catch (JacksonException e) {
      boolean hasLine = e.getLocation() != null && e.getLocation().getLineNr() > 0;
      throw corrupt(
          hasLine ? name + ", line " + e.getLocation().getLineNr() : location,
          e.getOriginalMessage().lines().findFirst().orElse(""));
    } catch (ZipException | EOFException e) {
      throw corrupt(name, e.getMessage());
    }
  }

  private ImportException corrupt(String location, String why) {
    return new ImportException(
        "%s: %s is corrupt or truncated (%s); create the export again", path, location, why);
  }

  /// Follows the field names in `path` from `node`, and returns the value found there as text.
  /// Returns an empty string if the value is missing, null, an object or an array.
  static String text(JsonNode node, String... path) {
    JsonNode found = node;
    for (String field : path) {
      found = found.path(field);
    }
    return found.isValueNode() && !found.isNull() ? found.asString() : "";
  }

  /// Returns the first text that is not blank, or an empty string if there is none.
  static String first(String... texts) {
    return Stream.of(texts).filter(text -> !text.isBlank()).findFirst().orElse("");
  }

  /// Returns the total number of characters in a node's values, skipping the `ignored` fields.
  static long characters(JsonNode node, Set<String> ignored) {
    long count = text(node).length();
    for (Map.Entry<String, JsonNode> field : node.properties()) {
      count += ignored.contains(field.getKey()) ? 0 : characters(field.getValue(), ignored);
    }
    for (int i = 0; node.isArray() && i < node.size(); i++) {
      count += characters(node.get(i), ignored);
    }
    return count;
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

  /// Signals that a JSON record is too large for the heap. The exception is unchecked, so that the
  /// JSON parser does not wrap it in a `JacksonException`.
  private static final class RecordTooLargeException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /// An input stream that fails if a single JSON record has more uncompressed bytes or tokens than
  /// the heap budget allows.
  private final class RecordStream extends CheckedInputStream {
    /// The number of tokens that the parser has read from the whole file.
    private LongSupplier tokens = () -> 0;

    private long tokensBeforeRecord;
    private long recordBytes;

    RecordStream(InputStream in) {
      super(in, new CRC32());
    }

    void startRecord() {
      tokensBeforeRecord = tokens.getAsLong();
      recordBytes = 0;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      if (!budget.fitsRecord(recordBytes, tokens.getAsLong() - tokensBeforeRecord)) {
        throw new RecordTooLargeException();
      }
      int count = super.read(buffer, offset, length);
      recordBytes += count;
      return count;
    }
  }
}
