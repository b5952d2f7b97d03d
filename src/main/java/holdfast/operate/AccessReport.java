package holdfast.operate;

import holdfast.storage.restore.AccessChanges;
import holdfast.storage.restore.LaterNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Tells the operator whom a restore keeps out, and what access it gives back.
public final class AccessReport {
  private AccessReport() {}

  public static List<String> lines(AccessChanges changes) {
    List<String> lines = new ArrayList<>();
    if (!changes.lockouts().isEmpty()) {
      lines.add(
          "disabled or deleted since, and restored as disabled (`user enable NAME` admits one again): "
              + String.join(
                  ", ", changes.lockouts().stream().map(AccessChanges.Lockout::username).toList()));
    }
    for (AccessChanges.Repeated change : AccessChanges.Repeated.values()) {
      List<String> names = changes.repeated().get(change);
      if (!names.isEmpty()) {
        lines.add(heading(change) + ": " + String.join(", ", names));
      }
    }
    if (!changes.holds().isEmpty()) {
      lines.add(
          "put on hold since, and restored on hold: "
              + String.join(", ", changes.holds().values().stream().sorted().toList()));
    }
    lines.addAll(lines(changes.names()));
    for (AccessChanges.Kind kind : AccessChanges.Kind.values()) {
      if (changes.regained().containsKey(kind)) {
        lines.add(heading(kind) + ": " + String.join(", ", changes.regained().get(kind)));
      }
    }
    lines.add(
        (changes.knownUntil().isPresent()
                ? "this machine's data ends at %s. Repeat any later changes"
                    .formatted(HumanUnits.utc(changes.knownUntil().getAsLong()))
                : "this machine has no readable, later data of that cluster to compare with. Repeat any later changes")
            + " that keep people out or remove text: disabled, deleted, erased or external accounts, changed passwords, revoked invite codes and webhooks, bans, the registration mode, rooms made private, and deleted rooms and messages. Also repeat any later holds and renames");
    return lines;
  }

  private static List<String> lines(LaterNames names) {
    List<String> renames =
        Stream.concat(names.accounts().stream(), names.rooms().stream())
            .filter(rename -> !rename.old().equals(rename.names().getLast()))
            .map(rename -> rename.old() + " as " + rename.names().getLast())
            .toList();
    List<String> reserved = names.lost().stream().flatMap(room -> room.names().stream()).toList();
    return Stream.of(
            Map.entry("renamed since, and restored under the new name", renames),
            Map.entry(
                "private and created since, so lost; these names stay reserved for the rooms' owners",
                reserved),
            Map.entry(
                "names that lead to an earlier room again (check the scripts that write to them)",
                names.returned()))
        .filter(line -> !line.getValue().isEmpty())
        .map(line ->
            line.getKey() + ": " + String.join(", ", line.getValue().stream().sorted().toList()))
        .toList();
  }

  private static String heading(AccessChanges.Repeated change) {
    return switch (change) {
      case ERASED ->
          "erased since, and erased again, except in rooms on hold (to get them back, restore on a machine without the later data)";
      case EXTERNAL -> "made external since, and restored as external";
      case BOT -> "marked as bots since, and restored as bots";
    };
  }

  private static String heading(AccessChanges.Kind kind) {
    return switch (kind) {
      case PASSWORD -> "earlier passwords that become valid again (`user reset NAME` ends one)";
      case INVITE_CODE ->
          "invite codes that become valid again (`user invite --end ID` revokes one)";
      case WEBHOOK -> "webhooks that become valid again";
      case ADMINISTRATOR ->
          "former administrators who get the role back (`user admin NAME --remove`)";
      case PRIVATE_ROOM -> "former members who are back in private rooms";
      case BAN -> "bans that are lifted";
      case SETTING -> "settings that become less strict again";
      case PUBLIC_ROOM -> "rooms that were made private, and are public again";
      case DELETED_ROOM -> "deleted rooms that return (`room delete '#ROOM'`)";
      case HELD_CONTENT ->
          "rooms on hold, whose content after the backup is only in the replaced data (keep its directory)";
      case REMOVED_TEXT -> "deleted or edited messages whose earlier text returns, by sender";
    };
  }
}
