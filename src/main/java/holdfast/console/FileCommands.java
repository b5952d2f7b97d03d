package holdfast.console;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.FileInfo;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAddress;
import holdfast.console.Arguments.BadLineException;
import holdfast.util.UserDirectories;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Sends files, and prints links to received files.
final class FileCommands {
  /// How long later output is held back while the download links are fetched. After that, the files
  /// are listed without links.
  private static final Duration LINKS_TIMEOUT = Duration.ofSeconds(5);

  private FileCommands() {}

  static void send(Chat chat, String rest) {
    chat.outbox.sendFile(Arguments.openConversation(chat), file(Arguments.required(rest)));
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

  /// Prints a line for each file of a message, directly below it.
  static void printLinks(Chat chat, OkPayload.HistoryMessage message) {
    List<FileInfo> files = message.files();
    if (files.isEmpty()) {
      return;
    }
    // For a script, start each row with the sender and number of the file's message, because the
    // script's output may not include the message itself.
    Output.Kind kind = chat.isScript() ? Output.Kind.ROW : Output.Kind.INFO;
    String prefix = chat.isScript() ? message.sender() + ", message " + message.seq() + ": " : "  ";
    List<String> withoutLinks =
        files.stream()
            .map(file -> prefix + file.line(Optional.empty()) + "; /history shows its link")
            .toList();
    ClientRequest request =
        new ClientRequest.Links(RequestHeader.PLAIN, files.stream().map(FileInfo::file).toList());
    CompletableFuture<List<String>> lines =
        chat.askAsync(request, OkPayload.Links.class)
            .thenApply(response -> lines(chat, prefix, files, response))
            .orTimeout(LINKS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .exceptionally(_ -> withoutLinks);
    chat.ask(chat.out.reserve(kind, lines), _ -> {});
  }

  private static List<String> lines(
      Chat chat, String prefix, List<FileInfo> files, OkPayload.Links response) {
    Optional<String> web = chat.client.server().flatMap(ServerAddress::web);
    return IntStream.range(0, files.size())
        .mapToObj(
            i -> prefix + files.get(i).line(web.map(at -> at + response.links().get(i).path())))
        .toList();
  }
}
