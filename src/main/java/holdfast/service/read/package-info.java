/// Serves reads from the local database. [ReadHandler] waits until it is recent enough, and
/// [Queries] builds the responses.
package holdfast.service.read;
