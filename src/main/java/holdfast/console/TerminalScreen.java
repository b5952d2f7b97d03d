package holdfast.console;

import holdfast.util.UserDirectories;
import java.io.IOException;
import java.io.InputStream;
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

/// A terminal with line editing. Output appears above the line being typed, and a status line below
/// it. Scrolling, searching and selection are left to the terminal.
///
/// Output is queued for a separate thread, so that a slow terminal does not block threads that
/// print a few lines.
final class TerminalScreen implements Screen {
  /// Maximum number of lines in the input history.
  private static final int HISTORY_LINES = 500;

  /// Maximum number of queued lines. `print` blocks when the queue is full.
  private static final int WAITING_MAX = 4_096;

  /// Maximum number of lines printed at once.
  private static final int BATCH = 200;

  /// How long to wait after Escape for the rest of a key sequence.
  private static final long ESCAPE_MS = 50;

  /// How long `close` waits for queued lines to be printed.
  private static final long CLOSE_MS = 2_000;

  /// Maximum width of a notification, in columns.
  private static final int ALERT_MAX = 200;

  /// The highest number that xterm uses for a function key in its escape sequences.
  private static final int FUNCTION_KEY_MAX = 34;

  /// The highest number that xterm uses for a combination of modifier keys.
  private static final int MODIFIERS_MAX = 16;

  private static final String CLEAR_BELOW = "\r\u001b[J";
  private static final char MASK = '*';
  private static final String ALT = "\u001b";

  /// A line that was entered.
  ///
  /// @param draft if `line` is the command of a shortcut key, the text that the user had typed
  ///   before pressing that key
  record Entered(String line, String draft) {}

  private final Terminal terminal;
  private final InputStream source;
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

  /// Whether input was waiting when the last chat line ended, and when the one before it ended.
  private boolean isFollowed;

  private boolean wasFollowed;

  /// @param source the terminal's input. It is only asked whether input waits, which JLine does not
  ///   tell.
  TerminalScreen(Terminal terminal, InputStream source, boolean colours) {
    this.terminal = terminal;
    this.source = source;
    this.colours = colours;
    this.before = terminal.getAttributes();
    Attributes keys = new Attributes(before);
    // Deliver Ctrl-C and Ctrl-Z as ordinary keys instead of signals. Also set the end-of-input key
    // to Ctrl-D explicitly: if it is unset, its value is 0, and Ctrl-Space would end the input.
    keys.setLocalFlag(Attributes.LocalFlag.ISIG, false);
    keys.setControlChar(Attributes.ControlChar.VEOF, KeyMap.ctrl('D').charAt(0));
    terminal.setAttributes(keys);
    // Enter raw mode before the first prompt. Input that is typed ahead may be a password, which
    // the terminal must neither echo nor alter.
    terminal.enterRawMode();
    // Make JLine measure emoji that consist of several code points the way `Graphemes` and modern
    // terminals do. The mode is forced so that JLine does not probe the terminal, because probing
    // would swallow any input typed in the meantime.
    terminal.setGraphemeClusterMode(true, true);
    this.editor = new Editor(terminal);
    Runtime.getRuntime().addShutdownHook(restoring);
    printer.start();
  }

  /// Configures the line editor.
  ///
  /// @param offer maps the last entered line to the text that the Up key inserts on an empty line,
  ///   or to an empty string if the key should insert nothing
  /// @param onKey is called for each key, and must not block
  void configure(Completer completer, Function<String, String> offer, Runnable onKey) {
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

  /// Reads a line that is prefilled with `draft`. The line is erased afterwards, and the caller
  /// prints what should remain.
  Optional<Entered> readLine(String prompt, String draft) {
    editor.option(LineReader.Option.ERASE_LINE_ON_FINISH, true);
    Optional<Entered> entered = editor.read(prompt, null, draft);
    wasFollowed = isFollowed;
    isFollowed = hasUnreadInput();
    return entered;
  }

  @Override
  public boolean hasUnreadInput() {
    try {
      return source.available() > 0;
    } catch (IOException _) {
      return false; // The terminal is closed, which ends the input.
    }
  }

  /// A terminal without bracketed paste sends a paste as keys, so the next line's first character
  /// arrives together with Enter.
  @Override
  public boolean mayContinuePaste() {
    return wasFollowed;
  }

  /// Changes the prompt of the line being typed.
  void prompt(String prompt) {
    editor.prompt(prompt);
  }

  /// Returns the text typed so far on the current line.
  String typed() {
    return editor.typed;
  }

  /// Ends `readLine` as if the input had ended.
  void endInput() {
    editor.endInput();
  }

  /// Sets the status line. An empty string hides it.
  void status(String line) {
    if (!line.equals(status)) {
      status = line;
      var _ = lines.offer(AttributedString.EMPTY);
    }
  }

  /// Rings the bell and shows a desktop notification.
  @Override
  public void alert(String text) {
    alert = Graphemes.cut(TerminalSanitizer.line(text), ALERT_MAX);
    var _ = lines.offer(AttributedString.EMPTY);
  }

  @Override
  public void print(AttributedString line) {
    try {
      // Queue an empty line as a single space. An empty string in the queue is not printed; it only
      // wakes the printer thread.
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
      // The process is already exiting, so the shutdown hook can no longer be removed.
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
      // Closing the terminal has already restored it.
    }
  }

  /// JLine's line editor, with emacs key bindings or those from `~/.inputrc`.
  private final class Editor extends LineReaderImpl {
    private Function<String, String> offer = _ -> "";
    private volatile String typed = "";
    private Runnable onKey = () -> {};
    private volatile boolean ended;

    /// If a shortcut key ended the line, the command bound to that key. Otherwise an empty string.
    private String pressed = "";

    private String draft = "";
    private String shownPrompt = "";
    private boolean finishing;

    /// The line that the Up key inserted for editing, or an empty string.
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
      // Use the completion menu in place of JLine's completion list, which asks for confirmation if
      // it is long.
      widgets.put(LineReader.LIST_CHOICES, widgets.get(LineReader.EXPAND_OR_COMPLETE));
      // Disable JLine's other ways to submit a line, so that only Enter sends. Keys such as Ctrl-O
      // are too easy to hit by accident, and an external editor would share the screen with
      // incoming messages.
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
      // Bind Alt-Enter only in emacs mode: in vi mode, Escape followed by Enter must send the line.
      keyMaps.get(LineReader.EMACS).bind(inserting("\n"), ALT + "\r", ALT + "\n");
    }

    private void readInputrc() {
      Path file = UserDirectories.home().resolve(".inputrc");
      if (Files.isReadable(file)) {
        try {
          InputRC.configure(this, file.toUri().toURL());
        } catch (IOException | RuntimeException e) {
          // JLine does not support every setting, and its default bindings still work.
        }
      }
    }

    private void bind(KeyMap<Binding> keys) {
      keys.bind(new Reference(LineReader.INTERRUPT), KeyMap.ctrl('C'));
      Commands.KEYS.forEach((key, command) -> keys.bind(entering(command), key));
      keys.bind((Widget) this::arrowUp, "\u001b[A", "\u001bOA");
      // Also bind these common key sequences, which terminals send even if their terminfo entry
      // does not list them.
      keys.bind(new Reference(LineReader.BEGINNING_OF_LINE), "\u001b[H", "\u001bOH", "\u001b[1~");
      keys.bind(new Reference(LineReader.END_OF_LINE), "\u001b[F", "\u001bOF", "\u001b[4~");
      keys.bind(new Reference(LineReader.FORWARD_WORD), "\u001b[1;3C", "\u001b[1;5C");
      keys.bind(new Reference(LineReader.BACKWARD_WORD), "\u001b[1;3D", "\u001b[1;5D");
      ignoreUnboundKeys(keys);
    }

    /// Makes the editor ignore function keys and key combinations that have no binding. JLine would
    /// otherwise insert their escape sequences as text.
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

    /// Inserts pasted text. This override is needed because JLine would turn each CR LF into two
    /// line breaks.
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

    /// Returns a widget that enters `command` and keeps the partly typed line as a draft.
    private Widget entering(String command) {
      return () -> {
        if (!isSet(Option.ERASE_LINE_ON_FINISH)) {
          // Ignore shortcuts in the sign-in dialog, which may be prompting for a password.
          return true;
        }
        pressed = command;
        draft = buf.toString();
        buf.clear();
        state = State.DONE;
        return true;
      };
    }

    /// Handles the Up key. If the line is empty and the user's last input sent a message, inserts a
    /// command that edits this message. Otherwise, and on a second press, moves back through the
    /// input history.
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

    /// Reads a line. Returns empty at the end of the input and after `endInput`.
    ///
    /// Ctrl-C discards the typed text. During the chat, this method then returns a single space,
    /// because an empty line would confirm a large paste. In the sign-in dialog, it returns an
    /// empty line, or signals the end of the input if nothing had been typed.
    Optional<Entered> read(String prompt, Character mask, String begin) {
      pressed = "";
      draft = "";
      offered = "";
      shownPrompt = prompt;
      try {
        String line = readLine(prompt, null, mask, begin);
        typed = "";
        return Optional.of(new Entered(pressed.isEmpty() ? line : pressed, draft));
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

    /// Adds the status line below the input. JLine's own status bar is not used, because it relies
    /// on staying in the terminal's last row, and is displaced when a completion list or a resize
    /// moves the lines.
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

    /// Redraws the input line and the status line after a signal such as a resize. Shrinking the
    /// terminal may erase the status line, and JLine would not redraw that line by itself.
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

    /// Prints lines above the input line, and updates the status line.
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
      // Do not update `typed` while JLine finishes the line. JLine erases the line at that point,
      // but its text must still be saved as a draft for the next start.
      if (!finishing) {
        typed = maskingCallback == null ? buf.toString() : "";
      }
    }

    /// Guards widgets against exceptions. JLine throws for some input, such as a repeat count that
    /// is too large.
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
