package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.FileInfo;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.api.ServerAddress;
import holdfast.console.Output.PrintedMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.IntStream;

/// Prints messages with their quoted parents and file links, and records what the user was shown.
record MessagePrinter(
    UserInterface ui,
    Requests requests,
    Preferences preferences,
    KnownNames names,
    Conversations conversations,
    ReplyGuard replyGuard,
    SenderMarks senderMarks) {
  /// Maximum width of an excerpt from another conversation, in columns.
  private static final int EXCERPT_COLUMNS = 160;

  /// Minimum width of the message text in a table, in columns.
  private static final int TEXT_COLUMNS_MIN = 20;

  /// How long to wait while fetching the message to be quoted above a reply. The reply and all
  /// later output are held back meanwhile.
  private static final Duration PARENT_TIMEOUT = Duration.ofSeconds(3);

  /// Maximum number of fetched parents cached per conversation.
  private static final int PARENTS_MAX = 200;

  /// How long later output is held back while the download links are fetched. After that, the files
  /// are listed without links.
  private static final Duration LINKS_TIMEOUT = Duration.ofSeconds(5);

  /// Prints messages that a command has fetched from the conversation `name`, which need not be the
  /// open one.
  void print(String name, List<HistoryMessage> found) {
    found.forEach(message -> print(name, message, conversations.current(), true));
  }

  void print(String name, HistoryMessage message, String here, boolean asked) {
    print(name, message, here, asked, false);
  }

  /// @param inThread whether the message is part of a thread that the user has asked to see
  void print(String name, HistoryMessage message, String here, boolean asked, boolean inThread) {
    names.learn("@" + message.sender());
    conversations.unread(name).onPrinted(message);
    if (preferences.ignores(message.sender())) {
      return;
    }
    if (asked || isForUser(name, message)) {
      replyGuard.onShown(name);
    }
    if (message.sender().equals(ui.me()) && name.equals(conversations.current())) {
      conversations.publishNewestOwn();
    }
    CompletableFuture<String> text;
    if (ui.isTerminal()) {
      // A thread's root is printed with its number.
      message.thread().ifPresent(_ -> replyGuard.onNumbersShown(name));
      CompletableFuture<Optional<HistoryMessage>> parent =
          Conversation.quotedSeq(message, inThread)
              .map(seq -> parent(name, seq))
              .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
      text = parent.thenApply(found -> Conversation.decoratedText(message, found, inThread));
    } else {
      text = CompletableFuture.completedFuture(Conversation.text(message));
    }
    printLine(name, message, text, here, asked);
    printLinks(message);
  }

  private void printLine(
      String name,
      HistoryMessage message,
      CompletableFuture<String> text,
      String here,
      boolean asked) {
    var printed =
        senderMarks
            .mark(message.sender())
            .thenCombine(
                text,
                (mark, words) ->
                    new PrintedMessage(name, message.sender(), mark, words, message.time()));
    if (printed.isDone()) {
      ui.message(printed.join(), ui.me(), here, asked);
    } else {
      requests.handle(ui.reserve(printed, ui.me(), here, asked), _ -> {});
    }
  }

  /// Prints the start of a message from a conversation that is not open. The message stays unread.
  void printExcerpt(String name, HistoryMessage message) {
    String text = Graphemes.cut(TerminalSanitizer.line(message.text()), EXCERPT_COLUMNS);
    printLine(
        name, message, CompletableFuture.completedFuture(text), conversations.current(), false);
  }

  void printHeading(String name) {
    ui.info("-- " + names.label(name) + " --");
  }

  /// Prints messages as table rows. Each row has some leading cells, the time, the sender, and as
  /// much of the text as fits.
  ///
  /// @param first returns the leading cells for a row index
  void printTable(List<OkPayload.HistoryMessage> messages, Function<Integer, List<String>> first) {
    var marks = messages.stream().map(one -> senderMarks.mark(one.sender())).toList();
    var leading = IntStream.range(0, messages.size()).mapToObj(first::apply).toList();
    var rows =
        CompletableFuture.allOf(marks.toArray(CompletableFuture<?>[]::new))
            .thenApply(
                _ -> rows(messages, leading, marks.stream().map(CompletableFuture::join).toList()));
    if (rows.isDone()) {
      ui.rows(rows.join());
    } else {
      requests.handle(ui.reserve(Output.Kind.ROW, rows), _ -> {});
    }
  }

  private List<String> rows(
      List<HistoryMessage> messages, List<List<String>> leading, List<String> marks) {
    LongFunction<String> time = ui.dates()::dayAndTime;
    List<List<String>> heads = new ArrayList<>();
    for (OkPayload.HistoryMessage message : messages) {
      List<String> head = new ArrayList<>(leading.get(heads.size()));
      head.add(time.apply(message.time()));
      head.add(message.sender() + marks.get(heads.size()));
      heads.add(head);
    }
    List<String> table = TextTable.table(heads);
    int widest = table.stream().mapToInt(Graphemes::width).max().orElse(0);
    int room = textColumns(widest + 2);
    List<String> rows = new ArrayList<>();
    for (int i = 0; i < table.size(); i++) {
      String text = TerminalSanitizer.line(messages.get(i).text());
      rows.add(Graphemes.pad(table.get(i), widest) + "  " + Graphemes.cut(text, room));
    }
    return rows;
  }

  /// Returns the width left for text in a row whose other cells take `used` columns.
  private int textColumns(int used) {
    return ui.screen().columns() == 0
        ? ConsoleTexts.QUOTED_COLUMNS
        : Math.max(TEXT_COLUMNS_MIN, ui.screen().columns() - used);
  }

  /// Returns true for another user's direct message, group message, mention or highlight.
  private boolean isForUser(String name, HistoryMessage message) {
    return !message.sender().equals(ui.me())
        && (conversations.unread(name).isPersonal() || namesUser(message));
  }

  /// Returns true if `message` mentions the user or has one of their highlight words.
  boolean namesUser(HistoryMessage message) {
    List<String> words = Preferences.words(preferences.value(Preferences.HIGHLIGHT));
    return (!message.deleted() && (message.all() || message.notifies().contains(ui.me())))
        || HighlightWords.matches(message.text(), words);
  }

  /// Returns the parent message to quote above a reply, fetching it from a server if necessary. The
  /// future never fails, and completes within `PARENT_TIMEOUT`.
  private CompletableFuture<Optional<HistoryMessage>> parent(String name, long seq) {
    Conversation in = conversations.get(name);
    if (in.messages.containsKey(seq)) {
      return CompletableFuture.completedFuture(Optional.of(in.messages.get(seq)));
    }
    in.parents.values().removeIf(fetch -> fetch.isDone() && fetch.join().isEmpty());
    if (in.parents.size() >= PARENTS_MAX) {
      in.parents.pollFirstEntry();
    }
    return in.parents.computeIfAbsent(
        seq,
        _ ->
            requests
                .fetch(name, seq)
                .orTimeout(PARENT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(_ -> Optional.empty()));
  }

  /// Prints a line for each file of a message, directly below it.
  private void printLinks(OkPayload.HistoryMessage message) {
    List<FileInfo> files = message.files();
    if (files.isEmpty()) {
      return;
    }
    // For a script, start each row with the sender and number of the file's message, because the
    // script's output may not include the message itself.
    Output.Kind kind = ui.isScript() ? Output.Kind.ROW : Output.Kind.INFO;
    String prefix = ui.isScript() ? message.sender() + ", message " + message.seq() + ": " : "  ";
    List<String> withoutLinks =
        files.stream()
            .map(file -> prefix + file.line(Optional.empty()) + "; /history shows its link")
            .toList();
    ClientRequest request =
        new ClientRequest.Links(PLAIN, files.stream().map(FileInfo::file).toList());
    CompletableFuture<List<String>> lines =
        requests
            .sendAsync(request, OkPayload.Links.class)
            .thenApply(response -> lines(prefix, files, response))
            .orTimeout(LINKS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .exceptionally(_ -> withoutLinks);
    requests.handle(ui.reserve(kind, lines), _ -> {});
  }

  private List<String> lines(String prefix, List<FileInfo> files, OkPayload.Links response) {
    Optional<String> web = requests.client().server().flatMap(ServerAddress::web);
    return IntStream.range(0, files.size())
        .mapToObj(
            i -> prefix + files.get(i).line(web.map(at -> at + response.links().get(i).path())))
        .toList();
  }
}
