package holdfast.chat;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.MessageHeader;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The rules for a room's topic, title, pins and privacy, and for who may post in it.
final class RoomSettingRules {
  /// The maximum number of pinned messages per room. All of them must fit into one frame.
  static final int PINS_MAX = 20;

  private final ChatState state;
  private final RoomAccess access;

  RoomSettingRules(ChatState state) {
    this.state = state;
    this.access = new RoomAccess(state);
  }

  Outcome setTopic(ChatChange change, long actor, Command.SetTopic set) {
    Optional<Room> room = access.openRoom(set.room());
    if (room.isEmpty()) {
      return RoomAccess.noSuchRoom(change);
    }
    if (state.member(set.room(), actor).isEmpty()) {
      return RoomAccess.notAMember(change);
    }
    if (!access.hasRole(actor, set.room(), RoomRole.MODERATOR)) {
      return RoomAccess.moderatorsOnly(change);
    }
    if (!room.get().topic().equals(set.topic())) {
      state.setTopic(set.room(), set.topic());
      change.emitRoomChange(
          state,
          set.room(),
          RoomChange.TOPIC,
          actor,
          actor,
          new RoomChangeDetail.NewTopic(set.topic()));
    }
    return change.done();
  }

  Outcome setPrivate(ChatChange change, long actor, Command.SetPrivate set) {
    long room = set.room();
    Optional<Outcome> rejection = access.checkAccess(change, actor, room);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (!access.hasRole(actor, room, RoomRole.OWNER)) {
      return RoomAccess.ownersOnly(change);
    }
    if (set.isPrivate() && access.isGuest(actor)) {
      return RoomAccess.noGuests(change);
    }
    if (state.room(room).orElseThrow().isPrivate() != set.isPrivate()) {
      state.setPrivate(room, set.isPrivate());
      if (set.isPrivate()) {
        new DefaultRoomRules(state).onPrivate(room);
      }
      RoomChange what = set.isPrivate() ? RoomChange.PRIVATE : RoomChange.PUBLIC;
      change.emitRoomChange(state, room, what, actor, actor);
    }
    return change.done();
  }

  Outcome setOptions(ChatChange change, long actor, Command.SetRoom set) {
    long room = set.room();
    Optional<Outcome> rejection = access.checkAccess(change, actor, room);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (!access.hasRole(actor, room, RoomRole.OWNER)) {
      return RoomAccess.ownersOnly(change);
    }
    RoomOptions old = state.roomOptions(room);
    RoomOptions wanted =
        new RoomOptions(
            set.title().orElse(old.title()),
            set.posting().orElse(old.posting()),
            old.isGroup(),
            set.reserveAll().orElse(old.reservesAll()));
    // Guests cannot archive a room. An archived room is never closed, so its name would stay taken
    // long after the guest has left.
    if (wanted.isArchived() && access.isGuest(actor)) {
      return change.reject(
          RejectionCode.FORBIDDEN, "guests cannot archive rooms; choose a password first");
    }
    if (wanted.isArchived() && !old.isArchived()) {
      rejection = AccountLimit.ARCHIVED_ROOMS.check(state, change, actor);
      if (rejection.isPresent()) {
        return rejection.get();
      }
    }
    if (wanted.isArchived() != old.isArchived() && state.commandVersion() >= Command.VERSION_1_2) {
      state.setArchiver(room, wanted.isArchived() ? actor : 0);
    }
    setOptions(change, actor, room, wanted);
    return change.done();
  }

  void setOptions(ChatChange change, long actor, long room, RoomOptions wanted) {
    RoomOptions old = state.roomOptions(room);
    state.setRoomOptions(room, wanted);
    if (!wanted.title().equals(old.title())) {
      change.emitRoomChange(
          state,
          room,
          RoomChange.TITLE,
          actor,
          actor,
          new RoomChangeDetail.NewTitle(wanted.title()));
    }
    if (wanted.posting() != old.posting()) {
      change.emitRoomChange(
          state,
          room,
          RoomChange.POSTING,
          actor,
          actor,
          new RoomChangeDetail.NewPosting(wanted.posting()));
    }
    if (wanted.reservesAll() != old.reservesAll()) {
      RoomChange what = wanted.reservesAll() ? RoomChange.ALL_RESERVED : RoomChange.ALL_ALLOWED;
      change.emitRoomChange(state, room, what, actor, actor);
    }
  }

  Outcome pin(ChatChange change, long actor, Command.Pin pin) {
    long room = pin.room();
    Optional<Outcome> rejection = access.checkAccess(change, actor, room);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    Optional<MessageHeader> message =
        state
            .messageHeader(pin.message())
            .filter(found -> found.conversation().equals(ConversationId.room(room)))
            .filter(found -> !found.deleted());
    if (message.isEmpty()) {
      return MessageRules.noSuchMessage(change);
    }
    if (!access.hasRole(actor, room, RoomRole.MODERATOR)) {
      return RoomAccess.moderatorsOnly(change);
    }
    long seq = message.get().seq();
    List<Long> pins = new ArrayList<>(state.room(room).orElseThrow().pins());
    if (pins.contains(seq) != pin.remove()) {
      return change.done();
    }
    if (pin.remove()) {
      pins.remove(seq);
    } else if (pins.size() < PINS_MAX) {
      pins.add(seq);
    } else {
      return change.reject(
          RejectionCode.LIMIT,
          "a room can have at most " + PINS_MAX + " pinned messages; unpin one first");
    }
    state.setPins(room, pins);
    RoomChange what = pin.remove() ? RoomChange.UNPINNED : RoomChange.PINNED;
    change.emitRoomChange(state, room, what, actor, actor, new RoomChangeDetail.PinnedMessage(seq));
    return change.done();
  }
}
