package holdfast.replication;

import holdfast.replication.log.LogPosition;

/// The replica's responses to proposals and reads from its own server.
public sealed interface ReplicaResponse {
  /// The proposal was appended at `position`. It is committed once the commit index reaches that
  /// index, provided that the entry there still has this term.
  record Appended(long proposalId, LogPosition position) implements ReplicaResponse {}

  /// The proposal was not appended.
  record Rejected(long proposalId, Reason reason) implements ReplicaResponse {}

  /// The read may be served once `index` is applied.
  record ReadReady(long readId, long index) implements ReplicaResponse {}

  /// The read cannot be confirmed, because this server is not primary or too many reads are
  /// waiting.
  record ReadRejected(long readId) implements ReplicaResponse {}

  /// Why a proposal was not appended.
  enum Reason {
    NOT_PRIMARY,
    /// A hand-over is in progress.
    HANDING_OVER,
    /// The uncommitted commands would exceed `ReplicaSettings.uncommittedBytesMax`, or the cluster
    /// is not bootstrapped yet.
    BUSY
  }
}
