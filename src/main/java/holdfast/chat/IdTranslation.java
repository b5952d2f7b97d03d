package holdfast.chat;

import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.RequestKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;

/// Rewrites a client's write from a lost timeline, so that it can be replayed in the current one.
/// Ids are log positions, so the same account, room or message may have a different id in each
/// timeline. The request id and the payload digest are unchanged. The login is left out: the write
/// may have been acknowledged, so a later sign-out must not undo it.
public final class IdTranslation {
  private final LongFunction<Optional<Long>> ids;
  private final Optional<Long> since;

  private IdTranslation(LongFunction<Optional<Long>> ids, Optional<Long> since) {
    this.ids = ids;
    this.since = since;
  }

  /// Returns `command` with each id translated by the function `ids`. Returns empty if a required
  /// id has no translation, or if the command must not be replayed.
  ///
  /// @param since the last command that both timelines have in common. It replaces the write's own
  ///   `since`, unless that is earlier: the write may be a retry whose first attempt they share
  public static Optional<Command.Write> of(
      Command.Write command, LongFunction<Optional<Long>> ids, Optional<Long> since) {
    return new IdTranslation(ids, since).write(command);
  }

  /// Translates the account of a request key. Returns empty if it has no translation.
  public static Optional<RequestKey> of(RequestKey request, LongFunction<Optional<Long>> ids) {
    return new IdTranslation(ids, Optional.empty()).request(request);
  }

  private Optional<RequestKey> request(RequestKey key) {
    Optional<Long> earliest = since.map(common -> Math.min(common, key.since().orElse(common)));
    return (key.username().isPresent() || key.account() == 0
            ? Optional.of(key.account())
            : ids.apply(key.account()))
        .map(account ->
            new RequestKey(account, key.username(), key.requestId(), key.payload(), earliest));
  }

  private Optional<Command.Write> write(Command.Write command) {
    return request(command.request()).flatMap(key -> write(command, key));
  }

  private Optional<Command.Write> write(Command.Write command, RequestKey key) {
    return switch (command) {
      case Command.Register c -> register(c, key);
      case Command.EnterAsGuest c -> Optional.of(new Command.EnterAsGuest(c.time(), key));
      case Command.SsoWrite c -> Optional.of(ssoWrite(c, key));
      case Command.LogoutAll c -> Optional.of(new Command.LogoutAll(c.time(), key));
      case Command.EndSession c ->
          Optional.of(new Command.EndSession(c.time(), key, c.session(), c.own()));
      // A sign-in ticket is short-lived and will have expired, so it is not replayed.
      case Command.UseTicket _ -> Optional.empty();
      case Command.SetPassword c ->
          Optional.of(new Command.SetPassword(c.time(), key, c.passwordHash(), c.verified()));
      case Command.OperatorWrite c -> operatorWrite(c, key);
      case Command.DeleteAccount c ->
          Optional.of(new Command.DeleteAccount(c.time(), key, c.verified(), existing(c.rooms())));
      case Command.SetPreference c ->
          Optional.of(
              new Command.SetPreference(c.time(), key, c.name(), c.value(), c.add(), c.remove()));
      case Command.SetProfile c ->
          Optional.of(new Command.SetProfile(c.time(), key, c.name(), c.folded(), c.face()));
      case Command.SetPush c -> Optional.of(setPush(c, key));
      case Command.EndPush c -> Optional.of(new Command.EndPush(c.time(), key, c.endpoint()));
      case Command.Block c ->
          ids.apply(c.blocked()).map(target -> new Command.Block(c.time(), key, target));
      case Command.Unblock c ->
          ids.apply(c.blocked()).map(target -> new Command.Unblock(c.time(), key, target));
      case Command.Send c -> send(c, key);
      case Command.Edit c ->
          messageRef(c.conversation(), c.message())
              .map(at ->
                  new Command.Edit(
                      c.time(), key, at.conversation, at.message, c.text(), c.oldText()));
      case Command.Withdraw c ->
          Optional.of(new Command.Withdraw(c.time(), key, c.message().flatMap(ids::apply)));
      case Command.Delete c -> delete(c, key);
      case Command.React c -> react(c, key);
      case Command.Save c ->
          messageRef(c.conversation(), c.message())
              .map(at -> new Command.Save(c.time(), key, at.conversation, at.message, c.remove()));
      case Command.MarkRead c -> markRead(c, key);
      case Command.MarkSeen c -> markSeen(c, key);
      case Command.MuteThread c -> muteThread(c, key);
      case Command.CreateRoom c ->
          Optional.of(new Command.CreateRoom(c.time(), key, c.room(), c.topic(), c.isPrivate()));
      case Command.CreateGroup c -> createGroup(c, key);
      case Command.SetRoom c -> setRoom(c, key);
      case Command.JoinRoom c ->
          ids.apply(c.room()).map(room -> new Command.JoinRoom(c.time(), key, room));
      case Command.LeaveRoom c ->
          ids.apply(c.room()).map(room -> new Command.LeaveRoom(c.time(), key, room, c.reason()));
      case Command.DeleteRoom c ->
          ids.apply(c.room()).map(room -> new Command.DeleteRoom(c.time(), key, room));
      case Command.Invite c ->
          both(c.room(), c.account())
              .map(of -> new Command.Invite(c.time(), key, of.getFirst(), of.getLast()));
      case Command.Kick c -> kick(c, key);
      case Command.Ban c ->
          both(c.room(), c.account())
              .map(of -> new Command.Ban(c.time(), key, of.getFirst(), of.getLast()));
      case Command.Unban c ->
          both(c.room(), c.account())
              .map(of -> new Command.Unban(c.time(), key, of.getFirst(), of.getLast()));
      case Command.SetInviteCode c -> setInviteCode(c, key);
      case Command.UseInviteCode c ->
          Optional.of(new Command.UseInviteCode(c.time(), key, c.code()));
      case Command.SetRole c ->
          both(c.room(), c.account())
              .map(of -> new Command.SetRole(c.time(), key, of.getFirst(), of.getLast(), c.role()));
      case Command.Pin c -> pin(c, key);
      case Command.SetTopic c ->
          ids.apply(c.room()).map(room -> new Command.SetTopic(c.time(), key, room, c.topic()));
      case Command.SetPrivate c -> setPrivate(c, key);
      case Command.WebhookWrite c -> webhookWrite(c, key);
      case Command.ImportWrite c -> importWrite(c, key);
    };
  }

  /// Translates a write that is part of an import. These writes are replayed because users' later
  /// writes may refer to the imported accounts and rooms. `ImportRules` skips whatever the current
  /// timeline already has.
  private Optional<Command.Write> importWrite(Command.ImportWrite command, RequestKey key) {
    return switch (command) {
      case Command.ImportAccount c ->
          Optional.of(
              new Command.ImportAccount(
                  c.time(),
                  key,
                  c.source(),
                  c.item(),
                  c.username(),
                  c.name(),
                  c.folded(),
                  c.disabled(),
                  c.existing(),
                  c.face()));
      case Command.ImportRoom c ->
          Optional.of(
              new Command.ImportRoom(
                  c.time(),
                  key,
                  c.source(),
                  c.item(),
                  c.room(),
                  c.topic(),
                  c.isPrivate(),
                  c.options()));
      case Command.ImportDirect c ->
          conversation(c.conversation())
              .map(translated ->
                  new Command.ImportDirect(c.time(), key, c.source(), c.item(), translated));
      case Command.ImportMessage c ->
          conversation(c.conversation()).map(translated -> importMessage(c, key, translated));
      case Command.ImportMember c ->
          conversation(c.conversation())
              .flatMap(translated ->
                  ids.apply(c.account())
                      .map(target ->
                          new Command.ImportMember(c.time(), key, translated, target, c.owner())));
      case Command.EndImport c ->
          Optional.of(new Command.EndImport(c.time(), key, c.item(), c.pins(), c.abandon()));
      case Command.IssueClaim c ->
          ids.apply(c.account())
              .map(target -> new Command.IssueClaim(c.time(), key, target, c.passwordHash()));
    };
  }

  private Command.Write importMessage(
      Command.ImportMessage c, RequestKey key, ConversationId conversation) {
    List<Command.ImportedReaction> reactions =
        c.reactions().stream()
            .flatMap(one ->
                ids
                    .apply(one.account())
                    .map(id -> new Command.ImportedReaction(one.emoji(), id))
                    .stream())
            .toList();
    return new Command.ImportMessage(
        c.time(),
        key,
        conversation,
        c.seq(),
        c.text(),
        c.replyTo(),
        c.edited(),
        c.deleted(),
        c.notice(),
        reactions,
        c.files(),
        c.originalTime(),
        c.broadcast());
  }

  /// Translates an operator's write, or returns empty if it must not be replayed. A write is
  /// replayed only if it restricts access or stops deletions, or if later writes by users may
  /// depend on it. All other writes are dropped, because replaying them could overwrite a password
  /// or a setting that has been changed since. The operator has to issue them again.
  private Optional<Command.Write> operatorWrite(Command.OperatorWrite command, RequestKey key) {
    return switch (command) {
      case Command.DisableAccount c when c.disabled() ->
          ids.apply(c.account())
              .map(target -> new Command.DisableAccount(c.time(), key, target, true));
      case Command.SetAdministrator c when c.remove() ->
          ids.apply(c.account())
              .map(target -> new Command.SetAdministrator(c.time(), key, target, true));
      case Command.SetRetention c when c.ageMs() == 0 ->
          Optional.of(new Command.SetRetention(c.time(), key, 0));
      case Command.SetSsoRequired c when c.required() ->
          Optional.of(new Command.SetSsoRequired(c.time(), key, true));
      case Command.SetSsoExempt c when c.remove() ->
          ids.apply(c.account())
              .map(target -> new Command.SetSsoExempt(c.time(), key, target, true));
      case Command.EndAccountSession c ->
          ids.apply(c.account())
              .map(target -> new Command.EndAccountSession(c.time(), key, target, c.session()));
      case Command.RemoveRoom c ->
          ids.apply(c.room()).map(room -> new Command.RemoveRoom(c.time(), key, room));
      case Command.RemoveAccount c ->
          ids.apply(c.account())
              .map(target ->
                  new Command.RemoveAccount(
                      c.time(), key, target, existing(c.rooms()), c.messages()));
      case Command.RemoveMessages c ->
          conversation(c.conversation())
              .flatMap(translated ->
                  ids.apply(c.account())
                      .map(author ->
                          new Command.RemoveMessages(
                              c.time(), key, author, translated, existing(c.messages()))));
      case Command.RemoveFiles c -> Optional.of(new Command.RemoveFiles(c.time(), key, c.files()));
      case Command.CreateAccount c ->
          Optional.of(
              new Command.CreateAccount(c.time(), key, c.username(), c.passwordHash(), c.bot()));
      case Command.GiveRoom c ->
          both(c.room(), c.account())
              .map(of -> new Command.GiveRoom(c.time(), key, of.getFirst(), of.getLast()));
      case Command.DisableAccount _,
          Command.CreateAdministrator _,
          Command.SetAdministrator _,
          Command.ResetPassword _,
          Command.SetRegistration _,
          Command.SetReadOnly _,
          Command.SetRetention _,
          Command.SsoPolicyWrite _,
          Command.Announce _ ->
          Optional.empty();
    };
  }

  private static Command.Write ssoWrite(Command.SsoWrite command, RequestKey key) {
    return switch (command) {
      case Command.SsoRegister c ->
          new Command.SsoRegister(c.time(), key, c.identity(), c.name(), c.folded());
      case Command.SsoLink c -> new Command.SsoLink(c.time(), key, c.identity(), c.verified());
    };
  }

  private Optional<Command.Write> webhookWrite(Command.WebhookWrite command, RequestKey key) {
    return switch (command) {
      case Command.CreateWebhook c ->
          ids.apply(c.room())
              .map(room -> new Command.CreateWebhook(c.time(), key, room, c.secret(), c.name()));
      case Command.EndWebhook c ->
          ids.apply(c.room()).map(room -> new Command.EndWebhook(c.time(), key, room, c.webhook()));
      case Command.PostWebhook c ->
          Optional.of(
              new Command.PostWebhook(
                  c.time(), key, c.secret(), c.text(), c.audience().map(this::audience)));
    };
  }

  private Optional<Command.Write> register(Command.Register register, RequestKey key) {
    return (register.guest() == 0 ? Optional.of(0L) : ids.apply(register.guest()))
        .map(guest ->
            new Command.Register(
                register.time(),
                key,
                register.passwordHash(),
                register.inviteCode(),
                guest,
                register.general()));
  }

  private Optional<Command.Write> send(Command.Send send, RequestKey key) {
    Optional<ConversationId> conversation = conversation(send.conversation());
    Optional<Long> replyTo = send.replyTo().flatMap(ids::apply);
    if (conversation.isEmpty() || replyTo.isPresent() != send.replyTo().isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        new Command.Send(
            send.time(),
            key,
            conversation.get(),
            send.content(),
            replyTo,
            send.audience().map(this::audience),
            // The seq belongs to the lost timeline. In this one, only the read position is known.
            send.seen().map(_ -> 0L)));
  }

  /// Translates the ids of the accounts to be notified of a message. An account without a
  /// translation is left out, so that the message itself can still be replayed.
  private Audience audience(Audience audience) {
    return new Audience(
        existing(audience.accounts()),
        audience.all(),
        audience.thread() == 0 ? 0 : ids.apply(audience.thread()).orElse(0L),
        existing(audience.named()));
  }

  private Optional<Command.Write> react(Command.React react, RequestKey key) {
    return messageRef(react.conversation(), react.message())
        .map(at ->
            new Command.React(
                react.time(), key, at.conversation, at.message, react.emoji(), react.remove()));
  }

  private Optional<Command.Write> markSeen(Command.MarkSeen mark, RequestKey key) {
    return conversation(mark.conversation())
        .map(translated ->
            new Command.MarkSeen(mark.time(), key, translated, existing(mark.messages())));
  }

  private Optional<Command.Write> muteThread(Command.MuteThread mute, RequestKey key) {
    return messageRef(mute.conversation(), mute.root())
        .map(at ->
            new Command.MuteThread(mute.time(), key, at.conversation, at.message, mute.remove()));
  }

  /// Translates the ids that have a translation, and drops the others.
  private List<Long> existing(List<Long> old) {
    return old.stream().flatMap(id -> ids.apply(id).stream()).toList();
  }

  private static Command.Write setPush(Command.SetPush set, RequestKey key) {
    return new Command.SetPush(set.time(), key, set.session(), set.subscription());
  }

  /// Translates the room of an invite code. Room 0 means that the code has no room, and is left
  /// unchanged.
  private Optional<Command.Write> setInviteCode(Command.SetInviteCode set, RequestKey key) {
    return (set.room() == 0 ? Optional.of(0L) : ids.apply(set.room()))
        .map(room ->
            new Command.SetInviteCode(set.time(), key, set.code(), room, set.uses(), set.days()));
  }

  private Optional<Command.Write> kick(Command.Kick kick, RequestKey key) {
    return both(kick.room(), kick.account())
        .map(of -> new Command.Kick(kick.time(), key, of.getFirst(), of.getLast(), kick.reason()));
  }

  private Optional<Command.Write> pin(Command.Pin pin, RequestKey key) {
    return messageRef(ConversationId.room(pin.room()), pin.message())
        .map(at ->
            new Command.Pin(pin.time(), key, at.conversation.roomId(), at.message, pin.remove()));
  }

  private Optional<Command.Write> createGroup(Command.CreateGroup group, RequestKey key) {
    return Optional.of(
        new Command.CreateGroup(
            group.time(), key, group.room(), group.title(), existing(group.accounts())));
  }

  private Optional<Command.Write> setRoom(Command.SetRoom set, RequestKey key) {
    return ids.apply(set.room())
        .map(room -> new Command.SetRoom(set.time(), key, room, set.title(), set.posting()));
  }

  private Optional<Command.Write> setPrivate(Command.SetPrivate set, RequestKey key) {
    return ids.apply(set.room())
        .map(room -> new Command.SetPrivate(set.time(), key, room, set.isPrivate()));
  }

  private Optional<Command.Write> delete(Command.Delete delete, RequestKey key) {
    return conversation(delete.conversation())
        .flatMap(conversation ->
            all(delete.messages())
                .map(messages ->
                    new Command.Delete(
                        delete.time(),
                        key,
                        conversation,
                        messages,
                        delete.forMe(),
                        delete.reason())));
  }

  /// Translates a MARK_READ. A message id of 0 means that the conversation was empty, and needs no
  /// translation.
  private Optional<Command.Write> markRead(Command.MarkRead mark, RequestKey key) {
    if (mark.message() == 0) {
      return conversation(mark.conversation())
          .map(conversation -> new Command.MarkRead(mark.time(), key, conversation, 0));
    }
    return messageRef(mark.conversation(), mark.message())
        .map(at -> new Command.MarkRead(mark.time(), key, at.conversation, at.message));
  }

  private record MessageRef(ConversationId conversation, long message) {}

  private Optional<MessageRef> messageRef(ConversationId conversation, long message) {
    return conversation(conversation)
        .flatMap(translated -> ids.apply(message).map(id -> new MessageRef(translated, id)));
  }

  private Optional<ConversationId> conversation(ConversationId conversation) {
    return conversation.isRoom()
        ? ids.apply(conversation.roomId()).map(ConversationId::room)
        : both(conversation.low(), conversation.high())
            .map(of -> ConversationId.direct(of.getFirst(), of.getLast()));
  }

  private Optional<List<Long>> both(long one, long other) {
    return all(List.of(one, other));
  }

  private Optional<List<Long>> all(List<Long> old) {
    List<Long> found = new ArrayList<>();
    for (long id : old) {
      Optional<Long> mapped = ids.apply(id);
      if (mapped.isEmpty()) {
        return Optional.empty();
      }
      found.add(mapped.get());
    }
    return Optional.of(found);
  }
}
