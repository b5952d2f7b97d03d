package holdfast.console;

import holdfast.api.ServerAddress;
import holdfast.api.ServerEvent;
import holdfast.client.ChatClient;
import holdfast.client.ClientSettings;
import holdfast.client.Notice;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Handles notices and events from the client library. Before sign-in, there is no [Chat] yet.
/// Notices are then printed directly, while the delivery of an event blocks until the `Chat`
/// exists.
final class Events implements ChatClient.Listener, AutoCloseable {
  private final Output output;
  private final boolean canAsk;

  /// A server of another cluster that has responded before the client's own.
  private final CompletableFuture<ServerAddress> offered = new CompletableFuture<>();

  private final CompletableFuture<Optional<ServerAddress>> connected = new CompletableFuture<>();
  private final CompletableFuture<Chat> chatFuture = new CompletableFuture<>();
  private final CompletableFuture<ChatClient> client = new CompletableFuture<>();
  private final OutageReporter outages = new OutageReporter(this::info);
  private final Thread watcher = Thread.ofVirtual().unstarted(() -> outages.run(client.join()));
  private volatile Optional<String> logoutReason = Optional.empty();
  private volatile boolean hasRejectedServer;

  /// @param canAsk whether a user reads the output, and can answer
  Events(Output output, boolean canAsk) {
    this.output = output;
    this.canAsk = canAsk;
  }

  /// Opens the client that this object listens to, and that `close` closes.
  ChatClient open(ClientSettings settings) {
    client.complete(ChatClient.open(settings, this));
    watcher.start();
    return client.join();
  }

  @Override
  public void close() {
    watcher.interrupt();
    var _ = client.thenAccept(ChatClient::close);
  }

  private void info(String text) {
    (chatFuture.isDone() ? chatFuture.join().ui() : output).info(text);
  }

  /// Waits for the first server that the client connects to.
  ///
  /// @param switches asks the user whether to use another cluster that has responded first
  Optional<ServerAddress> firstServer(Duration timeout, BooleanSupplier switches) {
    long millis = timeout.toMillis();
    var _ =
        CompletableFuture.anyOf(offered, connected)
            .completeOnTimeout(null, millis, TimeUnit.MILLISECONDS)
            .join();
    if (!offered.isDone()) {
      return connected.getNow(Optional.empty());
    }
    if (switches.getAsBoolean() && client.join().switchCluster()) {
      return Optional.of(offered.join());
    }
    return connected.completeOnTimeout(Optional.empty(), millis, TimeUnit.MILLISECONDS).join();
  }

  /// Handles another cluster. If it has taken over the addresses, a script follows it, and so does
  /// a user who has yet to sign in there. Otherwise only the user's decision changes clusters.
  private void onOtherCluster(Notice.OtherCluster other, String text) {
    if (canAsk && chatFuture.isDone()) {
      info(text + ". /switch changes to it. Until then, messages wait for your own cluster.");
    } else if (other.hasReplaced()) {
      info(text + ".");
      var _ = client.join().switchCluster();
    } else if (canAsk && !connected.isDone()) {
      info(text + ".");
      offered.complete(other.server());
    } else {
      info(
          text
              + ". It is not used. To change to it, give only its addresses, or start `chat` at a terminal and confirm it.");
    }
  }

  /// Returns true if a server has responded during the current search, but was rejected for its key
  /// or its cluster.
  boolean hasRejectedServer() {
    return hasRejectedServer;
  }

  /// Returns the server's reason if a server ended the session.
  Optional<String> logoutReason() {
    return logoutReason;
  }

  void setChat(Chat chat) {
    chatFuture.complete(chat);
  }

  @Override
  public void onNotice(Notice notice) {
    if (notice instanceof Notice.Connected(var server)) {
      connected.complete(Optional.of(server));
      hasRejectedServer = false;
    } else if (notice instanceof Notice.Untrusted || notice instanceof Notice.OtherCluster) {
      hasRejectedServer = true;
    } else if (notice instanceof Notice.LoggedOut(var why)) {
      logoutReason = Optional.of(why);
    }
    Optional<Chat> chat = Optional.ofNullable(chatFuture.getNow(null));
    if (chat.filter(Chat::isFinished).isEmpty()) {
      ConsoleTexts.notice(notice).ifPresent(text -> report(chat.map(Chat::ui), notice, text));
      chat.ifPresent(open -> open.onNotice(notice));
    }
  }

  private void report(Optional<UserInterface> ui, Notice notice, String text) {
    boolean isOutage = ConsoleTexts.outage(client.join().availability()).isPresent();
    switch (notice) {
      // A script may end before a delayed line is printed.
      case Notice.FailedOver _ when isOutage || ui.filter(UserInterface::isScript).isEmpty() ->
          outages.onFailedOver(text);
      // Either a server does answer, or the status line says that none does.
      case Notice.Connecting _
          when isOutage
              || hasRejectedServer
              || ui.filter(UserInterface::isTerminal).isPresent() -> {}
      case Notice.OtherCluster other -> onOtherCluster(other, text);
      case Notice _ -> info(text);
    }
  }

  @Override
  public void onEvent(ServerEvent event) {
    chatFuture.join().onEvent(event);
  }
}
