package holdfast.command;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.chat.model.Registration;
import holdfast.client.DirectClient;
import holdfast.config.ConfigException;
import holdfast.config.HttpAddress;
import holdfast.config.LocalSecret;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.config.ServersFile;
import holdfast.operate.LocalAddresses;
import holdfast.operate.OperatorClient;
import holdfast.operate.PidFile;
import holdfast.operate.Poll;
import holdfast.operate.Systemd;
import holdfast.replication.log.Member;
import holdfast.server.acme.AcmeState;
import holdfast.storage.sqlite.LockHolder;
import holdfast.util.LocalHost;
import io.nayuki.qrcodegen.QrCode;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

/// The `open` command: lets other machines reach the web page, and prints its address.
@Command(
    name = "open",
    description = "Let everybody in your network chat in a browser.",
    footer = {
      "",
      "Adds what is missing to the configuration file, starts or restarts the servers of this "
          + "machine, and prints an address that works as long as one of them runs, also as a QR code.",
      "Run it again to see the address.",
      "Exit status: 0 the address answers, 1 it does not."
    },
    mixinStandardHelpOptions = true)
final class OpenCommand extends ConfiguredCommand {
  private static final Duration ANSWER_MAX = Duration.ofSeconds(60);
  private static final Duration REQUEST_MAX = Duration.ofSeconds(2);

  /// The port of the page, above the lowest client port: just below those of single servers.
  private static final int PORT_ABOVE = 99;

  /// Light modules around a QR code.
  private static final int QR_MARGIN = 2;

  @Override
  public Integer call() throws Exception {
    boolean isChanged = addLines();
    ServerConfig config = options.load();
    List<Member> here = LocalAddresses.here(config, List.of());
    String address = address(config, here.getFirst());
    sayWhatToCopy(config, here);
    if (isChanged || fault(config, here.getFirst()).isPresent()) {
      int status = restart(config, here);
      if (status != 0) {
        return status;
      }
    }
    boolean answers =
        Poll.until(
                ANSWER_MAX,
                () -> Optional.of(true).filter(_ -> fault(config, here.getFirst()).isEmpty()))
            .isPresent();
    if (!answers) {
      say(
          "%s does not answer: %s"
              .formatted(address, fault(config, here.getFirst()).orElse("slow")));
      return ExitStatus.FAILED;
    }
    explain(config, here.getFirst(), address);
    return 0;
  }

  /// Adds the settings that are missing to the file. Returns whether any was.
  private boolean addLines() throws ConfigException, IOException {
    Map<String, String> lines = new TreeMap<>();
    ServerConfig config;
    try {
      config = options.loadForClient();
    } catch (ConfigException e) {
      // Servers on several machines need a secret. That of this machine keeps everybody signed in.
      // The line tells the other machines that there is one to copy.
      lines.put("cluster.secret.file", "cluster.secret");
      config =
          ServerConfig.loadForClient(
              options.file(), System.getenv(), List.of("cluster.secret.file=cluster.secret"));
      if (!Files.exists(config.secretFile())) {
        LocalSecret.write(config.secretFile(), LocalSecret.forServer(config));
      }
    }
    Optional<HttpAddress> page = config.web().address();
    boolean isShared = page.filter(given -> given.port().orElse(0) > 0).isPresent();
    // With a name, a proxy may be in front of a page that only this machine reaches.
    if (!isNamed(config)
        && (!config.web().isOpen() || (config.servers().size() > 1 && !isShared))) {
      int lowest = config.servers().stream().mapToInt(Member::clientPort).min().orElseThrow();
      int port = isShared ? page.get().port().getAsInt() : lowest + PORT_ABOVE;
      lines.put("web.address", "0.0.0.0:" + port);
    }
    if (lines.isEmpty()) {
      return false;
    }
    ServersFile.replace(options.file(), lines::containsKey, lines);
    say("Added to " + options.file() + ":");
    lines.forEach((key, value) -> say("  " + key + "=" + value));
    return true;
  }

  /// Runs `restart` or `up`, and returns its exit status. What others started, such as systemd, is
  /// theirs to restart.
  private int restart(ServerConfig config, List<Member> here) throws IOException {
    boolean runs = false;
    for (Member member : here) {
      PidFile file = PidFile.of(config, member.id());
      Optional<LockHolder> other = file.startedElsewhere();
      if (other.isPresent()) {
        say(
            "server %s still runs with the old settings; %s, then run `open` again"
                .formatted(member.id(), Systemd.way("restart", other.get())));
        return ExitStatus.FAILED;
      }
      runs |= file.running().isPresent();
    }
    String[] arguments = withOptions(runs ? "restart" : "up");
    return HoldfastCommand.commandLine(arguments).execute(arguments);
  }

  private static boolean isNamed(ServerConfig config) {
    return config.web().url().isPresent();
  }

  /// The address for everybody: that of the configuration, or else of the machine of server `own`.
  static String address(ServerConfig config, Member own) {
    if (isNamed(config)) {
      return config.web().url().orElseThrow();
    }
    String host = MemberReader.isLoopback(own.host()) ? LocalHost.networkAddress() : own.host();
    int port = config.web().address().orElseThrow().portFor(own.clientPort());
    return "https://%s:%d".formatted(host.contains(":") ? "[" + host + "]" : host, port);
  }

  /// Why the page does not answer; empty if it does. Asks from the server's own machine, which
  /// needs neither a certificate nor the way by which others reach a public name.
  private static Optional<String> fault(ServerConfig config, Member own) {
    HttpAddress page = config.web().address().orElseThrow();
    String host = MemberReader.isAny(page.host()) ? "127.0.0.1" : page.host();
    String asked =
        "http://%s:%d"
            .formatted(
                host.contains(":") ? "[" + host + "]" : host, page.portFor(own.clientPort()));
    try {
      HttpURLConnection connection =
          (HttpURLConnection) URI.create(asked + "/readyz").toURL().openConnection();
      connection.setConnectTimeout(Math.toIntExact(REQUEST_MAX.toMillis()));
      connection.setReadTimeout(Math.toIntExact(REQUEST_MAX.toMillis()));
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

  private void explain(ServerConfig config, Member own, String address) throws IOException {
    say("\nEverybody in your network can chat here:\n\n  " + address + "\n");
    say(lines(QrCode.encodeText(address, QrCode.Ecc.LOW)));
    if (showsOwnCertificate(config)) {
      say(
          """
          Each browser warns once, because the certificate is the cluster's own: continue.
          With it, phones get no notifications, and reloading fails while their server is
          down, so bookmark the other addresses in the page's settings. To avoid both, use
          a public name (web.url), or a certificate that phones already trust, such as
          your company's or Tailscale's (tls.certificate).
          """);
    }
    whoMaySignUp(config, config.dialed(own))
        .ifPresent(who -> say("From now on " + who + ". To change that: `registration`"));
    say("Sign up there, then run `user admin NAME` to manage people and rooms on the page.");
  }

  /// Whether browsers get the cluster's certificate: none is configured or ordered, and no proxy is
  /// in front.
  private static boolean showsOwnCertificate(ServerConfig config) {
    boolean hasProxy =
        isNamed(config) && (!config.web().isOpen() || config.encryption().plainClients());
    return config.encryption().certificate().isEmpty() && !AcmeState.isNeeded(config) && !hasProxy;
  }

  private static Optional<String> whoMaySignUp(ServerConfig config, Member own) throws IOException {
    ClientRequest hello =
        new ClientRequest.Hello(RequestHeader.PLAIN, Optional.empty(), Optional.empty());
    try (DirectClient server =
        DirectClient.open(
            own.host(), own.clientPort(), OperatorClient.trust(config), REQUEST_MAX)) {
      return server
          .ask(hello, OkPayload.Hello.class, REQUEST_MAX)
          .registration()
          .flatMap(Registration::of)
          .map(Registration::description);
    }
  }

  private void sayWhatToCopy(ServerConfig config, List<Member> here) {
    String others =
        config.servers().stream()
            .filter(member -> !here.contains(member))
            .map(Member::host)
            .distinct()
            .collect(Collectors.joining(", "));
    if (!others.isEmpty()) {
      say(
          "Copy %s and %s to the other machines (%s), and run `open` there, too."
              .formatted(options.file(), config.secretFile(), others));
    }
  }

  /// Two rows of the code in each line, as half blocks, for light text on a dark terminal.
  private static String lines(QrCode code) {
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
