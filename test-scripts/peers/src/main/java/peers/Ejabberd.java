package peers;

import static peers.Cluster.HOST;
import static peers.Cluster.require;
import static peers.Cluster.retry;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import javax.net.SocketFactory;
import org.jivesoftware.smack.ConnectionConfiguration.SecurityMode;
import org.jivesoftware.smack.filter.StanzaTypeFilter;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.StanzaBuilder;
import org.jivesoftware.smack.tcp.XMPPTCPConnection;
import org.jivesoftware.smack.tcp.XMPPTCPConnectionConfiguration;

/// One ejabberd with one PostgreSQL, both from Debian's packages. PostgreSQL has its default
/// settings, and syncs every commit. ejabberd has no rate limits, and no module but the archive,
/// which stores a message for its sender and for its recipient before it is delivered.
final class Ejabberd implements ChatSystem {
  private static final int XMPP_PORT = 30300;
  private static final int SQL_PORT = 30310;
  private static final String DOMAIN = "localhost";
  private static final String SCHEMA = "/usr/share/ejabberd/sql/pg.sql";

  /// PostgreSQL does not run as root, so root starts the servers as `nobody`.
  private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

  private final Processes processes = new Processes();

  /// The password of the database and of all accounts. It keeps out the machine's other users.
  private final String password = UUID.randomUUID().toString();

  private Path directory;
  private Path postgresPrograms;

  @Override
  public List<Cluster.Writer> startPairs(Path directory, int pairs) throws Exception {
    this.directory = directory;
    if (IS_ROOT) {
      var users = directory.getFileSystem().getUserPrincipalLookupService();
      Files.setOwner(directory, users.lookupPrincipalByName("nobody"));
    }
    startPostgres();
    sql("\\i " + SCHEMA);
    sql(
        """
        INSERT INTO users (username, password)
        SELECT role || pair, '%s'
        FROM unnest(ARRAY['sender', 'recipient']) role, generate_series(0, %d) pair
        """
            .formatted(password, pairs - 1));
    startEjabberd();
    retry(() -> signIn("sender0")).disconnect();
    List<Cluster.Writer> writers = new ArrayList<>();
    for (int pair = 0; pair < pairs; pair++) {
      writers.add(new Pair(signIn("sender" + pair), signIn("recipient" + pair), new Inbox()));
    }
    return writers;
  }

  private void startPostgres() throws Exception {
    postgresPrograms = find("/usr/lib/postgresql", "*/bin/initdb").getParent();
    Path passwordFile = Files.writeString(directory.resolve("password"), password);
    run(
        "initdb",
        postgres("initdb", "--username=ejabberd", "--auth=scram-sha-256",
            "--pwfile=" + passwordFile, "--encoding=UTF8", "--no-locale"));
    processes.start(
        postgres("postgres", "-h", HOST, "-c", "unix_socket_directories="),
        directory.resolve("postgres.log"));
    retry(() -> sql("SELECT 1"));
  }

  /// Starts Erlang directly. `ejabberdctl` needs a named node, which opens further ports, and
  /// leaves the daemon `epmd` running.
  private void startEjabberd() throws IOException {
    String settings =
        """
        hosts: [%s]
        loglevel: warning
        acme: {auto: false}
        listen:
          - {module: ejabberd_c2s, ip: %s, port: %d}
        auth_method: sql
        sql_type: pgsql
        sql_server: %s
        sql_port: %d
        sql_database: postgres
        sql_username: ejabberd
        sql_password: "%s"
        modules:
          mod_mam: {db_type: sql, default: always}
        """
            .formatted(DOMAIN, HOST, XMPP_PORT, HOST, SQL_PORT, password);
    Path file = Files.writeString(directory.resolve("ejabberd.yml"), settings);
    Path libraries = find("/usr/lib", "*/ejabberd-*/ebin").getParent().getParent();
    // Idle schedulers spin by default, which would take CPU time from PostgreSQL.
    ProcessBuilder erlang =
        command("erl", "+sbwt", "none", "+sbwtdcpu", "none", "+sbwtdio", "none", "-noinput",
            "-s", "ejabberd");
    erlang.environment().put("ERL_LIBS", libraries.toString());
    erlang.environment().put("EJABBERD_CONFIG_PATH", file.toString());
    erlang.environment().put("EJABBERD_LOG_PATH", directory.resolve("ejabberd.log").toString());
    processes.start(erlang, directory.resolve("erlang.log"));
  }

  @Override
  public List<Long> storedMessages() throws Exception {
    String count = "SELECT count(*) FROM archive WHERE username LIKE '%s%%'";
    return List.of(
        Long.valueOf(sql(count.formatted("sender"))),
        Long.valueOf(sql(count.formatted("recipient"))));
  }

  @Override
  public Processes processes() {
    return processes;
  }

  private String sql(String statement) throws Exception {
    ProcessBuilder psql =
        postgres("psql", "-XqAt", "-v", "ON_ERROR_STOP=1", "-h", HOST, "postgres", "ejabberd");
    psql.environment().put("PGPASSWORD", password);
    Path input = Files.writeString(directory.resolve("input.sql"), statement);
    return run("psql", psql.redirectInput(input.toFile()));
  }

  /// Runs a program to its end, and returns its output.
  private String run(String name, ProcessBuilder program) throws Exception {
    Path log = directory.resolve(name + ".log");
    int status = new Processes().start(program, log).waitFor();
    String output = Files.readString(log).strip();
    require(status == 0, name + " failed: " + output);
    return output;
  }

  private ProcessBuilder postgres(String program, String... arguments) {
    ProcessBuilder builder = command(postgresPrograms.resolve(program).toString(), arguments);
    builder.environment().put("PGDATA", directory.resolve("postgres").toString());
    builder.environment().put("PGPORT", Integer.toString(SQL_PORT));
    return builder;
  }

  private ProcessBuilder command(String program, String... arguments) {
    List<String> command = new ArrayList<>();
    if (IS_ROOT) {
      command.addAll(List.of("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"));
    }
    command.add(program);
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().keySet().retainAll(List.of("PATH"));
    builder.environment().put("HOME", directory.toString());
    return builder;
  }

  /// Returns the last path that matches `glob`, three levels below `root`.
  private static Path find(String root, String glob) throws IOException {
    var matcher = Path.of(root).getFileSystem().getPathMatcher("glob:" + root + "/" + glob);
    try (var paths = Files.find(Path.of(root), 3, (path, _) -> matcher.matches(path))) {
      return paths
          .max(Path::compareTo)
          .orElseThrow(() -> new IOException("no " + root + "/" + glob));
    }
  }

  private XMPPTCPConnection signIn(String username) throws Exception {
    XMPPTCPConnection connection =
        new XMPPTCPConnection(
            XMPPTCPConnectionConfiguration.builder()
                .setXmppDomain(DOMAIN)
                .setHostAddress(InetAddress.getByName(HOST))
                .setPort(XMPP_PORT)
                .setSocketFactory(new NoDelaySockets())
                .setSecurityMode(SecurityMode.disabled)
                .setUsernameAndPassword(username, password)
                .build());
    connection.connect().login();
    return connection;
  }

  /// Turns off Nagle's algorithm, as Holdfast's clients do. A sender gets no response, so each
  /// message would wait up to 40 ms for TCP's delayed acknowledgement of the previous one.
  private static final class NoDelaySockets extends SocketFactory {
    @Override
    public Socket createSocket() throws IOException {
      Socket socket = new Socket();
      socket.setTcpNoDelay(true);
      return socket;
    }

    // Smack calls none of the methods that also connect.

    @Override
    public Socket createSocket(String host, int port) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
      throw new UnsupportedOperationException();
    }
  }

  private record Pair(XMPPTCPConnection sender, XMPPTCPConnection recipient, Inbox inbox)
      implements Cluster.Writer {
    Pair {
      recipient.addStanzaListener(
          message -> inbox.onMessage(((Message) message).getBody()), StanzaTypeFilter.MESSAGE);
      // A sender receives a message only if its own has bounced.
      sender.addStanzaListener(
          bounce -> inbox.fail(new IllegalStateException(bounce.toXML().toString())),
          StanzaTypeFilter.MESSAGE);
    }

    @Override
    public CompletableFuture<?> write(long id, String value) throws Exception {
      CompletableFuture<Void> delivery = inbox.expect(value);
      sender.sendStanza(
          StanzaBuilder.buildMessage("m" + id)
              .to(recipient.getUser())
              .ofType(Message.Type.chat)
              .setBody(value)
              .build());
      return delivery;
    }

    @Override
    public void close() {
      sender.instantShutdown();
      recipient.instantShutdown();
    }
  }
}
