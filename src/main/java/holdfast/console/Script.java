package holdfast.console;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.client.ChatClient;
import holdfast.client.ChatException;
import holdfast.client.ClientSettings;
import java.io.LineNumberReader;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.Optional;
import java.util.Set;

/// Runs the console without prompts, for scripts. Each line is finished before the next one is
/// read, and the exit status reports failures.
///
/// @param json prints all events and replies as JSON lines
/// @param follows continues to print events after the end of the input
record Script(
    ClientSettings settings,
    Duration connectPatience,
    LineNumberReader in,
    PrintWriter out,
    PrintWriter err,
    boolean json,
    boolean follows) {
  /// Errors that say that this name and password cannot log in.
  private static final Set<ErrorCode> LOGIN_REFUSALS =
      Set.of(ErrorCode.BAD_CREDENTIALS, ErrorCode.PASSWORD_EXPIRED, ErrorCode.FORBIDDEN);

  /// Returns the exit status, one of the constants of [Console].
  int run(String user, String password) {
    Screen errors = new PlainScreen(in, err, Optional.empty());
    Events listening = new Events(new Output.Lines(errors, LineRenderer.unwrapped()));
    try (ChatClient client = ChatClient.open(settings, listening)) {
      if (listening.firstServer(connectPatience).isEmpty()) {
        err.println(Console.noServer(settings));
        return Console.NOT_CONNECTED;
      }
      OkPayload.LoggedIn login = ChatClient.await(client.login(user, password));
      in.setLineNumber(0);
      ScriptOutput output = new ScriptOutput(in, out, err, json);
      Chat chat =
          new Chat(
              client,
              login.username(),
              errors,
              output,
              SessionSaver.none(),
              InstantSource.system(),
              ZoneId.systemDefault());
      listening.setChat(chat);
      chat.read(follows);
      out.flush();
      return output.failed() ? Console.LINES_FAILED : Console.SUCCESS;
    } catch (ChatException e) {
      err.println(ConsoleTexts.failure(e));
      boolean refused =
          e instanceof ChatException.Refused error && LOGIN_REFUSALS.contains(error.code());
      return refused ? Console.LOGIN_FAILED : Console.NOT_CONNECTED;
    }
  }
}
