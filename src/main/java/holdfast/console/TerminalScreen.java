package holdfast.console;

import holdfast.util.UserDirectories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import org.jline.keymap.KeyMap;
import org.jline.reader.Binding;
import org.jline.reader.Completer;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.Reference;
import org.jline.reader.UserInterruptException;
import org.jline.reader.Widget;
import org.jline.reader.impl.InputRC;
import org.jline.reader.impl.LineReaderImpl;
import org.jline.reader.impl.completer.StringsCompleter;
import org.jline.terminal.Attributes;
import org.jline.terminal.Terminal;
import org.jline.utils.AttributedString;
import org.jline.utils.AttributedStringBuilder;
import org.jline.utils.AttributedStyle;

/// A terminal with line editing. Output appears above the line being typed, a status line below it.
/// The terminal itself scrolls, searches and selects.
///
/// Output is queued for a thread of its own, so that a slow terminal delays nobody who prints a few
/// lines.
final class TerminalScreen implements Screen {
  /// Maximum number of lines in the input history.
  private static final int HISTORY_LINES = 500;

  /// Maximum number of lines that wait to be printed. Then `print` blocks.
  private static final int WAITING_MAX = 4_096;

  /// Maximum number of lines printed at once.
  private static final int BATCH = 200;

  /// How long to wait after Escape for the rest of a key sequence, ms.
  private static final long ESCAPE_MS = 50;

  /// How long `close` waits for the last lines, ms.
  private static final long CLOSE_MS = 2_000;

  /// Maximum length of a notification, columns.
  private static final int ALERT_MAX = 200;

  /// The highest of xterm's numbers for function keys, and for combinations of modifier keys.
  private static final int FUNCTION_KEY_MAX = 34;

  private static final int MODIFIERS_MAX = 16;

  private static final String CLEAR_BELOW = "\r\u001b[J";
  private static final char MASK = '*';
  private static final String ALT = "\u001b";

  /// A line that was entered.
  ///
  /// @param begun what stays in the input line, if a key stood for the line
  record Entered(String line, String begun) {}

  private final Terminal terminal;
  private final boolean colours;
  private final Attributes before;
  private final Editor editor;
  private final BlockingQueue<AttributedString> lines = new LinkedBlockingQueue<>(WAITING_MAX);
  private final Thread printer =
      Thread.ofPlatform().name("console-printer").daemon().unstarted(this::printAll);
  private final Thread restoring = new Thread(() -> restore("\n" + CLEAR_BELOW), "console-restore");
  private volatile String status = "";
  private volatile String alert = "";
  private volatile boolean closed;

  TerminalScreen(Terminal terminal, boolean colours) {
    this.terminal = terminal;
    this.colours = colours;
    this.before = terminal.getAttributes();
    Attributes keys = new Attributes(before);
    // Ctrl-C and Ctrl-Z are ordinary keys here. Ctrl-D always means end of input: a terminal
    // without this setting has 0, which is Ctrl-Space.
    keys.setLocalFlag(Attributes.LocalFlag.ISIG, false);
    keys.setControlChar(Attributes.ControlChar.VEOF, KeyMap.ctrl('D').charAt(0));
    terminal.setAttributes(keys);
    // What is typed before a prompt may be a password, and must arrive unchanged.
    terminal.enterRawMode();
    // Measures an emoji of several code points as `Graphemes` and current terminals do. Forcing the
    // mode skips asking the terminal, which would swallow what is typed meanwhile.
    terminal.setGraphemeClusterMode(true, true);
    this.editor = new Editor(terminal);
    Runtime.getRuntime().addShutdownHook(restoring);
    printer.start();
  }

  /// Sets what Tab completes, and the line that Arrow up offers in an empty line after the given
  /// last one; empty: none.
  ///
  /// @param onKey is called for each key, and must not block
  void assist(Completer completer, Function<String, String> offer, Runnable onKey) {
    editor.onKey = onKey;
    editor.setCompleter(completer);
    editor.setCompletionMatcher(new Completion.Matcher());
    editor.offer = offer;
  }

  @Override
  public Optional<String> readLine(String prompt) {
    editor.option(LineReader.Option.ERASE_LINE_ON_FINISH, false);
    return editor.read(prompt, null, "").map(Entered::line);
  }

  @Override
  public Optional<String> readSecret(String prompt) {
    editor.option(LineReader.Option.ERASE_LINE_ON_FINISH, false);
    editor.setVariable(LineReader.DISABLE_HISTORY, true);
    try {
      return editor.read(prompt, MASK, "").map(Entered::line);
    } finally {
      editor.setVariable(LineReader.DISABLE_HISTORY, false);
    }
  }

  /// Reads a line that begins with `begun`. It is erased afterwards: the caller prints what should
  /// remain.
  Optional<Entered> readLine(String prompt, String begun) {
    editor.option(LineReader.Option.ERASE_LINE_ON_FINISH, true);
    return editor.read(prompt, null, begun);
  }

  /// Changes the prompt of the line being typed.
  void prompt(String prompt) {
    editor.prompt(prompt);
  }

  /// What has been typed in the present line.
  String typed() {
    return editor.typed;
  }

  /// Ends `readLine` as if the input had ended.
  void endInput() {
    editor.endInput();
  }

  /// Shows the status line; empty: none.
  void status(String line) {
    if (!line.equals(status)) {
      status = line;
      var _ = lines.offer(AttributedString.EMPTY);
    }
  }

  /// Rings the bell and shows a desktop notification.
  void alert(String text) {
    alert = Graphemes.cut(TerminalSanitizer.line(text), ALERT_MAX);
    var _ = lines.offer(AttributedString.EMPTY);
  }

  @Override
  public void print(AttributedString line) {
    try {
      // An empty line of text is a blank: the empty string only wakes the printer.
      lines.put(line.length() == 0 ? new AttributedString(" ") : line);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void printAll() {
    List<AttributedString> batch = new ArrayList<>();
    try {
      while (!closed || !lines.isEmpty()) {
        batch.add(lines.take());
        lines.drainTo(batch, BATCH);
        batch.removeIf(line -> line.length() == 0);
        editor.show(batch);
        batch.clear();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IllegalStateException e) {
      // The terminal is closed.
    }
  }

  @Override
  public int columns() {
    return Math.max(0, terminal.getSize().getColumns());
  }

  @Override
  public boolean echoes() {
    return true;
  }

  @Override
  public void close() {
    closed = true;
    try {
      lines.put(AttributedString.EMPTY);
      printer.join(CLOSE_MS);
      Runtime.getRuntime().removeShutdownHook(restoring);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IllegalStateException e) {
      // The process is exiting, and the hook is running.
    }
    restore("");
    try {
      terminal.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void restore(String first) {
    try {
      terminal.writer().write(first + LineReaderImpl.BRACKETED_PASTE_OFF);
      terminal.flush();
      terminal.setAttributes(before);
    } catch (IllegalStateException e) {
      // The terminal is closed, which has restored it.
    }
  }

  /// JLine's line editor: emacs keys, or those of `~/.inputrc`.
  private final class Editor extends LineReaderImpl {
    private Function<String, String> offer = _ -> "";
    private volatile String typed = "";
    private Runnable onKey = () -> {};
    private volatile boolean ended;

    /// The line that a key stands for; empty: Enter was pressed.
    private String pressed = "";

    private String begun = "";
    private String shownPrompt = "";
    private boolean finishing;

    /// The line that Arrow up has offered for editing; empty: none.
    private String offered = "";

    Editor(Terminal terminal) {
      super(terminal, "holdfast", null);
      setCompleter(
          new StringsCompleter(
              "/register", "/guest", "/password", "/delete-account", "/help", "/quit"));
      setParser(new Completion.WordParser());
      setVariable(LineReader.HISTORY_SIZE, HISTORY_LINES);
      setVariable(LineReader.AMBIGUOUS_BINDING, ESCAPE_MS);
      setVariable(LineReader.BELL_STYLE, "none");
      option(Option.DISABLE_EVENT_EXPANSION, true);
      option(Option.MENU_COMPLETE, true);
      option(Option.AUTO_LIST, false);
      option(Option.CASE_INSENSITIVE, true);
      // The history keeps lines as typed, with their indentation.
      option(Option.HISTORY_IGNORE_SPACE, false);
      option(Option.HISTORY_REDUCE_BLANKS, false);
      // JLine's list of choices asks a question on the screen if it is long. The menu does not.
      widgets.put(LineReader.LIST_CHOICES, widgets.get(LineReader.EXPAND_OR_COMPLETE));
      // Only Enter sends. JLine's other keys for that, such as Ctrl-O, are too near to harmless
      // ones; and an external editor would write to the same screen.
      for (String other :
          List.of(
              LineReader.ACCEPT_LINE_AND_DOWN_HISTORY,
              LineReader.ACCEPT_AND_HOLD,
              LineReader.ACCEPT_AND_INFER_NEXT_HISTORY,
              LineReader.EDIT_AND_EXECUTE_COMMAND)) {
        widgets.put(other, () -> true);
      }
      readInputrc();
      for (String map : List.of(LineReader.EMACS, LineReader.VIINS, LineReader.VICMD)) {
        bind(keyMaps.get(map));
      }
      // In vi mode, Escape and Enter sends the line.
      keyMaps.get(LineReader.EMACS).bind(inserting("\n"), ALT + "\r", ALT + "\n");
    }

    private void readInputrc() {
      Path file = UserDirectories.home().resolve(".inputrc");
      if (Files.isReadable(file)) {
        try {
          InputRC.configure(this, file.toUri().toURL());
        } catch (IOException | RuntimeException e) {
          // JLine does not know every setting; its own keys are good, too.
        }
      }
    }

    private void bind(KeyMap<Binding> keys) {
      keys.bind(new Reference(LineReader.INTERRUPT), KeyMap.ctrl('C'));
      Commands.KEYS.forEach((key, command) -> keys.bind(entering(command), key));
      keys.bind((Widget) this::arrowUp, "\u001b[A", "\u001bOA");
      // Terminals send these in addition to the sequences in their terminfo entries.
      keys.bind(new Reference(LineReader.BEGINNING_OF_LINE), "\u001b[H", "\u001bOH", "\u001b[1~");
      keys.bind(new Reference(LineReader.END_OF_LINE), "\u001b[F", "\u001bOF", "\u001b[4~");
      keys.bind(new Reference(LineReader.FORWARD_WORD), "\u001b[1;3C", "\u001b[1;5C");
      keys.bind(new Reference(LineReader.BACKWARD_WORD), "\u001b[1;3D", "\u001b[1;5D");
      ignoreUnboundKeys(keys);
    }

    /// Ignores function keys and modified keys, whose sequences JLine would insert as text.
    private static void ignoreUnboundKeys(KeyMap<Binding> keys) {
      Widget nothing = () -> true;
      for (int modifiers = 1; modifiers <= MODIFIERS_MAX; modifiers++) {
        String suffix = modifiers == 1 ? "" : ";" + modifiers;
        for (char key : "ABCDEFHPQRS".toCharArray()) {
          keys.bindIfNotBound(nothing, "\u001b[1;" + modifiers + key);
        }
        for (int number = 1; number <= FUNCTION_KEY_MAX; number++) {
          keys.bindIfNotBound(nothing, "\u001b[" + number + suffix + "~");
        }
      }
    }

    /// Inserts pasted text. JLine would make two line ends of each CR LF.
    @Override
    public boolean beginPaste() {
      buf.write(TerminalSanitizer.typed(doReadStringUntil(BRACKETED_PASTE_END)));
      return true;
    }

    private Widget inserting(String text) {
      return () -> {
        buf.write(text);
        return true;
      };
    }

    /// Enters a command and keeps the line that was begun.
    private Widget entering(String command) {
      return () -> {
        if (!isSet(Option.ERASE_LINE_ON_FINISH)) {
          // The login dialog, which may be asking for a password.
          return true;
        }
        pressed = command;
        begun = buf.toString();
        buf.clear();
        state = State.DONE;
        return true;
      };
    }

    /// In an empty line, offers the newest message for editing if that is what the user typed last;
    /// a second time, goes back in the input history.
    private boolean arrowUp() {
      String line = buf.toString();
      if (!offered.isEmpty() && offered.equals(line)) {
        buf.clear();
        offered = "";
      } else if (line.isEmpty() && maskingCallback == null) {
        offered = offer.apply(history.isEmpty() ? "" : history.get(history.last()));
        buf.write(offered);
        if (!offered.isEmpty()) {
          return true;
        }
      }
      return upLineOrSearch();
    }

    /// Returns empty at the end of the input, and after `endInput`. Ctrl-C returns a blank; in the
    /// login dialog an empty line, or the end if nothing was typed.
    Optional<Entered> read(String prompt, Character mask, String begin) {
      pressed = "";
      begun = "";
      offered = "";
      shownPrompt = prompt;
      try {
        String line = readLine(prompt, null, mask, begin);
        typed = "";
        return Optional.of(new Entered(pressed.isEmpty() ? line : pressed, begun));
      } catch (UserInterruptException e) {
        var _ = Thread.interrupted();
        if (mask == null && !e.getPartialLine().isBlank()) {
          history.add(e.getPartialLine());
        }
        boolean inDialog = !isSet(Option.ERASE_LINE_ON_FINISH);
        if (ended || (inDialog && e.getPartialLine().isEmpty())) {
          return Optional.empty();
        }
        typed = "";
        return Optional.of(new Entered(inDialog ? "" : " ", ""));
      } catch (EndOfFileException e) {
        return Optional.empty();
      } finally {
        ended = false;
      }
    }

    void endInput() {
      lock.lock();
      try {
        if (reading) {
          ended = true;
          terminal.raise(Terminal.Signal.INT);
        }
      } finally {
        lock.unlock();
      }
    }

    void prompt(String text) {
      lock.lock();
      try {
        if (reading && maskingCallback == null && !text.equals(shownPrompt)) {
          shownPrompt = text;
          setPrompt(text);
          redisplay();
        }
      } finally {
        lock.unlock();
      }
    }

    /// Adds the status line below what is typed. JLine's own status bar reserves the last row of
    /// the terminal, which it loses when a list of completions or a new size moves the lines.
    @Override
    public AttributedString getDisplayedBufferWithPrompts(List<AttributedString> secondaryPrompts) {
      AttributedString typedLines = super.getDisplayedBufferWithPrompts(secondaryPrompts);
      return finishing || maskingCallback != null || status.isEmpty()
          ? typedLines
          : new AttributedStringBuilder()
              .append(typedLines)
              .append("\n")
              .append(Graphemes.cut(status, columns() - 1), AttributedStyle.INVERSE)
              .toAttributedString();
    }

    /// A smaller terminal may have lost the status line, and JLine does not draw it again.
    @Override
    protected synchronized void handleSignal(Terminal.Signal signal) {
      super.handleSignal(signal);
      lock.lock();
      try {
        terminal.writer().write(CLEAR_BELOW);
        redrawLine();
        redisplay();
      } finally {
        lock.unlock();
      }
    }

    @Override
    protected void cleanup() {
      finishing = true;
      super.cleanup();
      finishing = false;
    }

    /// Prints lines above the one being typed, and brings the status line up to date.
    void show(List<AttributedString> above) {
      lock.lock();
      try {
        if (!above.isEmpty()) {
          AttributedStringBuilder all = new AttributedStringBuilder();
          for (AttributedString line : above) {
            all.append(all.length() == 0 ? "" : "\n").append(line);
          }
          printAbove(colours ? all.toAttributedString() : new AttributedString(all.toString()));
        }
        if (above.isEmpty() && reading) {
          redisplay(false);
        }
        String text = alert;
        if (!text.isEmpty()) {
          alert = "";
          // OSC 9 shows a desktop notification. Terminals that do not know it ignore it.
          terminal.writer().write("\u001b]9;" + text + "\u001b\\\u0007");
        }
        terminal.flush();
      } finally {
        lock.unlock();
      }
    }

    @Override
    public Binding readBinding(KeyMap<Binding> keys, KeyMap<Binding> local) {
      Binding binding = super.readBinding(keys, local);
      onKey.run();
      return binding;
    }

    @Override
    protected void redisplay(boolean flush) {
      super.redisplay(flush);
      // The end of the input erases the line on the screen, and the next console restores it.
      if (!finishing) {
        typed = maskingCallback == null ? buf.toString() : "";
      }
    }

    /// JLine throws for some keys, such as a repeat count that is too large.
    @Override
    protected Widget getWidget(Object binding) {
      Widget widget = super.getWidget(binding);
      return () -> {
        try {
          return widget.apply();
        } catch (EndOfFileException | UserInterruptException e) {
          throw e;
        } catch (RuntimeException e) {
          return false;
        }
      };
    }
  }
}
