package holdfast.console;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// The most recent search, with results numbered for `/show`. A server may respond early with
/// partial results. The search then continues automatically until it has enough results or has
/// covered all messages.
final class Search {
  /// Number of results shown by `/search` and by each following `/more`.
  static final int RESULTS = 20;

  /// The number of messages that `/show` prints before a search result. On a terminal, about as
  /// many are printed after the result.
  private static final int BEFORE = 20;

  /// The total number of messages that `/show` prints around a search result if there is no
  /// terminal.
  private static final int AROUND = 100;

  private record Location(String conversation, long seq) {}

  private final Chat chat;
  private final Optional<String> conversation;
  private final String query;
  private final List<Location> locations = new ArrayList<>();
  private volatile Optional<String> next = Optional.empty();

  Search(Chat chat, Optional<String> conversation, String query) {
    this.chat = chat;
    this.conversation = conversation;
    this.query = query;
  }

  boolean hasMore() {
    return next.isPresent();
  }

  /// Ends the search, so that `/more` goes back to printing the conversation's earlier messages.
  void leave() {
    next = Optional.empty();
  }

  void more(int wanted) {
    Optional<String> from = next;
    chat.ask(
        header -> new ClientRequest.Search(header, query, conversation, from, wanted),
        OkPayload.SearchResults.class,
        page -> {
          chat.out.response("SEARCH", page);
          rows(page.messages());
          next = page.next();
          int missing = wanted - page.messages().size();
          if (page.unfinished() && missing > 0) {
            if (from.isEmpty()) {
              chat.out.info("Searching older messages …");
            }
            more(missing);
          } else if (locations.isEmpty()) {
            chat.out.info("No message has all of these words: " + query);
          } else {
            chat.out.info(
                (page.more() ? "/more shows older ones" : "No more results")
                    + "; /show 1 prints the first in context.");
          }
        });
  }

  /// Lists all pages of pinned or saved messages as results.
  ///
  /// @param request builds the request for the page at a cursor
  /// @param none the text to print if there are no messages
  void list(Function<Optional<String>, ClientRequest> request, Optional<String> from, String none) {
    chat.ask(
        chat.client.ask(request.apply(from), OkPayload.SearchResults.class),
        page -> {
          rows(page.messages());
          if (page.next().isPresent()) {
            list(request, page.next(), none);
          } else {
            chat.out.info(locations.isEmpty() ? none : "/show 1 prints the first in context.");
          }
        });
  }

  /// Prints further results, and numbers them.
  synchronized void rows(List<OkPayload.FoundMessage> results) {
    int before = locations.size();
    for (OkPayload.FoundMessage one : results) {
      locations.add(new Location(one.conversation(), one.message().seq()));
      chat.onShown(one.conversation());
    }
    Commands.table(
        chat,
        results.stream().map(OkPayload.FoundMessage::message).toList(),
        at ->
            List.of(Integer.toString(before + at + 1), locations.get(before + at).conversation()));
  }

  /// Prints the messages around a result.
  synchronized void show(int number) {
    if (number < 1 || number > locations.size()) {
      throw new Arguments.BadLineException(
          "The last search has no result number " + number + ". /search WORDS starts a new one.");
    }
    Location location = locations.get(number - 1);
    chat.ask(
        header ->
            new ClientRequest.History(
                header,
                location.conversation(),
                Optional.empty(),
                Optional.of(Math.max(0, location.seq() - BEFORE)),
                chat.isTerminal() ? 2 * BEFORE : AROUND),
        OkPayload.History.class,
        page -> {
          chat.out.response("HISTORY", page);
          chat.print(location.conversation(), page.messages());
        });
  }
}
