package holdfast.command;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.UserAdmin;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Registration;
import holdfast.chat.model.Webhook;
import holdfast.client.ChatException;
import holdfast.config.ServerConfig;
import holdfast.console.TerminalSanitizer;
import holdfast.importexport.AccountExport;
import holdfast.importexport.ClaimLinks;
import holdfast.importexport.Cluster;
import holdfast.operate.ExitStatus;
import holdfast.operate.HumanUnits;
import holdfast.operate.IrcSettings;
import holdfast.operate.OperatorClient;
import holdfast.util.Directories;
import holdfast.util.OwnerOnly;
import holdfast.util.SpokenSecret;
import holdfast.util.StandardOutput;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/// The `user` commands, with which operators manage accounts. Any server accepts their requests, so
/// if one server fails, the request is retried on another. Names and numbers are validated by the
/// constructors of the `UserAdmin` requests.
@Command(
    name = "user",
    description = "Manage accounts, passwords, invite codes and announcements.",
    footer = {
      "",
      "Exit status: 0 done, 4 rejected, 1 result unknown or no server answers.",
      "Examples: user reset bob        user invite --uses 20 --room '#welcome'"
    },
    scope = ScopeType.INHERIT,
    addMethodSubcommands = false,
    mixinStandardHelpOptions = true)
final class UserCommand extends ConfiguredCommand {
  private static final String ROW = "%-32s  %-23s  %-23s  %-16s  %s%n";

  /// Number of accounts or invite codes requested per page.
  private static final int PAGE = 200;

  private static final String RESPONSIBLE_HELP = "The person who is responsible for the bot.";

  static final String ONE_TIME =
      "It is valid for 24 hours, and can only be used to choose a new password or to link single sign-on.";

  @Override
  public Integer call() {
    throw missingSubcommand();
  }

  private int change(UserAdmin.Change request, String done) throws Exception {
    ask(request, OkPayload.Written.class);
    printLine(done);
    return 0;
  }

  private static RequestHeader header() {
    return OperatorClient.idempotentHeader();
  }

  static String account(String name) {
    return name.startsWith("@") ? name.substring(1) : name;
  }

  static String room(String name) {
    return name.startsWith("#") ? name : "#" + name;
  }

  @Command(
      description =
          "List accounts with their creation time, last activity, sign-in method and state.")
  int list(
      @Parameters(
              paramLabel = "PATTERN",
              defaultValue = "*",
              description = "Only accounts whose names match, such as 'al*'.")
          String pattern)
      throws Exception {
    PrintWriter out = spec.commandLine().getOut();
    out.printf(ROW, "name", "created", "last seen", "sign-in", "state");
    Optional<String> after = Optional.empty();
    OkPayload.Accounts page;
    try (OperatorClient client = client()) {
      do {
        page =
            client.ask(
                new UserAdmin.Accounts(header(), pattern, after, PAGE), OkPayload.Accounts.class);
        for (OkPayload.AccountState account : page.accounts()) {
          out.printf(
              ROW,
              account.username(),
              HumanUnits.utc(account.created()),
              account.online()
                  ? "online"
                  : account.unclaimed() ? "never" : HumanUnits.utc(account.lastSeen()),
              signIn(account),
              (account.kind().equals(AccountKind.EXTERNAL.mark()) ? "external, " : "")
                  + botMark(account)
                  + state(account));
          after = Optional.of(account.username());
        }
      } while (page.more());
    }
    out.flush();
    return 0;
  }

  private static String signIn(OkPayload.AccountState account) {
    if (account.guest()) {
      return "none";
    }
    if (account.username().endsWith(Webhook.SUFFIX)) {
      return "webhook";
    }
    return (account.sso() ? "single sign-on" : account.unclaimed() ? "claim link" : "password")
        + (account.exempt() ? ", exempt" : "");
  }

  private static String botMark(OkPayload.AccountState account) {
    return account.kind().equals(AccountKind.BOT.mark())
        ? account
            .responsible()
            .map(name -> "bot of " + name + ", ")
            .orElse("bot without a responsible person, ")
        : "";
  }

  private static String state(OkPayload.AccountState account) {
    if (account.disabled()) {
      return "disabled";
    }
    String suspension = account.suspended() ? ", suspended until linked" : "";
    if (account.administrator()) {
      return "administrator" + suspension;
    }
    if (account.unclaimed()) {
      return "imported, has not signed in yet";
    }
    if (account.guest()) {
      return "guest";
    }
    if (account.oneTimePassword()) {
      return "has a one-time password" + suspension;
    }
    return account.suspended() ? "suspended until linked" : "active";
  }

  @Command(
      description = {
        "Reset a forgotten password, and print a one-time password.",
        "The user must sign in with it within 24 hours and choose a new password. All sessions of "
            + "the account are signed out, and it is unlinked from single sign-on."
      })
  int reset(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--bot", description = "For a program: print a permanent password instead.")
          boolean bot)
      throws Exception {
    String password = SpokenSecret.random();
    UserAdmin.ResetPassword request =
        new UserAdmin.ResetPassword(header(), account(name), password, false);
    String username = request.username();
    if (!bot) {
      return change(
          request,
          "one-time password of %s: %s%n%s%nFor a program's account, add --bot."
              .formatted(username, password, ONE_TIME));
    }
    ask(request, OkPayload.Written.class);
    printLine("password of %s: %s".formatted(username, makePermanent(username, password)));
    return 0;
  }

  /// Replaces a one-time password as its user would. Returns the new password.
  private String makePermanent(String username, String oneTime) throws Exception {
    String password = SpokenSecret.random();
    ask(
        new ClientRequest.SetPassword(header(), Optional.of(username), oneTime, password),
        OkPayload.Written.class);
    return password;
  }

  @Command(
      description = {
        "Print a new claim link for an imported account, and revoke the previous one.",
        "The link gives access to that user's direct messages: do not share it with anyone else."
      })
  int claim(@Parameters(paramLabel = "NAME") String name) throws Exception {
    try (OperatorClient client = client()) {
      printLine(new ClaimLinks(new Cluster(client)).issue(account(name)));
    }
    return 0;
  }

  @Command(
      aliases = "add",
      description = "Create an account, even if sign-up is closed, and print its password.")
  int create(
      @Parameters(paramLabel = "NAME") String name,
      @Option(
              names = "--bot",
              description =
                  "For a program: it is marked as a bot, its password is permanent, and it joins no room.")
          boolean bot,
      @Option(names = "--responsible", paramLabel = "NAME", description = RESPONSIBLE_HELP)
          Optional<String> responsible)
      throws Exception {
    String password = SpokenSecret.random();
    UserAdmin.CreateAccount request =
        new UserAdmin.CreateAccount(
            header(), account(name), password, bot, responsible.map(UserCommand::account));
    String username = request.username();
    if (!bot) {
      return change(
          request,
          "%s was created with the one-time password %s%n%s"
              .formatted(username, password, ONE_TIME));
    }
    change(request, "%s was created with the password %s".formatted(username, password));
    Optional<OkPayload.AccountState> created = find(username);
    if (created.filter(OkPayload.AccountState::suspended).isPresent()) {
      printLine("single sign-on is required: `user exempt %s` lets it sign in".formatted(username));
    }
    return 0;
  }

  private Optional<OkPayload.AccountState> find(String username) throws Exception {
    UserAdmin.Accounts request = new UserAdmin.Accounts(header(), username, Optional.empty(), 1);
    return ask(request, OkPayload.Accounts.class).accounts().stream().findFirst();
  }

  @Command(
      description = {
        "Sign an account out, and prevent it from signing in.",
        "Its messages are kept, and others can still write to it. Its rooms, webhooks and bots are listed first, with who gets each, "
            + "and at a terminal you are asked. Without a successor, a room that has no other owner goes to a member, and the webhooks are revoked for good."
      })
  int disable(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--successor", paramLabel = "NAME", description = HandOverList.SUCCESSOR_HELP)
          Optional<String> successor,
      @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes)
      throws Exception {
    UserAdmin.DisableAccount request =
        new UserAdmin.DisableAccount(header(), account(name), successor.map(UserCommand::account));
    String username = request.username();
    boolean needsConfirmation = true;
    try (OperatorClient client = client()) {
      HandOverList handOver =
          HandOverList.load(client, username, request.successor(), /* isDeletion= */ false);
      handOver.lines(false).forEach(this::printLine);
      needsConfirmation = handOver.hasLastingEffect();
    } catch (ChatException.Rejected e) {
      // Locking an account out must not wait for the end of an upgrade.
      if (e.code() != ErrorCode.UNKNOWN_TYPE || successor.isPresent()) {
        throw e;
      }
      printLine(
          "Any webhooks of %s stop for good. They cannot be listed until all servers are upgraded."
              .formatted(username));
    }
    // A script is not asked, because an account that stays enabled is the greater risk.
    if (needsConfirmation
        && !yes
        && StandardOutput.isTerminal()
        && !isConfirmed("disable " + username)) {
      return ExitStatus.FAILED;
    }
    return change(
        request, "%1$s is disabled; `user enable %1$s` enables it again".formatted(username));
  }

  @Command(
      description = {
        "Mark an existing account as a bot, or change who is responsible for a bot.",
        "A bot is marked in every list, and never inherits a room. It keeps its password and its roles."
      })
  int bot(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--responsible", paramLabel = "NAME", description = RESPONSIBLE_HELP)
          Optional<String> responsible,
      @Option(names = "--remove", description = "Make it an ordinary account again.")
          boolean remove)
      throws Exception {
    UserAdmin.SetBot request =
        new UserAdmin.SetBot(
            header(), account(name), responsible.map(UserCommand::account), remove);
    return change(
        request,
        request.username()
            + (remove ? " is not a bot" : " is a bot")
            + request
                .responsible()
                .map(who -> ", for which " + who + " is responsible")
                .orElse(""));
  }

  @Command(
      description = {
        "Let a disabled account sign in again.",
        "This also lifts the lower storage limits of an account that signed up without an invitation."
      })
  int enable(@Parameters(paramLabel = "NAME") String name) throws Exception {
    UserAdmin.EnableAccount request = new UserAdmin.EnableAccount(header(), account(name));
    return change(request, request.username() + " is enabled");
  }

  @Command(
      description = {
        "Delete an account permanently. Its name stays taken.",
        "Its rooms, webhooks and bots are listed first, with who gets each. Without a successor, the webhooks stop. Its messages and rooms are kept, unless you choose otherwise. Existing backups keep their copies. "
            + "If --messages is interrupted, run the command again."
      })
  int delete(@Mixin AccountDeletion deletion) throws Exception {
    return deletion.run(this);
  }

  @Command(
      description = {
        "Make an account an administrator.",
        "Administrators manage users, invitations, rooms and announcements in the web client. They "
            + "cannot manage servers, backups or other administrators."
      })
  int admin(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--remove", description = "Make it an ordinary account again.")
          boolean remove)
      throws Exception {
    UserAdmin.SetAdministrator request =
        new UserAdmin.SetAdministrator(header(), account(name), remove);
    return change(
        request,
        request.username()
            + (remove
                ? " is no longer an administrator. Any bot whose password they replaced needs a new one: `user reset NAME --bot`"
                : " is an administrator; after a reload, their web client shows Administration"));
  }

  @Command(
      description = {
        "Give an account another name.",
        "The old name stays an alias, so sign-ins, mentions and scripts keep working, and nobody else can take it."
      })
  int rename(
      @Parameters(index = "0", paramLabel = "NAME") String name,
      @Parameters(index = "1", paramLabel = "NEW_NAME") String newName)
      throws Exception {
    UserAdmin.RenameAccount request =
        new UserAdmin.RenameAccount(header(), account(name), account(newName));
    change(request, request.username() + " is now named " + request.name());
    return 0;
  }

  @Command(
      description = {
        "Limit an account to its rooms, such as a contractor's.",
        "For an external account every room is private, and only those who share a room or a conversation with it exist. "
            + "It leaves #general and the default rooms, hands over the rooms that it owns, and stays in its other rooms. Its webhooks are revoked for good. "
            + "These changes are listed first, and at a terminal you are asked. For a new account, see invite --external."
      })
  int external(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--remove", description = "Make it an ordinary account again.")
          boolean remove,
      @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes)
      throws Exception {
    UserAdmin.SetExternal request = new UserAdmin.SetExternal(header(), account(name), remove);
    if (!remove) {
      HandOverList handOver;
      try (OperatorClient client = client()) {
        handOver =
            HandOverList.load(
                client, request.username(), Optional.empty(), /* isDeletion= */ false);
      }
      handOver.outcomes().forEach(this::printLine);
      if (handOver.hasLastingEffect()
          && !yes
          && StandardOutput.isTerminal()
          && !isConfirmed("make %s external".formatted(request.username()))) {
        return ExitStatus.FAILED;
      }
    }
    change(
        request,
        request.username()
            + (remove
                ? " is an ordinary account"
                : " is external: it sees only the rooms that it is in, and their members"));
    if (!remove) {
      warnIfAnyoneSignsUp(hello());
    }
    return 0;
  }

  private OkPayload.Hello hello() throws Exception {
    return ask(
        new ClientRequest.Hello(RequestHeader.PLAIN, Optional.empty(), Optional.empty()),
        OkPayload.Hello.class);
  }

  private void warnIfAnyoneSignsUp(OkPayload.Hello hello) {
    Registration mode = Registration.ofPreference(hello.registration());
    if (!hello.ssoRequired() && (mode == Registration.OPEN || mode == Registration.GUESTS)) {
      printError(
          PrintedCommand.in(
              spec,
              "anyone can sign up, so an external user can create an ordinary account; `registration team` prevents that"));
    }
  }

  @Command(
      description = {
        "Let an account, such as a bot, keep its password while single sign-on is required.",
        "Only an operator can reset the password of an exempt account."
      })
  int exempt(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--remove", description = "End the exemption.") boolean remove)
      throws Exception {
    UserAdmin.SetSsoExempt request = new UserAdmin.SetSsoExempt(header(), account(name), remove);
    return change(
        request,
        "%s is %sexempt from single sign-on".formatted(request.username(), remove ? "not " : ""));
  }

  @Command(description = "List the sessions of an account, or end one of them.")
  int sessions(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--end", paramLabel = "NUMBER", description = "End this session instead.")
          Optional<Long> end)
      throws Exception {
    UserAdmin.AccountSessions request = new UserAdmin.AccountSessions(header(), account(name));
    if (end.isPresent()) {
      return change(
          new UserAdmin.EndAccountSession(header(), request.username(), end.get()),
          "session %d of %s has ended".formatted(end.get(), request.username()));
    }
    PrintWriter out = spec.commandLine().getOut();
    List<OkPayload.SessionInfo> sessions = ask(request, OkPayload.Sessions.class).sessions();
    for (OkPayload.SessionInfo session : sessions) {
      out.printf(
          "%d  %s  since %s, last seen %s%n",
          session.session(),
          session.client().isEmpty() ? "unnamed client" : TerminalSanitizer.line(session.client()),
          HumanUnits.utc(session.begin()),
          HumanUnits.utc(session.lastSeen()));
    }
    if (sessions.isEmpty()) {
      out.println(request.username() + " is not signed in anywhere");
    }
    out.flush();
    return 0;
  }

  @Command(
      description = {
        "Export an account's profile, messages and files.",
        "Writes one JSON object per line: first the account with its profile, preferences and rooms (repeated with further preferences if there are thousands), then every "
            + "message it sent, its direct conversations, and the messages in its rooms since it joined, including its imported history. "
            + "The files that it sent come last: in base64 or, with --file, in the directory FILE.files. Exits with 1 if no server has one of them. Deleted rooms are left out."
      })
  int export(
      @Parameters(paramLabel = "NAME") String name,
      @Option(
              names = "--file",
              paramLabel = "FILE",
              description = "File to create; it must not exist (default: standard output).")
          Optional<Path> file,
      @Option(
              names = "--own",
              description =
                  "Leave out other users' messages and reactions, so that the export can be handed over.")
          boolean own)
      throws Exception {
    PrintWriter out = spec.commandLine().getOut();
    if (file.isEmpty()) {
      StandardOutput.exitOnFailure();
    }
    AccountExport.Summary written =
        file.isEmpty()
            ? export(account(name), own, out, Optional.empty())
            : exportTo(file.get(), account(name), own);
    if (file.isPresent()) {
      out.println(
          "%s: %s with %d messages and %d files"
              .formatted(file.get(), account(name), written.messages(), written.files()));
    }
    out.flush();
    if (written.missingFiles() > 0) {
      printError(
          "incomplete: no reachable server sent %d of the files; see `status`"
              .formatted(written.missingFiles()));
      return ExitStatus.FAILED;
    }
    return 0;
  }

  private AccountExport.Summary export(
      String account, boolean own, PrintWriter out, Optional<Path> files) throws Exception {
    try (OperatorClient client = client()) {
      return new AccountExport(options.load(), out, files, own).write(client, account);
    }
  }

  /// Creates the file and the directory beside it, and deletes them if the export fails. Nothing
  /// that exists is touched.
  private AccountExport.Summary exportTo(Path file, String account, boolean own) throws Exception {
    Path files = file.resolveSibling(file.getFileName() + ".files");
    if (Files.exists(files, LinkOption.NOFOLLOW_LINKS)) {
      throw new IOException(files + " already exists: choose another name");
    }
    OutputStream created = OwnerOnly.newFile(file);
    boolean isComplete = false;
    try (PrintWriter out = new PrintWriter(created, false, StandardCharsets.UTF_8)) {
      AccountExport.Summary written = export(account, own, out, Optional.of(files));
      if (out.checkError()) {
        throw new IOException("cannot write " + file);
      }
      isComplete = true;
      return written;
    } finally {
      if (!isComplete) {
        Files.deleteIfExists(file);
        Directories.deleteRecursively(files);
      }
    }
  }

  @Command(
      description = {
        "Make an account an owner of any room.",
        "The account joins the room, even a private one. Use your own account to moderate a room: its "
            + "members see you join, and the action is recorded in the server's log."
      })
  int owner(
      @Parameters(index = "0", paramLabel = "#ROOM") String room,
      @Parameters(index = "1", paramLabel = "NAME") String name)
      throws Exception {
    UserAdmin.GiveRoom request = new UserAdmin.GiveRoom(header(), room(room), account(name));
    return change(request, "%s is an owner of %s".formatted(request.username(), request.room()));
  }

  @Command(
      description = {
        "Print settings for IRC clients: WeeChat, irssi and others.",
        "If the servers use TLS, also writes the certificate with which clients verify them."
      })
  int irc(
      @Parameters(arity = "0..1", paramLabel = "NAME", defaultValue = "NAME") String name,
      @Option(
              names = "--certificate",
              paramLabel = "FILE",
              defaultValue = "holdfast-ca.pem",
              description = "Where to write the certificate (default: ${DEFAULT-VALUE}).")
          Path certificate)
      throws Exception {
    ServerConfig config = options.load();
    new IrcSettings(config, name, certificate, spec.commandLine().getOut())
        .print(queryToRead(config));
    return 0;
  }

  @Command(
      description = {
        "Show file storage by account, list files, or delete them.",
        "With NAME, --before or --file, lists the files that match all given filters. Deleting a file does "
            + "not delete its message, or its copies in existing backups."
      })
  int files(
      @Mixin FileSelection selection,
      @Option(names = "--delete", description = "Delete these files from all servers.")
          boolean delete,
      @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes)
      throws Exception {
    PrintWriter out = spec.commandLine().getOut();
    if (!selection.hasFilter()) {
      if (delete) {
        throw new ParameterException(spec.commandLine(), "--delete needs NAME, --before or --file");
      }
      FileSelection.print(ask(new UserAdmin.FileUsage(header()), OkPayload.FileUsage.class), out);
      return 0;
    }
    OkPayload.StoredFiles first =
        ask(selection.request(Optional.empty()), OkPayload.StoredFiles.class);
    String total = FileSelection.total(first.count().orElseThrow(), first.bytes().orElseThrow());
    if (delete
        && !yes
        && !first.files().isEmpty()
        && !isConfirmed("delete %s permanently".formatted(total))) {
      return ExitStatus.FAILED;
    }
    LongSummaryStatistics held = new LongSummaryStatistics();
    try (OperatorClient client = client()) {
      selection.forEachPage(
          client,
          first,
          delete ? files -> remove(client, files, held) : files -> FileSelection.print(files, out));
    }
    if (held.getCount() == 0) {
      printLine(delete ? "deleted " + total : total);
      return 0;
    }
    printLine(
        "deleted %s, and kept %s in rooms on hold"
            .formatted(
                FileSelection.total(
                    first.count().orElseThrow() - held.getCount(),
                    first.bytes().orElseThrow() - held.getSum()),
                FileSelection.total(held.getCount(), held.getSum())));
    return ExitStatus.REJECTED;
  }

  /// Deletes `files`, except for those in rooms on hold, whose sizes it adds to `held`.
  private static void remove(
      OperatorClient client, List<OkPayload.StoredFileInfo> files, LongSummaryStatistics held)
      throws Exception {
    files.stream()
        .filter(OkPayload.StoredFileInfo::onHold)
        .forEach(file -> held.accept(file.bytes()));
    List<String> ids =
        files.stream().filter(file -> !file.onHold()).map(OkPayload.StoredFileInfo::file).toList();
    if (!ids.isEmpty()) {
      client.ask(new UserAdmin.RemoveFiles(header(), ids), OkPayload.Written.class);
    }
  }

  @Command(
      description = "Show TEXT to all users: immediately, or when they next sign in within 7 days.")
  int announce(
      @Parameters(paramLabel = "TEXT", arity = "1..*", description = "At most 1,024 characters.")
          List<String> words,
      @Option(
              names = "--for",
              paramLabel = "DURATION",
              description =
                  "How long users who sign in later still see it, such as 2h (default: 7 days).")
          Optional<Duration> shown)
      throws Exception {
    long seconds = shown.map(Duration::toSeconds).orElse(0L);
    return change(
        new UserAdmin.Announce(header(), String.join(" ", words), seconds),
        "announced to all users");
  }

  @Command(
      description = {
        "Create and print an invite code and its link, with which new users can sign up, unless registration is closed.",
        "The code is shown only once: --list shows only the IDs of codes."
      })
  int invite(
      @Option(
              names = "--room",
              paramLabel = "#ROOM",
              description = "The room that users of the code join.")
          Optional<String> room,
      @Option(
              names = "--external",
              paramLabel = "#ROOM",
              split = ",",
              description = "Create external accounts, which join these rooms and see no others.")
          List<String> external,
      @Option(
              names = "--uses",
              paramLabel = "N",
              defaultValue = "1",
              description = "Number of accounts that can use it, at most 1000 (default: 1).")
          int uses,
      @Option(
              names = "--days",
              paramLabel = "N",
              defaultValue = "" + InviteCode.DAYS_DEFAULT,
              description = "Number of days it is valid, at most 365 (default: ${DEFAULT-VALUE}).")
          long days,
      @Option(
              names = "--end",
              paramLabel = "CODE",
              description = "Revoke a code, given as the code or its ID.")
          Optional<String> end,
      @Option(names = "--list", description = "List all invite codes.") boolean list)
      throws Exception {
    if (list) {
      return listCodes();
    }
    if (external != null && (room.isPresent() || end.isPresent())) {
      throw new ParameterException(
          spec.commandLine(), "--external cannot be combined with --room or --end");
    }
    if (uses < 1) {
      throw new ParameterException(spec.commandLine(), "--uses must be at least 1");
    }
    OkPayload.Hello hello = hello();
    if (external != null) {
      warnIfAnyoneSignsUp(hello);
    }
    if (end.isEmpty() && Registration.ofPreference(hello.registration()) == Registration.CLOSED) {
      printError(
          PrintedCommand.in(
              spec,
              "registration is closed: nobody can sign up with this code until you run"
                  + " `registration team`"));
    }
    String code = end.orElseGet(SpokenSecret::random);
    return change(
        external != null
            ? new UserAdmin.IssueExternalLink(
                header(), code, external.stream().map(UserCommand::room).toList(), uses, days)
            : new UserAdmin.IssueInviteCode(
                header(),
                code,
                room.map(UserCommand::room),
                // Setting the number of uses to 0 revokes the code.
                end.isPresent() ? 0 : uses,
                days),
        end.isPresent()
            ? code + " is no longer valid"
            : "%s%n%sThis invite code is valid for %s and expires in %s."
                .formatted(
                    code,
                    hello.linkOrigin().map(origin -> origin + "/#/join/" + code + "\n").orElse(""),
                    (uses == 1 ? "one" : uses)
                        + (external == null ? "" : " external")
                        + (uses == 1 ? " account" : " accounts"),
                    days == 1 ? "a day" : days + " days"));
  }

  private int listCodes() throws Exception {
    PrintWriter out = spec.commandLine().getOut();
    Optional<String> after = Optional.empty();
    OkPayload.InviteCodes page;
    do {
      page = ask(new UserAdmin.AllInviteCodes(header(), after, PAGE), OkPayload.InviteCodes.class);
      for (OkPayload.InviteCodeInfo code : page.codes()) {
        out.printf(
            "%s  %s  %d %s left, until %s, by %s%n",
            code.id(),
            code.externalRooms()
                .map(rooms -> "external: " + String.join(" ", rooms))
                .or(code::room)
                .orElse("no room"),
            code.uses(),
            code.uses() == 1 ? "use" : "uses",
            HumanUnits.utc(code.until()),
            code.by().orElse("an operator"));
        after = Optional.of(code.id());
      }
    } while (page.more());
    if (after.isEmpty()) {
      out.println("there are no invite codes");
    }
    out.flush();
    return 0;
  }

  /// The `sso` command: requires single sign-on, or lifts the requirement.
  @Command(
      name = "sso",
      description = {
        "Require single sign-on, or make it optional again.",
        "required: an account with a password is signed out, and can only link itself to the "
            + "provider. Nobody can sign up with a password or as a guest. Exempt bots first; see "
            + "user exempt. optional: passwords work too (the default), but linked accounts get one only from user reset."
      },
      footer = {"", "Exit status: 0 done, 4 rejected, 1 result unknown or no server answers."},
      mixinStandardHelpOptions = true)
  static final class SsoCommand extends ConfiguredCommand {
    @Parameters(paramLabel = "required|optional", description = "Whether users must use it.")
    private String mode = "";

    @Override
    public Integer call() throws Exception {
      boolean isRequired = mode.equals("required");
      if (!isRequired && !mode.equals("optional")) {
        throw new ParameterException(
            spec.commandLine(), "specify required or optional, not " + mode);
      }
      ask(new UserAdmin.SetSsoRequired(header(), isRequired), OkPayload.Written.class);
      printLine(
          isRequired
              ? "single sign-on is required; `user list` shows the accounts that are suspended until they are linked"
              : "single sign-on is optional; accounts that are not linked can use their passwords");
      return 0;
    }
  }

  /// The `registration` command: sets who may sign up.
  @Command(
      name = "registration",
      description = {
        "Set who may sign up. Takes effect immediately on all servers.",
        "open: anyone (the default). guests: anyone, and visitors may also chat under a temporary "
            + "name without an account. invite: only with an invite code; "
            + "see user invite. team: likewise, but codes from the owners of rooms do not count. closed: nobody; create accounts with user create."
      },
      footer = {"", "Exit status: 0 done, 4 rejected, 1 result unknown or no server answers."},
      mixinStandardHelpOptions = true)
  static final class RegistrationCommand extends ConfiguredCommand {
    @Parameters(paramLabel = "guests|open|invite|team|closed", description = "Who may sign up.")
    private String registration = "";

    @Override
    public Integer call() throws Exception {
      ask(
          new UserAdmin.SetRegistration(OperatorClient.idempotentHeader(), registration),
          OkPayload.Written.class);
      Registration mode = Registration.of(registration).orElseThrow();
      printLine(mode.description());
      if (mode != Registration.CLOSED && options.load().oidc().isPresent()) {
        printLine("while `sso required` is in effect, nobody can sign up with a password");
      }
      return 0;
    }
  }
}
