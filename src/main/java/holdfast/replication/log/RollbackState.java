package holdfast.replication.log;

/// What a server durably knows about committed entries that it has forgotten, because its data
/// directory was rolled back to an older copy.
///
/// @param term all forgotten entries and votes are of this term or earlier; 0 if there are none
/// @param isPending true until the server has caught up, or an operator has accepted the loss
public record RollbackState(long term, boolean isPending) {
  public static final RollbackState NONE = new RollbackState(0, false);
}
