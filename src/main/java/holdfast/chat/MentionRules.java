package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.MessageFlag;
import holdfast.chat.model.Outcome;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Stores new messages, and records which accounts are notified of them.
///
/// Normally the command's [Audience] lists the accounts to notify. If the command has no audience,
/// its text is parsed for mentions as in release 1.0.0. This parsing must never change: logs
/// contain commands without an audience, and old and new servers must apply them identically during
/// an upgrade.
final class MentionRules {
  /// The minimum interval between two mentions of all members in the same room.
  private static final long MENTION_ALL_INTERVAL_MS = 60_000;

  /// The words that mention all members of a room, as in `@all`, unless an account has that word as
  /// its username. Used only for commands without an [Audience].
  private static final Set<String> ALL_IN_VERSION_1 = Set.of("all", "here");

  private final ChatState state;

  MentionRules(ChatState state) {
    this.state = state;
  }

  /// Returns whether a new message mentions all members of its room. Such a mention is ignored if
  /// the message is a notice, if `RoomOptions.allowsAll` denies it to its sender, or if the room
  /// has had another one within `MENTION_ALL_INTERVAL_MS`.
  boolean isToAll(ChatChange change, Command.Send send, long sender) {
    MessageContent content = send.content();
    return !content.notice()
        && send.conversation().isRoom()
        && (send.audience().isPresent() ? send.audience().get().all() : namesAll(content.text()))
        && allowsAll(send.conversation().roomId(), sender)
        && mayMentionAll(change, send.conversation());
  }

  private boolean allowsAll(long room, long sender) {
    return state
        .roomOptions(room)
        .allowsAll(
            state.account(sender).orElseThrow(), state.member(room, sender).orElseThrow().role());
  }

  /// Returns whether a webhook's new message mentions all members of `room`.
  boolean isToAll(ChatChange change, Command.PostWebhook post, ConversationId room) {
    return post.audience().filter(Audience::all).isPresent() && mayMentionAll(change, room);
  }

  private boolean namesAll(String text) {
    return Mentions.namesIn(text).stream()
        .anyMatch(name -> ALL_IN_VERSION_1.contains(name) && state.accountNamed(name).isEmpty());
  }

  private boolean mayMentionAll(ChatChange change, ConversationId room) {
    return state
        .lastMentionOfAll(room)
        .flatMap(state::message)
        .filter(last -> change.time() - last.time() < MENTION_ALL_INTERVAL_MS)
        .isEmpty();
  }

  /// Stores a message with its mentions, and emits its event.
  Outcome add(ChatChange change, Message message, Optional<Audience> audience) {
    ConversationId conversation = message.conversation();
    state.addMessage(message);
    List<Long> notified = conversation.isRoom() ? addMentions(message, audience) : List.of();
    Optional<Long> root =
        message.replyToSeq().isEmpty()
            ? Optional.empty()
            : Optional.of(state.threadRoot(conversation, message.replyToSeq().get()));
    change.emit(_ -> ChatEvent.MessageSent.of(message, root, notified));
    return new Outcome.Sent(change.id(), conversation, message.seq(), change.time());
  }

  /// Records the message's mentions. Returns the account ids of the members who are notified
  /// individually, in ascending order.
  private List<Long> addMentions(Message message, Optional<Audience> audience) {
    if (audience.isEmpty() && !Mentions.mayBeIn(message.text())) {
      return List.of();
    }
    long room = message.conversation().roomId();
    List<Long> notified =
        audience.map(Audience::accounts).orElseGet(() -> namedInText(message)).stream()
            .filter(account -> account != message.sender())
            .filter(account -> state.member(room, account).isPresent())
            .sorted()
            .toList();
    if (message.toAll()) {
      addMention(message, ChatState.ALL_MEMBERS);
    }
    notified.forEach(account -> addMention(message, account));
    if (audience.isPresent()) {
      boolean flagsAll =
          message.toAll() && state.memberCount(room) <= MessageFlag.FLAGGED_MEMBERS_MAX;
      for (long account : flagsAll ? state.accountsIn(room) : notified) {
        if (account != message.sender()) {
          boolean isNamed = message.toAll() || audience.get().named().contains(account);
          state.addUnseen(account, message.id(), audience.get().thread(), isNamed);
        }
      }
    }
    return notified;
  }

  private List<Long> namedInText(Message message) {
    return message.toAll()
        ? List.of()
        : Mentions.namesIn(message.text()).stream()
            .flatMap(name -> state.accountNamed(name).stream())
            .map(Account::id)
            .distinct()
            .toList();
  }

  private void addMention(Message message, long account) {
    state.addMention(message.id(), account, message.conversation(), message.seq());
  }

  Outcome markSeen(ChatChange change, long account, Command.MarkSeen mark) {
    mark.messages().forEach(message -> state.removeFlag(account, MessageFlag.UNSEEN, message));
    return change.done();
  }

  /// Mutes or unmutes a thread. This works even if the thread's first message is deleted or has
  /// expired, because the replies remain.
  Outcome muteThread(ChatChange change, long account, Command.MuteThread mute) {
    if (state
            .messageHeader(mute.root())
            .filter(root -> root.conversation().equals(mute.conversation()))
            .isEmpty()
        && !isExpired(mute)) {
      return MessageRules.noSuchMessage(change);
    }
    if (mute.remove()) {
      state.removeFlag(account, MessageFlag.MUTED, mute.root());
    } else {
      state.addFlag(account, MessageFlag.MUTED, mute.root());
    }
    return change.done();
  }

  private boolean isExpired(Command.MuteThread mute) {
    return mute.root() > 0 && mute.root() <= state.expired(mute.conversation()).message();
  }
}
