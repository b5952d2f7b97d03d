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
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.stream.Gatherers;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/// The `room` commands, with which operators manage rooms.
@Command(
    name = "room",
    description =
        "List, rename, hold and delete rooms, add people to them, and choose the default rooms.",
    footer = {
      "",
      "Exit status: 0 done, 4 rejected, 1 cancelled, result unknown or no server answers.",
      "Examples: room list        room hold '#dispute'        room delete '#old-project'"
    },
    scope = ScopeType.INHERIT,
    addMethodSubcommands = false,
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

  @Command(
      description = {
        "Add people to a room, without an invitation. They can read its whole history, which is not unread for them.",
        "Accounts that are banned from the room or disabled are left out, and listed."
      })
  int add(
      @Parameters(index = "0", paramLabel = "#ROOM") String name,
      @Parameters(index = "1..*", paramLabel = "NAME") List<String> usernames,
      @Option(
              names = "--everyone",
              description = "Add all enabled accounts, except guests, bots and external accounts.")
          boolean everyone,
      @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes)
      throws Exception {
    if (everyone != (usernames == null)) {
      throw new ParameterException(spec.commandLine(), "give either names or --everyone");
    }
    String room = UserCommand.room(name);
    // Create all requests first, so that a malformed name changes nothing.
    List<UserAdmin.AddAccounts> requests =
        everyone
            ? List.of(addAccounts(room, List.of()))
            : usernames.stream()
                .distinct()
                .gather(Gatherers.windowFixed(UserAdmin.AddAccounts.ACCOUNTS_MAX))
                .map(some -> addAccounts(room, some))
                .toList();
    if (everyone
        && !yes
        && !isConfirmed("add everyone to %s, with its whole history".formatted(room))) {
      return ExitStatus.FAILED;
    }
    long added = 0;
    try (OperatorClient client = client()) {
      for (Queue<UserAdmin.AddAccounts> left = new ArrayDeque<>(requests); !left.isEmpty(); ) {
        OkPayload.AddedAccounts done = client.ask(left.remove(), OkPayload.AddedAccounts.class);
        added += done.added();
        done.skipped()
            .forEach(one ->
                printLine(
                    "not added: %s (%s)"
                        .formatted(one.username(), one.reason().replace('_', ' '))));
        if (done.more()) {
          left.add(addAccounts(room, List.of()));
        }
      }
    } catch (Exception e) {
      if (added > 0) {
        printLine(
            "added %s so far; repeating the command adds the rest"
                .formatted(TextTable.count(added, "account")));
      }
      throw e;
    }
    printLine("added %s to %s".formatted(TextTable.count(added, "account"), room));
    return 0;
  }

  /// Returns a request for these accounts, or for everyone if there are none.
  private static UserAdmin.AddAccounts addAccounts(String room, List<String> usernames) {
    return new UserAdmin.AddAccounts(
        OperatorClient.idempotentHeader(), room, usernames, usernames.isEmpty());
  }

  @Command(
      name = "default",
      description = {
        "Make new accounts join a public room. Without a room, list the default rooms.",
        "At first, only #general is one. Existing accounts are not added: use `room add --everyone`."
      })
  int setDefault(
      @Parameters(paramLabel = "#ROOM", arity = "0..1") Optional<String> name,
      @Option(names = "--remove", description = "New accounts no longer join it.") boolean remove)
      throws Exception {
    if (remove && name.isEmpty()) {
      throw new ParameterException(spec.commandLine(), "--remove needs a room");
    }
    try (OperatorClient client = client()) {
      if (name.isPresent()) {
        client.ask(
            new UserAdmin.SetDefaultRoom(
                OperatorClient.idempotentHeader(), UserCommand.room(name.get()), remove),
            OkPayload.Written.class);
      }
      List<String> defaults =
          rooms(client, "*").stream().filter(RoomState::isDefault).map(RoomState::room).toList();
      printLine(
          "new accounts join " + (defaults.isEmpty() ? "no room" : String.join(", ", defaults)));
    }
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
        "Give a room another name.",
        "The old name stays an alias, so links and scripts keep working. A private room can also get the name of a deleted one."
      })
  int rename(
      @Parameters(index = "0", paramLabel = "#ROOM") String name,
      @Parameters(index = "1", paramLabel = "#NEW_NAME") String newName)
      throws Exception {
    UserAdmin.RenameAnyRoom request =
        new UserAdmin.RenameAnyRoom(
            OperatorClient.idempotentHeader(), UserCommand.room(name), UserCommand.room(newName));
    ask(request, OkPayload.Written.class);
    printLine(request.room() + " is now named " + request.name());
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
        "%s with %s"
            .formatted(found.get().room(), TextTable.count(found.get().messages(), "message"));
    if (!yes && !isConfirmed(request.room(), "delete %s permanently".formatted(what))) {
      return ExitStatus.FAILED;
    }
    ask(request, OkPayload.Written.class);
    printLine("deleted " + what);
    return 0;
  }
}
