package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Finds out which senders are external accounts or bots, which a message does not say. The caller
/// holds the session's lock.
final class SenderMarks {
  /// How long a sender's first message, and all later output, waits for the response.
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(3);

  private static final int CACHED_MAX = 10_000;

  private final UserInterface ui;
  private final Requests requests;
  private final SequencedMap<String, CompletableFuture<String>> marks = new LinkedHashMap<>();

  SenderMarks(UserInterface ui, Requests requests) {
    this.ui = ui;
    this.requests = requests;
  }

  /// Returns the text that follows a sender's name. It is empty in a script, whose output programs
  /// parse. The future never fails, and completes within `LOOKUP_TIMEOUT`.
  CompletableFuture<String> mark(String sender) {
    if (ui.isScript() || sender.equals(ui.me()) || NameSyntax.account(sender).isEmpty()) {
      return CompletableFuture.completedFuture("");
    }
    if (marks.size() >= CACHED_MAX) {
      marks.pollFirstEntry();
    }
    return marks.computeIfAbsent(sender, this::lookUp);
  }

  private CompletableFuture<String> lookUp(String sender) {
    var request = new ClientRequest.Profiles(PLAIN, List.of(sender), /* faces= */ false);
    return requests
        .sendAsync(request, OkPayload.Profiles.class)
        .thenApply(SenderMarks::markIn)
        .orTimeout(LOOKUP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionally(_ -> "");
  }

  private static String markIn(OkPayload.Profiles found) {
    return found.profiles().stream().map(one -> TextTable.mark(one.kind())).findFirst().orElse("");
  }

  /// Forgets an account whose kind may have changed.
  void onProfile(String username) {
    marks.remove(username);
  }

  /// Forgets all accounts, because PROFILE events are not replayed.
  void onConnected() {
    marks.clear();
  }
}
