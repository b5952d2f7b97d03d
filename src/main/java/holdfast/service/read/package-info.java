/// Answers reads from this server's copy. [ReadHandler] waits until the copy is recent enough, and
/// [Queries] builds the answers.
package holdfast.service.read;
