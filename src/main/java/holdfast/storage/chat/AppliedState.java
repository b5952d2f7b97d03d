package holdfast.storage.chat;

import holdfast.chat.dedup.DedupFreeze;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.Timelines;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Check;
import java.util.List;
import java.util.Optional;

/// The in-memory copy of the `state` row and the `timeline` table. They change as commands are
/// applied, and are written once per transaction.
public final class AppliedState {
  private record Values(
      long appliedIndex,
      long appliedId,
      byte[] runningDigest,
      long time,
      ClusterIdentity identity,
      DedupFreeze freeze,
      int commandVersion) {
    Values with(long newTime, ClusterIdentity newIdentity, DedupFreeze newFreeze, int newVersion) {
      return new Values(
          appliedIndex, appliedId, runningDigest, newTime, newIdentity, newFreeze, newVersion);
    }
  }

  /// The values that are set when the cluster is bootstrapped. Until then, `clusterId` is empty.
  ///
  /// @param keySalt see `Store.keySalt`
  private record ClusterIdentity(String clusterId, byte[] tokenKey, String keySalt) {}

  private final Sqlite main;
  private Values committed;
  private Values values;
  private Timelines committedTimelines;
  private Timelines timelines;

  public AppliedState(Sqlite main) {
    this.main = main;
    committed =
        main.prepare(
                "SELECT applied_index, applied_id, running_digest, time, cluster_id, token_key,"
                    + " held_id, held_since, held_until, command_version, key_salt FROM state")
            .first(row ->
                new Values(
                    row.getLong(1),
                    row.getLong(2),
                    row.getBytes(3),
                    row.getLong(4),
                    new ClusterIdentity(row.getString(5), row.getBytes(6), row.getString(11)),
                    new DedupFreeze(row.getLong(7), row.getLong(8), row.getLong(9)),
                    row.getInt(10)))
            .orElseThrow();
    values = committed;
    committedTimelines =
        new Timelines(
            main.prepare("SELECT first_id FROM timeline ORDER BY first_id")
                .list(row -> row.getLong(1)));
    timelines = committedTimelines;
  }

  public long appliedIndex() {
    return values.appliedIndex;
  }

  /// Returns the applied index as of the last committed transaction.
  public long committedIndex() {
    return committed.appliedIndex;
  }

  public long appliedId() {
    return values.appliedId;
  }

  public byte[] runningDigest() {
    return values.runningDigest.clone();
  }

  long time() {
    return values.time;
  }

  public Optional<String> clusterId() {
    return Optional.of(values.identity.clusterId).filter(id -> !id.isEmpty());
  }

  public Optional<byte[]> tokenKey() {
    return clusterId().map(_ -> values.identity.tokenKey.clone());
  }

  public Optional<String> keySalt() {
    return clusterId().map(_ -> values.identity.keySalt);
  }

  public DedupFreeze dedupFreeze() {
    return values.freeze;
  }

  public Timelines timelines() {
    return timelines;
  }

  /// Returns whether the open transaction adds a timeline, which readers cannot see yet.
  public boolean addsTimeline() {
    return !timelines.equals(committedTimelines);
  }

  public void setApplied(long index, long id, byte[] runningDigest) {
    Check.that(
        index >= values.appliedIndex && id >= values.appliedId,
        "cannot set the applied index back to %d (id %d) from %d (id %d)",
        index,
        id,
        values.appliedIndex,
        values.appliedId);
    values =
        new Values(
            index,
            id,
            runningDigest.clone(),
            values.time,
            values.identity,
            values.freeze,
            values.commandVersion);
  }

  void setTime(long time) {
    Check.that(
        time >= values.time, "cannot set the cluster time back to %d from %d", time, values.time);
    values = values.with(time, values.identity, values.freeze, values.commandVersion);
  }

  void setClusterIdentity(String clusterId, byte[] tokenKey) {
    Check.that(
        clusterId().isEmpty(),
        "cannot bootstrap a cluster: this database already belongs to cluster %s",
        values.identity.clusterId);
    values =
        values.with(
            values.time,
            new ClusterIdentity(clusterId, tokenKey.clone(), clusterId),
            values.freeze,
            values.commandVersion);
  }

  void setDedupFreeze(DedupFreeze freeze) {
    values = values.with(values.time, values.identity, freeze, values.commandVersion);
  }

  int commandVersion() {
    return values.commandVersion;
  }

  void setCommandVersion(int version) {
    values = values.with(values.time, values.identity, values.freeze, version);
  }

  void addTimeline(long firstId) {
    timelines = timelines.with(firstId);
  }

  /// Writes the changes of this transaction.
  ///
  /// @param appliedTerm the term of the last applied command
  public void flush(long appliedTerm) {
    if (!values.equals(committed)) {
      main.query(
              "UPDATE state SET applied_index = ?, applied_id = ?, running_digest = ?, time = ?,"
                  + " cluster_id = ?, token_key = ?, held_id = ?, held_since = ?, held_until = ?,"
                  + " command_version = ?, key_salt = ?, applied_term = ?")
          .with(values.appliedIndex, values.appliedId)
          .set(3, values.runningDigest)
          .set(4, values.time)
          .set(5, values.identity.clusterId)
          .set(6, values.identity.tokenKey)
          .set(7, values.freeze.id())
          .set(8, values.freeze.since())
          .set(9, values.freeze.until())
          .set(10, (long) values.commandVersion)
          .set(11, values.identity.keySalt)
          .set(12, appliedTerm)
          .update();
    }
    if (!timelines.equals(committedTimelines)) {
      List<Long> ids = timelines.firstIds();
      for (long id : ids.subList(committedTimelines.firstIds().size(), ids.size())) {
        main.query("INSERT INTO timeline(timeline, first_id) VALUES (?, ?)")
            .with(EntryId.timelineOf(id), id)
            .update();
      }
    }
  }

  public void committed() {
    committed = values;
    committedTimelines = timelines;
  }

  public void rolledBack() {
    values = committed;
    timelines = committedTimelines;
  }
}
