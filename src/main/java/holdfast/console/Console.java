package holdfast.console;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAddress;
import holdfast.api.ServerEvent;
import holdfast.client.ChatClient;
import holdfast.client.ChatException;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import holdfast.util.ProcessEnd;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;

/// The chat console's main loop: sign in, chat, sign out.
///
/// It accepts the same input from a full terminal, a dumb terminal and a pipe.
public final class Console {
  /// Exit status: the user quit, or the input ended.
  public static final int SUCCESS = 0;

  /// Exit status: no server answered.
  public static final int NOT_CONNECTED = 1;

  /// Exit status: bad arguments, or the input ended before a login.
  public static final int USAGE_ERROR = 2;

  /// Exit status of a script: the name or password is wrong, the password has expired, or the
  /// account is not allowed to sign in.
  public static final int LOGIN_FAILED = 3;

  /// Exit status of a script: at least one line was invalid, was rejected or timed out.
  public static final int LINES_FAILED = 4;

  /// Maximum number of conversations suggested at the first start.
  private static final int SUGGESTED_MAX = 5;

  /// The room that every user is in.
  private static final String GENERAL = "#general";

  private final Screen screen;
  private final Output output;
  private final ZoneId zone;
  private final ClientSettings settings;
  private final Duration connectTimeout;
  private final InstantSource clock;
  private final Optional<SavedSessions> sessions;
  private boolean hasLoggedIn;

  /// @param connectTimeout how long to wait for the first server
  /// @param sessions where sessions are saved, or empty if they are not saved
  Console(
      Screen screen,
      ZoneId zone,
      ClientSettings settings,
      Duration connectTimeout,
      InstantSource clock,
      Optional<SavedSessions> sessions) {
    this.screen = screen;
    this.output = new Output.Lines(screen, new LineRenderer(zone, clock, screen::columns));
    this.zone = zone;
    this.settings = settings;
    this.connectTimeout = connectTimeout;
    this.clock = clock;
    this.sessions = sessions;
    sessions.ifPresent(saved -> saved.warnTo(output::error));
  }

  /// Runs the console until the user quits.
  ///
  /// @param user the account name, or an empty string to prompt for it
  /// @param password the password to try first, or empty to prompt for it
  /// @return the exit status
  int run(String user, Optional<String> password) {
    String name = user;
    Optional<String> given = password;
    Optional<Integer> status = Optional.empty();
    while (status.isEmpty()) {
      // Each sign-in gets a new client, so that no state leaks from one account to the next.
      try (Events events = new Events(output, screen.echoes())) {
        status = runLogin(events.open(settings), events, name, given);
      }
      name = "";
      given = Optional.empty();
    }
    return status.get();
  }

  /// Signs in and runs the chat. Returns the exit status, or empty if the sign-in dialog should be
  /// shown again.
  private Optional<Integer> runLogin(
      ChatClient client, Events events, String name, Optional<String> password) {
    Optional<ServerAddress> server = events.firstServer(connectTimeout, this::confirmsOtherCluster);
    if (server.isEmpty()) {
      output.error(noServer(settings, events));
      return Optional.of(NOT_CONNECTED);
    }
    if (!hasLoggedIn) {
      output.info("Connected to " + ConsoleTexts.server(server.get()) + ".");
    }
    Optional<SavedSessions.Saved> saved =
        hasLoggedIn || password.isPresent()
            ? Optional.empty()
            : sessions.flatMap(s -> s.find(name));
    Optional<OkPayload.LoggedIn> resumed = saved.flatMap(session -> resume(client, session));
    if (resumed.isPresent()) {
      hasLoggedIn = true;
      return runSession(client, events, resumed.get(), false);
    }
    String known = saved.map(SavedSessions.Saved::username).orElse(name);
    return switch (new LoginDialog(screen, output, client, known, password).run()) {
      case LoginDialog.Result.Quit() -> Optional.of(SUCCESS);
      case LoginDialog.Result.NoInput() ->
          Optional.of(!hasLoggedIn && !screen.echoes() ? USAGE_ERROR : SUCCESS);
      case LoginDialog.Result.SignedIn(var login, var isNew) -> {
        hasLoggedIn = true;
        yield runSession(client, events, login, isNew);
      }
    };
  }

  private boolean confirmsOtherCluster() {
    output.info("Type /switch to use it from now on. Anything else waits for your own cluster.");
    return screen
        .readLine("> ")
        .filter(line -> line.strip().equalsIgnoreCase("/switch"))
        .isPresent();
  }

  /// Signs in with a saved token. Returns empty if that fails.
  private Optional<OkPayload.LoggedIn> resume(ChatClient client, SavedSessions.Saved session) {
    try {
      Optional<String> none = Optional.empty();
      Function<RequestHeader, ClientRequest> login =
          header -> new ClientRequest.Login(header, none, none, Optional.of(session.token()), none);
      return Optional.of(ChatClient.await(client.ask(login, OkPayload.LoggedIn.class)));
    } catch (ChatException.Rejected e) {
      output.info("You are not signed in any more, " + session.username() + ".");
    } catch (ChatException e) {
      output.error(ConsoleTexts.failure(e));
    }
    return Optional.empty();
  }

  static String noServer(ClientSettings settings, Events events) {
    String servers =
        settings.servers().stream().map(HostPort::toString).collect(Collectors.joining(", "));
    return events.hasRejectedServer()
        ? "Cannot use any server at " + servers + ": see the reasons above."
        : "No server answers at "
            + servers
            + ". Are they running? `up` starts the servers on this machine.";
  }

  private Optional<Integer> runSession(
      ChatClient client, Events events, OkPayload.LoggedIn login, boolean isNew) {
    if (login.guest() || sessions.isEmpty()) {
      return runChat(client, events, login, isNew, Optional.empty(), () -> false);
    }
    try (SessionUse use = sessions.get().use(login.username())) {
      sessions.get().adoptAliases(login.username(), name -> isAlias(client, name, login));
      if (use.isShared()) {
        output.info(
            "Another terminal is signed in as %s, too. To be someone else here, use /logout: that terminal stays signed in."
                .formatted(login.username()));
      }
      return runChat(client, events, login, isNew, sessions, use::isShared);
    } catch (IOException e) {
      output.error("Your sign-in, drafts and unsent messages cannot be saved: " + e.getMessage());
      return runChat(client, events, login, isNew, Optional.empty(), () -> false);
    }
  }

  /// Returns whether `name` is a former name of the signed-in account, as far as a server can tell
  /// now.
  private static boolean isAlias(ChatClient client, String name, OkPayload.LoggedIn login) {
    if (NameSyntax.account(name).isEmpty()) {
      return false;
    }
    var request =
        new ClientRequest.Users(RequestHeader.PLAIN, name, Optional.empty(), 1, Optional.empty());
    try {
      return ChatClient.await(client.ask(request, OkPayload.Users.class)).users().stream()
          .anyMatch(user -> user.username().equals(login.username()));
    } catch (ChatException _) {
      return false;
    }
  }

  /// @param kept where the session is saved
  /// @param isShared whether another console uses the saved session
  private Optional<Integer> runChat(
      ChatClient client,
      Events events,
      OkPayload.LoggedIn login,
      boolean isNew,
      Optional<SavedSessions> kept,
      BooleanSupplier isShared) {
    SavedSessions.Saved saved =
        kept.flatMap(s -> s.find(login.username()))
            .orElse(SavedSessions.Saved.empty(login.username()));
    SessionSaver saver = new SessionSaver(kept, () -> client.token().orElse(login.token()), saved);
    var ui = new UserInterface(login.username(), screen, output, clock, zone);
    Chat chat = new Chat(client, ui, saver, login.administrator());
    greet(client, chat, login, isNew, saved);
    events.setChat(chat);
    login.announcements().stream()
        .flatMap(List::stream)
        .forEach(a -> events.onEvent(new ServerEvent.Announcement(a.text(), a.time(), "")));
    // Also save the session in a shutdown hook, because the terminal may be closed or the process
    // stopped at any moment.
    Input.End end;
    try (var _ = ProcessEnd.onShutdown("console-last-save", chat::save)) {
      end = chat.read(false);
    }
    chat.describeUnconfirmed(saver.keeps() && end == Input.End.QUIT).forEach(output::info);
    return switch (end) {
      case QUIT -> {
        if (login.guest()) {
          leave(client);
        }
        yield Optional.of(SUCCESS);
      }
      case SIGNED_OUT -> {
        if (events.logoutReason().isEmpty() && login.guest()) {
          leaveOrStay(client, login.username());
        } else if (events.logoutReason().isEmpty() && isShared.getAsBoolean()) {
          output.info(
              "Signed out here. %s stays signed in on this machine until you use /logout in the other terminal."
                  .formatted(login.username()));
        } else if (events.logoutReason().isEmpty()) {
          signOut(client, login.username());
        }
        yield Optional.empty();
      }
    };
  }

  /// Welcomes the user, and opens the conversation that was open last time. For a new account,
  /// opens the account's first room.
  private static void greet(
      ChatClient client,
      Chat chat,
      OkPayload.LoggedIn login,
      boolean isNew,
      SavedSessions.Saved saved) {
    Optional<OkPayload.Conversations> all = Optional.empty();
    String failure = "";
    try {
      ClientRequest request =
          new ClientRequest.Conversations(RequestHeader.PLAIN, Optional.empty(), Requests.ROWS);
      var page = ChatClient.await(client.ask(request, OkPayload.Conversations.class));
      if (!chat.ui().isScript()) {
        ChatClient.await(chat.load(page));
      }
      all = Optional.of(page);
    } catch (ChatException e) {
      failure = ConsoleTexts.failure(e);
    }
    List<String> names =
        all.stream()
            .flatMap(response -> response.conversations().stream())
            .map(OkPayload.Conversation::conversation)
            .toList();
    if (isNew) {
      String room =
          names.stream()
              .filter(name -> name.startsWith("#"))
              .min(Comparator.comparing(GENERAL::equals))
              .orElse("");
      String guest =
          login.guest()
              ? "\nYou are a guest: your name is released when you leave. /logout lets you keep it with a password."
              : "";
      String welcome =
          "Welcome, %s.%s%s\n/msg NAME TEXT writes to a person, /msg #ROOM TEXT to a room. /help lists all commands."
              .formatted(
                  login.username(), room.isEmpty() ? "" : " You are in " + room + ".", guest);
      chat.start(welcome, saved, room);
      return;
    }
    String welcome =
        "Welcome, "
            + login.username()
            + ". "
            + all.map(page -> TextTable.unread(login, page, chat::unreadCount)).orElse(failure);
    String opened = chat.ui().isTerminal() ? saved.conversation() : "";
    boolean isEmpty = chat.ui().isTerminal() && saved.conversation().isEmpty();
    chat.start(isEmpty ? welcome + "\n" + firstStep(names) : welcome, saved, opened);
  }

  /// Returns hints for a user who has not opened a conversation in this console yet.
  private static String firstStep(List<String> names) {
    return (names.isEmpty()
            ? "/rooms lists the rooms, and /join #ROOM enters one."
            : "/room #ROOM or /query NAME opens a conversation: "
                + names.stream().limit(SUGGESTED_MAX).collect(Collectors.joining(", "))
                + (names.size() > SUGGESTED_MAX ? ", …" : "."))
        + "\n/msg NAME TEXT writes to a person. /help lists all commands.";
  }

  /// Offers a guest the chance to choose a password, and deletes the guest account if they decline.
  private void leaveOrStay(ChatClient client, String guest) {
    boolean stays =
        screen.echoes()
            && new LoginDialog(screen, output, client, guest, Optional.empty()).offerAccount();
    if (!stays) {
      leave(client);
    }
  }

  /// Deletes a guest's account, so that the name is released immediately.
  private void leave(ChatClient client) {
    try {
      ChatClient.await(
          client.ask(
              header -> new ClientRequest.Logout(header, true, false), OkPayload.Empty.class));
      output.info("You have left.");
    } catch (ChatException e) {
      // The logout failed, but the servers delete a guest's account anyway once they notice that
      // the guest has disconnected.
      output.info("You have left; your name will be released in a minute.");
    }
  }

  private void signOut(ChatClient client, String username) {
    try {
      if (sessions.isPresent()) {
        sessions.get().delete(username);
      }
      // Revoking a saved token also invalidates any copies of it.
      ChatClient.await(
          client.ask(
              header -> new ClientRequest.Logout(header, false, sessions.isPresent()),
              OkPayload.Empty.class));
      output.info("Signed out.");
    } catch (ChatException e) {
      output.error(ConsoleTexts.failure(e));
    } catch (IOException e) {
      output.error("Cannot delete the file that keeps you signed in: " + e.getMessage());
    }
  }
}
