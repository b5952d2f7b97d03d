package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class CorruptionMarkerTest {
  /// A server must find the markers that an earlier release has left.
  @Test
  void fileNamesDoNotChange() {
    assertEquals(
        List.of(
            "data/holdfast.db-damaged",
            "data/holdfast.db-suspected",
            "data/holdfast.db-reindex",
            "data/holdfast.db-mixed",
            "data/holdfast.db-replaying",
            "data/holdfast.db-untrusted",
            "data/snapshot.unverified"),
        Stream.of(CorruptionMarker.values())
            .map(marker -> marker.file(Path.of("data/holdfast.db")).toString())
            .toList());
  }
}
