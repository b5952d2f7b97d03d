package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import holdfast.client.ChatClient;
import holdfast.client.Notice;
import holdfast.console.SavedSessions.Saved;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// A signed-in console session. It creates the session's parts, and passes input lines, events and
/// ticks to them under the [SessionLock]. No part refers back to this class.
final class Chat {
  /// How long the console waits at exit for pending messages to be acknowledged.
  private static final long QUIT_TIMEOUT_MS = 10_000;

  /// How long the console waits at exit for pending messages to be acknowledged, if it can save
  /// them for the next start. If it cannot save them, it waits for `QUIT_TIMEOUT_MS`.
  private static final long QUIT_TIMEOUT_SAVED_MS = 3_000;

  /// How long quitting waits for the last read marks to be acknowledged.
  private static final long MARKS_TIMEOUT_MS = 2_000;

  private final SessionLock lock = new SessionLock(this::refresh);
  private final KnownNames names = new KnownNames();
  private final OpenConversation selection = new OpenConversation();
  private final ReplyGuard replyGuard = new ReplyGuard(selection);
  private final LastSent lastSent = new LastSent(selection);
  private final ScriptMessages written = new ScriptMessages();
  private final SessionSaver saver;
  private final UserInterface ui;
  private final Connection connection;
  private final Requests requests;
  private final LookupQueue lookups;
  private final Preferences preferences;
  private final Questions questions;
  private final Conversations conversations;
  private final Withdrawals withdrawals;
  private final Outbox outbox;
  private final Activity activity;
  private final SenderMarks senderMarks;
  private final Pager pager;
  private final Navigator navigator;
  private final Input input;
  private final StatusLine statusLine;
  private final MessageEvents messageEvents;
  private final RoomEvents roomEvents;
  private final Commands commands;

  /// Must be called on the thread that will call `read`.
  ///
  /// @param saver saves the state that the next start restores
  Chat(ChatClient client, UserInterface ui, SessionSaver saver, boolean isAdministrator) {
    this.ui = ui;
    this.saver = saver;
    connection = new Connection(ui, client);
    requests = new Requests(ui, lock, client, connection, lastSent::onLineFailed);
    lookups = new LookupQueue(ui, requests);
    preferences = new Preferences(requests);
    questions = new Questions(ui, lastSent);
    conversations =
        new Conversations(ui, requests, preferences, names, selection, this::onDiscarded);
    senderMarks = new SenderMarks(ui, requests);
    var printer =
        new MessagePrinter(
            ui, requests, preferences, names, conversations, replyGuard, senderMarks);
    var search = new Search(ui, requests, printer, replyGuard);
    withdrawals = new Withdrawals(ui, lock, requests);
    outbox =
        new Outbox(
            ui,
            lock,
            requests,
            lookups,
            conversations,
            printer,
            lastSent,
            withdrawals,
            written,
            new AllMentionCheck(ui, requests, lookups, questions));
    activity = new Activity(ui, requests, conversations);
    pager = new Pager(ui, requests, selection, conversations, outbox, printer, search);
    navigator = new Navigator(selection, conversations, outbox, activity, pager);
    var nameLookups = new NameLookups(ui, requests, lookups, names, conversations, navigator);
    input = new Input(ui, lock, conversations, questions, lastSent);
    statusLine = new StatusLine(ui, connection, names, conversations, preferences, outbox);
    messageEvents =
        new MessageEvents(
            ui, requests, preferences, conversations, printer, outbox, activity, replyGuard);
    roomEvents = new RoomEvents(ui, requests, names, conversations, nameLookups);
    commands =
        new Commands(
            new SendCommands(
                ui,
                conversations,
                selection,
                outbox,
                lastSent,
                questions,
                navigator,
                pager,
                nameLookups),
            new ConversationCommands(
                ui, requests, names, conversations, navigator, pager, nameLookups),
            new HistoryCommands(ui, requests, conversations, pager, search, replyGuard),
            new ThreadCommands(
                ui,
                requests,
                names,
                conversations,
                printer,
                outbox,
                questions,
                search,
                lastSent,
                replyGuard),
            new MessageCommands(
                ui, requests, names, conversations, lookups, outbox, lastSent, written, questions),
            new JoinCommands(
                ui, requests, selection, conversations, navigator, pager, nameLookups, input),
            new LeaveCommand(
                ui, requests, selection, conversations, outbox, questions, isAdministrator),
            new RoomCommands(ui, requests, names, conversations, nameLookups, questions),
            new AccountCommands(ui, requests, names, conversations),
            new PreferenceCommands(ui, requests, conversations, preferences),
            search,
            new References(ui, conversations, search, written),
            questions,
            navigator,
            input,
            ui);
  }

  UserInterface ui() {
    return ui;
  }

  /// Updates the prompt and the status line after an action.
  private void refresh() {
    if (ui.screen() instanceof TerminalScreen terminal && input.ended().isEmpty()) {
      conversations.publishNewestOwn();
      terminal.status(statusLine.text());
      terminal.prompt(input.prompt());
    }
  }

  /// Forgets all that refers to a conversation's seqs, which may now belong to other messages.
  private void onDiscarded(String name) {
    written.forget(name);
    lastSent.forgetIf(last -> last.seq() > 0 && last.conversation().equals(name));
    if (name.equals(selection.name())) {
      questions.line().abandon();
    }
  }

  // ---- the input thread

  /// Loads the account's settings, and the conversations that follow the `first` page.
  CompletableFuture<Void> load(OkPayload.Conversations first) {
    return lock.call(() -> CompletableFuture.allOf(preferences.load(), conversations.learn(first)));
  }

  long unreadCount(OkPayload.Conversation listed) {
    return lock.call(() -> conversations.unreadCount(listed));
  }

  /// Prints the welcome message and restores the saved session. On a terminal, also loads the data
  /// for the status line and for completion.
  void start(String welcome, Saved saved, String opened) {
    ui.info(welcome);
    lock.run(() -> restore(saved, opened));
  }

  private void restore(Saved saved, String opened) {
    if (ui.isTerminal()) {
      saved.drafts().forEach((name, text) -> conversations.get(name).draft = text);
      saved
          .drafts()
          .forEach((name, text) -> {
            if (!text.isEmpty()) {
              conversations.followAlias(name);
            }
          });
      var _ = Listing.users("*").forEach(requests::send, names::learn);
      var _ = Listing.rooms("*").forEach(requests::send, names::learn);
    }
    outbox.restore(saved.unsent());
    saved.withdrawn().forEach(withdrawals::add);
    if (!ui.isScript() && !opened.isEmpty()) {
      navigator.enter(opened);
    }
    if (!ui.isScript()) {
      // No event reports that the primary was lost before the sign-in.
      var _ = requests.send(ClientRequest.Status::new, OkPayload.Status.class);
      // A mention stays unread until it is seen, even if its conversation has been read.
      requests.askQuietly(
          new ClientRequest.Mentions(PLAIN, true, Optional.empty(), 1),
          OkPayload.Mentions.class,
          page -> {
            if (page.unread() > 0) {
              ui.info(TextTable.count(page.unread(), "unread message") + " for you: /mentions");
            }
          });
    }
  }

  /// Reads and executes lines until the user quits or is signed out.
  ///
  /// @param follows whether to keep printing events after the end of the input
  Input.End read(boolean follows) {
    ui.terminal()
        .ifPresent(
            full -> full.configure(names.completion(), input::editCommand, activity::onInput));
    Thread ticks = Thread.ofVirtual().name("console-ticks").start(this::runPeriodicTasks);
    lock.await(this::isReadyForLine);
    while (input.ended().isEmpty()) {
      Optional<String> line = input.readLine();
      if (line.isPresent()) {
        lock.run(() -> execute(line.get()));
        if (!lock.call(withdrawals::unresolved).isEmpty()) {
          save(); // The process may be killed before the next tick.
        }
      } else if (follows) {
        lock.await(() -> input.ended().isPresent());
      } else {
        lock.run(() -> input.end(Input.End.QUIT));
      }
      lock.await(this::isReadyForLine);
    }
    finish();
    ticks.interrupt();
    return input.ended().orElseThrow();
  }

  /// Without a terminal, pending output precedes the next line.
  private boolean isReadyForLine() {
    return ui.isScript()
        ? requests.isIdle() && outbox.sending() == 0
        : ui.isTerminal() || requests.isIdle() || connection.isOutage();
  }

  private void execute(String line) {
    activity.onInput();
    // A script must not depend on whether a tick has already marked its history as read.
    var _ = requests.awaitBriefly(ui.isScript() ? activity.markRead() : Requests.DONE);
    requests.attempt(questions.onLine(line).orElse(() -> commands.run(line)));
  }

  /// Waits briefly for pending messages and read marks to be acknowledged, and saves the session.
  private void finish() {
    var _ = lock.call(() -> questions.onLine("")); // Abandons an open question.

    var _ = lock.succeeds(lock.call(lookups::drained), MARKS_TIMEOUT_MS);
    lock.run(() -> outbox.await(saver.keeps() ? QUIT_TIMEOUT_SAVED_MS : QUIT_TIMEOUT_MS));
    lock.await(withdrawals::isIdle, QUIT_TIMEOUT_SAVED_MS);
    save();
    // If this fails, the messages stay unread until a client shows them again.
    var _ = lock.succeeds(lock.call(activity::markReadAtExit), MARKS_TIMEOUT_MS);
    if (!lock.succeeds(lock.call(preferences::lastListChange), MARKS_TIMEOUT_MS)) {
      ui.error("Your last /ignore or /highlight may not be stored. Check it at the next start.");
    }
    ui.flush();
    requests.close();
    lock.run(outbox::cancel);
    if (lock.call(lookups::hasUnheldLines)) {
      ui.error(
          "Some input lines were not executed: no server answered in time to look up the names in them.");
    }
    ui.terminal().ifPresent(full -> full.status(""));
  }

  /// Returns lines that list the messages that no server had acknowledged when `read` returned.
  ///
  /// @param kept whether the messages are saved for the next start
  List<String> describeUnconfirmed(boolean kept) {
    return lock.call(() -> outbox.describeUnconfirmed(connection, kept));
  }

  // ---- the listener thread

  boolean isFinished() {
    return requests.isClosed();
  }

  void onNotice(Notice notice) {
    lock.run(() -> {
      switch (notice) {
        case Notice.Connected(var found) -> {
          connection.onConnected(found.serverId());
          outbox.onConnected();
          senderMarks.onConnected();
          // The events that were missed follow, and the settings decide how they are shown.
          var _ = requests.awaitBriefly(ui.isScript() ? Requests.DONE : preferences.load());
        }
        case Notice.Lost _ -> connection.onDisconnected(0);
        case Notice.Connecting(var searching) -> connection.onDisconnected(searching.toMillis());
        case Notice.Reset() -> reload();
        case Notice.LoggedOut _ -> input.end(Input.End.SIGNED_OUT);
        case Notice.FailedOver _,
            Notice.SlowConsumer _,
            Notice.Untrusted _,
            Notice.OtherCluster _ -> {}
      }
    });
  }

  /// Reloads the open conversation and the unread counts after events were missed.
  private void reload() {
    conversations.reset();
    if (!ui.isScript() && !conversations.current().isEmpty()) {
      pager.show(conversations.current(), true);
    } else {
      var _ = conversations.list(conversations.current());
    }
  }

  void onEvent(ServerEvent event) {
    ui.event(event);
    lock.run(() -> {
      switch (event) {
        case ServerEvent.Message message -> messageEvents.onMessage(message);
        case ServerEvent.MessageEdited edited -> messageEvents.onEdited(edited);
        case ServerEvent.MessageDeleted deleted -> messageEvents.onDeleted(deleted);
        case ServerEvent.Reaction reaction -> messageEvents.onReaction(reaction);
        case ServerEvent.Typing(var name, var who) -> messageEvents.onTyping(name, who);
        case ServerEvent.Read(var name, var who, var seq, _) when who.equals(ui.me()) ->
            conversations.onRead(name, seq);
        case ServerEvent.Preference(var name, var value) when !ui.isScript() ->
            preferences.onStored(name, value);
        case ServerEvent.Expired(var name, var seq, _) -> conversations.onExpired(name, seq);
        case ServerEvent.Renamed(var old, var name, _) when !old.equals(name) ->
            conversations.onRenamed(old, name);
        case ServerEvent.Profile profile -> senderMarks.onProfile(profile.username());
        case ServerEvent.Room room -> roomEvents.onRoom(room);
        case ServerEvent.Announcement(var text, var time, _) -> {
          ui.info("Announcement, " + ui.dates().dayAndTime(time) + ": " + text);
          ui.alert("Announcement: " + text);
        }
        case ServerEvent.Presence _,
            ServerEvent.Renamed _,
            ServerEvent.Read _,
            ServerEvent.Seen _,
            ServerEvent.CaughtUp _,
            ServerEvent.Preference _,
            ServerEvent.FilesRemoved _,
            ServerEvent.Cluster _ -> {}
      }
    });
  }

  // ---- the tick thread

  private void runPeriodicTasks() {
    try {
      while (input.ended().isEmpty()) {
        Thread.sleep(Activity.TICK_MS);
        var _ = lock.call(activity::markRead);
        lock.run(activity::sendTyping);
        lock.run(withdrawals::retryPostponed);
        save();
      }
      while (ui.screen() instanceof TerminalScreen terminal) {
        // Call `endInput` repeatedly, because the input thread may have started to read another
        // line just as the console ended.
        terminal.endInput();
        Thread.sleep(Activity.TICK_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Saves the state that the next start restores. The file is written without the lock, which the
  /// caller must not hold. Synchronized, so that an older state cannot overwrite a newer one.
  synchronized void save() {
    saver.save(
        selection.name(),
        lock.call(input::drafts),
        lock.call(outbox::all),
        lock.call(withdrawals::unresolved));
  }
}
