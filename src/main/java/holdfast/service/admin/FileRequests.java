package holdfast.service.admin;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.SearchToken;
import holdfast.api.UserAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.node.ReadConsistency;
import holdfast.session.NameCache;
import holdfast.storage.Reads;
import holdfast.storage.chat.FileRows.LiveFile;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/// Reports file storage usage to operators and administrators. Thread-safe; blocks the calling
/// virtual thread.
///
/// To delete many files, a client lists them page by page. The first page includes the total number
/// and size of the files, which the client shows to the user. The client then passes each page to
/// REMOVE_FILES. Pages go from newer to older messages, so a file that is sent in the meantime
/// appears on no later page and is not deleted.
final class FileRequests {
  private static final int ACCOUNTS_MAX = 200;

  /// Maximum number of files per page, chosen so that a page fits into one REMOVE_FILES.
  private static final int PAGE_FILES_MAX = ClientRequest.LINKS_MAX;

  private final ReadConsistency consistency;
  private final Reads reads;
  private final NameCache names;
  private final long limitBytes;

  FileRequests(ReadConsistency consistency, Reads reads, NameCache names, long limitBytes) {
    this.consistency = consistency;
    this.reads = reads;
    this.names = names;
    this.limitBytes = limitBytes;
  }

  OkPayload usage() throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    Map<Long, LongSummaryStatistics> byAccount = new HashMap<>();
    visit(
        OptionalLong.empty(),
        Long.MAX_VALUE,
        Long.MAX_VALUE,
        held -> {
          byAccount
              .computeIfAbsent(held.account(), _ -> new LongSummaryStatistics())
              .accept(held.file().storedBytes());
          return true;
        });
    LongSummaryStatistics all = new LongSummaryStatistics();
    byAccount.values().forEach(all::combine);
    List<OkPayload.AccountUsage> largest =
        byAccount.keySet().stream()
            .sorted(Comparator.comparingLong(account -> -byAccount.get(account).getSum()))
            .limit(ACCOUNTS_MAX)
            .map(account ->
                new OkPayload.AccountUsage(
                    names.accountName(account),
                    byAccount.get(account).getCount(),
                    byAccount.get(account).getSum()))
            .toList();
    return new OkPayload.FileUsage(all.getCount(), all.getSum(), limitBytes, largest);
  }

  /// @param by the administrator's account, or `UserRequests.OPERATOR`
  OkPayload list(long by, UserAdmin.StoredFiles request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    boolean isFirst = request.before().isEmpty();
    List<LiveFile> page = new ArrayList<>();
    LongSummaryStatistics all = new LongSummaryStatistics();
    visit(
        sender(request.username()),
        request.before().map(SearchToken::parse).orElse(Long.MAX_VALUE),
        request.sentBefore().orElse(Long.MAX_VALUE),
        held -> {
          if (request.file().map(held.file().content().id()::equals).orElse(true)) {
            all.accept(held.file().storedBytes());
            if (page.size() <= PAGE_FILES_MAX) {
              page.add(held);
            }
          }
          return isFirst || page.size() <= PAGE_FILES_MAX;
        });
    Optional<String> next = Optional.empty();
    if (page.size() > PAGE_FILES_MAX) {
      // Do not split the files of one message across pages.
      long cut = page.getLast().message();
      page.removeIf(held -> held.message() == cut);
      next = Optional.of(SearchToken.text(page.getLast().message()));
    }
    return new OkPayload.StoredFiles(
        page.stream().map(held -> describe(held, by)).toList(),
        Optional.of(all.getCount()).filter(_ -> isFirst),
        Optional.of(all.getSum()).filter(_ -> isFirst),
        next);
  }

  private void visit(
      OptionalLong sender, long beforeId, long beforeTime, Predicate<LiveFile> visitor) {
    boolean _ =
        reads.run(view -> {
          view.files().visitLive(sender, beforeId, beforeTime, visitor);
          return true;
        });
  }

  /// Returns the account id for a sender's name. Also finds deleted accounts, because their files
  /// are still stored.
  private OptionalLong sender(Optional<String> username) throws RequestRejectedException {
    if (username.isEmpty()) {
      return OptionalLong.empty();
    }
    return reads
        .accountNamed(username.get())
        .map(Account::id)
        .map(OptionalLong::of)
        .orElseThrow(() ->
            new RequestRejectedException(
                ErrorCode.NO_SUCH_USER, "no account is named " + username.get()));
  }

  private OkPayload.StoredFileInfo describe(LiveFile held, long by) {
    Optional<ConversationId> place =
        reads.run(view -> view.messages().withId(held.message())).map(Message::conversation);
    Optional<ConversationId> readable =
        place.filter(
            conversation -> by == UserRequests.OPERATOR || reads.isParticipant(by, conversation));
    long viewer = by == UserRequests.OPERATOR ? held.account() : by;
    return new OkPayload.StoredFileInfo(
        held.file().content().id(),
        names.accountName(held.account()),
        held.time(),
        held.file().storedBytes(),
        readable.map(_ -> held.file().name()),
        readable.map(conversation ->
            conversation.isRoom()
                ? names.roomName(conversation.roomId())
                : "@" + names.accountName(conversation.other(viewer))),
        place.filter(one -> reads.run(view -> view.rows().isOnHold(one))).isPresent());
  }
}
