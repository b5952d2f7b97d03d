package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that the audit log names a room that closes as a side effect of another action.
final class AuditedRoomsTest {
  @Test
  void aDefaultRoomThatClosesWhenItsLastMemberBecomesExternalIsAudited(@TempDir Path directory)
      throws Exception {
    try (TestServers servers = TestServers.start(directory, 1)) {
      servers.newUser("first");
      TestServers.TestUser leaver = servers.newUser("leaver");
      try (RawClient owner = servers.as(leaver, 1);
          RawClient operator = servers.operator(1)) {
        owner.ok("CREATE_ROOM", "{'room':'#lobby'}");
        operator.ok("SET_DEFAULT_ROOM", "{'room':'#lobby'}");
        operator.ok("SET_EXTERNAL", "{'username':'%s'}".formatted(leaver.name()));
        assertEquals(
            List.of("#lobby"),
            operator
                .ok("ADMIN_ACTIONS", "{}")
                .path("actions")
                .valueStream()
                .filter(entry -> entry.path("action").asString().equals("delete_room"))
                .map(entry -> entry.path("room").asString())
                .toList());
      }
    }
  }
}
