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

/// A signed-in console. `read` reads lines and gives them to [Commands], which make requests; the
/// answers print when they arrive. Events print as they come.
///
/// On a terminal the open conversation is printed, with excerpts of direct messages and mentions
/// elsewhere, and a status line counts what is unread. Otherwise everything is printed.
///
/// This object's monitor guards its state. Nobody waits for a server while holding it.
final class Chat {
  /// Messages printed when a conversation is opened: all unread ones, within these limits.
  private static final int OPENED_MIN = 10;

  private static final int OPENED_MAX = 100;

  /// At a terminal, commands without a number refer to one of the newest messages: an older one is
  /// no longer on the screen, and not meant.
  private static final int NEWEST = 20;

  /// A text with more lines or characters is sent after a second Enter: it may have been pasted by
  /// mistake.
  private static final int LINES_MAX = 20;

  private static final int CHARACTERS_MAX = 2_000;

  /// Columns quoted of a message.
  private static final int QUOTED_COLUMNS = 60;

  /// Columns shown of a direct message or mention in another conversation.
  private static final int EXCERPT_COLUMNS = 160;

  /// Minimum columns of a text in a table.
  private static final int TEXT_COLUMNS_MIN = 20;

  /// Maximum number of names for completion, of each kind.
  private static final int NAMES_MAX = 2_000;

  /// Maximum number of messages in one MARK_SEEN (PROTOCOL, Requests).
  private static final int SEEN_MAX = 64;

  /// Prefix of the preferences with which the page marks a conversation as unread.
  private static final String UNREAD = "unread.";

  /// How long after the last input the user counts as reading, ms.
  private static final long WATCHING_MS = 60_000;

  /// Minimum time between two typing indicators, ms, and how long one is shown.
  private static final long TYPING_EVERY_MS = 3_000;

  private static final long TYPING_MS = 6_000;

  /// Time between two looks at what is due: read marks, typing indicators, the saved session, ms.
  private static final long TICK_MS = 1_000;

  /// How long quitting waits for unacknowledged messages, ms; and if the next console has them.
  private static final long LEAVE_MS = 10_000;

  private static final long LEAVE_KEPT_MS = 3_000;

  /// How long quitting waits for the last read marks, ms.
  private static final long MARKS_MS = 2_000;

  /// How long the next line waits for the lookup of a name, ms.
  private static final long LOOKUP_MS = 5_000;

  /// Why a console ended.
  enum End {
    /// The user quit, or the input ended.
    QUIT,
    /// The user logged out, or a server ended the login; another login may follow.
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

  /// Completes when the last line that needed a lookup is carried out. Owned by the reading thread.
  private CompletableFuture<Void> lastLookup = CompletableFuture.completedFuture(null);

  /// Names of the preferences with lists of words, and the words.
  private final Map<String, List<String>> preferences = new HashMap<>();

  /// The open conversation; empty: none. And the one before it.
  private volatile String present = "";

  private String before = "";

  /// The conversation that `/more` continues; empty: the open one.
  private String paged = "";

  private String server;

  /// When the connection was lost, ms; 0: there is one.
  private long lostAt;

  /// Number of requests whose answers have not been handled.
  private int open;

  private boolean quiet;

  /// What the next line may confirm by being the same, and what the present line confirms.
  private String question = "";

  private String confirmed = "";

  /// A big text that waits for a second Enter; empty: none.
  private String pasted = "";

  private volatile Optional<End> end = Optional.empty();
  private volatile boolean over;

  /// The user's newest message in the open conversation, for editing.
  private volatile Optional<HistoryMessage> newestOwn = Optional.empty();

  /// Completes with the next room that the user gets into.
  private CompletableFuture<String> entered = new CompletableFuture<>();

  /// The last search, or list of pinned messages.
  volatile Search search = new Search(this, Optional.empty(), "");

  /// When the user last pressed a key or entered a line, ms. Wall-clock time, because the monotonic
  /// clock stops while a laptop is suspended.
  private volatile long lastInputAt;

  private String lastTyped = "";
  private long typingSentAt;

  /// @param saver keeps what the next console restores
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

  /// Reads lines and carries them out until the user leaves or is signed out.
  ///
  /// @param follows goes on after the end of the input
  End read(boolean follows) {
    terminal.ifPresent(full ->
        full.assist(new Completion(people, realNames, rooms, titles), this::offer, this::onInput));
    Thread ticks = Thread.ofVirtual().name("console-ticks").start(this::ticks);
    while (end.isEmpty()) {
      Optional<String> line =
          terminal.isPresent() ? typed(terminal.get()) : screen.readLine(prompt());
      if (line.isEmpty() && follows) {
        await(() -> end.isPresent());
      } else if (line.isEmpty()) {
        end(End.QUIT);
      } else {
        onInput();
        carryOut(line.get());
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
    return (terminal.isPresent() ? present : (me + " " + present).strip()) + "> ";
  }

  /// Reads a line at the terminal. The conversation keeps what a key leaves there.
  private Optional<String> typed(TerminalScreen full) {
    String at = present;
    String begun = draft(at);
    draft(at, "");
    Optional<TerminalScreen.Entered> entered = full.readLine(prompt(), begun);
    draft(at, entered.map(TerminalScreen.Entered::begun).orElse(""));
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

  /// Carries out a line. Requests are made in the order of the lines.
  private void carryOut(String line) {
    if (line.isEmpty()) {
      return;
    }
    confirmed = question;
    question = "";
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

  /// Asks the user to confirm a command by repeating it. Returns true if that has just happened.
  boolean isConfirmed(String command) {
    return confirmed.equals(command);
  }

  void confirm(String command, String why) {
    question = command;
    out.info(why);
  }

  /// Whether a program writes the lines. It sees no prompt, so a line may name its recipient.
  boolean isScript() {
    return !screen.echoes();
  }

  boolean isTerminal() {
    return terminal.isPresent();
  }

  // ---- requests

  /// Makes a request, and handles its answer when it comes.
  <T extends OkPayload> void ask(
      Function<RequestHeader, ClientRequest> request, Class<T> type, Consumer<T> done) {
    ask(client.ask(request, type), done);
  }

  /// Waits for an answer without blocking, then handles it.
  <T> void ask(CompletableFuture<T> reply, Consumer<? super T> done) {
    ask(reply, done, why -> error(ConsoleTexts.failure(why)));
  }

  <T> void ask(
      CompletableFuture<T> reply, Consumer<? super T> done, Consumer<ChatException> refused) {
    var _ = handle(reply, done, refused);
  }

  /// Returns a future that completes after the response was handled.
  private <T> CompletableFuture<T> handle(
      CompletableFuture<T> reply, Consumer<? super T> done, Consumer<ChatException> refused) {
    synchronized (this) {
      open++;
    }
    return reply.whenComplete((answer, failure) -> {
      try {
        if (failure == null) {
          attempt(() -> done.accept(answer));
        } else if (cause(failure) instanceof ChatException known) {
          refused.accept(known);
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

  /// Makes a change that is confirmed by `said`; empty where an event reports it.
  void change(ClientRequest.Write request, String said) {
    ask(
        client.ask(request, OkPayload.Written.class),
        said.isEmpty() ? _ -> {} : _ -> out.info(said));
  }

  /// Makes a request that the user has not asked for: its failure is not reported.
  private <T extends OkPayload> void askQuietly(
      ClientRequest request, Class<T> type, Consumer<T> done) {
    ask(client.ask(request, type), done, _ -> {});
  }

  void rows(List<String> rows) {
    synchronized (out) {
      rows.forEach(row -> out.note(Output.Kind.ROW, row));
    }
  }

  /// Returns the columns left for a text beside `used` ones, so that a row fits on one line.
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

  /// A server has acknowledged a message from here.
  void onSent(Unsent message, OkPayload.Sent done) {
    out.answer("SEND", done);
    Conversation to = conversation(message.conversation());
    // At a terminal the event prints it: events have the conversation's order.
    if (terminal.isEmpty()) {
      HistoryMessage said =
          new HistoryMessage(
              done.seq(),
              me,
              message.text(),
              done.time(),
              Optional.of(message.replyTo()),
              Map.of(),
              Optional.empty(),
              false);
      if (to.add(said) && !screen.echoes()) {
        print(message.conversation(), said, present, false);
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

  String present() {
    return present;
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

  private synchronized void learn(OkPayload.Conversations all) {
    for (OkPayload.Conversation one : all.conversations()) {
      Conversation known = conversation(one.conversation());
      known.lastSeq = Math.max(known.lastSeq, one.lastSeq());
      known.mentions = Math.max(known.mentions, one.mentions());
      known.read(one.readSeq());
      learnTitle(one.conversation(), one.options().title().orElse(""));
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

  /// @param title empty: the room has none
  synchronized void learnTitle(String room, String title) {
    if (title.isEmpty()) {
      titles.remove(room);
    } else if (titles.size() < NAMES_MAX || titles.containsKey(room)) {
      titles.put(room, title);
    }
  }

  /// Returns the titles of the user's rooms that are known here, by name; empty for none.
  synchronized Map<String, String> ownRoomTitles() {
    return conversations.keySet().stream()
        .filter(name -> name.startsWith("#"))
        .collect(Collectors.toMap(name -> name, name -> titles.getOrDefault(name, "")));
  }

  /// Returns a conversation's name, after its title if that is known.
  String label(String name) {
    return Optional.ofNullable(titles.get(name))
        .map(title -> TerminalSanitizer.line(title) + " (" + name + ")")
        .orElse(name);
  }

  /// Looks a name up before a line is carried out. Lookups finish in the order of their lines. The
  /// next line waits for this one, except at a terminal while no server responds.
  ///
  /// @param what what is done afterwards, for the notice that it is delayed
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
      handled.get(isLostSince(now() - LOOKUP_MS) ? 0 : LOOKUP_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      out.info("Waits for a server to check the name: " + quoted(what));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Opens a conversation: the next texts go there.
  void open(String name) {
    var _ = markRead();
    synchronized (this) {
      conversation(name);
      if (!name.equals(present)) {
        before = present;
        present = name;
        paged = "";
        if (forgetIfEmpty(before)) {
          before = "";
        }
      }
    }
    refresh();
  }

  /// Removes a conversation where nothing was ever received, and all that was sent was refused: its
  /// recipient may not exist.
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
      limit = isTerminal() ? Math.clamp(here.unread() + 1, 2 * OPENED_MIN, OPENED_MAX) : OPENED_MIN;
    }
    clearUnreadFlag(name);
    ask(
        client.history(name, limit),
        page -> print(name, page, false),
        why -> notOpened(name, ConsoleTexts.failure(why)));
  }

  private void clearUnreadFlag(String name) {
    synchronized (this) {
      if (preferences.remove(UNREAD + name) == null) {
        return;
      }
    }
    askQuietly(
        new ClientRequest.SetPreference(PLAIN, UNREAD + name, Optional.empty()),
        OkPayload.Written.class,
        _ -> {});
  }

  /// Opens a conversation, unless the user is typing for another one.
  void enterIfIdle(String name) {
    if (terminal.map(TerminalScreen::typed).orElse("").isBlank()) {
      enter(name);
    }
  }

  /// Returns the newest message of the open conversation by the user, or by others.
  synchronized Optional<HistoryMessage> newest(boolean others) {
    return conversation(present).newest(me, others, isTerminal() ? NEWEST : Integer.MAX_VALUE);
  }

  /// A conversation could not be opened. What is typed next must not reach the one before it.
  synchronized void notOpened(String name, String why) {
    Conversation gone = conversation(name);
    gone.loading = false;
    boolean unsent = !outbox.failedIn(name).isEmpty();
    if (gone.loaded || !unsent) {
      out.error(why);
    } // Else the reason is shown with the message that could not be sent.
    if (!gone.loaded && gone.messages.isEmpty() && !unsent) {
      boolean shown = present.equals(name);
      remove(name);
      present = shown ? "" : present;
      refresh();
    }
  }

  synchronized void members(String room, List<String> names) {
    conversation(room).members = names;
    learn(people, names);
  }

  /// Returns the rooms where a user was listed as a member.
  synchronized List<String> roomsOf(String name) {
    return conversations.entrySet().stream()
        .filter(entry -> entry.getValue().members.contains(name))
        .map(Map.Entry::getKey)
        .toList();
  }

  /// Removes a conversation. If it was open, the one before it opens; at a terminal none, because
  /// the user may be typing.
  synchronized void remove(String name) {
    conversations.remove(name);
    if (present.equals(name)) {
      present = isTerminal() || !conversations.containsKey(before) ? "" : before;
      before = "";
    } else if (before.equals(name)) {
      before = "";
    }
    refresh();
  }

  /// Returns the conversation shown before the open one, or the next with unread messages: mentions
  /// first, then people, then rooms, then muted ones.
  synchronized Optional<String> other(boolean last) {
    if (last) {
      return Optional.of(before).filter(name -> !name.isEmpty());
    }
    return conversations.entrySet().stream()
        .filter(entry -> !entry.getKey().isEmpty() && !entry.getKey().equals(present))
        .filter(entry -> entry.getValue().unread() > 0)
        .max(
            Comparator.comparingInt(entry -> {
              Conversation one = entry.getValue();
              return one.muted ? 0 : one.mentions > 0 ? 3 : entry.getKey().startsWith("@") ? 2 : 1;
            }))
        .map(Map.Entry::getKey);
  }

  /// Loads and prints messages: the newest ones, or those before the oldest one printed.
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
        why -> notOpened(name, ConsoleTexts.failure(why)));
  }

  /// The conversation that `/more` continues.
  synchronized String paged() {
    return paged.isEmpty() ? present : paged;
  }

  private synchronized void print(String name, OkPayload.History page, boolean older) {
    out.answer("HISTORY", page);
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
    // What has arrived since the conversation was opened comes after the page.
    Collection<HistoryMessage> shown = opened ? from.messages.values() : messages;
    if (shown.isEmpty()) {
      out.info("No %smessages in %s.".formatted(older ? "earlier " : "", name));
    } else if (page.more()) {
      long hidden = opened && readBefore > 0 ? from.messages.firstKey() - readBefore - 1 : 0;
      out.info(
          "/more shows earlier messages" + (hidden > 0 ? ", " + hidden + " of them unread." : "."));
    }
    for (HistoryMessage message : shown) {
      if (opened && message.seq() == readBefore + 1 && readBefore > 0 && from.unread() > 0) {
        out.info("-- new since you left --");
      }
      print(name, message, name, true);
    }
    refresh();
  }

  /// Prints messages of any conversation that a command has found.
  synchronized void print(String name, List<HistoryMessage> found) {
    found.forEach(message -> print(name, message, present, true));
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
    if (message.sender().equals(me) && name.equals(present)) {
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

  /// Prints the root or a reply of a thread that the user has requested.
  void printInThread(String name, HistoryMessage message) {
    print(name, message, name, true, true);
  }

  /// Prints the start of a message in a conversation that is not open, where it stays unread.
  void printExcerpt(String name, HistoryMessage message) {
    String text = Graphemes.cut(TerminalSanitizer.line(message.text()), EXCERPT_COLUMNS);
    out.message(
        new PrintedMessage(name, message.sender(), text, message.time()), me, present, false);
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

  synchronized void quiet(boolean on) {
    quiet = on;
  }

  synchronized boolean quiet() {
    return quiet;
  }

  // ---- events

  boolean isOver() {
    return over;
  }

  synchronized void typing(String name, String who) {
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

  /// Returns the next room that the user gets into: only the event tells which room an invite code
  /// is for.
  synchronized CompletableFuture<String> nextRoom() {
    entered = new CompletableFuture<>();
    return entered;
  }

  synchronized void joined(String room) {
    entered.complete(room);
    if (isTerminal()) {
      loadConversations();
    }
  }

  /// The client has connected to a server.
  synchronized void connected(String serverId) {
    server = serverId;
    lostAt = 0;
  }

  /// The client has no server since `searchingMs`.
  synchronized void lost(long searchingMs) {
    server = "";
    lostAt = lostAt > 0 ? lostAt : clock.millis() - searchingMs;
  }

  /// Events were missed: loads what is open, and what is unread elsewhere.
  void reload() {
    if (isTerminal()) {
      loadConversations();
      if (!present.isEmpty()) {
        enter(present);
      }
    }
  }

  // ---- beginning and end

  /// Prints the welcome, restores what an earlier console has left, and at a terminal loads what
  /// the status line and completion need.
  void begin(String welcome, Optional<OkPayload.Conversations> all, Saved saved, String opened) {
    out.info(welcome);
    if (isTerminal()) {
      all.ifPresent(this::learn);
      saved.drafts().forEach((name, text) -> conversation(name).draft = text);
      askQuietly(
          new ClientRequest.Preferences(PLAIN),
          OkPayload.Preferences.class,
          came -> came.preferences().forEach((name, value) -> prefer(name, value)));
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
  }

  private synchronized void prefer(String name, String value) {
    if (name.startsWith(Commands.MUTE)) {
      conversation(name.substring(Commands.MUTE.length())).muted = true;
    } else {
      words(name, List.of(value.split(" ")));
    }
  }

  private void loadConversations() {
    askQuietly(
        new ClientRequest.Conversations(PLAIN, Optional.empty(), Commands.ROWS),
        OkPayload.Conversations.class,
        this::learn);
  }

  synchronized void end(End how) {
    end = end.or(() -> Optional.of(how));
    notifyAll();
    terminal.ifPresent(TerminalScreen::endInput);
  }

  /// Waits for a while until the servers have what was sent and read.
  private void finish() {
    if (isTerminal() && !lastLookup.isDone()) {
      out.error("Not done: the lines that wait for a server to check a name.");
    }
    outbox.await(saver.keeps() ? LEAVE_KEPT_MS : LEAVE_MS);
    save();
    try {
      CompletableFuture.allOf(markRead(), markSeen()).get(MARKS_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      // The unread count stays too high until the messages are shown again.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    out.flush();
    over = true;
    terminal.ifPresent(full -> full.status(""));
  }

  /// Prints why something that was asked for has failed, unless the console has ended.
  void error(String text) {
    if (!over) {
      out.error(text);
    }
  }

  /// Whether no server has been reached since a moment before `time`.
  synchronized boolean isLostSince(long time) {
    return lostAt > 0 && lostAt < time;
  }

  /// Writes what the next console restores.
  void save() {
    Map<String, String> drafts = new HashMap<>();
    synchronized (this) {
      conversations.forEach((name, one) -> drafts.put(name, one.draft));
      terminal
          .map(TerminalScreen::typed)
          .filter(typed -> !typed.isEmpty())
          .ifPresent(typed -> drafts.put(present, typed));
    }
    drafts.entrySet().removeIf(entry -> entry.getKey().isEmpty() || entry.getValue().isBlank());
    saver.save(present, drafts, outbox.all());
  }

  // ---- every second

  private void ticks() {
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
        // The reader may have begun another line just before the end.
        terminal.get().endInput();
        Thread.sleep(TICK_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Whether a person is probably looking at the console.
  boolean isWatched() {
    return !isScript() && idleMs() < WATCHING_MS;
  }

  /// Marks the open conversation as read, if the user is there. A script reads only the pages that
  /// it has requested: one that follows events must not silence its owner's phone.
  private CompletableFuture<?> markRead() {
    String name;
    long seq;
    synchronized (this) {
      name = present;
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

  /// Clears the unread marks of the mentions that were printed, if the user is there.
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
            && !present.isEmpty();
    lastTyped = typed;
    if (writes && clock.millis() - typingSentAt >= TYPING_EVERY_MS) {
      typingSentAt = clock.millis();
      var _ =
          client.ask(header -> new ClientRequest.Typing(header, present), OkPayload.Empty.class);
    }
  }

  /// Brings prompt and status line up to date.
  synchronized void refresh() {
    if (terminal.isPresent() && end.isEmpty()) {
      newestOwn = newest(false);
      terminal.get().status(status());
      terminal.get().prompt(prompt());
    }
  }

  /// Formats `#trip on server 3 · 2 unsent · ben is typing · unread: @zoe 2, #plans 14`.
  private String status() {
    StringBuilder line = new StringBuilder(" ");
    line.append(present.isEmpty() ? me : label(present));
    if (server.isEmpty()) {
      long seconds = TimeUnit.MILLISECONDS.toSeconds(clock.millis() - lostAt);
      line.append(": no server").append(seconds < 1 ? "" : " for " + seconds + " s");
    } else {
      line.append(" on server ").append(server);
    }
    if (outbox.sending() > 0) {
      line.append(" · ").append(outbox.sending()).append(" unsent");
    }
    Conversation here = conversation(present);
    if (here.typingUntil > clock.millis()) {
      line.append(" · ").append(here.typist).append(" is typing");
    }
    String unread =
        conversations.entrySet().stream()
            .filter(entry -> !entry.getKey().equals(present) && entry.getValue().unread() > 0)
            .filter(entry -> !entry.getValue().muted)
            .map(entry -> label(entry.getKey()) + " " + entry.getValue().unreadText())
            .collect(Collectors.joining(", "));
    if (!unread.isEmpty()) {
      line.append(" · unread: ").append(unread);
    }
    return TerminalSanitizer.line(line.toString());
  }

  /// Returns the line that edits the user's newest message, if that is what was typed last.
  private String offer(String last) {
    return newestOwn
        .filter(message -> !last.isEmpty() && Emoji.expand(last).endsWith(message.text()))
        .map(message -> "/edit " + message.seq() + " " + message.text())
        .orElse("");
  }
}
