package holdfast.command;

import holdfast.config.ServerConfig;
import holdfast.console.TerminalSanitizer;
import holdfast.replication.log.ServerId;
import holdfast.storage.ChatDump;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.StandardOutput;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/// The `dump` command: prints the contents of a database file or backup.
@Command(
    name = "dump",
    description = "Print a server's accounts, rooms, conversations and messages from its database.",
    footer = {
      "",
      "Works for running and stopped servers; the file is only read. Messages are printed in "
          + "the order in which they were sent. With --json, each line is a JSON object.",
      "Exit status: 0 success, 4 the file is not a server's database or is damaged, 1 other errors.",
      "Examples: dump --server 2        dump --file monday.backup --json",
      "          dump --server 2 --conversation '@alice @bob'"
    },
    mixinStandardHelpOptions = true)
final class DumpCommand extends ConfiguredCommand {
  /// Options that select the database.
  static final class Source {
    @Option(
        names = "--server",
        paramLabel = "N",
        description = "A server whose data directory is on this machine.")
    private Optional<ServerId> server = Optional.empty();

    @Option(
        names = "--file",
        paramLabel = "FILE",
        description = "A database file: holdfast.db of a server, or a backup.")
    private Optional<Path> file = Optional.empty();
  }

  @ArgGroup(exclusive = true, multiplicity = "1")
  private Source source = new Source();

  @Option(
      names = "--conversation",
      paramLabel = "NAME",
      description = "Only messages of this conversation: '#room' or '@one @other'.")
  private Optional<String> conversation = Optional.empty();

  @Option(names = "--json", description = "Print JSON lines.")
  private boolean json;

  @Override
  public Integer call() throws Exception {
    StandardOutput.endWhenCut();
    Path database;
    if (source.file.isPresent()) {
      database = source.file.get();
    } else {
      ServerConfig config = options.load();
      ServerId id =
          source.server.orElseThrow(() ->
              new ParameterException(
                  spec.commandLine(), "name a database: --server N or --file FILE"));
      config.server(id);
      database = config.directory(id).resolve("holdfast.db");
    }
    PrintWriter out = spec.commandLine().getOut();
    print(database, json ? new Format.Json(out) : new Format.Text(out));
    out.flush();
    return 0;
  }

  private void print(Path database, Format format) throws StoreException {
    try (ChatDump chat = ChatDump.open(database)) {
      if (conversation.isEmpty()) {
        format.summary(chat.summary());
        chat.accounts(format::account);
        chat.rooms(format::room);
        chat.conversations(format::conversation);
      }
      chat.messages(conversation, format::message);
    }
  }

  /// Output format of a dump.
  private sealed interface Format {
    void summary(ChatDump.Summary summary);

    void account(ChatDump.AccountRow account);

    void room(ChatDump.StoredRoom room);

    void conversation(ChatDump.ConversationSummary conversation);

    void message(ChatDump.StoredMessage message);

    /// Text for people.
    record Text(PrintWriter out) implements Format {
      @Override
      public void summary(ChatDump.Summary summary) {
        out.printf(
            "cluster %s, up to log index %d (%s)%n",
            summary.clusterId(), summary.appliedIndex(), HumanUnits.utc(summary.time()));
      }

      @Override
      public void account(ChatDump.AccountRow account) {
        out.printf(
            "account %s, registered %s, last seen %s%n",
            account.username(),
            HumanUnits.utc(account.created()),
            HumanUnits.utc(account.lastSeen()));
      }

      @Override
      public void room(ChatDump.StoredRoom room) {
        String members =
            room.members().stream()
                .map(member ->
                    member.username() + " (" + member.role().name().toLowerCase(Locale.ROOT) + ")")
                .collect(Collectors.joining(", "));
        out.printf(
            "room %s%s%s, topic \"%s\": %s%n",
            room.name(),
            room.isPrivate() ? ", private" : "",
            room.closed() ? ", closed" : "",
            TerminalSanitizer.line(room.topic()),
            members.isEmpty() ? "no members" : members);
      }

      @Override
      public void conversation(ChatDump.ConversationSummary conversation) {
        out.printf(
            "conversation %s: %d messages, last one %s%n",
            conversation.name(), conversation.messages(), HumanUnits.utc(conversation.lastTime()));
      }

      @Override
      public void message(ChatDump.StoredMessage message) {
        out.printf(
            "%s  %s  %d%s  %s: %s%n",
            HumanUnits.utc(message.time()),
            message.conversation(),
            message.seq(),
            message.replyTo().map(seq -> " (to " + seq + ")").orElse(""),
            message.sender(),
            TerminalSanitizer.text(message.text()).replace("\n", "\n    "));
      }
    }

    /// JSON lines for programs.
    record Json(PrintWriter out) implements Format {
      private static final JsonMapper MAPPER = new JsonMapper();

      @Override
      public void summary(ChatDump.Summary summary) {
        out.println(
            object("server")
                .put("cluster_id", summary.clusterId())
                .put("applied_index", summary.appliedIndex())
                .put("time", summary.time()));
      }

      @Override
      public void account(ChatDump.AccountRow account) {
        out.println(
            object("account")
                .put("username", account.username())
                .put("created", account.created())
                .put("last_seen", account.lastSeen()));
      }

      @Override
      public void room(ChatDump.StoredRoom room) {
        ObjectNode line =
            object("room")
                .put("room", room.name())
                .put("topic", room.topic())
                .put("private", room.isPrivate())
                .put("closed", room.closed());
        ArrayNode members = line.putArray("members");
        for (ChatDump.StoredMember member : room.members()) {
          members
              .addObject()
              .put("username", member.username())
              .put("role", member.role().name().toLowerCase(Locale.ROOT));
        }
        out.println(line);
      }

      @Override
      public void conversation(ChatDump.ConversationSummary conversation) {
        out.println(
            object("conversation")
                .put("conversation", conversation.name())
                .put("messages", conversation.messages())
                .put("last_seq", conversation.lastSeq())
                .put("last_time", conversation.lastTime()));
      }

      @Override
      public void message(ChatDump.StoredMessage message) {
        ObjectNode line =
            object("message")
                .put("conversation", message.conversation())
                .put("seq", message.seq())
                .put("sender", message.sender())
                .put("time", message.time());
        message.replyTo().ifPresent(seq -> line.put("reply_to", seq));
        out.println(line.put("text", message.text()));
      }

      private static ObjectNode object(String type) {
        return MAPPER.createObjectNode().put("type", type);
      }
    }
  }
}
