package holdfast.api;

import java.util.Optional;

/// How a server is, as it says itself: for people, never for decisions.
///
/// @param upSince when its process began to serve, by its own wall clock, ms since the epoch
/// @param diskUsed bytes of its data directory
/// @param diskFree bytes that it could still write there
/// @param lastBackup when the newest complete backup in its folder was begun, ms since the epoch;
///   0: there is none; empty: it makes none by the clock
/// @param web where browsers reach it, such as `http://127.0.0.1:8191`; empty: nowhere
/// @param ircPort where IRC clients reach it; empty: nowhere
public record ServerStats(
    long upSince,
    long diskUsed,
    long diskFree,
    Optional<Long> lastBackup,
    Optional<String> web,
    Optional<Long> ircPort) {}
