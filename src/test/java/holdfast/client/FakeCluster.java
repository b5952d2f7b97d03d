package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.IndexToken;
import holdfast.api.OkPayload;
import holdfast.api.ServerAddress;
import holdfast.api.ServerEvent;
import holdfast.api.TestPayloads;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;

/// State shared by the servers of a fake cluster: accounts, and messages in commit order, one per
/// request_id. It never fails; the servers' scripts add the faults.
public final class FakeCluster implements AutoCloseable {
  /// 1 Jan 2026 12:00 UTC, in ms.
  public static final long NOON = 1_767_268_800_000L;

  public static final String ID = "0123456789abcdef0123456789abcdef";

  private final String clusterId;
  private final List<FakeServer> servers = new CopyOnWriteArrayList<>();
  private final List<ServerEvent.Message> messages = new ArrayList<>();
  private final Map<String, Long> lastSeqs = new HashMap<>();
  private final Map<String, OkPayload.Sent> outcomes = new HashMap<>();
  private final Map<String, String> passwords = new HashMap<>();
  private final Map<String, String> preferences = new HashMap<>();
  private boolean tokensVoid;
  private boolean cursorsExpired;

  public FakeCluster() {
    this(ID);
  }

  public FakeCluster(String clusterId) {
    this.clusterId = clusterId;
  }

  public FakeServer server(String id) {
    FakeServer server = new FakeServer(this, id);
    servers.add(server);
    return server;
  }

  public synchronized void account(String name, String password) {
    passwords.put(name, password);
  }

  /// Stores a preference, or removes it, without an event.
  public synchronized void preference(String name, Optional<String> value) {
    preferences.compute(name, (_, _) -> value.orElse(null));
  }

  synchronized void revokeTokens() {
    tokensVoid = true;
  }

  /// Makes all cursors too old from now on.
  synchronized void expireCursors() {
    cursorsExpired = true;
  }

  /// Runs `steps` atomically, so that no login or message is handled in between.
  synchronized void atomically(Runnable steps) {
    steps.run();
  }

  public synchronized List<String> texts() {
    return messages.stream().map(ServerEvent.Message::text).toList();
  }

  OkPayload.Hello hello(String id, boolean knowsPrimary) {
    List<ServerAddress> members = servers.stream().map(FakeServer::member).toList();
    Optional<String> primary = knowsPrimary ? Optional.of("1") : Optional.empty();
    return TestPayloads.hello(
        1,
        "test",
        id,
        "BACKUP",
        3,
        primary,
        members,
        false,
        Optional.of(IndexToken.text(clusterId, messages.size())),
        true);
  }

  synchronized void login(FakeServer.Peer peer, ClientRequest.Login login) {
    boolean byToken = login.token().isPresent();
    String name =
        byToken ? login.token().get().substring("h1.".length()) : login.username().orElse("");
    boolean fits =
        byToken
            ? !tokensVoid && passwords.containsKey(name)
            : login.guest() != passwords.containsKey(name)
                && passwords.getOrDefault(name, "?").equals(login.password().orElse("?"));
    if (!fits) {
      peer.fail(login, ErrorCode.BAD_CREDENTIALS);
      return;
    }
    boolean reset =
        login
            .cursor()
            .filter(at -> cursorsExpired || EventCursor.positionIn(clusterId, at).isEmpty())
            .isPresent();
    String now = EventCursor.text(clusterId, messages.size(), 0);
    peer.loggedIn(name);
    peer.ok(
        login,
        new OkPayload.LoggedIn(
            name,
            "h1." + name,
            now,
            new OkPayload.Unread(3, 2),
            NOON,
            reset,
            Optional.empty(),
            login.guest(),
            false,
            false,
            false));
    if (login.cursor().isPresent() && !reset) {
      for (ServerEvent.Message missed : messages.subList(place(login), messages.size())) {
        peer.push(missed);
      }
    }
  }

  private int place(ClientRequest.Login login) {
    return Math.toIntExact(
        EventCursor.positionIn(clusterId, login.cursor().orElseThrow()).orElseThrow().id());
  }

  synchronized void send(FakeServer.Peer peer, ClientRequest.Send send) {
    peer.ok(send, take(send, peer.account()));
  }

  /// Stores a message as if it had been committed, and pushes it to all clients.
  synchronized OkPayload.Sent take(ClientRequest.Send send, String sender) {
    String requestId = send.header().requestId().orElseThrow();
    if (outcomes.containsKey(requestId)) {
      return outcomes.get(requestId);
    }
    List<OkPayload.FileInfo> files =
        send.files().stream()
            .map(file ->
                new OkPayload.FileInfo(
                    file.file(), file.name(), "text/plain", 1, Optional.empty(), 0, 0, false))
            .toList();
    ServerEvent.Message message =
        add(send.to(), sender, send.text(), Optional.of(requestId), files, List.of());
    OkPayload.Sent sent =
        new OkPayload.Sent(
            send.to(),
            message.seq(),
            message.time(),
            IndexToken.text(clusterId, messages.size()),
            OptionalInt.empty());
    outcomes.put(requestId, sent);
    return sent;
  }

  /// Adds a message to a conversation that all fake accounts share.
  public synchronized ServerEvent.Message add(
      String conversation, String sender, String text, Optional<String> requestId) {
    return add(conversation, sender, text, requestId, List.of(), List.of());
  }

  /// Adds a message that notifies an account, whatever its text.
  public synchronized void mention(String room, String sender, String text, String notified) {
    add(room, sender, text, Optional.empty(), List.of(), List.of(notified));
  }

  private ServerEvent.Message add(
      String conversation,
      String sender,
      String text,
      Optional<String> requestId,
      List<OkPayload.FileInfo> files,
      List<String> notifies) {
    long seq = lastSeqs.merge(conversation, 1L, Long::sum);
    ServerEvent.Message message =
        new ServerEvent.Message(
            conversation,
            seq,
            sender,
            text,
            NOON + messages.size() * 60_000L,
            Optional.empty(),
            requestId,
            Optional.empty(),
            false,
            false,
            false,
            false,
            files,
            Optional.empty(),
            notifies,
            false,
            EventCursor.text(clusterId, messages.size() + 1, 0));
    messages.add(message);
    for (FakeServer server : servers) {
      for (FakeServer.Peer peer : server.peers()) {
        if (!peer.account().isEmpty()) {
          peer.push(message);
        }
      }
    }
    return message;
  }

  synchronized void other(FakeServer.Peer peer, ClientRequest request) {
    OkPayload.Written written =
        new OkPayload.Written(IndexToken.text(clusterId, messages.size()), OptionalInt.empty());
    switch (request) {
      case ClientRequest.Register register -> {
        passwords.put(register.username(), register.password());
        peer.ok(
            request,
            new OkPayload.Registered(register.username(), written.index(), OptionalInt.empty()));
      }
      case ClientRequest.History history -> peer.ok(request, history(history));
      case ClientRequest.Conversations _ -> peer.ok(request, conversations());
      case ClientRequest.Users users when isOtherName(users.pattern(), "bob") ->
          peer.ok(request, new OkPayload.Users(List.of(), false));
      case ClientRequest.Users _ ->
          peer.ok(
              request,
              new OkPayload.Users(List.of(TestPayloads.user("bob", true, NOON, false)), false));
      case ClientRequest.Members _ ->
          peer.ok(request, new OkPayload.Members(List.of(), false, Optional.empty()));
      case ClientRequest.Preferences _ ->
          peer.ok(request, new OkPayload.Preferences(preferences, Optional.empty()));
      case ClientRequest.SetPreference set -> {
        preference(set.name(), set.value());
        peer.ok(request, written);
      }
      case ClientRequest.Write _ -> peer.ok(request, written);
      case ClientRequest _ -> peer.fail(request, ErrorCode.INTERNAL);
    }
  }

  private OkPayload.History history(ClientRequest.History asked) {
    List<OkPayload.HistoryMessage> all =
        messages.stream()
            .filter(m -> m.conversation().equals(asked.conversation()))
            .filter(m -> asked.before().isEmpty() || m.seq() < asked.before().get())
            .filter(m -> m.seq() > asked.after().orElse(0L))
            .map(m ->
                new OkPayload.HistoryMessage(
                    m.seq(),
                    m.sender(),
                    m.text(),
                    m.time(),
                    m.replyTo(),
                    Map.of(),
                    m.requestId(),
                    false))
            .toList();
    int count = Math.min(all.size(), asked.limit());
    int from = asked.after().isPresent() ? 0 : all.size() - count;
    return new OkPayload.History(all.subList(from, from + count), count < all.size());
  }

  private static OkPayload.Conversations conversations() {
    OkPayload.LastMessage last = new OkPayload.LastMessage(9, "bob", "see you", NOON, false);
    return new OkPayload.Conversations(
        List.of(
            TestPayloads.conversation("@bob", 9, 7, 2, 0, Optional.of(last)),
            TestPayloads.conversation("#team", 4, 3, 1, 0, Optional.empty())),
        false,
        Optional.empty());
  }

  @Override
  public void close() {
    servers.forEach(FakeServer::close);
  }

  /// Returns whether `pattern` is exactly a name other than `name`. A match would make it an alias.
  public static boolean isOtherName(String pattern, String name) {
    return !pattern.contains("*") && !pattern.replace("#", "").equals(name);
  }
}
