package holdfast.simulation;

import holdfast.chat.model.ChatLimits;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.SettingsBuilder;
import holdfast.util.Check;
import java.util.random.RandomGenerator;

/// The parameters of one run, usually derived from its seed.
///
/// @param machinesMax the maximum number of servers, including those added later
/// @param window the maximum number of writes in flight per client
/// @param thinkUs the mean time between a client's actions
/// @param clientTimeoutUs how long a client waits for a response before it reconnects
/// @param requestTimeoutUs the `request.timeout` setting
/// @param tickUs the length of a tick
/// @param chaosUs how long faults are injected
/// @param faultEveryUs the mean time between faults
/// @param outage whether faults may take down a majority; otherwise such faults are skipped
/// @param logKeepBytes the `log.keep` setting
/// @param distanceUs the one-way delay between servers, in addition to that of `quality`
/// @param forced whether operators force servers to continue alone at random times
/// @param files whether the servers use the real store, on files
record Plan(
    int servers,
    int machinesMax,
    int clients,
    int window,
    long thinkUs,
    long clientTimeoutUs,
    long requestTimeoutUs,
    int readPercent,
    long tickUs,
    long chaosUs,
    long faultEveryUs,
    boolean outage,
    long logKeepBytes,
    long syncUsMax,
    long distanceUs,
    Network.Quality quality,
    ReplicaSettings settings,
    boolean forced,
    boolean files) {
  private static final int[] SERVERS = {1, 2, 3, 3, 3, 3, 4, 5, 5, 5, 5, 6, 7};
  private static final int[] SURVIVORS = {2, 3, 3, 3, 3, 3, 4, 5};
  private static final long ALL_BYTES = 1L << 30;
  private static final long[] LOG_KEEP_BYTES = {
    ALL_BYTES, ALL_BYTES, ALL_BYTES, 10_000, 5_000, 4_000, 3_000
  };

  /// While a member is demoted, clients write less than these values of `log.keep`.
  private static final long[] SURVIVORS_KEEP_BYTES = {ALL_BYTES, ALL_BYTES, 60_000, 30_000};

  private static final int NEWCOMERS_MAX = 10;
  private static final long[] TICKS_US = {25_000, 50_000};

  /// The worst-case time per pipelined write, with small batches and slow disks.
  private static final long WRITE_US_MAX = 60 * Scheduler.MS;

  /// A round trip between servers that are far apart, with an fsync.
  private static final long FAR_ROUND_TRIP_US = 100 * Scheduler.MS;

  private static final int FEW = 5;
  private static final int REQUESTS_KEPT = 20;
  private static final long REQUEST_AGE_MS = 3_000;
  private static final long ELECTION_US = 600_000;
  private static final long HEARTBEAT_US = 100_000;

  /// Returns whether servers are added and removed.
  boolean membersChange() {
    return machinesMax > servers;
  }

  /// Returns whether `log.keep` is large enough for the whole log.
  boolean keepsWholeLog() {
    return logKeepBytes == ALL_BYTES;
  }

  /// Returns whether survivor mode is enabled.
  boolean survivor() {
    return settings.survivorTicks() > 0;
  }

  /// Returns whether all servers run the previous version until they are restarted. This is always
  /// true on files, where the upgrade migrates a real database.
  ///
  /// This and the following choices are derived from other parameters. They consume no random
  /// number, so adding one does not change existing seeds.
  boolean upgrades() {
    return files || readPercent % 4 == 0;
  }

  /// Returns whether the servers are distant and have low bandwidth. Never true with many writes in
  /// flight, a low limit on uncommitted bytes, or a send window that needs more round trips for the
  /// writes in flight than a request may take, because clients would time out.
  boolean isFarApart() {
    long roundTrips = Math.ceilDiv(clients * window, settings.windowEntriesMax());
    return thinkUs / Scheduler.MS % 16 == 1
        && window <= FEW
        && roundTrips * FAR_ROUND_TRIP_US < requestTimeoutUs
        && settings.uncommittedBytesMax() >= 1_000_000;
  }

  /// Returns whether snapshot transfers stall until all faults are healed, as with a large
  /// database.
  boolean stallsSnapshots() {
    return readPercent % 3 == 0;
  }

  /// Returns whether clients withdraw messages, and say what they have seen.
  boolean withdraws() {
    return thinkUs / Scheduler.MS % 3 == 2;
  }

  /// Returns whether operators set a retention, and servers propose to delete messages. Requests
  /// are then remembered only for seconds, so that messages expire within the run.
  boolean expires() {
    return forgets() && (files || readPercent % 2 == 0);
  }

  /// Returns whether servers that crash may lose their database.
  boolean losesDatabases() {
    return chaosUs / Scheduler.MS % 3 == 0 && !files && !survivor() && !membersChange();
  }

  /// Returns whether a crash may corrupt the last record of the log.
  boolean corruptsLogs() {
    return chaosUs / Scheduler.MS % 3 == 1
        && servers >= 3
        && !files
        && !survivor()
        && !membersChange();
  }

  /// Returns whether machines are rolled back to older copies at the end of the run.
  boolean rollsBack() {
    return chaosUs / Scheduler.MS % 6 == 2
        && servers >= 2
        && !files
        && !survivor()
        && !membersChange();
  }

  /// Returns whether servers remember so few requests that one can be forgotten while an attempt is
  /// still queued in a paused server. Clients then send `since` with each request. As in a real
  /// server, the limit exceeds the number of requests in flight plus the lag of backups; otherwise
  /// every request would be forgotten before it is applied.
  boolean forgets() {
    return thinkUs % 3 == 0 && window <= FEW;
  }

  ChatLimits limits() {
    ChatLimits limits = ChatLimits.defaults();
    return forgets()
        ? new ChatLimits(
            expires() ? REQUEST_AGE_MS : limits.requestAgeMs(),
            REQUESTS_KEPT + (int) (thinkUs / Scheduler.MS % REQUESTS_KEPT) + 2 * clients * window,
            limits.roomMembersMax(),
            limits.roomsPerAccountMax())
        : limits;
  }

  /// Returns the time after which every primary has detected a failed server.
  ///
  /// @param timeoutTicks the effective minimum election timeout
  long noticeUs(int timeoutTicks) {
    return (2L * timeoutTicks + 2L * settings.heartbeatTicks()) * tickUs;
  }

  /// Returns a copy with different values of `servers` and `machinesMax`.
  Plan ofServers(int newServers, int newMachinesMax) {
    return new Plan(
        newServers,
        newMachinesMax,
        clients,
        window,
        thinkUs,
        clientTimeoutUs,
        requestTimeoutUs,
        readPercent,
        tickUs,
        chaosUs,
        faultEveryUs,
        outage,
        logKeepBytes,
        syncUsMax,
        distanceUs,
        quality,
        settings,
        forced,
        files);
  }

  /// Returns a plan without faults, for a test that injects its own.
  ///
  /// @param survivorTicks the `survivor.takeover` setting, or 0 to disable survivor mode
  static Plan faultless(int servers, int survivorTicks) {
    return faultlessBuilder(servers, survivorTicks).build();
  }

  /// Returns a plan without faults that remembers requests for a day, as real servers do.
  static Plan faultlessWithRealExpiry(int servers, int survivorTicks) {
    Plan plan = faultlessBuilder(servers, survivorTicks).readPercent(1).build();
    Check.that(!plan.expires(), "the plan expires requests within seconds");
    return plan;
  }

  private static Builder faultlessBuilder(int servers, int survivorTicks) {
    return builder(servers)
        .clients(2)
        .clientTimeoutUs(Scheduler.SECOND)
        .requestTimeoutUs(3 * Scheduler.SECOND)
        .tickUs(25 * Scheduler.MS)
        .settings(
            new SettingsBuilder(ReplicaSettings.defaults())
                .electionTicks(24, 48)
                .heartbeatTicks(4)
                .caughtUpTicks(24)
                .windowEntriesMax(100)
                .windowBytesMax(100_000)
                .batchEntriesMax(100)
                .batchBytesMax(20_000)
                .uncommittedBytesMax(1_000_000)
                .cacheBytesMax(1_000)
                .survivorTicks(survivorTicks)
                .build());
  }

  static Plan drawn(RandomGenerator random, boolean files) {
    long tickUs = TICKS_US[random.nextInt(TICKS_US.length)];
    int servers = SERVERS[random.nextInt(SERVERS.length)];
    int window = 1 + random.nextInt(random.nextInt(4) > 0 ? FEW : 40);
    long slackUs = window * WRITE_US_MAX;
    return builder(servers)
        .machinesMax(random.nextInt(3) > 0 ? servers : servers + NEWCOMERS_MAX)
        .clients(1 + random.nextInt(4))
        .window(window)
        .thinkUs(upTo(random, 5, 300) * Scheduler.MS)
        .clientTimeoutUs(upTo(random, 400, 1_500) * Scheduler.MS + slackUs)
        .requestTimeoutUs(upTo(random, 300, 5_000) * Scheduler.MS + slackUs)
        .readPercent(10 + random.nextInt(60))
        .tickUs(tickUs)
        .chaosUs(upTo(random, 0, 10_000) * Scheduler.MS)
        .faultEveryUs(upTo(random, 60, 1_500) * Scheduler.MS)
        .outage(random.nextInt(4) > 0)
        .logKeepBytes(LOG_KEEP_BYTES[random.nextInt(LOG_KEEP_BYTES.length)])
        .syncUsMax(upTo(random, 1, 20) * Scheduler.MS)
        .quality(Network.Quality.drawn(random))
        .settings(settings(random, tickUs, window))
        .files(files)
        .build();
  }

  /// Returns a random plan with survivor mode enabled.
  static Plan drawnForSurvivors(RandomGenerator random, boolean files) {
    long tickUs = TICKS_US[random.nextInt(TICKS_US.length)];
    int servers = SURVIVORS[random.nextInt(SURVIVORS.length)];
    ReplicaSettings settings = settings(random, tickUs, 1);
    int takeover = settings.electionTicksMax();
    boolean forced = random.nextInt(5) == 0;
    return builder(servers)
        .clients(2 + random.nextInt(3))
        .window(1 + random.nextInt(4))
        .thinkUs(upTo(random, 20, 600) * Scheduler.MS)
        .clientTimeoutUs(upTo(random, 400, 1_500) * Scheduler.MS)
        .requestTimeoutUs(upTo(random, 200, 5_000) * Scheduler.MS)
        .readPercent(random.nextInt(20))
        .tickUs(tickUs)
        .chaosUs(upTo(random, 3_000, 60_000) * Scheduler.MS)
        .faultEveryUs(upTo(random, 100, 3_000) * Scheduler.MS)
        // A forced timeline loses entries that the other servers have already compacted.
        .logKeepBytes(
            forced ? ALL_BYTES : SURVIVORS_KEEP_BYTES[random.nextInt(SURVIVORS_KEEP_BYTES.length)])
        .syncUsMax(upTo(random, 1, 20) * Scheduler.MS)
        .quality(Network.Quality.drawn(random))
        .settings(
            new SettingsBuilder(settings)
                .survivorTicks(takeover + 1 + random.nextInt(2 * takeover))
                .build())
        .forced(forced)
        .files(files)
        .build();
  }

  /// Returns random replica settings. Tight limits are used only if the clients' `window` is small.
  private static ReplicaSettings settings(RandomGenerator random, long tickUs, int window) {
    int electionTicks = (int) (ELECTION_US / tickUs);
    int batchEntries = 1 + random.nextInt(random.nextBoolean() ? 3 : 30);
    boolean tight = random.nextInt(3) == 0 && window <= FEW;
    return new SettingsBuilder(ReplicaSettings.defaults())
        .electionTicks(electionTicks, 2 * electionTicks)
        .heartbeatTicks((int) (HEARTBEAT_US / tickUs))
        .caughtUpTicks(electionTicks)
        .windowEntriesMax(batchEntries * (1 + random.nextInt(4)))
        .windowBytesMax(tight ? 200 + random.nextInt(400) : 100_000)
        .batchEntriesMax(batchEntries)
        .batchBytesMax(tight ? 50 + random.nextInt(200) : 20_000)
        .uncommittedBytesMax(tight ? 300 + random.nextInt(500) : 1_000_000)
        .cacheBytesMax(random.nextInt(3) == 0 ? random.nextInt(300) : 1_000_000)
        .build();
  }

  /// Returns a random value between `least` and `most`, biased towards small values.
  private static long upTo(RandomGenerator random, long least, long most) {
    return least + (long) ((most - least) * random.nextDouble() * random.nextDouble());
  }

  /// Returns a builder whose defaults are one slow client, a perfect network and no faults.
  static Builder builder(int servers) {
    return new Builder(servers);
  }

  /// Builds a [Plan]. Each method sets the component with the same name.
  static final class Builder {
    private final int servers;
    private int machinesMax;
    private int clients = 1;
    private int window = 1;
    private long thinkUs = 300 * Scheduler.MS;
    private long clientTimeoutUs = 10 * Scheduler.SECOND;
    private long requestTimeoutUs = 10 * Scheduler.SECOND;
    private int readPercent;
    private long tickUs = 10 * Scheduler.MS;
    private long chaosUs;
    private long faultEveryUs;
    private boolean outage = true;
    private long logKeepBytes = ALL_BYTES;
    private long syncUsMax = Scheduler.MS;
    private long distanceUs;
    private Network.Quality quality = Network.Quality.PERFECT;
    private ReplicaSettings settings = ReplicaSettings.defaults();
    private boolean forced;
    private boolean files;

    private Builder(int servers) {
      this.servers = servers;
      this.machinesMax = servers;
    }

    Builder machinesMax(int value) {
      machinesMax = value;
      return this;
    }

    Builder clients(int value) {
      clients = value;
      return this;
    }

    Builder window(int value) {
      window = value;
      return this;
    }

    Builder thinkUs(long value) {
      thinkUs = value;
      return this;
    }

    Builder clientTimeoutUs(long value) {
      clientTimeoutUs = value;
      return this;
    }

    Builder requestTimeoutUs(long value) {
      requestTimeoutUs = value;
      return this;
    }

    Builder readPercent(int value) {
      readPercent = value;
      return this;
    }

    Builder tickUs(long value) {
      tickUs = value;
      return this;
    }

    Builder chaosUs(long value) {
      chaosUs = value;
      return this;
    }

    Builder faultEveryUs(long value) {
      faultEveryUs = value;
      return this;
    }

    Builder outage(boolean value) {
      outage = value;
      return this;
    }

    Builder logKeepBytes(long value) {
      logKeepBytes = value;
      return this;
    }

    Builder syncUsMax(long value) {
      syncUsMax = value;
      return this;
    }

    Builder distanceUs(long value) {
      distanceUs = value;
      return this;
    }

    Builder quality(Network.Quality value) {
      quality = value;
      return this;
    }

    Builder settings(ReplicaSettings value) {
      settings = value;
      return this;
    }

    Builder forced(boolean value) {
      forced = value;
      return this;
    }

    Builder files(boolean value) {
      files = value;
      return this;
    }

    Plan build() {
      return new Plan(
          servers,
          machinesMax,
          clients,
          window,
          thinkUs,
          clientTimeoutUs,
          requestTimeoutUs,
          readPercent,
          tickUs,
          chaosUs,
          faultEveryUs,
          outage,
          logKeepBytes,
          syncUsMax,
          distanceUs,
          quality,
          settings,
          forced,
          files);
    }
  }
}
