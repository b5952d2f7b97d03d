package holdfast.gateway.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.gateway.irc.Reply.RejectedException;
import holdfast.wire.ErrorMessages;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/// Handles CAP, AUTHENTICATE, REGISTER, PASS, NICK and USER, and sends the welcome that follows
/// them.
final class SignIn {
  /// The device name of a client that does not specify one.
  private static final String DEVICE = "irc";

  /// Maximum length of one AUTHENTICATE chunk. A chunk of exactly this length is followed by
  /// another.
  private static final int SASL_PART = 400;

  /// Maximum length of a whole SASL message: a name and a password of 256 characters, in Base64.
  private static final int SASL_MAX = 2_048;

  /// Maximum length of PASS: an account, a device and a password.
  private static final int PASS_MAX = 400;

  /// Maximum length of the nick in a NICK command. A longer nick is rejected immediately. It could
  /// never be valid, because account names have at most 32 characters.
  private static final int NICK_MAX = 64;

  /// The highest number that is appended to a guest's name in search of a free name.
  private static final int NUMBER_MAX = 9;

  /// The user name from USER is truncated to this length.
  private static final int USER_MAX = 32;

  /// A counter that gives a unique number to each connection that signs in on this server.
  private static final AtomicLong connections = new AtomicLong(System.currentTimeMillis());

  /// Maximum number of unread messages per conversation that are sent to a new device.
  private static final int UNREAD_MAX = 50;

  /// Maximum number of invitations in a CONVERSATIONS response (PROTOCOL, Requests).
  private static final int INVITED_MAX = 50;

  private final IrcClient client;
  private final EventStream events;
  private boolean isNegotiating;
  private boolean hasUser;
  private Optional<String> nick = Optional.empty();
  private Optional<String> password = Optional.empty();

  /// The SASL message received so far, or empty if no mechanism has been chosen.
  private Optional<StringBuilder> sasl = Optional.empty();

  SignIn(IrcClient client, EventStream events) {
    this.client = client;
    this.events = events;
  }

  // ---- capabilities

  void cap(ClientLine line, Reply reply) {
    String what = line.param(0).orElse("").toUpperCase(Locale.ROOT);
    switch (what) {
      case "LS" -> {
        isNegotiating |= !client.isRegistered();
        boolean withValues = line.param(1).filter(v -> v.matches("\\d{3,}")).isPresent();
        cap(reply, "LS", Capability.offered(withValues));
      }
      case "LIST" -> cap(reply, "LIST", Capability.join(client.capabilities()));
      case "REQ" -> {
        isNegotiating |= !client.isRegistered();
        request(line.param(1).orElse(""), reply);
      }
      case "END" -> {
        isNegotiating = false;
        completeIfReady(reply);
      }
      default -> reply.numeric(Numeric.INVALID_CAP_COMMAND, what.isEmpty() ? "*" : what);
    }
  }

  /// Handles CAP REQ, which applies either all requested changes or none.
  private void request(String words, Reply reply) {
    Set<Capability> wanted = EnumSet.noneOf(Capability.class);
    wanted.addAll(client.capabilities());
    for (String word : words.strip().split(" +", -1)) {
      boolean isRemoved = word.startsWith("-");
      Optional<Capability> named = Capability.named(isRemoved ? word.substring(1) : word);
      if (named.isEmpty() && !word.isEmpty()) {
        cap(reply, "NAK", words);
        return;
      }
      named.ifPresent(isRemoved ? wanted::remove : wanted::add);
    }
    client.setCapabilities(wanted);
    cap(reply, "ACK", words);
  }

  private void cap(Reply reply, String what, String list) {
    reply.line("CAP", client.nick(), what, list);
  }

  // ---- SASL and REGISTER

  void authenticate(ClientLine line, Reply reply) {
    String text = line.params().getFirst();
    Optional<StringBuilder> begun = sasl;
    sasl = Optional.empty();
    if (client.account().isPresent()) {
      reply.numeric(Numeric.SASL_ALREADY);
    } else if (text.equals("*")) {
      reply.numeric(Numeric.SASL_ABORTED);
    } else if (begun.isEmpty() && text.equalsIgnoreCase("PLAIN")) {
      sasl = Optional.of(new StringBuilder());
      reply.line(new ServerLine("", "AUTHENTICATE", "+"));
    } else if (begun.isEmpty()) {
      reply.numeric(Numeric.SASL_MECHANISMS, "PLAIN");
      saslFailed(reply, "the mechanism is not supported; use PLAIN");
    } else if (!text.chars().allMatch(letter -> letter < 128)) {
      saslFailed(reply, "the message is not valid base64");
    } else if (text.length() > SASL_PART || begun.get().length() + text.length() > SASL_MAX) {
      reply.numeric(Numeric.SASL_TOO_LONG);
    } else if (text.length() == SASL_PART) {
      sasl = Optional.of(begun.get().append(text));
    } else {
      plain(begun.get() + (text.equals("+") ? "" : text), reply);
    }
  }

  private static void saslFailed(Reply reply, String why) {
    reply.numeric(Numeric.SASL_FAILED, "SASL authentication failed: " + why);
  }

  /// Handles a SASL PLAIN message: `[authzid] NUL name NUL password`.
  private void plain(String base64, Reply reply) {
    String[] parts;
    try {
      parts = new String(Base64.getDecoder().decode(base64), UTF_8).split("\0", -1);
    } catch (IllegalArgumentException _) {
      saslFailed(reply, "the message is not valid base64");
      return;
    }
    if (parts.length != 3 || !(parts[0].isEmpty() || parts[0].equals(parts[1]))) {
      saslFailed(reply, "the PLAIN message must contain one account name and its password");
    } else if (logInAsSasl(reply, parts[1], parts[2])) {
      reply.numeric(Numeric.SASL_DONE);
    }
  }

  /// Signs in, and reports the result with SASL numerics. Returns false if the sign-in was
  /// rejected.
  private boolean logInAsSasl(Reply reply, String who, String secret) {
    Optional<String> rejection = logIn(reply, who, secret);
    rejection.ifPresentOrElse(why -> saslFailed(reply, why), () -> loggedIn(reply));
    return rejection.isEmpty();
  }

  private void loggedIn(Reply reply) {
    String name = client.account().orElseThrow().username();
    String source = client.nick().equals("*") ? "*" : client.source();
    reply.numeric(Numeric.LOGGED_IN, source, name, "You are now logged in as " + name);
  }

  /// Signs in with a password. Returns the reason if the sign-in is rejected.
  ///
  /// @param who an account name, optionally with a device: `alice@laptop`
  private Optional<String> logIn(Reply reply, String who, String secret) {
    String[] names = who.split("@", 2);
    String device = names.length < 2 ? DEVICE : NameSyntax.account(names[1]).orElse(DEVICE);
    try {
      logIn(
          reply,
          new ClientRequest.Login(
              RequestHeader.PLAIN,
              Optional.of(names[0]),
              Optional.of(secret),
              Optional.empty(),
              Optional.empty()),
          device);
      return Optional.empty();
    } catch (InvalidRequestException e) {
      return Optional.of(ErrorMessages.of(e));
    } catch (RejectedException e) {
      return Optional.of(e.getMessage());
    }
  }

  private void logIn(Reply reply, ClientRequest.Login login, String device)
      throws RejectedException {
    // This client name appears in the account's list of sessions.
    Optional<String> program = Optional.of(device.equals(DEVICE) ? "IRC" : "IRC, " + device);
    reply.request(
        new ClientRequest.Hello(RequestHeader.PLAIN, program, Optional.empty()), OkPayload.class);
    OkPayload.LoggedIn ok = reply.request(login, OkPayload.LoggedIn.class);
    String connection = Long.toString(connections.incrementAndGet(), Character.MAX_RADIX);
    client.signIn(
        new IrcClient.SignedIn(
            ok.username(), device, connection, ok.token(), ok.cursor(), ok.guest()));
  }

  /// Handles `REGISTER <account> <email or *> <password>` (`draft/account-registration`). The
  /// account `*` stands for the nick, and the e-mail address is ignored. The new account is signed
  /// in at once. A guest who registers keeps their rooms and messages.
  void register(ClientLine line, Reply reply) {
    if (line.params().size() < 3) {
      reply.numeric(Numeric.MORE_PARAMS, "REGISTER");
      return;
    }
    String wanted = line.params().get(0).equals("*") ? client.nick() : line.params().get(0);
    Optional<String> name = NameSyntax.account(wanted);
    if (client.account().isPresent() && !client.isGuest()) {
      reply.fail("REGISTER", "ALREADY_AUTHENTICATED", wanted, "You are already signed in");
    } else if (name.isEmpty()) {
      reply.fail(
          "REGISTER",
          "BAD_ACCOUNT_NAME",
          wanted,
          "A name may contain only the letters a to z, digits, '.', '_' and '-'");
    } else if (client.isGuest() && !name.get().equals(client.nick())) {
      reply.fail(
          "REGISTER", "ACCOUNT_NAME_MUST_BE_NICK", wanted, "The account name must match your nick");
    } else {
      register(reply, name.get(), line.params().get(2));
    }
  }

  private void register(Reply reply, String name, String secret) {
    try {
      reply.request(
          new ClientRequest.Register(client.newWrite(), name, secret, Optional.empty(), true),
          OkPayload.class);
    } catch (InvalidRequestException e) {
      reply.fail("REGISTER", "WEAK_PASSWORD", name, ErrorMessages.of(e));
      return;
    } catch (RejectedException e) {
      if (e.code() == ErrorCode.USERNAME_TAKEN) {
        reply.fail("REGISTER", "ACCOUNT_EXISTS", name, e.getMessage());
      } else {
        reply.fail("REGISTER", "TEMPORARILY_UNAVAILABLE", name, e.getMessage());
      }
      return;
    }
    reply.line("REGISTER", "SUCCESS", name, "Your account has been created");
    if (client.isGuest()) {
      client.signIn(client.account().orElseThrow().registered());
      loggedIn(reply);
    } else {
      logInAsSasl(reply, name, secret);
    }
  }

  // ---- PASS, NICK, USER

  void pass(ClientLine line, Reply reply) {
    if (client.isRegistered()) {
      reply.numeric(Numeric.ALREADY_REGISTERED);
    } else if (line.param(0).isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "PASS");
    } else if (line.param(0).get().length() > PASS_MAX) {
      reply.numeric(Numeric.BAD_PASSWORD, "Not signed in: the password is too long");
      reply.end("the password was rejected");
    } else {
      password = line.param(0);
    }
  }

  void nick(ClientLine line, Reply reply) {
    Optional<String> wanted = line.param(0);
    if (wanted.isEmpty()) {
      reply.numeric(Numeric.NO_NICK_GIVEN);
    } else if (wanted.get().length() > NICK_MAX) {
      reply.numeric(Numeric.BAD_NICK, "*");
    } else if (!wanted.get().matches("[^\\s,*?!@#:$&+%~.][^\\s,*?!@#:]*")) {
      reply.numeric(Numeric.BAD_NICK, wanted.get().replace(' ', '_'));
    } else if (!client.isRegistered()) {
      nick = wanted;
      client.setNick(wanted.get());
      completeIfReady(reply);
    } else if (!NameSyntax.fold(wanted.get()).equals(client.nick())) {
      otherNick(wanted.get(), reply);
    }
  }

  /// Rejects a nick that differs from the account's name.
  private void otherNick(String wanted, Reply reply) {
    boolean isTaken =
        NameSyntax.account(wanted)
            .flatMap(name ->
                reply.tryRequest(
                    new ClientRequest.Exists(RequestHeader.PLAIN, name), OkPayload.Existence.class))
            .filter(OkPayload.Existence::exists)
            .isPresent();
    if (isTaken) {
      reply.numeric(Numeric.NICK_IN_USE, wanted);
    } else {
      reply.numeric(Numeric.UNKNOWN_ERROR, "NICK", "Your nick must match your account name");
    }
  }

  void user(ClientLine line, Reply reply) {
    if (client.isRegistered()) {
      reply.numeric(Numeric.ALREADY_REGISTERED);
    } else if (line.param(0).isEmpty() || line.param(3).isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "USER");
    } else {
      hasUser = true;
      String user = line.params().get(0).replaceAll("[^A-Za-z0-9_.-]", "");
      client.setProfile(
          new Profiles.Profile(
              user.substring(0, Math.min(user.length(), USER_MAX)),
              ClientLine.reason(line.params().get(3)).orElse(""),
              Optional.empty()));
      completeIfReady(reply);
    }
  }

  private void completeIfReady(Reply reply) {
    if (isNegotiating || nick.isEmpty() || !hasUser || client.isRegistered()) {
      return;
    }
    if (client.account().isEmpty() && password.isPresent()) {
      signInWithPassword(reply, password.get());
    } else if (client.account().isEmpty()) {
      signInAsGuest(reply, nick.get());
    }
    password = Optional.empty();
    if (client.account().isPresent()) {
      try {
        welcome(reply, client.account().get());
      } catch (RejectedException e) {
        reply.end(e.getMessage());
      } catch (InvalidRequestException e) {
        // An error reply would leave the client registered, but without events.
        reply.end(ErrorMessages.of(e));
      }
    }
  }

  /// Signs in with the value of PASS. The value is either `NAME:PASSWORD` or just a password, in
  /// which case the nick is the account name.
  private void signInWithPassword(Reply reply, String given) {
    String[] parts = given.split(":", 2);
    boolean hasName =
        parts.length == 2 && NameSyntax.account(parts[0].split("@", 2)[0]).isPresent();
    Optional<String> rejection =
        hasName ? logIn(reply, parts[0], parts[1]) : logIn(reply, nick.orElseThrow(), given);
    if (rejection.isPresent()) {
      reply.numeric(Numeric.BAD_PASSWORD, "Not signed in: " + rejection.get());
      reply.end("the password was rejected");
    }
  }

  /// Signs in as a guest, with the nick as the name. If the nick is taken, the client may send
  /// another NICK.
  private void signInAsGuest(Reply reply, String wanted) {
    for (String name : guestNames(wanted)) {
      try {
        logIn(reply, ClientRequest.Login.asGuest(RequestHeader.PLAIN, name), DEVICE);
        return;
      } catch (RejectedException e) {
        if (e.code() == ErrorCode.FORBIDDEN) {
          reply.numeric(
              Numeric.BAD_PASSWORD,
              "Sign in with SASL PLAIN, or with the server password NAME:PASSWORD of your account");
          reply.end("authentication is required");
          return;
        } else if (e.code() != ErrorCode.USERNAME_TAKEN) {
          reply.end(e.getMessage());
          return;
        }
      }
    }
    nick = Optional.empty();
    client.setNick("*");
    reply.numeric(Numeric.NICK_IN_USE, wanted);
  }

  /// Returns the account names to try for a nick: the nick itself if it is a valid name, and
  /// otherwise sanitized variants, such as thor_away, thor_away2 and so on for `thor|away`.
  private static List<String> guestNames(String nick) {
    Optional<String> exact = NameSyntax.account(nick);
    if (exact.isPresent()) {
      return List.of(exact.get());
    }
    String plain =
        NameSyntax.foldForSearch(nick)
            .replaceAll("[^a-z0-9_.-]+", "_")
            .replaceAll("^[_.-]+|[_.-]+$", "");
    String name =
        plain.isEmpty()
            ? "guest"
            : plain.substring(0, Math.min(plain.length(), NameSyntax.LENGTH_MAX - 1));
    return IntStream.rangeClosed(1, NUMBER_MAX).mapToObj(n -> n == 1 ? name : name + n).toList();
  }

  // ---- the welcome

  /// Sends the greeting, the account's rooms and the missed messages, and then starts delivering
  /// events.
  private void welcome(Reply reply, IrcClient.SignedIn own) throws RejectedException {
    client.setNick(own.username());
    client.markRegistered();
    ServerQueries.greet(reply);
    boolean loadsHistory = client.has(Capability.CHATHISTORY);
    Optional<String> storedCursor = storedCursor(reply);
    List<OkPayload.Conversation> conversations = new ArrayList<>();
    History.conversations(reply, conversations::add);
    conversations.forEach(row -> client.markers().learn(row.conversation(), row.readSeq()));
    List<String> rooms =
        conversations.stream()
            .map(OkPayload.Conversation::conversation)
            .filter(name -> name.startsWith("#"))
            .sorted()
            .toList();
    client.rooms().addAll(rooms);
    for (String room : rooms) {
      reply.line(EventLines.of(client).join(client.nick(), own.guest(), room));
      new RoomCommands(reply).topicAndNames(room);
    }
    if (loadsHistory || storedCursor.isEmpty()) {
      conversations.forEach(client.markers()::expect);
    }
    ClientRequest list = new ClientRequest.Conversations(RequestHeader.PLAIN, Optional.empty(), 1);
    List<String> invited =
        reply.request(list, OkPayload.Conversations.class).invited().orElse(List.of());
    if (invited.size() == INVITED_MAX) {
      reply.notice(
          "Only your invitations to the %d newest rooms are reported. The web client lists all."
              .formatted(invited.size()));
    }
    events.deviceCursor().loadLeftRooms(reply);
    invited.forEach(client.leftRooms()::remove);
    if (storedCursor.isPresent()) {
      client.replay().expectInvitations(invited);
    } else {
      invited.forEach(room -> reply.line("INVITE", client.nick(), room));
      if (!loadsHistory) {
        conversations.stream().filter(row -> row.unread() > 0).forEach(row -> unread(reply, row));
      }
      events.deviceCursor().onWritten(own.cursor()).ifPresent(reply::line);
      client.replay().end();
    }
    // Log in a second time, because only a LOGIN can restart the event stream at a chosen cursor.
    // The client gets no duplicates, because `EventStream` has delivered no events to it yet.
    String cursor = storedCursor.orElse(own.cursor());
    reply.request(
        new ClientRequest.Login(
            RequestHeader.PLAIN,
            Optional.empty(),
            Optional.empty(),
            Optional.of(own.token()),
            /* ticket= */ Optional.empty(),
            Optional.of(cursor),
            /* guest= */ false,
            /* markEnd= */ storedCursor.isPresent()),
        () -> {
          reply.finish();
          events.open(own.cursor());
        });
  }

  /// Returns the cursor at which a device resumes. It has none if it has never connected, or if its
  /// cursor is from a lost timeline, or from before a restore.
  private static Optional<String> storedCursor(Reply reply) throws RejectedException {
    Optional<String> cursor = DeviceCursor.of(reply);
    if (cursor.isEmpty()) {
      return cursor;
    }
    // `EventStream` is not open yet, so it drops the event that SYNC pushes.
    ClientRequest sync = new ClientRequest.Sync(RequestHeader.PLAIN, cursor.get(), 1);
    return reply.request(sync, OkPayload.Synced.class).reset() ? Optional.empty() : cursor;
  }

  /// Sends the newest unread messages of a conversation to a device that has no cursor.
  private void unread(Reply reply, OkPayload.Conversation row) {
    int count = (int) Math.min(row.unread(), UNREAD_MAX);
    ClientRequest newest =
        new ClientRequest.History(
            RequestHeader.PLAIN, row.conversation(), Optional.empty(), Optional.empty(), count);
    List<OkPayload.HistoryMessage> page =
        reply
            .tryRequest(newest, OkPayload.History.class)
            .map(OkPayload.History::messages)
            .orElse(List.of());
    client.markers().onSent(row.conversation(), page);
    if (row.unread() > count) {
      String notice =
          "Only the newest %d of %d unread messages in %s follow. The web client shows the others."
              .formatted(count, row.unread(), row.conversation());
      reply.notice(notice);
    }
    page.stream()
        .filter(message -> !message.deleted())
        .flatMap(message -> EventLines.of(client).message(row.conversation(), message).stream())
        .forEach(reply::line);
  }
}
