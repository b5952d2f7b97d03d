package holdfast.transport;

import holdfast.transport.tls.KeySalt;
import holdfast.transport.tls.PeerEncryption;
import holdfast.util.Hmac;
import holdfast.wire.FrameException;
import holdfast.wire.peer.HandshakeCodec;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.SeenPosition;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;

/// The mutual authentication at the start of a link between servers. Each side proves that it knows
/// the cluster secret with an HMAC over both nonces and both server ids, so a proof cannot be
/// replayed, reflected or used on another link. With TLS, the HMAC also covers the channel binding,
/// so a man in the middle cannot relay the proofs. The socket's deadline and a small frame limit
/// bound the cost of a handshake.
final class Handshake {
  /// Decides whether to admit an authenticated server. An empty result admits it.
  @FunctionalInterface
  interface Admission {
    Optional<PeerLinks.Rejection> decide(int peer, PeerIdentity identity);
  }

  /// A server that has dialed this server and authenticated itself.
  ///
  /// @param join the dialer's request to become a member, or empty if it only wants a link. If the
  ///   request is present, the caller must end the handshake by calling `respond`.
  record Accepted(int peer, PeerIdentity identity, Optional<HandshakeFrame.Join> join) {}

  static final int FRAME_BYTES_MAX = 4_096;

  /// Maximum size of the response to JOIN. It is larger than other handshake frames because it
  /// lists all members.
  private static final int JOIN_REPLY_BYTES_MAX = 65_536;

  /// Prefixes of the HMAC input, one for each direction. Their spelling is part of the protocol.
  private static final String DIALER_PREFIX = "dialler";

  private static final String ACCEPTOR_PREFIX = "dialled";

  /// Rejection codes that are sent to an unauthenticated server.
  private static final String OTHER_NAME = "OTHER_NAME";

  private static final String OTHER_PROTOCOL = "OTHER_PROTOCOL";
  private static final String NOT_PROVEN = "NOT_PROVEN";
  private static final String OTHER_PROTOCOL_REASON =
      "the peer runs a version of Holdfast with an incompatible server-to-server protocol; run the same version on all servers";
  private static final String NOT_PROVEN_REASON =
      "the peer failed to authenticate; check that both servers have the same cluster.secret";

  private static final int NONCE_BYTES = 32;
  private static final Pattern SALT = Pattern.compile("[0-9a-f]{32}");
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final HexFormat HEX = HexFormat.of();

  private final PeerSocket socket;
  private final PeerLinks.Settings settings;
  private final Supplier<PeerIdentity> identity;
  private final IntFunction<Optional<SeenPosition>> seen;
  private final LineReader lines;

  /// Whether the dialer has authenticated itself to this side.
  private boolean isAuthenticated;

  Handshake(PeerSocket socket, PeerLinks.Settings settings, Supplier<PeerIdentity> identity) {
    this(socket, settings, identity, _ -> Optional.empty());
  }

  /// @param seen see `PeerLinks.Handler.seenPosition`
  Handshake(
      PeerSocket socket,
      PeerLinks.Settings settings,
      Supplier<PeerIdentity> identity,
      IntFunction<Optional<SeenPosition>> seen) {
    this(socket, settings, identity, seen, FRAME_BYTES_MAX);
  }

  private Handshake(
      PeerSocket socket,
      PeerLinks.Settings settings,
      Supplier<PeerIdentity> identity,
      IntFunction<Optional<SeenPosition>> seen,
      int frameBytesMax) {
    this.socket = socket;
    this.settings = settings;
    this.identity = identity;
    this.seen = seen;
    lines = new LineReader(socket.secured().in(), frameBytesMax);
  }

  /// Creates a handshake for `requestJoin`, with a frame limit that fits the list of members.
  static Handshake forJoin(
      PeerSocket socket, PeerLinks.Settings settings, Supplier<PeerIdentity> identity) {
    return new Handshake(socket, settings, identity, _ -> Optional.empty(), JOIN_REPLY_BYTES_MAX);
  }

  /// Authenticates with any member and asks to join the cluster. Returns the member's response:
  /// acceptance or rejection.
  HandshakeFrame requestJoin(String host, int clientPort, int peerPort)
      throws IOException, HandshakeException {
    authenticate(OptionalInt.empty());
    send(new HandshakeFrame.Join(identity.get(), host, clientPort, peerPort));
    HandshakeFrame reply = receive().frame();
    return switch (reply) {
      case HandshakeFrame.Joined _, HandshakeFrame.JoinRejected _ -> reply;
      case HandshakeFrame.Rejected(var code, var reason, _) ->
          new HandshakeFrame.JoinRejected(code, reason);
      case HandshakeFrame.Hello _,
          HandshakeFrame.Welcome _,
          HandshakeFrame.Proof _,
          HandshakeFrame.Identity _,
          HandshakeFrame.Join _ ->
          throw unexpected();
    };
  }

  /// Sends the response to a join request, which ends the handshake.
  void respond(HandshakeFrame result) throws IOException {
    send(result);
  }

  /// Checks whether this server is compatible with `peer`, by authenticating without opening a
  /// link. Returns a description of the problem, such as a different protocol version or
  /// `cluster.name`. Returns empty if the servers are compatible, or if only their secrets differ.
  Optional<String> findIncompatibility(int peer) throws IOException {
    try {
      authenticate(OptionalInt.of(peer));
      return Optional.empty();
    } catch (HandshakeException e) {
      return switch (e.kind()) {
        case SECRET_MISMATCH -> Optional.empty();
        // A release that uses a different handshake closes the connection without a response.
        case POSSIBLY_STARTING -> Optional.of(OTHER_PROTOCOL_REASON);
        case OTHER -> Optional.of(e.getMessage());
      };
    }
  }

  /// Performs the dialing side of the handshake. Returns the identity of `peer` once it has
  /// authenticated itself and admitted this server.
  PeerIdentity dial(int peer) throws IOException, HandshakeException {
    return dial(peer, () -> true).orElseThrow();
  }

  /// Performs the dialing side of the handshake, and returns the peer's identity.
  ///
  /// `isWanted` is called once the peer has authenticated itself. If it returns false, the
  /// handshake is abandoned and the result is empty. This does no harm, because at that point the
  /// peer has not yet closed the old link that the new connection would have replaced.
  Optional<PeerIdentity> dial(int peer, BooleanSupplier isWanted)
      throws IOException, HandshakeException {
    authenticate(OptionalInt.of(peer));
    if (!isWanted.getAsBoolean()) {
      return Optional.empty();
    }
    sendIdentity(peer);
    HandshakeCodec.Received result = receive();
    if (result.from() != peer) {
      throw unexpected();
    }
    return switch (result.frame()) {
      case HandshakeFrame.Identity(var other) -> Optional.of(other);
      case HandshakeFrame.Rejected(var code, var reason, var by) ->
          throw new HandshakeException(
              new HandshakeException.Rejected(new PeerLinks.Rejection(code, reason), by));
      case HandshakeFrame.Hello _,
          HandshakeFrame.Welcome _,
          HandshakeFrame.Proof _,
          HandshakeFrame.Join _,
          HandshakeFrame.Joined _,
          HandshakeFrame.JoinRejected _ ->
          throw unexpected();
    };
  }

  /// Sends the dialer's proof of the secret, then verifies the peer's proof.
  ///
  /// @param expectedId the id of the server that must respond, or empty for any server
  private void authenticate(OptionalInt expectedId) throws IOException, HandshakeException {
    String nonce = nonce();
    send(new HandshakeFrame.Hello(nonce, settings.cluster(), HandshakeCodec.PROTOCOL));
    HandshakeCodec.Received response = receive();
    int peer = response.from();
    if (expectedId.isPresent() && expectedId.getAsInt() != peer) {
      throw new HandshakeException(
          "the server at that address is server "
              + peer
              + ", not the expected server "
              + expectedId.getAsInt());
    }
    if (!(response.frame() instanceof HandshakeFrame.Welcome welcome)) {
      throw rejectedByUnauthenticated(response.frame());
    }
    checkNonce(welcome.nonce());
    // Send a proof only to a server whose certificate was issued by the cluster's authority.
    Optional<SSLSocket> tls = socket.secured().tls();
    if (tls.isPresent() && !PeerEncryption.isIssuedBy(tls.get(), settings.keys().authorities())) {
      throw secretMismatch();
    }
    List<byte[]> keys = settings.keys().proofs().apply(salt(welcome));
    String transcript = transcript(nonce, welcome.nonce(), settings.self(), peer);
    List<String> proofs = keys.stream().map(key -> proof(key, DIALER_PREFIX + transcript)).toList();
    send(new HandshakeFrame.Proof(proofs.getFirst(), proofs.stream().skip(1).findFirst()));
    HandshakeFrame other = receive().frame();
    if (!(other instanceof HandshakeFrame.Proof proof)) {
      throw rejectedByUnauthenticated(other);
    }
    if (keys.stream().noneMatch(key -> isValidProof(proof, key, ACCEPTOR_PREFIX + transcript))) {
      throw new HandshakeException(HandshakeException.Kind.SECRET_MISMATCH, NOT_PROVEN_REASON);
    }
  }

  /// Performs the accepting side of the handshake. Returns the dialer once it is authenticated and
  /// admitted. A dialer that is not admitted is sent the reason.
  Accepted accept(Admission admission) throws IOException, HandshakeException {
    HandshakeCodec.Received first = receive();
    int peer = first.from();
    if (!(first.frame() instanceof HandshakeFrame.Hello hello)) {
      throw unexpected();
    }
    checkNonce(hello.nonce());
    if (!hello.cluster().equals(settings.cluster())) {
      throw reject(
          OTHER_NAME,
          "the peer's cluster.name differs from this server's, which is " + settings.cluster());
    }
    if (!hello.protocol().overlaps(HandshakeCodec.PROTOCOL)) {
      throw reject(OTHER_PROTOCOL, OTHER_PROTOCOL_REASON);
    }
    String nonce = nonce();
    KeySalt salt = settings.keys().salt().get();
    send(new HandshakeFrame.Welcome(nonce, salt.text()));
    String transcript = transcript(hello.nonce(), nonce, peer, settings.self());
    if (!(receive().frame() instanceof HandshakeFrame.Proof proof)) {
      throw unexpected();
    }
    Optional<byte[]> provenKey =
        settings.keys().proofs().apply(salt).stream()
            .filter(key -> isValidProof(proof, key, DIALER_PREFIX + transcript))
            .findFirst();
    if (provenKey.isEmpty()) {
      throw reject(NOT_PROVEN, NOT_PROVEN_REASON);
    }
    send(
        new HandshakeFrame.Proof(
            proof(provenKey.get(), ACCEPTOR_PREFIX + transcript), Optional.empty()));
    isAuthenticated = true;
    HandshakeCodec.Received last = receive();
    if (last.from() != peer) {
      throw unexpected();
    }
    return switch (last.frame()) {
      case HandshakeFrame.Join join -> new Accepted(peer, join.identity(), Optional.of(join));
      case HandshakeFrame.Identity(var other) -> admitted(peer, other, admission);
      case HandshakeFrame.Hello _,
          HandshakeFrame.Welcome _,
          HandshakeFrame.Proof _,
          HandshakeFrame.Rejected _,
          HandshakeFrame.Joined _,
          HandshakeFrame.JoinRejected _ ->
          throw unexpected();
    };
  }

  private Accepted admitted(int peer, PeerIdentity other, Admission admission)
      throws IOException, HandshakeException {
    if (peer == settings.self()) {
      throw new HandshakeException("the peer has the same id as this server: " + peer);
    }
    Optional<PeerLinks.Rejection> rejection = admission.decide(peer, other);
    if (rejection.isPresent()) {
      send(
          new HandshakeFrame.Rejected(
              rejection.get().code(), rejection.get().sentence(), Optional.of(identity.get())));
      throw new HandshakeException(
          "server " + peer + " was rejected: " + rejection.get().sentence());
    }
    sendIdentity(peer);
    return new Accepted(peer, other, Optional.empty());
  }

  /// Sends a rejection code to an unauthenticated server, and returns the exception to throw.
  private HandshakeException reject(String code, String reason) throws IOException {
    send(new HandshakeFrame.Rejected(code, "", Optional.empty()));
    return new HandshakeException(reason);
  }

  /// Returns the exception to throw when a server that has not authenticated itself rejects this
  /// server. The exception's message never quotes the response, because its text cannot be trusted.
  private static HandshakeException rejectedByUnauthenticated(HandshakeFrame response) {
    if (!(response instanceof HandshakeFrame.Rejected rejected)) {
      return unexpected();
    }
    return switch (rejected.code()) {
      case OTHER_NAME ->
          new HandshakeException("the peer's cluster.name differs from this server's");
      case OTHER_PROTOCOL -> new HandshakeException(OTHER_PROTOCOL_REASON);
      case NOT_PROVEN -> secretMismatch();
      default -> unexpected();
    };
  }

  /// Returns the reader for the frames that follow the handshake. The reader may already have
  /// buffered some of those frames.
  LineReader frames() {
    lines.enlarge(settings.frameBytesMax());
    return lines;
  }

  private void sendIdentity(int peer) throws IOException {
    send(new HandshakeFrame.Identity(identity.get().withSeen(seen.apply(peer))));
  }

  private void send(HandshakeFrame frame) throws IOException {
    socket.secured().out().write(HandshakeCodec.encode(settings.self(), frame));
  }

  private HandshakeCodec.Received receive() throws IOException, HandshakeException {
    try {
      return switch (lines.read()) {
        case LineReader.Line(var line) -> HandshakeCodec.decode(line);
        case LineReader.TooLarge() ->
            throw new HandshakeException("the peer sent an oversized handshake message");
        case LineReader.End() when isAuthenticated ->
            throw new EOFException("the peer abandoned the handshake after authenticating");
        case LineReader.End() ->
            throw new HandshakeException(
                HandshakeException.Kind.POSSIBLY_STARTING,
                "the peer closed the connection during the handshake, perhaps because it is starting or stopping; if this continues,"
                    + " check that both servers have the same version, cluster.name and cluster.secret");
      };
    } catch (IOException e) {
      socket.deadline().check();
      throw e;
    } catch (FrameException e) {
      throw new HandshakeException(
          "the peer sent a handshake message that cannot be decoded (%s); check that both servers run the same version of Holdfast"
              .formatted(e.getMessage()));
    }
  }

  private static HandshakeException secretMismatch() {
    return new HandshakeException(
        HandshakeException.Kind.SECRET_MISMATCH,
        "the peer's secret differs from this server's; give both servers the same cluster.secret or, if they run on the same machine, the same data.dir");
  }

  private static HandshakeException unexpected() {
    return new HandshakeException("the peer sent an unexpected handshake message");
  }

  private static void checkNonce(String nonce) throws HandshakeException {
    boolean fits =
        nonce.length() == 2 * NONCE_BYTES && nonce.chars().allMatch(HexFormat::isHexDigit);
    if (!fits) {
      throw new HandshakeException(
          "the nonce in the peer's handshake is not " + NONCE_BYTES + " bytes in hex");
    }
  }

  private static KeySalt salt(HandshakeFrame.Welcome welcome) throws HandshakeException {
    if (!SALT.matcher(welcome.salt()).matches()) {
      throw new HandshakeException("the salt in the peer's handshake is not 32 hex digits");
    }
    return KeySalt.ofCluster(welcome.salt());
  }

  /// Returns the HMAC input, without the direction prefix: the nonces, the server ids and the TLS
  /// channel binding.
  private String transcript(String dialerNonce, String acceptorNonce, int dialer, int acceptor)
      throws IOException {
    return "\n%s\n%s\n%d\n%d%s"
        .formatted(dialerNonce, acceptorNonce, dialer, acceptor, socket.binding());
  }

  private static boolean isValidProof(HandshakeFrame.Proof given, byte[] key, String text) {
    byte[] expected = proof(key, text).getBytes(StandardCharsets.UTF_8);
    return Stream.concat(Stream.of(given.proof()), given.before().stream())
        .anyMatch(each -> MessageDigest.isEqual(expected, each.getBytes(StandardCharsets.UTF_8)));
  }

  private static String proof(byte[] key, String text) {
    return HEX.formatHex(Hmac.sha256(key, text));
  }

  private static String nonce() {
    byte[] nonce = new byte[NONCE_BYTES];
    RANDOM.nextBytes(nonce);
    return HEX.formatHex(nonce);
  }
}
