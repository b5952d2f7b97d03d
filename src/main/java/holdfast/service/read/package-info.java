/// Serves reads from the local database. [ReadHandler] waits until the database is recent enough,
/// and [Queries] builds the responses.
package holdfast.service.read;
