package holdfast.console;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerEvent;
import holdfast.client.ChatClient;
import holdfast.client.ChatException;
import holdfast.client.ClientSettings;
import holdfast.util.ProcessEnd;
import holdfast.wire.ClientCodec;
import java.io.IOException;
import java.io.LineNumberReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.json.JsonMapper;

/// Runs the console without prompts, for scripts. Each line is finished before the next one is
/// read, and the exit status reports failures.
///
/// @param json prints all events and replies as JSON lines
/// @param follows continues to print events after the end of the input
record Script(
    ClientSettings settings,
    Duration connectTimeout,
    LineNumberReader in,
    PrintWriter out,
    PrintWriter err,
    boolean json,
    boolean follows) {
  /// The error codes with which a server rejects a user's name or password, or denies the user
  /// access.
  private static final Set<ErrorCode> LOGIN_ERRORS =
      Set.of(ErrorCode.BAD_CREDENTIALS, ErrorCode.PASSWORD_EXPIRED, ErrorCode.FORBIDDEN);

  /// After a signal, how long input is still read, and how long it may then take to send it.
  private static final long LAST_INPUT_MS = 200;

  private static final long LAST_SEND_MS = 5_000;

  /// Executes the input. Returns the exit status, one of the constants of [Console].
  int run(String user, String password) {
    return run(user, password, Optional.empty());
  }

  /// @param to if present, the input is not executed, but sent to this conversation as it is
  int run(String user, String password, Optional<String> to) {
    Screen errors = new Screen.Plain(in, err, Optional.empty());
    try (Events events =
        new Events(new Output.Lines(errors, LineRenderer.unwrapped()), /* canAsk= */ false)) {
      ChatClient client = events.open(settings);
      if (events.firstServer(connectTimeout, () -> false).isEmpty()) {
        err.println(Console.noServer(settings, events));
        return Console.NOT_CONNECTED;
      }
      OkPayload.LoggedIn login = ChatClient.await(client.login(user, password));
      in.setLineNumber(0);
      ScriptOutput output = new ScriptOutput(in, out, err, json);
      var ui =
          new UserInterface(
              login.username(), errors, output, InstantSource.system(), ZoneId.systemDefault());
      Chat chat = new Chat(client, ui, SessionSaver.none(), login.administrator());
      events.setChat(chat);
      if (to.isPresent()) {
        post(client, to.get(), output);
      } else {
        chat.read(follows);
      }
      out.flush();
      return output.failed() ? Console.LINES_FAILED : Console.SUCCESS;
    } catch (ChatException e) {
      err.println(ConsoleTexts.failure(e));
      if (e instanceof ChatException.Rejected error && error.code() == ErrorCode.PASSWORD_EXPIRED) {
        err.println("An operator gets a permanent one with `user reset " + user + " --bot`.");
      }
      boolean rejected =
          e instanceof ChatException.Rejected error && LOGIN_ERRORS.contains(error.code());
      return rejected ? Console.LOGIN_FAILED : Console.NOT_CONNECTED;
    }
  }

  /// Sends the input. Stops at the first failure, so that no message in between is missing.
  private void post(ChatClient client, String to, Output output) {
    CountDownLatch finished = new CountDownLatch(1);
    try (var input =
            new VerbatimText(
                in, ClientRequest.TEXT_CHARACTERS_MAX, VerbatimText.PAUSE, VerbatimText.HOLD_MAX);
        var _ = ProcessEnd.onShutdown("post-rest", () -> awaitRest(input, finished))) {
      for (var text = input.next(); text.isPresent(); text = input.next()) {
        var message =
            new ClientRequest.Send(RequestHeader.PLAIN, to, text.get(), Optional.empty())
                .withSeen(Optional.of(0L));
        output.response("SEND", ChatClient.await(client.ask(message, OkPayload.Sent.class)));
      }
    } catch (ChatException e) {
      output.error("Stopped sending to " + to + ". " + ConsoleTexts.failure(e));
    } catch (IOException e) {
      output.error("Cannot read the input: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      output.error("Stopped sending to " + to + ".");
    } finally {
      finished.countDown();
    }
  }

  /// Delays the exit after Ctrl-C or SIGTERM until the input that has arrived is sent.
  private void awaitRest(VerbatimText input, CountDownLatch finished) {
    try {
      if (!finished.await(LAST_INPUT_MS, TimeUnit.MILLISECONDS)) {
        input.end();
        if (!finished.await(LAST_SEND_MS, TimeUnit.MILLISECONDS)) {
          err.println("Interrupted: the last lines may not have been sent.");
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Output for scripts. In text mode, it prints results to standard output and errors to standard
  /// error. In JSON mode, it prints all events and responses as protocol frames.
  private static final class ScriptOutput implements Output {
    private static final JsonMapper JSON = new JsonMapper();

    private final LineNumberReader in;
    private final PrintWriter out;
    private final PrintWriter err;
    private final boolean json;
    private volatile boolean failed;

    /// @param in the script's input, whose line numbers appear in errors
    /// @param json whether to print all events and responses as JSON lines
    ScriptOutput(LineNumberReader in, PrintWriter out, PrintWriter err, boolean json) {
      this.in = in;
      this.out = out;
      this.err = err;
      this.json = json;
    }

    /// Returns true if at least one line was invalid, was rejected or timed out.
    boolean failed() {
      return failed;
    }

    @Override
    public void event(ServerEvent event) {
      if (json) {
        frame(ClientCodec.event(event));
      }
    }

    @Override
    public void response(String request, OkPayload payload) {
      if (json) {
        frame(ClientCodec.ok(Optional.of("\"" + request + "\""), payload));
      }
    }

    private synchronized void frame(byte[] bytes) {
      out.print(new String(bytes, StandardCharsets.UTF_8));
      out.flush();
    }

    @Override
    public synchronized void message(
        PrintedMessage message, String me, String present, boolean asked) {
      if (asked && !json) {
        LineRenderer.unwrapped().message(message, "", present).forEach(out::println);
        out.flush();
      }
    }

    @Override
    public synchronized void note(Kind kind, String text) {
      failed |= kind == Kind.ERROR;
      if (json) {
        if (kind != Kind.ROW) {
          writeNote(kind, text);
        }
      } else if (kind == Kind.ERROR) {
        err.println("line " + in.getLineNumber() + ": " + TerminalSanitizer.line(text));
        err.flush();
      } else if (kind == Kind.ROW) {
        out.println(TerminalSanitizer.line(text));
        out.flush();
      }
    }

    private void writeNote(Kind kind, String text) {
      Map<String, String> payload = new LinkedHashMap<>();
      payload.put("kind", kind == Kind.ERROR ? "error" : "info");
      payload.put("text", text);
      Map<String, Object> frame = new LinkedHashMap<>();
      frame.put("type", "NOTE");
      frame.put("payload", payload);
      out.println(JSON.writeValueAsString(frame));
      out.flush();
    }
  }
}
