package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.console.Arguments.BadLineException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// The most recent search, with results numbered for `/show`. A server may respond early with
/// partial results. The search then continues automatically until it has enough results or has
/// covered all messages.
final class Search {
  /// Number of results shown by `/search` and by each following `/more`.
  private static final int RESULTS = 20;

  /// The number of messages that `/show` prints before a search result. On a terminal, about as
  /// many are printed after the result.
  private static final int BEFORE = 20;

  /// The total number of messages that `/show` prints around a search result if there is no
  /// terminal.
  private static final int AROUND = 100;

  record Location(String conversation, long seq) {}

  /// One search or list. A late response extends its own results, not those of a later search.
  private static final class Results {
    final Optional<String> conversation;
    final String query;
    final List<Location> locations = new ArrayList<>();
    Optional<String> next = Optional.empty();

    /// Whether message numbers were listed after the results.
    boolean isSuperseded;

    Results(Optional<String> conversation, String query) {
      this.conversation = conversation;
      this.query = query;
    }
  }

  private final UserInterface ui;
  private final Requests requests;
  private final MessagePrinter printer;
  private final ReplyGuard replyGuard;
  private Results latest = new Results(Optional.empty(), "");

  Search(UserInterface ui, Requests requests, MessagePrinter printer, ReplyGuard replyGuard) {
    this.ui = ui;
    this.requests = requests;
    this.printer = printer;
    this.replyGuard = replyGuard;
  }

  /// Starts a search in one conversation, or in all.
  void find(Optional<String> conversation, String query) {
    latest = new Results(conversation, query);
    more();
  }

  /// Returns the result that a user may mean by `number`.
  Optional<Location> shownResult(int number) {
    return latest.isSuperseded || number < 1 || number > latest.locations.size()
        ? Optional.empty()
        : Optional.of(latest.locations.get(number - 1));
  }

  /// Records that the open conversation's message numbers were listed.
  void onNumbersListed() {
    latest.isSuperseded = true;
  }

  boolean hasMore() {
    return latest.next.isPresent();
  }

  /// Ends the search, so that `/more` goes back to printing the conversation's earlier messages.
  void leave() {
    latest.next = Optional.empty();
  }

  void more() {
    more(latest, RESULTS);
  }

  private void more(Results results, int wanted) {
    Optional<String> from = results.next;
    requests.ask(
        header ->
            new ClientRequest.Search(header, results.query, results.conversation, from, wanted),
        OkPayload.SearchResults.class,
        page -> {
          ui.response("SEARCH", page);
          rows(results, page.messages());
          results.next = page.next();
          int missing = wanted - page.messages().size();
          if (page.unfinished() && missing > 0) {
            if (from.isEmpty()) {
              ui.info("Searching older messages …");
            }
            more(results, missing);
          } else if (results.locations.isEmpty()) {
            ui.info("No message has all of these words: " + results.query);
          } else {
            ui.info(
                (page.more() ? "/more shows older ones" : "No more results")
                    + "; /show 1 prints the first in context.");
          }
        });
  }

  /// Lists all pages of pinned or saved messages as results.
  ///
  /// @param request builds the request for the page at a cursor
  /// @param none the text to print if there are no messages
  void list(Function<Optional<String>, ClientRequest> request, String none) {
    latest = new Results(Optional.empty(), "");
    list(latest, request, Optional.empty(), none);
  }

  private void list(
      Results results,
      Function<Optional<String>, ClientRequest> request,
      Optional<String> from,
      String none) {
    requests.ask(
        request.apply(from),
        OkPayload.SearchResults.class,
        page -> {
          rows(results, page.messages());
          if (page.next().isPresent()) {
            list(results, request, page.next(), none);
          } else {
            ui.info(results.locations.isEmpty() ? none : "/show 1 prints the first in context.");
          }
        });
  }

  /// Lists the mentions of the user as results.
  void mentions(boolean onlyUnread) {
    Results results = new Results(Optional.empty(), "");
    latest = results;
    requests.ask(
        new ClientRequest.Mentions(PLAIN, onlyUnread, Optional.empty(), Requests.ROWS),
        OkPayload.Mentions.class,
        page -> {
          ui.response("MENTIONS", page);
          rows(
              results,
              page.messages().stream()
                  .map(one -> new OkPayload.FoundMessage(one.conversation(), one.message()))
                  .toList());
          String none =
              onlyUnread ? "No unread mentions. /mentions all lists earlier ones." : "No mentions.";
          String more = page.more() ? "Only the newest are listed. " : "";
          ui.info(page.messages().isEmpty() ? none : more + "/show 1 prints the first in context.");
        });
  }

  /// Prints further results, and numbers them.
  private void rows(Results results, List<OkPayload.FoundMessage> found) {
    int before = results.locations.size();
    results.isSuperseded = false;
    for (OkPayload.FoundMessage one : found) {
      results.locations.add(new Location(one.conversation(), one.message().seq()));
      replyGuard.onShown(one.conversation());
    }
    found.stream()
        .map(OkPayload.FoundMessage::conversation)
        .filter(name -> !name.equals(printer.conversations().current()))
        .forEach(replyGuard::onNumbersShown);
    printer.printTable(
        found.stream().map(OkPayload.FoundMessage::message).toList(),
        at -> List.of(Integer.toString(before + at + 1), found.get(at).conversation()));
  }

  /// Prints the messages around a result.
  void show(int number) {
    if (number < 1 || number > latest.locations.size()) {
      throw new BadLineException(
          "The last search has no result number " + number + ". /search WORDS starts a new one.");
    }
    Location location = latest.locations.get(number - 1);
    Optional<Long> after = Optional.of(Math.max(0, location.seq() - BEFORE));
    int limit = ui.isTerminal() ? 2 * BEFORE : AROUND;
    requests.ask(
        new ClientRequest.History(PLAIN, location.conversation(), Optional.empty(), after, limit),
        OkPayload.History.class,
        page -> {
          ui.response("HISTORY", page);
          printer.print(location.conversation(), page.messages());
        });
  }
}
