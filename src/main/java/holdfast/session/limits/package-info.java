/// How much one client may use: rates of requests ([RateLimits]) and the disk space of strangers
/// ([DiskBudget]).
///
/// These are the pools and queues that people share, and who gives way when one runs short:
///
/// | pool or queue | where | who gives way |
/// |---|---|---|
/// | connections and their memory | `ConnectionBudget` | unauthenticated clients, slow readers, the largest user |
/// | TLS handshakes | `HandshakeSlots` | addresses take turns |
/// | reads at the web port | `ReadScheduler` | addresses take turns |
/// | password hashing | `HashingThread` | addresses take turns; the one with most is refused |
/// | reads | `ReadHandler.Turns` | accounts take turns; the one with most is refused |
/// | file I/O, webhook bodies | `WorkerPool` | owners take turns; the largest is rejected |
/// | logins, missed events | `LoginHandler`, `CatchUp` | connections take turns, one step each |
/// | the replica thread's input | `TaskQueue` | nobody first: `RequestWindow` bounds a connection |
/// | uncommitted writes | `PendingWrites` | a connection holds at most what is free |
/// | strangers' disk space | `DiskBudget` | those above their own budget, at half of the pool |
/// | places for guests | `RateLimits` | a rate per address; when all are taken, newcomers |
/// | space for files | `Uploads` | an account holds at most a tenth, and at most what is free |
/// | copies between servers | `FileKeeper` | the file with most bytes left |
/// | verifying files | `FileService` | large files queue, once after a start; small ones do not |
/// | downloads | `DownloadSlots` | an account holds at most an eighth of what is free |
/// | push notifications | `PushQueue` | each account has its own queue and one delivery |
package holdfast.session.limits;
