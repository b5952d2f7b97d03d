package holdfast.session;

import holdfast.api.EventCursor;
import holdfast.api.OkPayload;
import holdfast.api.RoomRoles;
import holdfast.api.ServerEvent;
import holdfast.api.service.SharedEvent;
import holdfast.chat.ChatEvent;
import holdfast.chat.RoomChangeDetail;
import holdfast.chat.RoomChangeDetail.AccountDeleted;
import holdfast.chat.RoomChangeDetail.Banned;
import holdfast.chat.RoomChangeDetail.NewPosting;
import holdfast.chat.RoomChangeDetail.NewRole;
import holdfast.chat.RoomChangeDetail.NewTitle;
import holdfast.chat.RoomChangeDetail.NewTopic;
import holdfast.chat.RoomChangeDetail.PinnedMessage;
import holdfast.chat.RoomChangeDetail.Reason;
import holdfast.chat.RoomChangeDetail.RoomDeleted;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.ErasedName;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/// Converts chat events to the form in which they are sent to a client. The result depends on the
/// receiving account: a direct conversation is named after the other participant, and only the
/// sender of a message sees its request_id.
public final class EventEncoder {
  private final Supplier<String> clusterId;
  private final LongFunction<String> accountName;
  private final LongFunction<String> roomName;
  private final LongPredicate isGuest;

  /// @param clusterId returns the id of the cluster, which is known before the first event
  /// @param accountName returns the name of an account
  /// @param roomName returns the name of a room, including `#`
  /// @param isGuest tests whether an account is a guest
  public EventEncoder(
      Supplier<String> clusterId,
      LongFunction<String> accountName,
      LongFunction<String> roomName,
      LongPredicate isGuest) {
    this.clusterId = clusterId;
    this.accountName = accountName;
    this.roomName = roomName;
    this.isGuest = isGuest;
  }

  /// Returns the conversation's name as `receiver` sees it.
  String conversationName(ConversationId conversation, long receiver) {
    return conversation.isRoom()
        ? roomName.apply(conversation.roomId())
        : "@" + accountName.apply(conversation.other(receiver));
  }

  /// Returns the typing notification for `receiver`.
  SharedEvent typing(long account, ConversationId conversation, long receiver) {
    return new SharedEvent(
        new ServerEvent.Typing(
            conversationName(conversation, receiver), accountName.apply(account)));
  }

  /// Returns the event as `receiver` sees it, or empty if clients do not see events of this kind.
  public Optional<SharedEvent> event(ChatEvent event, long receiver) {
    String cursor = EventCursor.text(clusterId.get(), event.id(), event.part());
    return switch (event) {
      case ChatEvent.MessageSent m -> shared(message(m, receiver, cursor));
      case ChatEvent.MessageEdited e ->
          shared(
              new ServerEvent.MessageEdited(
                  conversationName(e.conversation(), receiver),
                  e.seq(),
                  e.text(),
                  e.edited(),
                  cursor));
      case ChatEvent.FilesRemoved e ->
          shared(
              new ServerEvent.FilesRemoved(
                  conversationName(e.conversation(), receiver), e.seq(), e.files(), cursor));
      case ChatEvent.MessagesDeleted d ->
          shared(
              new ServerEvent.MessageDeleted(
                  conversationName(d.conversation(), receiver),
                  d.seqs(),
                  Account.originalName(accountName.apply(d.account())),
                  Optional.of(d.reason())
                      .filter(reason -> !reason.isEmpty() && !isErased(d.account())),
                  d.hidden(),
                  cursor));
      case ChatEvent.Expired e ->
          shared(
              new ServerEvent.Expired(
                  conversationName(e.conversation(), receiver), e.seq(), cursor));
      case ChatEvent.Reacted r when isErased(r.account()) -> Optional.empty();
      case ChatEvent.Reacted r ->
          shared(
              new ServerEvent.Reaction(
                  conversationName(r.conversation(), receiver),
                  r.seq(),
                  accountName.apply(r.account()),
                  r.emoji(),
                  r.removed(),
                  cursor));
      case ChatEvent.ReadMoved r ->
          shared(
              new ServerEvent.Read(
                  conversationName(r.conversation(), receiver),
                  accountName.apply(r.account()),
                  r.seq(),
                  cursor));
      case ChatEvent.RoomChanged c -> shared(room(c, cursor));
      case ChatEvent.Renamed r ->
          shared(
              r.room() == 0
                  ? new ServerEvent.Renamed(
                      "@" + r.oldName(), "@" + accountName.apply(r.account()), cursor)
                  : new ServerEvent.Renamed(r.oldName(), roomName.apply(r.room()), cursor));
      case ChatEvent.Announced a ->
          shared(new ServerEvent.Announcement(a.text(), a.time(), cursor));
      case ChatEvent.TokensRevoked t -> Optional.empty();
    };
  }

  private ServerEvent message(ChatEvent.MessageSent sent, long receiver, String cursor) {
    boolean isOwn = sent.sender() == receiver;
    return new ServerEvent.Message(
        /* conversation= */ conversationName(sent.conversation(), receiver),
        /* seq= */ sent.seq(),
        /* sender= */ accountName.apply(sent.sender()),
        /* text= */ sent.content().text(),
        /* time= */ sent.time(),
        /* replyTo= */ sent.replyTo(),
        /* requestId= */ isOwn ? Optional.of(sent.requestId()) : Optional.empty(),
        /* edited= */ sent.edited() == 0 ? Optional.empty() : Optional.of(sent.edited()),
        /* deleted= */ sent.deleted(),
        /* guest= */ isGuest.test(sent.sender()),
        /* notice= */ sent.content().notice(),
        /* all= */ sent.toAll(),
        /* files= */ OkPayload.FileInfo.of(sent.content().files()),
        /* root= */ sent.root(),
        /* notifies= */ names(sent.notified()),
        /* broadcast= */ sent.content().broadcast(),
        /* cursor= */ cursor);
  }

  /// Returns whether what the account has written must be withheld from a replay.
  private boolean isErased(long account) {
    return ErasedName.matches(accountName.apply(account));
  }

  private List<String> names(List<Long> accounts) {
    return accounts.isEmpty() ? List.of() : accounts.stream().map(accountName::apply).toList();
  }

  private ServerEvent room(ChatEvent.RoomChanged changed, String cursor) {
    return new ServerEvent.Room(
        /* room= */ roomName.apply(changed.room()),
        /* change= */ changed.change().name().toLowerCase(Locale.ROOT),
        /* username= */ nameInRoomEvent(changed.account()),
        /* by= */ nameInRoomEvent(changed.by()),
        /* role= */ detail(changed, NewRole.class).map(NewRole::role).map(RoomRoles::text),
        /* topic= */ detail(changed, NewTopic.class).map(NewTopic::topic),
        /* title= */ detail(changed, NewTitle.class).map(NewTitle::title),
        /* posting= */ detail(changed, NewPosting.class).map(detail -> detail.posting().text()),
        /* seq= */ detail(changed, PinnedMessage.class).map(PinnedMessage::seq),
        /* banned= */ changed.detail() instanceof Banned,
        /* gone= */ changed.detail() instanceof AccountDeleted,
        /* guest= */ isGuest.test(changed.by()),
        /* deleted= */ changed.detail() instanceof RoomDeleted,
        /* external= */ changed.detail().bringsExternal(),
        /* added= */ added(changed.detail()),
        /* reason= */ detail(changed, Reason.class)
            .map(Reason::text)
            .filter(_ -> !isErased(changed.by())),
        /* time= */ Optional.of(changed.time()).filter(time -> time > 0),
        /* cursor= */ cursor);
  }

  /// Returns an empty name for account 0, which stands for an operator.
  private String nameInRoomEvent(long account) {
    return account == 0 ? "" : Account.originalName(accountName.apply(account));
  }

  private static int added(RoomChangeDetail detail) {
    return switch (detail) {
      case RoomChangeDetail.Added _ -> 1;
      case RoomChangeDetail.NewMembers members -> members.count();
      case RoomChangeDetail _ -> 0;
    };
  }

  private static Optional<SharedEvent> shared(ServerEvent event) {
    return Optional.of(new SharedEvent(event));
  }

  /// Returns the detail of the change if it has the given type.
  private static <D extends RoomChangeDetail> Optional<D> detail(
      ChatEvent.RoomChanged changed, Class<D> type) {
    return Optional.of(changed.detail()).filter(type::isInstance).map(type::cast);
  }
}
