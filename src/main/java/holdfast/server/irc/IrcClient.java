package holdfast.server.irc;

import holdfast.api.RequestHeader;
import holdfast.api.service.ChatSession;
import holdfast.api.service.ClientChannel;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// One IRC client. Commands change it one after the other; events read it on the replica thread.
public final class IrcClient {
  /// Marks the requests of IRC clients in `request_id`.
  private static final String REQUESTS = "irc.";

  /// Time for the last line to arrive.
  private static final Duration LAST_LINE_MAX = Duration.ofSeconds(1);

  private static final byte[] NOTHING = {};

  private final ChatSession session;
  private final ClientChannel channel;
  private final String server;
  private final String version;
  private final MessageTimes times;
  private final Profiles profiles;
  private final AtomicLong requests = new AtomicLong();
  private final AtomicLong batches = new AtomicLong();

  /// The rooms whose window the client has open.
  private final Set<String> rooms = ConcurrentHashMap.newKeySet();

  private final Set<String> monitored = ConcurrentHashMap.newKeySet();

  private volatile Set<Capability> capabilities = Capability.none();
  private volatile String nick = "*";
  private volatile Optional<SignedIn> account = Optional.empty();
  private volatile boolean isWelcome;
  private volatile Profiles.Profile profile = new Profiles.Profile("", "", Optional.empty());

  /// When the others were last told why the user is away; used by one line at a time.
  private volatile Optional<Long> saidWhyNanos = Optional.empty();

  /// The answer that gets the events which it causes.
  private volatile Optional<Reply> asker = Optional.empty();

  /// The account that is signed in.
  ///
  /// @param device one of the account's devices; each has a place in the stream of events
  /// @param connection tells this connection from the device's earlier ones
  /// @param token for a further LOGIN on this connection
  /// @param cursor where the stream of events was at the sign-in
  /// @param guest without a password: the account ends with the connection, and IRC calls it none
  public record SignedIn(
      String username,
      String device,
      String connection,
      String token,
      String cursor,
      boolean guest) {
    /// The same account after its user has chosen a password.
    public SignedIn registered() {
      return new SignedIn(username, device, connection, token, cursor, false);
    }
  }

  /// @param server the name that clients see, the same at every server of the cluster
  /// @param times shared by all clients of this server, as `profiles`
  public IrcClient(
      ChatSession session,
      ClientChannel channel,
      String server,
      String version,
      MessageTimes times,
      Profiles profiles) {
    this.times = times;
    this.profiles = profiles;
    this.session = session;
    this.channel = channel;
    this.server = server;
    this.version = version;
  }

  public String server() {
    return server;
  }

  public String version() {
    return version;
  }

  public MessageTimes times() {
    return times;
  }

  public Set<String> rooms() {
    return rooms;
  }

  /// The names that the client has given to MONITOR.
  public Set<String> monitored() {
    return monitored;
  }

  public Set<Capability> capabilities() {
    return capabilities;
  }

  public void setCapabilities(Set<Capability> asked) {
    capabilities = Set.copyOf(asked);
  }

  public boolean has(Capability capability) {
    return capabilities.contains(capability);
  }

  /// The nick, which is the account's name once it has signed in; `*` before there is one.
  public String nick() {
    return nick;
  }

  public void setNick(String name) {
    nick = name;
  }

  public Optional<SignedIn> account() {
    return account;
  }

  /// Whether the user has entered without a password.
  public boolean isGuest() {
    return account.filter(SignedIn::guest).isPresent();
  }

  public void signIn(SignedIn signedIn) {
    account = Optional.of(signedIn);
  }

  /// Whether the client has been welcomed, and may use all commands.
  public boolean isWelcome() {
    return isWelcome;
  }

  public void welcome() {
    isWelcome = true;
    profiles.add(this);
  }

  public Profiles profiles() {
    return profiles;
  }

  /// What the client says about its user.
  Profiles.Profile profile() {
    return profile;
  }

  public void setProfile(Profiles.Profile said) {
    profile = said;
  }

  /// Whether the others may be told why the user is away, which happens once in `everyNanos`.
  boolean maySayWhy(long everyNanos) {
    long now = System.nanoTime();
    if (saidWhyNanos.isPresent() && now - saidWhyNanos.get() < everyNanos) {
      return false;
    }
    saidWhyNanos = Optional.of(now);
    return true;
  }

  /// How lines name this user as their source.
  public String source() {
    return source(nick);
  }

  /// How lines name an account as their source.
  public String source(String name) {
    return name + "!" + name + "@" + server;
  }

  // ---- requests

  /// The header of a write that is made once, however often it is repeated.
  public RequestHeader newWrite() {
    return RequestHeader.of(connectionPrefix() + requests.incrementAndGet());
  }

  /// A name for a batch of lines.
  public String newBatch() {
    return Long.toString(batches.incrementAndGet(), Character.MAX_RADIX);
  }

  void setAsker(Optional<Reply> reply) {
    asker = reply;
  }

  /// The answer that an event belongs to, if it does.
  public Optional<Reply> askerOf(String cursor) {
    return asker.filter(reply -> reply.isCauseOf(cursor));
  }

  /// Begins the ids of this connection's requests.
  private String connectionPrefix() {
    return account.map(own -> devicePrefix() + own.connection() + ".").orElse(REQUESTS);
  }

  /// Begins the ids of this device's requests, on all its connections.
  private String devicePrefix() {
    return account.map(own -> REQUESTS + own.device() + ".").orElse(REQUESTS);
  }

  /// Whether this connection sent the request.
  public boolean isOwn(String requestId) {
    return requestId.startsWith(connectionPrefix());
  }

  /// Whether this device sent the request, on this connection or an earlier one.
  public boolean isOfDevice(String requestId) {
    return requestId.startsWith(devicePrefix());
  }

  ChatSession session() {
    return session;
  }

  ClientChannel channel() {
    return channel;
  }

  // ---- lines outside of answers

  /// Sends lines now. A client that does not take them is disconnected.
  public void send(byte[] lines) {
    queue(lines);
    channel.flush();
  }

  /// Queues lines for the next flush.
  void queue(byte[] lines) {
    if (lines.length > 0 && !channel.send(lines)) {
      channel.close();
    }
  }

  /// Says why the connection ends, and closes it.
  void endWith(String why) {
    channel.closeAfterFlush(
        new ServerLine("", "ERROR", "Closing link: " + why).encode(capabilities), LAST_LINE_MAX);
  }

  static byte[] nothing() {
    return NOTHING;
  }
}
