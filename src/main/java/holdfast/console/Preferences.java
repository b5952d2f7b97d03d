package holdfast.console;

import static holdfast.api.RequestHeader.LINEARIZABLE;
import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.console.Arguments.BadLineException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// The account's settings, which all its devices share. A change applies at once, because the next
/// line does not wait for the response, and is undone if it fails. A script sees only its own
/// changes, so that its output does not depend on other devices.
final class Preferences {
  /// The lists of ignored accounts and of highlight words.
  static final String IGNORE = "ignore";

  static final String HIGHLIGHT = "highlight";

  /// Prefixes of a conversation's settings.
  static final String MUTE = "mute.";

  static final String NOTIFY = "notify.";
  static final String UNREAD = "unread.";

  /// Maximum length of a value in characters (PROTOCOL, Limits).
  private static final int VALUE_MAX = 256;

  /// A change that has not been acknowledged. Its `edit` is idempotent.
  private record Change(String name, UnaryOperator<Optional<String>> edit) {}

  private final Requests requests;
  private final List<Change> pending = new ArrayList<>();
  private Map<String, Optional<String>> stored = new HashMap<>();

  /// The values of the newest load, which replace `stored` after its last page. Changes that arrive
  /// meanwhile take precedence over the pages.
  private Map<String, Optional<String>> loaded = stored;

  /// Completes when the last change of a list has ended.
  private CompletableFuture<?> lastListChange = CompletableFuture.completedFuture(null);

  /// Whether "do not disturb" is on. This applies only to this console.
  private boolean quiet;

  Preferences(Requests requests) {
    this.requests = requests;
  }

  boolean isQuiet() {
    return quiet;
  }

  void setQuiet(boolean on) {
    quiet = on;
  }

  CompletableFuture<?> lastListChange() {
    return lastListChange;
  }

  Optional<String> value(String name) {
    Optional<String> value = stored.getOrDefault(name, Optional.empty());
    for (Change change : pending) {
      value = change.name().equals(name) ? change.edit().apply(value) : value;
    }
    return value;
  }

  static List<String> words(Optional<String> list) {
    return Stream.of(list.orElse("").split(" ", -1)).filter(word -> !word.isEmpty()).toList();
  }

  boolean ignores(String account) {
    return words(value(IGNORE)).contains(account);
  }

  boolean isMuted(String conversation) {
    return value(MUTE + conversation).isPresent();
  }

  /// Records the value that the servers now have.
  void onStored(String name, Optional<String> value) {
    stored.put(name, value);
    loaded.put(name, value);
  }

  /// Moves what the servers have moved for a renamed conversation, for which they send no events.
  void onRenamed(String old, String name) {
    for (String prefix : List.of(MUTE, NOTIFY, UNREAD)) {
      value(prefix + old).ifPresent(value -> onStored(prefix + name, Optional.of(value)));
      onStored(prefix + old, Optional.empty());
    }
    List<String> ignored = words(value(IGNORE));
    if (old.startsWith("@") && ignored.contains(old.substring(1))) {
      Stream<String> moved =
          ignored.stream().map(one -> old.equals("@" + one) ? name.substring(1) : one);
      onStored(IGNORE, Optional.of(String.join(" ", moved.toList())));
    }
  }

  /// Loads all settings. This is necessary after reconnecting, because their events are not
  /// resumed.
  CompletableFuture<Void> load() {
    loaded = new HashMap<>();
    return load(loaded, Optional.empty());
  }

  private CompletableFuture<Void> load(Map<String, Optional<String>> into, Optional<String> after) {
    ClientRequest request = new ClientRequest.Preferences(PLAIN, after, Optional.empty());
    return requests
        .sendAsync(request, OkPayload.Preferences.class)
        .thenCompose(page -> {
          page.preferences().forEach((name, text) -> into.putIfAbsent(name, Optional.of(text)));
          stored = page.next().isEmpty() ? into : stored;
          return page.next().isEmpty() ? Requests.DONE : load(into, page.next());
        });
  }

  /// Reads a setting from the servers, including a change that another device has just made.
  CompletableFuture<Optional<String>> read(String name) {
    ClientRequest request =
        new ClientRequest.Preferences(LINEARIZABLE, Optional.empty(), Optional.of(name));
    return requests
        .sendAsync(request, OkPayload.Preferences.class)
        .thenApply(page -> Optional.ofNullable(page.preferences().get(name)));
  }

  /// Stores a setting, or removes it if `value` is empty.
  CompletableFuture<?> set(String name, Optional<String> value) {
    return track(new Change(name, _ -> value), new ClientRequest.SetPreference(PLAIN, name, value));
  }

  /// Adds a word to a list, or removes it.
  ///
  /// @param known the list as this console knows it
  CompletableFuture<?> setWord(String name, Optional<String> known, String word, boolean isListed) {
    UnaryOperator<Optional<String>> edit =
        list -> {
          List<String> words = new ArrayList<>(words(list));
          words.removeIf(word::equals);
          String text = String.join(" ", words) + (isListed ? " " + word : "");
          return Optional.of(text.strip()).filter(_ -> !text.isEmpty());
        };
    String expected = edit.apply(known).orElse("");
    if (expected.codePointCount(0, expected.length()) > VALUE_MAX) {
      throw new BadLineException(
          "Your %s list is full. Remove an entry with /un%<s first.".formatted(name));
    }
    var request =
        new ClientRequest.SetPreference(
            PLAIN,
            name,
            Optional.of(expected),
            Optional.of(word).filter(_ -> isListed),
            Optional.of(word).filter(_ -> !isListed));
    CompletableFuture<?> written = track(new Change(name, edit), request);
    lastListChange = written.exceptionally(_ -> null);
    return written;
  }

  private CompletableFuture<?> track(Change change, ClientRequest.SetPreference request) {
    String name = change.name();
    var written = requests.send(request, OkPayload.Written.class);
    pending.add(change);
    return written.whenComplete((_, failure) -> {
      // Responses are handled in any order, so this one also stands for earlier changes.
      List<Change> done = pending.subList(0, failure == null ? pending.indexOf(change) + 1 : 0);
      for (Change one : done.stream().filter(each -> each.name().equals(name)).toList()) {
        onStored(name, one.edit().apply(stored.getOrDefault(name, Optional.empty())));
        pending.remove(one);
      }
      pending.remove(change);
    });
  }
}
