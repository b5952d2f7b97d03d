package holdfast.simulation;

import holdfast.chat.model.ChatLimits;
import holdfast.replication.ReplicaSettings;
import java.util.random.RandomGenerator;

/// What a seed chose for its run.
///
/// @param machinesMax how many servers there may be in all, with those that come later
/// @param window how many writes a client has under way at most
/// @param requestTimeoutUs as `request.timeout`
/// @param tickUs microseconds between ticks
/// @param chaosUs how long faults are made
/// @param faultEveryUs mean time between faults
/// @param distanceUs how long messages take from one server to another, besides `quality`
/// @param outage whether faults may take a majority down; if not, they are turned away
/// @param logKeepBytes as `log.keep`
/// @param forced whether operators make servers go on alone at any time
/// @param files whether disks are the server's own store in files
record Plan(
    int servers,
    int machinesMax,
    int clients,
    int window,
    long thinkUs,
    long patienceUs,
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

  /// While a member has no vote no more is written than `log.keep`.
  private static final long[] SURVIVORS_KEEP_BYTES = {ALL_BYTES, ALL_BYTES, 60_000, 30_000};

  private static final int NEWCOMERS_MAX = 10;
  private static final long[] TICKS_US = {25_000, 50_000};

  /// What one write of many takes where batches are small and disks slow.
  private static final long WRITE_US_MAX = 60 * Agenda.MS;

  private static final int FEW = 5;
  private static final int REQUESTS_KEPT = 20;
  private static final long ELECTION_US = 600_000;
  private static final long HEARTBEAT_US = 100_000;

  /// Whether servers come and go.
  boolean membersChange() {
    return machinesMax > servers;
  }

  /// Whether there is always room for the log.
  boolean keepsWholeLog() {
    return logKeepBytes == ALL_BYTES;
  }

  /// Whether the last survivor may go on alone.
  boolean survivor() {
    return settings.survivorTicks() > 0;
  }

  /// Whether all servers begin with the older version, until they are restarted. Always on files,
  /// where the upgrade migrates a real database. Draws no random number.
  boolean upgrades() {
    return files || readPercent % 4 == 0;
  }

  /// Whether the servers are in different places, behind narrow lines. Not with many writes at
  /// once, or logs that take only a few: then clients give up before their turn comes. Takes no
  /// chance either.
  boolean isFarApart() {
    return thinkUs / Agenda.MS % 16 == 1
        && window <= FEW
        && settings.uncommittedBytesMax() >= 1_000_000;
  }

  /// Whether members that need a snapshot do not get it before all is healed, as with a large
  /// database. Takes no chance either.
  boolean longCopies() {
    return readPercent % 3 == 0;
  }

  /// Whether servers that crash may lose their database.
  boolean losesDatabases() {
    return chaosUs / Agenda.MS % 3 == 0 && !files && !survivor() && !membersChange();
  }

  /// Whether servers that crash may find the last record of their log damaged.
  boolean damagesLogs() {
    return chaosUs / Agenda.MS % 3 == 1
        && servers >= 3
        && !files
        && !survivor()
        && !membersChange();
  }

  /// Whether servers remember so few requests that one is forgotten while an attempt of it waits in
  /// a paused server. Then clients say what they knew before the first attempt. Always more than
  /// clients have under way and backups lag, as in a real server: else each is forgotten before its
  /// turn comes. Takes no chance, as before.
  boolean forgets() {
    return thinkUs % 3 == 0 && window <= FEW;
  }

  ChatLimits limits() {
    ChatLimits limits = ChatLimits.defaults();
    return forgets()
        ? new ChatLimits(
            limits.requestAgeMs(),
            REQUESTS_KEPT + (int) (thinkUs / Agenda.MS % REQUESTS_KEPT) + 2 * clients * window,
            limits.roomMembersMax(),
            limits.roomsPerAccountMax())
        : limits;
  }

  /// After so long every primary knows that a server is gone.
  ///
  /// @param timeoutTicks the shortest election time-out in force
  long noticeUs(int timeoutTicks) {
    return (2L * timeoutTicks + 2L * settings.heartbeatTicks()) * tickUs;
  }

  /// This plan with other numbers of servers, and machines in all.
  Plan ofServers(int newServers, int newMachinesMax) {
    return new Plan(
        newServers,
        newMachinesMax,
        clients,
        window,
        thinkUs,
        patienceUs,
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

  /// A plan without faults, for a test that makes its own.
  ///
  /// @param survivorTicks as `survivor.takeover`; 0: off
  static Plan calm(int servers, int survivorTicks) {
    return new Plan(
        servers,
        servers,
        2,
        1,
        300 * Agenda.MS,
        1_000 * Agenda.MS,
        3_000 * Agenda.MS,
        0,
        25 * Agenda.MS,
        0,
        0,
        true,
        ALL_BYTES,
        Agenda.MS,
        0,
        Network.Quality.PERFECT,
        ReplicaSettings.builder()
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
            .build(),
        false,
        false);
  }

  static Plan drawn(RandomGenerator random, boolean files) {
    long tickUs = TICKS_US[random.nextInt(TICKS_US.length)];
    int servers = SERVERS[random.nextInt(SERVERS.length)];
    int window = 1 + random.nextInt(random.nextInt(4) > 0 ? FEW : 40);
    long slackUs = window * WRITE_US_MAX;
    return new Plan(
        servers,
        random.nextInt(3) > 0 ? servers : servers + NEWCOMERS_MAX,
        1 + random.nextInt(4),
        window,
        upTo(random, 5, 300) * Agenda.MS,
        upTo(random, 400, 1_500) * Agenda.MS + slackUs,
        upTo(random, 300, 5_000) * Agenda.MS + slackUs,
        10 + random.nextInt(60),
        tickUs,
        upTo(random, 0, 10_000) * Agenda.MS,
        upTo(random, 60, 1_500) * Agenda.MS,
        random.nextInt(4) > 0,
        LOG_KEEP_BYTES[random.nextInt(LOG_KEEP_BYTES.length)],
        upTo(random, 1, 20) * Agenda.MS,
        0,
        Network.Quality.drawn(random),
        settings(random, tickUs, window),
        false,
        files);
  }

  /// A plan in which the last survivor may go on alone.
  static Plan drawnForSurvivors(RandomGenerator random, boolean files) {
    long tickUs = TICKS_US[random.nextInt(TICKS_US.length)];
    int servers = SURVIVORS[random.nextInt(SURVIVORS.length)];
    ReplicaSettings settings = settings(random, tickUs, 1);
    int takeover = settings.electionTicksMax();
    boolean forced = random.nextInt(5) == 0;
    return new Plan(
        servers,
        servers,
        2 + random.nextInt(3),
        1 + random.nextInt(4),
        upTo(random, 20, 600) * Agenda.MS,
        upTo(random, 400, 1_500) * Agenda.MS,
        upTo(random, 200, 5_000) * Agenda.MS,
        random.nextInt(20),
        tickUs,
        upTo(random, 3_000, 60_000) * Agenda.MS,
        upTo(random, 100, 3_000) * Agenda.MS,
        true,
        // An operator's word loses what the others have let go of.
        forced ? ALL_BYTES : SURVIVORS_KEEP_BYTES[random.nextInt(SURVIVORS_KEEP_BYTES.length)],
        upTo(random, 1, 20) * Agenda.MS,
        0,
        Network.Quality.drawn(random),
        settings.toBuilder().survivorTicks(takeover + 1 + random.nextInt(2 * takeover)).build(),
        forced,
        files);
  }

  /// @param window many writes at once need a log that takes more than a few
  private static ReplicaSettings settings(RandomGenerator random, long tickUs, int window) {
    int electionTicks = (int) (ELECTION_US / tickUs);
    int batchEntries = 1 + random.nextInt(random.nextBoolean() ? 3 : 30);
    boolean tight = random.nextInt(3) == 0 && window <= FEW;
    return ReplicaSettings.builder()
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

  /// Between `least` and `most`, small values as likely as large ones.
  private static long upTo(RandomGenerator random, long least, long most) {
    return least + (long) ((most - least) * random.nextDouble() * random.nextDouble());
  }
}
