package holdfast.importexport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.importexport.Workspace.Access;
import holdfast.importexport.Workspace.Post;
import holdfast.util.Facts;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Reads exports without a cluster. JSON is written with single quotes.
final class ReadersTest {
  /// Small, so that small archives exceed it.
  private static final long HEAP_BYTES = 16 << 20;

  private static final String USERS = "[{'id':'U1','name':'anna'}]";
  private static final String CHANNELS = "[{'id':'C1','name':'town'}]";
  private static final String DAY = "town/2026-01-01.json";
  private static final String VERSION = "{'type':'version','version':1}\n";

  @TempDir private Path directory;

  private record Read(List<String> texts, Map<String, Access> access, String report) {}

  private Read read(Map<String, String> files) throws IOException, InterruptedException {
    Path zip = directory.resolve("export.zip");
    try (ZipOutputStream out =
        new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(zip)))) {
      for (Map.Entry<String, String> file : files.entrySet()) {
        out.putNextEntry(new ZipEntry(file.getKey()));
        out.write(file.getValue().replace('\'', '"').getBytes(UTF_8));
      }
    }
    return read(zip);
  }

  private Read read(Path export) throws IOException, InterruptedException {
    HeapBudget budget = new HeapBudget(HEAP_BYTES);
    try (Archive archive = Archive.open(export, budget);
        Workspace workspace = new Workspace(directory.resolve("posts.db"), budget)) {
      Importer.read(archive, workspace);
      List<Post> posts = new ArrayList<>();
      workspace.forEachPost(posts::add);
      Map<String, Access> access = new HashMap<>();
      workspace.channels.values().forEach(channel -> access.put(channel.name, channel.access));
      return new Read(
          posts.stream()
              .map(post -> Texts.resolve(post.text(), (_, _) -> Optional.empty()))
              .toList(),
          access,
          String.join("\n", workspace.skipped.lines()) + workspace.changed.lines());
    }
  }

  private static Map<String, String> slack(String fields) {
    return Map.of(
        "users.json",
        USERS,
        "channels.json",
        CHANNELS,
        DAY,
        "[{'user':'U1','ts':'1700000000.1'," + fields + "}]");
  }

  private static String repeat(int count, String separator, IntFunction<String> element) {
    return IntStream.range(0, count).mapToObj(element).collect(Collectors.joining(separator));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '^',
      quoteCharacter = '"',
      textBlock =
          """
          'text':'<http://example.org|example.org>, ok'                       ^ http://example.org, ok
          'text':'<mailto:a@example.org|a@example.org>'                       ^ a@example.org
          'text':'`ping <http://example.org|example.org>`'                    ^ `ping example.org`
          'text':'<https://example.org/abcdef|https://example.org/a[…]f>'     ^ https://example.org/abcdef
          'text':'<https://example.org/a>を見て'                                ^ https://example.org/a を見て
          'text':'see <#C0SECRET1|merger>'                                    ^ see [private channel]
          'attachments':[{'text':'see <#C0SECRET1|merger>'}]                  ^ see [private channel]
          'blocks':[{'type':'section','text':{'type':'mrkdwn','text':'<#C0SECRET1|merger>'}}] ^ [private channel]
          'attachments':[{'is_share':true,'channel_id':'C2','text':'quote','footer':'Posted in #merger'}] ^ quote
          'files':[{'title':'Plan','is_external':true,'url_private':'https://docs.example.org/1'}] ^ Plan (https://docs.example.org/1)
          'files':[{'name':'IMG_1.jpg','title':'The new kiln'},{'name':'IMG_2.jpg','title':'IMG 2'}] ^ The new kiln
          'files':[{'name':'a.txt','initial_comment':{'comment':'read this'}}] ^ read this
          'subtype':'file_share','file':{'name':'a'},'text':'shared a file: a and commented: nice' ^ nice
          'text':'at <900 degrees, never > 1200, is < or >= right?'           ^ at <900 degrees, never > 1200, is < or >= right?
          'text':'<!DOCTYPE html><!-- x --><xs:all> `run <NAME>` Map<A|B> <#if>' ^ <!DOCTYPE html><!-- x --><xs:all> `run <NAME>` Map<A|B> <#if>
          'attachments':[{'text':'<!DOCTYPE html> a <# b > c'}]               ^ <!DOCTYPE html> a <# b > c
          'text':'<!here> a < b <tel:123|123> <ftp://example.org/a>'          ^ @here a < b 123 ftp://example.org/a
          'text':'level=<http://logging.INFO|logging.INFO> in <http://setup.py|setup.py>' ^ level=logging.INFO in setup.py
          'file':null,'text':'plain'                                          ^ plain
          """)
  void slackMessageKeepsItsContentAndHidesPrivateNames(String fields, String text)
      throws Exception {
    assertEquals(List.of(text), read(slack(fields)).texts());
  }

  @Test
  void unsupportedDataIsCountedAsSkipped() throws Exception {
    String report =
        read(Map.of(
                "users.json",
                "[{'id':'U1','profile':{'title':'Potter'}},{'name':'no id'}]",
                "channels.json",
                CHANNELS,
                "canvases.json",
                "[]",
                "__uploads/F1/stray.png",
                "x",
                DAY,
                "[{'user':'U1','ts':'1700000000.1','text':'a','reactions':[{'name':'x','count':8,'users':['U1']}]},"
                    + "{'user':'U1','ts':'1700000000.1','text':'b'},"
                    + "{'user':'U1','ts':'1700000000.2','text':'"
                    + "x".repeat(600_000)
                    + "'}]"))
            .report();
    for (String line :
        List.of(
            "1  profiles",
            "1  users and channels without an id",
            "canvases.json",
            "stray.png",
            "7  reactions",
            "1  duplicate messages",
            "1  messages of more than")) {
      assertTrue(report.contains(line), report);
    }
  }

  @Test
  void bridgedSendersStayApartAndKeepTheirNames() throws Exception {
    List<String> names =
        List.of(
            "陶子",
            "Гончар",
            "Иван 1",
            "Пётр 1",
            "🍎",
            "🍌",
            "a".repeat(30) + "1",
            "a".repeat(30) + "2");
    try (Workspace workspace =
        new Workspace(directory.resolve("posts.db"), new HeapBudget(HEAP_BYTES))) {
      for (String name : names) {
        String key = workspace.bot(name);
        assertEquals(name, workspace.people.get(key).name());
        assertEquals(key, workspace.bot(name));
        // `export` writes the username, which must map to itself.
        assertEquals(key, workspace.bot(key.replace("[bot]", "")));
      }
      assertEquals(names.size(), workspace.people.size());
      assertEquals("jorg-s-ci[bot]", workspace.bot("Jörg's CI"));
    }
  }

  @Test
  void gridKeepsItsWorkspacesApart() throws Exception {
    String message = "[{'user':'U1','ts':'1700000000.1','text':'%s'}]";
    Map<String, String> grid = new HashMap<>(Map.of("org_users.json", USERS));
    grid.put("teams/a/channels.json", "[{'id':'C1','name':'general'}]");
    grid.put("teams/a/general/2026-01-01.json", message.formatted("in a"));
    assertEquals(Map.of("general", Access.EVERYBODY), read(grid).access());

    grid.put("teams/b/channels.json", "[{'id':'C2','name':'general'}]");
    grid.put("teams/b/general/2026-01-01.json", message.formatted("in b"));
    Read read = read(grid);
    assertEquals(Map.of("a-general", Access.TEAM, "b-general", Access.TEAM), read.access());
    assertEquals(List.of("in a", "in b"), read.texts());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "export/", "Downloads/export/", "data/teams/a/b/"})
  void enclosingDirectoriesChangeNothing(String enclosing) throws Exception {
    Map<String, String> slack = new HashMap<>(Map.of("notes.json", "[]"));
    slack("'text':'hello'").forEach((name, content) -> slack.put(enclosing + name, content));
    Read read = read(slack);
    assertEquals(List.of("hello"), read.texts());
    assertEquals(Map.of("town", Access.EVERYBODY), read.access());

    String post = "{'type':'post','post':{'channel':'c','message':'hi','create_at':3}}";
    assertEquals(
        List.of("hi"),
        read(Map.of(
                enclosing + "bulk.json", VERSION + post, enclosing + "data/1/users.json", USERS))
            .texts());
  }

  private Read readKitchen(String... directories) throws Exception {
    Map<String, String> files =
        new HashMap<>(Map.of("users.json", USERS, "channels.json", "[{'id':'C1','name':'küche'}]"));
    for (String name : directories) {
      files.put(
          name + "/2026-01-01.json", "[{'user':'U1','ts':'1.0','text':'%s'}]".formatted(name));
    }
    return read(files);
  }

  @ParameterizedTest
  @ValueSource(strings = {"küche", "ku\u0308che", "k├╝che"})
  void directoryThatMacOsOrWindowsRenamedStillFindsItsChannel(String name) throws Exception {
    Read read = readKitchen(name);
    assertEquals(List.of(name), read.texts());
    assertEquals(Map.of("küche", Access.EVERYBODY), read.access());
  }

  @Test
  void directoryThatLostACharacterOfItsNameIsRejected() {
    String message = assertThrows(ImportException.class, () -> readKitchen("k_che")).getMessage();
    Facts.assertMentions(message, "export.zip", "k_che", "küche");
  }

  @Test
  void teamIsClosedUnlessTheExportSaysThatItIsOpen() throws Exception {
    String lines =
        """
        {'type':'team','team':{'name':'t','type':'O'}}
        {'type':'channel','channel':{'team':'t','name':'town','type':'O'}}
        {'type':'user','user':{'username':'anna'}}
        """;
    assertEquals(
        Map.of("town", Access.TEAM), read(Map.of("import.jsonl", VERSION + lines)).access());
  }

  @ParameterizedTest
  @CsvSource({"false,[{'name':'t'}],EVERYBODY", "false,null,TEAM", "true,null,EVERYBODY"})
  void singleInviteOnlyTeamIsPublicOnlyIfItHasAllUsers(boolean isOpen, String teams, Access access)
      throws Exception {
    String lines =
        """
        {'type':'team','team':{'name':'t','type':'O','allow_open_invite':%s}}
        {'type':'channel','channel':{'team':'t','name':'town','type':'O'}}
        {'type':'user','user':{'username':'anna','teams':%s}}
        """
            .formatted(isOpen, teams);
    assertEquals(Map.of("town", access), read(Map.of("import.jsonl", VERSION + lines)).access());
  }

  @Test
  void mattermostExportNamedJsonIsReadDespiteIncompleteRecords() throws Exception {
    String lines =
        VERSION
            + """
            {'type':'direct_channel','direct_channel':{'members':null}}
            {'type':'direct_post','direct_post':{'channel_members':null,'user':'anna','message':'orphan','create_at':1}}
            {'type':'post','post':{'user':'anna','message':'nowhere','create_at':2}}
            {'type':'post','post':{'channel':'c','message':'by nobody','props':{'card':'more'},'create_at':3}}
            {'type':'wiki','wiki':{}}
            """;
    Path file = Files.writeString(directory.resolve("bulk.json"), lines.replace('\'', '"'));
    for (Read read : List.of(read(file), read(Map.of("outer/bulk.json", lines)))) {
      assertEquals(List.of("orphan", "by nobody\nmore"), read.texts());
      Stream.of("direct channels without", "direct posts without", "without a channel", "wiki")
          .forEach(line -> assertTrue(read.report().contains(line), read::report));
    }
  }

  static Stream<Arguments> oversizedExports() {
    Map<String, String> longNames = new HashMap<>();
    IntStream.range(0, 100).forEach(i -> longNames.put(i + "x".repeat(60_000), ""));
    Map<String, String> manyFiles = new HashMap<>();
    IntStream.range(0, 4_000).forEach(i -> manyFiles.put(i + "x".repeat(900), ""));
    String members = repeat(10_000, ",", i -> "'U" + i + "'");
    return Stream.of(
        Arguments.of("too many files", longNames),
        Arguments.of("too many files", manyFiles),
        Arguments.of("file name of more than", Map.of("x".repeat(2_000), "")),
        Arguments.of(
            "too many", Map.of("users.json", repeat(5_000, "\n", i -> "{'id':'U" + i + "'}"))),
        Arguments.of(
            "too many",
            Map.of(
                "users.json",
                USERS,
                "channels.json",
                repeat(5_000, "\n", i -> "{'id':'C" + i + "'}"))),
        Arguments.of(
            "too many memberships",
            Map.of(
                "users.json",
                USERS,
                "channels.json",
                repeat(10, "\n", i -> "{'id':'C" + i + "','members':[" + members + "]}"))),
        Arguments.of("too many", slack("'text':'a','reactions':[{'users':[" + members + "]}]")),
        Arguments.of("is too large", slack("'blocks':[" + "{},".repeat(50_000) + "{}]")),
        Arguments.of("is too large", slack("'text':'" + "x".repeat(2 << 20) + "'")),
        Arguments.of("too deeply nested", slack("'blocks':" + "[".repeat(5_000))));
  }

  @ParameterizedTest(name = "{index}: {0}")
  @MethodSource("oversizedExports")
  void exportThatExceedsTheHeapIsRejected(String error, Map<String, String> files) {
    String message = assertThrows(ImportException.class, () -> read(files)).getMessage();
    assertTrue(message.contains(error), message);
  }
}
