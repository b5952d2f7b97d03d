/// Limits what one client may use: request rates ([RateLimits]), and the disk space of guests and
/// uninvited users ([DiskBudget]). `Quota` limits an account's processing time and requests in
/// flight.
///
/// Clients share the following pools and queues. The last column says how each stays fair under
/// load.
///
/// | pool or queue | class | policy |
/// |---|---|---|
/// | connection memory | `ConnectionBudget` | a share per account; then evicts the least useful |
/// | TLS handshakes | `HandshakeSlots` | round-robin by address |
/// | reads at the web port | `ReadScheduler` | round-robin by address |
/// | password hashing | `PasswordHasher` | round-robin by address; rejects the busiest |
/// | database reads | `ReaderPool` | the quota that has used least goes first |
/// | single sign-ons | `OidcProvider` | round-robin by address; rejects the busiest |
/// | file I/O, webhooks, QR codes | `WorkerPool` | round-robin by owner; rejects the busiest |
/// | the replica thread's input | `TaskQueue` | FIFO; `Quota` bounds each account |
/// | uncommitted writes | `PendingWrites` | FIFO; `Quota` bounds each account |
/// | disk space | `DiskBudget` | accounts over their own budget get only half the shared budget |
/// | new guests | `RateLimits` | a rate per address, and a total rate |
/// | file storage | `Uploads` | an account holds at most a tenth, and at most as much as is free |
/// | file replication | `FileKeeper` | the file with the fewest bytes left goes first |
/// | file verification | `FileService` | large files queue, once per start; small files do not |
/// | downloads | `DownloadSlots` | an account holds at most an eighth of the free slots |
/// | push notifications | `PushQueue` | one queue and one delivery in flight per account |
package holdfast.session.limits;
