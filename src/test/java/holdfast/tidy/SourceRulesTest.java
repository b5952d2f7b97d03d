package holdfast.tidy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;

/// Rules for every source file: no unfinished code, and documented public types.
class SourceRulesTest {
  private static final Path SOURCES = Path.of("src");

  /// The literals are split, so that this file does not match itself.
  private static final Pattern UNFINISHED =
      Pattern.compile("\\b(TO" + "DO|FIX" + "ME|XX" + "X)\\b");

  private static List<Path> files() throws IOException {
    try (Stream<Path> files = Files.walk(SOURCES)) {
      List<Path> found = files.filter(file -> file.toString().endsWith(".java")).sorted().toList();
      assertTrue(found.size() > 10, "no sources below " + SOURCES.toAbsolutePath());
      return found;
    }
  }

  @Test
  void filesHaveNoUnfinishedCode() throws IOException {
    List<String> faults = new ArrayList<>();
    for (Path file : files()) {
      List<String> lines = Files.readAllLines(file);
      for (int i = 0; i < lines.size(); i++) {
        if (UNFINISHED.matcher(lines.get(i)).find()) {
          faults.add(file + ":" + (i + 1) + " is marked as unfinished");
        }
      }
    }
    assertEquals(List.of(), faults);
  }

  /// See [holdfast.util.Processes]. The programs in `tools` are exempt, since they run in their own
  /// JVM.
  @Test
  void testsStartChildProcessesThroughProcesses() throws IOException {
    List<Path> faults = new ArrayList<>();
    for (Path file : files()) {
      if (file.startsWith("src/test") && !file.startsWith("src/test/java/holdfast/tools")) {
        String source = Files.readString(file);
        if (source.contains("new Process" + "Builder(") && !source.contains("Processes.start(")) {
          faults.add(file);
        }
      }
    }
    assertEquals(List.of(), faults);
  }

  @Test
  void publicTypesAreDocumented() throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    List<String> faults = new ArrayList<>();
    try (StandardJavaFileManager manager = compiler.getStandardFileManager(null, null, null)) {
      JavacTask task =
          (JavacTask)
              compiler.getTask(
                  null, manager, null, null, null, manager.getJavaFileObjectsFromPaths(files()));
      Iterable<? extends CompilationUnitTree> units = task.parse();
      Trees trees = Trees.instance(task);
      for (CompilationUnitTree unit : units) {
        new Rules(unit, trees, faults).scan(unit, null);
      }
    }
    assertEquals(List.of(), faults);
  }

  private static final class Rules extends TreePathScanner<Void, Void> {
    private final CompilationUnitTree unit;
    private final Trees trees;
    private final List<String> faults;
    private final boolean product;

    Rules(CompilationUnitTree unit, Trees trees, List<String> faults) {
      this.unit = unit;
      this.trees = trees;
      this.faults = faults;
      product = unit.getSourceFile().getName().contains("main");
    }

    @Override
    public Void visitClass(ClassTree type, Void nothing) {
      TreePath path = getCurrentPath();
      boolean topLevel = path.getParentPath().getLeaf() instanceof CompilationUnitTree;
      boolean isPublic = type.getModifiers().getFlags().contains(Modifier.PUBLIC);
      if (product && topLevel && isPublic && trees.getDocComment(path) == null) {
        long first = line(trees.getSourcePositions().getStartPosition(unit, type));
        fault(first, type.getSimpleName() + " has no doc comment");
      }
      return super.visitClass(type, null);
    }

    private long line(long position) {
      return unit.getLineMap().getLineNumber(position);
    }

    private void fault(long line, String what) {
      faults.add(unit.getSourceFile().getName() + ":" + line + " " + what);
    }
  }
}
