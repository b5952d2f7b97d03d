package holdfast.command;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.UserAdmin;
import holdfast.chat.model.Registration;
import holdfast.config.ClusterSecret;
import holdfast.config.ConfigException;
import holdfast.config.LocalSecret;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.config.ServersFile;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.LocalAddresses;
import holdfast.operate.LocalServers;
import holdfast.operate.OperatorClient;
import holdfast.operate.Poll;
import holdfast.operate.Systemd;
import holdfast.replication.log.Member;
import holdfast.server.acme.AcmeState;
import holdfast.storage.restore.DirectorySeeder;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.transport.ServerSockets;
import holdfast.util.RootSafe;
import holdfast.util.SpokenSecret;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// The `init` command: takes a single server live under a public name.
///
/// Each step is idempotent, and the order makes every interruption harmless. Registration is
/// restricted while the server listens only on loopback. The server is stopped while its files
/// change, so a running server always matches them.
@Command(
    name = "init",
    description = "Prepare the first machine of a cluster to go live under a public name.",
    footer = {
      "",
      "Creates the administrator and #general, and admits only people whom an administrator or an "
          + "operator invites. Then puts the server on the network, and prints what to do next. With "
          + "a certificate from Let's Encrypt, you accept their terms.",
      "Accounts, messages and other settings are kept, and the command is safe to run again.",
      "Exit status: 0 done, 1 failed, 2 an argument is invalid, 4 rejected.",
      "Example: init 10.0.0.1 https://chat.example.org anna"
    },
    mixinStandardHelpOptions = true)
final class InitCommand extends SetupCommand {
  private static final Pattern URL =
      Pattern.compile(
          "(?<origin>https://(?:[a-z0-9][a-z0-9-]{0,62}\\.){1,20}[a-z][a-z0-9-]{0,62}(?::(?<port>[1-9]\\d{0,4}))?)/?");
  private static final int HTTPS_PORT = 443;
  private static final int PORT_MAX = 65_535;
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(2);

  @Parameters(
      index = "0",
      paramLabel = "HOST[:CLIENT_PORT:PEER_PORT]",
      description = "The address at which the other servers reach this machine.")
  private String address = "";

  @Parameters(index = "1", paramLabel = "URL", description = "The URL that users open.")
  private String url = "";

  @Parameters(index = "2", paramLabel = "NAME", description = "The first administrator.")
  private String name = "";

  @Override
  public Integer call() throws Exception {
    UserAdmin.CreateAdministrator create =
        new UserAdmin.CreateAdministrator(
            OperatorClient.idempotentHeader(), UserCommand.account(name), SpokenSecret.random());
    ServerConfig before = options.load();
    Member current = LocalAddresses.localServers(before, List.of()).getFirst();
    Member own = MemberReader.newMember(current.id(), address, current, Optional.empty());
    Path file = RootSafe.resolve(options.file());
    if (!Files.isWritable(file)) {
      throw new ConfigException(
          "%s cannot be changed by this user; run the command with sudo".formatted(file));
    }
    String original = ServersFile.read(file);
    String text = original;
    String wanted = validSettings(before, own, text);
    ClusterSecret secret = LocalSecret.forServer(before);

    LocalServers.holdSupervisors(before);
    Path directory = before.directory(own.id());
    if (!DataDirectory.isLocked(directory)) {
      if (before.servers().size() == 1
          && (before.web().isOpen() || !MemberReader.isLoopback(current.host()))) {
        Member local = current.movedTo("127.0.0.1", current.clientPort(), current.peerPort());
        Map<String, String> hidden =
            Map.of("server." + own.id(), MemberReader.text(local), "web.address", "off");
        text = ServersFile.with(text, hidden::containsKey, hidden);
        ServersFile.write(file, text);
        printLine(file + " keeps the server off the network until this command has finished");
      }
      int status = start(own.id(), file, before);
      if (status != 0) {
        return status;
      }
    }
    Optional<String> signIn = admit(create);
    if (signIn.isEmpty()) {
      if (!text.equals(original)) {
        LocalServers.stop(before, List.of(own), this::printLine);
        ServersFile.write(file, original);
        String command = Systemd.startCommand(before, List.of(own.id()));
        printLine("%s is as it was before; %s starts the server".formatted(file, command));
      }
      return ExitStatus.REJECTED;
    }
    if (!wanted.equals(text) || before.secret().isEmpty()) {
      LocalServers.stop(before, List.of(own), this::printLine);
      DirectorySeeder.checkStopped(directory);
      if (before.secret().isEmpty()) {
        // The generated secret becomes the cluster's, so that users stay signed in.
        LocalSecret.write(file.resolveSibling("cluster.secret"), secret);
      }
      ServersFile.write(file, wanted);
      printLine("Set in " + file + ":");
      List<String> old = text.lines().toList();
      wanted.lines().filter(line -> !old.contains(line)).forEach(line -> printLine("  " + line));
      int status = start(own.id(), file, before);
      if (status != 0) {
        return status;
      }
    }
    return finish(options.load(), own, signIn.get());
  }

  /// Validates the arguments, and returns the config text with the settings for going live.
  private String validSettings(ServerConfig config, Member own, String text)
      throws ConfigException, IOException {
    Matcher parts = URL.matcher(url.toLowerCase(Locale.ROOT));
    int port =
        !parts.matches()
            ? 0
            : Optional.ofNullable(parts.group("port")).map(Integer::parseInt).orElse(HTTPS_PORT);
    if (port == 0 || port > PORT_MAX || port == own.clientPort() || port == own.peerPort()) {
      throw new ConfigException(
          "'%s' must be https:// and a DNS name, like https://chat.example.org, with no path and no port of another purpose. Without a name, use `open`"
              .formatted(url));
    }
    if (MemberReader.isLoopback(own.host()) || !config.isLocal(own)) {
      throw new ConfigException(
          "%s is not a network address of this machine; specify one that the other servers can reach, which may be private"
              .formatted(own.host()));
    }
    String origin = parts.group("origin").replaceFirst(":443$", "");
    Map<String, String> settings = new TreeMap<>();
    settings.put("server." + own.id(), MemberReader.text(own));
    settings.put("web.address", (own.host().contains(":") ? "[::]:" : "0.0.0.0:") + port);
    settings.put("web.url", origin);
    if (config.web().servers().isEmpty() || !config.web().url().equals(Optional.of(origin))) {
      settings.put("web.servers", origin.replace("://", "://s{N}."));
    }
    String changed =
        ServersFile.withDefaults(
            ServersFile.with(text, settings::containsKey, settings),
            "http.address=0.0.0.0",
            List.of("http.address"));
    if (Set.copyOf(changed.lines().toList()).equals(Set.copyOf(text.lines().toList()))) {
      return text;
    }
    if (config.servers().size() > 1) {
      throw new ConfigException(
          "%s lists %d servers, but init changes the settings of a single server only. If they have never run, delete all server lines but one; otherwise edit the file on every machine"
              .formatted(config.file(), config.servers().size()));
    }
    if (config.web().address().filter(web -> web.portFor(own.clientPort()) == port).isEmpty()) {
      ServerSockets.open("0.0.0.0", port).close();
    }
    return changed;
  }

  /// Creates the administrator and `#general`, and restricts registration. Returns how the
  /// administrator signs in, or empty if the name belongs to another account.
  private Optional<String> admit(UserAdmin.CreateAdministrator create)
      throws ConfigException, IOException, InterruptedException {
    String user = create.username();
    try (OperatorClient client = client()) {
      Optional<OkPayload.AccountState> existing = firstAccount(client, user);
      boolean isUsed = firstAccount(client, "*").isPresent();
      if (existing.filter(account -> !account.administrator() || account.disabled()).isPresent()) {
        printLine(
            "not done: the account %s exists, and is not an active administrator. If you know who owns it, run `user %s %1$s`, and then this command again; otherwise choose another name"
                .formatted(user, existing.get().disabled() ? "enable" : "admin"));
        return Optional.empty();
      }
      client.ask(create, OkPayload.Written.class);
      if (existing.isEmpty()) {
        // Print the password at once, in case a later step fails.
        printLine(
            "%s is an administrator, with the one-time password %s"
                .formatted(user, create.password()));
      }
      if (isUsed) {
        printLine(
            "if #general existed before, it keeps its owners; `user owner '#general' %s` makes %1$s one, so that new accounts join it"
                .formatted(user));
      }
      // A second run, or one after a restore, must not admit more people than before.
      ClientRequest hello =
          new ClientRequest.Hello(RequestHeader.PLAIN, Optional.empty(), Optional.empty());
      Registration mode =
          Registration.ofPreference(client.ask(hello, OkPayload.Hello.class).registration());
      if (existing.isEmpty() || mode != Registration.CLOSED) {
        mode = Registration.TEAM;
        client.ask(
            new UserAdmin.SetRegistration(OperatorClient.idempotentHeader(), mode.text()),
            OkPayload.Written.class);
      }
      printLine("registration is %s: %s".formatted(mode.text(), mode.description()));
      return Optional.of(
          existing.isEmpty()
              ? "as %s with the one-time password %s%n%s"
                  .formatted(user, create.password(), UserCommand.ONE_TIME)
              : "as %s, whose password is unchanged. If it is lost, run `user reset %1$s`."
                  .formatted(user));
    }
  }

  private static Optional<OkPayload.AccountState> firstAccount(
      OperatorClient client, String pattern)
      throws ConfigException, IOException, InterruptedException {
    UserAdmin.Accounts request =
        new UserAdmin.Accounts(RequestHeader.PLAIN, pattern, Optional.empty(), 1);
    return client.ask(request, OkPayload.Accounts.class).accounts().stream().findFirst();
  }

  /// Waits until the cluster knows the server's address, which `add` needs, and the web port is
  /// open. Then prints the next steps.
  private int finish(ServerConfig config, Member own, String signIn) throws InterruptedException {
    Optional<ClusterStatus.Response> ready =
        Poll.until(
            READY_TIMEOUT,
            () ->
                ClusterStatus.queryCluster(config)
                    .primary()
                    .filter(view -> view.members().stream().anyMatch(own::sameAddress))
                    .filter(_ -> OpenCommand.probeWebPort(config, own).isEmpty()));
    if (ready.isEmpty()) {
      printLine("the server is not ready; see `status`, then run this command again");
      return ExitStatus.FAILED;
    }
    List<String> names = MemberCommands.dnsNames(config, own.id());
    printLine(
        """

        In DNS, point %s to the public addresses of all servers, and %s to this one's.
        Open port %d to the Internet, ports %d and %d only between the servers%s.
        %s
        Add each further server with `add N HOST`.
        Sign in at %s %s\
        """
            .formatted(
                names.getFirst(),
                names.getLast(),
                config.web().address().orElseThrow().portFor(own.clientPort()),
                own.peerPort(),
                own.clientPort(),
                config
                    .http()
                    .map(http ->
                        ", and port %d only to your monitoring"
                            .formatted(http.portFor(own.clientPort())))
                    .orElse(""),
                certificateSource(config),
                config.web().url().orElseThrow(),
                signIn));
    return 0;
  }

  private static String certificateSource(ServerConfig config) {
    if (config.encryption().certificate().isPresent()) {
      return "Browsers get the certificate in tls.certificate, which must cover these names.";
    }
    return AcmeState.isNeeded(config)
        ? "The certificate is ordered once these names reach running servers; `status` reports problems."
        : "Browsers get a self-signed certificate until you set tls.certificate: Let's Encrypt needs port 443.";
  }
}
