package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatClient;
import holdfast.client.ChatException;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests that a guest fails over when its server is killed, and that a later guest with the same
/// name inherits nothing.
@Tag("nightly")
final class GuestsIT {
  private static final String PASSWORD = "correct horse";

  /// Returns a client that tries server `first` before the others.
  private static ChatClient client(ServerProcesses servers, int first) {
    List<HostPort> all =
        servers.all().stream()
            .map(number -> (number + first - 2) % servers.all().size() + 1)
            .map(number -> new HostPort("127.0.0.1", servers.clientPort(number)))
            .toList();
    return ChatClient.open(ClientSettings.of(all, "guests-it"));
  }

  private static List<String> members(ChatClient client) throws Exception {
    return ChatClient.await(
            client.ask(
                new ClientRequest.Members(RequestHeader.PLAIN, "#class", Optional.empty(), 10),
                OkPayload.Members.class))
        .members()
        .stream()
        .map(OkPayload.MemberInfo::username)
        .toList();
  }

  private static void write(ChatClient client, ClientRequest.Write request) {
    ChatClient.await(client.ask(request, OkPayload.Written.class));
  }

  /// Waits until bob is the only member. His server may learn later than others that the guest has
  /// left.
  private static void awaitAlone(ChatClient bob) throws InterruptedException {
    ServerProcesses.await(
        "the guest to be gone",
        () -> {
          try {
            return members(bob).equals(List.of("bob"));
          } catch (Exception e) {
            return false;
          }
        });
  }

  @Test
  void guestsSurviveServerFailureAndAreRemovedWhenTheyLeave() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(3)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      Commands.ok(servers, "registration", "guests");
      try (ChatClient teacher = client(servers, primary % 3 + 1);
          ChatClient anna = client(servers, primary)) {
        ChatClient.await(teacher.register("bob", PASSWORD));
        ChatClient.await(teacher.login("bob", PASSWORD));
        write(teacher, new ClientRequest.CreateRoom(RequestHeader.PLAIN, "#class", "", false));
        assertTrue(
            ChatClient.await(
                    anna.ask(
                        ClientRequest.Login.asGuest(RequestHeader.PLAIN, "anna"),
                        OkPayload.LoggedIn.class))
                .guest());
        write(anna, new ClientRequest.JoinRoom(RequestHeader.PLAIN, "#class"));
        ChatClient.await(anna.send("#class", "before"));
        int lost = Integer.parseInt(anna.server().orElseThrow().serverId());
        servers.kill(lost);
        ChatClient.await(anna.send("#class", "after"));
        assertEquals(List.of("anna", "bob"), members(teacher));
        servers.start(lost);
        ChatClient.await(
            anna.ask(
                new ClientRequest.Logout(RequestHeader.PLAIN, true, false), OkPayload.Empty.class));
        awaitAlone(teacher);

        ChatClient.await(
            anna.ask(
                ClientRequest.Login.asGuest(RequestHeader.PLAIN, "anna"),
                OkPayload.LoggedIn.class));
        assertEquals(
            List.of(),
            ChatClient.await(
                    anna.ask(
                        new ClientRequest.Conversations(RequestHeader.PLAIN, Optional.empty(), 10),
                        OkPayload.Conversations.class))
                .conversations());
        write(anna, new ClientRequest.JoinRoom(RequestHeader.PLAIN, "#class"));
        List<OkPayload.HistoryMessage> old =
            ChatClient.await(anna.history("#class", 10)).messages();
        assertEquals(
            List.of("before", "after"), old.stream().map(OkPayload.HistoryMessage::text).toList());
        assertFalse(old.getFirst().sender().equals("anna"));
        assertEquals(
            "FORBIDDEN",
            org.junit.jupiter.api.Assertions.assertThrows(
                    ChatException.Rejected.class,
                    () ->
                        write(
                            anna,
                            new ClientRequest.Delete(
                                RequestHeader.PLAIN, "#class", List.of(1L), false)))
                .code()
                .name());
      }
      // The second guest has disconnected without signing out, and must be removed too.
      try (ChatClient watcher = client(servers, 1)) {
        ChatClient.await(watcher.login("bob", PASSWORD));
        awaitAlone(watcher);
      }
      servers.passed();
    }
  }
}
