package holdfast.chat;

import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Preferences;
import holdfast.chat.model.RejectionCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// The rules for an account's preferences, including the unread marks that sending sets.
final class PreferenceRules {
  /// The maximum number of messages that a SEND reads to find the first unread one.
  private static final int SEARCHED_MESSAGES_MAX = 32;

  private final ChatState state;
  private final ChatLimits limits;

  PreferenceRules(ChatState state, ChatLimits limits) {
    this.state = state;
    this.limits = limits;
  }

  Outcome set(ChatChange change, long account, Command.SetPreference set) {
    PreferenceNames names = new PreferenceNames(state);
    String name = names.current(account, set.name());
    UnaryOperator<String> current = text -> names.currentWords(account, name, text);
    if (set.add().isEmpty() && set.remove().isEmpty()) {
      return store(change, account, name, set.value().map(current));
    }
    List<String> words =
        new ArrayList<>(Preferences.words(state.preference(account, name).map(current)));
    set.remove().map(current).ifPresent(word -> words.removeIf(word::equals));
    set.add().map(current).filter(word -> !words.contains(word)).ifPresent(words::add);
    String list = String.join(" ", words);
    if (set.add().isPresent()
        && list.codePointCount(0, list.length()) > Preferences.VALUE_CHARACTERS_MAX) {
      return change.reject(
          RejectionCode.LIMIT,
          "this list can have at most "
              + Preferences.VALUE_CHARACTERS_MAX
              + " characters; remove an entry first");
    }
    return store(change, account, name, Optional.of(list).filter(_ -> !words.isEmpty()));
  }

  /// Sets the sender's unread mark on the first message of the main view after `seen`, unless the
  /// mark is earlier. Call it before the new message moves the read position to the end.
  void keepUnread(ChatChange change, long sender, ConversationId conversation, long seen) {
    long last = state.lastSeq(conversation);
    if (seen >= last) {
      return;
    }
    String name = Preferences.UNREAD + nameOf(conversation, sender);
    long end = Math.min(last + 1, Preferences.unreadMark(state.preference(sender, name)));
    long from = Math.max(seen, state.readSeq(sender, conversation)) + 1;
    for (long seq = from; seq < end; seq++) {
      // A mark that is too early is harmless: it makes only messages of the main view unread.
      if (seq - from == SEARCHED_MESSAGES_MAX || isShown(sender, conversation, seq)) {
        // The message is sent even if the account has reached the limit of marks.
        var _ = store(change, sender, name, Optional.of(Long.toString(seq)));
        return;
      }
    }
  }

  private String nameOf(ConversationId conversation, long account) {
    return conversation.isRoom()
        ? state.room(conversation.roomId()).orElseThrow().name()
        : "@" + state.account(conversation.other(account)).orElseThrow().username();
  }

  /// Returns whether the message `seq` is in the account's main view.
  private boolean isShown(long account, ConversationId conversation, long seq) {
    Optional<Message> message = state.messageAt(conversation, seq).filter(one -> !one.deleted());
    return message.isPresent()
        && (!conversation.isRoom()
            || message.get().replyTo().isEmpty()
            || message.get().content().broadcast())
        && !state.isHidden(account, conversation, seq);
  }

  private Outcome store(ChatChange change, long account, String name, Optional<String> value) {
    if (value.isEmpty()) {
      state.removePreference(account, name);
      return change.done();
    }
    boolean hasKinds = state.commandVersion() >= Command.VERSION_1_3;
    Optional<String> kind = Preferences.kindOf(name).filter(_ -> hasKinds);
    if (kind.isPresent() && value.get().length() > Preferences.SETTING_CHARACTERS_MAX) {
      return change.reject(
          RejectionCode.BAD_REQUEST,
          "the `value` of a conversation's setting can have at most "
              + Preferences.SETTING_CHARACTERS_MAX
              + " characters");
    }
    if (state.preference(account, name).isEmpty()) {
      int count = state.preferenceCount(account, kind.orElse(""));
      if (hasKinds && kind.isEmpty()) {
        count -=
            Preferences.KINDS.stream().mapToInt(one -> state.preferenceCount(account, one)).sum();
      }
      int max = kind.isPresent() ? Preferences.PER_KIND_MAX : limits.preferencesMax();
      if (count >= max) {
        String what = kind.isPresent() ? " conversations with this setting" : " preferences";
        return change.reject(
            RejectionCode.LIMIT,
            "you have " + max + what + ", which is the limit; remove one first");
      }
    }
    state.setPreference(account, name, value.get());
    return change.done();
  }
}
