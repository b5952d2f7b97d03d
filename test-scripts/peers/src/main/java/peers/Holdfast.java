package peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/// Holdfast with its default settings, started from a built checkout.
///
/// As a store, each message is one SEND to an offline account, and each server has one client with
/// its own account. As a chat system, each sender uses another server than its recipient.
final class Holdfast extends Cluster implements ChatSystem {
  private static final int CLIENT_PORT = 30240;
  private static final int PEER_PORT = 30250;
  private static final int BUFFER_BYTES = 64 << 10;
  private static final String OK = "{\"type\":\"OK\",\"id\":";
  private static final String ERROR = "{\"type\":\"ERROR\",\"id\":";
  private static final String MESSAGE = "{\"type\":\"MESSAGE\",";
  private static final Executor AFTER_BACKOFF =
      CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS);

  private final Path checkout;

  private List<Pair> pairs = List.of();

  Holdfast(Path checkout) {
    this.checkout = checkout;
  }

  @Override
  List<String> command(int server, Path directory) throws IOException {
    Path file = directory.resolve("servers.properties");
    if (server == 0) {
      List<String> lines = new ArrayList<>();
      for (int i = 0; i < SERVERS; i++) {
        lines.add("server.%d=%s:%d:%d".formatted(i + 1, HOST, CLIENT_PORT + i, PEER_PORT + i));
      }
      Files.write(file, lines);
    }
    String script = checkout.resolve("setup_distributed.sh").toAbsolutePath().toString();
    return List.of(script, Integer.toString(server + 1), "--config", file.toString());
  }

  private static Void requireReady() throws IOException {
    for (int server = 0; server < SERVERS; server++) {
      try (Client client = new Client(server)) {
        String status = client.ask("STATUS", "{}");
        require(status.contains("\"failures_tolerated\":1"), status);
      }
    }
    return null;
  }

  @Override
  List<Writer> connect() throws IOException {
    requireReady();
    List<Writer> writers = new ArrayList<>();
    for (int server = 0; server < SERVERS; server++) {
      Client client = new Client(server);
      if (server == 0) {
        client.ask("REGISTER", credentials("archive"));
      }
      client.signUp("writer" + server);
      boolean isPrimary = client.ask("HELLO", "{}").contains("\"primary\":\"" + (server + 1) + '"');
      client.reader.start();
      writers.add(isPrimary ? 0 : writers.size(), client);
    }
    return writers;
  }

  @Override
  public List<Writer> startPairs(Path directory, int count) throws Exception {
    startServers(directory);
    retry(Holdfast::requireReady);
    // Concurrently, because each server hashes one password at a time.
    pairs =
        IntStream.range(0, count)
            .boxed()
            .gather(Gatherers.mapConcurrent(SERVERS, Holdfast::signUpPair))
            .toList();
    return List.copyOf(pairs);
  }

  private static Pair signUpPair(int number) {
    try {
      Client sender = new Client(number % SERVERS);
      Client recipient = new Client((number + 1) % SERVERS);
      Inbox inbox = new Inbox();
      recipient.signUp("recipient" + number);
      recipient.onMessage = line -> inbox.onMessage(field(line, "\"text\":\"", '"'));
      String token = field(sender.signUp("sender" + number), "\"token\":\"", '"');
      sender.reader.start();
      recipient.reader.start();
      return new Pair(sender, token, recipient, "@recipient" + number, inbox);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Adds up each conversation's last `seq` on each server. They count from 1, without gaps.
  @Override
  public List<Long> storedMessages() throws IOException {
    String newest = "{\"conversation\":\"%s\",\"limit\":1}";
    List<Long> counts = new ArrayList<>();
    for (int server = 0; server < SERVERS; server++) {
      long count = 0;
      for (Pair pair : pairs) {
        try (Client client = new Client(server)) {
          client.ask("LOGIN", "{\"token\":\"" + pair.senderToken + "\"}");
          String history = client.ask("HISTORY", newest.formatted(pair.to));
          count += Long.parseLong(field(history, "\"seq\":", ','));
        }
      }
      counts.add(count);
    }
    return counts;
  }

  @Override
  public Processes processes() {
    return processes;
  }

  /// Returns the part of `line` between `prefix` and the next `end`.
  private static String field(String line, String prefix, char end) {
    int start = line.indexOf(prefix);
    if (start < 0) {
      throw new IllegalStateException("no " + prefix + " in " + line);
    }
    start += prefix.length();
    return line.substring(start, line.indexOf(end, start));
  }

  private record Pair(Client sender, String senderToken, Client recipient, String to, Inbox inbox)
      implements Writer {
    @Override
    public CompletableFuture<?> write(long id, String value) throws IOException {
      CompletableFuture<Void> delivery = inbox.expect(value);
      sender
          .send(id, to, value)
          .exceptionally(failure -> {
            inbox.fail(failure);
            return null;
          });
      return delivery;
    }

    @Override
    public void close() throws IOException {
      sender.close();
      recipient.close();
    }
  }

  private static String credentials(String username) {
    return "{\"username\":\"" + username + "\",\"password\":\"peers-password\"}";
  }

  /// A pipelining connection. Like the client of Redis, it matches responses without parsing them.
  private static final class Client implements Writer {
    private record Send(byte[] frame, CompletableFuture<Void> result) {}

    private final Socket socket;
    private final BufferedReader in;
    private final OutputStream out;
    private final Thread reader = Thread.ofPlatform().daemon().unstarted(this::read);
    private final Map<Long, Send> inFlight = new ConcurrentHashMap<>();

    /// The ids of the writes that got a retryable error. Guarded by this object's lock.
    private final SortedSet<Long> rejected = new TreeSet<>();

    /// Receives the line of each MESSAGE event. Set before the reader starts.
    private Consumer<String> onMessage = _ -> {};

    Client(int server) throws IOException {
      socket = new Socket(HOST, CLIENT_PORT + server);
      socket.setTcpNoDelay(true);
      in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8), BUFFER_BYTES);
      out = new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES);
    }

    /// Sends a request before the reader has started, and returns the successful response.
    String ask(String type, String payload) throws IOException {
      out.write(
          "{\"type\":\"%s\",\"id\":1,\"payload\":%s}\n".formatted(type, payload).getBytes(UTF_8));
      out.flush();
      while (true) {
        String line = in.readLine();
        require(line != null && !line.startsWith(ERROR), type + " failed: " + line);
        if (line.startsWith(OK)) {
          return line;
        }
      }
    }

    /// Creates an account, signs in, and returns the response to LOGIN.
    String signUp(String username) throws IOException {
      ask("REGISTER", credentials(username));
      return ask("LOGIN", credentials(username));
    }

    @Override
    public CompletableFuture<?> write(long id, String value) throws IOException {
      return send(id, "@archive", value);
    }

    CompletableFuture<Void> send(long id, String to, String text) throws IOException {
      String payload = "{\"to\":\"" + to + "\",\"text\":\"" + text.replace("\"", "\\\"") + "\"}";
      String head = "{\"type\":\"SEND\",\"id\":" + id + ",\"request_id\":\"m" + id + '"';
      byte[] frame = (head + ",\"payload\":" + payload + "}\n").getBytes(UTF_8);
      Send send = new Send(frame, new CompletableFuture<>());
      inFlight.put(id, send);
      out.write(frame);
      // The reader flushes its callbacks' writes together, once it has processed all input.
      if (Thread.currentThread() != reader) {
        out.flush();
      }
      return send.result;
    }

    private void read() {
      try {
        for (String line = in.readLine(); line != null; line = in.readLine()) {
          if (line.startsWith(OK)) {
            inFlight.remove(idAfter(OK, line)).result.complete(null);
          } else if (line.startsWith(ERROR)) {
            require(line.contains("\"retry\":true"), line);
            retryLater(idAfter(ERROR, line));
          } else if (line.startsWith(MESSAGE)) {
            onMessage.accept(line);
          }
          if (!in.ready()) {
            out.flush();
          }
        }
        throw new IOException("the server closed the connection");
      } catch (IOException | RuntimeException e) {
        fail(e);
      }
    }

    private static long idAfter(String prefix, String line) {
      return Long.parseLong(line, prefix.length(), line.indexOf(',', prefix.length()), 10);
    }

    private synchronized void retryLater(long id) {
      if (rejected.isEmpty()) {
        AFTER_BACKOFF.execute(this::retry);
      }
      rejected.add(id);
    }

    /// Resends the rejected writes in order, because the server accepts no later write until then.
    private synchronized void retry() {
      try {
        while (!rejected.isEmpty()) {
          out.write(inFlight.get(rejected.removeFirst()).frame);
        }
        out.flush();
      } catch (IOException e) {
        fail(e);
      }
    }

    private void fail(Exception failure) {
      inFlight.values().forEach(send -> send.result.completeExceptionally(failure));
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }
}
