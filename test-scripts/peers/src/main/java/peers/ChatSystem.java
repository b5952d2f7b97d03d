package peers;

import java.nio.file.Path;
import java.util.List;

/// A chat service under measurement, with pairs of signed-in accounts.
interface ChatSystem {
  /// Starts the servers, and returns one writer per pair. A write is a direct message, and
  /// completes when the recipient has received its text. A pair has one in flight at most.
  List<Cluster.Writer> startPairs(Path directory, int pairs) throws Exception;

  /// Returns the number of messages in each copy that the system stores.
  List<Long> storedMessages() throws Exception;

  Processes processes();
}
