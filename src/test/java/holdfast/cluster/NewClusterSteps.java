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
final class NewClusterSteps {
  private static final String BACKUP = "torture.backup";

  /// Maximum delay between the starts of two servers.
  private static final int BETWEEN_STARTS_MS_MAX = 1_500;

  private final TortureCluster cluster;
  private final ServerProcesses servers;
  private final Interruption interruption;
  private final boolean inOrder;

  /// Determines the order in which servers start.
  private final Random order;

  NewClusterSteps(TortureCluster cluster, Interruption interruption, boolean inOrder, int seed) {
    this.cluster = cluster;
    this.servers = cluster.servers;
    this.interruption = interruption;
    this.inOrder = inOrder;
    this.order = new Random(seed);
  }

  /// Backs up the running cluster. An interrupted backup must leave either no file or a complete
  /// one.
  void backUp() throws IOException, InterruptedException {
    Path file = servers.folder().resolve(BACKUP);
    Files.deleteIfExists(file);
    if (interruption.happens()) {
      interruption.interrupt(cluster, 0, "backup", BACKUP);
      if (Files.exists(file)) {
        tryBackup();
        Files.delete(file);
      }
      cluster.awaitMembers();
    }
    Commands.ok(servers, "backup", BACKUP);
  }

  /// Verifies the backup file with the `check` command.
  void tryBackup() throws IOException, InterruptedException {
    Commands.ok(servers, "check", BACKUP);
  }

  /// Restores a backup.
  ///
  /// @param withStraggler whether to start one server of the old cluster as well
  void restore(boolean straggles) throws IOException, InterruptedException {
    cluster.endWriting();
    cluster.awaitLevel();
    backUp();
    cluster.awaitLevel();
    replace(straggles, "restore", BACKUP, "--yes");
  }

  /// Restores the cluster from the data directory of one server.
  void recover(int survivor) throws IOException, InterruptedException {
    cluster.endWriting();
    cluster.awaitLevel();
    replace(false, "restore", servers.directory(survivor).toString(), "--yes");
  }

  private void replace(boolean straggles, String... command)
      throws IOException, InterruptedException {
    cluster.end(cluster.members(), inOrder);
    servers.configureAll();
    if (interruption.happens()) {
      int before = putAside("server-").size();
      interruption.interrupt(cluster, 0, command);
      boolean isNew =
          Files.exists(servers.folder().resolve("data").resolve("restore-ready"))
              || putAside("server-").size() > before;
      // A restore from a directory cannot be retried once it has replaced that directory.
      boolean repeatable = !isNew || command[1].equals(BACKUP);
      if (!inOrder || !repeatable) {
        startWhatIsThere(isNew);
        return;
      }
    }
    Commands.ok(servers, command);
    beginFromSome(straggles);
  }

  /// Starts all servers after an interrupted restore. Either all have the old data, or all have the
  /// new data.
  private void startWhatIsThere(boolean isNew) throws IOException, InterruptedException {
    if (isNew) {
      cluster.begunAnew();
    }
    startInAnyOrder(cluster.members());
    cluster.awaitLevel();
    cluster.beginWriting();
  }

  private void beginFromSome(boolean straggles) throws IOException, InterruptedException {
    cluster.begunAnew();
    List<Integer> all = new ArrayList<>(cluster.members());
    Collections.shuffle(all, order);
    int straggler = all.getLast();
    int full = 1 + order.nextInt(all.size() - 1);
    for (int number : all.subList(full, all.size())) {
      delete(servers.directory(number));
    }
    List<Path> old = putAside("server-" + straggler + ".");
    boolean comesBack = straggles && !old.isEmpty();
    if (comesBack) {
      Files.move(old.getLast(), servers.directory(straggler));
      all.removeLast();
      servers.start(straggler);
    }
    startInAnyOrder(all);
    if (comesBack) {
      servers.awaitPrimary(all);
      servers.kill(straggler);
      delete(servers.directory(straggler));
      servers.start(straggler);
    }
    cluster.awaitLevel();
    cluster.beginWriting();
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
  private List<Path> putAside(String prefix) throws IOException {
    try (Stream<Path> files = Files.list(servers.folder().resolve("data"))) {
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
