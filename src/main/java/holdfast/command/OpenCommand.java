package holdfast.command;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.UserAdmin;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Registration;
import holdfast.config.ConfigException;
import holdfast.config.HttpAddress;
import holdfast.config.LocalSecret;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.config.ServersFile;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.LocalAddresses;
import holdfast.operate.LocalServers;
import holdfast.operate.OpenInvitation;
import holdfast.operate.OperatorClient;
import holdfast.operate.PidFile;
import holdfast.operate.Poll;
import holdfast.operate.Systemd;
import holdfast.operate.status.StartupMonitor;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.server.LeftoverDirectories;
import holdfast.server.acme.AcmeState;
import holdfast.storage.restore.DirectorySummary;
import holdfast.storage.sqlite.LockHolder;
import holdfast.util.RootSafe;
import io.nayuki.qrcodegen.QrCode;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

/// The `open` command: makes the web client reachable from other machines, and prints its address.
@Command(
    name = "open",
    description = "Make the web client available to everyone on your network.",
    footer = {
      "",
      "Adds the missing settings to the config file, and starts or restarts the servers on this "
          + "machine. Then prints a URL and its QR code. The URL works as long as one of these servers is running.",
      "If this command opens the web port of a cluster that has accounts, and you have not chosen a "
          + "registration mode, others need an invitation. The URL then contains one.",
      "Run the command again to see the URL, and to renew its invitation.",
      "Exit status: 0 the URL responds, or a new cluster only lacks other machines; 1 it does not respond; otherwise as for up."
    },
    mixinStandardHelpOptions = true)
final class OpenCommand extends ConfiguredCommand {
  private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

  /// The web port shared by all servers is the lowest client port plus this offset. Each server's
  /// own web port is its client port plus 100, so the shared port lies just below those ports.
  private static final int SHARED_PORT_OFFSET = 99;

  /// Width of the quiet zone around a QR code, in modules.
  private static final int QR_MARGIN = 2;

  @Override
  public Integer call() throws Exception {
    boolean isChanged = addSettings(missingSecret());
    ServerConfig config = options.load();
    List<Member> here = LocalAddresses.localServers(config, List.of());
    boolean isMoving = LoopbackData.check(config, here.getFirst().id()).isPresent();
    Map<String, String> webAddress = missingWebAddress(config);
    boolean wasDown = false;
    if (!webAddress.isEmpty() && mayAdmitEveryone(config, here.getFirst())) {
      wasDown = ClusterStatus.queryCluster(config).primary().isEmpty();
      int status = isMoving ? restart(config, here, false) : wasDown ? run("up") : 0;
      if (status != 0) {
        printLine("The web port stays closed. Once the cluster has a primary, run `open` again.");
        return status;
      }
      requireInvitations(config);
    }
    isChanged |= addSettings(webAddress);
    return open(options.load(), here, isChanged, isMoving || wasDown);
  }

  /// Returns true if this machine's data is of a cluster on a network, and has no chosen mode.
  private static boolean mayAdmitEveryone(ServerConfig config, Member own) {
    Path directory = config.directory(own.id());
    List<Membership> stored = LeftoverDirectories.memberships(directory);
    if (stored.isEmpty()) {
      return false;
    }
    boolean isLoopback =
        stored.getLast().members().stream().map(Member::host).allMatch(MemberReader::isLoopback);
    return (!isLoopback || config.web().isOpen())
        && !DirectorySummary.hasRegistrationMode(directory);
  }

  /// Restricts sign-up if the cluster has accounts and no chosen mode. Its servers may be on a VPN,
  /// whereas the web port listens on every interface. A trial needs no such step: see `TrialGuard`.
  private void requireInvitations(ServerConfig config)
      throws ConfigException, IOException, InterruptedException {
    try (OperatorClient client = new OperatorClient(config, this::printError)) {
      SignUp now = SignUp.read(client);
      if (now.hasAccounts() && !now.status().signUpChosen() && now.mode() == Registration.OPEN) {
        client.ask(
            new UserAdmin.SetRegistration(
                OperatorClient.idempotentHeader(), Registration.TEAM.text()),
            OkPayload.Written.class);
        printLine("This chat has accounts already, so signing up now needs an invitation.");
      }
    }
  }

  private record SignUp(boolean hasAccounts, OkPayload.Status status) {
    /// Returns the state after all acknowledged writes. The server catches up before it lists
    /// accounts, so its status is then current.
    static SignUp read(OperatorClient client)
        throws ConfigException, IOException, InterruptedException {
      UserAdmin first = new UserAdmin.Accounts(RequestHeader.PLAIN, "*", Optional.empty(), 1);
      return new SignUp(
          !client.ask(first, OkPayload.Accounts.class).accounts().isEmpty(),
          client.ask(new ClientRequest.Status(RequestHeader.PLAIN), OkPayload.Status.class));
    }

    Registration mode() {
      return Registration.ofPreference(status.signUp());
    }
  }

  /// Starts or restarts the servers if necessary, and prints the URL. Returns the exit status.
  ///
  /// @param isChanged whether the running servers have other settings than the config file
  /// @param stopsAll whether to stop them all at once
  private int open(ServerConfig config, List<Member> here, boolean isChanged, boolean stopsAll)
      throws ConfigException, IOException, InterruptedException {
    String address = LocalAddresses.webUrl(config, here.getFirst());
    printCopyAdvice(config, here);
    if (isChanged || stopsAll || probeWebPort(config, here.getFirst()).isPresent()) {
      boolean isNew = lacksOnlyMachines(config, here);
      int status = isNew && !isChanged ? run("up") : restart(config, here, !isNew && !stopsAll);
      if (status != 0) {
        return status;
      }
    }
    Optional<Boolean> responds =
        Poll.until(
            READY_TIMEOUT,
            () ->
                lacksOnlyMachines(config, here)
                    ? Optional.of(false)
                    : Optional.of(true)
                        .filter(_ -> probeWebPort(config, here.getFirst()).isEmpty()));
    if (responds.isEmpty()) {
      printLine(
          "%s does not answer: %s"
              .formatted(address, probeWebPort(config, here.getFirst()).orElse("slow")));
      return ExitStatus.FAILED;
    }
    if (!responds.get()) {
      printLine("Once all servers run, `open` prints the URL of the web client.");
      return 0;
    }
    printInstructions(config, address);
    return 0;
  }

  /// Creates the secret that the config file lacks, if any. Returns the settings to add for it.
  private Map<String, String> missingSecret() throws ConfigException, IOException {
    try {
      options.loadForClient();
      return Map.of();
    } catch (ConfigException e) {
      // The config file may be invalid because it lists servers on several machines without setting
      // a secret. In that case, make this machine's generated secret the cluster secret, so that
      // all users stay signed in. Also set `cluster.secret.file`, so that servers on other machines
      // cannot start without a copy of the secret file.
      ServerConfig config =
          ServerConfig.loadForClient(
              options.file(), System.getenv(), List.of("cluster.secret.file=cluster.secret"));
      if (!Files.exists(config.secretFile())) {
        // If the config file is a symbolic link, write the secret next to the link's target.
        // `RootSafe.resolve` rejects a link that is unsafe for root to follow.
        Path beside = RootSafe.resolve(options.file()).resolveSibling("cluster.secret");
        LocalSecret.write(beside, LocalSecret.forServer(config));
      }
      return Map.of("cluster.secret.file", "cluster.secret");
    }
  }

  private static Map<String, String> missingWebAddress(ServerConfig config) {
    Optional<HttpAddress> page = config.web().address();
    boolean isShared = page.filter(given -> given.port().orElse(0) > 0).isPresent();
    // Leave `web.address` alone if `web.url` is set. The web port may then be on loopback on
    // purpose, behind a reverse proxy.
    if (!hasPublicUrl(config)
        && (!config.web().isOpen() || (config.servers().size() > 1 && !isShared))) {
      int lowest = config.servers().stream().mapToInt(Member::clientPort).min().orElseThrow();
      int port = isShared ? page.get().port().getAsInt() : lowest + SHARED_PORT_OFFSET;
      return Map.of("web.address", "0.0.0.0:" + port);
    }
    return Map.of();
  }

  /// Adds `lines` to the config file. Returns true if there are any.
  private boolean addSettings(Map<String, String> lines) throws ConfigException, IOException {
    if (lines.isEmpty()) {
      return false;
    }
    ServersFile.replace(options.file(), lines::containsKey, lines);
    printLine("Added to " + options.file() + ":");
    lines.forEach((key, value) -> printLine("  " + key + "=" + value));
    return true;
  }

  /// Runs `restart` or `up`, and returns its exit status. Servers that were started another way,
  /// such as by systemd, are not restarted.
  ///
  /// @param isRolling false if the servers have no cluster at their configured addresses, for which
  ///   `restart` would wait in vain
  private int restart(ServerConfig config, List<Member> here, boolean isRolling)
      throws IOException {
    boolean runs = false;
    for (Member member : here) {
      PidFile file = PidFile.of(config, member.id());
      Optional<LockHolder> other = file.startedElsewhere();
      if (other.isPresent()) {
        printLine(
            "server %s is still running with the old settings; %s, then run `open` again"
                .formatted(member.id(), Systemd.instructions("restart", other.get())));
        return ExitStatus.FAILED;
      }
      runs |= file.running().isPresent();
    }
    int status = 0;
    if (runs && !isRolling) {
      LocalServers.checkRestart(config, here);
      LocalServers.holdSupervisors(config);
      status = run("down");
    }
    return status != 0 ? status : run(runs && isRolling ? "restart" : "up");
  }

  private static boolean lacksOnlyMachines(ServerConfig config, List<Member> here)
      throws InterruptedException {
    return StartupMonitor.lacksOnlyMachines(config, here, ClusterStatus.queryCluster(config));
  }

  private int run(String command) {
    String[] arguments = withOptions(command);
    return HoldfastCommand.commandLine(arguments).execute(arguments);
  }

  private static boolean hasPublicUrl(ServerConfig config) {
    return config.web().url().isPresent();
  }

  /// Returns why the web port is not ready, or empty if it is ready. The probe uses plain HTTP and
  /// this machine's own address, because the certificate and the public host name may not work yet.
  static Optional<String> probeWebPort(ServerConfig config, Member own) {
    HttpAddress page = config.web().address().orElseThrow();
    String host = MemberReader.isWildcard(page.host()) ? "127.0.0.1" : page.host();
    String asked =
        "http://%s:%d"
            .formatted(
                host.contains(":") ? "[" + host + "]" : host, page.portFor(own.clientPort()));
    try {
      HttpURLConnection connection =
          (HttpURLConnection) URI.create(asked + "/readyz").toURL().openConnection();
      connection.setConnectTimeout(Math.toIntExact(REQUEST_TIMEOUT.toMillis()));
      connection.setReadTimeout(Math.toIntExact(REQUEST_TIMEOUT.toMillis()));
      int status = connection.getResponseCode();
      if (status == HttpURLConnection.HTTP_OK) {
        return Optional.empty();
      }
      InputStream sentence = connection.getErrorStream();
      return Optional.of(
          sentence == null
              ? "HTTP status " + status
              : new String(sentence.readAllBytes(), StandardCharsets.UTF_8).strip());
    } catch (IOException e) {
      return Optional.of(e.getMessage());
    }
  }

  private void printInstructions(ServerConfig config, String address)
      throws ConfigException, IOException, InterruptedException {
    Registration mode;
    Optional<String> code = Optional.empty();
    try (OperatorClient client = new OperatorClient(config, this::printError)) {
      SignUp now = SignUp.read(client);
      mode = now.mode();
      if (mode == Registration.TEAM || mode == Registration.INVITE) {
        code =
            Optional.of(
                OpenInvitation.issue(
                    client,
                    LocalSecret.forCommand(config),
                    now.status().clusterId().orElseThrow()));
      }
    }
    String link = address + code.map(one -> "/#/join/" + one).orElse("");
    printLine(
        "%nEveryone %s can chat here:%n%n  %s%n"
            .formatted(code.isPresent() ? "who gets this link" : "on your network", link));
    printLine(render(QrCode.encodeText(link, QrCode.Ecc.LOW)));
    code.ifPresent(one ->
        printLine(
            "It admits %d users within %d days. In the console: /register NAME %s%nTo revoke it: `user invite --end %3$s`%n"
                .formatted(InviteCode.USES_MAX, InviteCode.DAYS_DEFAULT, one)));
    if (usesSelfSignedCertificate(config)) {
      printLine(
          """
          Each browser shows a warning once, because the certificate is self-signed: choose
          to continue. With this certificate, phones get no notifications, and reloading fails
          while the machine in the address bar has no running server. If you have several
          machines, bookmark the other addresses under Settings.
          To avoid both problems, use a public name (web.url) or a certificate that phones
          already trust, such as your company's or Tailscale's (tls.certificate).
          """);
    }
    printLine("From now on " + mode.description() + ". To change that: `registration`");
    printLine(
        "Sign up there, then run `user admin NAME` to manage users and rooms in the web client.");
  }

  /// Returns true if browsers see the cluster's self-signed certificate: no certificate is
  /// configured or ordered, and there is no reverse proxy.
  private static boolean usesSelfSignedCertificate(ServerConfig config) {
    boolean hasProxy =
        hasPublicUrl(config) && (!config.web().isOpen() || config.encryption().plainClients());
    return config.encryption().certificate().isEmpty() && !AcmeState.isNeeded(config) && !hasProxy;
  }

  private void printCopyAdvice(ServerConfig config, List<Member> here) {
    String others =
        ClusterStatus.storedMembers(config).orElse(config.servers()).stream()
            .filter(member -> !member.isIn(here))
            .map(Member::host)
            .distinct()
            .collect(Collectors.joining(", "));
    if (!others.isEmpty()) {
      printLine(
          "Unless they have them already, copy %s and %s to the other machines (%s), and run `open` there, too."
              .formatted(options.file(), config.secretFile(), others));
    }
  }

  /// Renders a QR code with half-block characters, so that each line of text holds two rows of the
  /// code. Assumes light text on a dark terminal.
  private static String render(QrCode code) {
    StringBuilder lines = new StringBuilder();
    for (int y = -QR_MARGIN; y < code.size + QR_MARGIN; y += 2) {
      lines.append("  ");
      for (int x = -QR_MARGIN; x < code.size + QR_MARGIN; x++) {
        boolean above = !code.getModule(x, y);
        boolean below = !code.getModule(x, y + 1);
        lines.append(above ? (below ? '█' : '▀') : below ? '▄' : ' ');
      }
      lines.append('\n');
    }
    return lines.toString();
  }
}
