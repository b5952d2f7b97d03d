package holdfast.service.admin;

import holdfast.api.ErasureToken;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.UserAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.DefaultRooms;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.RequestKey;
import holdfast.node.ReadConsistency;
import holdfast.service.write.WriteHandler;
import holdfast.session.ClientConnection;
import holdfast.storage.Reads;
import holdfast.storage.chat.AuthorReads;
import holdfast.storage.chat.Page;
import holdfast.storage.chat.RoomReads;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Shows operators and administrators what a deletion would remove, and erases a deleted account.
/// Thread-safe; blocks the calling virtual thread.
final class DeletionRequests {
  /// The maximum number of rooms in one `Command.EraseAccount`.
  private static final int ROOMS_PER_COMMAND = 1_000;

  private final WriteHandler writes;
  private final ReadConsistency consistency;
  private final Reads reads;

  DeletionRequests(WriteHandler writes, ReadConsistency consistency, Reads reads) {
    this.writes = writes;
    this.consistency = consistency;
    this.reads = reads;
  }

  /// Returns a page of all rooms. The read is linearizable.
  ///
  /// @param by the administrator's account, or `UserRequests.OPERATOR`
  OkPayload rooms(long by, UserAdmin.AllRooms request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    String pattern =
        request.pattern().startsWith("#") ? request.pattern() : "#" + request.pattern();
    Page<RoomReads.Summary> page =
        reads.run(view -> view.rooms().summaries(by, pattern, request.after(), request.limit()));
    List<Long> defaults = reads.run(view -> new DefaultRooms(view.joining()).current());
    return new OkPayload.AllRooms(
        page.items().stream().map(summary -> state(summary, defaults)).toList(), page.more());
  }

  private static OkPayload.RoomState state(RoomReads.Summary summary, List<Long> defaults) {
    return new OkPayload.RoomState(
        summary.room().name(),
        summary.room().isPrivate(),
        summary.options().isArchived(),
        accounts(summary.owners()),
        accounts(summary.members()),
        summary.messages(),
        summary.lastMessage(),
        defaults.contains(summary.room().id()),
        summary.deletedMessages(),
        summary.isOnHold());
  }

  private static OkPayload.RoomAccounts accounts(RoomReads.Accounts accounts) {
    return new OkPayload.RoomAccounts(accounts.count(), accounts.enabled(), accounts.names());
  }

  /// Counts or deletes the account's messages in one bounded step. The last step also erases its
  /// other texts and its name. The read is linearizable, because a lagging server would miss the
  /// newest messages.
  OkPayload removeMessages(ClientConnection connection, UserAdmin.RemoveMessages request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    Optional<Account> named = reads.accountNamed(request.username());
    if (named.isEmpty()) {
      return alreadyErased(request);
    }
    Account author = named.get();
    ErasureToken from = request.after().map(ErasureToken::parse).orElse(ErasureToken.START);
    AuthorReads.Step step = reads.run(view -> view.authors().written(author.id(), from.after()));
    boolean hasHeld = from.hasHeld() || step.hasHeld();
    boolean isErased = false;
    if (!request.countOnly()) {
      for (Map.Entry<ConversationId, List<Long>> entry : step.removable().entrySet()) {
        Command.Write command =
            new Command.RemoveMessages(
                WriteHandler.UNSTAMPED,
                newKey(request),
                author.id(),
                entry.getKey(),
                entry.getValue());
        writes.submitAndWait(connection, command).orThrow();
      }
      isErased = step.next().isEmpty() && erase(connection, request, author, hasHeld);
    }
    return new OkPayload.RemovedMessages(
        author.isGuest() ? author.nameAfterLeaving() : author.username(),
        step.countOwn(false),
        step.next().map(after -> new ErasureToken(after, hasHeld).text()),
        step.countOwn(true),
        isErased);
  }

  /// Responds to a retry of the last step, whose name no longer resolves.
  private OkPayload alreadyErased(UserAdmin.RemoveMessages request)
      throws RequestRejectedException {
    String name = request.username();
    if (!reads.run(view -> view.rows().isUsernameTaken(name))) {
      throw new RequestRejectedException(ErrorCode.NO_SUCH_USER, "no account is named " + name);
    }
    return new OkPayload.RemovedMessages(name, 0, Optional.empty(), 0, true);
  }

  /// Erases the account's topics and titles, and its name unless a hold keeps something of it.
  /// Returns whether the name is gone.
  private boolean erase(
      ClientConnection connection,
      UserAdmin.RemoveMessages request,
      Account author,
      boolean hasHeld)
      throws RequestRejectedException, InterruptedException {
    if (!author.isDeleted()
        || reads.run(view -> view.ownership().commandVersion()) < Command.VERSION_1_6) {
      return false;
    }
    List<Long> rooms = reads.run(view -> view.authors().roomsWithTexts(author.id()));
    // The first rooms go last, because those on hold decide whether the name stays.
    for (int start = rooms.size() / ROOMS_PER_COMMAND * ROOMS_PER_COMMAND;
        start >= 0;
        start -= ROOMS_PER_COMMAND) {
      Command.Write command =
          new Command.EraseAccount(
              WriteHandler.UNSTAMPED,
              newKey(request),
              author.id(),
              rooms.subList(start, Math.min(start + ROOMS_PER_COMMAND, rooms.size())),
              start == 0 && !hasHeld);
      writes.submitAndWait(connection, command).orThrow();
    }
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    return reads.account(author.id()).filter(Account::isErased).isPresent();
  }

  private RequestKey newKey(UserAdmin.RemoveMessages request) throws RequestRejectedException {
    return writes.newKey(request, UserRequests.OPERATOR, Optional.empty());
  }
}
