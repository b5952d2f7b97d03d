package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.InvalidRequestException;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAddress;
import holdfast.client.ChatClient;
import holdfast.client.ChatException;
import holdfast.console.LineRenderer.Dates;
import holdfast.console.Output.PrintedMessage;
import holdfast.console.SavedSessions.Saved;
import holdfast.console.SavedSessions.Unsent;
import holdfast.util.Emoji;
import holdfast.wire.ErrorMessages;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/// A signed-in console session. `read` passes input lines to [Commands], which send requests.
/// Responses and events are printed as they arrive.
///
/// On a terminal, only the open conversation is printed in full. Direct messages and mentions in
/// other conversations appear as excerpts, and a status line counts unread messages. Without a
/// terminal, everything is printed.
///
/// This object's monitor guards its state. No thread waits for a server while holding it.
final class Chat {
  /// The number of messages that are printed when a conversation is opened without a terminal. On a
  /// terminal, at least twice this number is printed. If more messages than that are unread, up to
  /// `OPENED_MAX` are printed.
  private static final int OPENED_MIN = 10;

  private static final int OPENED_MAX = 100;

  /// How far back a command such as `/edit` looks for its target on a terminal if no message number
  /// is given. Older messages have scrolled off the screen, so the user is unlikely to mean them.
  private static final int RECENT_MESSAGES = 20;

  /// The most lines and characters that a text may have before the user must confirm it with a
  /// second Enter. A longer text may have been pasted by mistake.
  private static final int LINES_MAX = 20;

  private static final int CHARACTERS_MAX = 2_000;

  /// Maximum width of a quoted message, in columns.
  private static final int QUOTED_COLUMNS = 60;

  /// Maximum width of an excerpt from another conversation, in columns.
  private static final int EXCERPT_COLUMNS = 160;

  /// Minimum width of the message text in a table, in columns.
  private static final int TEXT_COLUMNS_MIN = 20;

  /// Maximum number of names kept for tab completion. The limit applies separately to accounts and
  /// to rooms.
  private static final int NAMES_MAX = 2_000;

  /// Maximum number of messages in one MARK_SEEN (PROTOCOL, Requests).
  private static final int SEEN_MAX = 64;

  /// Prefix of the preferences that mark a conversation as unread.
  static final String UNREAD = "unread.";

  /// How long after the last input the user is still assumed to be watching the console.
  private static final long WATCHING_MS = 60_000;

  /// Minimum interval between two typing indicators sent by this console.
  private static final long TYPING_INTERVAL_MS = 3_000;

  /// How long another user's typing indicator stays on the screen.
  private static final long TYPING_MS = 6_000;

  /// Interval of the periodic tasks: sending read marks and typing indicators, and saving the
  /// session.
  private static final long TICK_MS = 1_000;

  /// How long the console waits at exit for pending messages to be acknowledged.
  private static final long QUIT_TIMEOUT_MS = 10_000;

  /// How long the console waits at exit for pending messages to be acknowledged, if it can save
  /// them for the next start. If it cannot save them, it waits for `QUIT_TIMEOUT_MS`.
  private static final long QUIT_TIMEOUT_SAVED_MS = 3_000;

  /// How long quitting waits for the last read marks to be acknowledged.
  private static final long MARKS_TIMEOUT_MS = 2_000;

  /// Maximum time for which the console stops reading input while a server looks up a name.
  private static final long LOOKUP_TIMEOUT_MS = 5_000;

  /// Why a console ended.
  enum End {
    /// The user quit, or the input ended.
    QUIT,
    /// The user signed out, or a server ended the session. Another sign-in may follow.
    SIGNED_OUT
  }

  final ChatClient client;
  final String me;
  final OrderedOutput out;
  final Outbox outbox = new Outbox(this);
  private final Screen screen;
  private final Optional<TerminalScreen> terminal;
  private final SessionSaver saver;
  private final InstantSource clock;
  private final ZoneId zone;

  private final Map<String, Conversation> conversations = new LinkedHashMap<>();
  private final Set<String> people = new ConcurrentSkipListSet<>();
  private final Set<String> rooms = new ConcurrentSkipListSet<>();

  /// Real names in lower case, by account.
  private final Map<String, String> realNames = new ConcurrentSkipListMap<>();

  /// Titles by room.
  private final Map<String, String> titles = new ConcurrentSkipListMap<>();

  /// Completes when the last input line with a name lookup has been executed. The next lookup waits
  /// for this future, which keeps the lines in order. Used only by the input thread.
  private CompletableFuture<Void> lastLookup = CompletableFuture.completedFuture(null);

  /// The word lists stored in preferences, by preference name.
  private final Map<String, List<String>> preferences = new HashMap<>();

  /// The open conversation, or an empty string if no conversation is open.
  private volatile String current = "";

  /// The conversation that was open before `current`, or an empty string.
  private String previous = "";

  /// The conversation whose earlier messages `/more` prints. An empty string stands for the open
  /// conversation.
  private String paged = "";

  private String server;

  /// When the connection was lost, in milliseconds since the epoch, or 0 while connected.
  private long lostAt;

  /// Number of requests whose responses have not been handled yet.
  private int open;

  private boolean quiet;

  /// The command that the user has just been asked to confirm by typing it again. The value moves
  /// to `confirmed` when the next line is read, so only that line can confirm the command.
  private String awaitingConfirmation = "";

  private String confirmed = "";

  /// A large text that is not sent until the user confirms it with a second Enter. An empty string
  /// if there is no such text.
  private String pasted = "";

  private volatile Optional<End> end = Optional.empty();
  private volatile boolean isFinished;

  /// The user's newest message in the open conversation, which the Up key offers for editing.
  private volatile Optional<HistoryMessage> newestOwn = Optional.empty();

  /// Completes with the next room that the user joins.
  private CompletableFuture<String> entered = new CompletableFuture<>();

  /// The most recent search or list of pinned messages. `/show` refers to its results.
  volatile Search search = new Search(this, Optional.empty(), "");

  /// When the user last pressed a key or entered a line. This is wall-clock time, because the
  /// monotonic clock stops while a laptop is suspended.
  private volatile long lastInputAt;

  private String lastTyped = "";
  private long typingSentAt;

  /// @param saver saves the state that the next start restores
  Chat(
      ChatClient client,
      String me,
      Screen screen,
      Output out,
      SessionSaver saver,
      InstantSource clock,
      ZoneId zone) {
    this.client = client;
    this.me = me;
    this.screen = screen;
    this.terminal = screen instanceof TerminalScreen full ? Optional.of(full) : Optional.empty();
    this.out = new OrderedOutput(out);
    this.saver = saver;
    this.clock = clock;
    this.zone = zone;
    this.lastInputAt = clock.millis();
    this.server = client.server().map(ServerAddress::serverId).orElse("");
    this.lostAt = server.isEmpty() ? clock.millis() : 0;
  }

  // ---- input

  /// Reads and executes lines until the user quits or is signed out.
  ///
  /// @param follows whether to keep printing events after the end of the input
  End read(boolean follows) {
    terminal.ifPresent(full ->
        full.configure(
            new Completion(people, realNames, rooms, titles), this::editCommand, this::onInput));
    Thread ticks = Thread.ofVirtual().name("console-ticks").start(this::runPeriodicTasks);
    while (end.isEmpty()) {
      Optional<String> line =
          terminal.isPresent() ? typed(terminal.get()) : screen.readLine(prompt());
      if (line.isEmpty() && follows) {
        await(() -> end.isPresent());
      } else if (line.isEmpty()) {
        end(End.QUIT);
      } else {
        onInput();
        execute(line.get());
      }
      if (terminal.isEmpty()) {
        await(() -> open == 0 && (screen.echoes() || outbox.sending() == 0));
      }
    }
    finish();
    ticks.interrupt();
    return end.orElseThrow();
  }

  private synchronized void await(BooleanSupplier done) {
    try {
      while (!done.getAsBoolean()) {
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void onInput() {
    lastInputAt = clock.millis();
  }

  private long idleMs() {
    return Math.abs(clock.millis() - lastInputAt);
  }

  private String prompt() {
    return (terminal.isPresent() ? current : (me + " " + current).strip()) + "> ";
  }

  /// Reads a line from the terminal. If a shortcut key interrupts the typing, the partial line is
  /// kept as the conversation's draft.
  private Optional<String> typed(TerminalScreen full) {
    String at = current;
    String begun = draft(at);
    draft(at, "");
    Optional<TerminalScreen.Entered> entered = full.readLine(prompt(), begun);
    draft(at, entered.map(TerminalScreen.Entered::draft).orElse(""));
    String line = entered.map(TerminalScreen.Entered::line).orElse("");
    String held = pasted;
    pasted = "";
    if (line.isEmpty() && entered.isPresent()) {
      return Optional.of(held);
    }
    int characters = line.codePointCount(0, line.length());
    if (characters > CHARACTERS_MAX || line.lines().count() > LINES_MAX) {
      pasted = line;
      out.info(
          String.format(
              Locale.ROOT,
              "Send %s, %,d characters? Enter sends them, Ctrl-C discards them.",
              TextTable.count(line.lines().count(), "line"),
              characters));
      return Optional.of("");
    }
    return entered.map(TerminalScreen.Entered::line);
  }

  private synchronized String draft(String name) {
    return conversation(name).draft;
  }

  private synchronized void draft(String name, String text) {
    if (conversations.containsKey(name)) {
      conversation(name).draft = text;
    }
  }

  /// Executes a line. Requests are sent in the order of the lines.
  private void execute(String line) {
    if (line.isEmpty()) {
      return;
    }
    confirmed = awaitingConfirmation;
    awaitingConfirmation = "";
    attempt(() -> Commands.run(this, screen.echoes() ? TerminalSanitizer.typed(line) : line));
  }

  private void attempt(Runnable action) {
    try {
      action.run();
    } catch (Arguments.BadLineException e) {
      out.error(e.getMessage());
    } catch (InvalidRequestException e) {
      out.error(ErrorMessages.of(e));
    }
  }

  /// Returns true if the previous input line made the console ask the user to confirm `command` by
  /// typing it again (see `confirm`).
  boolean isConfirmed(String command) {
    return confirmed.equals(command);
  }

  void confirm(String command, String why) {
    awaitingConfirmation = command;
    out.info(why);
  }

  /// Returns true if the input comes from a program. A program sees no prompt that shows which
  /// conversation is open, so it is allowed to start any line with `@NAME` or `#ROOM` to choose the
  /// recipient.
  boolean isScript() {
    return !screen.echoes();
  }

  boolean isTerminal() {
    return terminal.isPresent();
  }

  // ---- requests

  /// Sends a request, and passes its response to `done` when it arrives.
  <T extends OkPayload> void ask(
      Function<RequestHeader, ClientRequest> request, Class<T> type, Consumer<T> done) {
    ask(client.ask(request, type), done);
  }

  /// Passes the result of `reply` to `done` when it arrives, or prints the error. Does not block.
  <T> void ask(CompletableFuture<T> reply, Consumer<? super T> done) {
    ask(reply, done, why -> error(ConsoleTexts.failure(why)));
  }

  <T> void ask(
      CompletableFuture<T> reply, Consumer<? super T> done, Consumer<ChatException> onFailure) {
    var _ = handle(reply, done, onFailure);
  }

  /// Passes the result of `reply` to `done`, or its error to `onFailure`. Returns a future that
  /// completes after that callback has run.
  private <T> CompletableFuture<T> handle(
      CompletableFuture<T> reply, Consumer<? super T> done, Consumer<ChatException> onFailure) {
    synchronized (this) {
      open++;
    }
    return reply.whenComplete((response, failure) -> {
      try {
        if (failure == null) {
          attempt(() -> done.accept(response));
        } else if (cause(failure) instanceof ChatException known) {
          onFailure.accept(known);
        } else {
          out.error(failure.toString());
        }
      } finally {
        synchronized (this) {
          open--;
          notifyAll();
        }
      }
    });
  }

  static Throwable cause(Throwable failure) {
    return failure instanceof CompletionException ? failure.getCause() : failure;
  }

  /// Sends a write, and prints `text` when it succeeds. Pass an empty `text` if the write causes an
  /// event that tells the user about the change anyway.
  void change(ClientRequest.Write request, String text) {
    ask(
        client.ask(request, OkPayload.Written.class),
        text.isEmpty() ? _ -> {} : _ -> out.info(text));
  }

  /// Sends a background request, whose failure is not reported to the user.
  private <T extends OkPayload> void askQuietly(
      ClientRequest request, Class<T> type, Consumer<T> done) {
    ask(client.ask(request, type), done, _ -> {});
  }

  void rows(List<String> rows) {
    synchronized (out) {
      rows.forEach(row -> out.note(Output.Kind.ROW, row));
    }
  }

  /// Returns the width left for text in a row whose other cells take `used` columns.
  int textColumns(int used) {
    return screen.columns() == 0
        ? QUOTED_COLUMNS
        : Math.max(TEXT_COLUMNS_MIN, screen.columns() - used);
  }

  Dates dates() {
    return new Dates(zone, now());
  }

  long now() {
    return clock.millis();
  }

  // ---- conversations

  /// Handles the acknowledgement of a message sent from this console.
  void onSent(Unsent message, OkPayload.Sent done) {
    out.response("SEND", done);
    Conversation to = conversation(message.conversation());
    // On a terminal, the message is not printed here, but when its event arrives. That puts it in
    // the right place among the other messages of the conversation.
    if (terminal.isEmpty()) {
      HistoryMessage text =
          new HistoryMessage(
              done.seq(),
              me,
              message.text(),
              done.time(),
              Optional.of(message.replyTo()),
              Map.of(),
              Optional.empty(),
              false);
      if (to.add(text) && !screen.echoes()) {
        print(message.conversation(), text, current, false);
      }
    }
    to.read(done.seq());
    if (!isScript()) {
      ThreadCommands.reportUnreached(this, message, done.seq());
    }
  }

  static String quoted(String text) {
    return Graphemes.cut(TerminalSanitizer.line(text), QUOTED_COLUMNS);
  }

  String current() {
    return current;
  }

  synchronized Conversation conversation(String name) {
    learn(name);
    return conversations.computeIfAbsent(name, _ -> new Conversation());
  }

  private void learn(String name) {
    if (name.startsWith("@")) {
      learn(people, List.of(name.substring(1)));
    } else if (name.startsWith("#")) {
      learn(rooms, List.of(name));
    }
  }

  private static void learn(Set<String> known, Collection<String> names) {
    names.stream().filter(_ -> known.size() < NAMES_MAX).forEach(known::add);
  }

  /// Records a page of conversations, and requests the next, which may have unread ones too.
  ///
  /// @param then runs after the last page, or after a page has failed
  private synchronized void learn(OkPayload.Conversations all, Runnable then) {
    for (OkPayload.Conversation one : all.conversations()) {
      Conversation known = conversation(one.conversation());
      known.lastSeq = Math.max(known.lastSeq, one.lastSeq());
      known.mentions = Math.max(known.mentions, one.mentions());
      known.markedSeq = unreadMark(one.conversation());
      known.read(one.readSeq());
      learnTitle(one.conversation(), one.options().title().orElse(""));
    }
    if (all.more() && !all.conversations().isEmpty()) {
      loadConversations(Optional.of(all.conversations().getLast().conversation()), then);
    } else {
      then.run();
    }
    refresh();
  }

  synchronized void learn(OkPayload.Users listed) {
    learn(people, listed.users().stream().map(OkPayload.User::username).toList());
    for (OkPayload.User user : listed.users()) {
      user.name()
          .filter(_ -> realNames.size() < NAMES_MAX)
          .ifPresent(name -> realNames.put(user.username(), name.toLowerCase(Locale.ROOT)));
    }
  }

  synchronized void learn(OkPayload.Rooms listed) {
    learn(rooms, listed.rooms().stream().map(OkPayload.RoomInfo::room).toList());
    listed.rooms().forEach(room -> learnTitle(room.room(), room.options().title().orElse("")));
  }

  /// @param title the room's title, or an empty string if it has none
  synchronized void learnTitle(String room, String title) {
    if (title.isEmpty()) {
      titles.remove(room);
    } else if (titles.size() < NAMES_MAX || titles.containsKey(room)) {
      titles.put(room, title);
    }
  }

  /// Returns the titles of the user's known rooms by room name. A room without a title maps to an
  /// empty string.
  synchronized Map<String, String> ownRoomTitles() {
    return conversations.keySet().stream()
        .filter(name -> name.startsWith("#"))
        .collect(Collectors.toMap(name -> name, name -> titles.getOrDefault(name, "")));
  }

  /// Returns a conversation's name, preceded by its title if that is known.
  String label(String name) {
    return Optional.ofNullable(titles.get(name))
        .map(title -> TerminalSanitizer.line(title) + " (" + name + ")")
        .orElse(name);
  }

  /// Passes the result of a name lookup to `done`. Results are handled in the order of the input
  /// lines that started the lookups.
  ///
  /// On a terminal, this method blocks until the result has been handled, for at most
  /// `LOOKUP_TIMEOUT_MS`. It does not block if the client has already been disconnected for that
  /// long.
  ///
  /// @param what the text to quote when telling the user that the line is delayed
  <T> void afterLookup(
      CompletableFuture<T> lookup,
      String what,
      Consumer<? super T> done,
      Consumer<ChatException> failed) {
    CompletableFuture<Void> handled = new CompletableFuture<>();
    CompletableFuture<T> inOrder = lastLookup.thenCompose(_ -> lookup);
    lastLookup = handled;
    var _ = handle(inOrder, done, failed).whenComplete((_, _) -> handled.complete(null));
    if (!isTerminal()) {
      return;
    }
    try {
      handled.get(
          isLostSince(now() - LOOKUP_TIMEOUT_MS) ? 0 : LOOKUP_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      out.info("Waiting for a server to check the name: " + quoted(what));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Opens a conversation, so that the following messages are sent to it.
  void open(String name) {
    var _ = markRead();
    synchronized (this) {
      conversation(name);
      if (!name.equals(current)) {
        previous = current;
        current = name;
        paged = "";
        if (forgetIfEmpty(previous)) {
          previous = "";
        }
      }
    }
    refresh();
  }

  /// Removes a conversation if it has no history, no draft and no outgoing message that may still
  /// be delivered. This cleans up after a message to a recipient that does not exist. Returns true
  /// if the conversation was removed.
  boolean forgetIfEmpty(String name) {
    Conversation one = conversation(name);
    boolean isEmpty =
        !(one.loaded || one.loading)
            && one.messages.isEmpty()
            && one.draft.isEmpty()
            && outbox.forget(name);
    if (isEmpty) {
      conversations.remove(name);
    }
    return isEmpty;
  }

  /// Opens a conversation and prints its newest messages.
  void enter(String name) {
    open(name);
    int limit;
    synchronized (this) {
      Conversation here = conversation(name);
      here.loading = isTerminal();
      here.readSeq = here.position();
      limit = isTerminal() ? Math.clamp(here.unread() + 1, 2 * OPENED_MIN, OPENED_MAX) : OPENED_MIN;
    }
    markUnread(name, Optional.empty());
    ask(
        client.history(name, limit),
        page -> print(name, page, false),
        why -> onOpenFailed(name, ConsoleTexts.failure(why)));
  }

  /// Marks a conversation as unread from `seq` on, or removes its mark if `seq` is empty.
  void markUnread(String name, Optional<Long> seq) {
    Optional<String> value = seq.map(String::valueOf);
    synchronized (this) {
      if (seq.isEmpty() && !preferences.containsKey(UNREAD + name)) {
        return;
      }
      onUnreadMark(name, value);
    }
    ask(
        client.ask(
            new ClientRequest.SetPreference(PLAIN, UNREAD + name, value), OkPayload.Written.class),
        _ -> {},
        why ->
            seq.ifPresent(
                _ -> out.error(name + " could not be kept unread. " + ConsoleTexts.failure(why))));
  }

  /// Records the value of a conversation's unread mark, or that it has none.
  synchronized void onUnreadMark(String name, Optional<String> value) {
    preferences.compute(UNREAD + name, (_, _) -> value.map(List::of).orElse(null));
    Optional.ofNullable(conversations.get(name)).ifPresent(one -> one.markedSeq = unreadMark(name));
  }

  /// Returns the seq from which a conversation is marked as unread, or 0.
  private long unreadMark(String name) {
    String value = String.join(" ", words(UNREAD + name));
    return value.matches("\\d{1,15}") ? Long.parseLong(value) : 0;
  }

  /// Opens a conversation, unless the user is in the middle of typing.
  void enterIfIdle(String name) {
    if (terminal.map(TerminalScreen::typed).orElse("").isBlank()) {
      enter(name);
    }
  }

  /// Returns the newest message in the open conversation that was sent by the user or, if `others`
  /// is true, by anyone else.
  synchronized Optional<HistoryMessage> newest(boolean others) {
    return conversation(current)
        .newest(me, others, isTerminal() ? RECENT_MESSAGES : Integer.MAX_VALUE);
  }

  /// Handles the failure to open a conversation. No conversation is open afterwards, so that the
  /// next line does not go to the previous one by mistake.
  synchronized void onOpenFailed(String name, String why) {
    Conversation gone = conversation(name);
    gone.loading = false;
    boolean unsent = !outbox.failedIn(name).isEmpty();
    if (gone.loaded || !unsent) {
      out.error(why);
    } // Otherwise the error is shown with the message that failed to send.
    if (!gone.loaded && gone.messages.isEmpty() && !unsent) {
      boolean shown = current.equals(name);
      remove(name);
      current = shown ? "" : current;
      refresh();
    }
  }

  synchronized void members(String room, List<String> names) {
    conversation(room).members = names;
    learn(people, names);
  }

  /// Returns the rooms whose member list, when it was last loaded, included the user `name`.
  synchronized List<String> roomsOf(String name) {
    return conversations.entrySet().stream()
        .filter(entry -> entry.getValue().members.contains(name))
        .map(Map.Entry::getKey)
        .toList();
  }

  /// Removes a conversation. If it was the open one, a console without a terminal returns to the
  /// previous conversation. On a terminal, no conversation is opened, because the user may be
  /// typing a line that is meant for the removed conversation.
  synchronized void remove(String name) {
    conversations.remove(name);
    preferences.remove(UNREAD + name);
    if (current.equals(name)) {
      current = isTerminal() || !conversations.containsKey(previous) ? "" : previous;
      previous = "";
    } else if (previous.equals(name)) {
      previous = "";
    }
    refresh();
  }

  /// Returns the conversation that was open before the current one.
  synchronized Optional<String> previousConversation() {
    return Optional.of(previous).filter(name -> !name.isEmpty());
  }

  /// Returns the next conversation with unread messages: mentions first, then direct messages, then
  /// rooms, then muted conversations.
  synchronized Optional<String> nextUnread() {
    return conversations.entrySet().stream()
        .filter(entry -> !entry.getKey().isEmpty() && !entry.getKey().equals(current))
        .filter(entry -> entry.getValue().unread() > 0)
        .max(
            Comparator.comparingInt(entry -> {
              Conversation one = entry.getValue();
              return one.muted ? 0 : one.mentions > 0 ? 3 : entry.getKey().startsWith("@") ? 2 : 1;
            }))
        .map(Map.Entry::getKey);
  }

  /// Loads and prints the newest messages of a conversation. If `older` is true, continues with the
  /// messages that precede those already printed.
  void history(String name, int limit, boolean older) {
    long oldest;
    synchronized (this) {
      paged = name;
      Conversation from = conversation(name);
      oldest = older && !from.messages.isEmpty() ? from.messages.firstKey() : 0;
    }
    Optional<Long> upTo = Optional.of(oldest).filter(seq -> seq > 0);
    ask(
        client.ask(
            header -> new ClientRequest.History(header, name, upTo, Optional.empty(), limit),
            OkPayload.History.class),
        page -> print(name, page, oldest > 0),
        why -> onOpenFailed(name, ConsoleTexts.failure(why)));
  }

  /// Returns the conversation whose earlier messages `/more` prints.
  synchronized String paged() {
    return paged.isEmpty() ? current : paged;
  }

  private synchronized void print(String name, OkPayload.History page, boolean older) {
    out.response("HISTORY", page);
    Conversation from = conversation(name);
    List<HistoryMessage> messages = page.messages();
    messages.stream().flatMap(message -> message.requestId().stream()).forEach(outbox::confirm);
    long readBefore = from.readSeq;
    from.add(messages, !older);
    boolean opened = from.loading;
    from.loading = false;
    if (opened) {
      out.info("-- " + label(name) + " --");
    }
    // Messages that arrived while the page was loading are printed after it.
    Collection<HistoryMessage> shown = opened ? from.messages.values() : messages;
    if (shown.isEmpty()) {
      out.info("No %smessages in %s.".formatted(older ? "earlier " : "", name));
    } else if (page.more()) {
      out.info("/more shows earlier messages.");
    }
    for (HistoryMessage message : shown) {
      if (opened && message.seq() == readBefore + 1 && readBefore > 0 && from.unread() > 0) {
        out.info("-- new since you left --");
      }
      print(name, message, name, true);
    }
    // This comes last, because the start of a full page has scrolled off the screen.
    long hidden =
        opened && page.more() && !shown.isEmpty() ? from.messages.firstKey() - readBefore - 1 : 0;
    if (hidden > 0) {
      out.info("Not shown: " + TextTable.count(hidden, "earlier unread message") + ". Type /more.");
    }
    refresh();
  }

  /// Prints messages that a command has fetched from the conversation `name`, which need not be the
  /// open one.
  synchronized void print(String name, List<HistoryMessage> found) {
    found.forEach(message -> print(name, message, current, true));
  }

  void print(String name, HistoryMessage message, String here, boolean asked) {
    print(name, message, here, asked, false);
  }

  private synchronized void print(
      String name, HistoryMessage message, String here, boolean asked, boolean inThread) {
    learn("@" + message.sender());
    if (ignores(message.sender())) {
      return;
    }
    if (message.sender().equals(me) && name.equals(current)) {
      newestOwn = newest(false);
    }
    Function<String, PrintedMessage> printed =
        text -> new PrintedMessage(name, message.sender(), text, message.time());
    if (isTerminal()) {
      CompletableFuture<Optional<HistoryMessage>> parent =
          Conversation.quotedSeq(message, inThread)
              .map(seq -> ThreadCommands.parent(this, name, seq))
              .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
      var _ =
          out.reserve(
              parent.thenApply(
                  found -> printed.apply(Conversation.decoratedText(message, found, inThread))),
              me,
              here,
              asked);
    } else {
      out.message(printed.apply(Conversation.text(message)), me, here, asked);
    }
    FileCommands.printLinks(this, message);
    conversation(name).onPrinted(message, me);
  }

  /// Prints one message of a thread that the user has asked to see. The message may be the root or
  /// a reply.
  void printInThread(String name, HistoryMessage message) {
    print(name, message, name, true, true);
  }

  /// Prints the start of a message from a conversation that is not open. The message stays unread.
  void printExcerpt(String name, HistoryMessage message) {
    String text = Graphemes.cut(TerminalSanitizer.line(message.text()), EXCERPT_COLUMNS);
    out.message(
        new PrintedMessage(name, message.sender(), text, message.time()), me, current, false);
  }

  /// Returns the words of a preference, such as `ignore`.
  synchronized List<String> words(String preference) {
    return preferences.getOrDefault(preference, List.of());
  }

  boolean ignores(String account) {
    return words(Commands.IGNORE).contains(account);
  }

  synchronized void words(String preference, List<String> words) {
    preferences.put(preference, List.copyOf(words));
  }

  /// Mutes a conversation, or unmutes a muted one. Returns true if it is now muted.
  synchronized boolean toggleMute(String name) {
    Conversation one = conversation(name);
    one.muted = !one.muted;
    return one.muted;
  }

  synchronized void quiet(boolean on) {
    quiet = on;
  }

  synchronized boolean quiet() {
    return quiet;
  }

  // ---- events

  boolean isFinished() {
    return isFinished;
  }

  synchronized void onTyping(String name, String who) {
    Conversation in = conversation(name);
    in.typist = who;
    in.typingUntil = now() + TYPING_MS;
  }

  synchronized void read(String name, long seq) {
    Optional.ofNullable(conversations.get(name)).ifPresent(one -> one.read(seq));
  }

  void alert(String text) {
    terminal.ifPresent(full -> full.alert(text));
  }

  /// Returns a future that completes with the name of the next room that the user joins. This is
  /// how the console learns which room an invite code was for, because only the join event names
  /// the room.
  synchronized CompletableFuture<String> nextRoom() {
    entered = new CompletableFuture<>();
    return entered;
  }

  synchronized void onJoined(String room) {
    entered.complete(room);
    if (isTerminal()) {
      loadConversations(Optional.empty(), () -> {});
    }
  }

  /// Records that the client has connected to a server.
  synchronized void onConnected(String serverId) {
    server = serverId;
    lostAt = 0;
  }

  /// Records that the client has been disconnected for `searchingMs`.
  synchronized void onDisconnected(long searchingMs) {
    server = "";
    lostAt = lostAt > 0 ? lostAt : clock.millis() - searchingMs;
  }

  /// Reloads the open conversation and the unread counts after events were missed. The stored
  /// messages are discarded first, because a restore may have removed them.
  synchronized void reload() {
    conversations.values().forEach(Conversation::discardHistory);
    newestOwn = Optional.empty();
    if (isTerminal()) {
      String name = current;
      conversation(name).loading = true;
      loadConversations(Optional.empty(), () -> reenter(name));
    }
  }

  /// Prints the conversation `name` again, unless the user has left it during the reload.
  private synchronized void reenter(String name) {
    if (!name.isEmpty() && name.equals(current)) {
      enter(name);
    } else {
      conversation(name).loading = false;
    }
  }

  // ---- start and shutdown

  /// Prints the welcome message and restores the saved session. On a terminal, also loads the data
  /// for the status line and for completion.
  void start(String welcome, Optional<OkPayload.Conversations> all, Saved saved, String opened) {
    out.info(welcome);
    if (!isScript()) {
      all.ifPresent(page -> learn(page, () -> {}));
    }
    if (isTerminal()) {
      saved.drafts().forEach((name, text) -> conversation(name).draft = text);
      loadPreferences(Optional.empty());
      askQuietly(
          new ClientRequest.Users(PLAIN, "*", Optional.empty(), Commands.ROWS),
          OkPayload.Users.class,
          this::learn);
      askQuietly(
          new ClientRequest.Rooms(PLAIN, "*", Optional.empty(), Commands.ROWS),
          OkPayload.Rooms.class,
          this::learn);
    }
    outbox.restore(saved.unsent());
    if (isTerminal() && !opened.isEmpty()) {
      enter(opened);
    }
    if (isTerminal()) {
      // A mention stays unread until it is seen, even if its conversation has been read.
      askQuietly(
          new ClientRequest.Mentions(PLAIN, true, Optional.empty(), 1),
          OkPayload.Mentions.class,
          page -> {
            if (page.unread() > 0) {
              out.info(TextTable.count(page.unread(), "unread message") + " for you: /mentions");
            }
          });
    }
  }

  private void loadPreferences(Optional<String> after) {
    askQuietly(
        new ClientRequest.Preferences(PLAIN, after, Optional.empty()),
        OkPayload.Preferences.class,
        page -> {
          page.preferences().forEach(this::applyPreference);
          page.next().ifPresent(_ -> loadPreferences(page.next()));
          refresh();
        });
  }

  private synchronized void applyPreference(String name, String value) {
    if (name.startsWith(Commands.MUTE)) {
      conversation(name.substring(Commands.MUTE.length())).muted = true;
    } else if (name.startsWith(UNREAD)) {
      onUnreadMark(name.substring(UNREAD.length()), Optional.of(value));
    } else {
      words(name, List.of(value.split(" ")));
    }
  }

  private void loadConversations(Optional<String> after, Runnable then) {
    ClientRequest request = new ClientRequest.Conversations(PLAIN, after, Commands.ROWS);
    ask(
        client.ask(request, OkPayload.Conversations.class),
        page -> learn(page, then),
        _ -> then.run());
  }

  synchronized void end(End how) {
    end = end.or(() -> Optional.of(how));
    notifyAll();
    terminal.ifPresent(TerminalScreen::endInput);
  }

  /// Waits briefly for pending messages and read marks to be acknowledged, and saves the session.
  private void finish() {
    if (isTerminal() && !lastLookup.isDone()) {
      out.error(
          "Some input lines were not executed: no server answered in time to look up the names in them.");
    }
    outbox.await(saver.keeps() ? QUIT_TIMEOUT_SAVED_MS : QUIT_TIMEOUT_MS);
    save();
    try {
      CompletableFuture.allOf(markRead(), markSeen()).get(MARKS_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      // Not fatal: the messages stay unread until a client shows them again.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    out.flush();
    isFinished = true;
    terminal.ifPresent(full -> full.status(""));
  }

  /// Prints the error of a user's request, unless the console has ended.
  void error(String text) {
    if (!isFinished) {
      out.error(text);
    }
  }

  /// Returns true if the client has been disconnected since before `time`.
  synchronized boolean isLostSince(long time) {
    return lostAt > 0 && lostAt < time;
  }

  /// Saves the state that the next start restores.
  void save() {
    Map<String, String> drafts = new HashMap<>();
    synchronized (this) {
      conversations.forEach((name, one) -> drafts.put(name, one.draft));
      terminal
          .map(TerminalScreen::typed)
          .filter(typed -> !typed.isEmpty())
          .ifPresent(typed -> drafts.put(current, typed));
    }
    drafts.entrySet().removeIf(entry -> entry.getKey().isEmpty() || entry.getValue().isBlank());
    saver.save(current, drafts, outbox.all());
  }

  // ---- periodic tasks

  private void runPeriodicTasks() {
    try {
      while (end.isEmpty()) {
        Thread.sleep(TICK_MS);
        var _ = markRead();
        var _ = markSeen();
        sendTyping();
        save();
        refresh();
      }
      while (terminal.isPresent()) {
        // Call `endInput` repeatedly, because the input thread may have started to read another
        // line just as the console ended.
        terminal.get().endInput();
        Thread.sleep(TICK_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Returns true if a user is probably looking at the console.
  boolean isWatched() {
    return !isScript() && idleMs() < WATCHING_MS;
  }

  /// Marks the open conversation as read if the user is watching. If the input comes from a script,
  /// only history that the script explicitly requested is marked as read. Without this restriction,
  /// a script that merely listens for events would mark every message as read, and the account's
  /// owner would get no notifications on their phone.
  private CompletableFuture<?> markRead() {
    String name;
    long seq;
    synchronized (this) {
      name = current;
      Conversation here = conversation(name);
      seq = isWatched() ? here.lastSeq : isScript() ? here.loadedSeq : 0;
      if (name.isEmpty() || seq <= here.readSeq || here.loading) {
        return CompletableFuture.completedFuture(seq);
      }
      here.read(seq);
    }
    return client.ask(
        header -> new ClientRequest.MarkRead(header, name, seq), OkPayload.Written.class);
  }

  /// Sends MARK_SEEN for the printed messages that mention the user, if the user is watching the
  /// console.
  private CompletableFuture<?> markSeen() {
    List<ClientRequest> requests = new ArrayList<>();
    synchronized (this) {
      if (isWatched()) {
        conversations.forEach((name, one) -> {
          List<Long> seqs = one.takePrintedMentions(SEEN_MAX);
          if (!seqs.isEmpty()) {
            requests.add(new ClientRequest.MarkSeen(PLAIN, name, seqs));
          }
        });
      }
    }
    return CompletableFuture.allOf(
        requests.stream()
            .map(request -> client.ask(request, OkPayload.Written.class))
            .toArray(CompletableFuture<?>[]::new));
  }

  private void sendTyping() {
    String typed = terminal.map(TerminalScreen::typed).orElse("");
    boolean writes =
        idleMs() < TICK_MS
            && !typed.isBlank()
            && !typed.startsWith("/")
            && !typed.equals(lastTyped)
            && !current.isEmpty();
    lastTyped = typed;
    if (writes && clock.millis() - typingSentAt >= TYPING_INTERVAL_MS) {
      typingSentAt = clock.millis();
      var _ =
          client.ask(header -> new ClientRequest.Typing(header, current), OkPayload.Empty.class);
    }
  }

  /// Updates the prompt and the status line.
  synchronized void refresh() {
    if (terminal.isPresent() && end.isEmpty()) {
      newestOwn = newest(false);
      terminal.get().status(status());
      terminal.get().prompt(prompt());
    }
  }

  /// Formats the status line: the open conversation, the server, unsent messages, who is typing,
  /// and unread counts.
  private String status() {
    StringBuilder line = new StringBuilder(" ");
    line.append(current.isEmpty() ? me : label(current));
    if (server.isEmpty()) {
      long seconds = TimeUnit.MILLISECONDS.toSeconds(clock.millis() - lostAt);
      line.append(": no server").append(seconds < 1 ? "" : " for " + seconds + " s");
    } else {
      line.append(" on server ").append(server);
    }
    if (outbox.sending() > 0) {
      line.append(" · ").append(outbox.sending()).append(" unsent");
    }
    Conversation here = conversation(current);
    if (here.typingUntil > clock.millis()) {
      line.append(" · ").append(here.typist).append(" is typing");
    }
    String unread =
        conversations.entrySet().stream()
            .filter(entry -> !entry.getKey().equals(current) && entry.getValue().unread() > 0)
            .filter(entry -> !entry.getValue().muted)
            .map(entry -> label(entry.getKey()) + " " + entry.getValue().unreadText())
            .collect(Collectors.joining(", "));
    if (!unread.isEmpty()) {
      line.append(" · unread: ").append(unread);
    }
    return TerminalSanitizer.line(line.toString());
  }

  /// Returns the `/edit` command that the Up key inserts for the user's newest message. Returns an
  /// empty string if the user has entered another line since sending that message.
  ///
  /// @param last the last input line
  private String editCommand(String last) {
    return newestOwn
        .filter(message -> !last.isEmpty() && Emoji.expand(last).endsWith(message.text()))
        .map(message -> "/edit " + message.seq() + " " + message.text())
        .orElse("");
  }
}
