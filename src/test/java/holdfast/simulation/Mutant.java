package holdfast.simulation;

import com.github.difflib.UnifiedDiffUtils;
import com.github.difflib.patch.Patch;
import com.github.difflib.patch.PatchFailedException;
import holdfast.util.Check;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Method;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.DiagnosticCollector;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/// A deliberate bug, for mutation testing. One source file is patched and compiled in memory, and
/// all other project classes are reloaded with it in a new class loader. The first line of the
/// patch names the test that must fail: `Caught by: ElectionTest#aVoteSurvivesARestart`.
final class Mutant {
  private static final Path DIRECTORY = Path.of("src/test/resources/mutants");
  private static final Path TESTS = Path.of("src/test/java");
  private static final String PATCH = ".patch";
  private static final String PATH_PREFIX = "--- a/";
  private static final Pattern CAUGHT_BY = Pattern.compile("Caught by: (\\w+)#(\\w+)");

  private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();

  /// Shared by all mutants, so that the libraries are opened only once.
  private static final JavaFileManager CLASS_PATH =
      COMPILER.getStandardFileManager(null, null, null);

  private final ClassLoader classes;

  static {
    // A native library belongs to the class loader that loads it, so load SQLite before a mutant
    // can.
    try (Connection database = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      database.clearWarnings();
    } catch (SQLException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  private Mutant(Map<String, byte[]> changed) {
    this.classes = new Loader(changed);
  }

  /// Applies the patch `name` and compiles the result.
  static Mutant load(String name) throws IOException {
    return new Mutant(compile(name, source(name)));
  }

  /// Loads the project's classes in the same way, but without a patch.
  static Mutant none() {
    return new Mutant(Map.of());
  }

  /// Runs `test` with these classes, and returns its failures.
  List<Throwable> failures(TestMethod test) {
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherConfig withoutListeners =
        LauncherConfig.builder()
            .enableTestExecutionListenerAutoRegistration(false)
            .enableLauncherSessionListenerAutoRegistration(false)
            .build();
    LauncherFactory.create(withoutListeners)
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(
                    DiscoverySelectors.selectMethod(test.type(classes), test.method(classes)))
                .enableImplicitConfigurationParameters(false)
                .build(),
            listener);
    TestExecutionSummary summary = listener.getSummary();
    Check.that(summary.getTestsStartedCount() > 0, "%s is not a test", test);
    return summary.getFailures().stream().map(TestExecutionSummary.Failure::getException).toList();
  }

  /// Returns the simulation with these classes; see `SeedChecker`.
  @SuppressWarnings("unchecked")
  LongFunction<String> simulation() throws ReflectiveOperationException {
    return (LongFunction<String>)
        classes.loadClass(SeedChecker.class.getName()).getConstructor().newInstance();
  }

  /// Returns the names of all mutants, sorted.
  static List<String> names() throws IOException {
    try (Stream<Path> files = Files.list(DIRECTORY)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(file -> file.endsWith(PATCH))
          .map(file -> file.substring(0, file.length() - PATCH.length()))
          .sorted()
          .toList();
    }
  }

  /// A patched source file.
  record Source(Path file, String text) {}

  /// Applies the patch, which must match the current sources.
  static Source source(String name) throws IOException {
    List<String> diff = Files.readAllLines(DIRECTORY.resolve(name + PATCH));
    Path file =
        Path.of(
            diff.stream()
                .filter(line -> line.startsWith(PATH_PREFIX))
                .findFirst()
                .orElseThrow(() -> new IOException(name + " names no file"))
                .substring(PATH_PREFIX.length()));
    Patch<String> patch = UnifiedDiffUtils.parseUnifiedDiff(diff);
    try {
      return new Source(file, String.join("\n", patch.applyFuzzy(Files.readAllLines(file), 0)));
    } catch (PatchFailedException e) {
      throw new IOException(name + " no longer applies to " + file + "; regenerate it", e);
    }
  }

  /// Identifies a test by name, independently of the class loader.
  record TestMethod(String className, String methodName) {
    Class<?> type(ClassLoader classes) {
      try {
        return classes.loadClass(className);
      } catch (ClassNotFoundException e) {
        throw new IllegalStateException(e);
      }
    }

    Method method(ClassLoader classes) {
      return Arrays.stream(type(classes).getDeclaredMethods())
          .filter(method -> method.getName().equals(methodName))
          .findFirst()
          .orElseThrow(() -> new IllegalStateException(className + " has no test " + methodName));
    }
  }

  /// Returns the test that the patch `name` names in its first line.
  static TestMethod test(String name) throws IOException {
    Matcher named =
        CAUGHT_BY.matcher(Files.readAllLines(DIRECTORY.resolve(name + PATCH)).getFirst());
    if (!named.matches()) {
      throw new IOException(name + " must begin with the line \"Caught by: SomeTest#method\"");
    }
    List<Path> sources;
    try (Stream<Path> files = Files.walk(TESTS)) {
      sources = files.filter(file -> file.endsWith(named.group(1) + ".java")).toList();
    }
    if (sources.size() != 1) {
      throw new IOException(name + " must name exactly one class, but found " + sources);
    }
    String directory = TESTS.relativize(sources.getFirst().getParent()).toString();
    return new TestMethod(directory.replace('/', '.') + "." + named.group(1), named.group(2));
  }

  private static synchronized Map<String, byte[]> compile(String name, Source source)
      throws IOException {
    DiagnosticCollector<JavaFileObject> problems = new DiagnosticCollector<>();
    MemoryFiles files = new MemoryFiles(CLASS_PATH);
    List<String> options = List.of("-proc:none", "-nowarn");
    List<MemorySource> sources = List.of(new MemorySource(source.file(), source.text()));
    if (!COMPILER.getTask(null, files, problems, options, null, sources).call()) {
      throw new IOException(name + " does not compile: " + problems.getDiagnostics());
    }
    return files.classes();
  }

  private static final class MemorySource extends SimpleJavaFileObject {
    private final String source;

    MemorySource(Path file, String source) {
      super(URI.create("string:///" + file.getFileName()), Kind.SOURCE);
      this.source = source;
    }

    @Override
    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
      return source;
    }
  }

  /// Stores the compiler's output in memory.
  private static final class MemoryFiles extends ForwardingJavaFileManager<JavaFileManager> {
    private final Map<String, ByteArrayOutputStream> written = new HashMap<>();

    MemoryFiles(JavaFileManager files) {
      super(files);
    }

    @Override
    public JavaFileObject getJavaFileForOutput(
        Location location, String className, JavaFileObject.Kind kind, FileObject sibling) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      written.put(className, bytes);
      return new SimpleJavaFileObject(URI.create("memory:///" + className), kind) {
        @Override
        public OutputStream openOutputStream() {
          return bytes;
        }
      };
    }

    Map<String, byte[]> classes() {
      Map<String, byte[]> classes = new HashMap<>();
      written.forEach((className, bytes) -> classes.put(className, bytes.toByteArray()));
      return classes;
    }
  }

  /// Defines all project classes itself: the patched ones from memory, and the others from the
  /// class path.
  private static final class Loader extends ClassLoader {
    private static final String OURS = "holdfast.";

    private final Map<String, byte[]> changed;

    Loader(Map<String, byte[]> changed) {
      super(Mutant.class.getClassLoader());
      this.changed = changed;
    }

    @Override
    protected Class<?> loadClass(String className, boolean resolve) throws ClassNotFoundException {
      if (!className.startsWith(OURS)) {
        return super.loadClass(className, resolve);
      }
      synchronized (getClassLoadingLock(className)) {
        Class<?> loaded = findLoadedClass(className);
        return loaded != null ? loaded : define(className);
      }
    }

    private Class<?> define(String className) throws ClassNotFoundException {
      byte[] bytes = changed.get(className);
      if (bytes == null) {
        String file = className.replace('.', '/') + ".class";
        try (InputStream in = getParent().getResourceAsStream(file)) {
          if (in == null) {
            throw new ClassNotFoundException(className);
          }
          bytes = in.readAllBytes();
        } catch (IOException e) {
          throw new ClassNotFoundException(className, e);
        }
      }
      return defineClass(className, bytes, 0, bytes.length);
    }
  }
}
