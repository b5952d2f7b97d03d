package holdfast.cluster;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// One step of `Torture`: a fault or an operator action.
///
/// @param subject the affected server
/// @param amount the duration in ms or the size of the fault, depending on the kind
/// @param graceful whether servers are stopped with SIGTERM instead of SIGKILL
/// @param interruption how the CLI commands of this step are interrupted
public record TortureStep(
    Kind kind, int subject, int amount, boolean graceful, Interruption interruption) {
  private static final int DURATION_MS_MIN = 500;
  private static final int DURATION_MS_MAX = 6_000;

  /// The number of messages to wait for after a step, so that it can take effect.
  private static final int MESSAGES = 20;

  private static final int DAYS_MAX = 10;

  /// A throttled link carries about 200 KB/s to 1 MB/s.
  private static final long BYTES_PER_SECOND_MIN = 100_000;

  private static final int BYTES_PER_MS = 150;

  /// The kinds of steps. Steps that last days advance only the wall clocks, as suspending a machine
  /// does. They do not cover the deletion of log entries after three days of uptime, since faster
  /// monotonic clocks would shorten all timeouts too. `LogCompactionTest` covers that.
  public enum Kind {
    AWAY_FOR_LONG,
    PAUSED,
    CUT_OFF,
    HAND_OVER,
    JOIN,
    REMOVE,
    REPLACE,
    MOVE,
    BACKUP,
    RESTORE,
    RESTORE_WITH_A_STRAGGLER,
    RECOVER,
    SLOW_COPY,
    AWAY_FOR_DAYS,
    ALL_SUSPENDED_FOR_DAYS,
    SLOW_DISK,
    HANGING_DISK,
    FULL_DISK,
    WRONG_CLOCK,
    LAST_SURVIVOR
  }

  /// Draws a random step. The result depends only on the seed, not on how the servers behave.
  public static TortureStep draw(TortureCluster cluster, List<Kind> among) {
    while (true) {
      Kind kind = among.get(cluster.random.nextInt(among.size()));
      int subject = cluster.draw(cluster.members());
      int amount = cluster.random.nextInt(DURATION_MS_MIN, DURATION_MS_MAX);
      TortureStep drawn =
          new TortureStep(
              kind,
              subject,
              amount,
              cluster.random.nextBoolean(),
              Interruption.draw(cluster.random));
      if (drawn.isPossible(cluster)) {
        return drawn;
      }
    }
  }

  private boolean isPossible(TortureCluster cluster) {
    return switch (kind) {
      case CUT_OFF, SLOW_COPY -> subject <= TortureCluster.INITIAL_MEMBERS;
      case JOIN -> cluster.members().size() < TortureCluster.MEMBERS_MAX;
      case REMOVE ->
          cluster.members().size() > TortureCluster.INITIAL_MEMBERS && cluster.mayRemove(subject);
      case REPLACE -> cluster.mayRemove(subject);
      case SLOW_DISK, HANGING_DISK, FULL_DISK, WRONG_CLOCK, AWAY_FOR_DAYS, ALL_SUSPENDED_FOR_DAYS ->
          cluster.faults.isPresent();
      case LAST_SURVIVOR ->
          cluster.takeoverEnabled && cluster.members().size() == TortureCluster.INITIAL_MEMBERS;
      case AWAY_FOR_LONG,
          PAUSED,
          HAND_OVER,
          MOVE,
          BACKUP,
          RESTORE,
          RESTORE_WITH_A_STRAGGLER,
          RECOVER ->
          true;
    };
  }

  public void run(TortureCluster cluster) throws IOException, InterruptedException {
    ServerProcesses servers = cluster.servers;
    switch (kind) {
      case AWAY_FOR_LONG -> {
        cluster.stop(subject, graceful);
        cluster.flood();
        cluster.start(subject);
      }
      case PAUSED -> {
        servers.signal(subject, "STOP");
        Thread.sleep(amount);
        servers.signal(subject, "CONT");
      }
      case CUT_OFF -> {
        servers.isolate(subject);
        Thread.sleep(amount);
        servers.heal();
      }
      case AWAY_FOR_DAYS -> {
        cluster.stop(subject, graceful);
        cluster.faults.orElseThrow().advanceClocks(days());
        cluster.flood();
        cluster.start(subject);
      }
      case ALL_SUSPENDED_FOR_DAYS -> suspend(cluster);
      case SLOW_COPY -> copySlowly(cluster);
      case HAND_OVER -> interruption.run(cluster, subject, "transfer", Integer.toString(subject));
      case JOIN -> add(cluster);
      case REMOVE -> {
        cluster.markRemoved(subject);
        interruption.run(cluster, subject, "remove", Integer.toString(subject));
        int status = servers.awaitExit(subject);
        if (status != 4) {
          throw new AssertionError("a removed server exited with status " + status);
        }
      }
      case REPLACE -> replace(cluster);
      case MOVE -> {
        cluster.stop(subject, graceful);
        servers.move(subject);
        interruption.run(
            cluster, subject, "move", Integer.toString(subject), address(servers, subject));
        cluster.join(subject, seed(cluster));
      }
      case BACKUP -> {
        restoreSteps(cluster).backUp();
        restoreSteps(cluster).checkBackup();
      }
      case RESTORE -> restoreSteps(cluster).restore(false);
      case RESTORE_WITH_A_STRAGGLER -> restoreSteps(cluster).restore(true);
      case RECOVER -> restoreSteps(cluster).recover(subject);
      case SLOW_DISK -> injectTemporarily(cluster, "sync " + amount / 20);
      case HANGING_DISK -> injectTemporarily(cluster, "hang 1");
      case FULL_DISK -> injectTemporarily(cluster, "full 1");
      case WRONG_CLOCK -> injectTemporarily(cluster, "clock " + (amount / 50 - 60));
      case LAST_SURVIVOR -> leaveAlone(cluster);
    }
    cluster.awaitMore(MESSAGES);
    cluster.awaitMembers();
  }

  private RestoreSteps restoreSteps(TortureCluster cluster) {
    return new RestoreSteps(cluster, interruption, graceful, amount);
  }

  /// Returns a member other than the subject, through which the subject can join.
  private int seed(TortureCluster cluster) {
    return cluster.members().stream().filter(n -> n != subject).findFirst().orElseThrow();
  }

  private static String address(ServerProcesses servers, int number) {
    return "127.0.0.1:%d:%d".formatted(servers.clientPort(number), servers.peerPort(number));
  }

  private void injectTemporarily(TortureCluster cluster, String faults)
      throws IOException, InterruptedException {
    FaultShim shim = cluster.faults.orElseThrow();
    shim.set(subject, faults);
    Thread.sleep(amount);
    shim.set(subject, "");
  }

  /// Adds a server, which may be killed while it copies the database.
  private void add(TortureCluster cluster) throws IOException, InterruptedException {
    int number = cluster.newNumber();
    interruption.run(
        cluster, subject, "add", Integer.toString(number), address(cluster.servers, number));
    cluster.startNew(number, interruption);
  }

  private void replace(TortureCluster cluster) throws IOException, InterruptedException {
    ServerProcesses servers = cluster.servers;
    int number = cluster.newNumber();
    cluster.stop(subject, false);
    RestoreSteps.delete(servers.directory(subject));
    cluster.markRemoved(subject);
    interruption.run(
        cluster,
        subject,
        "replace",
        Integer.toString(subject),
        "--by",
        Integer.toString(number),
        address(servers, number));
    cluster.startNew(number, interruption);
  }

  /// Suspends all machines for days, like laptops.
  private void suspend(TortureCluster cluster) throws IOException, InterruptedException {
    List<Integer> all = cluster.members();
    for (int number : all) {
      cluster.servers.signal(number, "STOP");
    }
    cluster.faults.orElseThrow().advanceClocks(days());
    for (int number : all) {
      cluster.servers.signal(number, "CONT");
      Thread.sleep(amount / all.size());
    }
  }

  private Duration days() {
    return Duration.ofDays(1 + amount * DAYS_MAX / DURATION_MS_MAX);
  }

  /// Makes the subject fetch a snapshot over a slow link, and kills the primary during the
  /// transfer.
  private void copySlowly(TortureCluster cluster) throws IOException, InterruptedException {
    ServerProcesses servers = cluster.servers;
    cluster.stop(subject, graceful);
    cluster.flood();
    servers.throttle(subject, BYTES_PER_SECOND_MIN + (long) amount * BYTES_PER_MS);
    cluster.start(subject);
    Thread.sleep(amount);
    List<Integer> others = cluster.members().stream().filter(n -> n != subject).toList();
    int primary = servers.awaitPrimary(others);
    if (others.contains(primary)) {
      cluster.stop(primary, false);
      cluster.start(primary);
    }
    cluster.awaitMore(MESSAGES);
    Thread.sleep(amount);
    servers.heal();
  }

  /// Kills the other servers one after the other, and restarts them in the same order.
  private void leaveAlone(TortureCluster cluster) throws IOException, InterruptedException {
    List<Integer> others = cluster.members().stream().filter(n -> n != subject).toList();
    cluster.awaitMembers();
    cluster.stop(others.getFirst(), graceful);
    List<Integer> two =
        cluster.members().stream().filter(n -> !n.equals(others.getFirst())).toList();
    cluster.servers.awaitVoters(two, two);
    cluster.awaitOneFailureTolerated(subject);
    cluster.stop(others.getLast(), graceful);
    cluster.awaitMore(MESSAGES);
    for (int number : others) {
      cluster.start(number);
    }
  }

  @Override
  public String toString() {
    return "%s, server %d, %d ms%s%s"
        .formatted(
            kind.name().toLowerCase(java.util.Locale.ROOT).replace('_', ' '),
            subject,
            amount,
            graceful ? ", graceful" : "",
            hasCommand() ? interruption : "");
  }

  /// Returns whether the step runs a CLI command, which can be interrupted.
  private boolean hasCommand() {
    return switch (kind) {
      case HAND_OVER,
          JOIN,
          REMOVE,
          REPLACE,
          MOVE,
          BACKUP,
          RESTORE,
          RESTORE_WITH_A_STRAGGLER,
          RECOVER ->
          true;
      case AWAY_FOR_LONG,
          PAUSED,
          CUT_OFF,
          SLOW_COPY,
          AWAY_FOR_DAYS,
          ALL_SUSPENDED_FOR_DAYS,
          SLOW_DISK,
          HANGING_DISK,
          FULL_DISK,
          WRONG_CLOCK,
          LAST_SURVIVOR ->
          false;
    };
  }
}
