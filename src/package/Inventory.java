import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/// Writes the package's inventory: `sbom.cdx.json` and `THIRD-PARTY.txt`. Maven's SBOM lists only
/// its own libraries, so this adds Preact and the Java runtime. It must run on the JDK that the
/// runtime is linked from.
///
/// Arguments: the directory with Maven's `bom.json` and the library jars; the directory with
/// licences missing from the jars, as `GROUP_ID.txt`; the `package.json` that pins Preact; and the
/// output directory.
final class Inventory {
  private static final JsonMapper JSON = new JsonMapper();
  private static final String RULE = "\n" + "=".repeat(80) + "\n";
  private static final String RUNTIME_LICENCE = "GPL-2.0-only WITH Classpath-exception-2.0";
  private static final String PREACT_LICENCE = "MIT";

  /// Holdfast's own licence, whose text is in every package.
  private static final String APACHE = "Apache-2.0";

  private static final Pattern NOTICE =
      Pattern.compile("(?i)(?!.*\\.class$).*(licen[cs]e|notice|copying)[^/]*");

  private static final String INTRODUCTION =
      """
      Third-party software in Holdfast

      The Java runtime is OpenJDK %s from %s, under
      %s. Its notices are in runtime/legal,
      and its source code is available from that vendor.

      holdfast.jar contains the libraries below, unchanged. Maven Central or npm names
      the source code of each. Where a library offers a choice that includes
      Apache-2.0, it is used under that licence, whose text is that of Holdfast's own.

      """;

  public static void main(String[] arguments) throws IOException {
    Path libraries = Path.of(arguments[0]);
    String preact = JSON.readTree(Path.of(arguments[2])).at("/dependencies/preact").asString();
    Path output = Path.of(arguments[3]);
    JsonNode bom = JSON.readTree(libraries.resolve("bom.json"));
    correctJline(bom);
    Files.writeString(
        output.resolve("THIRD-PARTY.txt"), notices(bom, libraries, Path.of(arguments[1]), preact));
    add(bom, "library", "pkg:npm/", "preact", preact, PREACT_LICENCE);
    add(bom, "platform", "pkg:generic/", "openjdk", Runtime.version().toString(), RUNTIME_LICENCE)
        .put("publisher", System.getProperty("java.vendor"));
    JSON.writerWithDefaultPrettyPrinter().writeValue(output.resolve("sbom.cdx.json"), bom);
  }

  /// Corrects JLine's licence. The plugin maps "The BSD License" to BSD-4-Clause, but JLine's POM
  /// links to BSD-3-Clause.
  private static void correctJline(JsonNode bom) {
    for (JsonNode library : bom.get("components")) {
      if (library.get("group").asString().equals("org.jline")) {
        ((ObjectNode) library)
            .putArray("licenses")
            .addObject()
            .putObject("license")
            .put("id", "BSD-3-Clause");
      }
    }
  }

  /// Adds a component on which the program depends, and returns it.
  private static ObjectNode add(
      JsonNode bom, String type, String source, String name, String version, String licence) {
    String purl = source + name + "@" + version.replace("+", "%2B");
    ObjectNode component = bom.withArray("/components").addObject();
    component
        .put("type", type)
        .put("bom-ref", purl)
        .put("name", name)
        .put("version", version)
        .put("purl", purl)
        .putArray("licenses")
        .addObject()
        .put("expression", licence);
    JsonNode program = bom.at("/metadata/component/bom-ref");
    for (JsonNode dependency : bom.get("dependencies")) {
      if (dependency.get("ref").equals(program)) {
        dependency.withArray("/dependsOn").add(purl);
      }
    }
    return component;
  }

  /// Lists the libraries, then each distinct licence text with the libraries that it applies to.
  private static String notices(JsonNode bom, Path libraries, Path supplied, String preact)
      throws IOException {
    StringBuilder notices =
        new StringBuilder(
            INTRODUCTION.formatted(
                Runtime.version(), System.getProperty("java.vendor"), RUNTIME_LICENCE));
    Map<String, List<String>> owners = new LinkedHashMap<>();
    for (JsonNode library : bom.get("components")) {
      String group = library.get("group").asString();
      String artifact = library.get("name").asString();
      String version = library.get("version").asString();
      String name = String.join(":", group, artifact, version);
      List<String> licences = licences(library);
      List<String> texts = texts(libraries.resolve(artifact + "-" + version + ".jar"));
      Path file = supplied.resolve(group + ".txt");
      if (Files.exists(file)) {
        texts.add(Files.readString(file));
      }
      if (texts.isEmpty() && !licences.contains(APACHE)) {
        throw new IOException(
            "%s does not include the text of its licence %s: add it as %s"
                .formatted(name, licences, file));
      }
      notices.append("  %s (%s)\n".formatted(name, String.join(", ", licences)));
      texts.forEach(text -> owners.computeIfAbsent(text.strip(), _ -> new ArrayList<>()).add(name));
    }
    notices.append("  preact %s (%s)\n".formatted(preact, PREACT_LICENCE));
    try (InputStream text = ClassLoader.getSystemResourceAsStream("holdfast/preact/LICENSE")) {
      owners.put(new String(text.readAllBytes(), UTF_8).strip(), List.of("preact " + preact));
    }
    owners.forEach(
        (text, names) -> notices.append(RULE + String.join("\n", names) + RULE + text + "\n"));
    return notices.toString();
  }

  /// Returns SPDX ids or expressions, and the names of licences that have none.
  private static List<String> licences(JsonNode library) {
    return library
        .path("licenses")
        .valueStream()
        .flatMap(licence ->
            List.of("/license/id", "/license/name", "/expression").stream().map(licence::at))
        .filter(JsonNode::isString)
        .map(JsonNode::asString)
        .toList();
  }

  /// Returns the licence and notice files in a jar.
  private static List<String> texts(Path jar) throws IOException {
    List<String> texts = new ArrayList<>();
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : zip.stream().toList()) {
        if (NOTICE.matcher(entry.getName()).matches()) {
          texts.add(new String(zip.getInputStream(entry).readAllBytes(), UTF_8));
        }
      }
    }
    return texts;
  }
}
