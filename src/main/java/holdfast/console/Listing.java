package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;
import static holdfast.console.Requests.ROWS;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestTypes;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/// A list that a server returns in pages.
///
/// @param request builds the request for the page after a key, or for the first page
/// @param next returns the last key of a page, unless the list ends there
record Listing<T extends OkPayload>(
    Function<Optional<String>, ClientRequest> request,
    Class<T> type,
    Function<T, Optional<String>> next) {
  /// Maximum number of rows that are printed.
  private static final int ROWS_MAX = 20_000;

  static Listing<OkPayload.Users> users(String pattern) {
    return new Listing<>(
        after -> new ClientRequest.Users(PLAIN, pattern, after, ROWS),
        OkPayload.Users.class,
        page -> last(page.users(), page.more()).map(OkPayload.User::username));
  }

  static Listing<OkPayload.Rooms> rooms(String pattern) {
    return new Listing<>(
        after -> new ClientRequest.Rooms(PLAIN, pattern, after, ROWS),
        OkPayload.Rooms.class,
        page -> last(page.rooms(), page.more()).map(OkPayload.RoomInfo::room));
  }

  static Listing<OkPayload.Members> members(String room) {
    return new Listing<>(
        after -> new ClientRequest.Members(PLAIN, room, after, ROWS),
        OkPayload.Members.class,
        page -> last(page.members(), page.more()).map(OkPayload.MemberInfo::username));
  }

  static Listing<OkPayload.Bans> bans(String room) {
    return new Listing<>(
        after -> new ClientRequest.Bans(PLAIN, room, after, ROWS),
        OkPayload.Bans.class,
        page -> last(page.bans(), page.more()).map(OkPayload.BanInfo::username));
  }

  static Listing<OkPayload.InviteCodes> codes(String room) {
    return new Listing<>(
        after -> new ClientRequest.InviteCodes(PLAIN, room, after, ROWS),
        OkPayload.InviteCodes.class,
        page -> last(page.codes(), page.more()).map(OkPayload.InviteCodeInfo::id));
  }

  static Listing<OkPayload.Conversations> conversations() {
    return new Listing<>(
        after -> new ClientRequest.Conversations(PLAIN, after, ROWS),
        OkPayload.Conversations.class,
        page -> last(page.conversations(), page.more()).map(OkPayload.Conversation::conversation));
  }

  private static <R> Optional<R> last(List<R> rows, boolean more) {
    return more && !rows.isEmpty() ? Optional.of(rows.getLast()) : Optional.empty();
  }

  /// Passes each page to `action`.
  CompletableFuture<?> forEach(Requests.Sender sender, Consumer<T> action) {
    return forEach(sender, action, Optional.empty(), Integer.MAX_VALUE);
  }

  /// The result is false if the list has more than `pagesMax` pages.
  private CompletableFuture<Boolean> forEach(
      Requests.Sender sender, Consumer<T> action, Optional<String> after, int pagesMax) {
    return sender
        .send(request.apply(after), type)
        .thenCompose(page -> {
          action.accept(page);
          Optional<String> key = next.apply(page);
          return key.isEmpty() || pagesMax == 1
              ? CompletableFuture.completedFuture(key.isEmpty())
              : forEach(sender, action, key, pagesMax - 1);
        });
  }

  /// Prints each page as the table that `rows` formats.
  void print(UserInterface ui, Requests requests, Function<T, List<String>> rows) {
    String name = RequestTypes.of(request.apply(Optional.empty()));
    requests.handle(
        forEach(
            requests::send,
            page -> {
              ui.response(name, page);
              ui.rows(rows.apply(page));
            },
            Optional.empty(),
            ROWS_MAX / ROWS),
        isComplete -> {
          if (!isComplete) {
            ui.info("… and more: only the first " + ROWS_MAX + " are listed.");
          }
        });
  }
}
