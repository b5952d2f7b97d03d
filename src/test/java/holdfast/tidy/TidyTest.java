package holdfast.tidy;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noFields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.syntax.elements.ClassesShouldConjunction;
import holdfast.util.EnvironmentProxy;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.json.JsonFactoryBuilder;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/// Architecture rules: which package may use which (docs/DESIGN.md, Packages).
class TidyTest {
  /// The packages that each package may import besides itself and `util`, lowest first.
  private static final Map<String, Set<String>> MAY_IMPORT =
      new TreeMap<>(
          Map.ofEntries(
              row("util", ""),
              row("quota", ""),
              row("replication", ""),
              row("chat", ""),
              row("api", "quota chat replication"),
              row("wire", "api chat replication"),
              row("storage", "quota chat replication"),
              row("transport", "quota api wire"),
              row("config", "replication"),
              row("session", "quota chat replication api wire storage transport"),
              row("node", "quota config chat replication api wire storage transport session"),
              row(
                  "service",
                  "quota config chat replication api wire storage transport session node"),
              row(
                  "gateway",
                  "quota chat replication api wire storage transport session node service"),
              row(
                  "server",
                  "quota config chat replication api wire storage transport session node service gateway"),
              row("client", "api wire transport"),
              row("console", "client api wire"),
              row("operate", "config chat api wire replication storage server transport client"),
              row(
                  "importexport",
                  "chat api config wire replication storage service client operate"),
              row("demo", "config operate client api wire replication"),
              row(
                  "command",
                  "config chat replication api wire storage transport server client console operate demo node importexport")));

  private static Map.Entry<String, Set<String>> row(String name, String imports) {
    return Map.entry(name, Set.of(imports.split(" ", -1)));
  }

  private static JavaClasses classes;

  @BeforeAll
  static void readClasses() {
    classes =
        new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("holdfast");
    assertTrue(classes.contain("holdfast.util.Check"));
  }

  @Test
  void everyPackageIsInTheTable() {
    Set<String> unknown = new TreeSet<>();
    for (JavaClass type : classes) {
      String layer = layer(type);
      if (!layer.isEmpty() && !MAY_IMPORT.containsKey(layer)) {
        unknown.add(layer);
      }
    }
    assertEquals(Set.of(), unknown);
  }

  /// Returns the name of the package directly below `holdfast`, or an empty string for the main
  /// class.
  private static String layer(JavaClass type) {
    String[] parts = type.getPackageName().split("\\.", -1);
    return parts.length < 2 ? "" : parts[1];
  }

  @Test
  void packagesImportOnlyWhatTheTableAllows() {
    for (Map.Entry<String, Set<String>> row : MAY_IMPORT.entrySet()) {
      List<String> forbidden = new ArrayList<>(List.of("holdfast"));
      for (String other : MAY_IMPORT.keySet()) {
        boolean allowed =
            other.equals(row.getKey()) || other.equals("util") || row.getValue().contains(other);
        if (!allowed) {
          forbidden.add("holdfast." + other + "..");
        }
      }
      check(
          noClasses()
              .that()
              .resideInAPackage("holdfast." + row.getKey() + "..")
              .should()
              .dependOnClassesThat()
              .resideInAnyPackage(forbidden.toArray(String[]::new)));
    }
  }

  /// All other classes print through a `TerminalWriter`, which makes untrusted text safe to print.
  @Test
  void onlyTheseClassesPrintToStandardOutput() {
    check(
        noClasses()
            .that()
            .doNotHaveFullyQualifiedName("holdfast.command.HoldfastCommand")
            .and()
            .doNotHaveFullyQualifiedName("holdfast.console.ConsoleStart")
            .and()
            .doNotHaveFullyQualifiedName("holdfast.operate.LogFile")
            .and()
            .doNotHaveFullyQualifiedName("holdfast.util.ProcessEnd")
            .and()
            .doNotHaveFullyQualifiedName("holdfast.util.StandardOutput")
            .should()
            .accessField(System.class, "out")
            .orShould()
            .accessField(System.class, "err"));
  }

  /// The parts of a console session receive what they use, not the whole session.
  @Test
  void noPartOfTheConsoleReachesBackIntoChat() {
    check(
        noClasses()
            .that()
            .haveNameNotMatching("holdfast.console.(Chat|Console|Script|Events)(\\$.*)?")
            .should()
            .dependOnClassesThat()
            .haveFullyQualifiedName("holdfast.console.Chat"));
  }

  @Test
  void packagesAreDocumented() throws IOException {
    Set<String> faults = new TreeSet<>();
    try (Stream<Path> directories = Files.walk(Path.of("src/main/java/holdfast"))) {
      for (Path directory : directories.filter(Files::isDirectory).toList()) {
        try (Stream<Path> inside = Files.list(directory)) {
          List<Path> files = inside.filter(f -> f.toString().endsWith(".java")).toList();
          if (!files.isEmpty() && !files.contains(directory.resolve("package-info.java"))) {
            faults.add(directory + " has no package-info.java");
          }
        }
      }
    }
    assertEquals(Set.of(), faults);
  }

  /// The configuration file belongs to the operator, so servers must not edit it.
  @Test
  void onlyCommandsWriteToTheConfigurationFile() {
    check(
        noClasses()
            .that()
            .resideOutsideOfPackages("holdfast.command..", "holdfast.operate..", "holdfast.config")
            .should()
            .dependOnClassesThat()
            .haveFullyQualifiedName("holdfast.config.ServersFile"));
  }

  /// `RehearseCommand` is exempt, since it connects only to its own servers.
  @Test
  void everyHttpClientHonoursTheProxySettings() {
    check(
        noClasses()
            .that()
            .doNotBelongToAnyOf(EnvironmentProxy.class)
            .and()
            .doNotHaveFullyQualifiedName("holdfast.command.RehearseCommand")
            .should()
            .callMethod(HttpClient.class, "newBuilder")
            .orShould()
            .callMethod(HttpClient.class, "newHttpClient"));
  }

  /// A default mapper has a symbol table that hostile input can overflow; see
  /// `IsolatedJsonFactory`. The exempt classes read only the program's own resources and files, or
  /// only write JSON.
  @Test
  void untrustedJsonIsNotReadWithADefaultMapper() {
    check(
        noClasses()
            .that()
            .haveNameNotMatching(
                ".*\\.(AccountExport|Emoji|EmojiList|ErrorMessages|Workspace|SavedSessions|Script)(\\$.*)?")
            .should()
            .callMethod(JsonMapper.class, "shared")
            .orShould()
            .callMethod(JsonMapper.class, "builder")
            .orShould()
            .callConstructor(JsonMapper.class)
            .orShould()
            .callConstructor(ObjectMapper.class)
            .orShould()
            .callMethod(JsonFactoryBuilder.class, "build"));
  }

  /// Review these classes whenever Jetty or Jackson is updated (docs/DECISIONS.md).
  @Test
  void onlyTheseClassesSubclassJettyOrJackson() {
    assertEquals(
        "ClientEndPoint ErrorMessages Exchange FieldLimitParser Form Http1Factory Http2Factory"
            + " IsolatedJsonFactory JettyServer RequestChecks TlsFactories WebSocketChannel WireModule",
        classesWith(
            type -> type.getRawSuperclass().stream(),
            "org\\.eclipse\\.jetty\\..*|.*\\.jackson\\..*"));
  }

  /// Internals are Jetty's `internal` packages, selector, socket end point and HTTP/2 session, and
  /// Jackson's symbol tables, I/O context and parser construction.
  @Test
  void onlyTheseClassesUseInternalsOfJettyOrJackson() {
    assertEquals(
        "ClientEndPoint Http1Factory Http2Backlog Http2Factory IsolatedJsonFactory JettyServer JsonValues",
        classesWith(
            type -> type.getDirectDependenciesFromSelf().stream().map(Dependency::getTargetClass),
            "org\\.eclipse\\.jetty\\..*(\\.internal\\.|Selector|ChannelEndPoint|HTTP2(Session|Stream)).*"
                + "|tools\\.jackson\\..*(\\.(sym|io|impl)\\.|Bootstrapper).*"));
  }

  /// Returns the sorted names of the top-level classes that have, or whose nested classes have, a
  /// `related` class whose name matches `pattern`.
  private static String classesWith(
      Function<JavaClass, Stream<JavaClass>> related, String pattern) {
    Pattern names = Pattern.compile(pattern);
    return classes.stream()
        .filter(
            type -> related.apply(type).map(JavaClass::getName).anyMatch(names.asMatchPredicate()))
        .map(type -> type.getName().replaceAll(".*\\.|\\$.*", ""))
        .distinct()
        .sorted()
        .collect(Collectors.joining(" "));
  }

  /// Classes loaded from the start-up cache of a release package have no code source; see
  /// `ProgramLocation`.
  @Test
  void noClassAsksForItsCodeSource() {
    check(noClasses().should().callMethod(ProtectionDomain.class, "getCodeSource"));
  }

  @Test
  void mainClassOnlySelectsACommand() {
    check(
        noClasses()
            .that()
            .resideInAPackage("holdfast")
            .should()
            .dependOnClassesThat()
            .resideOutsideOfPackages("java..", "holdfast", "holdfast.command..", "picocli.."));
  }

  /// Sessions and request handlers are shared by all protocols.
  @Test
  void onlyGatewaysDependOnClientProtocols() {
    check(
        noClasses()
            .that()
            .resideInAnyPackage("holdfast.session..", "holdfast.service..", "holdfast.node..")
            .should()
            .dependOnClassesThat()
            .haveFullyQualifiedName("holdfast.wire.ClientCodec")
            .orShould()
            .dependOnClassesThat()
            .haveFullyQualifiedName("holdfast.transport.LineServer")
            .orShould()
            .dependOnClassesThat()
            .resideInAnyPackage("holdfast.gateway.."));
    // Webhook formats are exempt: they parse third-party JSON.
    check(
        noClasses()
            .that()
            .resideInAnyPackage("holdfast.session..", "holdfast.service..")
            .and()
            .resideOutsideOfPackage("holdfast.service.webhook.format")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("tools.jackson.."));
    check(
        noClasses()
            .that()
            .resideInAPackage("holdfast.api..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                "java.io..", "java.net..", "java.nio.channels..", "java.sql..", "tools.jackson.."));
  }

  /// Requests run on virtual threads, which must not do disk I/O (docs/DESIGN.md, Threads). The
  /// exempt classes do it only on platform threads. `FileDirectory` checks its callers at run time.
  @Test
  void codeThatServesClientsDoesNoFileOrSqliteIo() {
    check(
        noClasses()
            .that()
            .resideInAnyPackage(
                "holdfast.gateway..",
                "holdfast.service..",
                "holdfast.session..",
                "holdfast.transport..")
            .and()
            .resideOutsideOfPackage("holdfast.service.backup")
            .and()
            .haveNameNotMatching(
                ".*\\.(WebFiles|FileKeeper|VerifiedCopies|KnownAddresses|KnownClusters"
                    + "|PublicCertificate|OidcProvider)")
            .should()
            .dependOnClassesThat()
            .haveNameMatching(
                "java\\.nio\\.file\\.Files|java\\.nio\\.channels\\.FileChannel|java\\.sql\\..*"
                    + "|java\\.io\\.(RandomAccess)?File(InputStream|OutputStream|Reader|Writer)?"
                    + "|holdfast\\.storage\\.sqlite\\.Sqlite|holdfast\\.util\\.(TextFile|OwnerOnly)"));
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching("holdfast.(*)..").should().beFreeOfCycles().check(classes);
    // A sub-package counts as a package of its own.
    slices().matching("holdfast.(**)").should().beFreeOfCycles().check(classes);
  }

  @ParameterizedTest
  @ValueSource(strings = {"holdfast.replication..", "holdfast.chat.."})
  void purePackagesUseNoClockDiskNetworkOrThread(String pure) {
    check(
        noClasses()
            .that()
            .resideInAPackage(pure)
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                "java.io..",
                "java.net..",
                "java.nio..",
                "java.sql..",
                "java.util.concurrent..",
                "java.util.logging..",
                "java.time..",
                "javax..",
                "org.slf4j.."));
    check(
        noClasses()
            .that()
            .resideInAPackage(pure)
            .should()
            .dependOnClassesThat()
            .resideOutsideOfPackages(
                "java..",
                "holdfast..",
                "com.google.errorprone.annotations..",
                "com.fasterxml.jackson.annotation"));
    // Threads, clocks and random sources are passed in.
    check(
        noClasses()
            .that()
            .resideInAPackage(pure)
            .should()
            .dependOnClassesThat()
            .haveFullyQualifiedName(Thread.class.getName())
            .orShould()
            .dependOnClassesThat()
            .haveFullyQualifiedName("java.security.SecureRandom")
            .orShould()
            .dependOnClassesThat()
            .haveFullyQualifiedName("java.util.Random")
            .orShould()
            .dependOnClassesThat()
            .haveFullyQualifiedName("java.util.SplittableRandom")
            .orShould()
            .dependOnClassesThat()
            .haveFullyQualifiedName("java.util.random.RandomGeneratorFactory")
            .orShould()
            .dependOnClassesThat()
            .haveFullyQualifiedName("java.util.UUID")
            .orShould()
            .callMethod(Math.class, "random")
            .orShould()
            .callMethod(System.class, "nanoTime")
            .orShould()
            .callMethod(System.class, "currentTimeMillis"));
  }

  /// The compiler cannot tell two clocks of the same type apart. Use `MonotonicClock`,
  /// `ClusterTime` or `InstantSource`.
  @Test
  void noClockIsALongSupplier() {
    String clock = "(?i).*(clock|time|stamp|monotonic|now).*|nanos|millis";
    noFields()
        .that()
        .haveNameMatching(clock)
        .should()
        .haveRawType(LongSupplier.class)
        .check(classes);
    noMethods()
        .that()
        .haveNameMatching(clock)
        .should()
        .haveRawReturnType(LongSupplier.class)
        .check(classes);
  }

  /// The main class sets the locale, so that numbers are formatted the same on every machine.
  @Test
  void onlyTheMainClassUsesTheDefaultLocale() {
    check(
        noClasses()
            .that()
            .resideOutsideOfPackage("holdfast")
            .should()
            .callMethod(Locale.class, "setDefault", Locale.class)
            .orShould()
            .callMethod(Locale.class, "setDefault", Locale.Category.class, Locale.class)
            .orShould()
            .callMethod(Locale.class, "getDefault")
            .orShould()
            .callMethod(Locale.class, "getDefault", Locale.Category.class));
  }

  @Test
  void onlyCommandsExitTheProcess() {
    check(
        noClasses()
            .that()
            .resideOutsideOfPackages("holdfast", "holdfast.command..")
            .should()
            .callMethod(System.class, "exit", int.class));
  }

  /// Checks a rule. It may match no class, since a package in the table may not exist.
  private static void check(ClassesShouldConjunction rule) {
    rule.allowEmptyShould(true).check(classes);
  }
}
