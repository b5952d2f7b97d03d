package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.RawClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Revokes logins while a server is partitioned from the others, is down, or has a full disk.
@Tag("slow")
final class RevocationIT {
  private static final String CREDENTIALS =
      "{'username':'%s','password':'" + Writer.PASSWORD + "'}";
  private static final String NEW_PASSWORD =
      "{'old':'" + Writer.PASSWORD + "','new':'password %s'}";
  private static final String TOKEN = "{'token':'%s'}";
  private static final String NOTE = "{'to':'@%s','text':'note'}";
  private static final String REQUEST_ID = "'request_id':'note'";
  private static final String SIGN_UP_ID = "'request_id':'sign-up'";

  private enum Revocation {
    PASSWORD_CHANGE,
    LOGOUT_ALL,
    END_SESSION
  }

  /// How a thief is signed in. Every thief knows the old password, and guesses the request id of
  /// the owner's password change.
  private enum Thief {
    OWN_SESSION,
    COPIED_TOKEN,

    /// With a session of its own, but both requests have `username` and thus carry no session.
    WITH_USERNAME
  }

  @Test
  void writesOfRevokedLoginsHaveNoEffectWhenThePartitionHeals() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.createWithProxies(3, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      servers.startAll();
      for (Revocation revocation : Revocation.values()) {
        writeAfter(revocation, servers);
      }
      servers.passed();
    }
  }

  @Test
  void backupWithAFullDiskStopsServingRevokedLogins() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(3, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      FaultShim shim = servers.withFaults();
      servers.startAll();
      int primary = servers.awaitPrimary();
      servers.awaitVoters(servers.all(), servers.all());
      int full = servers.allBut(primary).getFirst();
      try (RawClient owner = RawClient.connect(servers.clientPort(primary));
          RawClient thief = RawClient.connect(servers.clientPort(full))) {
        register(owner, "anna");
        owner.ok("LOGIN", CREDENTIALS.formatted("anna"));
        String token = thief.ok("LOGIN", CREDENTIALS.formatted("anna")).path("token").asString();

        shim.set(full, "full 1");
        ServerProcesses.await(
            "the server notices its full disk",
            () -> {
              owner.ask("SEND", NOTE.formatted("anna"));
              return servers.status(full).path("avoided").asBoolean();
            });
        revoke(Revocation.LOGOUT_ALL, owner, "anna");

        while (thief.nextOrEnd().isPresent()) {
          // The thief ignores the request to use another server.
        }
        try (RawClient again = RawClient.connect(servers.clientPort(full))) {
          again.error("SHUTTING_DOWN", "LOGIN", TOKEN.formatted(token));
        }
      }
      servers.passed();
    }
  }

  @Test
  void returningServerAcceptsNoTokenThatWasRevokedWhileItWasDown() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.createWithProxies(
            3, ServerProcesses.LONG_ELECTION_TIMEOUT, ServerProcesses.FAST_WRITES)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      servers.awaitVoters(servers.all(), servers.all());
      int returning = servers.allBut(primary).getFirst();
      try (RawClient owner = RawClient.connect(servers.clientPort(primary))) {
        register(owner, "anna");
        String token = owner.ok("LOGIN", CREDENTIALS.formatted("anna")).path("token").asString();
        try (RawClient thief = RawClient.connect(servers.clientPort(returning))) {
          thief.ok("LOGIN", TOKEN.formatted(token));
        }
        servers.signal(returning, "TERM");
        servers.awaitExit(returning);
        // The server needs about three seconds to receive what precedes the revocation.
        for (int i = 0; i < 120; i++) {
          owner.ok("SEND", "{'to':'@anna','text':'%s'}".formatted("x".repeat(8_000)));
          owner.discardEvents();
        }
        revoke(Revocation.LOGOUT_ALL, owner, "anna");
        servers.throttle(returning, 300_000);

        servers.start(returning);
        // Without a primary, a server relies on its own copy.
        servers.awaitPrimary(List.of(primary, returning));
        ServerProcesses.await(
            "the token is rejected for good",
            () -> {
              try (RawClient thief = RawClient.connect(servers.clientPort(returning))) {
                JsonNode reply = thief.ask("LOGIN", TOKEN.formatted(token));
                assertEquals("ERROR", reply.path("type").asString(), reply::toString);
                return reply.path("payload").path("code").asString().equals("BAD_CREDENTIALS");
              }
            });
      }
      servers.passed();
    }
  }

  @Test
  void anotherClientCannotTakeOverAPasswordChange() throws Exception {
    // Two cold servers hash two passwords each at once, which can take over 5 s on a busy machine.
    try (ServerProcesses servers =
        ServerProcesses.createWithProxies(
            3, ServerProcesses.LONG_ELECTION_TIMEOUT, "request.timeout=20s")) {
      servers.startAll();
      for (Thief thief : Thief.values()) {
        attemptTakeover(thief, servers);
      }
      servers.passed();
    }
  }

  /// The client has two connections, as during a failover. Its password change fails on one of
  /// them, and is committed through the other.
  @Test
  void aClientThatRetriesItsPasswordChangeStaysSignedInAndCanWrite() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.createWithProxies(3, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      int backup = servers.allBut(primary).getFirst();
      String change = NEW_PASSWORD.formatted("of the owner");
      try (RawClient first = RawClient.connect(servers.clientPort(primary));
          RawClient second = RawClient.connect(servers.clientPort(backup));
          RawClient bystander = RawClient.connect(servers.clientPort(backup))) {
        register(first, "anna");
        String old = first.ok("LOGIN", CREDENTIALS.formatted("anna")).path("token").asString();
        second.ok("LOGIN", TOKEN.formatted(old));
        bystander.ok("LOGIN", TOKEN.formatted(old));

        servers.isolate(backup);
        JsonNode failed = second.ask("SET_PASSWORD", change, REQUEST_ID);
        assertTrue(failed.path("payload").path("retry").asBoolean(), failed::toString);
        // The user submits the form again. That must not make the server forget the first attempt.
        second.error("BUSY", "SET_PASSWORD", change, "'request_id':'again'");
        first.ok("SET_PASSWORD", change, REQUEST_ID);
        servers.heal();
        awaitSignedOut(bystander, "a connection that did not send the new password");

        String token = second.ok("SET_PASSWORD", change, REQUEST_ID).path("token").asString();
        second.ok("SEND", NOTE.formatted("anna"), "'request_id':'next'");
        bystander.ok("LOGIN", TOKEN.formatted(token));
      }
      servers.passed();
    }
  }

  /// Retries, because a cold server on a busy machine can need over 5 s to hash a password.
  private static void register(RawClient client, String name) throws InterruptedException {
    ServerProcesses.await(
        name + " has signed up",
        () ->
            client
                .ask("REGISTER", CREDENTIALS.formatted(name), SIGN_UP_ID)
                .path("type")
                .asString()
                .equals("OK"));
  }

  private static void attemptTakeover(Thief kind, ServerProcesses servers) throws Exception {
    int primary = servers.awaitPrimary();
    int backup = servers.allBut(primary).getFirst();
    String name = kind.name().toLowerCase(Locale.ROOT);
    try (RawClient owner = RawClient.connect(servers.clientPort(primary));
        RawClient thief = RawClient.connect(servers.clientPort(backup))) {
      owner.ok("REGISTER", CREDENTIALS.formatted(name));
      String token = owner.ok("LOGIN", CREDENTIALS.formatted(name)).path("token").asString();
      thief.ok(
          "LOGIN",
          kind == Thief.COPIED_TOKEN ? TOKEN.formatted(token) : CREDENTIALS.formatted(name));
      String change =
          kind == Thief.WITH_USERNAME
              ? NEW_PASSWORD.replace("{", "{'username':'" + name + "',")
              : NEW_PASSWORD;

      servers.isolate(backup);
      String stolen = thief.send("SET_PASSWORD", change.formatted("of the thief"), REQUEST_ID);
      owner.ok("SET_PASSWORD", change.formatted("of the owner"), REQUEST_ID);
      servers.heal();

      assertFalse(thief.reply(stolen).path("payload").path("token").isString(), kind.name());
      awaitSignedOut(thief, "the thief " + kind);
    }
  }

  private static void awaitSignedOut(RawClient client, String who) throws Exception {
    ServerProcesses.await(
        who + " is signed out",
        () ->
            client
                .ask("SESSIONS", "{}")
                .path("payload")
                .path("code")
                .asString("")
                .equals("NOT_LOGGED_IN"));
  }

  private static void writeAfter(Revocation revocation, ServerProcesses servers) throws Exception {
    int primary = servers.awaitPrimary();
    int backup = servers.allBut(primary).getFirst();
    String name = revocation.name().toLowerCase(Locale.ROOT);
    try (RawClient owner = RawClient.connect(servers.clientPort(primary));
        RawClient thief = RawClient.connect(servers.clientPort(backup))) {
      owner.ok("REGISTER", CREDENTIALS.formatted(name));
      Commands.ok(servers, "user", "admin", name);
      owner.ok("LOGIN", CREDENTIALS.formatted(name));
      thief.ok("LOGIN", CREDENTIALS.formatted(name));
      ServerProcesses.await("the thief's session is listed", () -> !otherSessions(owner).isEmpty());

      servers.isolate(backup);
      revoke(revocation, owner, name);
      String stolen = thief.send("SEND", NOTE.formatted(name), REQUEST_ID);
      String administrative = thief.send("CREATE_ACCOUNT", CREDENTIALS.formatted(name + "friend"));
      servers.heal();
      // The code is NOT_LOGGED_IN, unless reconnecting takes so long that the requests expire
      // first.
      JsonNode sent = thief.reply(stolen);
      JsonNode created = thief.reply(administrative);
      assertAll(
          revocation.name(),
          () -> assertEquals("ERROR", sent.path("type").asString(), "SEND: " + sent),
          () ->
              assertEquals("ERROR", created.path("type").asString(), "CREATE_ACCOUNT: " + created));

      assertEquals(1, owner.ok("SEND", NOTE.formatted(name)).path("seq").asInt());
      assertEquals(
          2,
          owner.ok("SEND", NOTE.formatted(name), REQUEST_ID).path("seq").asInt(),
          "a valid login can still use the request id");
    }
  }

  /// Revokes the account's other logins, and leaves `owner` signed in.
  private static void revoke(Revocation revocation, RawClient owner, String name)
      throws IOException {
    switch (revocation) {
      case PASSWORD_CHANGE -> owner.ok("SET_PASSWORD", NEW_PASSWORD.formatted("of the owner"));
      case LOGOUT_ALL -> {
        owner.ok("LOGOUT", "{'all':true}");
        owner.ok("LOGIN", CREDENTIALS.formatted(name));
      }
      case END_SESSION ->
          owner.ok("END_SESSION", "{'session':%d}".formatted(otherSessions(owner).getFirst()));
    }
  }

  private static List<Long> otherSessions(RawClient client) throws IOException {
    List<Long> ids = new ArrayList<>();
    for (JsonNode session : client.ok("SESSIONS", "{}").path("sessions")) {
      if (!session.has("current")) {
        ids.add(session.path("session").asLong());
      }
    }
    return ids;
  }
}
