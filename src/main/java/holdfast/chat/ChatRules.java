package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.MessageHeader;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import java.util.List;
import java.util.Optional;

/// The business rules, which are checked when a command is applied. The server that accepted the
/// request has already checked them once, but other commands may have changed the state since then.
/// A rejected command changes nothing.
///
/// If a command violates several rules, docs/PROTOCOL.md defines which error is returned. There is
/// one exception: if the acting account is not a member of the room, the error says only that, so
/// that the user learns nothing else about the room.
final class ChatRules {
  /// The maximum number of messages that one account can save.
  static final int SAVED_MAX = 200;

  private static final long MS_PER_SECOND = 1_000;

  private static final String READ_ONLY =
      "the chat is read-only: the operator has stopped all writes to move or upgrade it";

  private final ChatState state;
  private final MessageRules messages;
  private final MentionRules mentions;
  private final RoomRules rooms;
  private final RoomAccess access;
  private final RoomMemberRules members;
  private final RoomSettingRules settings;
  private final ModerationRules moderation;
  private final AdditionRules additions;
  private final DefaultRoomRules defaultRooms;
  private final InviteRules invites;
  private final ExternalRules externals;
  private final AccountRules accounts;
  private final BotRules bots;
  private final ErasureRules erasures;
  private final NameRules names;
  private final WebhookRules webhooks;
  private final ImportRules imports;
  private final AdministratorRules administrators;
  private final CredentialRules credentials;
  private final SsoRules sso;
  private final RetentionRules retention;
  private final HoldRules holds;
  private final PreferenceRules preferences;

  /// Whether the cluster is read-only. This caches the preference `SetReadOnly.PREFERENCE`, because
  /// the flag is checked on every write.
  private boolean isReadOnly;

  ChatRules(ChatState state, ChatLimits limits) {
    this.state = state;
    this.credentials = new CredentialRules(state);
    this.access = new RoomAccess(state);
    this.members = new RoomMemberRules(state, limits, credentials);
    this.rooms = new RoomRules(state, limits, members);
    this.settings = new RoomSettingRules(state);
    this.moderation = new ModerationRules(state, limits, credentials, members);
    this.additions = new AdditionRules(state, limits, members);
    this.defaultRooms = new DefaultRoomRules(state);
    this.messages = new MessageRules(state);
    this.mentions = new MentionRules(state);
    this.imports = new ImportRules(state, rooms, members);
    this.externals = new ExternalRules(state, rooms, members);
    this.invites = new InviteRules(state, members, externals);
    this.webhooks = new WebhookRules(state, access, mentions);
    this.accounts = new AccountRules(state, limits, rooms, members, invites, credentials);
    this.bots = new BotRules(state);
    this.erasures = new ErasureRules(state);
    this.names = new NameRules(state);
    this.administrators = new AdministratorRules(state, credentials);
    this.sso = new SsoRules(state, credentials);
    this.preferences = new PreferenceRules(state, limits);
    this.retention = new RetentionRules(state, imports);
    this.holds = new HoldRules(state);
    this.isReadOnly = state.preference(0, Command.SetReadOnly.PREFERENCE).isPresent();
  }

  boolean isReadOnly() {
    return isReadOnly;
  }

  /// See `ChatMachine.disableOffline`.
  void disableOffline(ChatChange change, long account) {
    state.setDisabled(account, change.time());
    accounts.onDisabled(change, account, RoomOwnership.current(state));
  }

  /// Updates the state to satisfy the rules of the new command version.
  void onVersionRaised() {
    credentials.onVersionRaised();
    accounts.onVersionRaised();
  }

  /// See [CredentialRules#isFromRevokedLogin].
  boolean isFromRevokedLogin(Command.Write write) {
    return credentials.isFromRevokedLogin(write);
  }

  /// Applies a write that is not a duplicate.
  Outcome write(ChatChange change, Command.Write write) {
    if (isReadOnly && !isAllowedWhileReadOnly(write)) {
      return change.reject(RejectionCode.FORBIDDEN, READ_ONLY);
    }
    // Treat an import as having no acting account, which skips the account checks below. The
    // request key of an imported message holds the sender's account, but the message must be stored
    // even if that account is disabled.
    long actor = write instanceof Command.ImportWrite ? 0 : write.request().account();
    // Registrations and operators' writes have no acting account.
    if (actor != 0) {
      if (!isActive(actor)) {
        return change.reject(
            RejectionCode.NOT_LOGGED_IN,
            "this account has been deleted; sign in to another account, or sign up");
      }
      if (state.account(actor).orElseThrow().isDisabled()) {
        return change.reject(RejectionCode.FORBIDDEN, Account.DISABLED);
      }
      Optional<Outcome> rejection = administrators.checkPermission(change, actor, write);
      if (rejection.isPresent()) {
        return rejection.get();
      }
    }
    Outcome outcome =
        sso.check(change, actor, write)
            .or(() -> externals.check(change, actor, write))
            .or(() -> imports.checkLock(change, write))
            .or(() -> holds.check(change, actor, write))
            .orElseGet(() -> apply(change, actor, write));
    if (outcome instanceof Outcome.Done) {
      accounts.endBotPasswords(change, write);
      administrators.record(change, write);
    }
    return outcome;
  }

  /// Applies the command's own rule, without the checks that all writes share.
  Outcome apply(ChatChange change, long actor, Command.Write write) {
    return switch (write) {
      case Command.Register register -> accounts.register(change, register);
      case Command.EnterAsGuest enter -> accounts.enterAsGuest(change, enter);
      case Command.SsoWrite add -> accounts.addIdentity(change, actor, add);
      case Command.SetSsoRequired set -> sso.setRequired(change, set);
      case Command.SetSsoExempt set -> sso.setExempt(change, set);
      case Command.LogoutAll _ -> accounts.logoutAll(change, actor);
      case Command.EndSession end -> accounts.endSession(change, actor, end.session(), end.own());
      case Command.UseTicket use -> accounts.useTicket(change, actor, use);
      case Command.EndAccountSession end ->
          accounts.endSession(change, end.account(), end.session(), 0);
      case Command.SetPassword set -> accounts.setPassword(change, actor, set);
      case Command.ResetPassword reset -> accounts.resetPassword(change, reset);
      case Command.DisableAccount disable -> accounts.disable(change, disable);
      case Command.CreateAccount create -> accounts.create(change, create);
      case Command.CreateAdministrator create -> accounts.createAdministrator(change, create);
      case Command.SetBot set -> bots.set(change, actor, set);
      case Command.SetAdministrator set -> administrators.set(change, set);
      case Command.RenameAccount rename -> names.renameAccount(change, rename);
      case Command.SetExternal set -> externals.set(change, set);
      case Command.SetRegistration set -> invites.setRegistration(change, set);
      case Command.SetRetention set -> retention.set(change, set);
      case Command.SetHold set -> holds.set(change, set);
      case Command.SetReadOnly set -> setReadOnly(change, set.readOnly());
      case Command.GiveRoom give -> members.give(change, give);
      case Command.AddAccounts add -> additions.addByAdministrator(change, actor, add);
      case Command.SetDefaultRoom set -> defaultRooms.set(change, set);
      case Command.RemoveRoom remove -> rooms.delete(change, actor, remove.room());
      case Command.RemoveAccount remove -> accounts.removeAccount(change, remove);
      case Command.RemoveMessages remove -> messages.removeWritten(change, remove);
      case Command.EraseAccount erase -> erasures.erase(change, erase);
      case Command.RemoveFiles remove -> messages.removeFiles(change, actor, remove.files());
      case Command.Announce announce -> announce(change, announce);
      case Command.DeleteAccount delete -> accounts.deleteAccount(change, actor, delete);
      case Command.SetPreference set -> preferences.set(change, actor, set);
      case Command.SetProfile set -> accounts.setProfile(change, actor, set);
      case Command.SetPush set -> accounts.setPush(change, actor, set);
      case Command.EndPush end -> accounts.endPush(change, actor, end.endpoint());
      case Command.Block block -> accounts.block(change, actor, block.blocked());
      case Command.Unblock unblock -> accounts.unblock(change, actor, unblock.blocked());
      case Command.Send send -> send(change, actor, send);
      case Command.Withdraw withdraw -> withdraw(change, actor, withdraw);
      case Command.Edit edit -> edit(change, actor, edit);
      case Command.Delete delete -> delete(change, actor, delete);
      case Command.React react -> react(change, actor, react);
      case Command.Save save -> save(change, actor, save);
      case Command.MarkRead mark -> markRead(change, actor, mark);
      case Command.MarkSeen mark -> markSeen(change, actor, mark);
      case Command.MuteThread mute -> muteThread(change, actor, mute);
      case Command.CreateRoom create -> rooms.create(change, actor, create);
      case Command.CreateGroup create -> rooms.createGroup(change, actor, create);
      case Command.SetRoom set -> settings.setOptions(change, actor, set);
      case Command.JoinRoom join -> members.join(change, actor, join.room());
      case Command.LeaveRoom leave -> members.leave(change, actor, leave);
      case Command.DeleteRoom delete -> rooms.deleteOwn(change, actor, delete.room());
      case Command.Invite invite -> moderation.invite(change, actor, invite);
      case Command.AddMembers add -> additions.addByOwner(change, actor, add);
      case Command.Kick kick -> moderation.kick(change, actor, kick);
      case Command.Ban ban -> moderation.ban(change, actor, ban);
      case Command.Unban unban -> moderation.unban(change, actor, unban);
      case Command.SetInviteCode set -> invites.set(change, actor, set);
      case Command.UseInviteCode use -> invites.use(change, actor, use);
      case Command.SetRole set -> members.setRole(change, actor, set);
      case Command.Pin pin -> settings.pin(change, actor, pin);
      case Command.SetTopic set -> settings.setTopic(change, actor, set);
      case Command.RenameRoom rename -> names.renameRoom(change, actor, rename);
      case Command.SetPrivate set -> settings.setPrivate(change, actor, set);
      case Command.ImportWrite imported -> imports.write(change, imported);
      case Command.WebhookWrite webhook -> webhooks.write(change, actor, webhook);
    };
  }

  /// Returns whether the write is allowed in read-only mode. That mode allows only the command that
  /// turns it on or off, and the writes generated by the servers themselves. A backup made in
  /// read-only mode may miss those generated writes, which is harmless: they were not acknowledged
  /// to any client, and a restored cluster generates them again.
  private static boolean isAllowedWhileReadOnly(Command.Write write) {
    return switch (write) {
      case Command.SetReadOnly _, Command.EndPush _ -> true;
      case Command.SetPreference set -> set.request().account() == 0;
      case Command.DeleteAccount delete -> delete.isOfGuestWhoLeft();
      case Command.Write _ -> false;
    };
  }

  private Outcome setReadOnly(ChatChange change, boolean wanted) {
    if (wanted == isReadOnly) {
      return change.doneWithoutEffect();
    }
    if (wanted) {
      state.setPreference(0, Command.SetReadOnly.PREFERENCE, "true");
    } else {
      state.removePreference(0, Command.SetReadOnly.PREFERENCE);
    }
    isReadOnly = wanted;
    return change.done();
  }

  private Outcome announce(ChatChange change, Command.Announce announce) {
    state.addAnnouncement(
        change.emit(
            part -> new ChatEvent.Announced(change.id(), part, change.time(), announce.text())),
        announce.request().account(),
        announce.seconds() == 0 ? 0 : change.time() + MS_PER_SECOND * announce.seconds());
    return change.done();
  }

  /// Rejects a deletion in a direct conversation if the command includes a reason and the other
  /// participant has blocked `actor`. The reason is shown to that participant, so `actor` could
  /// otherwise use it to get text past the block.
  private Optional<Outcome> checkReason(ChatChange change, long actor, Command.Delete delete) {
    return delete.reason().isPresent()
            && !delete.forMe()
            && !delete.conversation().isRoom()
            && state.isBlocked(delete.conversation().other(actor), actor)
        ? Optional.of(AccountRules.blocked(change))
        : Optional.empty();
  }

  /// See [MessageRules#purge].
  void purge(long id, ConversationId conversation, List<Long> purged, long since) {
    messages.purge(id, conversation, purged, since);
  }

  /// See [RetentionRules#expire]. Nothing expires while all writes are stopped.
  void expire(ChatChange change, List<Long> expired, long since) {
    if (!isReadOnly) {
      retention.expire(change, expired, since);
    }
  }

  /// See [RetentionRules#onTimeJump].
  void onTimeJump() {
    retention.onTimeJump();
  }

  /// Sets the last-seen time of the accounts.
  void seen(List<Long> seen, long time) {
    accounts.seen(seen, time);
  }

  /// Adds or updates login sessions.
  void sessionsSeen(List<Command.SeenSession> seen, long time) {
    accounts.sessionsSeen(seen, time);
  }

  private Outcome send(ChatChange change, long sender, Command.Send send) {
    ConversationId conversation = send.conversation();
    Optional<Outcome> rejection = checkSend(change, sender, conversation);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    Optional<Long> replyToSeq = Optional.empty();
    if (send.replyTo().isPresent()) {
      replyToSeq = seqOf(send.replyTo().get(), conversation);
      if (replyToSeq.isEmpty()) {
        return MessageRules.noSuchMessage(change);
      }
    }
    MessageContent content = send.content();
    if (!content.files().isEmpty() && isAnySent(content.files())) {
      return change.reject(RejectionCode.BAD_REQUEST, Attachment.SENT_ALREADY);
    }
    send.seen().ifPresent(seen -> preferences.keepUnread(change, sender, conversation, seen));
    long seq = state.lastSeq(conversation) + 1;
    Message message =
        new Message(
            change.id(),
            conversation,
            seq,
            sender,
            change.time(),
            replyToSeq.isPresent() ? content : content.withoutBroadcast(),
            send.replyTo(),
            replyToSeq,
            send.request().stored(),
            0,
            false,
            mentions.isToAll(change, send, sender),
            0);
    return mentions.add(change, message, send.audience());
  }

  /// Deletes the withdrawn message, if there is one, under the rules of any deletion.
  private Outcome withdraw(ChatChange change, long actor, Command.Withdraw withdraw) {
    return withdraw
        .message()
        .flatMap(state::messageHeader)
        .filter(message -> !message.deleted())
        .map(message ->
            new Command.Delete(
                withdraw.time(),
                withdraw.request(),
                message.conversation(),
                List.of(message.id()),
                /* forMe= */ false,
                Optional.empty()))
        .map(deletion -> delete(change, actor, deletion))
        .orElseGet(change::done);
  }

  private Outcome edit(ChatChange change, long actor, Command.Edit edit) {
    return checkSend(change, actor, edit.conversation())
        .orElseGet(() -> messages.edit(change, actor, edit));
  }

  private Outcome delete(ChatChange change, long actor, Command.Delete delete) {
    return checkAccess(change, actor, delete.conversation())
        .filter(_ -> !access.mayDeleteAfterLeaving(actor, delete))
        .or(() -> checkReason(change, actor, delete))
        .orElseGet(() -> messages.delete(change, actor, delete));
  }

  private Outcome react(ChatChange change, long actor, Command.React react) {
    return (react.remove()
            ? checkAccess(change, actor, react.conversation())
            : checkReaction(change, actor, react.conversation()))
        .orElseGet(() -> messages.react(change, actor, react));
  }

  /// Returns a rejection if `actor` may not add a reaction. Members may react in a read-only room,
  /// but not in an archived one.
  private Optional<Outcome> checkReaction(
      ChatChange change, long actor, ConversationId conversation) {
    return conversation.isRoom()
        ? access
            .checkAccess(change, actor, conversation.roomId())
            .or(() -> access.checkNotArchived(change, conversation.roomId()))
        : checkSend(change, actor, conversation);
  }

  private Outcome markSeen(ChatChange change, long actor, Command.MarkSeen mark) {
    return checkAccess(change, actor, mark.conversation())
        .orElseGet(() -> mentions.markSeen(change, actor, mark));
  }

  private Outcome muteThread(ChatChange change, long actor, Command.MuteThread mute) {
    return checkAccess(change, actor, mute.conversation())
        .orElseGet(() -> mentions.muteThread(change, actor, mute));
  }

  /// Adds a message to the account's list of saved messages, or removes it from that list. If the
  /// list already has `SAVED_MAX` entries, the messages that the account can no longer read are
  /// dropped to make space. This is automatic because the user has no way to remove such messages.
  private Outcome save(ChatChange change, long account, Command.Save save) {
    Optional<Outcome> rejection = checkAccess(change, account, save.conversation());
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (seqOf(save.message(), save.conversation()).isEmpty()
        || (!save.remove() && !isReadable(account, save.message()))) {
      return MessageRules.noSuchMessage(change);
    }
    List<Long> saved = state.saved(account);
    if (saved.contains(save.message()) != save.remove()) {
      return change.done();
    }
    if (!save.remove() && saved.size() >= SAVED_MAX) {
      List<Long> unreadable =
          saved.stream().filter(message -> !isReadable(account, message)).toList();
      if (unreadable.isEmpty()) {
        return change.reject(
            RejectionCode.LIMIT,
            "you have saved " + SAVED_MAX + " messages, which is the limit; remove one first");
      }
      unreadable.forEach(message -> state.setSaved(account, message, false));
    }
    state.setSaved(account, save.message(), !save.remove());
    return change.done();
  }

  private boolean isReadable(long account, long id) {
    return state
        .messageHeader(id)
        .filter(message ->
            !message.deleted() && !state.isHidden(account, message.conversation(), message.seq()))
        .map(MessageHeader::conversation)
        .filter(in -> !in.isRoom() || state.member(in.roomId(), account).isPresent())
        .isPresent();
  }

  private boolean isAnySent(List<Attachment> files) {
    return Attachment.stored(files).stream().anyMatch(file -> state.isFileSent(file.id()));
  }

  private Outcome markRead(ChatChange change, long reader, Command.MarkRead mark) {
    ConversationId conversation = mark.conversation();
    Optional<Outcome> rejection = checkAccess(change, reader, conversation);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (mark.message() == 0) {
      return change.done();
    }
    Optional<Long> seq = seqOf(mark.message(), conversation);
    if (seq.isEmpty()) {
      return MessageRules.noSuchMessage(change);
    }
    if (seq.get() > state.readSeq(reader, conversation)) {
      state.addMark(change.id(), reader, conversation, seq.get());
      change.emit(
          part -> new ChatEvent.ReadMoved(change.id(), part, conversation, reader, seq.get()));
    }
    return change.done();
  }

  /// Returns a rejection if `sender` may not write to `conversation`. Called for every message.
  private Optional<Outcome> checkSend(ChatChange change, long sender, ConversationId conversation) {
    if (conversation.isRoom()) {
      return access.checkPosting(change, sender, conversation.roomId());
    }
    if (!conversation.isDirectOf(sender)) {
      return Optional.of(notAParticipant(change));
    }
    long receiver = conversation.other(sender);
    if (!isActive(receiver)) {
      return Optional.of(AccountRules.noSuchUser(change));
    }
    return state.isBlocked(receiver, sender)
        ? Optional.of(AccountRules.blocked(change))
        : Optional.empty();
  }

  private boolean isActive(long account) {
    Optional<Account> found = state.account(account);
    return found.isPresent() && !found.get().isDeleted();
  }

  /// Returns a rejection if `account` has no access to `conversation`.
  private Optional<Outcome> checkAccess(
      ChatChange change, long account, ConversationId conversation) {
    if (conversation.isRoom()) {
      return access.checkAccess(change, account, conversation.roomId());
    }
    if (!conversation.isDirectOf(account)) {
      return Optional.of(notAParticipant(change));
    }
    // A conversation with a deleted account can still be read.
    return state.account(conversation.other(account)).isPresent()
        ? Optional.empty()
        : Optional.of(AccountRules.noSuchUser(change));
  }

  /// Rejects a command for a direct conversation that the acting account is not part of. Clients
  /// cannot cause this, because servers derive the conversation from the signed-in account.
  private static Outcome notAParticipant(ChatChange change) {
    return change.reject(
        RejectionCode.BAD_REQUEST, "you are not a participant of that conversation");
  }

  private Optional<Long> seqOf(long message, ConversationId conversation) {
    return state
        .messageHeader(message)
        .filter(found -> found.conversation().equals(conversation))
        .map(MessageHeader::seq);
  }
}
