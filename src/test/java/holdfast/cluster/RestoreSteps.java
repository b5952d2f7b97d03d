package holdfast.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/// The steps of `Torture` that create a new cluster with `restore`, from a backup or from a data
/// directory. The command may be interrupted. The three servers then start in random order, one or
/// two of them without data.
final class RestoreSteps {
  private static final String BACKUP = "torture.backup";

  /// Maximum delay between the starts of two servers.
  private static final int BETWEEN_STARTS_MS_MAX = 1_500;

  private final TortureCluster cluster;
  private final ServerProcesses servers;
  private final Interruption interruption;
  private final boolean graceful;

  /// Determines the order in which servers start.
  private final Random order;

  RestoreSteps(TortureCluster cluster, Interruption interruption, boolean graceful, int seed) {
    this.cluster = cluster;
    this.servers = cluster.servers;
    this.interruption = interruption;
    this.graceful = graceful;
    this.order = new Random(seed);
  }

  /// Backs up the running cluster. An interrupted backup must leave either no file or a complete
  /// one.
  void backUp() throws IOException, InterruptedException {
    Path file = servers.workDirectory().resolve(BACKUP);
    Files.deleteIfExists(file);
    if (interruption.happens()) {
      interruption.interrupt(cluster, 0, "backup", BACKUP);
      if (Files.exists(file)) {
        checkBackup();
        Files.delete(file);
      }
      cluster.awaitMembers();
    }
    Commands.ok(servers, "backup", BACKUP);
  }

  /// Verifies the backup file with the `check` command.
  void checkBackup() throws IOException, InterruptedException {
    Commands.ok(servers, "check", BACKUP);
  }

  /// Restores a backup.
  ///
  /// @param withStraggler whether to start one server of the old cluster as well
  void restore(boolean withStraggler) throws IOException, InterruptedException {
    cluster.stopWriting();
    cluster.awaitCaughtUp();
    backUp();
    cluster.awaitCaughtUp();
    replace(withStraggler, "restore", BACKUP, "--yes");
  }

  /// Restores the cluster from the data directory of one server.
  void recover(int survivor) throws IOException, InterruptedException {
    cluster.stopWriting();
    cluster.awaitCaughtUp();
    replace(false, "restore", servers.directory(survivor).toString(), "--yes");
  }

  private void replace(boolean withStraggler, String... command)
      throws IOException, InterruptedException {
    cluster.stop(cluster.members(), graceful);
    servers.configureAll();
    if (interruption.happens()) {
      int before = renamedDirectories("server-").size();
      interruption.interrupt(cluster, 0, command);
      boolean isNew =
          Files.exists(servers.workDirectory().resolve("data").resolve("restore-ready"))
              || renamedDirectories("server-").size() > before;
      // A restore from a directory cannot be retried once it has replaced that directory.
      boolean canRetry = !isNew || command[1].equals(BACKUP);
      if (!graceful || !canRetry) {
        startAfterInterruptedRestore(isNew);
        return;
      }
    }
    Commands.ok(servers, command);
    startWithSomeServersEmpty(withStraggler);
  }

  /// Starts all servers after an interrupted restore. Either all have the old data, or all have the
  /// new data.
  private void startAfterInterruptedRestore(boolean isNew)
      throws IOException, InterruptedException {
    if (isNew) {
      cluster.resetMembers();
    }
    startInAnyOrder(cluster.members());
    cluster.awaitCaughtUp();
    cluster.startWriting();
  }

  private void startWithSomeServersEmpty(boolean withStraggler)
      throws IOException, InterruptedException {
    cluster.resetMembers();
    List<Integer> all = new ArrayList<>(cluster.members());
    Collections.shuffle(all, order);
    int straggler = all.getLast();
    int full = 1 + order.nextInt(all.size() - 1);
    for (int number : all.subList(full, all.size())) {
      delete(servers.directory(number));
    }
    List<Path> old = renamedDirectories("server-" + straggler + ".");
    boolean stragglerStarts = withStraggler && !old.isEmpty();
    if (stragglerStarts) {
      Files.move(old.getLast(), servers.directory(straggler));
      all.removeLast();
      servers.start(straggler);
    }
    startInAnyOrder(all);
    if (stragglerStarts) {
      servers.awaitPrimary(all);
      servers.kill(straggler);
      delete(servers.directory(straggler));
      servers.start(straggler);
    }
    cluster.awaitCaughtUp();
    cluster.startWriting();
  }

  private void startInAnyOrder(List<Integer> numbers) throws IOException, InterruptedException {
    List<Integer> shuffled = new ArrayList<>(numbers);
    Collections.shuffle(shuffled, order);
    for (int number : shuffled) {
      cluster.start(number);
      Thread.sleep(order.nextInt(BETWEEN_STARTS_MS_MAX));
    }
  }

  /// Returns the old data directories that `restore` has renamed.
  private List<Path> renamedDirectories(String prefix) throws IOException {
    try (Stream<Path> files = Files.list(servers.workDirectory().resolve("data"))) {
      return files
          .filter(file -> file.getFileName().toString().startsWith(prefix))
          .filter(file -> file.getFileName().toString().contains(".old-"))
          .sorted()
          .toList();
    }
  }

  static void delete(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
