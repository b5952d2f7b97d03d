package holdfast.console;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAddress;
import holdfast.api.ServerEvent;
import holdfast.client.ChatClient;
import holdfast.client.ClientSettings;
import holdfast.client.Notice;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/// Handles notices and events from the client library. Before sign-in, there is no [Chat] yet.
/// Notices are then printed directly, while the delivery of an event blocks until the `Chat`
/// exists.
final class Events implements ChatClient.Listener, AutoCloseable {
  private final Output output;
  private final CompletableFuture<Optional<ServerAddress>> connected = new CompletableFuture<>();
  private final CompletableFuture<Chat> chatFuture = new CompletableFuture<>();
  private final CompletableFuture<ChatClient> client = new CompletableFuture<>();
  private final OutageReporter outages = new OutageReporter(this::info);
  private final Thread watcher = Thread.ofVirtual().unstarted(() -> outages.run(client.join()));
  private volatile Optional<String> logoutReason = Optional.empty();
  private volatile boolean hasRejectedServer;

  Events(Output output) {
    this.output = output;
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
    (chatFuture.isDone() ? chatFuture.join().out : output).info(text);
  }

  /// Waits for the first server that the client connects to.
  Optional<ServerAddress> firstServer(Duration timeout) {
    long millis = timeout.toMillis();
    return connected.completeOnTimeout(Optional.empty(), millis, TimeUnit.MILLISECONDS).join();
  }

  /// Returns true if a server has responded during the current search, but its key was rejected.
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
    } else if (notice instanceof Notice.Untrusted) {
      hasRejectedServer = true;
    } else if (notice instanceof Notice.LoggedOut(var why)) {
      logoutReason = Optional.of(why);
    }
    Optional<Chat> chat = Optional.ofNullable(chatFuture.getNow(null));
    if (chat.filter(Chat::isFinished).isEmpty()) {
      ConsoleTexts.notice(notice).ifPresent(text -> report(chat, notice, text));
      chat.ifPresent(open -> onNotice(open, notice));
    }
  }

  private void report(Optional<Chat> chat, Notice notice, String text) {
    boolean isOutage = ConsoleTexts.outage(client.join().availability()).isPresent();
    switch (notice) {
      // A script may end before a delayed line is printed.
      case Notice.FailedOver _ when isOutage || chat.filter(Chat::isScript).isEmpty() ->
          outages.onFailedOver(text);
      // Either a server does answer, or the status line says that none does.
      case Notice.Connecting _
          when isOutage || hasRejectedServer || chat.filter(Chat::isTerminal).isPresent() -> {}
      case Notice _ -> info(text);
    }
  }

  private static void onNotice(Chat chat, Notice notice) {
    switch (notice) {
      case Notice.Connected(var found) -> {
        chat.onConnected(found.serverId());
        // The events that were missed follow, and the settings decide how they are shown.
        var _ = chat.awaitLookup(chat.isScript() ? Chat.DONE : chat.preferences.load());
      }
      case Notice.Lost _ -> chat.onDisconnected(0);
      case Notice.Connecting(var searching) -> chat.onDisconnected(searching.toMillis());
      case Notice.Reset() -> chat.reload();
      case Notice.LoggedOut _ -> chat.end(Chat.End.SIGNED_OUT);
      case Notice.FailedOver _, Notice.SlowConsumer _, Notice.Untrusted _ -> {}
    }
  }

  @Override
  public void onEvent(ServerEvent event) {
    Chat chat = chatFuture.join();
    chat.out.event(event);
    switch (event) {
      case ServerEvent.Message message -> onMessage(chat, message);
      case ServerEvent.MessageEdited e ->
          onChange(
              chat,
              e.conversation(),
              e.seq(),
              m -> with(m, e.text(), Optional.of(e.edited()), false));
      case ServerEvent.MessageDeleted e ->
          e.seqs()
              .forEach(
                  seq -> onChange(chat, e.conversation(), seq, m -> with(m, "", m.edited(), true)));
      case ServerEvent.Reaction e -> onReaction(chat, e);
      case ServerEvent.Typing(var name, var who) -> chat.onTyping(name, who);
      case ServerEvent.Read(var name, var who, var seq, _) -> {
        if (who.equals(chat.me)) {
          chat.read(name, seq);
        }
      }
      case ServerEvent.Preference(var name, var value) when !chat.isScript() ->
          chat.preferences.onStored(name, value);
      case ServerEvent.Room room -> onRoom(chat, room);
      case ServerEvent.Announcement(var text, var time, _) -> {
        chat.out.info("Announcement, " + chat.dates().dayAndTime(time) + ": " + text);
        chat.alert("Announcement: " + text);
      }
      case ServerEvent.Presence _,
          ServerEvent.Profile _,
          ServerEvent.Seen _,
          ServerEvent.Preference _,
          ServerEvent.FilesRemoved _,
          ServerEvent.Cluster _ -> {}
    }
    chat.refresh();
  }

  private static void onMessage(Chat chat, ServerEvent.Message event) {
    String name = event.conversation();
    HistoryMessage message =
        new HistoryMessage(
            event.seq(),
            event.sender(),
            event.text(),
            event.time(),
            event.edited(),
            event.deleted(),
            event.replyTo(),
            Map.of(),
            event.requestId(),
            false,
            event.guest(),
            event.notice(),
            event.files(),
            event.all(),
            event.root(),
            event.notifies(),
            event.broadcast(),
            Optional.empty(),
            List.of());
    boolean sentHere = event.requestId().filter(chat.client::isOwn).isPresent();
    // The first message of a new group must notify, too.
    if (!chat.awaitLookup(chat.list(name))) {
      // The list may be queued behind further events, which must not all wait for it.
      chat.unread(name).isListed = true;
    }
    synchronized (chat) {
      Conversation in = chat.conversation(name);
      event.requestId().ifPresent(id -> chat.outbox.confirm(id, event.seq()));
      boolean isNew = chat.add(name, message);
      if (event.sender().equals(in.typist)) {
        in.typingUntil = 0;
      }
      boolean here = name.equals(chat.current());
      boolean shown = chat.isTerminal() ? here || sentHere : !sentHere || chat.isScript();
      if (isNew && shown && !(here && in.loading)) {
        chat.print(name, message, chat.current(), false);
      }
      Unread unread = chat.unread(name);
      if (sentHere) {
        unread.onPrinted(message);
        // Messages may have arrived while this one was waiting.
        unread.keepBacklog();
      }
      if (event.sender().equals(chat.me)) {
        unread.onRead(event.seq());
        chat.outbox.onOwnMessage(name, message);
      } else if (chat.preferences.ignores(event.sender())) {
        unread.onPrinted(message);
      } else if (!(here && chat.isWatched())) {
        alert(chat, event, message, isNew && !shown);
      }
    }
    if (event.requestId().filter(chat.outbox::isWithdrawn).isPresent()) {
      chat.change(
          new ClientRequest.Delete(RequestHeader.PLAIN, name, List.of(event.seq()), false), "");
    }
  }

  /// Alerts the user to a direct message, a message in a group, a mention or a highlight word:
  /// updates the mention count and rings the bell.
  ///
  /// @param isHidden true if the message itself was not printed. The alert then includes an
  ///   excerpt.
  private static void alert(
      Chat chat, ServerEvent.Message event, HistoryMessage message, boolean isHidden) {
    Unread unread = chat.unread(event.conversation());
    boolean named = chat.namesUser(message);
    if (named) {
      unread.onMention(event.seq());
    }
    boolean isRoom = event.conversation().startsWith("#");
    boolean wanted =
        unread.notifiesAll() && (!isRoom || event.root().isEmpty() || event.broadcast());
    if (!(named || wanted) || chat.preferences.isMuted(event.conversation())) {
      return;
    }
    chat.onShown(event.conversation());
    if (isHidden) {
      chat.printExcerpt(event.conversation(), message);
    }
    if (!chat.preferences.quiet) {
      String where = isRoom ? event.sender() + " in " + event.conversation() : event.conversation();
      chat.alert(where + ": " + event.text());
    }
  }

  private static HistoryMessage with(
      HistoryMessage message, String text, Optional<Long> edited, boolean deleted) {
    return new HistoryMessage(
        message.seq(),
        message.sender(),
        text,
        message.time(),
        edited,
        deleted,
        message.replyTo(),
        message.reactions(),
        message.requestId(),
        message.senderDeleted(),
        message.guest(),
        message.notice(),
        deleted ? List.of() : message.files(),
        message.all(),
        message.root(),
        message.notifies(),
        message.broadcast(),
        message.thread(),
        message.mentions());
  }

  private static void onChange(
      Chat chat, String name, long seq, UnaryOperator<HistoryMessage> change) {
    synchronized (chat) {
      chat.conversation(name).parents.remove(seq);
      HistoryMessage now =
          chat.conversation(name).messages.computeIfPresent(seq, (_, one) -> change.apply(one));
      if (now != null && (!chat.isTerminal() || name.equals(chat.current()))) {
        chat.print(name, now, chat.current(), false);
      }
    }
  }

  private static void onReaction(Chat chat, ServerEvent.Reaction event) {
    String name = event.conversation();
    if (!chat.isTerminal()) {
      onChange(chat, name, event.seq(), message -> message);
    } else if (name.equals(chat.current()) && !event.removed()) {
      synchronized (chat) {
        Optional.ofNullable(chat.conversation(name).messages.get(event.seq()))
            .ifPresent(message ->
                chat.out.info(
                    event.username() + " " + event.emoji() + " " + Chat.quoted(message.text())));
      }
    }
  }

  private static void onRoom(Chat chat, ServerEvent.Room event) {
    String room = event.room();
    boolean aboutMe = event.username().equals(chat.me);
    boolean isGone = aboutMe && (event.change().equals("left") || event.change().equals("kicked"));
    if (isGone) {
      chat.onLeft(room);
    } else if (aboutMe && List.of("joined", "created").contains(event.change())) {
      chat.onJoined(room);
    }
    event.title().ifPresent(title -> chat.learnTitle(room, title));
    if (chat.isTerminal() && aboutMe && event.change().equals("invited")) {
      Runnable print =
          () ->
              chat.out.info(
                  "%s invited you to %s (/join %s)".formatted(event.by(), chat.label(room), room));
      chat.ask(NameLookups.rooms(chat, room), _ -> print.run(), _ -> print.run());
      return;
    }
    boolean isShown =
        isGone
            ? event.change().equals("kicked")
            : !chat.isTerminal() || room.equals(chat.current());
    if (isShown) {
      ConsoleTexts.room(event, chat.me).ifPresent(chat.out::info);
    }
  }
}
