package holdfast.service.write;

import static holdfast.service.write.WriteHandler.UNSTAMPED;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.NameSyntax;
import holdfast.api.RoomRoles;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.Timelines;
import holdfast.chat.model.Webhook;
import holdfast.service.files.FileService;
import holdfast.service.request.Audiences;
import holdfast.service.request.NameResolver;
import holdfast.session.Login;
import holdfast.storage.Reads;
import holdfast.storage.chat.SentMessageSearch;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/// Builds the command for a write request. The command's timestamp is left unset, because the
/// primary assigns it. Names are resolved to ids, because commands refer to accounts, rooms and
/// messages by immutable ids (DESIGN, "Determinism and time"). Thread-safe; may block on the read
/// pool.
public final class WriteCommands {
  /// Variation selector for the coloured form of the previous character.
  private static final int EMOJI_SELECTOR = 0xFE0F;

  /// Variation selector for the black and white form.
  private static final int TEXT_SELECTOR = 0xFE0E;

  /// Combining character that draws a keycap around the previous character.
  private static final int KEYCAP = 0x20E3;

  private static final int ASCII_END = 0x80;

  /// Maximum length of an emoji in a request. A normalized emoji must not exceed it, so that
  /// clients can send back any emoji they receive.
  private static final int EMOJI_CHARACTERS_MAX = 16;

  /// Maximum number of database reads in which a withdrawal looks for its message.
  private static final int SEARCH_STEPS_MAX = 16;

  private final NameResolver names;
  private final Reads reads;
  private final FileService files;
  private final Audiences audiences;

  public WriteCommands(NameResolver names, Reads reads, FileService files, Audiences audiences) {
    this.names = names;
    this.reads = reads;
    this.files = files;
    this.audiences = audiences;
  }

  public Command.Write command(ClientRequest.PlainWrite write, Login login, RequestKey key)
      throws RequestRejectedException, InterruptedException {
    return switch (write) {
      case ClientRequest.MessageWrite message -> messageCommand(message, login, key);
      case ClientRequest.RoomWrite room -> roomCommand(room, login, key);
      case ClientRequest.EndSession end ->
          new Command.EndSession(UNSTAMPED, key, end.session(), login.session());
      case ClientRequest.SetPreference set ->
          new Command.SetPreference(
              UNSTAMPED, key, set.name(), set.value(), set.add(), set.remove());
      case ClientRequest.SetProfile set ->
          new Command.SetProfile(
              UNSTAMPED,
              key,
              set.name(),
              NameSyntax.foldForSearch(set.name().orElse("")),
              set.face());
      case ClientRequest.Block block ->
          new Command.Block(UNSTAMPED, key, names.account(block.username(), login));
      case ClientRequest.Unblock unblock ->
          new Command.Unblock(UNSTAMPED, key, names.account(unblock.username(), login));
    };
  }

  private Command.Write messageCommand(
      ClientRequest.MessageWrite write, Login login, RequestKey key)
      throws RequestRejectedException, InterruptedException {
    return switch (write) {
      case ClientRequest.Send send -> send(send, login, key);
      case ClientRequest.Edit edit -> {
        ConversationId conversation =
            names.forWrite(key).conversationOfMessage(edit.conversation(), login);
        yield new Command.Edit(
            UNSTAMPED,
            key,
            conversation,
            names.messageAt(conversation, edit.seq()).id(),
            edit.text(),
            edit.oldText().map(Command.Edit::digestOf));
      }
      case ClientRequest.Withdraw withdraw -> {
        if (withdraw.header().requestId().isEmpty()) {
          throw new RequestRejectedException(
              ErrorCode.BAD_REQUEST,
              "`request_id` is missing; give that of the message to withdraw");
        }
        yield withdraw(key);
      }
      case ClientRequest.Delete delete -> delete(delete, login, key);
      case ClientRequest.React react -> {
        ConversationId conversation =
            names.forWrite(key).conversationOfMessage(react.conversation(), login);
        yield new Command.React(
            UNSTAMPED,
            key,
            conversation,
            names.messageAt(conversation, react.seq()).id(),
            normalizeEmoji(react.emoji()),
            react.remove());
      }
      case ClientRequest.Save save -> {
        ConversationId conversation =
            names.forWrite(key).conversationOfMessage(save.conversation(), login);
        long message = names.messageAt(conversation, save.seq()).id();
        yield new Command.Save(UNSTAMPED, key, conversation, message, save.remove());
      }
      case ClientRequest.MarkRead mark -> markRead(mark, login, key);
      case ClientRequest.MarkSeen mark -> {
        ConversationId conversation =
            names.forWrite(key).conversationOfMessage(mark.conversation(), login);
        long expired = reads.run(view -> view.index().expired(conversation).seq());
        List<Long> seqs = mark.seqs().stream().filter(seq -> seq > expired).toList();
        yield new Command.MarkSeen(UNSTAMPED, key, conversation, ids(conversation, seqs));
      }
      case ClientRequest.MuteThread mute -> {
        ConversationId conversation =
            names.forWrite(key).conversationOfMessage(mute.conversation(), login);
        Message message = names.messageInThread(conversation, mute.seq());
        long root = reads.run(view -> view.threads().root(message)).orElse(message).id();
        yield new Command.MuteThread(UNSTAMPED, key, conversation, root, mute.remove());
      }
    };
  }

  /// Looks for the withdrawn message among those after `since`, because the deduplication table may
  /// have forgotten it. If it is not found, `since` advances past the messages that were examined,
  /// and the table decides about the rest.
  private Command.Write withdraw(RequestKey key) {
    Timelines timelines = reads.timelines();
    Optional<Long> since =
        key.since().filter(id -> !timelines.isLost(id) && !timelines.isAhead(id));
    if (since.isEmpty()) {
      return new Command.Withdraw(UNSTAMPED, key, Optional.empty());
    }
    SentMessageSearch.Step step = reads.sentMessage(key.withdrawn(), since.get());
    for (int steps = 1; step.more() && steps < SEARCH_STEPS_MAX; steps++) {
      step = reads.sentMessage(key.withdrawn(), step.lastId());
    }
    return new Command.Withdraw(UNSTAMPED, key.withSince(step.lastId()), step.message());
  }

  private Command.Write delete(ClientRequest.Delete delete, Login login, RequestKey key)
      throws RequestRejectedException {
    ConversationId conversation =
        names.forWrite(key).conversationOfOwnMessages(delete.conversation(), delete.seqs(), login);
    return new Command.Delete(
        UNSTAMPED,
        key,
        conversation,
        ids(conversation, delete.seqs()),
        delete.forMe(),
        delete.reason());
  }

  /// Returns the ids of the messages with these seqs, in ascending order.
  private List<Long> ids(ConversationId conversation, List<Long> seqs)
      throws RequestRejectedException {
    TreeSet<Long> messages = new TreeSet<>();
    for (long seq : new TreeSet<>(seqs)) {
      messages.add(names.messageAt(conversation, seq).id());
    }
    return List.copyOf(messages);
  }

  private Command.Write send(ClientRequest.Send send, Login login, RequestKey key)
      throws RequestRejectedException, InterruptedException {
    ConversationId conversation;
    Optional<Message> parent = Optional.empty();
    if (send.replyTo().isEmpty()) {
      conversation = names.forWrite(key).conversation(send.to(), login);
    } else {
      conversation = names.forWrite(key).conversationOfMessage(send.to(), login);
      parent = Optional.of(names.messageInThread(conversation, send.replyTo().get()));
    }
    Optional<Audience> audience =
        conversation.isRoom()
            ? audiences.ofMessage(send.text(), send.notice() ? Optional.empty() : parent)
            : Optional.empty();
    Optional<Long> replyTo = parent.map(Message::id);
    reads.endTurn(); // Attaching files waits for other servers.
    List<Attachment> attachments =
        send.files().isEmpty() ? List.of() : files.attach(login.account(), send.files());
    boolean broadcast = send.broadcast() && conversation.isRoom();
    MessageContent content = new MessageContent(send.text(), send.notice(), attachments, broadcast);
    return new Command.Send(UNSTAMPED, key, conversation, content, replyTo, audience, send.seen());
  }

  private Command.Write markRead(ClientRequest.MarkRead mark, Login login, RequestKey key)
      throws RequestRejectedException {
    ConversationId conversation = names.forWrite(key).conversation(mark.conversation(), login);
    // If the seq is beyond the last message, mark everything up to the last message as read.
    long seq = Math.min(mark.seq(), reads.run(view -> view.index().lastSeq(conversation)));
    Optional<Message> found = reads.run(view -> view.messages().at(conversation, seq));
    // Expired messages count as read.
    if (found.isEmpty() && seq > reads.run(view -> view.index().expired(conversation).seq())) {
      throw NameResolver.noSuchMessage(seq);
    }
    long message = found.map(Message::id).orElse(0L);
    return new Command.MarkRead(UNSTAMPED, key, conversation, message);
  }

  private Command.Write roomCommand(ClientRequest.RoomWrite write, Login login, RequestKey key)
      throws RequestRejectedException {
    return switch (write) {
      case ClientRequest.CreateRoom create ->
          new Command.CreateRoom(UNSTAMPED, key, create.room(), create.topic(), create.isPrivate());
      case ClientRequest.CreateGroup group ->
          new Command.CreateGroup(
              UNSTAMPED, key, group.room(), group.title(), accounts(group.usernames(), login));
      case ClientRequest.SetRoom set -> setRoom(set, login, key);
      case ClientRequest.JoinRoom join ->
          new Command.JoinRoom(UNSTAMPED, key, names.room(join.room(), login));
      case ClientRequest.LeaveRoom leave ->
          new Command.LeaveRoom(
              UNSTAMPED, key, names.forWrite(key).room(leave.room(), login), leave.reason());
      case ClientRequest.DeleteRoom delete ->
          new Command.DeleteRoom(UNSTAMPED, key, names.forWrite(key).room(delete.room(), login));
      // Resolve the account before the room, because PROTOCOL specifies that order of errors.
      case ClientRequest.Invite invite -> {
        long account = names.account(invite.username(), login);
        yield new Command.Invite(
            UNSTAMPED, key, names.forWrite(key).room(invite.room(), login), account);
      }
      case ClientRequest.AddMembers add -> {
        List<Long> accounts = accounts(add.usernames(), login);
        yield new Command.AddMembers(
            UNSTAMPED, key, names.forWrite(key).room(add.room(), login), accounts);
      }
      case ClientRequest.Kick kick -> {
        long account = names.account(kick.username(), login);
        yield new Command.Kick(
            UNSTAMPED, key, names.forWrite(key).room(kick.room(), login), account, kick.reason());
      }
      case ClientRequest.Ban ban -> {
        long account = names.account(ban.username(), login);
        yield new Command.Ban(UNSTAMPED, key, names.forWrite(key).room(ban.room(), login), account);
      }
      case ClientRequest.Unban unban -> {
        long account = names.account(unban.username(), login);
        yield new Command.Unban(
            UNSTAMPED, key, names.forWrite(key).room(unban.room(), login), account);
      }
      case ClientRequest.SetRole set -> {
        long account = names.account(set.username(), login);
        yield new Command.SetRole(
            UNSTAMPED,
            key,
            names.forWrite(key).room(set.room(), login),
            account,
            RoomRoles.of(set.role()).orElseThrow());
      }
      case ClientRequest.Pin pin -> pin(pin.room(), pin.seq(), false, login, key);
      case ClientRequest.Unpin unpin -> pin(unpin.room(), unpin.seq(), true, login, key);
      case ClientRequest.SetTopic set ->
          new Command.SetTopic(
              UNSTAMPED, key, names.forWrite(key).room(set.room(), login), set.topic());
      case ClientRequest.RenameRoom rename ->
          new Command.RenameRoom(
              UNSTAMPED, key, names.forWrite(key).room(rename.room(), login), rename.name());
      case ClientRequest.SetPrivate set ->
          new Command.SetPrivate(
              UNSTAMPED, key, names.forWrite(key).room(set.room(), login), set.isPrivate());
      case ClientRequest.CreateWebhook create ->
          new Command.CreateWebhook(
              UNSTAMPED,
              key,
              names.forWrite(key).room(create.room(), login),
              Webhook.digest(create.secret()),
              create.name());
      case ClientRequest.EndWebhook end ->
          new Command.EndWebhook(
              UNSTAMPED, key, names.forWrite(key).room(end.room(), login), end.webhook());
      case ClientRequest.SetInviteCode set ->
          new Command.SetInviteCode(
              UNSTAMPED,
              key,
              set.uses() == 0
                  ? InviteCode.digestToRevoke(set.inviteCode())
                  : InviteCode.digest(set.inviteCode()),
              names.forWrite(key).room(set.room(), login),
              set.uses(),
              set.days());
    };
  }

  private List<Long> accounts(List<String> usernames, Login login) throws RequestRejectedException {
    List<Long> accounts = new ArrayList<>();
    for (String username : usernames) {
      accounts.add(names.account(username, login));
    }
    return accounts;
  }

  private Command.Write setRoom(ClientRequest.SetRoom set, Login login, RequestKey key)
      throws RequestRejectedException {
    long room = names.forWrite(key).room(set.room(), login);
    return new Command.SetRoom(
        UNSTAMPED,
        key,
        room,
        set.title(),
        set.posting().flatMap(RoomOptions.Posting::of),
        set.reserveAll());
  }

  private Command.Write pin(String room, long seq, boolean remove, Login login, RequestKey key)
      throws RequestRejectedException {
    ConversationId conversation = names.forWrite(key).conversationOfMessage(room, login);
    return new Command.Pin(
        UNSTAMPED, key, conversation.roomId(), names.messageAt(conversation, seq).id(), remove);
  }

  /// Normalizes an emoji to the form that emoji keyboards send ("fully-qualified" in Unicode's
  /// emoji-test.txt). That makes ❤ and ❤️, which differ in an invisible character, the same
  /// reaction.
  static String normalizeEmoji(String emoji) {
    int[] codePoints =
        emoji.codePoints().filter(codePoint -> codePoint != EMOJI_SELECTOR).toArray();
    StringBuilder normalized = new StringBuilder();
    for (int i = 0; i < codePoints.length; i++) {
      int next = i + 1 < codePoints.length ? codePoints[i + 1] : 0;
      normalized.appendCodePoint(codePoints[i]);
      boolean isTextByDefault =
          codePoints[i] >= ASCII_END
              && Character.isEmoji(codePoints[i])
              && !Character.isEmojiPresentation(codePoints[i]);
      if (next == KEYCAP
          || (isTextByDefault && next != TEXT_SELECTOR && !Character.isEmojiModifier(next))) {
        normalized.appendCodePoint(EMOJI_SELECTOR);
      }
    }
    return normalized.codePointCount(0, normalized.length()) > EMOJI_CHARACTERS_MAX
        ? emoji
        : normalized.toString();
  }
}
