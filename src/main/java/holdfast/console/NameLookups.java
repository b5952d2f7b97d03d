package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RoomTitles;
import holdfast.console.Arguments.BadLineException;
import holdfast.console.Arguments.Words;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Asks a server which account or room an input line refers to. The console cannot decide this from
/// the names it has seen, because real names and room titles can change, can contain spaces and are
/// not unique.
record NameLookups(
    UserInterface ui,
    Requests requests,
    LookupQueue lookups,
    KnownNames names,
    Conversations conversations,
    Navigator navigator) {
  private static final Pattern WORD = Pattern.compile("[\\p{L}\\p{M}\\p{N}]+");

  /// Maximum length of the `name` field of USERS in characters (PROTOCOL, Limits).
  private static final int REAL_NAME_MAX = 48;

  /// Runs the action for a line of the form `NAME TEXT`, unless the recipient is ambiguous. The
  /// recipient is ambiguous if NAME and the first words of TEXT together form the real name of
  /// another account or the title of another room. Without this check, `Anna Schmidt hello` would
  /// send "Schmidt hello" to the account `anna`.
  ///
  /// @param expires whether the check times out during an outage. If not, the outbox must hold the
  ///   line's message
  /// @param onRejected runs instead of the action if a server's check does not pass
  void unlessAmbiguous(String line, boolean expires, Runnable action, Runnable onRejected) {
    Words words = Words.of(line);
    String name = NameSyntax.fold(words.first());
    // Skip the check if a script gives an exact `@account` or `#room`. Otherwise any user could
    // block the script's messages by choosing a real name or room title that matches the start of
    // those messages.
    if (ui.isScript() && name.matches("[@#].*") && name.equals(words.first())) {
      action.run();
    } else if (name.startsWith("#")) {
      rejectTitle(name, line);
      action.run();
    } else {
      checkRealNames(name.replaceFirst("^@", ""), line, expires, action, onRejected);
    }
  }

  private void rejectTitle(String room, String line) {
    List<String> typed = words(line);
    int nameWords = words(room).size();
    conversations
        .ownRoomTitles()
        .forEach((other, title) -> {
          List<String> wanted = words(title);
          if (!other.equals(room)
              && wanted.size() > nameWords
              && wanted.size() <= typed.size()
              && typed.subList(0, wanted.size()).equals(wanted)) {
            throw new BadLineException(
                "Nothing was sent: the first words are the title of the room %s. Use that room's name, or open %s with /room if you meant that room."
                    .formatted(other, room));
          }
        });
  }

  private void checkRealNames(
      String account, String line, boolean expires, Runnable action, Runnable onRejected) {
    List<String> next = words(Words.of(Words.of(line).rest()).first());
    List<String> typed = new ArrayList<>(words(account));
    next.stream().limit(1).forEach(typed::add);
    String longest = typed.stream().max(Comparator.comparingInt(String::length)).orElseThrow();
    boolean mayBeRealName =
        !next.isEmpty() && longest.codePointCount(0, longest.length()) <= REAL_NAME_MAX;
    lookups.add(
        mayBeRealName
            ? otherAccount(account, longest, typed, Optional.empty(), expires)
            : CompletableFuture.completedFuture(Optional.<String>empty()),
        line,
        !expires,
        other -> {
          if (other.isPresent()) {
            onRejected.run();
            closeIfScript();
            throw new BadLineException(
                "Nothing was done: the first words match the real name of @%s. Use that username, or open @%s with /query if you meant that user. You wrote: %s"
                    .formatted(other.get(), account, line));
          }
          action.run();
        },
        why -> {
          onRejected.run();
          closeIfScript();
          requests.error(
              "Not done: %s. %s".formatted(ConsoleTexts.quoted(line), ConsoleTexts.failure(why)));
        });
  }

  /// Closes the open conversation if the input comes from a script. The script's next lines may be
  /// meant for the recipient that was just rejected, and must not go to the conversation that was
  /// open before.
  private void closeIfScript() {
    if (ui.isScript()) {
      navigator.open("");
    }
  }

  /// Finds an account, other than `account`, whose real name contains all the words in `typed`.
  ///
  /// @param sought the word that the server searches for in real names
  private CompletableFuture<Optional<String>> otherAccount(
      String account, String sought, List<String> typed, Optional<String> after, boolean expires) {
    var request = new ClientRequest.Users(PLAIN, "*", after, Requests.ROWS, Optional.of(sought));
    return requests
        .send(request, OkPayload.Users.class, expires)
        .thenCompose(page -> {
          Optional<String> found =
              page.users().stream()
                  .filter(user -> hasAll(user.name().orElse(""), typed))
                  .map(OkPayload.User::username)
                  .filter(username -> !username.equals(account))
                  .findFirst();
          if (found.isPresent() || !page.more()) {
            return CompletableFuture.completedFuture(found);
          }
          Optional<String> last = Optional.of(page.users().getLast().username());
          return otherAccount(account, sought, typed, last, expires);
        });
  }

  private static boolean hasAll(String realName, List<String> typed) {
    List<String> unmatched = new ArrayList<>(typed);
    words(realName).forEach(unmatched::remove);
    return unmatched.isEmpty();
  }

  private static List<String> words(String text) {
    return WORD.matcher(NameSyntax.foldForSearch(text)).results().map(MatchResult::group).toList();
  }

  /// Opens the room with this name or title, and passes it to `action`. No conversation is open
  /// while a title is being resolved.
  void openRoom(String text, Consumer<String> action) {
    Optional<String> explicit = NameSyntax.room(text);
    if (explicit.isPresent()) {
      navigator.open(explicit.get());
      action.accept(explicit.get());
      return;
    }
    long choice = navigator.open("");
    Optional<String> name = NameSyntax.room("#" + text);
    lookups.add(
        rooms("*"),
        text,
        false,
        titles -> {
          List<String> matches = RoomTitles.resolve(text, titles);
          if (matches.isEmpty() && name.isEmpty()) {
            throw new BadLineException(
                "No room has the name or title %s. %s"
                    .formatted(text, names.suggestions(RoomTitles.containing(text, titles))));
          }
          String room = matches.isEmpty() ? name.get() : names.only(matches);
          names.learnTitle(room, titles.getOrDefault(room, ""));
          navigator.resolve(choice, room);
          action.accept(room);
        },
        why -> requests.error(ConsoleTexts.failure(why)));
  }

  /// Loads the visible rooms whose names match `pattern`. Returns a map from room name to title.
  CompletableFuture<Map<String, String>> rooms(String pattern) {
    Map<String, String> titles = new HashMap<>();
    Consumer<OkPayload.Rooms> add =
        page ->
            names
                .learn(page)
                .rooms()
                .forEach(room -> titles.put(room.room(), room.options().title().orElse("")));
    return Listing.rooms(pattern).forEach(requests::send, add).thenApply(_ -> titles);
  }
}
