package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Message.Reaction;
import holdfast.chat.model.MessageChange;
import holdfast.chat.model.MessageChange.Kind;
import holdfast.chat.model.MessageHeader;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RoomRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// The rules for editing, deleting and reacting to existing messages. The caller has checked that
/// the account may use the conversation.
final class MessageRules {
  /// The maximum number of different emoji on one message.
  static final int EMOJI_MAX = 20;

  /// The maximum number of reactions to one message. The message and all its reactions must fit
  /// into one frame.
  static final int REACTIONS_MAX = 1_000;

  /// The maximum number of messages that an account may hide in one conversation. The limit bounds
  /// the cost of reading a page of history, which may have to skip every hidden message.
  static final int HIDDEN_MAX = 10_000;

  /// The maximum number of messages and reactions that one command erases. A client's missed events
  /// are read in pages of whole commands.
  private static final int ERASED_MAX = 79;

  private final ChatState state;

  MessageRules(ChatState state) {
    this.state = state;
  }

  Outcome edit(ChatChange change, long actor, Command.Edit edit) {
    Optional<MessageHeader> found = existing(edit.message(), edit.conversation());
    if (found.isEmpty()) {
      return noSuchMessage(change);
    }
    MessageHeader message = found.get();
    if (message.sender() != actor) {
      return change.reject(RejectionCode.FORBIDDEN, "only its sender can edit a message");
    }
    if (isStale(edit)) {
      return change.reject(
          RejectionCode.CONFLICT, "the message was changed after this edit was begun");
    }
    state.editMessage(message.id(), edit.text(), change.time());
    state.addChange(changeOf(change.id(), 0, Kind.EDITED, message, actor, ""));
    change.emit(part ->
        new ChatEvent.MessageEdited(
            change.id(),
            part,
            message.conversation(),
            message.seq(),
            message.id(),
            edit.text(),
            change.time()));
    return change.done();
  }

  /// Returns whether the edit would replace a text that its author has not seen. Comparing texts,
  /// not times, lets a device queue one edit behind another.
  private boolean isStale(Command.Edit edit) {
    if (edit.oldText().isEmpty()) {
      return false;
    }
    String text = state.message(edit.message()).orElseThrow().text();
    return !text.equals(edit.text()) && !Command.Edit.digestOf(text).equals(edit.oldText().get());
  }

  Outcome delete(ChatChange change, long actor, Command.Delete delete) {
    List<MessageHeader> messages = new ArrayList<>();
    for (long id : new TreeSet<>(delete.messages())) {
      Optional<MessageHeader> message = inConversation(id, delete.conversation());
      if (message.isEmpty()) {
        return noSuchMessage(change);
      }
      messages.add(message.get());
    }
    return delete.forMe()
        ? hide(change, actor, delete.conversation(), messages)
        : deleteForEveryone(change, actor, delete, messages);
  }

  private Outcome deleteForEveryone(
      ChatChange change, long actor, Command.Delete delete, List<MessageHeader> messages) {
    ConversationId conversation = delete.conversation();
    boolean moderates =
        conversation.isRoom()
            && state
                .member(conversation.roomId(), actor)
                .filter(member -> member.role().compareTo(RoomRole.MODERATOR) >= 0)
                .isPresent();
    if (!moderates && messages.stream().anyMatch(message -> message.sender() != actor)) {
      return change.reject(
          RejectionCode.FORBIDDEN,
          "only its sender, or a moderator of the room, can delete a message for everyone");
    }
    return erase(change, actor, conversation, messages, delete.reason().orElse(""));
  }

  /// Deletes messages of a deleted account at an operator's request, in the name of that account.
  /// From command version 6 on, also removes its reactions to those that others wrote.
  Outcome removeWritten(ChatChange change, Command.RemoveMessages remove) {
    if (state.account(remove.account()).filter(Account::isDeleted).isEmpty()) {
      return change.reject(RejectionCode.FORBIDDEN, "delete the account before its messages");
    }
    if (state.isOnHold(remove.conversation())) {
      return change.reject(
          RejectionCode.FORBIDDEN, "a room has just been put on hold; repeat the command");
    }
    List<MessageHeader> messages = new ArrayList<>();
    List<MessageHeader> others = new ArrayList<>();
    for (long id : new TreeSet<>(remove.messages())) {
      inConversation(id, remove.conversation())
          .ifPresent(
              message -> (message.sender() == remove.account() ? messages : others).add(message));
    }
    if (state.commandVersion() >= Command.VERSION_1_6) {
      for (MessageHeader message : others) {
        for (Reaction reaction : state.reactions(message.id())) {
          if (reaction.account() == remove.account()
              && change.events().size() + messages.size() < ERASED_MAX) {
            state.removeReaction(reaction);
            recordReaction(change, message, reaction.account(), reaction.emoji(), true);
          }
        }
      }
    }
    return erase(change, remove.account(), remove.conversation(), messages, "");
  }

  private Outcome erase(
      ChatChange change,
      long actor,
      ConversationId conversation,
      List<MessageHeader> messages,
      String reason) {
    messages.removeIf(MessageHeader::deleted);
    messages.forEach(message -> state.deleteMessage(message.id()));
    if (conversation.isRoom()) {
      unpin(conversation.roomId(), messages.stream().map(MessageHeader::seq).toList());
    }
    recordDeletion(change, actor, conversation, messages, Kind.DELETED, reason);
    return change.done();
  }

  private void unpin(long room, List<Long> seqs) {
    List<Long> pins = new ArrayList<>(state.room(room).orElseThrow().pins());
    if (pins.removeAll(seqs)) {
      state.setPins(room, pins);
    }
  }

  private Outcome hide(
      ChatChange change, long actor, ConversationId conversation, List<MessageHeader> messages) {
    messages.removeIf(message -> state.isHidden(actor, conversation, message.seq()));
    if (!messages.isEmpty()
        && state.hiddenCount(actor, conversation) + messages.size() > HIDDEN_MAX) {
      return change.reject(
          RejectionCode.LIMIT,
          "you have hidden " + HIDDEN_MAX + " messages of this conversation, which is the limit");
    }
    recordDeletion(change, actor, conversation, messages, Kind.HIDDEN, "");
    return change.done();
  }

  private void recordDeletion(
      ChatChange change,
      long actor,
      ConversationId conversation,
      List<MessageHeader> messages,
      Kind kind,
      String reason) {
    if (messages.isEmpty()) {
      return;
    }
    // Message changes are never deleted, so they hold the reason only before command version 6.
    String permanentReason = state.commandVersion() < Command.VERSION_1_6 ? reason : "";
    if (!reason.equals(permanentReason)) {
      state.addDeletionReason(messages.getLast().id(), actor, reason);
    }
    for (int i = 0; i < messages.size(); i++) {
      int part = change.events().size() + i;
      state.addChange(
          changeOf(change.id(), part, kind, messages.get(i), actor, i == 0 ? permanentReason : ""));
    }
    change.emit(part ->
        new ChatEvent.MessagesDeleted(
            change.id(),
            part,
            conversation,
            messages.stream().map(MessageHeader::seq).toList(),
            messages.stream().map(MessageHeader::id).toList(),
            actor,
            kind == Kind.HIDDEN,
            reason));
  }

  /// Removes files from their messages, which may be in any conversation.
  Outcome removeFiles(ChatChange change, long actor, List<String> ids) {
    SortedMap<Long, Message> messages = new TreeMap<>();
    ids.forEach(
        id -> state.messageWithFile(id).ifPresent(found -> messages.put(found.id(), found)));
    for (Message message : messages.values()) {
      List<String> removed =
          message.files().stream()
              .filter(file -> !file.removed())
              .map(file -> file.content().id())
              .filter(ids::contains)
              .toList();
      if (!removed.isEmpty()) {
        state.setFiles(message.id(), Attachment.markRemoved(message.files(), removed));
        ChatEvent event =
            change.emit(part ->
                new ChatEvent.FilesRemoved(
                    change.id(),
                    part,
                    message.conversation(),
                    message.seq(),
                    message.id(),
                    removed));
        state.addChange(
            changeOf(
                change.id(),
                event.part(),
                Kind.FILES_REMOVED,
                message.header(),
                actor,
                String.join(" ", removed)));
      }
    }
    return change.events().isEmpty() ? change.doneWithoutEffect() : change.done();
  }

  Outcome react(ChatChange change, long actor, Command.React react) {
    Optional<MessageHeader> found = existing(react.message(), react.conversation());
    if (found.isEmpty()) {
      return noSuchMessage(change);
    }
    MessageHeader message = found.get();
    List<Reaction> reactions = state.reactions(message.id());
    Optional<Reaction> own =
        reactions.stream()
            .filter(r -> r.account() == actor && r.emoji().equals(react.emoji()))
            .findFirst();
    if (own.isPresent() != react.remove()) {
      return change.done();
    }
    if (own.isPresent()) {
      state.removeReaction(own.get());
    } else {
      if (isFull(reactions, react.emoji())) {
        return change.reject(
            RejectionCode.LIMIT,
            "a message can have at most %d reactions, with at most %d different emoji"
                .formatted(REACTIONS_MAX, EMOJI_MAX));
      }
      state.addReaction(new Reaction(change.id(), message.id(), react.emoji(), actor));
    }
    recordReaction(change, message, actor, react.emoji(), react.remove());
    return change.done();
  }

  private void recordReaction(
      ChatChange change, MessageHeader message, long actor, String emoji, boolean isRemoved) {
    ChatEvent event =
        change.emit(part ->
            new ChatEvent.Reacted(
                change.id(), part, message.conversation(), message.seq(), actor, emoji, isRemoved));
    Kind kind = isRemoved ? Kind.UNREACTED : Kind.REACTED;
    state.addChange(changeOf(change.id(), event.part(), kind, message, actor, emoji));
  }

  /// Permanently deletes `messages` if their conversation ended before the time `since`, and does
  /// nothing otherwise. A conversation ends when its room is closed, or when both its accounts are
  /// deleted.
  ///
  /// Message rows also serve as deduplication entries. Deleting them is safe, because all entries
  /// from before `since` have expired. Deduplication still needs the id of the newest expired
  /// entry, but that entry is never one of these messages. The request that ended the conversation
  /// is newer than all of them, and either has its row or is within the `ClearedPrefix`.
  void purge(long id, ConversationId conversation, List<Long> messages, long since) {
    if (!endedBefore(conversation, since)) {
      return;
    }
    int part = 0;
    for (long message : new TreeSet<>(messages)) {
      Optional<MessageHeader> found = inConversation(message, conversation);
      if (found.isPresent()) {
        state.purgeMessage(message);
        state.addChange(changeOf(id, part, Kind.DELETED, found.get(), 0, ""));
        part++;
      }
    }
  }

  private boolean endedBefore(ConversationId conversation, long time) {
    if (conversation.isRoom()) {
      long closed = state.closedAt(conversation.roomId());
      return closed > 0 && closed < time;
    }
    return Stream.of(conversation.low(), conversation.high())
        .allMatch(
            id -> state.account(id).filter(a -> a.isDeleted() && a.deleted() < time).isPresent());
  }

  private static boolean isFull(List<Reaction> reactions, String emoji) {
    List<String> kinds = reactions.stream().map(Reaction::emoji).distinct().toList();
    return reactions.size() >= REACTIONS_MAX
        || (kinds.size() >= EMOJI_MAX && !kinds.contains(emoji));
  }

  private Optional<MessageHeader> existing(long message, ConversationId conversation) {
    return inConversation(message, conversation).filter(found -> !found.deleted());
  }

  private Optional<MessageHeader> inConversation(long message, ConversationId conversation) {
    return state.messageHeader(message).filter(found -> found.conversation().equals(conversation));
  }

  private static MessageChange changeOf(
      long id, int part, Kind kind, MessageHeader message, long actor, String detail) {
    return new MessageChange(
        id, part, kind, message.id(), message.conversation(), message.seq(), actor, detail);
  }

  static Outcome noSuchMessage(ChatChange change) {
    return change.reject(
        RejectionCode.NO_SUCH_MESSAGE,
        "that message is not in this conversation, or has been deleted");
  }
}
