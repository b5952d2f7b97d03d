package holdfast.node.status;

import holdfast.api.ConditionCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerAddress;
import holdfast.api.ServerStats;
import holdfast.api.ServerStatus;
import holdfast.api.StatusCondition;
import holdfast.chat.model.Registration;
import holdfast.replication.Role;
import holdfast.replication.log.JointMembership;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// An immutable snapshot of this server's knowledge of the cluster. The replica thread publishes it
/// and any thread may read it, so HELLO and STATUS never wait for the replica thread.
///
/// @param jointMembership the memberships in effect, the latest of which is `membership`; a commit
///   needs a majority of each
/// @param retired the servers that a committed change has removed permanently
/// @param clusterId empty until this server has applied the bootstrap entry
/// @param failuresTolerated how many more voters can fail without stopping writes
/// @param failuresAwaitingFiles the amount to subtract from `failuresTolerated` to get the number
///   of failures that all uploaded files survive; positive while too few members have all files
/// @param solo whether this server continues alone, with the only copy of acknowledged writes
/// @param why the reason for having no primary, and how to continue alone; empty if there is one
/// @param fault why this server cannot serve clients; unlike `avoided`, this is set even if all
///   other servers have the same fault
/// @param avoided whether clients should use another server
/// @param warnings the conditions that need an operator's attention
/// @param web the web client URL of each server, including servers that are down
/// @param commitStall present if the primary cannot commit; see `CommitWatch`
/// @param signUp who can sign up with a password or as a guest; `CLOSED` if single sign-on is
///   required
/// @param isSignUpChosen whether the registration mode has ever been set
/// @param lastTerm the term of the last log entry
public record ClusterView(
    Role role,
    long term,
    Optional<ServerId> primary,
    Membership membership,
    JointMembership jointMembership,
    List<ServerId> retired,
    Optional<String> clusterId,
    List<ServerStatus> servers,
    int failuresTolerated,
    int failuresAwaitingFiles,
    boolean solo,
    List<Condition> why,
    Optional<String> fault,
    boolean avoided,
    List<Warning> warnings,
    Map<ServerId, String> web,
    Optional<String> commitStall,
    Registration signUp,
    boolean isSignUpChosen,
    long lastTerm) {
  public ClusterView {
    retired = List.copyOf(retired);
    servers = List.copyOf(servers);
    why = List.copyOf(why);
    warnings = List.copyOf(warnings);
    web = Map.copyOf(web);
  }

  public boolean isPrimary() {
    return role == Role.PRIMARY;
  }

  ClusterView withSignUp(Registration mode, boolean isChosen) {
    return new ClusterView(
        role,
        term,
        primary,
        membership,
        jointMembership,
        retired,
        clusterId,
        servers,
        failuresTolerated,
        failuresAwaitingFiles,
        solo,
        why,
        fault,
        avoided,
        warnings,
        web,
        commitStall,
        mode,
        isChosen,
        lastTerm);
  }

  /// Returns the view to show when the replica thread has been blocked for `ageNanos`: all servers
  /// are down, and there is no primary.
  ClusterView stalled(ServerId self, long ageNanos) {
    return new ClusterView(
        Role.BACKUP,
        term,
        Optional.empty(),
        membership,
        jointMembership,
        retired,
        clusterId,
        servers.stream().map(ServerStatus::asUnreachable).toList(),
        0,
        0,
        solo,
        List.of(new Condition.ReplicaStalled(self, Duration.ofNanos(ageNanos))),
        fault,
        true,
        warnings,
        web,
        Optional.empty(),
        signUp,
        isSignUpChosen,
        lastTerm);
  }

  /// Returns the payload of STATUS.
  ///
  /// @param ownWarnings warnings about this server, in addition to those in this view
  public OkPayload.Status status(List<Condition> ownWarnings) {
    List<Warning> all =
        Stream.concat(warnings.stream(), ownWarnings.stream().map(Warning::own)).toList();
    return new OkPayload.Status(
        servers,
        ClusterViews.name(primary),
        term,
        membership.quorum(),
        failuresTolerated - failuresAwaitingFiles,
        solo,
        why.isEmpty() ? Optional.empty() : Optional.of(Condition.NoPrimary.explanation(why)),
        Warning.join(all),
        avoided,
        failuresAwaitingFiles,
        fault,
        commitStall,
        Optional.of(signUp.text()),
        Optional.of(conditions(all)),
        clusterId,
        Optional.of(lastTerm),
        isSignUpChosen);
  }

  private List<StatusCondition> conditions(List<Warning> allWarnings) {
    List<StatusCondition> all = new ArrayList<>();
    why.forEach(one -> all.add(one.reported()));
    allWarnings.forEach(one -> all.add(one.condition()));
    // A primary with a full disk warns only of that, but cannot commit either.
    if (commitStall.isPresent()
        && all.stream().noneMatch(one -> one.is(ConditionCode.COMMIT_STALLED))) {
      primary.ifPresent(
          id -> all.add(StatusCondition.of(ConditionCode.COMMIT_STALLED, id, commitStall.get())));
    }
    return all.stream().distinct().toList();
  }

  /// Returns the free bytes on the fullest disk of any server, or 0 if that is unknown.
  public long diskFreeMin() {
    return servers.stream()
        .flatMap(server -> server.vitals().stream())
        .mapToLong(ServerStats::diskFree)
        .min()
        .orElse(0);
  }

  public List<ServerAddress> addresses() {
    return membership.members().stream()
        .map(m ->
            new ServerAddress(
                m.id().toString(), m.host(), m.clientPort(), Optional.ofNullable(web.get(m.id()))))
        .toList();
  }
}
