package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.operate.NewCluster;
import holdfast.storage.restore.StateFile;
import holdfast.storage.salvage.Salvage;
import holdfast.util.Cases;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Flips one bit in a file of a stopped or crashed server, then starts the server. The seed selects
/// the kind of file, the server and the bit. `-Dflips.from=100 -Dflips.count=400` runs other seeds.
///
/// A seed hits the same database field in every run, but timestamps and keys differ between runs. A
/// failure therefore also reports the offset and the surrounding bytes.
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
final class BitFlipTest {
  private static final int FROM = Integer.getInteger("flips.from", 0);
  private static final int COUNT = Integer.getInteger("flips.count", Cases.of(8));

  /// The path prefix of each kind of file. The database is listed most often because it has the
  /// most failure modes.
  private static final List<String> KINDS =
      List.of(
          "holdfast.db",
          "log/",
          "search.db",
          "files/",
          "holdfast.db",
          "log/",
          "holdfast.db",
          "holdfast.db");

  /// Bits are flipped only in non-zero words of this size, because most of a file is unused.
  private static final int WORD_BYTES = 8;

  /// Offsets are drawn below this bound, which exceeds the size of every file.
  private static final int FILE_BYTES_MAX = 1 << 24;

  private static final Duration REPAIR_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration REPAIR_POLL_INTERVAL = Duration.ofMillis(500);

  private interface Trial {
    void run(BitFlipCluster cluster, Flip flip) throws Exception;
  }

  /// One bit in the directory of server `victim`.
  private record Flip(int victim, String kind, Path file, int offset, int bit, String around) {
    static Flip draw(BitFlipCluster cluster, int seed) throws IOException {
      RandomGenerator random = new SplittableRandom(seed);
      int victim = 1 + random.nextInt(cluster.size());
      String kind = cluster.isCrashed() ? "holdfast.db-wal" : KINDS.get(seed % KINDS.size());
      Path directory = cluster.directory(victim);
      List<Path> files = new ArrayList<>();
      for (Path file : BitFlipCluster.filesIn(directory)) {
        // SQLite discards its shared memory when it opens the file.
        if (!file.toString().endsWith("-shm")
            && directory.relativize(file).toString().startsWith(kind)
            && usedOffsets(file).length > 0) {
          files.add(file);
        }
      }
      // The newest log file matters most.
      Path file = random.nextBoolean() ? files.getLast() : files.get(random.nextInt(files.size()));
      int bit = random.nextInt(Byte.SIZE);
      int[] used = usedOffsets(file);
      // Draw a file offset, not an index into `used`: an index would shift with every word that
      // differs from an earlier run.
      int offset =
          random
              .ints(0, FILE_BYTES_MAX)
              .filter(at -> Arrays.binarySearch(used, at) >= 0)
              .findFirst()
              .orElseThrow();
      byte[] bytes = Files.readAllBytes(file);
      int from = Math.max(0, offset - 2 * WORD_BYTES);
      String around =
          new String(
              bytes,
              from,
              Math.min(4 * WORD_BYTES, bytes.length - from),
              StandardCharsets.ISO_8859_1);
      return new Flip(victim, kind, file, offset, bit, around.replaceAll("[^ -~]", "."));
    }

    private static int[] usedOffsets(Path file) throws IOException {
      byte[] bytes = Files.readAllBytes(file);
      return IntStream.range(0, bytes.length / WORD_BYTES)
          .map(word -> word * WORD_BYTES)
          .filter(at -> IntStream.range(at, at + WORD_BYTES).anyMatch(i -> bytes[i] != 0))
          .flatMap(at -> IntStream.range(at, at + WORD_BYTES))
          .toArray();
    }

    void apply() throws IOException {
      byte[] bytes = Files.readAllBytes(file);
      bytes[offset] ^= (byte) (1 << bit);
      Files.write(file, bytes);
    }
  }

  @TestFactory
  Stream<DynamicTest> oneOfThreeServersIsRepairedOrAdvisesTheOperator(@TempDir Path tempDir)
      throws Exception {
    return trials(BitFlipCluster.prepare(tempDir, 3), BitFlipTest::oneOfThree);
  }

  @TestFactory
  Stream<DynamicTest> singleServerDestroysNoReadableData(@TempDir Path tempDir) throws Exception {
    return trials(BitFlipCluster.prepare(tempDir, 1), BitFlipTest::singleServer);
  }

  @TestFactory
  Stream<DynamicTest> oneOfThreeServersIsRepairedAfterACrash(@TempDir Path tempDir)
      throws Exception {
    return trials(BitFlipCluster.prepareCrashed(tempDir, 3), BitFlipTest::oneOfThree);
  }

  @TestFactory
  Stream<DynamicTest> singleServerLosesNothingAfterACrash(@TempDir Path tempDir) throws Exception {
    return trials(
        BitFlipCluster.prepareCrashed(tempDir, 1),
        (cluster, _) -> {
          await("the start").until(() -> cluster.isServing(1));
          assertTrue(cluster.textsAt(1).containsAll(cluster.texts()));
        });
  }

  private static Stream<DynamicTest> trials(BitFlipCluster cluster, Trial trial) {
    return IntStream.range(FROM, FROM + COUNT)
        .mapToObj(seed ->
            DynamicTest.dynamicTest(config ->
                config
                    .displayName("seed " + seed)
                    .executionMode(ExecutionMode.SAME_THREAD)
                    .executable(() -> run(cluster, trial, seed))));
  }

  private static void run(BitFlipCluster cluster, Trial trial, int seed) throws Exception {
    cluster.reset();
    Flip flip = Flip.draw(cluster, seed);
    // Print the seed first, because the failure of a critical server thread exits this process.
    System.out.println("bit flip, seed %d of %d servers: %s".formatted(seed, cluster.size(), flip));
    flip.apply();
    try {
      cluster.startAll();
      trial.run(cluster, flip);
    } catch (Exception | AssertionError e) {
      throw new AssertionError("seed %d: %s".formatted(seed, flip), e);
    } finally {
      cluster.stopAll();
    }
  }

  private static void oneOfThree(BitFlipCluster cluster, Flip flip) throws Exception {
    int other = flip.victim() % 3 + 1;
    cluster.textsAt(flip.victim());
    await("a write").atMost(REPAIR_TIMEOUT).until(() -> cluster.writeEverywhere(other));
    await("the repair")
        .atMost(REPAIR_TIMEOUT)
        .pollInterval(REPAIR_POLL_INTERVAL)
        .until(
            () -> cluster.failure(flip.victim()).isPresent() || isRepaired(cluster, flip, other));
    for (int number = 1; number <= 3; number++) {
      if (number != flip.victim()) {
        int intact = number;
        await("all messages").until(() -> cluster.textsAt(intact).containsAll(cluster.texts()));
        assertEquals(Optional.empty(), cluster.failure(intact));
      }
    }
    cluster
        .failure(flip.victim())
        .ifPresent(message ->
            assertTrue(
                message.matches(".*(A disk is lost|move it away|start the version).*"), message));
  }

  /// Returns true if the corrupted server is fully repaired. A corrupt old log file does not count
  /// as a fault, because no server needs it.
  private static boolean isRepaired(BitFlipCluster cluster, Flip flip, int other) throws Exception {
    return cluster.textsAt(flip.victim()).containsAll(cluster.texts())
        && cluster.deliversFiles(flip.victim())
        && cluster.isCheckedEqual(flip.victim(), other, flip.kind().equals("log/"))
        && cluster.findsAll(flip.victim());
  }

  private static void singleServer(BitFlipCluster cluster, Flip flip) throws Exception {
    List<byte[]> files = new ArrayList<>();
    for (Path file : BitFlipCluster.filesIn(cluster.directory(1).resolve("files"))) {
      files.add(Files.readAllBytes(file));
    }
    assertEquals(BitFlipCluster.FILES, files.size());
    await("the start").until(() -> cluster.failure(1).isPresent() || cluster.isServing(1));
    cluster.textsAt(1);
    cluster.writeEverywhere(1);
    List<String> losses = List.of();
    if (cluster.warning(1).contains("restore") || cluster.failure(1).isPresent()) {
      losses = restore(cluster);
    }
    Set<String> missing = new TreeSet<>(cluster.texts());
    missing.removeAll(cluster.textsAt(1));
    assertTrue(missing.isEmpty() || !losses.isEmpty(), () -> "silently missing: " + missing);
    assertTrue(flip.kind().equals("holdfast.db") || missing.isEmpty(), () -> "missing: " + missing);
    cluster.stopAll();
    missing.removeIf(text -> cluster.isOnDisk(text.getBytes(StandardCharsets.UTF_8)));
    assertTrue(missing.size() <= 1, () -> "destroyed: " + missing);
    assertTrue(files.stream().allMatch(cluster::isOnDisk), "a file is destroyed");
  }

  /// Restores the database, as the server advises. Returns the losses that are reported to the
  /// operator.
  private static List<String> restore(BitFlipCluster cluster) throws Exception {
    cluster.stopAll();
    Path database =
        BitFlipCluster.filesIn(cluster.directory(1)).stream()
            .filter(file -> file.getFileName().toString().matches("damaged-.*db"))
            .findFirst()
            .orElse(cluster.directory(1).resolve("holdfast.db"));
    Path saved = cluster.directory(1).resolveSibling("saved.db");
    List<String> losses = Salvage.run(database, saved);
    NewCluster.onThisMachine(cluster.config())
        .create(_ -> StateFile.verified(saved), Instant.now());
    cluster.startAll();
    await("the start").until(() -> cluster.isServing(1));
    assertFalse(cluster.warning(1).contains("corrupt"), "the restored database must be intact");
    return losses;
  }
}
