package holdfast.server.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.api.ClientRequest;
import holdfast.api.InvalidRequestException;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.service.Answer;
import holdfast.wire.ErrorSentences;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// CAP, AUTHENTICATE, PASS, NICK and USER: everything up to the welcome.
final class SignIn {
  /// The device of a client that names none.
  private static final String DEVICE = "irc";

  /// Characters of one AUTHENTICATE line; one that has as many is followed by another.
  private static final int SASL_PART = 400;

  /// Characters of a whole SASL message: name, password of 256 characters, in base64.
  private static final int SASL_MAX = 2_048;

  /// Characters of PASS: an account, a device and a password.
  private static final int PASS_MAX = 400;

  /// Characters of a nick that is worth a question; names have 32.
  private static final int NICK_MAX = 64;

  /// The last number that is tried behind a name that is taken.
  private static final int NUMBER_MAX = 9;

  /// Characters that are kept of the user's name on their own machine.
  private static final int USER_MAX = 32;

  /// Numbers the connections that sign in at this server.
  private static final AtomicLong connections = new AtomicLong(System.currentTimeMillis());

  private static final String NOT_BASE64 = "SASL authentication failed: not base64";

  private final IrcClient client;
  private final Consumer<Reply> welcome;
  private boolean isNegotiating;
  private boolean hasUser;
  private Optional<String> nick = Optional.empty();
  private Optional<String> password = Optional.empty();

  /// What has come of a SASL message; empty: no mechanism is chosen.
  private Optional<StringBuilder> sasl = Optional.empty();

  /// @param welcome runs once the client has signed in and may be welcomed
  SignIn(IrcClient client, Consumer<Reply> welcome) {
    this.client = client;
    this.welcome = welcome;
  }

  // ---- capabilities

  void cap(ClientLine line, Reply reply) {
    String what = line.param(0).orElse("").toUpperCase(Locale.ROOT);
    switch (what) {
      case "LS" -> {
        isNegotiating |= !client.isWelcome();
        boolean withValues = line.param(1).filter(v -> v.matches("\\d{3,}")).isPresent();
        cap(reply, "LS", Capability.offered(withValues));
      }
      case "LIST" -> cap(reply, "LIST", Capability.join(client.capabilities()));
      case "REQ" -> {
        isNegotiating |= !client.isWelcome();
        request(line.param(1).orElse(""), reply);
      }
      case "END" -> {
        isNegotiating = false;
        completeIfReady(reply);
      }
      default -> reply.numeric(Numeric.INVALID_CAP_COMMAND, what.isEmpty() ? "*" : what);
    }
  }

  /// All or nothing.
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
    reply.line(new ServerLine(client.server(), "CAP", client.nick(), what, list));
  }

  // ---- SASL

  void authenticate(ClientLine line, Reply reply) {
    String text = line.param(0).orElse("");
    if (text.isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "AUTHENTICATE");
    } else if (client.account().isPresent()) {
      reply.numeric(Numeric.SASL_ALREADY);
    } else if (text.equals("*")) {
      sasl = Optional.empty();
      reply.numeric(Numeric.SASL_ABORTED);
    } else if (sasl.isEmpty()) {
      if (text.equalsIgnoreCase("PLAIN")) {
        sasl = Optional.of(new StringBuilder());
        reply.line(new ServerLine("", "AUTHENTICATE", "+"));
      } else {
        reply.numeric(Numeric.SASL_MECHANISMS, "PLAIN");
        saslFailed(reply, "SASL authentication failed: unknown mechanism");
      }
    } else {
      StringBuilder message = sasl.get();
      if (!text.chars().allMatch(letter -> letter < 128)) {
        sasl = Optional.empty();
        saslFailed(reply, NOT_BASE64);
        return;
      }
      if (text.length() > SASL_PART || message.length() + text.length() > SASL_MAX) {
        sasl = Optional.empty();
        reply.numeric(Numeric.SASL_TOO_LONG);
        return;
      }
      message.append(text.equals("+") ? "" : text);
      if (text.length() < SASL_PART) {
        sasl = Optional.empty();
        plain(message.toString(), reply);
      }
    }
  }

  private static void saslFailed(Reply reply, String why) {
    reply.numeric(Numeric.SASL_FAILED, why);
  }

  /// `[authorized] NUL name NUL password`. The name may name a device: `alice@laptop`.
  private void plain(String base64, Reply reply) {
    List<String> parts;
    try {
      parts = List.of(new String(Base64.getDecoder().decode(base64), UTF_8).split("\0", -1));
    } catch (IllegalArgumentException e) {
      saslFailed(reply, NOT_BASE64);
      return;
    }
    boolean isForm =
        parts.size() == 3 && (parts.get(0).isEmpty() || parts.get(0).equals(parts.get(1)));
    if (!isForm) {
      saslFailed(reply, "SASL authentication failed: expected a name and its password");
      return;
    }
    login(
        reply,
        parts.get(1),
        parts.get(2),
        () -> {
          reply.numeric(
              Numeric.LOGGED_IN,
              client.nick().equals("*") ? "*" : client.source(),
              name(),
              "You are now logged in as " + name());
          reply.numeric(Numeric.SASL_DONE);
        },
        why -> saslFailed(reply, "SASL authentication failed: " + why));
  }

  private String name() {
    return client.account().orElseThrow().username();
  }

  /// Signs in, and runs `then`, or `refused` with the reason.
  private void login(
      Reply reply, String who, String secret, Runnable then, Consumer<String> refused) {
    int at = who.indexOf('@');
    String account = at < 0 ? who : who.substring(0, at);
    String device =
        (at < 0 ? Optional.<String>empty() : NameSyntax.account(who.substring(at + 1)))
            .orElse(DEVICE);
    ClientRequest.Login login;
    try {
      login =
          new ClientRequest.Login(
              RequestHeader.PLAIN,
              Optional.of(account),
              Optional.of(secret),
              Optional.empty(),
              Optional.empty());
    } catch (InvalidRequestException e) {
      refused.accept(ErrorSentences.of(e));
      return;
    }
    login(reply, login, device, then, no -> refused.accept(ErrorSentences.of(no)));
  }

  private void login(
      Reply reply,
      ClientRequest.Login login,
      String device,
      Runnable then,
      Consumer<Answer.Refused> refused) {
    // The list of sessions shows where the account is signed in.
    reply.ask(
        new ClientRequest.Hello(
            RequestHeader.PLAIN,
            Optional.of(device.equals(DEVICE) ? "IRC" : "IRC, " + device),
            Optional.empty()),
        OkPayload.class,
        _ ->
            reply.ask(
                login,
                OkPayload.LoggedIn.class,
                ok -> {
                  client.signIn(
                      new IrcClient.SignedIn(
                          ok.username(),
                          device,
                          Long.toString(connections.incrementAndGet(), Character.MAX_RADIX),
                          ok.token(),
                          ok.cursor(),
                          ok.guest()));
                  then.run();
                },
                refused),
        refused);
  }

  /// A new account is signed in at once.
  void register(ClientLine line, Reply reply) {
    AccountRegistration.register(
        line,
        reply,
        (name, secret) -> {
          if (client.isGuest()) {
            client.signIn(client.account().orElseThrow().registered());
            reply.numeric(
                Numeric.LOGGED_IN, client.source(), name, "You are now logged in as " + name);
            return;
          }
          login(
              reply,
              name,
              secret,
              () ->
                  reply.numeric(
                      Numeric.LOGGED_IN,
                      client.nick().equals("*") ? "*" : client.source(),
                      name,
                      "You are now logged in as " + name),
              why -> saslFailed(reply, "SASL authentication failed: " + why));
        });
  }

  // ---- PASS, NICK, USER

  void pass(ClientLine line, Reply reply) {
    if (client.isWelcome()) {
      reply.numeric(Numeric.ALREADY_REGISTERED);
    } else if (line.param(0).isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "PASS");
    } else if (line.param(0).get().length() > PASS_MAX) {
      reply.numeric(Numeric.BAD_PASSWORD, "Not signed in: the password is too long");
      reply.end("the password was refused");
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
    } else if (!client.isWelcome()) {
      nick = wanted;
      client.setNick(wanted.get());
      completeIfReady(reply);
    } else if (!NameSyntax.fold(wanted.get()).equals(client.nick())) {
      otherNick(wanted.get(), reply);
    }
  }

  /// Refuses a nick that is not the account's name.
  private void otherNick(String wanted, Reply reply) {
    Consumer<Boolean> refuse =
        isTaken -> {
          if (isTaken) {
            reply.numeric(Numeric.NICK_IN_USE, wanted);
          } else {
            reply.numeric(Numeric.UNKNOWN_ERROR, "NICK", "Your nick is your account's name");
          }
        };
    Optional<String> name = NameSyntax.account(wanted);
    if (name.isEmpty()) {
      refuse.accept(false);
    } else {
      reply.ask(
          new ClientRequest.Exists(RequestHeader.PLAIN, name.get()),
          OkPayload.Existence.class,
          ok -> refuse.accept(ok.exists()),
          _ -> refuse.accept(false));
    }
  }

  void user(ClientLine line, Reply reply) {
    if (client.isWelcome()) {
      reply.numeric(Numeric.ALREADY_REGISTERED);
    } else if (line.param(0).isEmpty() || line.param(3).isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "USER");
    } else {
      hasUser = true;
      client.setProfile(
          new Profiles.Profile(
              start(line.params().get(0).replaceAll("[^A-Za-z0-9_.-]", "")),
              MessageText.reason(line.params().get(3)).orElse(""),
              Optional.empty()));
      completeIfReady(reply);
    }
  }

  private static String start(String user) {
    return user.substring(0, Math.min(user.length(), USER_MAX));
  }

  private void completeIfReady(Reply reply) {
    if (isNegotiating || nick.isEmpty() || !hasUser || client.isWelcome()) {
      return;
    }
    if (client.account().isPresent()) {
      client.setNick(name());
      client.welcome();
      welcome.accept(reply);
    } else if (password.isPresent()) {
      String given = password.get();
      password = Optional.empty();
      withPassword(given, reply);
    } else {
      enterAsGuest(reply);
    }
  }

  /// Enters under the nick, without a password. If it is taken, the client may send another one.
  private void enterAsGuest(Reply reply) {
    String wanted = nick.orElseThrow();
    enterAsGuest(reply, wanted, NameSyntax.account(wanted).orElseGet(() -> nearest(wanted)), 2);
  }

  /// The name that is nearest to a nick with other characters: thor_away for `thor|away`.
  private static String nearest(String nick) {
    String name =
        NameSyntax.sought(nick).replaceAll("[^a-z0-9_.-]+", "_").replaceAll("^[_.-]+|[_.-]+$", "");
    return name.isEmpty()
        ? "guest"
        : name.substring(0, Math.min(name.length(), NameSyntax.LENGTH_MAX - 1));
  }

  /// @param next the number behind the nearest name, if `name` is taken
  private void enterAsGuest(Reply reply, String wanted, String name, int next) {
    boolean isOther = NameSyntax.account(wanted).isEmpty();
    login(
        reply,
        ClientRequest.Login.asGuest(RequestHeader.PLAIN, name),
        DEVICE,
        () -> completeIfReady(reply),
        no -> {
          switch (no.code()) {
            case USERNAME_TAKEN -> {
              if (isOther && next <= NUMBER_MAX) {
                enterAsGuest(reply, wanted, nearest(wanted) + next, next + 1);
                return;
              }
              nick = Optional.empty();
              client.setNick("*");
              reply.numeric(Numeric.NICK_IN_USE, wanted);
            }
            case FORBIDDEN -> {
              reply.numeric(
                  Numeric.BAD_PASSWORD,
                  "Sign in with SASL PLAIN, or with the server password NAME:PASSWORD of your account");
              reply.end("no account is signed in");
            }
            default -> reply.end(ErrorSentences.of(no));
          }
        });
  }

  /// `NAME:PASSWORD`, or the password of the account that NICK names.
  private void withPassword(String given, Reply reply) {
    int colon = given.indexOf(':');
    String first = colon < 0 ? "" : given.substring(0, colon);
    int at = first.indexOf('@');
    boolean hasName = NameSyntax.account(at < 0 ? first : first.substring(0, at)).isPresent();
    login(
        reply,
        hasName ? first : nick.orElseThrow(),
        hasName ? given.substring(colon + 1) : given,
        () -> completeIfReady(reply),
        why -> {
          reply.numeric(Numeric.BAD_PASSWORD, "Not signed in: " + why);
          reply.end("the password was refused");
        });
  }
}
