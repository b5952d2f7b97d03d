package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.InvalidRequestException;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAddress;
import holdfast.client.Availability;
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
import java.util.concurrent.TimeUnit;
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
  /// The number of messages that are printed when a conversation is opened, unless more are unread.
  /// A terminal gets twice as many.
  private static final int OPENED_MIN = 10;

  /// Maximum number of unread messages that are printed at once.
  private static final int PAGE_MAX = 100;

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

  /// How long the client must have been disconnected before the user is told that a line waits.
  private static final long LOST_MS = 1_000;

  static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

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
  final OpenConversation selection = new OpenConversation();
  final Outbox outbox = new Outbox(this);
  final Preferences preferences = new Preferences(this);
  private final Screen screen;
  private final Optional<TerminalScreen> terminal;
  private final SessionSaver saver;
  private final InstantSource clock;
  private final ZoneId zone;

  private final Map<String, Conversation> conversations = new LinkedHashMap<>();
  private final Map<String, Unread> unread = new LinkedHashMap<>();
  private final Set<String> people = new ConcurrentSkipListSet<>();
  private final Set<String> rooms = new ConcurrentSkipListSet<>();

  /// Real names in lower case, by account.
  private final Map<String, String> realNames = new ConcurrentSkipListMap<>();

  /// Titles by room.
  private final Map<String, String> titles = new ConcurrentSkipListMap<>();

  /// Completes when the last input line with a name lookup has been executed. The next lookup waits
  /// for this future, which keeps the lines in order. Used only by the input thread.
  private CompletableFuture<Void> lastLookup = DONE;

  private final Thread inputThread = Thread.currentThread();

  /// The conversation whose earlier messages `/more` prints. An empty string stands for the open
  /// conversation.
  private String paged = "";

  private String server;

  /// When the connection was lost, in milliseconds since the epoch, or 0 while connected.
  private long lostAt;

  /// Number of requests whose responses have not been handled yet.
  private int open;

  /// The latest input line.
  volatile InputLine lastLine = new InputLine("");

  /// Whether `/reply` may be meant for another conversation (see `onShown`). Choosing a
  /// conversation or confirming a reply clears it.
  volatile boolean hasShownOther;

  /// A large text that is not sent until the user confirms it with a second Enter. An empty string
  /// if there is no such text.
  private volatile String pasted = "";

  private volatile Optional<End> end = Optional.empty();
  private volatile boolean isFinished;

  /// The user's newest message in the open conversation, which the Up key offers for editing.
  private volatile Optional<HistoryMessage> newestOwn = Optional.empty();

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
    awaitResponses();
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
      awaitResponses();
    }
    finish();
    ticks.interrupt();
    return end.orElseThrow();
  }

  /// Without a terminal, lets pending output precede the next line.
  private void awaitResponses() {
    if (terminal.isEmpty()) {
      await(() -> isScript() ? open == 0 && outbox.sending() == 0 : open == 0 || isOutage());
    }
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

  /// Returns true if a line may be half typed. With `--plain`, that cannot be ruled out. A script's
  /// next line is read only after the responses to its previous one.
  boolean mayBeTyping() {
    return terminal.map(full -> !(full.typed() + pasted).isBlank()).orElse(!isScript());
  }

  private long idleMs() {
    return Math.abs(clock.millis() - lastInputAt);
  }

  private String prompt() {
    return (terminal.isPresent() ? current() : (me + " " + current()).strip()) + "> ";
  }

  /// Reads a line from the terminal. If a shortcut key interrupts the typing, the partial line is
  /// kept as the conversation's draft.
  private Optional<String> typed(TerminalScreen full) {
    String at = current();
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
  private void execute(String entered) {
    if (!pasted.isEmpty()) {
      return; // The line is held until a second Enter.
    }
    String text = screen.echoes() ? TerminalSanitizer.typed(entered) : entered;
    Optional<Runnable> confirmed = lastLine.onNextLine(text);
    lastLine = new InputLine(text);
    attempt(confirmed.orElse(() -> Commands.run(this, text)));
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

  /// Prints `question`, and runs `action` if the line after `asked` repeats it. The repetition is
  /// not interpreted again, so it acts on the target that the question named.
  void confirm(InputLine asked, String question, Runnable action) {
    String keys = isTerminal() ? " (Up, Enter)" : "";
    // A line that was entered before the question appeared cannot confirm it. A repetition may then
    // have another target, so none is suggested.
    out.info(() ->
        !screen.hasUnreadInput() && asked.awaitConfirmation(action)
            ? "%s\nRepeat %s to confirm%s.".formatted(question, asked.label(), keys)
            : question + "\nNot done: you had moved on before this question appeared.");
  }

  /// Records that the user was shown a message of the conversation `name` that they may answer.
  void onShown(String name) {
    if (!name.equals(current())) {
      hasShownOther = true;
    }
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
        } else if (cause(failure) instanceof Arguments.BadLineException bad) {
          out.error(bad.getMessage());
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
    change(client.ask(request, OkPayload.Written.class), text);
  }

  void change(CompletableFuture<?> written, String text) {
    reportWaiting("this change, for up to a minute");
    ask(written, text.isEmpty() ? _ -> {} : _ -> out.info(text));
  }

  /// Tells the user that `what` is delayed, if there is an outage.
  void reportWaiting(String what) {
    if (!isScript() && isOutage()) {
      out.info("Waiting for the servers: " + what);
    }
  }

  private boolean isOutage() {
    return isLostSince(now() - LOST_MS) || ConsoleTexts.outage(client.availability()).isPresent();
  }

  /// Sends a request from another thread to avoid a deadlock. `ChatClient.ask` blocks while too
  /// many reads are in flight, and handling their responses needs this monitor, which the caller
  /// may hold.
  <T extends OkPayload> CompletableFuture<T> askAsync(ClientRequest request, Class<T> type) {
    return DONE.thenComposeAsync(_ -> client.ask(request, type), Thread::startVirtualThread);
  }

  /// Fetches a message. The result is empty if it does not exist, or if the user has hidden it.
  CompletableFuture<Optional<HistoryMessage>> fetch(String name, long seq) {
    var request = new ClientRequest.History(PLAIN, name, Optional.of(seq + 1), Optional.empty(), 1);
    return askAsync(request, OkPayload.History.class)
        .thenApply(page -> page.messages().stream().filter(one -> one.seq() == seq).findFirst());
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
      if (add(message.conversation(), text) && !screen.echoes()) {
        print(message.conversation(), text, current(), false);
      }
    }
    if (isScript()) {
      unread(message.conversation()).onRead(done.seq());
    } else {
      ThreadCommands.reportUnreached(this, message, done.seq());
    }
  }

  static String quoted(String text) {
    return Graphemes.cut(TerminalSanitizer.line(text), QUOTED_COLUMNS);
  }

  String current() {
    return selection.name();
  }

  synchronized Conversation conversation(String name) {
    learn(name);
    return conversations.computeIfAbsent(name, _ -> new Conversation());
  }

  synchronized Unread unread(String name) {
    return unread.computeIfAbsent(name, _ -> new Unread(this, name));
  }

  /// Returns a message, if this console has stored it.
  synchronized Optional<TargetMessage> known(String name, long seq) {
    return Optional.ofNullable(conversation(name).messages.get(seq))
        .map(message -> TargetMessage.of(name, message));
  }

  /// Forgets all that refers to a conversation's seqs, which may now belong to other messages.
  private void discardHistory(String name) {
    Optional.ofNullable(conversations.get(name)).ifPresent(Conversation::discardHistory);
    outbox.forgetLastSent(last -> last.seq() > 0 && last.conversation().equals(name));
    if (name.equals(current())) {
      lastLine.abandon();
    }
  }

  /// Adds a new message to a conversation. Returns false if it was already present.
  synchronized boolean add(String name, HistoryMessage message) {
    if (conversation(name).isReplacedBy(message)) {
      discardHistory(name);
      unread.remove(name);
      var _ = list(name);
    }
    unread(name).onMessage(message.seq());
    return conversation(name).add(message);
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

  /// Records a page of conversations, and loads the rest, which may have unread ones too.
  synchronized CompletableFuture<Void> learn(OkPayload.Conversations page) {
    for (OkPayload.Conversation one : page.conversations()) {
      conversation(one.conversation());
      unread(one.conversation()).onListed(one);
      learnTitle(one.conversation(), one.options().title().orElse(""));
    }
    refresh();
    return page.more() && !page.conversations().isEmpty()
        ? loadConversations(Optional.of(page.conversations().getLast().conversation()))
        : DONE;
  }

  /// Loads the read position of a conversation, and whether it is a group, unless they are known.
  synchronized CompletableFuture<Void> list(String name) {
    Unread one = unread(name);
    return one.isListed
        ? DONE
        : loadConversations(Optional.empty()).thenRun(() -> one.isListed = true);
  }

  /// Returns the unread count of a listed conversation, including the messages marked as unread.
  synchronized long unreadCount(OkPayload.Conversation listed) {
    return isScript() ? listed.unread() : unread(listed.conversation()).count();
  }

  /// Records the names for completion, and returns `listed`.
  synchronized OkPayload.Users learn(OkPayload.Users listed) {
    learn(people, listed.users().stream().map(OkPayload.User::username).toList());
    for (OkPayload.User user : listed.users()) {
      user.name()
          .filter(_ -> realNames.size() < NAMES_MAX)
          .ifPresent(name -> realNames.put(user.username(), name.toLowerCase(Locale.ROOT)));
    }
    return listed;
  }

  /// Records the names for completion, and returns `listed`.
  synchronized OkPayload.Rooms learn(OkPayload.Rooms listed) {
    learn(rooms, listed.rooms().stream().map(OkPayload.RoomInfo::room).toList());
    listed.rooms().forEach(room -> learnTitle(room.room(), room.options().title().orElse("")));
    return listed;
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
  /// Except in a script, this method blocks until the result has been handled, for at most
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
    Consumer<T> unlessFinished =
        found -> Optional.of(found).filter(_ -> !isFinished).ifPresent(done);
    var _ = handle(inOrder, unlessFinished, failed).whenComplete((_, _) -> handled.complete(null));
    if (!isScript() && !awaitLookup(handled)) {
      out.info("Waiting for a server to check the name: " + quoted(what));
    }
  }

  /// Returns true if a line that the user typed, perhaps their newest message, waits for a lookup.
  boolean isLookingUp() {
    return !isScript() && !lastLookup.isDone();
  }

  /// Waits briefly for `lookup`, and returns true if it has succeeded.
  boolean awaitLookup(CompletableFuture<?> lookup) {
    return succeeds(lookup, isLostSince(now() - LOOKUP_TIMEOUT_MS) ? 0 : LOOKUP_TIMEOUT_MS);
  }

  private static boolean succeeds(CompletableFuture<?> future, long timeoutMs) {
    return future
        .handle((_, failure) -> failure == null)
        .completeOnTimeout(false, timeoutMs, TimeUnit.MILLISECONDS)
        .join();
  }

  /// Runs `action` after the earlier lines that wait for a lookup. On any thread but the input
  /// thread, the caller is the oldest of those lines.
  void inOrder(Runnable action) {
    if (Thread.currentThread().equals(inputThread)) {
      lastLookup = lastLookup.thenRun(action);
    } else {
      action.run();
    }
  }

  /// Opens a conversation for an input line (see `OpenConversation.choose`). Responses call
  /// `resolve` or `show` instead.
  synchronized long open(String name) {
    var _ = markRead();
    conversation(name);
    String before = current();
    long choice = selection.choose(name);
    hasShownOther = false;
    if (!name.equals(before)) {
      paged = "";
      if (!before.isEmpty() && forgetIfEmpty(before)) {
        selection.onLeft(before);
      }
    }
    refresh();
    return choice;
  }

  /// Opens the conversation that a lookup has found, unless the user has chosen another one.
  synchronized void resolve(long choice, String name) {
    selection.resolve(choice, name);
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

  /// Opens a conversation and prints its newest messages, or the first page of a long backlog.
  synchronized void enter(String name) {
    boolean continues = name.equals(current());
    open(name);
    show(name, continues);
  }

  /// Prints the messages of a conversation like `enter`, if it is still open.
  synchronized void show(String name, boolean continues) {
    if (name.equals(current())) {
      long choice = selection.choice();
      paged = "";
      conversation(name).loading = !isScript();
      ask(
          list(name),
          _ -> loadOpened(name, continues),
          why -> onOpenFailed(choice, name, ConsoleTexts.failure(why)));
    }
  }

  private synchronized void loadOpened(String name, boolean continues) {
    Unread here = unread(name);
    if (here.backlog() > (continues ? 0 : PAGE_MAX)) {
      search.leave();
      loadPage(name, Optional.empty(), Optional.of(here.printedSeq()), PAGE_MAX);
    } else {
      int least = isTerminal() ? 2 * OPENED_MIN : OPENED_MIN;
      int limit = isScript() ? least : Math.clamp(here.count() + 1, least, PAGE_MAX);
      loadPage(name, Optional.empty(), Optional.empty(), limit);
    }
  }

  /// Prints a page of the backlog of a conversation that is not open, before the user writes to it.
  synchronized void showUnread(String name) {
    Unread there = unread(name);
    if (there.backlog() > 0 && !name.equals(current())) {
      long after = there.printedSeq();
      long end = there.lastSeq;
      ClientRequest request =
          new ClientRequest.History(PLAIN, name, Optional.empty(), Optional.of(after), PAGE_MAX);
      askQuietly(request, OkPayload.History.class, page -> printUnread(name, page, after, end));
    }
  }

  /// @param end the seq of the newest message before the user's own
  private synchronized void printUnread(String name, OkPayload.History page, long after, long end) {
    long last = page.more() ? Math.min(end, page.messages().getLast().seq()) : end;
    print(name, page.messages().stream().filter(one -> one.seq() <= last).toList());
    Unread there = unread(name);
    there.onPrinted(after + 1, last);
    var _ = there.markRead(there.printedSeq());
    if (last < end) {
      out.info("%s has %d more unread.".formatted(name, end - last));
    }
  }

  /// Marks all messages of a conversation as read, because the user has asked for that.
  synchronized void skipUnread(String name) {
    change(unread(name).markRead(unread(name).lastSeq), name + " is marked as read.");
  }

  /// Returns the newest message in the open conversation that was sent by the user or, if `others`
  /// is true, by anyone else.
  synchronized Optional<HistoryMessage> newest(boolean others) {
    return conversation(current())
        .newest(me, others, isTerminal() ? RECENT_MESSAGES : Integer.MAX_VALUE);
  }

  /// Handles the failure to open a conversation. No conversation is open afterwards, so that the
  /// next line does not go to the previous one by mistake.
  ///
  /// @param choice the latest choice at the time of the failed request
  synchronized void onOpenFailed(long choice, String name, String why) {
    Conversation gone = conversation(name);
    gone.loading = false;
    boolean unsent = !outbox.failedIn(name).isEmpty();
    if (gone.loaded || !unsent) {
      out.error(why);
    } // Otherwise the error is shown with the message that failed to send.
    boolean isEmpty = !gone.loaded && gone.messages.isEmpty() && !unsent;
    if (isEmpty && !selection.isChosenSince(choice, name) && outbox.forget(name)) {
      selection.onFailed(choice, name);
      remove(name);
    }
  }

  synchronized OkPayload.Members learn(String room, OkPayload.Members listed) {
    List<String> names = listed.members().stream().map(OkPayload.MemberInfo::username).toList();
    conversation(room).members = names;
    learn(people, names);
    return listed;
  }

  /// Returns the rooms whose member list, when it was last loaded, included the user `name`.
  synchronized List<String> roomsOf(String name) {
    return conversations.entrySet().stream()
        .filter(entry -> entry.getValue().members.contains(name))
        .map(Map.Entry::getKey)
        .toList();
  }

  /// Removes a conversation, and closes it if it is open.
  synchronized void remove(String name) {
    discardHistory(name);
    conversations.remove(name);
    unread.computeIfPresent(name, (_, one) -> one.backlog() > 0 ? one : null);
    selection.onLeft(name);
    refresh();
  }

  /// Forgets a room that the user has left. The servers delete its settings without an event.
  synchronized void onLeft(String room) {
    unread.remove(room);
    List.of(Preferences.MUTE, Preferences.NOTIFY, Preferences.UNREAD)
        .forEach(prefix -> preferences.onStored(prefix + room, Optional.empty()));
    remove(room);
  }

  /// Returns the most urgent other conversation with unread messages, or else the open one if it
  /// has a backlog.
  synchronized Optional<String> nextUnread() {
    return unread.keySet().stream()
        .filter(name -> !name.equals(current()) && unread(name).count() > 0)
        .max(Comparator.comparingInt(name -> unread(name).urgency()))
        .or(() -> Optional.of(current()).filter(name -> unread(name).backlog() > 0));
  }

  /// Loads and prints the newest messages of a conversation.
  synchronized void history(String name, int limit) {
    paged = name;
    loadPage(name, Optional.empty(), Optional.empty(), limit);
  }

  /// Prints the next page of the backlog. Without one, or after `history`, prints up to `limit`
  /// messages that precede those already printed.
  synchronized void more(int limit) {
    String name = paged.isEmpty() ? Arguments.openConversation(this) : paged;
    if (paged.isEmpty() && unread(name).backlog() > 0) {
      show(name, true);
    } else {
      Optional<Long> oldest = conversation(name).messages.keySet().stream().findFirst();
      loadPage(name, oldest, Optional.empty(), limit);
    }
  }

  private void loadPage(String name, Optional<Long> before, Optional<Long> after, int limit) {
    var request = new ClientRequest.History(PLAIN, name, before, after, limit);
    long end = before.map(seq -> seq - 1).orElse(unread(name).lastSeq);
    var reply = askAsync(request, OkPayload.History.class);
    long choice = selection.choice();
    ask(
        reply,
        page -> print(request, page, end),
        why -> onOpenFailed(choice, name, ConsoleTexts.failure(why)));
  }

  /// @param end the newest seq that the request was known to cover. The page may lack it, or any
  ///   other, because the user can hide messages.
  private synchronized void print(ClientRequest.History request, OkPayload.History page, long end) {
    String name = request.conversation();
    boolean older = request.before().isPresent();
    out.response("HISTORY", page);
    Conversation from = conversation(name);
    List<HistoryMessage> messages = page.messages();
    messages.forEach(one -> one.requestId().ifPresent(id -> outbox.confirm(id, one.seq())));
    Unread here = unread(name);
    boolean hasOlder = page.more() && !messages.isEmpty() && request.after().isEmpty();
    boolean hasNewer = page.more() && !messages.isEmpty() && request.after().isPresent();
    long first = hasOlder ? messages.getFirst().seq() : request.after().orElse(0L) + 1;
    long last = hasNewer ? messages.getLast().seq() : end;
    from.add(messages, !older);
    // Commands such as `/reply` must not refer to a message that the user has not reached.
    from.messages
        .values()
        .removeIf(one -> hasNewer && one.seq() > last && !one.sender().equals(me));
    boolean opened = from.loading;
    from.loading = false;
    // A late page must not look as if its conversation were open.
    boolean isLate = opened && !name.equals(current());
    if (opened && !isLate) {
      out.info("-- " + label(name) + " --");
    }
    // Messages that arrived while the page was loading are printed after it.
    Collection<HistoryMessage> shown = opened && !hasNewer ? from.messages.values() : messages;
    if (shown.isEmpty()) {
      out.info("No %smessages in %s.".formatted(older ? "earlier " : "", name));
    } else if (hasOlder && !isLate) {
      out.info("/more shows earlier messages.");
    }
    for (HistoryMessage message : shown) {
      if (opened && message.seq() == here.position() + 1 && message.seq() > 1) {
        out.info("-- new since you left --");
      }
      print(name, message, isLate ? current() : name, true);
    }
    here.onPrinted(first, last);
    if (opened && !isLate && here.backlog() > 0) {
      out.info(here.backlog() + " more unread: /more continues, /read marks all as read.");
    }
    refresh();
  }

  /// Prints messages that a command has fetched from the conversation `name`, which need not be the
  /// open one.
  synchronized void print(String name, List<HistoryMessage> found) {
    found.forEach(message -> print(name, message, current(), true));
  }

  void print(String name, HistoryMessage message, String here, boolean asked) {
    print(name, message, here, asked, false);
  }

  /// @param inThread whether the message is part of a thread that the user has asked to see
  synchronized void print(
      String name, HistoryMessage message, String here, boolean asked, boolean inThread) {
    learn("@" + message.sender());
    unread(name).onPrinted(message);
    if (preferences.ignores(message.sender())) {
      return;
    }
    if (asked || isForUser(name, message)) {
      onShown(name);
    }
    if (message.sender().equals(me) && name.equals(current())) {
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
  }

  /// Returns true for another user's direct message, group message, mention or highlight.
  private boolean isForUser(String name, HistoryMessage message) {
    return !message.sender().equals(me) && (unread(name).isPersonal() || namesUser(message));
  }

  /// Returns true if `message` mentions the user or has one of their highlight words.
  boolean namesUser(HistoryMessage message) {
    List<String> words = Preferences.words(preferences.value(Preferences.HIGHLIGHT));
    return (!message.deleted() && (message.all() || message.notifies().contains(me)))
        || HighlightWords.matches(message.text(), words);
  }

  /// Prints the start of a message from a conversation that is not open. The message stays unread.
  void printExcerpt(String name, HistoryMessage message) {
    String text = Graphemes.cut(TerminalSanitizer.line(message.text()), EXCERPT_COLUMNS);
    out.message(
        new PrintedMessage(name, message.sender(), text, message.time()), me, current(), false);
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
    Optional.ofNullable(unread.get(name)).ifPresent(one -> one.onRead(seq));
  }

  void alert(String text) {
    screen.alert(text);
  }

  synchronized void onJoined(String room) {
    selection.onJoined(room);
    unread(room).isListed = isScript();
    var _ = list(room);
  }

  /// Records that the client has connected to a server.
  synchronized void onConnected(String serverId) {
    server = serverId;
    lostAt = 0;
    outbox.onConnected();
  }

  /// Records that the client has been disconnected for `searchingMs`.
  synchronized void onDisconnected(long searchingMs) {
    server = "";
    lostAt = lostAt > 0 ? lostAt : clock.millis() - searchingMs;
  }

  /// Reloads the open conversation and the unread counts after events were missed. The stored
  /// messages are discarded first, because a restore may have removed them.
  synchronized void reload() {
    conversations.keySet().forEach(this::discardHistory);
    newestOwn = Optional.empty();
    unread.clear();
    if (!isScript() && !current().isEmpty()) {
      show(current(), true);
    } else {
      var _ = list(current());
    }
  }

  // ---- start and shutdown

  /// Prints the welcome message and restores the saved session. On a terminal, also loads the data
  /// for the status line and for completion.
  void start(String welcome, Saved saved, String opened) {
    out.info(welcome);
    if (isTerminal()) {
      saved.drafts().forEach((name, text) -> conversation(name).draft = text);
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
    if (!isScript() && !opened.isEmpty()) {
      enter(opened);
    }
    if (!isScript()) {
      // No event reports that the primary was lost before the sign-in.
      var _ = client.ask(ClientRequest.Status::new, OkPayload.Status.class);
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

  private CompletableFuture<Void> loadConversations(Optional<String> after) {
    ClientRequest request = new ClientRequest.Conversations(PLAIN, after, Commands.ROWS);
    return askAsync(request, OkPayload.Conversations.class).thenCompose(this::learn);
  }

  synchronized void end(End how) {
    end = end.or(() -> Optional.of(how));
    notifyAll();
    terminal.ifPresent(TerminalScreen::endInput);
  }

  /// Waits briefly for pending messages and read marks to be acknowledged, and saves the session.
  private void finish() {
    var _ = succeeds(lastLookup, MARKS_TIMEOUT_MS);
    outbox.await(saver.keeps() ? QUIT_TIMEOUT_SAVED_MS : QUIT_TIMEOUT_MS);
    save();
    // If this fails, the messages stay unread until a client shows them again.
    var _ = succeeds(markRead(), MARKS_TIMEOUT_MS);
    if (!succeeds(preferences.listChanges, MARKS_TIMEOUT_MS)) {
      out.error("Your last /ignore or /highlight may not be stored. Check it at the next start.");
    }
    out.flush();
    isFinished = true;
    outbox.cancel();
    if (!lastLookup.isDone()) {
      out.error(
          "Some input lines were not executed: no server answered in time to look up the names in them.");
    }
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
          .ifPresent(typed -> drafts.put(current(), typed));
    }
    drafts.entrySet().removeIf(entry -> entry.getKey().isEmpty() || entry.getValue().isBlank());
    saver.save(current(), drafts, outbox.all());
  }

  // ---- periodic tasks

  private void runPeriodicTasks() {
    try {
      while (end.isEmpty()) {
        Thread.sleep(TICK_MS);
        var _ = markRead();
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

  /// Marks what was printed of the open conversation as read, and printed mentions as seen, if the
  /// user is watching. If the input comes from a script, only history that the script explicitly
  /// requested is marked as read. Without this restriction, a script that merely listens for events
  /// would mark every message as read, and the account's owner would get no notifications on their
  /// phone.
  private synchronized CompletableFuture<?> markRead() {
    Unread here = unread(current());
    if (!isWatched()) {
      return here.markRead(isScript() ? conversation(current()).loadedSeq : 0);
    }
    List<CompletableFuture<?>> requests = new ArrayList<>();
    requests.add(here.markRead(here.printedSeq()));
    unread.values().forEach(one -> requests.add(one.markSeen()));
    return CompletableFuture.allOf(requests.toArray(CompletableFuture<?>[]::new));
  }

  private void sendTyping() {
    String typed = terminal.map(TerminalScreen::typed).orElse("");
    boolean writes =
        idleMs() < TICK_MS
            && !typed.isBlank()
            && !typed.startsWith("/")
            && !typed.equals(lastTyped)
            && !current().isEmpty();
    lastTyped = typed;
    if (writes && clock.millis() - typingSentAt >= TYPING_INTERVAL_MS) {
      typingSentAt = clock.millis();
      var _ =
          client.ask(header -> new ClientRequest.Typing(header, current()), OkPayload.Empty.class);
    }
  }

  /// Updates the prompt and the status line, and lets `read` check for an outage.
  synchronized void refresh() {
    notifyAll();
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
    line.append(current().isEmpty() ? me : label(current()));
    Availability availability = client.availability();
    if (ConsoleTexts.outage(availability).isPresent()) {
      line.append(availability == Availability.NO_PRIMARY ? ": no primary" : ": no majority");
    } else if (server.isEmpty()) {
      long seconds = TimeUnit.MILLISECONDS.toSeconds(clock.millis() - lostAt);
      line.append(": no server").append(seconds < 1 ? "" : " for " + seconds + " s");
    } else {
      line.append(" on server ").append(server);
    }
    if (outbox.sending() > 0) {
      line.append(" · ").append(outbox.sending()).append(" unsent");
    }
    Conversation here = conversation(current());
    if (here.typingUntil > clock.millis()) {
      line.append(" · ").append(here.typist).append(" is typing");
    }
    String counts =
        unread.keySet().stream()
            .filter(name -> unread(name).backlog() > 0 && !preferences.isMuted(name))
            .map(name -> label(name) + " " + unread(name).text())
            .collect(Collectors.joining(", "));
    if (!counts.isEmpty()) {
      line.append(" · unread: ").append(counts);
    }
    return TerminalSanitizer.line(line.toString());
  }

  /// Returns the `/edit` command that the Up key inserts for the user's newest message. Returns an
  /// empty string if the user has entered another line since sending that message.
  ///
  /// @param last the last input line
  private String editCommand(String last) {
    return newestOwn
        .filter(_ -> !lastLine.awaitsConfirmation())
        .filter(message -> !last.isEmpty() && Emoji.expand(last).endsWith(message.text()))
        .map(message -> "/edit " + message.seq() + " " + message.text())
        .orElse("");
  }
}
