package holdfast.service.admin;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HandOverItem;
import holdfast.api.UserAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.HandOver;
import holdfast.chat.HandOver.RoomTransfer;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Webhook;
import holdfast.node.ReadConsistency;
import holdfast.service.request.NameResolver;
import holdfast.session.Login;
import holdfast.storage.Reads;
import holdfast.storage.chat.ReadView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Previews a [HandOver] for operators and administrators. Thread-safe; blocks the calling virtual
/// thread.
final class HandOverRequests {
  private static final int PAGE_ITEMS = 200;

  private final ReadConsistency consistency;
  private final Reads reads;
  private final NameResolver names;

  HandOverRequests(ReadConsistency consistency, Reads reads, NameResolver names) {
    this.consistency = consistency;
    this.reads = reads;
    this.names = names;
  }

  /// Returns whether a user asks what deleting their own account would do, which needs no role.
  boolean isOwn(Login login, UserAdmin.PreviewHandOver request) {
    return request.successor().isEmpty()
        && reads
            .accountNamed(request.username())
            .filter(named -> named.id() == login.account() && !named.isExternal())
            .isPresent();
  }

  /// Returns a page of the preview. The read is linearizable.
  ///
  /// @param by the administrator, the account itself, or `UserRequests.OPERATOR`
  OkPayload preview(long by, UserAdmin.PreviewHandOver request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    long account = names.account(request.username());
    long successor = AdminCommands.accountOrNone(names, request.successor());
    if (by != UserRequests.OPERATOR
        && (by != account || successor != 0)
        && reads.run(view -> view.rows().isAdministrator(account))) {
      throw new RequestRejectedException(ErrorCode.FORBIDDEN, Account.IS_ADMINISTRATOR);
    }
    if (successor != 0
        && reads.run(view -> view.ownership().commandVersion()) < Command.VERSION_1_6) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST, "a successor can be named once all servers have been upgraded");
    }
    return reads
        .run(view ->
            Optional.of(new HandOver(view.ownership(), account, successor, by, request.deletion()))
                .filter(HandOver::isSuccessorValid)
                .map(handOver -> page(view, handOver, request.after().orElse(0L))))
        .orElseThrow(
            () -> new RequestRejectedException(ErrorCode.BAD_REQUEST, HandOver.NOT_ELIGIBLE));
  }

  private static OkPayload page(ReadView view, HandOver handOver, long skipped) {
    List<HandOverItem> items = new ArrayList<>();
    List<HandOverItem> webhooks = new ArrayList<>();
    int hiddenRooms = 0;
    int hiddenWebhooks = 0;
    for (RoomTransfer transfer : handOver.rooms()) {
      if (!handOver.isVisible(transfer.room())) {
        hiddenRooms++;
        hiddenWebhooks += transfer.webhooks().size();
        continue;
      }
      HandOverItem room = room(view, transfer, handOver.isDeletion());
      items.add(room);
      Optional<String> to = room.to().filter(_ -> transfer.isForSuccessor());
      for (Webhook webhook : transfer.webhooks()) {
        webhooks.add(
            item(HandOverItem.Type.WEBHOOK, room.room(), name(view, webhook.account()), to));
      }
    }
    items.addAll(webhooks);
    Optional<String> successor = name(view, handOver.successor());
    for (long bot : handOver.bots()) {
      items.add(item(HandOverItem.Type.BOT, Optional.empty(), name(view, bot), successor));
    }
    for (long bot : handOver.botPasswords()) {
      items.add(item(HandOverItem.Type.PASSWORD, Optional.empty(), name(view, bot), successor));
    }
    return new OkPayload.HandOverPreview(
        items.stream().skip(skipped).limit(PAGE_ITEMS).toList(),
        hiddenRooms,
        hiddenWebhooks,
        Optional.of(skipped + PAGE_ITEMS).filter(next -> next < items.size()));
  }

  private static HandOverItem room(ReadView view, RoomTransfer transfer, boolean isDeletion) {
    return new HandOverItem(
        HandOverItem.Type.ROOM,
        Optional.of(view.rows().room(transfer.room()).orElseThrow().name()),
        Optional.empty(),
        name(view, transfer.owner()),
        transfer.isShared(),
        Optional.of(ConversationId.room(transfer.room()))
            .filter(_ -> isDeletion && transfer.isSolitary())
            .map(room -> view.index().lastSeq(room) - view.index().expired(room).seq()));
  }

  private static HandOverItem item(
      HandOverItem.Type type,
      Optional<String> room,
      Optional<String> username,
      Optional<String> to) {
    return new HandOverItem(type, room, username, to, false, Optional.empty());
  }

  private static Optional<String> name(ReadView view, long account) {
    return view.rows().account(account).map(Account::username);
  }
}
