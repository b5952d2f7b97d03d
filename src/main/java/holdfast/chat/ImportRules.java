package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.ImportItem;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Profile;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomBan;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Webhook;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The rules for importing history from another chat system.
///
/// An import writes only to conversations that have no messages yet. They stay locked against other
/// writes until the import ends. Every command is idempotent, no matter how late it is retried: an
/// account or conversation is recognized by its [ImportItem], and a message by its seq. Imported
/// messages emit no events and mention no one.
final class ImportRules {
  private final ChatState state;
  private final RoomRules rooms;
  private final RoomMemberRules members;

  /// The conversations that are being imported. Cached, because every write is checked against
  /// them.
  private final Set<ConversationId> locked;

  ImportRules(ChatState state, RoomRules rooms, RoomMemberRules members) {
    this.state = state;
    this.rooms = rooms;
    this.members = members;
    this.locked = new HashSet<>(state.lockedConversations());
  }

  boolean isLocked(ConversationId conversation) {
    return locked.contains(conversation);
  }

  /// Rejects a write that would change a conversation while it is being imported.
  Optional<Outcome> checkLock(ChatChange change, Command.Write write) {
    return locked.isEmpty() || target(write).filter(locked::contains).isEmpty()
        ? Optional.empty()
        : Optional.of(
            change.reject(
                RejectionCode.FORBIDDEN, "this conversation is being imported; try again later"));
  }

  /// Returns the conversation that the write would change, or empty if this kind of write cannot
  /// disturb an import.
  private Optional<ConversationId> target(Command.Write write) {
    return switch (write) {
      case Command.ChangesConversation c -> Optional.of(c.conversation());
      case Command.ChangesRoom c -> room(c.room());
      case Command.PostWebhook c -> state.webhook(c.secret()).flatMap(hook -> room(hook.room()));
      case Command.Write _ -> Optional.empty();
    };
  }

  private static Optional<ConversationId> room(long id) {
    return id > 0 ? Optional.of(ConversationId.room(id)) : Optional.empty();
  }

  Outcome write(ChatChange change, Command.ImportWrite write) {
    return switch (write) {
      case Command.ImportAccount c -> isKnown(c.item()) ? change.done() : account(change, c);
      case Command.ImportRoom c -> isKnown(c.item()) ? change.done() : room(change, c);
      case Command.ImportDirect c -> isKnown(c.item()) ? change.done() : direct(change, c);
      case Command.ImportMessage c -> message(change, c);
      case Command.ImportMember c -> member(change, c);
      case Command.EndImport c -> end(change, c);
      case Command.IssueClaim c -> issueClaim(change, c);
    };
  }

  private boolean isKnown(long item) {
    return state.importItem(item).isPresent();
  }

  private Outcome account(ChatChange change, Command.ImportAccount command) {
    String username = command.username();
    Optional<Account> named = state.accountNamed(username);
    boolean isBot = username.endsWith(Webhook.SUFFIX);
    if (command.existing() && named.filter(Account::isPerson).isEmpty()) {
      return change.reject(RejectionCode.NO_SUCH_USER, "no account is named " + username);
    }
    // A name that is already taken is not an error for a bot, because bots with the same name share
    // an account, as webhooks do.
    if (state.isUsernameTaken(username) && !command.existing() && !(isBot && named.isPresent())) {
      return change.reject(
          RejectionCode.USERNAME_TAKEN, username + " is taken; choose another name");
    }
    if (named.isEmpty()) {
      String hash = isBot ? Webhook.NO_PASSWORD : Account.UNCLAIMED;
      state.addAccount(new Account(change.id(), username, hash, 0, change.time(), change.time()));
      if (command.external() && !isBot) {
        state.setKind(change.id(), AccountKind.EXTERNAL);
      }
      if (command.disabled()) {
        state.setDisabled(change.id(), change.time());
      }
      String avatar = command.face().orElse("");
      if (!command.name().isEmpty() || !avatar.isEmpty()) {
        Profile.Changes none = Profile.empty(change.id()).changes();
        state.putProfile(
            new Profile(
                change.id(),
                command.name(),
                command.folded(),
                avatar,
                avatar.isEmpty() ? 0 : change.id(),
                none));
      }
    }
    long account = named.map(Account::id).orElse(change.id());
    state.putImportItem(ImportItem.of(command.item(), command.source(), account));
    return change.done();
  }

  /// Creates a locked room without members. A room is normally closed only when its last member
  /// leaves, so this room stays open even if it never gets a member.
  private Outcome room(ChatChange change, Command.ImportRoom command) {
    Optional<Room> existing = state.roomNamed(command.room());
    if (existing.filter(room -> mayFill(room, command)).isPresent()) {
      long id = existing.get().id();
      if (existing.get().topic().isEmpty()) {
        state.setTopic(id, command.topic());
      }
      return lock(change, ImportItem.of(command.item(), command.source(), ConversationId.room(id)));
    }
    if (existing.isPresent()) {
      return change.reject(
          RejectionCode.ROOM_EXISTS, command.room() + " already exists; choose another name");
    }
    if (state.commandVersion() >= Command.VERSION_1_6) {
      Optional<Outcome> taken =
          new NameRules(state).checkRoomName(change, 0, command.room(), command.isPrivate());
      if (taken.isPresent()) {
        return taken.get();
      }
    }
    long room = change.id();
    state.addRoom(new Room(room, command.room(), command.topic(), command.isPrivate(), false));
    state.setRoomOptions(room, command.options());
    return lock(change, ImportItem.of(command.item(), command.source(), ConversationId.room(room)));
  }

  private boolean mayFill(Room room, Command.ImportRoom command) {
    ConversationId conversation = ConversationId.room(room.id());
    return isGeneral(conversation)
        && !command.isPrivate()
        && !command.options().isArchived()
        && !locked.contains(conversation)
        && room.isVacant(state.roomOptions(room.id()), state.lastSeq(conversation));
  }

  /// Returns whether the rules for `#general` apply. It can have members before its import ends.
  private boolean isGeneral(ConversationId conversation) {
    return state.commandVersion() >= Command.VERSION_1_5
        && conversation.isRoom()
        && state.room(conversation.roomId()).orElseThrow().name().equals(Room.GENERAL);
  }

  private Outcome direct(ChatChange change, Command.ImportDirect command) {
    ConversationId conversation = command.conversation();
    if (conversation.isRoom() || locked.contains(conversation) || state.lastSeq(conversation) > 0) {
      return change.reject(RejectionCode.ROOM_EXISTS, "that direct conversation already exists");
    }
    return lock(change, ImportItem.of(command.item(), command.source(), conversation));
  }

  private Outcome lock(ChatChange change, ImportItem item) {
    state.putImportItem(item);
    locked.add(item.conversation().orElseThrow());
    return change.done();
  }

  private Outcome message(ChatChange change, Command.ImportMessage command) {
    ConversationId conversation = command.conversation();
    long next = state.lastSeq(conversation) + 1;
    if (command.seq() < next) {
      return change.done();
    }
    if (!locked.contains(conversation)) {
      return notLocked(change);
    }
    if (command.seq() > next) {
      return change.reject(
          RejectionCode.BAD_REQUEST,
          "message " + next + " must be imported before message " + command.seq());
    }
    Optional<Message> parent = command.replyTo().flatMap(seq -> state.messageAt(conversation, seq));
    if (parent.isPresent() != command.replyTo().isPresent()) {
      return MessageRules.noSuchMessage(change);
    }
    if (Attachment.stored(command.files()).stream().anyMatch(file -> state.isFileSent(file.id()))) {
      return change.reject(RejectionCode.BAD_REQUEST, Attachment.SENT_ALREADY);
    }
    state.addMessage(
        new Message(
            change.id(),
            conversation,
            next,
            command.request().account(),
            change.time(),
            new MessageContent(
                command.text(), command.notice(), command.files(), command.broadcast()),
            parent.map(Message::id),
            command.replyTo(),
            command.request().stored(),
            command.edited(),
            command.deleted(),
            false,
            command.originalTime()));
    // Imported reactions get negative ids. A reaction that is added later gets its command's id,
    // which is positive, so it sorts after them and cannot collide with them.
    long id = -command.reactions().size();
    for (Command.ImportedReaction reaction : command.reactions()) {
      state.addReaction(
          new Message.Reaction(id++, change.id(), reaction.emoji(), reaction.account()));
    }
    return new Outcome.Sent(change.id(), conversation, next, change.time());
  }

  /// Marks the conversation as read by the account. If it is a room, the account also joins it.
  private Outcome member(ChatChange change, Command.ImportMember command) {
    ConversationId conversation = command.conversation();
    long account = command.account();
    if (!locked.contains(conversation)) {
      return notLocked(change);
    }
    if (!conversation.isRoom()) {
      markRead(change, conversation, account);
      return change.done();
    }
    long room = conversation.roomId();
    boolean isOwner = command.owner() && !new Visibility(state).isExternal(account);
    if (isGeneral(conversation) && state.member(room, account).isPresent()) {
      markRead(change, conversation, account);
      if (isOwner) {
        state.setRole(room, account, RoomRole.OWNER);
      }
    }
    if (state.member(room, account).isPresent()
        || state.account(account).filter(Account::isPerson).isEmpty()) {
      return change.done();
    }
    Outcome entered = members.enter(change, account, room);
    if (entered instanceof Outcome.Done && isOwner) {
      state.setRole(room, account, RoomRole.OWNER);
    }
    return entered;
  }

  private void markRead(ChatChange change, ConversationId conversation, long account) {
    long last = state.lastSeq(conversation);
    if (last > state.readSeq(account, conversation)) {
      state.addMark(change.id(), account, conversation, last);
      change.emit(part -> new ChatEvent.ReadMoved(change.id(), part, conversation, account, last));
    }
  }

  /// Ends the import of a conversation, and unlocks it. If the import is abandoned, a room without
  /// members is closed. A room that has members stays open: members are added only after all
  /// messages, so its history is complete. That does not hold for `#general`, which is therefore
  /// emptied. An abandoned direct conversation keeps the messages imported so far.
  private Outcome end(ChatChange change, Command.EndImport command) {
    Optional<ImportItem> item = state.importItem(command.item()).filter(ImportItem::locked);
    if (item.isEmpty()) {
      return change.done();
    }
    ConversationId conversation = item.get().conversation().orElseThrow();
    locked.remove(conversation);
    boolean hasMembers = conversation.isRoom() && state.memberCount(conversation.roomId()) > 0;
    if (command.abandon() && hasMembers && isGeneral(conversation)) {
      state.removeImportItem(command.item());
      if (state.lastSeq(conversation) > 0) {
        empty(change, state.room(conversation.roomId()).orElseThrow());
      }
      return change.done();
    }
    if (command.abandon() && !hasMembers) {
      state.removeImportItem(command.item());
      if (conversation.isRoom()) {
        members.close(change, conversation.roomId(), 0, List.of());
        if (state.commandVersion() >= Command.VERSION_1_6) {
          // Nobody could write to the room, and the next import may make it public.
          state.setLastOwners(conversation.roomId(), 0, List.of());
        }
      }
      return change.done();
    }
    state.putImportItem(item.get().unlocked());
    if (conversation.isRoom()) {
      List<Long> pins =
          command.pins().stream()
              .filter(
                  seq -> state.messageAt(conversation, seq).filter(m -> !m.deleted()).isPresent())
              .distinct()
              .limit(RoomSettingRules.PINS_MAX)
              .toList();
      state.setPins(conversation.roomId(), pins);
    }
    return change.done();
  }

  /// Replaces a room by one without messages, because seqs cannot be reused. The new room has the
  /// same settings, members, bans, invite codes and webhooks.
  private void empty(ChatChange change, Room old) {
    List<RoomMember> former =
        state.accountsIn(old.id()).stream()
            .map(account -> state.member(old.id(), account).orElseThrow())
            .sorted(Comparator.comparing(RoomMember::role).reversed())
            .toList();
    RoomOptions options = state.roomOptions(old.id());
    List<RoomBan> bans = state.bans(old.id());
    List<InviteCode> codes = state.inviteCodes(old.id());
    List<Webhook> webhooks = state.webhooks(old.id());
    boolean isOfficial = new DefaultRooms(state).isOfficial(old.id());
    rooms.delete(change, 0, old.id());

    long room = change.id();
    // New accounts join a `#general` that has no creator.
    if (isOfficial) {
      state.addRoom(new Room(room, old.name(), old.topic(), old.isPrivate(), false));
    } else {
      rooms.open(change, former.getFirst().account(), old.name(), old.topic(), old.isPrivate());
    }
    new DefaultRoomRules(state).onReplaced(old.id(), room);
    state.setRoomOptions(room, options);
    for (RoomMember member : former) {
      if (state.member(room, member.account()).isPresent()
          || members.enter(change, member.account(), room) instanceof Outcome.Done) {
        state.setRole(room, member.account(), member.role());
      }
    }
    bans.forEach(ban -> state.addBan(new RoomBan(room, ban.account(), ban.by(), ban.time())));
    for (InviteCode code : codes) {
      state.putInviteCode(
          new InviteCode(code.code(), room, code.by(), code.uses(), code.until(), code.made()));
    }
    for (Webhook hook : webhooks) {
      state.putWebhook(new Webhook(hook.secret(), room, hook.account(), hook.by(), hook.used()));
    }
  }

  /// Sets a claim code as the account's one-time password, replacing any earlier code. An address
  /// that has expired or was revoked is not renewed.
  private Outcome issueClaim(ChatChange change, Command.IssueClaim command) {
    Optional<Account> account = state.account(command.account()).filter(Account::isUnclaimed);
    if (account.isEmpty()) {
      return change.reject(
          RejectionCode.FORBIDDEN, "that account was not imported, or has already been claimed");
    }
    Optional<String> valid =
        account.filter(old -> !old.isResetExpired(change.time())).flatMap(Account::claimAddress);
    String hash =
        Account.withClaimAddress(command.passwordHash(), command.address().or(() -> valid));
    state.resetPassword(command.account(), hash, change.time());
    return change.done();
  }

  private static Outcome notLocked(ChatChange change) {
    return change.reject(
        RejectionCode.FORBIDDEN, "the import of that conversation has ended or was abandoned");
  }
}
