package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageChange;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Retention;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// The rules for [Retention]. The primary proposes which messages to delete, and these rules check
/// each of them again, so a stale or wrong proposal deletes nothing that must stay.
///
/// Messages leave a conversation only from its start, without tombstones. Its `ExpiredPrefix` takes
/// over what depended on their rows: the last seq, the read positions, and the id of the newest
/// request that can no longer be recognized.
final class RetentionRules {
  private final ChatState state;
  private final ImportRules imports;

  RetentionRules(ChatState state, ImportRules imports) {
    this.state = state;
    this.imports = imports;
  }

  /// Sets the age, which also ends a pause.
  Outcome set(ChatChange change, Command.SetRetention set) {
    Retention wanted = new Retention(set.ageMs(), Optional.empty());
    if (wanted.equals(state.retention())) {
      return change.doneWithoutEffect();
    }
    state.setPreference(0, Retention.PREFERENCE, wanted.text());
    return change.done();
  }

  /// Pauses retention, because the clocks may be wrong.
  void onTimeJump() {
    Retention retention = state.retention();
    if (retention.isActive()) {
      state.setPreference(
          0, Retention.PREFERENCE, retention.paused(Retention.Pause.TIME_JUMP).text());
    }
  }

  /// Deletes those of `messages` that are old enough, and are the oldest of their conversations.
  ///
  /// @param since deduplication entries from before this time have expired
  void expire(ChatChange change, List<Long> messages, long since) {
    Retention retention = state.retention();
    if (!retention.isActive()) {
      return;
    }
    Retention.Cutoff cutoff = new Retention.Cutoff(change.time() - retention.ageMs(), since);
    SortedMap<ConversationId, Message> lastDeleted = new TreeMap<>();
    int count = 0;
    for (long id : new TreeSet<>(messages)) {
      Optional<Message> due =
          state.message(id).filter(cutoff::covers).filter(found -> isNext(found, lastDeleted));
      if (due.isPresent()) {
        delete(change, count++, due.get());
        lastDeleted.put(due.get().conversation(), due.get());
      }
    }
    lastDeleted.values().forEach(last -> extendPrefix(change, last));
    if (count > 0) {
      record(change, count);
    }
  }

  private boolean isNext(Message message, SortedMap<ConversationId, Message> lastDeleted) {
    ConversationId conversation = message.conversation();
    return lastDeleted.containsKey(conversation)
        ? message.seq() == lastDeleted.get(conversation).seq() + 1
        : message.seq() == state.expired(conversation).seq() + 1
            && !imports.isLocked(conversation)
            && !state.isOnHold(conversation)
            && !hasEnded(conversation);
  }

  /// Returns whether the conversation is left to `MessageRules.purge`.
  private boolean hasEnded(ConversationId conversation) {
    return conversation.isRoom()
        ? state.closedAt(conversation.roomId()) > 0
        : Stream.of(conversation.low(), conversation.high())
            .allMatch(id -> state.account(id).filter(Account::isDeleted).isPresent());
  }

  private void delete(ChatChange change, int part, Message message) {
    state.expireMessage(message);
    state.addChange(
        new MessageChange(
            change.id(),
            part,
            MessageChange.Kind.EXPIRED,
            message.id(),
            message.conversation(),
            message.seq(),
            0,
            ""));
  }

  private void extendPrefix(ChatChange change, Message last) {
    ConversationId conversation = last.conversation();
    state.setExpired(
        change.emit(part -> new ChatEvent.Expired(change.id(), part, conversation, last.seq())),
        last.id());
    if (conversation.isRoom()) {
      List<Long> pins = state.room(conversation.roomId()).orElseThrow().pins();
      List<Long> kept = pins.stream().filter(seq -> seq > last.seq()).toList();
      if (kept.size() < pins.size()) {
        state.setPins(conversation.roomId(), kept);
      }
    }
  }

  /// Counts the deleted messages in the audit log, which gets one entry per day at most.
  private void record(ChatChange change, int count) {
    AdminAction.Kind kind = AdminAction.Kind.EXPIRE_MESSAGES;
    Optional<AdminAction> today =
        state.lastAdminAction(kind).filter(last -> change.time() - last.time() < ChatLimits.DAY_MS);
    if (today.isPresent()) {
      long total = Long.parseLong(today.get().detail()) + count;
      state.setAdminActionDetail(today.get().id(), Long.toString(total));
    } else {
      state.addAdminAction(
          new AdminAction(change.id(), change.time(), 0, kind, 0, 0, Integer.toString(count)));
    }
  }
}
