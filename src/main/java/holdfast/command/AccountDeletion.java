package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.OkPayload.RemovedMessages;
import holdfast.api.UserAdmin;
import holdfast.console.TextTable;
import holdfast.operate.ExitStatus;
import holdfast.operate.OperatorClient;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The arguments and steps of `user delete`.
final class AccountDeletion {
  @Parameters(paramLabel = "NAME")
  private String name = "";

  @Option(
      names = "--messages",
      description = "Also erase its name and everything that it wrote, except in rooms on hold.")
  private boolean withMessages;

  @Option(
      names = "--rooms",
      description =
          "Also delete the rooms that it owns and is alone in, and the empty private ones that it was the last to leave.")
  private boolean withRooms;

  @Option(names = "--successor", paramLabel = "NAME", description = HandOverList.SUCCESSOR_HELP)
  private Optional<String> successorName = Optional.empty();

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  /// Returns the exit status.
  int run(ConfiguredCommand command) throws Exception {
    String username = removal(UserCommand.account(name), Optional.empty(), true).username();
    RemovedMessages written;
    Optional<String> successor = successorName.map(UserCommand::account);
    HandOverList handOver;
    try (OperatorClient client = command.client()) {
      written =
          withMessages
              ? messages(client, username, true)
              : client.ask(removal(username, Optional.empty(), true), RemovedMessages.class);
      if (written.erased()) {
        command.printLine(username + " has already been erased");
        return 0;
      }
      handOver = HandOverList.load(client, username, successor, /* isDeletion= */ true);
    }
    handOver.lines(withRooms).forEach(command::printLine);
    if (withMessages && written.held() > 0) {
      command.printLine(
          "in rooms on hold, and not to be deleted: " + TextTable.count(written.held(), "message"));
    }
    String what =
        withMessages
            ? "%s and its %s".formatted(username, TextTable.count(written.messages(), "message"))
            : username;
    if (!yes
        && !command.isConfirmed(username, "delete the account %s permanently".formatted(what))) {
      return ExitStatus.FAILED;
    }
    List<String> rooms = withRooms ? handOver.solitaryRooms() : List.of();
    try (OperatorClient client = command.client()) {
      client.ask(
          new UserAdmin.RemoveAccount(
              OperatorClient.idempotentHeader(), username, rooms, withMessages, successor),
          OkPayload.Written.class);
      command.printLine("deleted the account " + username);
      if (withMessages) {
        report(command, messages(client, written.username(), false));
      }
    }
    return 0;
  }

  private static void report(ConfiguredCommand command, RemovedMessages result) {
    command.printLine("deleted " + TextTable.count(result.messages(), "message"));
    if (result.erased()) {
      command.printLine("erased its name, which no other account can take");
      return;
    }
    String repeat = "repeat `user delete %s --messages`".formatted(result.username());
    command.printLine(
        result.held() > 0
            ? "%s stayed in rooms on hold, and the account keeps its name. After the hold, %s"
                .formatted(TextTable.count(result.held(), "message"), repeat)
            : "the account keeps its name, because a room on hold has a reaction, topic or title of it, or because a server has not been upgraded. After that, "
                + repeat);
  }

  /// Counts or deletes all messages of the account, and returns their total.
  private static RemovedMessages messages(OperatorClient client, String username, boolean countOnly)
      throws Exception {
    long total = 0;
    long held = 0;
    Optional<String> next = Optional.empty();
    RemovedMessages step;
    do {
      step = client.ask(removal(username, next, countOnly), RemovedMessages.class);
      total += step.messages();
      held += step.held();
      next = step.next();
    } while (next.isPresent());
    return new RemovedMessages(step.username(), total, next, held, step.erased());
  }

  private static UserAdmin.RemoveMessages removal(
      String username, Optional<String> after, boolean countOnly) {
    return new UserAdmin.RemoveMessages(
        OperatorClient.idempotentHeader(), username, after, countOnly);
  }
}
