package holdfast.storage.restore;

import holdfast.chat.model.ErasedName;
import holdfast.storage.restore.StoredNames.Room;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The names that were given after a backup, and that scripts and sign-ins may use. A restore keeps
/// them from passing to someone else: it repeats the renames, and reserves the names of the private
/// rooms that it loses, as if those had been deleted.
///
/// @param returned the names that have passed to another room since, but which an open room of the
///   backup has. That room keeps them, because it may be the reason for the restore
public record LaterNames(
    List<Rename> accounts, List<Rename> rooms, List<LostRoom> lost, List<String> returned) {
  public static final LaterNames NONE = new LaterNames(List.of(), List.of(), List.of(), List.of());

  /// The renames of an account or a room.
  ///
  /// @param old its name in the backup
  /// @param names the names to give it, in order. It keeps the last
  public record Rename(long id, String old, List<String> names) {}

  /// A private room that the backup lacks.
  ///
  /// @param owners those of its last owners that the backup has
  public record LostRoom(long id, List<String> names, List<Long> owners) {}

  boolean changesNothing() {
    return accounts.isEmpty() && rooms.isEmpty() && lost.isEmpty();
  }

  /// Compares the names in `backup` with later ones. The newest database that knows a name decides.
  ///
  /// @param registered the backup's accounts that can be renamed
  static LaterNames since(
      StoredNames backup,
      List<StoredNames> newestFirst,
      Set<Long> registered,
      LaterAccounts later) {
    // Keeping a name raises the command version, which would shut out servers that await an
    // upgrade.
    if (newestFirst.stream().noneMatch(StoredNames::reservesNames)) {
      return NONE;
    }
    List<Rename> accounts = new ArrayList<>();
    for (long id : later.accounts().keySet()) {
      List<String> before = backup.accounts().get(id);
      newestFirst.stream()
          .map(one -> one.accounts().getOrDefault(id, List.of()))
          .filter(names -> registered.contains(id) && names.contains(before.getLast()))
          .findFirst()
          .map(names -> names.stream().filter(name -> !ErasedName.matches(name)).toList())
          .filter(names -> !names.isEmpty() && !ErasedName.matches(before.getLast()))
          .flatMap(names -> rename(id, before, names, _ -> true))
          .ifPresent(accounts::add);
    }

    Map<String, Room> holders = new HashMap<>();
    NavigableMap<Long, Room> laterRooms = new TreeMap<>();
    for (StoredNames one : newestFirst) {
      one.holders().forEach(holders::putIfAbsent);
      one.rooms().forEach(laterRooms::putIfAbsent);
    }
    Map<String, Room> earlierHolders = backup.holders();
    List<Rename> rooms = new ArrayList<>();
    List<LostRoom> lost = new ArrayList<>();
    List<String> returned = new ArrayList<>();
    for (Room room : laterRooms.values()) {
      Optional<Room> before = Optional.ofNullable(backup.rooms().get(room.id()));
      if (before.filter(one -> !one.isOpen()).isPresent()) {
        continue;
      }
      boolean isPrivate = before.orElse(room).isPrivate();
      List<String> available = new ArrayList<>();
      for (String name : room.names()) {
        Optional<Room> other =
            Optional.ofNullable(earlierHolders.get(name)).filter(one -> one.id() != room.id());
        if (holders.get(name).id() != room.id()) {
          continue;
        }
        if (other.filter(Room::isOpen).isPresent()) {
          returned.add(name);
        } else if (isPrivate || other.filter(Room::isPrivate).isEmpty()) {
          available.add(name);
        }
      }
      if (before.isPresent()) {
        before
            .map(Room::names)
            .filter(names -> room.names().contains(names.getLast()))
            .flatMap(names -> rename(room.id(), names, room.names(), available::contains))
            .ifPresent(rooms::add);
      } else if (isPrivate && !room.isImported() && !available.isEmpty()) {
        // An imported room is left out, because the import must be repeated under the same names.
        lost.add(new LostRoom(room.id(), available, owners(room, later)));
      }
    }
    return new LaterNames(accounts, rooms, lost, returned.stream().sorted().toList());
  }

  /// Returns the renames that lead from the names `before` to those of `after` that are available.
  private static Optional<Rename> rename(
      long id, List<String> before, List<String> after, Predicate<String> isAvailable) {
    String old = before.getLast();
    List<String> gained =
        after.stream().filter(name -> !before.contains(name) && isAvailable.test(name)).toList();
    String last = after.getLast();
    String kept = (before.contains(last) || gained.contains(last)) ? last : old;
    return (gained.isEmpty() && kept.equals(old))
        ? Optional.empty()
        : Optional.of(
            new Rename(id, old, Stream.concat(gained.stream(), Stream.of(kept)).toList()));
  }

  private static List<Long> owners(Room room, LaterAccounts later) {
    return (room.isOpen() ? later.owners().getOrDefault(room.id(), List.of()) : room.lastOwners())
        .stream().filter(later.accounts()::containsKey).toList();
  }
}
