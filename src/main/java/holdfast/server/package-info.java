/// A running server. [Server] creates the parts, connects them and closes them; `docs/DESIGN.md`
/// lists the threads.
///
/// The sub-packages, lowest first: `cluster` (shared state, snapshots, founding, backups),
/// `session` (client connections and their events), `replica` (the replica thread), `files` (the
/// files of messages), `request` (login, and the handlers of requests), `irc` and `web` (the
/// protocols). Each uses only those before it.
package holdfast.server;
