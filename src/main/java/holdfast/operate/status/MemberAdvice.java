package holdfast.operate.status;

import holdfast.api.ConditionCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Timeline;
import holdfast.replication.member.MemberRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Says what a removal costs, and which commands lead back to a healthy cluster. It predicts the
/// decisions of `MemberRules` from STATUS. [ClusterAdvice] decides whether enough is known to
/// advise.
///
/// @param view the status of a cluster that has a primary
/// @param survivor whether `survivor.takeover` is on
public record MemberAdvice(OkPayload.Status view, boolean survivor) {
  /// The smallest cluster whose quorum survives a failure.
  private static final int TOLERANT_MEMBERS_MIN = 3;

  public MemberAdvice(ServerConfig config, OkPayload.Status view) {
    this(view, config.survivorTakeover().isPresent() || view.solo());
  }

  /// Formats a number of tolerated failures.
  static String mayFail(int failures) {
    return (failures == 0 ? "no server" : failures + " more server" + (failures == 1 ? "" : "s"))
        + " may fail";
  }

  /// Returns a warning if removing `leaving` lowers fault tolerance, or leaves one copy. A voter
  /// that lags counts as healthy before the removal, because it may be in sync a moment later.
  public Optional<String> removalWarning(ServerStatus leaving) {
    List<ServerStatus> rest = rows(row -> row.voter() && !row.equals(leaving));
    String loss;
    if (rest.size() == 1) {
      loss =
          "only one copy of new writes is kept, on %s: no server may fail".formatted(names(rest));
    } else if (spare(rest, ServerStatus::up) < spare(rows(ServerStatus::voter), ServerStatus::up)) {
      loss =
          "the cluster tolerates fewer failures: "
              + (survivor && rest.size() == 2
                  ? "after the next one, a server continues alone"
                  : mayFail(spare(rest, ServerStatus::isInSync)));
    } else {
      return Optional.empty();
    }
    String safeOrder =
        "\nIt is still running. Unless it has a successor already, the safe order is to run `add %s` (M is an unused number), start the new server, wait until `status` shows it as BACKUP and reports no missing files, and then run `remove %s`."
            .formatted(newServer(), leaving.serverId());
    return Optional.of(
        "without server %s, %s.%s"
            .formatted(leaving.serverId(), loss, leaving.up() && leaving.voter() ? safeOrder : ""));
  }

  /// Returns false while the number of tolerated failures is about to rise, as it is just after a
  /// membership change or before a promotion.
  public boolean isToleranceFinal() {
    return view.failuresTolerated() >= expectedTolerance()
        && rows(row -> !row.up() && row.why().isEmpty() && row.voter()).isEmpty()
        && (!blockingVoters().isEmpty() || rows(row -> row.up() && !row.voter()).isEmpty());
  }

  private int expectedTolerance() {
    List<ServerStatus> voters = rows(ServerStatus::voter);
    return survivor && voters.size() == 2 ? 1 : spare(voters, ServerStatus::up);
  }

  /// Advises adding a server if the cluster is too small.
  public Optional<String> growth() {
    return Optional.of(
            "A fault-tolerant cluster needs three servers: `add %s` adds another (M is an unused number)."
                .formatted(newServer()))
        .filter(_ -> view.servers().size() < TOLERANT_MEMBERS_MIN);
  }

  /// Says why learners get no vote, and what to do about members that will not return.
  ///
  /// @param isDown tests whether a member shows no sign of running
  List<String> steps(Predicate<ServerStatus> isDown) {
    List<String> lines = new ArrayList<>();
    List<ServerStatus> learners = rows(row -> !row.voter());
    if (!learners.isEmpty() && !blockingVoters().isEmpty()) {
      lines.add(
          "%s cannot get a vote yet, because too few voters are in sync to enlarge the quorum safely: the cluster is waiting for %s"
              .formatted(names(learners), names(blockingVoters())));
    }
    List<ServerStatus> absent = rows(row -> row.voter() && !row.up());
    if (survivor && absent.size() > 1) {
      absent.forEach(down -> onlyCopy(down).ifPresent(lines::add));
      lines.add(
          "if %s are gone for good, %s".formatted(names(absent), MemberRules.SURVIVOR_REMEDY));
      return lines;
    }
    for (ServerStatus down : rows(isDown)) {
      if (!down.voter() && down.version().isEmpty() && onlyCopy(down).isEmpty()) {
        lines.add(
            "if server %s has never run, `add %s %s` shows again how to start it, and `move` corrects its address"
                .formatted(down.serverId(), down.serverId(), MemberReader.text(down.member())));
      }
      if (isRestored() && down.voter() && down.version().isEmpty()) {
        lines.add(
            "if server %s has not run since the restore, run the join line that was printed for its machine"
                .formatted(down.serverId()));
      }
      lines.add(ifGone(down, learners));
    }
    return lines;
  }

  /// Returns whether a restore has created the current timeline.
  private boolean isRestored() {
    Timeline timeline = Timeline.of(view.term());
    return timeline.number() > 0 && timeline.creator() == 0;
  }

  /// Advises a successor for each server that cannot apply an entry although another has.
  List<String> unreadableLogs() {
    long applied = view.servers().stream().mapToLong(ServerStatus::appliedIndex).max().orElse(0);
    return rows(row ->
            view.has(ConditionCode.LOG_UNREADABLE, row.member().id())
                && row.appliedIndex() < applied)
        .stream()
        .map(row ->
            "other servers have applied the entry that server %s cannot read: run `add %s` (M is an unused number), start the new server, and then run `remove %1$s`"
                .formatted(row.serverId(), newServer()))
        .toList();
  }

  private String ifGone(ServerStatus down, List<ServerStatus> learners) {
    String id = down.serverId();
    if (view.has(ConditionCode.WRITES_LOST, down.member().id())) {
      return "keep the data directory of server %s until you have decided whether to restore from it"
          .formatted(id);
    }
    Optional<String> onlyCopy = onlyCopy(down);
    if (onlyCopy.isPresent()) {
      return onlyCopy.get()
          + ": bring it back with its disk. If that is impossible, see \"A disk is lost\" in REFERENCE.md";
    }
    boolean blocks = !learners.isEmpty() && blockingVoters().contains(down);
    // An odd number of members needs no successor: one more would add no fault tolerance.
    int remaining = view.servers().size() - 1;
    String command =
        remaining >= TOLERANT_MEMBERS_MIN && (blocks || remaining % 2 == 1)
            ? "`remove %s`".formatted(id)
            : "`replace %s --by %s` (M is an unused number)".formatted(id, newServer());
    return "if server %s or its disk is gone for good, run %s%s"
        .formatted(
            id, command, blocks ? "; then %s can get a vote".formatted(names(learners)) : "");
  }

  /// Says which data may exist only on the disk of `down`. In survivor mode, a member that has not
  /// responded in this term may have written on another timeline. After a take-over, any member may
  /// also have rescued writes.
  public Optional<String> onlyCopy(ServerStatus down) {
    String start = "server %s may have the only ".formatted(down.serverId());
    if (view.has(ConditionCode.WRITES_LOST, down.member().id())) {
      return Optional.of(start + "copy of acknowledged writes");
    }
    if (survivor && (Timeline.of(view.term()).creator() != 0 || down.term() != view.term())) {
      return Optional.of(start + "copy of some writes, if any server has continued alone");
    }
    if (view.has(ConditionCode.NO_INTACT_DATABASE)
        || view.has(ConditionCode.NO_DATABASE_MAJORITY)) {
      return Optional.of(start + "intact database");
    }
    return rows(ServerStatus::up).stream()
            .allMatch(row -> view.has(ConditionCode.FILES_MISSING, row.member().id()))
        ? Optional.of(start + "copy of the missing files")
        : Optional.empty();
  }

  /// Returns the voters whose absence prevents promotions (DESIGN, rules 23 and 27).
  private List<ServerStatus> blockingVoters() {
    int voters = rows(ServerStatus::voter).size();
    List<ServerStatus> absent = rows(row -> row.voter() && !row.isInSync());
    return survivor || voters - absent.size() < quorum(voters + 1) ? absent : List.of();
  }

  private static int spare(List<ServerStatus> voters, Predicate<ServerStatus> isHealthy) {
    return Math.max(0, (int) voters.stream().filter(isHealthy).count() - quorum(voters.size()));
  }

  private static int quorum(int voters) {
    return voters / 2 + 1;
  }

  /// Returns placeholders for a new server's number and address. A shared machine needs ports.
  private String newServer() {
    return rows(row -> MemberReader.isLoopback(row.host())).isEmpty()
        ? "M HOST"
        : "M HOST:CLIENT_PORT:PEER_PORT";
  }

  private List<ServerStatus> rows(Predicate<ServerStatus> filter) {
    return view.servers().stream().filter(filter).toList();
  }

  static String names(List<ServerStatus> rows) {
    return (rows.size() == 1 ? "server " : "servers ")
        + rows.stream().map(ServerStatus::serverId).collect(Collectors.joining(" and "));
  }
}
