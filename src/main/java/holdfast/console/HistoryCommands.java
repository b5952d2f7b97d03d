package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;
import static holdfast.console.Arguments.check;
import static holdfast.console.Arguments.notAName;
import static holdfast.console.Arguments.number;
import static holdfast.console.Arguments.prefixed;
import static holdfast.console.Arguments.required;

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
    requests.list(
        new ClientRequest.Conversations(PLAIN, Optional.empty(), Requests.ROWS),
        OkPayload.Conversations.class,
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
    Unread unread = conversations.unread(name);
    requests.change(unread.markRead(unread.lastSeq), name + " is marked as read.");
  }

  void history(String rest) {
    Words words = Words.of(rest);
    boolean countOnly = words.first().matches("[0-9]{1,4}") && words.rest().isEmpty();
    String count = countOnly ? words.first() : words.rest();
    check(count.isEmpty() || count.matches("[0-9]{1,4}"));
    int limit = count.isEmpty() ? HISTORY_DEFAULT : Integer.parseInt(count);
    if (limit < 1 || limit > HISTORY_MAX) {
      throw new BadLineException("COUNT must be 1 to " + HISTORY_MAX + ".");
    }
    String name =
        countOnly || words.first().isEmpty()
            ? conversations.requireOpen()
            : NameSyntax.conversation(prefixed(words.first(), '@'))
                .orElseThrow(() -> notAName(words.first()));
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
    Words words = Words.of(required(rest));
    Optional<String> in =
        NameSyntax.conversation(words.first()).filter(_ -> !words.rest().isEmpty());
    search.find(in, in.isPresent() ? words.rest() : rest);
  }

  void show(String rest) {
    search.show(Math.toIntExact(number(rest)));
  }

  void mentions(String rest) {
    check(rest.isEmpty() || rest.equals("all"));
    search.mentions(rest.isEmpty());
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
