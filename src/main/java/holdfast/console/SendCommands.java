package holdfast.console;

import static holdfast.console.Arguments.conversation;
import static holdfast.console.Arguments.prefixed;
import static holdfast.console.Arguments.stripMessage;

import holdfast.console.Arguments.BadLineException;
import holdfast.console.Arguments.Words;
import holdfast.console.SavedSessions.Unsent;
import holdfast.util.UserDirectories;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Sends plain lines, and the commands that send a new message or a file.
record SendCommands(
    UserInterface ui,
    Conversations conversations,
    OpenConversation selection,
    Outbox outbox,
    LastSent lastSent,
    Questions questions,
    Navigator navigator,
    Pager pager,
    NameLookups nameLookups) {
  /// Sends a line that is not a command.
  void plainLine(String line) {
    String text = stripMessage(line);
    boolean comment =
        text.startsWith("//") && text.length() > 2 && Character.isWhitespace(text.charAt(2));
    boolean indented = line.indexOf('\n') < 0 && !text.startsWith("/") && !line.startsWith(text);
    String message =
        indented
            ? line.stripTrailing()
            : text.startsWith("//") && !comment ? text.substring(1) : text;
    boolean addressed = ui.isScript() || selection.acceptsRecipient();
    if (text.isEmpty()) {
      return;
    }
    if (addressed && text.matches("(?s)\\s*[@#].*")) {
      Words words = Words.of(text);
      String name = words.first().replaceFirst("[,:]$", "");
      unlessPasted(name, () -> navigator.opening(() -> goTo(name + " " + words.rest())));
    } else {
      sendText(message);
    }
  }

  private void sendText(String text) {
    String to = conversations.current();
    if (to.isEmpty()) {
      throw new BadLineException(
          "No conversation is open, so the text was not sent. Write /msg NAME TEXT or /msg #ROOM TEXT."
              + (ui.isTerminal() ? " Press Up to restore the text." : ""));
    }
    unlessPasted(to, () -> outbox.send(to, text, 0));
  }

  /// Runs `send`, but asks first if the line may be the rest of a paste that began elsewhere.
  private void unlessPasted(String to, Runnable send) {
    if (!ui.isScript() && ui.screen().mayContinuePaste() && lastSent.isDiverted()) {
      questions.confirm(
          questions.line(),
          "Not sent yet, because this line may belong to your previous one. Send it to " + to + "?",
          send);
    } else {
      send.run();
    }
  }

  /// Records that a line was rejected that may have been the start of a message.
  void onRejected() {
    lastSent.onDiverted();
  }

  void me(String text) {
    sendText(Conversation.ACTION_PREFIX + text);
  }

  void message(String text) {
    Words words = Words.of(text);
    if (words.rest().isEmpty()) {
      navigator.opening(() -> navigator.enter(Arguments.soleConversation(prefixed(text, '@'))));
    } else {
      String to = conversation(prefixed(words.first(), '@'));
      lastSent.onAddressed(to);
      sendTo(to, text, pager::showUnread);
    }
  }

  private void goTo(String text) {
    Words words = Words.of(text);
    String name = conversation(words.first());
    if (words.rest().isEmpty()) {
      navigator.enter(name);
    } else if (ui.isScript()) {
      sendTo(name, text, navigator::open);
    } else {
      long choice = navigator.open("");
      Consumer<String> resolve = to -> navigator.resolve(choice, to);
      sendTo(name, text, resolve.andThen(to -> pager.show(to, false)));
    }
  }

  /// Sends a line of the form `NAME TEXT`, after passing the recipient to `first`.
  private void sendTo(String to, String line, Consumer<String> first) {
    release(outbox.hold(to, Words.of(line).rest()), false, line, first);
  }

  private void release(Unsent held, boolean isRetry, String line, Consumer<String> first) {
    lastSent.onEntered();
    Runnable send =
        () -> {
          first.accept(held.conversation());
          outbox.release(held, isRetry);
        };
    try {
      nameLookups.unlessAmbiguous(line, ui.isScript(), send, () -> outbox.drop(held));
    } catch (RuntimeException e) {
      outbox.drop(held);
      throw e;
    }
  }

  /// Resends the failed messages of the open conversation.
  void retry() {
    List<Unsent> again = outbox.takeFailed(conversations.current());
    if (again.isEmpty()) {
      ui.info("This conversation has no failed messages to resend.");
    }
    // A check releases the lock, and the messages must be saved meanwhile.
    for (Unsent message : again.stream().map(outbox::hold).toList()) {
      if (message.kind() == Unsent.Kind.UNCHECKED) {
        release(message, true, message.conversation() + " " + message.text(), _ -> {});
      } else {
        outbox.post(message);
      }
    }
  }

  void sendFile(String path) {
    outbox.sendFile(conversations.requireOpen(), file(path));
  }

  /// Finds the file at the path `typed`. The path may be quoted or escaped, as it is when the user
  /// drags a file into the terminal.
  private static Path file(String typed) {
    String unquoted =
        typed.matches("(?s)'.*'|\".*\"")
            ? typed.substring(1, typed.length() - 1)
            : typed.replaceAll("\\\\(.)", "$1");
    try {
      return Stream.of(typed, unquoted)
          .map(path ->
              path.startsWith("~/")
                  ? UserDirectories.home().resolve(path.substring(2))
                  : Path.of(path))
          .filter(Files::isRegularFile)
          .findFirst()
          .orElseThrow(() -> new BadLineException("Not sent: there is no file " + typed + "."));
    } catch (InvalidPathException e) {
      throw new BadLineException("Not sent: " + e.getMessage() + ".");
    }
  }
}
