package holdfast.console;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// The last search, whose results have numbers for `/show`. A server answers early with what it has
/// found; then the search goes on by itself until there are enough results or all was searched.
final class Search {
  /// Results of `/search`, and of each `/more` after it.
  static final int RESULTS = 20;

  /// Messages shown before a result, and altogether.
  private static final int BEFORE = 20;

  private static final int AROUND = 100;

  private record Place(String conversation, long seq) {}

  private final Chat chat;
  private final Optional<String> conversation;
  private final String query;
  private final List<Place> found = new ArrayList<>();
  private volatile Optional<String> next = Optional.empty();

  Search(Chat chat, Optional<String> conversation, String query) {
    this.chat = chat;
    this.conversation = conversation;
    this.query = query;
  }

  boolean hasMore() {
    return next.isPresent();
  }

  /// From now on `/more` means earlier messages.
  void leave() {
    next = Optional.empty();
  }

  void more(int wanted) {
    Optional<String> from = next;
    chat.ask(
        header -> new ClientRequest.Search(header, query, conversation, from, wanted),
        OkPayload.SearchResults.class,
        page -> {
          chat.out.answer("SEARCH", page);
          rows(page.messages());
          next = page.next();
          int missing = wanted - page.messages().size();
          if (page.unfinished() && missing > 0) {
            if (from.isEmpty()) {
              chat.out.info("Searching older messages …");
            }
            more(missing);
          } else if (found.isEmpty()) {
            chat.out.info("No message has all of these words: " + query);
          } else {
            chat.out.info(
                (page.more() ? "/more shows older ones" : "That is all")
                    + "; /show 1 opens the first.");
          }
        });
  }

  /// Lists all pages of pinned or saved messages as results.
  ///
  /// @param request the request for the page that begins at a place
  /// @param none what to say if there is no message
  void list(Function<Optional<String>, ClientRequest> request, Optional<String> from, String none) {
    chat.ask(
        chat.client.ask(request.apply(from), OkPayload.SearchResults.class),
        page -> {
          rows(page.messages());
          if (page.next().isPresent()) {
            list(request, page.next(), none);
          } else {
            chat.out.info(found.isEmpty() ? none : "/show 1 opens the first.");
          }
        });
  }

  /// Prints further results, and numbers them.
  synchronized void rows(List<OkPayload.FoundMessage> results) {
    int before = found.size();
    for (OkPayload.FoundMessage one : results) {
      found.add(new Place(one.conversation(), one.message().seq()));
    }
    Commands.table(
        chat,
        results.stream().map(OkPayload.FoundMessage::message).toList(),
        at -> List.of(Integer.toString(before + at + 1), found.get(before + at).conversation()));
  }

  /// Prints the messages around a result.
  synchronized void show(int number) {
    if (number < 1 || number > found.size()) {
      throw new Arguments.BadLineException(
          "The last search has no result number " + number + ". /search WORDS starts a new one.");
    }
    Place place = found.get(number - 1);
    chat.ask(
        header ->
            new ClientRequest.History(
                header,
                place.conversation(),
                Optional.empty(),
                Optional.of(Math.max(0, place.seq() - BEFORE)),
                chat.isTerminal() ? 2 * BEFORE : AROUND),
        OkPayload.History.class,
        page -> {
          chat.out.answer("HISTORY", page);
          chat.print(place.conversation(), page.messages());
        });
  }
}
