package holdfast.wire.peer;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// A summary of a server's data directory. If servers of two different clusters connect, their
/// summaries show the operator which cluster holds the chat history.
///
/// @param logEntries the index of the last log entry
/// @param putAside describes any quarantined data or unfinished restore that was found next to the
///   data directory, or a sign that the data was lost. Present only if the data directory itself is
///   empty
/// @param databaseLost see `StoredLog.hasState`
/// @param replaces the ids of the clusters that a restore has replaced by this one
/// @param committed the last entry that the server knows to be committed
public record DirectoryContent(
    @JsonInclude(NON_DEFAULT) long logEntries,
    @JsonInclude(NON_DEFAULT) long accounts,
    Optional<String> putAside,
    @JsonInclude(NON_DEFAULT) boolean databaseLost,
    @JsonInclude(NON_EMPTY) List<String> replaces,
    Optional<SeenPosition> committed) {
  public static final DirectoryContent EMPTY = new DirectoryContent(0, 0, Optional.empty());

  public DirectoryContent {
    replaces = List.copyOf(replaces);
  }

  public DirectoryContent(
      long logEntries,
      long accounts,
      Optional<String> putAside,
      boolean databaseLost,
      List<String> replaces) {
    this(logEntries, accounts, putAside, databaseLost, replaces, Optional.empty());
  }

  public DirectoryContent(long logEntries, long accounts, Optional<String> putAside) {
    this(logEntries, accounts, putAside, false, List.of());
  }

  /// Formats the counts, for example as `51,204 log entries and 12 accounts`.
  public String formatCounts() {
    return String.format(
        Locale.ROOT,
        "%,d log %s and %,d %s",
        logEntries,
        logEntries == 1 ? "entry" : "entries",
        accounts,
        accounts == 1 ? "account" : "accounts");
  }
}
