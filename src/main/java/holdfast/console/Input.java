package holdfast.console;

import holdfast.util.Emoji;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/// Reads the user's lines. On a terminal, it keeps each conversation's draft, and holds a large
/// text until a second Enter.
final class Input {
  /// The most lines and characters that a text may have before the user must confirm it with a
  /// second Enter. A longer text may have been pasted by mistake.
  private static final int LINES_MAX = 20;

  private static final int CHARACTERS_MAX = 2_000;

  /// Why a console ended.
  enum End {
    /// The user quit, or the input ended.
    QUIT,
    /// The user signed out, or a server ended the session. Another sign-in may follow.
    SIGNED_OUT
  }

  private final UserInterface ui;
  private final SessionLock lock;
  private final Conversations conversations;
  private final Questions questions;
  private final LastSent lastSent;

  /// A large text that is not sent until the user confirms it with a second Enter. An empty string
  /// if there is no such text.
  private volatile String pasted = "";

  private volatile Optional<End> end = Optional.empty();

  Input(
      UserInterface ui,
      SessionLock lock,
      Conversations conversations,
      Questions questions,
      LastSent lastSent) {
    this.ui = ui;
    this.lock = lock;
    this.conversations = conversations;
    this.questions = questions;
    this.lastSent = lastSent;
  }

  /// Reads the next line, or returns empty at the end of the input. The caller must not hold the
  /// lock.
  Optional<String> readLine() {
    Optional<String> line;
    do {
      line = ui.isTerminal() ? typed(ui.terminal().orElseThrow()) : ui.screen().readLine(prompt());
    } while (!pasted.isEmpty() && end.isEmpty());
    return line.map(text -> ui.isScript() ? text : TerminalSanitizer.typed(text));
  }

  /// Reads a line from the terminal. If a shortcut key interrupts the typing, the partial line is
  /// kept as the conversation's draft.
  private Optional<String> typed(TerminalScreen full) {
    String at = conversations.current();
    String begun = lock.call(() -> takeDraft(at));
    Optional<TerminalScreen.Entered> entered = full.readLine(prompt(), begun);
    String draft = entered.map(TerminalScreen.Entered::draft).orElse("");
    lock.run(() -> conversations.setDraft(at, draft));
    String line = entered.map(TerminalScreen.Entered::line).orElse("");
    String held = pasted;
    pasted = "";
    if (line.isEmpty() && entered.isPresent()) {
      return Optional.of(held);
    }
    if (!held.isEmpty() && Questions.isYes(line)) {
      pasted = held;
      ui.info("Not sent yet. Enter sends the text, Ctrl-C discards it.");
      return Optional.of("");
    }
    if (!held.isEmpty()) {
      lock.run(() -> questions.onPasteAbandoned(held));
      if (Questions.isNo(line)) {
        return Optional.of("");
      }
    }
    int characters = line.codePointCount(0, line.length());
    if (characters > CHARACTERS_MAX || line.lines().count() > LINES_MAX) {
      pasted = line;
      ui.info(
          String.format(
              Locale.ROOT,
              "Send %s, %,d characters? Enter sends them, Ctrl-C discards them.",
              TextTable.count(line.lines().count(), "line"),
              characters));
      return Optional.of("");
    }
    return entered.map(TerminalScreen.Entered::line);
  }

  private String takeDraft(String name) {
    String draft = conversations.get(name).draft;
    conversations.setDraft(name, "");
    return draft;
  }

  /// Returns the drafts by conversation, including the line that is being typed.
  Map<String, String> drafts() {
    Map<String, String> drafts = conversations.drafts();
    ui.terminal()
        .map(TerminalScreen::typed)
        .filter(typed -> !typed.isEmpty())
        .ifPresent(typed -> drafts.put(conversations.current(), typed));
    drafts.entrySet().removeIf(entry -> entry.getKey().isEmpty() || entry.getValue().isBlank());
    return drafts;
  }

  /// Returns true if a line may be half typed. With `--plain`, that cannot be ruled out. A script's
  /// next line is read only after the responses to its previous one.
  boolean mayBeTyping() {
    return ui.terminal().map(full -> !(full.typed() + pasted).isBlank()).orElse(!ui.isScript());
  }

  String prompt() {
    String name = conversations.current();
    return (ui.isTerminal() ? name : (ui.me() + " " + name).strip()) + "> ";
  }

  /// Returns the `/edit` command that the Up key inserts for the user's newest message. Returns an
  /// empty string if the user has entered another line since sending that message.
  ///
  /// @param last the last input line
  String editCommand(String last) {
    String name = conversations.current();
    Optional<TargetMessage> shown =
        conversations.newestOwn().map(message -> TargetMessage.of(name, message));
    long shownSeq = shown.map(TargetMessage::seq).orElse(0L);
    return lastSent
        .in(name)
        .filter(sent -> sent.unsent().isPresent() || sent.seq() > shownSeq)
        .or(() -> shown)
        .filter(message -> !message.isUnsentFile())
        .filter(_ -> !questions.line().awaitsConfirmation())
        .filter(message -> !last.isEmpty() && Emoji.expand(last).endsWith(message.text()))
        .map(message -> "/edit " + References.withText(message))
        .orElse("");
  }

  void end(End how) {
    end = end.or(() -> Optional.of(how));
    ui.terminal().ifPresent(TerminalScreen::endInput);
  }

  /// Returns why the input has ended, or empty if it has not. Needs no lock.
  Optional<End> ended() {
    return end;
  }
}
