package holdfast.console;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatClient;
import holdfast.client.ChatException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/// The dialog for signing in, signing up, changing a password and deleting an account.
final class LoginDialog {
  private static final String NAME_RULE =
      "A name has 1 to 32 letters a to z, digits, _ . or -, and starts with a letter or a digit."
          + " Names are not case-sensitive.";

  private static final int PASSWORD_MIN = 8;
  private static final int PASSWORD_MAX = 256;
  private static final String PASSWORD_RULE =
      "A password has 8 to 256 characters. If you forget it, ask the operator of the servers.";

  /// Outcome of the dialog.
  sealed interface Result {
    record SignedIn(OkPayload.LoggedIn login, boolean isNew) implements Result {}

    /// The user quit.
    record Quit() implements Result {}

    /// The input ended.
    record NoInput() implements Result {}
  }

  private final Screen screen;
  private final Output output;
  private final ChatClient client;

  /// The default for the name prompt: the name from the command line, or the one typed last. May be
  /// empty.
  private String name;

  /// The password from the command line, until it has been tried.
  private Optional<String> initialPassword;

  LoginDialog(
      Screen screen, Output output, ChatClient client, String name, Optional<String> given) {
    this.initialPassword = given;
    this.screen = screen;
    this.output = output;
    this.client = client;
    this.name = name;
  }

  Result run() {
    boolean nameGiven = !name.isEmpty();
    if (!nameGiven) {
      output.info(
          "Sign in with your name, or /register to sign up. /help shows more, /quit exits.");
    }
    while (true) {
      String typed = "";
      if (!nameGiven) {
        Optional<String> line =
            screen.readLine(name.isEmpty() ? "name: " : "name [" + name + "]: ");
        if (line.isEmpty()) {
          return new Result.NoInput();
        }
        typed = line.get().strip();
      }
      nameGiven = false;
      Optional<Result> result = typed.startsWith("/") ? command(typed) : onName(typed);
      if (result.isPresent()) {
        return result.get();
      }
    }
  }

  /// Sends a request, and waits for its response.
  private <T extends OkPayload> T call(
      Function<RequestHeader, ClientRequest> request, Class<T> type) {
    return ChatClient.await(client.ask(request, type));
  }

  /// Runs a slash command. Returns empty if the dialog continues.
  private Optional<Result> command(String line) {
    Arguments.Words words = Arguments.Words.of(line.substring(1));
    String command = words.first().toLowerCase(Locale.ROOT);
    if (command.matches("quit|exit|help") && !words.rest().isEmpty()) {
      output.error("Usage: /" + command);
      return Optional.empty();
    }
    switch (command) {
      case "quit", "exit" -> {
        return Optional.of(new Result.Quit());
      }
      case "register" -> {
        return register(words.rest());
      }
      case "guest" -> {
        return enterAsGuest(words.rest());
      }
      case "password" -> {
        return password(words.rest());
      }
      case "delete-account" -> {
        return deleteAccount(words.rest());
      }
      case "help" -> {
        output.info("Type your name and then your password, or /register NAME to sign up.");
        output.info("With an invite code: /register NAME CODE.");
        output.info("/guest NAME signs in without an account, if guests are allowed.");
        output.info("/password NAME changes a password, /delete-account NAME deletes the account.");
        output.info(NAME_RULE + " " + PASSWORD_RULE);
      }
      default -> output.error("Sign in first, or /register. /quit exits.");
    }
    return Optional.empty();
  }

  /// Signs in as a guest, without a password.
  private Optional<Result> enterAsGuest(String given) {
    Optional<String> account = account(given.isEmpty() ? name : given);
    if (account.isEmpty()) {
      output.error("Name missing: /guest NAME. " + NAME_RULE);
      return Optional.empty();
    }
    try {
      var login =
          call(
              header -> ClientRequest.Login.asGuest(header, account.get()),
              OkPayload.LoggedIn.class);
      return Optional.of(new Result.SignedIn(login, true));
    } catch (ChatException e) {
      output.error(ConsoleTexts.failure(e));
      return Optional.empty();
    }
  }

  /// Offers a departing guest the chance to keep the name by choosing a password. Returns true if
  /// an account was created.
  boolean offerAccount() {
    output.info(
        "Guests lose their name when they leave, and rooms without another member are deleted. Choose a password to keep them, or press Enter to leave.");
    Optional<String> password = newPassword("new password: ");
    if (password.isEmpty() || password.get().isEmpty()) {
      return false;
    }
    try {
      call(
          header ->
              new ClientRequest.Register(header, name, password.get(), Optional.empty(), true),
          OkPayload.Registered.class);
      output.info(name + " is your account now. Sign in with the password.");
      return true;
    } catch (ChatException e) {
      output.error("No account was created. " + ConsoleTexts.failure(e));
      return false;
    }
  }

  private Optional<Result> onName(String typed) {
    String chosen = typed.isEmpty() ? name : typed;
    Optional<String> account = account(chosen);
    if (account.isEmpty()) {
      if (!chosen.isEmpty()) {
        output.error(NAME_RULE);
      }
      return Optional.empty();
    }
    name = account.get();
    return signIn("password: ", _ -> {});
  }

  /// Prompts for the password until it is correct. An empty line cancels, and piped input gets only
  /// one attempt.
  ///
  /// After a wrong password, the dialog stays at the password prompt. At the name prompt, a user
  /// who retyped the password out of habit would reveal it on the screen.
  ///
  /// @param then receives the correct password
  private Optional<Result> signIn(String prompt, Consumer<String> then) {
    while (true) {
      Optional<String> password =
          initialPassword.isPresent() ? initialPassword : screen.readSecret(prompt);
      initialPassword = Optional.empty();
      if (password.isEmpty()) {
        return Optional.of(new Result.NoInput());
      }
      if (password.get().isEmpty()) {
        return Optional.empty();
      }
      Optional<Result> in = login(password.get(), false);
      in.ifPresent(_ -> then.accept(password.get()));
      if (in.isPresent() || !screen.echoes()) {
        return in;
      }
      if (exists(name).equals(Optional.of(false))) {
        output.info("There is no account " + name + ". /register " + name + " signs up.");
        return Optional.empty();
      }
      output.info("Try again, or press Enter to go back to the name.");
    }
  }

  private static Optional<String> account(String text) {
    return NameSyntax.account(text.startsWith("@") ? text.substring(1) : text);
  }

  private Optional<Result> login(String password, boolean isNew) {
    try {
      return Optional.of(
          new Result.SignedIn(ChatClient.await(client.login(name, password)), isNew));
    } catch (ChatException.Rejected e) {
      if (e.code() == ErrorCode.BAD_CREDENTIALS) {
        output.error(ConsoleTexts.failure(e) + (screen.echoes() ? "" : nextStep()));
      } else if (e.code() == ErrorCode.PASSWORD_EXPIRED) {
        return replaceOneTimePassword(password);
      } else {
        output.error(ConsoleTexts.failure(e));
      }
    } catch (ChatException e) {
      output.error(ConsoleTexts.failure(e));
    }
    return Optional.empty();
  }

  /// Returns a hint for a wrong password on a pipe, where the dialog does not prompt again.
  private String nextStep() {
    return exists(name).equals(Optional.of(false))
        ? " Try again, or /register " + name + " to sign up."
        : " Try again.";
  }

  /// Prompts for a new password to replace a one-time password, and signs in with it.
  private Optional<Result> replaceOneTimePassword(String old) {
    output.info("This is a one-time password: choose a new password now.");
    Optional<String> chosen = newPassword("new password: ");
    if (chosen.isEmpty()) {
      return Optional.of(new Result.NoInput());
    }
    if (chosen.get().isEmpty()) {
      output.info("Password not changed. The one-time password can be used again.");
      return Optional.empty();
    }
    try {
      call(
          header -> new ClientRequest.SetPassword(header, Optional.of(name), old, chosen.get()),
          OkPayload.Written.class);
      output.info("Password changed.");
    } catch (ChatException e) {
      output.error((e.outcomeUnknown() ? "" : "Password not changed. ") + ConsoleTexts.failure(e));
      return Optional.empty();
    }
    return login(chosen.get(), false);
  }

  /// Asks whether an account exists. Returns empty if no server answers.
  private Optional<Boolean> exists(String account) {
    return lookUp(account).map(OkPayload.Existence::exists);
  }

  private Optional<OkPayload.Existence> lookUp(String account) {
    try {
      return Optional.of(
          call(header -> new ClientRequest.Exists(header, account), OkPayload.Existence.class));
    } catch (ChatException e) {
      return Optional.empty();
    }
  }

  /// Signs in and changes the password.
  private Optional<Result> password(String given) {
    Optional<String> account = account(given.isEmpty() ? name : given);
    if (account.isEmpty()) {
      output.error("Name missing: /password NAME.");
      return Optional.empty();
    }
    name = account.get();
    return signIn("old password: ", this::changePassword);
  }

  private void changePassword(String old) {
    Optional<String> chosen = newPassword("new password: ");
    if (chosen.isEmpty() || chosen.get().isEmpty()) {
      output.info("Password not changed.");
      return;
    }
    try {
      call(
          header -> new ClientRequest.SetPassword(header, Optional.empty(), old, chosen.get()),
          OkPayload.PasswordSet.class);
      output.info("Password changed; all other sessions of this account are signed out.");
    } catch (ChatException e) {
      output.error((e.outcomeUnknown() ? "" : "Password not changed. ") + ConsoleTexts.failure(e));
    }
  }

  /// Deletes an account, after the user has typed its name and password again.
  private Optional<Result> deleteAccount(String given) {
    Optional<String> account = account(given);
    if (account.isEmpty()) {
      output.error("Name missing: /delete-account NAME.");
      return Optional.empty();
    }
    name = account.get();
    output.info("This permanently deletes " + name + "; its name cannot be registered again.");
    output.info(
        "Its notes to itself are deleted, and its direct messages with deleted accounts. Other messages stay.");
    output.info("Type the name to confirm; anything else cancels.");
    Optional<String> sure = screen.readLine("name: ");
    if (sure.isEmpty()) {
      return Optional.of(new Result.NoInput());
    }
    if (!account(sure.get().strip()).equals(account)) {
      output.info("Cancelled: nothing was deleted.");
      return Optional.empty();
    }
    return signIn("password: ", this::delete).filter(Result.NoInput.class::isInstance);
  }

  private boolean isStillWanted() {
    output.info("An operator can hand them to a successor instead. Type yes to delete anyway.");
    return screen.readLine("delete: ").map(String::strip).filter("yes"::equals).isPresent();
  }

  private void delete(String password) {
    try {
      List<OkPayload.HandOverItem> affected = OwnHandOver.load(client, name);
      affected.forEach(item -> output.info(OwnHandOver.describe(item)));
      if (affected.stream().anyMatch(item -> !item.shared())
          && screen.echoes()
          && !isStillWanted()) {
        output.info("Cancelled: nothing was deleted.");
        return;
      }
      Optional<List<String>> rooms =
          screen.echoes()
              ? new SolitaryRooms(screen, output, client).choose()
              : Optional.of(List.of());
      if (rooms.isEmpty()) {
        output.info("Cancelled: nothing was deleted.");
        return;
      }
      call(
          header -> new ClientRequest.DeleteAccount(header, Optional.of(password), rooms.get()),
          OkPayload.Written.class);
      output.info(name + " was deleted.");
      name = "";
    } catch (ChatException e) {
      output.error(ConsoleTexts.failure(e));
    }
  }

  /// Prompts for a new password and its confirmation until both are valid and equal. An empty line
  /// cancels. On a pipe, the password is read once, and the server validates it.
  private Optional<String> newPassword(String prompt) {
    while (true) {
      Optional<String> password = screen.readSecret(prompt);
      int length = password.map(text -> text.codePointCount(0, text.length())).orElse(0);
      if (length == 0 || !screen.echoes()) {
        return password;
      }
      if (length < PASSWORD_MIN || length > PASSWORD_MAX) {
        output.error(
            "The password has "
                + TextTable.count(length, "character")
                + ", but it must have 8 to 256. Try again, or press Enter to cancel.");
        continue;
      }
      Optional<String> again = screen.readSecret("repeat the password: ");
      if (again.isEmpty() || again.equals(password)) {
        return again;
      }
      output.error("The passwords differ. Try again, or press Enter to cancel.");
    }
  }

  /// Prompts for a valid name that is not known to be taken. A command or an empty line cancels.
  /// Piped input gets one attempt.
  private Optional<String> newName(String given) {
    String typed = given;
    while (true) {
      Optional<String> account = account(typed);
      Optional<OkPayload.Existence> taken =
          account.flatMap(this::lookUp).filter(OkPayload.Existence::exists);
      if (account.isPresent() && taken.isEmpty()) {
        return account;
      }
      if (taken.isPresent()) {
        output.error(NameSyntax.whyTaken(account.orElseThrow(), taken.get().unclaimed()) + ".");
      } else {
        output.info(NAME_RULE);
      }
      if (!typed.isEmpty() && !screen.echoes()) {
        return Optional.of("");
      }
      Optional<String> line = screen.readLine("new name: ");
      if (line.isEmpty() || line.get().isBlank() || line.get().startsWith("/")) {
        return line.map(String::strip);
      }
      typed = line.get().strip();
    }
  }

  /// Runs the sign-up dialog. Returns empty if the sign-in dialog continues.
  ///
  /// @param given the arguments of `/register`: a name, optionally followed by an invite code
  private Optional<Result> register(String given) {
    Arguments.Words words = Arguments.Words.of(given);
    Optional<String> code = words.rest().isEmpty() ? Optional.empty() : Optional.of(words.rest());
    Optional<String> chosen = newName(given.isEmpty() ? name : words.first());
    if (chosen.isEmpty()) {
      return Optional.of(new Result.NoInput());
    }
    if (chosen.get().startsWith("/")) {
      return command(chosen.get());
    }
    if (!chosen.get().isEmpty()) {
      name = chosen.get();
      output.info("Signing up as " + name + ". " + PASSWORD_RULE);
      Optional<String> password = newPassword("password: ");
      if (password.isEmpty()) {
        return Optional.of(new Result.NoInput());
      }
      if (!password.get().isEmpty()) {
        return register(name, password.get(), code);
      }
    }
    output.info("Cancelled: no account was created.");
    return Optional.empty();
  }

  private Optional<Result> register(String account, String password, Optional<String> code) {
    Optional<String> given = code;
    while (true) {
      try {
        Optional<String> tried = given;
        call(
            header -> new ClientRequest.Register(header, account, password, tried, true),
            OkPayload.Registered.class);
        return login(password, true);
      } catch (ChatException e) {
        output.error(ConsoleTexts.failure(e));
        Optional<ErrorCode> why =
            e instanceof ChatException.Rejected error
                ? Optional.of(error.code())
                : Optional.empty();
        if (why.equals(Optional.of(ErrorCode.USERNAME_TAKEN)) && screen.echoes()) {
          return register(account + given.map(word -> " " + word).orElse(""));
        }
        if (!why.equals(Optional.of(ErrorCode.INVITE_CODE_NEEDED)) || !screen.echoes()) {
          return Optional.empty();
        }
      }
      given = screen.readLine("invite code: ").map(String::strip);
      if (given.isEmpty()) {
        return Optional.of(new Result.NoInput());
      }
      if (given.get().isEmpty()) {
        output.info("Cancelled: no account was created.");
        return Optional.empty();
      }
    }
  }
}
