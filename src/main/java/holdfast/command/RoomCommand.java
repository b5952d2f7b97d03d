package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.OkPayload.RoomAccounts;
import holdfast.api.OkPayload.RoomState;
import holdfast.api.UserAdmin;
import holdfast.console.TextTable;
import holdfast.operate.ExitStatus;
import holdfast.operate.HumanUnits;
import holdfast.operate.OperatorClient;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/// The `room` commands, with which operators list, hold and delete rooms.
@Command(
    name = "room",
    description = "List all rooms, put one on hold, or delete one.",
    footer = {
      "",
      "Exit status: 0 done, 4 rejected, 1 cancelled, result unknown or no server answers.",
      "Examples: room list        room hold '#dispute'        room delete '#old-project'"
    },
    scope = ScopeType.INHERIT,
    mixinStandardHelpOptions = true)
final class RoomCommand extends ConfiguredCommand {
  private static final String ROW = "%-24s  %-26s  %8s  %-23s  %-24s  %s%n";

  /// Number of rooms requested per page.
  private static final int PAGE = 50;

  @Override
  public Integer call() {
    throw missingSubcommand();
  }

  /// Returns all rooms whose names match `pattern`, ordered by name.
  private static List<RoomState> rooms(OperatorClient client, String pattern) throws Exception {
    List<RoomState> rooms = new ArrayList<>();
    OkPayload.AllRooms page;
    do {
      Optional<String> after =
          rooms.isEmpty() ? Optional.empty() : Optional.of(rooms.getLast().room());
      page =
          client.ask(
              new UserAdmin.AllRooms(OperatorClient.idempotentHeader(), pattern, after, PAGE),
              OkPayload.AllRooms.class);
      rooms.addAll(page.rooms());
    } while (page.more());
    return rooms;
  }

  @Command(
      description = {
        "List public, private, empty and archived rooms, with their owners, members and last message.",
        "A room is marked with ! if all its owners, or all its members, are disabled or gone. The number of messages includes deleted ones."
      })
  int list(
      @Parameters(
              paramLabel = "PATTERN",
              defaultValue = "*",
              description = "Only rooms whose names match, such as 'project-*'.")
          String pattern)
      throws Exception {
    List<RoomState> rooms;
    try (OperatorClient client = client()) {
      rooms = rooms(client, pattern);
    }
    PrintWriter out = spec.commandLine().getOut();
    out.printf(ROW, "name", "kind", "messages", "last message", "owners", "members");
    for (RoomState room : rooms) {
      out.printf(
          ROW,
          room.room(),
          (room.isPrivate() ? "private" : "public")
              + (room.archived() ? ", archived" : "")
              + (room.onHold() ? ", on hold" : ""),
          room.messages(),
          room.lastMessage().map(HumanUnits::utc).orElse("none"),
          names(room.owners()),
          names(room.members()));
    }
    if (rooms.stream().anyMatch(room -> room.owners().enabled() == 0)) {
      printLine("! all are disabled or gone; `user owner '#ROOM' NAME` gives a room a new owner");
    }
    out.flush();
    return 0;
  }

  private static String names(RoomAccounts accounts) {
    long unnamed = accounts.count() - accounts.usernames().size();
    String names =
        accounts.count() == 0
            ? "none"
            : String.join(", ", accounts.usernames())
                + (unnamed > 0 ? " and " + unnamed + " more" : "");
    return accounts.enabled() == 0 ? "! " + names : names;
  }

  @Command(
      description = {
        "Put a room on hold: retention skips it, and nothing in it can be deleted or edited.",
        "Its members can still post, and can see the hold."
      })
  int hold(
      @Parameters(paramLabel = "#ROOM") String name,
      @Option(
              names = "--remove",
              description = "Lift the hold. Retention then deletes the room's old messages.")
          boolean remove)
      throws Exception {
    UserAdmin.SetHold request =
        new UserAdmin.SetHold(OperatorClient.idempotentHeader(), UserCommand.room(name), remove);
    ask(request, OkPayload.Written.class);
    printLine(
        request.room()
            + (remove
                ? " is not on hold: its messages can be deleted and edited, and retention applies to them"
                : " is on hold: nothing in it can be deleted or edited, and retention skips it"));
    return 0;
  }

  @Command(
      description = {
        "Delete a room with its messages and files, for all its members.",
        "This cannot be undone. Existing backups keep their copies."
      })
  int delete(
      @Parameters(paramLabel = "#ROOM") String name,
      @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes)
      throws Exception {
    UserAdmin.RemoveRoom request =
        new UserAdmin.RemoveRoom(OperatorClient.idempotentHeader(), UserCommand.room(name));
    Optional<RoomState> found;
    try (OperatorClient client = client()) {
      found = rooms(client, request.room()).stream().findFirst();
    }
    if (found.isEmpty()) {
      printError("no room is named " + request.room());
      return ExitStatus.REJECTED;
    }
    if (found.get().onHold()) {
      printError(
          "%s is on hold; `room hold '%1$s' --remove` lifts the hold".formatted(request.room()));
      return ExitStatus.REJECTED;
    }
    String what =
        "%s with %s".formatted(request.room(), TextTable.count(found.get().messages(), "message"));
    if (!yes && !isConfirmed(request.room(), "delete %s permanently".formatted(what))) {
      return ExitStatus.FAILED;
    }
    ask(request, OkPayload.Written.class);
    printLine("deleted " + what);
    return 0;
  }
}
