package holdfast.service.admin;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.SearchToken;
import holdfast.api.UserAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.RequestKey;
import holdfast.node.ReadConsistency;
import holdfast.service.write.WriteHandler;
import holdfast.session.ClientConnection;
import holdfast.storage.Reads;
import holdfast.storage.chat.AuthorReads;
import holdfast.storage.chat.AuthorReads.Written;
import holdfast.storage.chat.Page;
import holdfast.storage.chat.RoomReads;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Shows operators and administrators what a deletion would remove, and deletes the messages of an
/// account. Thread-safe; blocks the calling virtual thread.
final class DeletionRequests {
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
    return new OkPayload.AllRooms(
        page.items().stream().map(DeletionRequests::state).toList(), page.more());
  }

  private static OkPayload.RoomState state(RoomReads.Summary summary) {
    return new OkPayload.RoomState(
        summary.room().name(),
        summary.room().isPrivate(),
        summary.options().isArchived(),
        accounts(summary.owners()),
        accounts(summary.members()),
        summary.messages(),
        summary.lastMessage(),
        summary.deletedMessages());
  }

  private static OkPayload.RoomAccounts accounts(RoomReads.Accounts accounts) {
    return new OkPayload.RoomAccounts(accounts.count(), accounts.enabled(), accounts.names());
  }

  /// Counts or deletes the account's messages in one bounded step. The read is linearizable,
  /// because a lagging server would miss the newest ones.
  OkPayload removeMessages(ClientConnection connection, UserAdmin.RemoveMessages request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    Account author =
        reads
            .accountNamed(request.username())
            .orElseThrow(() ->
                new RequestRejectedException(
                    ErrorCode.NO_SUCH_USER, "no account is named " + request.username()));
    AuthorReads.Step step =
        reads.run(view ->
            view.authors()
                .written(author.id(), request.after().map(SearchToken::parse).orElse(0L)));
    if (!request.countOnly()) {
      Map<ConversationId, List<Long>> messages =
          step.messages().stream()
              .collect(groupingBy(Written::conversation, mapping(Written::id, toList())));
      for (Map.Entry<ConversationId, List<Long>> entry : messages.entrySet()) {
        RequestKey key = writes.newKey(request, UserRequests.OPERATOR, Optional.empty());
        Command.Write command =
            new Command.RemoveMessages(
                WriteHandler.UNSTAMPED, key, author.id(), entry.getKey(), entry.getValue());
        writes.submitAndWait(connection, command).orThrow();
      }
    }
    return new OkPayload.RemovedMessages(
        author.isGuest() ? author.nameAfterLeaving() : author.username(),
        step.messages().stream().filter(Written::isOwn).count(),
        step.next().map(SearchToken::text));
  }
}
