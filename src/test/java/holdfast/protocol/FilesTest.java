package holdfast.protocol;

import static holdfast.protocol.FileClient.chunk;
import static holdfast.protocol.FileClient.download;
import static holdfast.protocol.FileClient.get;
import static holdfast.protocol.FileClient.image;
import static holdfast.protocol.FileClient.link;
import static holdfast.protocol.FileClient.message;
import static holdfast.protocol.FileClient.newId;
import static holdfast.protocol.FileClient.send;
import static holdfast.protocol.FileClient.upload;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.StoredFile;
import holdfast.operate.ClusterStatus;
import holdfast.operate.RestartOrder;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.net.http.HttpHeaders;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests file attachments: access control, replication and durability.
@Order(1)
final class FilesTest {
  private static final String WEB = "web.address=127.0.0.1:0";

  @TempDir private static Path tempDir;

  /// The cluster shared by the tests that stop no server.
  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.start(tempDir, 3, WEB);
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static Optional<Path> copyAt(TestServers cluster, int number, String id)
      throws IOException {
    return FileClient.copyIn(cluster.config().directory(new ServerId(number)), id);
  }

  private static String begin(long size) {
    return "{'file':'%s','size':%d}".formatted(newId(), size);
  }

  @Test
  void membersCanDownloadFileFromEveryServerUntilItsMessageIsDeleted() throws Exception {
    TestUser alice = servers.newUser("alice");
    TestUser bob = servers.newUser("bob");
    String room = "#" + TestServers.freshName("photos");
    byte[] photo = image(300_000);
    try (RawClient owner = servers.as(alice, 1);
        RawClient member = servers.as(bob, 2)) {
      owner.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
      member.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
      member.event("ROOM");
      String id = send(owner, room, photo);
      JsonNode files = member.event("MESSAGE").path("files");
      assertEquals(
          RawClient.json(
              "[{'file':'%s','name':'photo.png','type':'image/png','size':300000}]".formatted(id)),
          files.toString());
      String history = "{'conversation':'%s'}".formatted(room);
      assertEquals(files, member.ok("HISTORY", history).at("/messages/0/files"));
      String ofBob = link(member, id);
      String ofAlice = link(owner, id);
      for (int number = 1; number <= 3; number++) {
        assertArrayEquals(photo, download(servers, number, ofBob + "/photo.png"));
      }
      assertArrayEquals(photo, download(servers, 1, ofBob + "/100%25%2F%5C;.png"));
      assertRanges(photo, ofBob);
      String forged = ofBob.substring(0, 40) + ofAlice.substring(40);
      assertEquals(404, get(servers, 2, forged).statusCode());

      owner.ok("KICK", "{'room':'%s','username':'%s'}".formatted(room, bob.name()));
      for (int number = 1; number <= 3; number++) {
        servers.as(bob, number).close();
        assertEquals(404, get(servers, number, ofBob).statusCode());
      }
      assertArrayEquals(photo, download(servers, 3, ofAlice));

      owner.ok("DELETE", "{'conversation':'%s','seq':1}".formatted(room));
      assertEquals(404, get(servers, 1, ofAlice).statusCode());
      assertTrue(owner.ok("HISTORY", history).at("/messages/0/files").isMissingNode());
      for (int number : List.of(1, 2, 3)) {
        await().until(() -> copyAt(servers, number, id).isEmpty());
      }
    }
  }

  /// Asserts that an interrupted download can be resumed on another server.
  private static void assertRanges(byte[] file, String link) throws Exception {
    String modified = get(servers, 1, link).headers().firstValue("Last-Modified").orElseThrow();
    HttpResponse<byte[]> part =
        get(servers, 2, link, "Range", "bytes=70000-199999", "If-Range", modified);
    assertEquals(206, part.statusCode());
    assertEquals(
        Optional.of("bytes 70000-199999/" + file.length),
        part.headers().firstValue("Content-Range"));
    assertArrayEquals(Arrays.copyOfRange(file, 70_000, 200_000), part.body());
    assertArrayEquals(
        file, get(servers, 2, link, "Range", "bytes=1-2", "If-Range", "\"other\"").body());
    assertArrayEquals(file, get(servers, 2, link, "Range", "bytes=1-2,5-6").body());
    assertEquals(
        416, get(servers, 2, link, "Range", "bytes=%d-".formatted(file.length)).statusCode());
  }

  @Test
  void onlyImagesAreServedInlineAndSigningOutRevokesLinks() throws Exception {
    TestUser alice = servers.newUser("alice");
    try (RawClient client = servers.as(alice, 1)) {
      String path = "";
      for (String text :
          List.of(
              "<svg onload=\"alert(1)\"/>",
              "<!doctype html><script>",
              "GIF89a=\0a\0\0\0\0,\0\0\0\0\1\0\1\0;alert(1)")) {
        path =
            link(client, send(client, "@" + alice.name(), text.getBytes(StandardCharsets.UTF_8)));
        HttpHeaders headers = get(servers, 1, path).headers();
        boolean isGif = text.startsWith("GIF");
        assertEquals(
            List.of(isGif ? "image/gif" : "application/octet-stream"),
            headers.allValues("content-type"));
        assertEquals(
            List.of((isGif ? "inline" : "attachment") + "; filename*=UTF-8''photo.png"),
            headers.allValues("content-disposition"));
        assertEquals(List.of("nosniff"), headers.allValues("x-content-type-options"));
        assertEquals(
            List.of("default-src 'none'; sandbox"), headers.allValues("content-security-policy"));
      }
      client.ok("LOGOUT", "{'all':true}");
      assertEquals(404, get(servers, 1, path).statusCode());
    }
  }

  @Test
  void linkAndCachedCopyExpireWithTheirSession() throws Exception {
    TestUser alice = servers.newUser("alice");
    try (RawClient phone = servers.as(alice, 1);
        RawClient laptop = servers.client(1)) {
      laptop.ok(
          "LOGIN",
          "{'username':'%s','password':'%s'}".formatted(alice.name(), TestServers.PASSWORD));
      String id = send(phone, "@" + alice.name(), image(1_000));
      String ofLaptop = link(laptop, id);
      HttpHeaders headers = get(servers, 1, ofLaptop).headers();
      assertEquals(List.of("private, no-cache"), headers.allValues("cache-control"));
      String modified = headers.firstValue("last-modified").orElseThrow();
      assertEquals(304, get(servers, 1, ofLaptop, "If-Modified-Since", modified).statusCode());

      laptop.ok("LOGOUT", "{'end':true}");
      assertEquals(404, get(servers, 1, ofLaptop, "If-Modified-Since", modified).statusCode());
      assertEquals(200, get(servers, 1, link(phone, id)).statusCode());
    }
  }

  @Tag("slow")
  @Test
  void oversizedImagesAreServedAsPlainFilesAndNamePaddingIsRemoved() throws Exception {
    TestUser alice = servers.newUser("alice");
    try (RawClient client = servers.as(alice, 1)) {
      List<String> ids = new ArrayList<>();
      for (int side : List.of(16_000, 4_000, 4_000, 100)) {
        ids.add(upload(client, image(1_000, side, side)));
      }
      String name = "invoice.pdf" + "\u2003".repeat(100) + ".exe";
      List<String> files =
          ids.stream().map(id -> "{'file':'%s','name':'%s'}".formatted(id, name)).toList();
      client.ok("SEND", "{'to':'@%s','text':'look','files':%s}".formatted(alice.name(), files));
      JsonNode sent = client.event("MESSAGE").path("files");
      String other = "application/octet-stream";
      assertEquals(
          List.of(other, "image/png", other, "image/png"), sent.findValuesAsString("type"));
      assertEquals("invoice.pdf .exe", sent.at("/0/name").asString());
      String bomb = link(client, ids.getFirst());
      assertEquals(406, get(servers, 1, bomb, "Accept", "image/webp,*/*").statusCode());
      assertEquals(200, get(servers, 1, bomb).statusCode());
    }
  }

  @Test
  void searchFindsFilesByNameAndByConversation() throws Exception {
    TestUser alice = servers.newUser("alice");
    String self = "@" + alice.name();
    try (RawClient client = servers.as(alice, 1)) {
      client.ok("SEND", message(self, upload(client, image(100)), "Invoice_2027.pdf"));
      client.ok("SEND", "{'to':'%s','text':'this has no file'}".formatted(self));
      for (String query : List.of("invoice", "look 2027", "has:file", "has:file in:" + self)) {
        JsonNode found = client.search("{'query':'%s'}".formatted(query));
        assertEquals(List.of("1"), found.findValuesAsString("seq"), query);
      }
    }
  }

  @Test
  @Tag("nightly")
  void aFileOfExactlyTheLimitReachesAnotherServer() throws Exception {
    TestUser alice = servers.newUser("alice");
    byte[] video = image((int) StoredFile.BYTES_MAX);
    try (RawClient client = servers.as(alice, 1)) {
      client.error("BAD_REQUEST", "UPLOAD", begin(StoredFile.BYTES_MAX + 1));
      String id = send(client, "@" + alice.name(), video);
      assertArrayEquals(video, download(servers, 2, link(client, id)));
      client.ok("DELETE", "{'conversation':'@%s','seq':1}".formatted(alice.name()));
    }
  }

  @Test
  void administratorCanRemoveUnreadableFilesAndTheirMessagesRemain() throws Exception {
    TestUser spammer = servers.newUser("spammer");
    TestUser admin = servers.newUser("admin");
    String own = "{'username':'%s'}".formatted(spammer.name());
    try (RawClient operator = servers.operator(1);
        RawClient sender = servers.as(spammer, 1);
        RawClient client = servers.as(admin, 2)) {
      operator.ok("SET_ADMINISTRATOR", "{'username':'%s'}".formatted(admin.name()));
      String secret = send(sender, "@" + spammer.name(), image(1_000));
      String spam = send(sender, "@" + admin.name(), image(2_000));
      String path = link(sender, spam);
      JsonNode shown = client.ok("STORED_FILES", own);
      assertEquals(
          List.of(2, 3_000), List.of(shown.path("count").asInt(), shown.path("bytes").asInt()));
      assertEquals(List.of(spam, secret), shown.findValuesAsString("file"));
      assertEquals(List.of("photo.png"), shown.findValuesAsString("name"));
      assertEquals(List.of("@" + spammer.name()), shown.findValuesAsString("conversation"));
      assertEquals(2, operator.ok("STORED_FILES", own).findValues("name").size());
      String later = send(sender, "@" + admin.name(), image(3_000));

      for (int sent = 0; sent < 3; sent++) {
        sender.event("MESSAGE");
      }
      client.ok("REMOVE_FILES", "{'files':['%s','%s']}".formatted(spam, secret));
      JsonNode first = sender.event("FILES_REMOVED");
      assertEquals(secret, first.at("/files/0").asString());
      assertEquals(spam, sender.event("FILES_REMOVED").at("/files/0").asString());
      JsonNode messages =
          sender.ok("HISTORY", "{'conversation':'@%s'}".formatted(admin.name())).path("messages");
      assertEquals("look", messages.at("/0/text").asString());
      assertTrue(messages.at("/0/files/0/removed").asBoolean());
      assertEquals(List.of(later), client.ok("STORED_FILES", own).findValuesAsString("file"));
      assertEquals(404, get(servers, 1, path).statusCode());
      for (int number : List.of(1, 2, 3)) {
        await()
            .until(() ->
                copyAt(servers, number, spam).isEmpty()
                    && copyAt(servers, number, secret).isEmpty());
      }
      assertTrue(copyAt(servers, 1, later).isPresent());

      // SYNC reads from the database, and can resume between two events of one command.
      try (RawClient back = servers.as(spammer, 3)) {
        back.ok("SYNC", "{'cursor':'%s'}".formatted(first.path("cursor").asString()));
        assertEquals(spam, back.event("FILES_REMOVED").at("/files/0").asString());
      }
    }
  }

  @Test
  void onlyTheUploaderCanSendAFileAndOnlyOnce() throws Exception {
    TestUser alice = servers.newUser("alice");
    TestUser bob = servers.newUser("bob");
    byte[] photo = image(150_000);
    try (RawClient uploader = servers.as(alice, 1);
        RawClient other = servers.as(bob, 1)) {
      String half = newId();
      for (int attempt = 0; attempt < 2; attempt++) {
        assertEquals(100_000, uploader.ok("UPLOAD", chunk(half, photo, 0)).path("held").asInt());
      }
      uploader.error("FILE_MISSING", "SEND", message("@" + bob.name(), half, "a"));

      String toBob = message("@" + bob.name(), upload(uploader, photo), "a");
      other.error("FILE_MISSING", "SEND", toBob);
      JsonNode sent = uploader.ok("SEND", toBob, "'request_id':'first'");
      try (RawClient elsewhere = servers.as(alice, 2)) {
        assertEquals(sent, elsewhere.ok("SEND", toBob, "'request_id':'first'"));
        elsewhere.error("BAD_REQUEST", "SEND", toBob, "'request_id':'second'");
      }
    }
  }

  @Test
  void eachIrcSessionGetsItsOwnLink(@TempDir Path ownDir) throws Exception {
    int irc = FreePorts.take(1).getFirst();
    try (TestServers one = TestServers.start(ownDir, 1, WEB, "irc.port=" + irc)) {
      TestUser alice = one.newUser("alice");
      TestUser bob = one.newUser("bob");
      byte[] photo = image(4_000);
      try (RawClient sender = one.as(alice, 1);
          IrcSocket ofAlice = IrcSocket.signIn(irc, alice.name(), "");
          IrcSocket ofBob = IrcSocket.signIn(irc, bob.name(), "");
          IrcSocket alsoOfBob = IrcSocket.signIn(irc, bob.name(), "setname")) {
        for (IrcSocket client : List.of(ofAlice, ofBob)) {
          client.send("JOIN #photos");
          client.until(" 366 ");
        }
        await().until(() -> sender.ok("HELLO", "{}").at("/servers/0/web").isString());
        send(sender, "#photos", photo);
        List<String> paths = new ArrayList<>();
        for (IrcSocket client : List.of(ofAlice, ofBob)) {
          client.until("look");
          String line = client.next();
          assertTrue(line.contains(" :photo.png (4 KB) http://127.0.0.1:"), line);
          paths.add(line.substring(line.indexOf("/f/")));
          assertArrayEquals(photo, download(one, 1, paths.getLast()));
        }
        assertNotEquals(paths.getFirst(), paths.getLast());
        assertFalse(alsoOfBob.until("/f/").getLast().endsWith(paths.getLast()));
      }
    }
  }

  @Test
  void corruptCopyIsReplacedAndNeverServed() throws Exception {
    TestUser alice = servers.newUser("alice");
    byte[] photo = image(20_000);
    try (RawClient client = servers.as(alice, 1)) {
      String id = send(client, "@" + alice.name(), photo);
      Path copy = copyAt(servers, 1, id).orElseThrow();
      Files.write(copy, new byte[photo.length]);
      assertArrayEquals(photo, download(servers, 1, link(client, id)));
      assertArrayEquals(photo, Files.readAllBytes(copy));
    }
  }

  @Tag("slow")
  @Test
  void sendWaitsForMajorityAndFileSurvivesLossOfTheUploadServer(@TempDir Path ownDir)
      throws Exception {
    try (TestServers cluster = TestServers.start(ownDir, 3, WEB)) {
      TestUser alice = cluster.newUser("alice");
      byte[] photo = image(90_000);
      String id = newId();
      String note = message("@" + alice.name(), id, "photo.png");
      String path;
      try (RawClient client = cluster.as(alice, 1)) {
        cluster.server(2).close();
        cluster.server(3).close();
        for (int attempt = 0; attempt < 2; attempt++) {
          JsonNode alone = client.ok("UPLOAD", chunk(id, photo, 0));
          assertEquals(
              List.of(1, 2), List.of(alone.path("copies").asInt(), alone.path("needed").asInt()));
        }
        JsonNode rejection = client.error("BUSY", "SEND", note, "'request_id':'photo'");
        assertTrue(
            rejection.path("message").asString().contains("1 of the 2"), rejection::toString);

        cluster.restart(2);
        await()
            .until(() ->
                client.ask("SEND", note, "'request_id':'photo'").at("/payload/seq").isNumber());
        assertTrue(copyAt(cluster, 2, id).isPresent());
        path = link(client, id);
      }
      cluster.server(1).close();
      cluster.restart(3);
      // Server 3 fetches the file although no client requests it.
      await().until(() -> copyAt(cluster, 3, id).isPresent());
      cluster.server(2).close();
      assertArrayEquals(photo, download(cluster, 3, path));
    }
  }

  @Tag("slow")
  @Test
  void failuresToleratedAccountsForMissingFileCopies(@TempDir Path ownDir) throws Exception {
    try (TestServers cluster = TestServers.start(ownDir, 3)) {
      TestUser alice = cluster.newUser("alice");
      String id;
      try (RawClient client = cluster.as(alice, 1)) {
        id = send(client, "@" + alice.name(), image(1_000));
      }
      List<Path> copies = new ArrayList<>();
      for (int number : List.of(1, 2, 3)) {
        await().until(() -> copyAt(cluster, number, id).isPresent());
        cluster.as(alice, number).close();
        copies.add(copyAt(cluster, number, id).orElseThrow());
      }
      cluster.closeAll();
      for (Path copy : copies.subList(1, 3)) {
        // Replace the parent directory with a regular file, so that the server cannot fetch a new
        // copy.
        Files.delete(copy);
        Files.delete(copy.getParent());
        Files.createFile(copy.getParent());
      }
      restartAll(cluster);
      for (int number : List.of(1, 2, 3)) {
        awaitStatus(cluster, number, "servers 2, 3", 0, 1);
      }
      List<Member> members = cluster.config().servers();
      await()
          .until(() ->
              RestartOrder.next(members, members, ClusterStatus.queryCluster(cluster.config()))
                  .isPresent());

      Files.delete(copies.get(1).getParent());
      awaitStatus(cluster, 1, "", 1, 0);
      assertTrue(Files.exists(copies.get(1)));

      cluster.closeAll();
      Files.delete(copies.get(0));
      Files.delete(copies.get(1));
      Files.delete(copies.get(2).getParent());
      restartAll(cluster);
      awaitStatus(cluster, 1, "1 lost file", 1, 0);
    }
  }

  @Tag("slow")
  @Test
  void grownClusterToleratesAFailureOnceANewServerHasTheFiles(@TempDir Path ownDir)
      throws Exception {
    try (TestServers cluster = TestServers.start(ownDir, 1)) {
      TestUser alice = cluster.newUser("alice");
      String id;
      try (RawClient client = cluster.as(alice, 1)) {
        id = send(client, "@" + alice.name(), image(1_000));
      }
      cluster.join(1);
      cluster.join(1);
      awaitStatus(cluster, 1, "", 1, 0);
      assertTrue(copyAt(cluster, 2, id).isPresent() || copyAt(cluster, 3, id).isPresent());
    }
  }

  private static void restartAll(TestServers cluster) throws Exception {
    for (int number = 1; number <= cluster.size(); number++) {
      cluster.restart(number);
    }
  }

  private static void awaitStatus(
      TestServers cluster, int number, String warning, int tolerated, int awaitingFiles)
      throws Exception {
    try (RawClient operator = cluster.operator(number)) {
      await()
          .until(() -> {
            JsonNode status = operator.ok("STATUS", "{}");
            return status.path("warning").asString("").contains(warning)
                && status.path("failures_tolerated").asInt() == tolerated
                && status.path("failures_awaiting_files").asInt(0) == awaitingFiles;
          });
    }
  }

  @Tag("slow")
  @Test
  void removingServerWithTheLastCopyRequiresConfirmation(@TempDir Path ownDir) throws Exception {
    try (TestServers cluster = TestServers.start(ownDir, 3)) {
      TestUser alice = cluster.newUser("alice");
      String id;
      try (RawClient client = cluster.as(alice, 1)) {
        id = send(client, "@" + alice.name(), image(1_000));
      }
      for (int number : List.of(1, 2, 3)) {
        await().until(() -> copyAt(cluster, number, id).isPresent());
      }
      cluster.closeAll();
      for (int number : List.of(1, 2)) {
        Files.delete(copyAt(cluster, number, id).orElseThrow());
        cluster.restart(number);
      }
      try (RawClient operator = cluster.operator(1)) {
        await()
            .until(() ->
                operator
                    .ok("STATUS", "{}")
                    .path("warning")
                    .asString("")
                    .contains("1 lacks 1 file "));
        JsonNode rejection = operator.error("BAD_REQUEST", "REMOVE_SERVER", "{'server_id':'3'}");
        assertTrue(rejection.path("message").asString().contains("last copy"), rejection::toString);
        await()
            .until(() ->
                operator
                    .ask("REMOVE_SERVER", "{'server_id':'3','lose_files':true}")
                    .path("type")
                    .asString()
                    .equals("OK"));
      }
    }
  }

  @Tag("slow")
  @Test
  void removalThatLacksAQuorumIsRejectedAsWithoutFiles(@TempDir Path ownDir) throws Exception {
    try (TestServers cluster = TestServers.start(ownDir, 3)) {
      TestUser alice = cluster.newUser("alice");
      try (RawClient client = cluster.as(alice, 1)) {
        send(client, "@" + alice.name(), image(1_000));
      }
      cluster.server(3).close();
      try (RawClient operator = cluster.operator(1)) {
        await()
            .until(
                () -> operator.ok("STATUS", "{}").path("servers").findValuesAsString("up"),
                List.of("true", "true", "false")::equals);
        String real =
            operator
                .error("BAD_REQUEST", "REMOVE_SERVER", "{'server_id':'2','lose_files':true}")
                .path("message")
                .asString();
        assertTrue(real.contains("server 3"), real);
        assertEquals(
            real,
            operator
                .error("BAD_REQUEST", "REMOVE_SERVER", "{'server_id':'2'}")
                .path("message")
                .asString());
      }
    }
  }

  @Tag("slow")
  @Test
  void quotasAreEnforcedAndUnsentFilesAreDeleted(@TempDir Path ownDir) throws Exception {
    ChatLimits dayOf48Seconds = new ChatLimits(48_000, 1_000, 10, 10);
    try (TestServers one =
            TestServers.startWithLimits(ownDir, 1, dayOf48Seconds, "files.limit=1MiB");
        RawClient operator = one.operator(1);
        RawClient guest = one.client(1)) {
      operator.ok("SET_REGISTRATION", "{'registration':'guests'}");
      await().until(() -> guest.ok("HELLO", "{}").path("guests").asBoolean(false));
      guest.ok("LOGIN", "{'username':'visitor','guest':true}");
      guest.error("FORBIDDEN", "UPLOAD", begin(1));

      TestUser alice = one.newUser("alice");
      try (RawClient client = one.as(alice, 1)) {
        String sent = send(client, "@" + alice.name(), image(40_000));
        String unsent = upload(client, image(40_001));
        // The quota of one account is a tenth of `files.limit`.
        client.error("LIMIT", "UPLOAD", begin(70_000));
        for (String id : List.of(sent, unsent)) {
          Files.setLastModifiedTime(copyAt(one, 1, id).orElseThrow(), FileTime.fromMillis(1_000));
        }
        await().until(() -> copyAt(one, 1, unsent).isEmpty());
        client.ok("UPLOAD", begin(60_000));
        assertTrue(copyAt(one, 1, sent).isPresent());
      }
      // An upload that has only been announced takes no space from other users.
      for (int i = 0; i < 7; i++) {
        try (RawClient uninvited = one.as(one.newUser("uninvited"), 1)) {
          uninvited.ok("UPLOAD", begin(95_000));
        }
      }
      // A fifth of the space is reserved for invited users.
      for (int i = 0; i < 7; i++) {
        TestUser uninvited = one.newUser("uninvited");
        try (RawClient client = one.as(uninvited, 1)) {
          upload(client, image(100_000));
        }
      }
      TestUser last = one.newUser("last");
      try (RawClient client = one.as(last, 1)) {
        // 98,000 bytes remain for uninvited users, and no account may hold more than the remaining
        // free space.
        client.error("LIMIT", "UPLOAD", begin(100_000));
        upload(client, image(40_000));
        client.error("LIMIT", "UPLOAD", begin(20_000));
        operator.ok("ENABLE_ACCOUNT", "{'username':'%s'}".formatted(last.name()));
        client.ok("UPLOAD", begin(60_000));
      }
    }
  }
}
