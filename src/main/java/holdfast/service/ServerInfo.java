package holdfast.service;

import holdfast.api.OkPayload;
import holdfast.api.RequestTypes;
import holdfast.chat.model.Registration;
import holdfast.node.Node;
import holdfast.node.ReadConsistency;
import holdfast.node.status.ClusterView;
import holdfast.node.status.ClusterViews;
import holdfast.service.oidc.OidcProvider;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Supplier;

/// Handles the requests about this server and its cluster, which need no login. Responses come from
/// memory and never block. Thread-safe.
final class ServerInfo {
  private static final int PROTOCOL = 1;

  private static final String HELP =
      """
      One JSON object per line. Try: {"type":"REGISTER","payload":{"username":"alice","password":"at least 8 characters"}} \
      then {"type":"LOGIN","payload":{"username":"alice","password":"..."}} \
      then {"type":"SEND","request_id":"1","payload":{"to":"@bob","text":"hi"}} \
      and {"type":"HISTORY","payload":{"conversation":"@bob"}}. Bare words: PING STATUS HELP QUIT. Requests:\
      """;

  private final String clusterName;
  private final Optional<String> sharedWebUrl;
  private final Optional<OidcProvider> provider;
  private final String serverId;
  private final ClusterViews views;
  private final ReadConsistency consistency;
  private final Supplier<OkPayload.Status> status;

  /// @param sharedWebUrl the setting `web.url`
  /// @param status supplies the payload of STATUS; must not block
  ServerInfo(
      String clusterName,
      Optional<String> sharedWebUrl,
      Optional<OidcProvider> provider,
      Node node,
      Supplier<OkPayload.Status> status) {
    this.clusterName = clusterName;
    this.sharedWebUrl = sharedWebUrl;
    this.provider = provider;
    this.serverId = node.self().toString();
    this.views = node.views();
    this.consistency = node.consistency();
    this.status = status;
  }

  String clusterName() {
    return clusterName;
  }

  /// Returns the single sign-on provider, if one is configured.
  Optional<OidcProvider> provider() {
    return provider;
  }

  /// Returns the cluster time, in ms since the epoch.
  long clusterTime() {
    return views.time();
  }

  OkPayload pong() {
    return new OkPayload.Pong(applied());
  }

  OkPayload elections() {
    return views.elections().payload();
  }

  OkPayload hello() {
    ClusterView view = views.forClients();
    return new OkPayload.Hello(
        /* protocol= */ PROTOCOL,
        /* cluster= */ clusterName,
        /* serverId= */ serverId,
        /* role= */ view.role().name(),
        /* term= */ view.term(),
        /* primary= */
        // If clients should avoid this server, report that there is no primary. That makes them
        // prefer another server.
        view.avoided() ? Optional.empty() : ClusterViews.name(view.primary()),
        /* servers= */ view.addresses(),
        /* solo= */ view.solo(),
        /* index= */ applied(),
        /* guests= */ views.registration() == Registration.GUESTS && !views.isSsoRequired(),
        /* registration= */ Optional.of(views.registration().text()),
        /* sso= */ provider.map(OidcProvider::host),
        /* ssoRequired= */ views.isSsoRequired(),
        /* webUrl= */ sharedWebUrl,
        /* keepsRooms= */ true);
  }

  /// Returns this server's applied index, which clients send back as `since`.
  private Optional<String> applied() {
    return consistency.appliedIndexToken();
  }

  OkPayload status() {
    return status.get();
  }

  OkPayload help() {
    return new OkPayload.HelpText(HELP + " " + String.join(" ", RequestTypes.names()));
  }

  /// Returns the URL with which links for users start: `web.url`, or else the URL of the web client
  /// on this server or, if it has none, on another server.
  Optional<String> webUrl() {
    return sharedWebUrl.or(() ->
        views.current().addresses().stream()
            .sorted(Comparator.comparing(server -> !server.serverId().equals(serverId)))
            .flatMap(server -> server.web().stream())
            .findFirst());
  }
}
