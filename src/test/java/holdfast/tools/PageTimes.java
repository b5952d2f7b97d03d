package holdfast.tools;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatClient;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/// Measures the latency of history pages and searches for an account with many conversations, one
/// request at a time. test-scripts/big-database.sh runs it.
final class PageTimes {
  private static final Duration MEASURED = Duration.ofSeconds(15);
  private static final int PAGE = 50;
  private static final String READER = "page-reader";
  private static final String PASSWORD = "one page after another";

  private PageTimes() {}

  /// Arguments: a server's address, the number of conversations, and the number of messages to
  /// write first.
  public static void main(String[] arguments) throws Exception {
    HostPort server = HostPort.parse(arguments[0]).orElseThrow();
    int conversations = Integer.parseInt(arguments[1]);
    int messages = Integer.parseInt(arguments[2]);
    ClientSettings settings = ClientSettings.of(List.of(server), "page-times");
    try (ChatClient client = ChatClient.open(settings)) {
      ChatClient.await(client.register(READER, PASSWORD));
      ChatClient.await(client.login(READER, PASSWORD));
      List<CompletableFuture<?>> rooms = new ArrayList<>();
      for (int i = 0; i < conversations; i++) {
        rooms.add(
            client.ask(
                new ClientRequest.CreateRoom(RequestHeader.PLAIN, room(i), "", true),
                OkPayload.Written.class));
      }
      CompletableFuture.allOf(rooms.toArray(CompletableFuture[]::new)).join();
      CompletableFuture<?> last = rooms.getLast();
      for (int i = 0; i < messages; i++) {
        last = client.send(room(i % conversations), "the night train was late again: " + i);
      }
      last.join();
      long middle = Math.max(1, messages / conversations / 2);
      measure("newest page", i -> client.history(room(i % conversations), PAGE));
      measure(
          "earlier page",
          i ->
              client.ask(
                  new ClientRequest.History(
                      RequestHeader.PLAIN,
                      room(i % conversations),
                      Optional.of(middle),
                      Optional.empty(),
                      PAGE),
                  OkPayload.History.class));
      measure(
          "conversations",
          _ ->
              client.ask(
                  new ClientRequest.Conversations(RequestHeader.PLAIN, Optional.empty(), PAGE),
                  OkPayload.Conversations.class));
      measure("common word", _ -> search(client, "train"));
      measure("rare word", _ -> search(client, "xylophone"));
    }
  }

  private static String room(int number) {
    return "#pages-" + number;
  }

  private static CompletableFuture<?> search(ChatClient client, String word) {
    return client.ask(
        new ClientRequest.Search(
            RequestHeader.PLAIN, word, Optional.empty(), Optional.empty(), PAGE),
        OkPayload.SearchResults.class);
  }

  private static void measure(String what, IntFunction<CompletableFuture<?>> request) {
    List<Long> times = new ArrayList<>();
    long startNanos = System.nanoTime();
    for (int i = 0; System.nanoTime() - startNanos < MEASURED.toNanos(); i++) {
      long before = System.nanoTime();
      request.apply(i).join();
      times.add(System.nanoTime() - before);
    }
    Collections.sort(times);
    System.out.printf(
        Locale.ROOT,
        "    %-14s p50 %.2f ms, p99 %.2f ms, max %.2f ms%n",
        what,
        times.get(times.size() / 2) / 1e6,
        times.get(times.size() * 99 / 100) / 1e6,
        times.getLast() / 1e6);
  }
}
