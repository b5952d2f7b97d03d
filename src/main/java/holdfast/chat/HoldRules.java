package holdfast.chat;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.ImportItem;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageHeader;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import java.util.Optional;
import java.util.stream.Stream;

/// The rule for a room on hold: it stays open, and its messages, files, reactions, topic and title
/// stay as they are. Members can still add to it, come and go.
///
/// [#check] rejects every write that asks for such a change. A command that would cause one as a
/// side effect skips the room instead, by `ChatState.isOnHold`: retention, the departure of the
/// last member, and the deletion of an account with its rooms or messages.
final class HoldRules {
  private final ChatState state;
  private final RoomAccess access;

  HoldRules(ChatState state) {
    this.state = state;
    this.access = new RoomAccess(state);
  }

  Outcome set(ChatChange change, Command.SetHold set) {
    if (access.openRoom(set.room()).isEmpty()) {
      return RoomAccess.noSuchRoom(change);
    }
    if (state.isOnHold(ConversationId.room(set.room())) != set.remove()) {
      return change.doneWithoutEffect();
    }
    state.setOnHold(set.room(), !set.remove());
    change.emitRoomChange(
        state, set.room(), set.remove() ? RoomChange.HOLD_LIFTED : RoomChange.HELD, 0, 0);
    return change.done();
  }

  /// Rejects a write that would delete or replace something in a room on hold.
  Optional<Outcome> check(ChatChange change, long actor, Command.Write write) {
    return state.commandVersion() >= Command.VERSION_1_6
            && altered(actor, write).anyMatch(state::isOnHold)
        ? Optional.of(change.reject(RejectionCode.FORBIDDEN, Room.ON_HOLD))
        : Optional.empty();
  }

  /// Returns the conversations in which the write deletes or replaces something. Omits a room to
  /// which `actor` has no access, because the write's own rule rejects it without revealing a hold.
  private Stream<ConversationId> altered(long actor, Command.Write write) {
    return switch (write) {
      case Command.Delete c when access.mayDeleteAfterLeaving(actor, c) ->
          Stream.of(c.conversation());
      case Command.Delete c when !c.forMe() -> ifMember(actor, c.conversation());
      case Command.Edit c -> ifMember(actor, c.conversation());
      case Command.React c when c.remove() -> ifMember(actor, c.conversation());
      case Command.Withdraw c ->
          c.message().flatMap(state::messageHeader).stream()
              .filter(message -> !message.deleted())
              .map(MessageHeader::conversation);
      case Command.RemoveFiles c ->
          c.files().stream()
              .flatMap(file -> state.messageWithFile(file).stream())
              .map(Message::conversation);
      case Command.SetTopic c when replacesTopic(c) ->
          ifMember(actor, ConversationId.room(c.room()));
      case Command.SetRoom c when replacesTitle(c) ->
          ifMember(actor, ConversationId.room(c.room()));
      case Command.DeleteRoom c -> ifMember(actor, ConversationId.room(c.room()));
      case Command.RemoveRoom c -> open(c.room()).map(HoldRules::conversation);
      // An import fills an empty `#general` and sets its topic. Abandoning one deletes its room.
      case Command.ImportRoom c when state.importItem(c.item()).isEmpty() ->
          state.roomNamed(c.room()).stream().filter(this::isVacant).map(HoldRules::conversation);
      case Command.EndImport c when c.abandon() ->
          state.importItem(c.item()).filter(ImportItem::locked).stream()
              .flatMap(item -> item.conversation().stream());
      case Command.Write _ -> Stream.empty();
    };
  }

  private Stream<ConversationId> ifMember(long actor, ConversationId conversation) {
    return Stream.of(conversation)
        .filter(one -> one.isRoom() && state.member(one.roomId(), actor).isPresent());
  }

  private boolean replacesTopic(Command.SetTopic set) {
    return open(set.room()).anyMatch(room -> !room.topic().equals(set.topic()));
  }

  private boolean replacesTitle(Command.SetRoom set) {
    return set.title()
        .filter(title -> !title.equals(state.roomOptions(set.room()).title()))
        .isPresent();
  }

  private boolean isVacant(Room room) {
    return room.isVacant(state.roomOptions(room.id()), state.lastSeq(conversation(room)));
  }

  private Stream<Room> open(long room) {
    return access.openRoom(room).stream();
  }

  private static ConversationId conversation(Room room) {
    return ConversationId.room(room.id());
  }
}
