package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.LocalSecret;
import holdfast.config.OperatorKey;
import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.storage.restore.StateFile;
import holdfast.storage.snapshot.SnapshotBuilder;
import holdfast.storage.sqlite.SpareSpace;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests operator requests and their authentication.
final class OperatorsTest {
  private static TestServers servers;
  private static ServerConfig config;

  @BeforeAll
  static void start(@TempDir Path tempDir) throws Exception {
    servers = TestServers.start(tempDir, 3);
    config = servers.config();
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static String proof(int server, String nonce) throws Exception {
    return new OperatorKey(LocalSecret.forCommand(config), "any")
        .proof(nonce, new ServerId(server));
  }

  @Test
  void requestsWithoutOperatorProofAreRejected() throws Exception {
    try (RawClient client = servers.as(servers.newUser("eve"), 1)) {
      client.error("FORBIDDEN", "TRANSFER_PRIMARY", "{'server_id':'2'}");
      client.error("FORBIDDEN", "BACKUP_DATABASE", "{}");
      client.error("FORBIDDEN", "CHECK", "{}");
      client.error("FORBIDDEN", "FOUND_CLUSTER", "{}");
      client.error("FORBIDDEN", "SURVIVE", "{}");
      client.error("FORBIDDEN", "UNREPLAYABLE", "{}");
      String server = "'server_id':'2','successor':'4','host':'::1','client_port':1,'peer_port':2";
      for (String type : List.of("ADD_SERVER", "REMOVE_SERVER", "MOVE_SERVER", "REPLACE_SERVER")) {
        client.error("FORBIDDEN", type, "{" + server + "}");
      }
      client.error("BAD_REQUEST", "TRANSFER_PRIMARY", "{'server_id':'two'}");
    }
  }

  @Test
  void aProofIsValidForOneNonceOfOneServer() throws Exception {
    try (RawClient client = servers.client(1)) {
      client.error("FORBIDDEN", "ADMIN", "{'proof':'00'}");
      String nonce = client.ok("ADMIN", "{}").path("nonce").asString();
      client.error("FORBIDDEN", "ADMIN", "{'proof':'%s'}".formatted(proof(2, nonce)));
      client.error("FORBIDDEN", "ADMIN", "{'proof':'%s'}".formatted(proof(1, nonce)));
      String next = client.ok("ADMIN", "{}").path("nonce").asString();
      assertNotEquals(nonce, next);
      client.error("FORBIDDEN", "CHECK", "{}");
      client.ok("ADMIN", "{'proof':'%s'}".formatted(proof(1, next)));
      client.ok("CHECK", "{}");
    }
  }

  @Test
  void withoutSurvivorTakeoverSurviveIsRejectedAndNothingIsUnreplayable() throws Exception {
    try (RawClient operator = servers.operator(1)) {
      JsonNode rejected = operator.error("BAD_REQUEST", "SURVIVE", "{}");
      assertTrue(rejected.path("message").asString().contains("survivor.takeover is off"));
      JsonNode none = operator.ok("UNREPLAYABLE", "{'after':0}");
      assertEquals(0, none.path("count").asLong() + none.path("waiting").asLong());
      assertEquals(0, none.path("commands").size());
      assertFalse(none.path("more").asBoolean());
      assertFalse(operator.ok("STATUS", "{}").path("solo").asBoolean());
    }
  }

  @Test
  void aTransferMovesThePrimaryRoleWithoutAFailedWrite() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    for (int round = 0; round < 3; round++) {
      int primary = servers.primary();
      int target = servers.backup();
      try (RawClient writer = servers.as(alice, primary);
          RawClient operator = servers.operator(primary);
          RawClient elsewhere = servers.operator(target)) {
        elsewhere.error("NO_PRIMARY", "TRANSFER_PRIMARY", "{'server_id':'%d'}".formatted(target));
        operator.error("BAD_REQUEST", "TRANSFER_PRIMARY", "{'server_id':'9'}");
        String first = writer.send("SEND", "{'to':'@%s','text':'a'}".formatted(alice.name()));
        JsonNode moved = operator.ok("TRANSFER_PRIMARY", "{'server_id':'%d'}".formatted(target));
        String second = writer.send("SEND", "{'to':'@%s','text':'b'}".formatted(alice.name()));
        assertEquals(Integer.toString(target), moved.path("primary").asString());
        assertEquals(target, servers.primary());
        RawClient.okPayload(writer.reply(first));
        RawClient.okPayload(writer.reply(second));
        assertEquals(
            moved, operator.ok("TRANSFER_PRIMARY", "{'server_id':'%d'}".formatted(target)));
      }
    }
  }

  @Test
  void aBackupIsTransferredCompletelyInParts(@TempDir Path tempDir) throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient writer = servers.as(alice, 1);
        RawClient operator = servers.operator(2)) {
      String text = "x".repeat(4_000);
      for (int i = 0; i < 40; i++) {
        writer.ok("SEND", "{'to':'@%s','text':'%s'}".formatted(alice.name(), text));
      }
      operator.error("BAD_REQUEST", "BACKUP_DATABASE", "{'after':'x'}");
      Path file = tempDir.resolve("backup");
      try (SnapshotBuilder backup = new SnapshotBuilder(file, new SpareSpace(tempDir))) {
        JsonNode part = operator.ok("BACKUP_DATABASE", "{}");
        while (!backup.add(part(part))) {
          part = operator.ok("BACKUP_DATABASE", "{'after':'%s'}".formatted(backup.reached()));
        }
        backup.finish();
      }
      assertTrue(StateFile.verified(file).messages() >= 40);
      try (RawClient other = servers.operator(2)) {
        other.error("BUSY", "BACKUP_DATABASE", "{}");
        other.error("BAD_REQUEST", "BACKUP_DATABASE", "{'after':'x'}");
      }
    }
  }

  private static SnapshotPart part(JsonNode payload) {
    return new SnapshotPart(
        payload.path("from").asString(),
        payload.path("to").asString(),
        payload.path("schema").asInt(),
        payload.path("last").asBoolean(),
        payload.path("bytes").asLong(),
        Base64.getDecoder().decode(payload.path("rows").asString()));
  }

  @Test
  void aCheckFindsEqualDigestsOnAllServers() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient one = servers.operator(1);
        RawClient two = servers.operator(2);
        RawClient writer = servers.as(alice, 2)) {
      writer.ok("SEND", "{'to':'@%s','text':'a'}".formatted(alice.name()));
      long index = one.ok("CHECK", "{}").path("log_index").asLong();
      JsonNode first = one.ok("CHECK", "{'log_index':%d}".formatted(index));
      JsonNode second = two.ok("CHECK", "{'log_index':%d}".formatted(index));
      assertTrue(first.path("faults").isEmpty(), first::toString);
      assertTrue(second.path("faults").isEmpty(), second::toString);
      assertEquals(messages(first), messages(second));
      one.error("BEHIND", "CHECK", "{'log_index':1000000}");
    }
  }

  private static JsonNode messages(JsonNode checked) {
    for (JsonNode table : checked.path("tables").values()) {
      if (table.path("table").asString().equals("message")) {
        return table;
      }
    }
    throw new AssertionError("no such table: " + checked);
  }
}
