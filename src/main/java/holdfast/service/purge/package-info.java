/// Deletes the messages that nobody can read any more, in the background. See [MessagePurge].
package holdfast.service.purge;
