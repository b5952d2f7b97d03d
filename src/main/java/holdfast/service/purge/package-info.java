/// Deletes, in the background, the messages that no user can read any more. See [MessagePurge].
package holdfast.service.purge;
