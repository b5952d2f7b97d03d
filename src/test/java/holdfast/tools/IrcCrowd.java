package holdfast.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.client.ChatClient;
import holdfast.config.ServerConfig;
import holdfast.demo.DrillException;
import holdfast.demo.SteadyLoad;
import holdfast.replication.log.Member;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Runs many IRC clients in one room, as a separate process. Prints a line once all have joined.
/// After that, each number on standard input sets the lines to send per second, and 0 stops sending
/// and prints a report.
///
/// Arguments: the number of clients, the config file, and settings that override it.
public final class IrcCrowd {
  static final String ROOM = "#hall";
  private static final String PASSWORD = "correct horse";

  /// The number of clients per account. Each signs in as a different device.
  private static final int DEVICES = 4;

  /// The number of concurrent registrations.
  private static final int REGISTRATIONS = 16;

  private static final long PAUSE_MS = 300;
  private static final int TIMES_MAX = 4_000_000;
  private static final String TIME = " :written at ";

  private final List<Member> members;
  private final ServerConfig config;
  private final Socket[] sockets;
  private final CountDownLatch entered;
  private final AtomicInteger attempts = new AtomicInteger();
  private final AtomicInteger received = new AtomicInteger();

  /// Delivery latencies in nanoseconds, one for each client and line.
  private final long[] times = new long[TIMES_MAX];

  private IrcCrowd(int clients, ServerConfig config) {
    this.config = config;
    this.members = config.servers();
    this.sockets = new Socket[clients];
    this.entered = new CountDownLatch(clients);
  }

  public static void main(String[] arguments) throws Exception {
    ServerConfig config =
        ServerConfig.load(
            Path.of(arguments[1]), Map.of(), Arrays.asList(arguments).subList(2, arguments.length));
    IrcCrowd crowd = new IrcCrowd(Integer.parseInt(arguments[0]), config);
    crowd.register();
    long startNanos = System.nanoTime();
    System.out.println("registered");
    for (int i = 0; i < crowd.sockets.length; i++) {
      int number = i;
      Thread.ofVirtual().start(() -> crowd.runClient(number));
    }
    crowd.entered.await();
    System.out.printf(
        Locale.ROOT,
        "%d clients signed in within %.0f s, with %d connections%n",
        crowd.sockets.length,
        (System.nanoTime() - startNanos) / 1e9,
        crowd.attempts.get());
    try (BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
      for (String line = commands.readLine(); line != null; line = commands.readLine()) {
        crowd.sendLines(Integer.parseInt(line), commands);
      }
    }
    System.exit(0);
  }

  private void register() throws InterruptedException {
    int accounts = (sockets.length + DEVICES - 1) / DEVICES;
    CountDownLatch done = new CountDownLatch(accounts);
    Semaphore atOnce = new Semaphore(REGISTRATIONS);
    for (int i = 0; i < accounts; i++) {
      String name = "person" + i;
      int first = i;
      atOnce.acquire();
      Thread.ofVirtual()
          .start(() -> {
            try {
              SteadyLoad.signUp(
                      name,
                      PASSWORD,
                      members.get(first % members.size()),
                      new ChatClient.Listener() {})
                  .close();
              done.countDown();
            } catch (InterruptedException | DrillException e) {
              throw new IllegalStateException(name + " cannot register", e);
            } finally {
              atOnce.release();
            }
          });
    }
    done.await();
  }

  private void runClient(int number) {
    Member member = members.get(number % members.size());
    while (true) {
      attempts.incrementAndGet();
      try (Socket socket = new Socket(member.host(), config.ircPort(member).orElseThrow())) {
        sockets[number] = socket;
        String who = "person" + number / DEVICES;
        send(
            socket,
            "PASS :%s@device%d:%s".formatted(who, number % DEVICES, PASSWORD),
            "NICK " + who,
            "USER " + who + " 0 * :" + who);
        read(socket);
      } catch (IOException e) {
        // The server has closed the connection. Reconnect.
      }
      pause(PAUSE_MS);
    }
  }

  private void read(Socket socket) throws IOException {
    BufferedReader in =
        new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8), 512);
    boolean isIn = false;
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      int time = line.indexOf(TIME);
      if (time >= 0) {
        long written = Long.parseLong(line.substring(time + TIME.length()));
        int index = received.getAndIncrement();
        if (index < TIMES_MAX) {
          times[index] = System.nanoTime() - written;
        }
      } else if (line.startsWith("PING ")) {
        send(socket, "PONG " + line.substring("PING ".length()));
      } else if (line.contains(" 376 ")) {
        send(socket, "JOIN " + ROOM, "PING in");
      } else if (line.endsWith("PONG holdfast :in") && !isIn) {
        isIn = true;
        entered.countDown();
      }
    }
  }

  private static void send(Socket socket, String... lines) throws IOException {
    synchronized (socket) {
      socket.getOutputStream().write((String.join("\r\n", lines) + "\r\n").getBytes(UTF_8));
    }
  }

  private static void pause(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Sends lines until the next command arrives, and then prints their latencies.
  private void sendLines(int perSecond, BufferedReader commands) throws IOException {
    if (perSecond == 0) {
      return;
    }
    received.set(0);
    int sent = 0;
    while (!commands.ready()) {
      try {
        send(sockets[sent % sockets.length], "PRIVMSG " + ROOM + TIME + System.nanoTime());
        sent++;
      } catch (IOException e) {
        // This client is reconnecting.
      }
      pause(TimeUnit.SECONDS.toMillis(1) / perSecond);
    }
    int before = -1;
    while (received.get() != before) {
      before = received.get();
      pause(PAUSE_MS);
    }
    long[] sorted = Arrays.copyOf(times, Math.min(before, TIMES_MAX));
    Arrays.sort(sorted);
    System.out.printf(
        Locale.ROOT,
        "%,d lines reached %,d clients each: median %d ms, p99 %d ms, slowest %d ms%n",
        sent,
        sent == 0 ? 0 : Math.round((double) before / sent),
        millis(sorted, 0.5),
        millis(sorted, 0.99),
        millis(sorted, 1));
  }

  /// Returns the given quantile of the sorted latencies, in ms.
  static long millis(long[] sorted, double quantile) {
    int index = (int) Math.ceil(quantile * sorted.length) - 1;
    return sorted.length == 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(sorted[Math.max(0, index)]);
  }
}
