package holdfast.operate;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerStatus;
import holdfast.client.DirectClient;
import holdfast.config.ClusterSecret;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.transport.tls.ClusterAuthority;
import holdfast.transport.tls.KeySalt;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Prints IRC client settings that list every server.
///
/// @param user the account name to put in the settings
/// @param certificate where to write the CA certificate with which clients verify the servers
public record IrcSettings(ServerConfig config, String user, Path certificate, PrintWriter out) {

  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(5);

  private record Address(String host, int port) {}

  /// Returns each server's IRC address as the cluster reports it, or from the config file if the
  /// server is unreachable.
  private List<Address> addresses(ClusterStatus status) {
    Optional<ClusterStatus.Response> view = status.view();
    List<Address> addresses = new ArrayList<>();
    for (Member server : status.members(config)) {
      view.flatMap(response -> response.row(server))
          .flatMap(ServerStatus::vitals)
          .map(vitals -> vitals.ircPort().stream().mapToInt(Long::intValue).findFirst())
          .orElseGet(() -> config.ircPort(server))
          .ifPresent(port -> addresses.add(new Address(server.host(), port)));
    }
    return addresses;
  }

  /// Prints the settings for the servers in `status`.
  ///
  /// @throws IOException if no server listens for IRC clients, or none answers
  public void print(ClusterStatus status) throws ConfigException, IOException {
    List<Address> addresses = addresses(status);
    if (addresses.isEmpty()) {
      throw new IOException(
          "no server listens for IRC clients: set irc.port=6697 in %s and restart the servers"
              .formatted(config.file()));
    }
    // Clients try the first address first, so rotating the list spreads users across the servers.
    Collections.rotate(addresses, user.hashCode());
    String pem = pem(status.responses().stream().map(ClusterStatus.Response::member).toList());
    if (!pem.isEmpty()) {
      Files.writeString(certificate, pem);
      out.println(
          "Clients verify the servers with the certificate in "
              + certificate.toAbsolutePath()
              + ". Copy it to the machine that runs the client.");
      out.println();
    }
    weechat(addresses, !pem.isEmpty());
    irssi(addresses, !pem.isEmpty());
    out.println();
    out.println(
        "If guests are allowed, you can connect without an account: omit the sasl settings.");
    out.flush();
  }

  private void weechat(List<Address> addresses, boolean isEncrypted) {
    out.println("WeeChat");
    if (isEncrypted) {
      out.println("  /set weechat.network.gnutls_ca_user " + certificate.toAbsolutePath());
    }
    out.println(
        "  /server add holdfast "
            + addresses.stream()
                .map(address -> address.host() + "/" + address.port())
                .collect(Collectors.joining(","))
            // Pass both names of the TLS option: WeeChat 3.8 and earlier call it `-ssl`. WeeChat
            // ignores the name that it does not know.
            + (isEncrypted ? " -tls -ssl" : " -notls")
            + " -autoconnect");
    out.println("  /set irc.server.holdfast.sasl_username " + user);
    out.println("  /set irc.server.holdfast.sasl_password PASSWORD");
    out.println("  /set irc.server.holdfast.autoreconnect_delay 1");
    out.println("  /set irc.network.autoreconnect_delay_growing 1");
    out.println("  /set irc.server.holdfast.connection_timeout 10");
    out.println("  /set irc.network.lag_check 5");
    out.println("  /set irc.network.lag_reconnect 10");
    out.println("  /connect holdfast");
    out.println();
  }

  private void irssi(List<Address> addresses, boolean isEncrypted) {
    out.println("irssi");
    out.println(
        // Without -cmdspeed, irssi delays outgoing lines by 2.2 s after each PONG.
        "  /network add -cmdspeed 200 -sasl_mechanism PLAIN -sasl_username "
            + user
            + " -sasl_password \"PASSWORD\" holdfast");
    String tls = isEncrypted ? " -tls -tls_verify -tls_cafile " + certificate.toAbsolutePath() : "";
    for (int i = 0; i < addresses.size(); i++) {
      out.println(
          "  /server add"
              + (i == 0 ? " -auto" : "")
              + " -network holdfast"
              + tls
              + " "
              + addresses.get(i).host()
              + " "
              + addresses.get(i).port());
    }
    out.println("  /set server_reconnect_time 1s");
    out.println("  /set server_connect_timeout 10s");
    out.println("  /set lag_check_time 5s");
    out.println("  /set lag_max_before_disconnect 10s");
    out.println("  /set show_server_time on");
    out.println("  /connect holdfast");
  }

  /// Returns the cluster's CA certificate in PEM format, or an empty string if the cluster does not
  /// encrypt. During a secret rotation it omits the old CA, which clients would trust forever.
  ///
  /// @throws IOException if no server answers
  private String pem(List<Member> members) throws ConfigException, IOException {
    if (config.secret().isEmpty()) {
      return "";
    }
    KeySalt salt = new KeySalt(salt(members), true);
    byte[] key = config.secret().get().key(ClusterSecret.Use.AUTHORITY, salt.text());
    return ClusterAuthority.of(config.clusterName(), salt, key).pem();
  }

  /// Returns the cluster's salt from the first server that responds.
  private String salt(List<Member> members) throws ConfigException, IOException {
    IOException last = new IOException("the config file lists no servers");
    for (Member member : members) {
      try (DirectClient link = OperatorClient.connect(config, member)) {
        return link.ask(
                new ClientRequest.Admin(RequestHeader.PLAIN, Optional.empty()),
                OkPayload.AdminChallenge.class,
                RESPONSE_TIMEOUT)
            .salt();
      } catch (IOException e) {
        last = e;
      }
    }
    throw new IOException("no server answers: " + last.getMessage(), last);
  }
}
