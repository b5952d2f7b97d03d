/// Deletes, in the background, the messages that no user can read any more ([MessagePurge]), and
/// those that are older than the retention allows ([RetentionPurge]). [RequestPurge] deletes
/// expired requests and superseded read marks.
package holdfast.service.purge;
