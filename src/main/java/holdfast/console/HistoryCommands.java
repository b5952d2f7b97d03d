package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;
import static holdfast.console.Arguments.notAName;
import static holdfast.console.Arguments.prefixed;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.console.Arguments.BadLineException;
import holdfast.console.Arguments.Words;
import java.util.Optional;

/// The commands that list, page through and search conversations.
record HistoryCommands(
    UserInterface ui,
    Requests requests,
    Conversations conversations,
    Pager pager,
    Search search,
    ReplyGuard replyGuard) {
  static final int HISTORY_DEFAULT = 20;

  /// Maximum number of messages on one page (PROTOCOL, Requests).
  private static final int HISTORY_MAX = 200;

  void listConversations() {
    Listing.conversations()
        .print(
            ui,
            requests,
            page -> {
              // The list quotes each conversation's last message.
              for (OkPayload.Conversation one : page.conversations()) {
                boolean isForUser =
                    conversations.unread(one.conversation()).isPersonal() || one.mentions() > 0;
                if (isForUser
                    && one.last().filter(last -> !last.sender().equals(ui.me())).isPresent()) {
                  replyGuard.onShown(one.conversation());
                }
              }
              return TextTable.conversations(page, conversations::unreadCount);
            });
  }

  void markRead() {
    String name = conversations.requireOpen();
    requests.change(conversations.unread(name).markAllRead(), name + " is marked as read.");
  }

  void history(String named, Optional<Long> count) {
    int limit = count.map(Math::toIntExact).orElse(HISTORY_DEFAULT);
    if (limit < 1 || limit > HISTORY_MAX) {
      throw new BadLineException("COUNT must be 1 to " + HISTORY_MAX + ".");
    }
    String name =
        named.isEmpty()
            ? conversations.requireOpen()
            : NameSyntax.conversation(prefixed(named, '@')).orElseThrow(() -> notAName(named));
    search.leave();
    pager.history(name, limit);
  }

  void more() {
    if (search.hasMore()) {
      search.more();
    } else {
      pager.more(HISTORY_DEFAULT);
    }
  }

  void find(String rest) {
    Words words = Words.of(rest);
    Optional<String> in =
        NameSyntax.conversation(words.first()).filter(_ -> !words.rest().isEmpty());
    search.find(in, in.isPresent() ? words.rest() : rest);
  }

  void pins(String rest) {
    String in = conversations.roomOr(rest);
    search.list(
        from -> new ClientRequest.Pins(PLAIN, in, from),
        "No message is pinned in " + in + ". Moderators can pin one with /pin N.");
  }

  void saved() {
    search.list(
        from -> new ClientRequest.Saved(PLAIN, from),
        "You have no saved messages. /save N saves one.");
  }
}
