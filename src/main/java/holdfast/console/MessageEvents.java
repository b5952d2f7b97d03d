package holdfast.console;

import holdfast.api.OkPayload.HistoryMessage;
import holdfast.api.ServerEvent;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// Handles the events about messages: stores them, prints them and alerts the user.
///
/// On a terminal, only the open conversation is printed in full. Direct messages and mentions in
/// other conversations appear as excerpts. Without a terminal, everything is printed.
record MessageEvents(
    UserInterface ui,
    Requests requests,
    Preferences preferences,
    Conversations conversations,
    MessagePrinter printer,
    Outbox outbox,
    Activity activity,
    ReplyGuard replyGuard) {
  /// How long another user's typing indicator stays on the screen.
  private static final long TYPING_MS = 6_000;

  void onMessage(ServerEvent.Message event) {
    String name = event.conversation();
    HistoryMessage message =
        new HistoryMessage(
            event.seq(),
            event.sender(),
            event.text(),
            event.time(),
            event.edited(),
            event.deleted(),
            event.replyTo(),
            Map.of(),
            event.requestId(),
            false,
            event.guest(),
            event.notice(),
            event.files(),
            event.all(),
            event.root(),
            event.notifies(),
            event.broadcast(),
            Optional.empty(),
            List.of());
    boolean sentHere = event.requestId().filter(requests.client()::isOwn).isPresent();
    // The first message of a new group must notify, too.
    if (!requests.awaitBriefly(conversations.list(name))) {
      // The list may be queued behind further events, which must not all wait for it.
      conversations.unread(name).isListed = true;
    }
    Conversation in = conversations.get(name);
    event.requestId().ifPresent(id -> outbox.confirm(id, event.seq()));
    boolean isNew = conversations.add(name, message);
    if (event.sender().equals(in.typist)) {
      in.typingUntil = 0;
    }
    boolean here = name.equals(conversations.current());
    boolean shown = ui.isTerminal() ? here || sentHere : !sentHere || ui.isScript();
    if (isNew && shown && !(here && in.loading)) {
      printer.print(name, message, conversations.current(), false);
    }
    Unread unread = conversations.unread(name);
    if (sentHere) {
      unread.onPrinted(message);
    }
    if (event.sender().equals(ui.me())) {
      unread.onRead(event.seq());
      outbox.onOwnMessage(name, message);
    } else if (preferences.ignores(event.sender())) {
      unread.onPrinted(message);
    } else if (!(here && activity.isWatched())) {
      alert(event, message, isNew && !shown);
    }
  }

  /// Alerts the user to a direct message, a message in a group, a mention or a highlight word:
  /// updates the mention count and rings the bell.
  ///
  /// @param isHidden true if the message itself was not printed. The alert then includes an
  ///   excerpt.
  private void alert(ServerEvent.Message event, HistoryMessage message, boolean isHidden) {
    Unread unread = conversations.unread(event.conversation());
    boolean named = printer.namesUser(message);
    if (named) {
      unread.onMention(event.seq());
    }
    boolean isRoom = event.conversation().startsWith("#");
    boolean wanted =
        unread.notifiesAll() && (!isRoom || event.root().isEmpty() || event.broadcast());
    if (!(named || wanted) || preferences.isMuted(event.conversation())) {
      return;
    }
    replyGuard.onShown(event.conversation());
    if (isHidden) {
      printer.printExcerpt(event.conversation(), message);
    }
    if (!preferences.isQuiet()) {
      String where = isRoom ? event.sender() + " in " + event.conversation() : event.conversation();
      ui.alert(where + ": " + event.text());
    }
  }

  void onEdited(ServerEvent.MessageEdited e) {
    conversations.get(e.conversation()).edits.remove(e.seq(), e.text());
    onChange(e.conversation(), e.seq(), m -> with(m, e.text(), Optional.of(e.edited()), false));
  }

  void onDeleted(ServerEvent.MessageDeleted e) {
    e.seqs().forEach(seq -> onChange(e.conversation(), seq, m -> with(m, "", m.edited(), true)));
  }

  private static HistoryMessage with(
      HistoryMessage message, String text, Optional<Long> edited, boolean deleted) {
    return new HistoryMessage(
        message.seq(),
        message.sender(),
        text,
        message.time(),
        edited,
        deleted,
        message.replyTo(),
        message.reactions(),
        message.requestId(),
        message.senderDeleted(),
        message.guest(),
        message.notice(),
        deleted ? List.of() : message.files(),
        message.all(),
        message.root(),
        message.notifies(),
        message.broadcast(),
        message.thread(),
        message.mentions());
  }

  private void onChange(String name, long seq, UnaryOperator<HistoryMessage> change) {
    conversations.get(name).parents.remove(seq);
    HistoryMessage now =
        conversations.get(name).messages.computeIfPresent(seq, (_, one) -> change.apply(one));
    if (now != null && (!ui.isTerminal() || name.equals(conversations.current()))) {
      printer.print(name, now, conversations.current(), false);
    }
  }

  void onReaction(ServerEvent.Reaction event) {
    String name = event.conversation();
    if (!ui.isTerminal()) {
      onChange(name, event.seq(), message -> message);
    } else if (name.equals(conversations.current()) && !event.removed()) {
      Optional.ofNullable(conversations.get(name).messages.get(event.seq()))
          .ifPresent(message ->
              ui.info(
                  event.username()
                      + " "
                      + event.emoji()
                      + " "
                      + ConsoleTexts.quoted(message.text())));
    }
  }

  void onTyping(String name, String who) {
    Conversation in = conversations.get(name);
    in.typist = who;
    in.typingUntil = ui.now() + TYPING_MS;
  }
}
