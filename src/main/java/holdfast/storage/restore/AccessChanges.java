package holdfast.storage.restore;

import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Registration;
import holdfast.chat.model.Retention;
import holdfast.chat.model.SsoPolicy;
import holdfast.storage.chat.ChatRows;
import holdfast.storage.snapshot.SnapshotState;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The access that was withdrawn after a backup was made, found by comparing the backup with the
/// data that a restore replaces.
///
/// @param lockouts the backup's enabled accounts that were disabled or deleted since
/// @param regained what else the backup allows and later data does not, as sorted names. It omits
///   the permissions of accounts that stay disabled
/// @param holds the names of the backup's rooms that were put on hold since, by id
/// @param knownUntil the time of the newest data that could be compared, in ms since the epoch
/// @param repeated the sorted names of the accounts with other changes that the restore repeats
public record AccessChanges(
    List<Lockout> lockouts,
    Map<Kind, List<String>> regained,
    Map<Long, String> holds,
    OptionalLong knownUntil,
    LaterAccounts later,
    LaterNames names,
    Map<Repeated, List<String>> repeated) {
  private static final int CACHE_KIB = 8 * 1024;

  public AccessChanges {
    lockouts = List.copyOf(lockouts);
    regained = Map.copyOf(regained);
    repeated = Map.copyOf(repeated);
    holds = Map.copyOf(holds);
  }

  /// An account that stays locked out.
  ///
  /// @param time when the account was disabled or deleted, in ms since the epoch
  public record Lockout(long account, String username, long time) {}

  /// The changes to an account that a restore repeats, besides a [Lockout].
  public enum Repeated {
    ERASED,
    EXTERNAL,
    BOT
  }

  /// The kinds of access that a restore can give back.
  public enum Kind {
    PASSWORD,
    INVITE_CODE,
    WEBHOOK,
    ADMINISTRATOR,
    PRIVATE_ROOM,
    BAN,
    SETTING,
    PUBLIC_ROOM,
    DELETED_ROOM,
    REMOVED_TEXT,
    /// A room on hold, whose later content only the replaced data has.
    HELD_CONTENT
  }

  /// One permission, or for [Kind#BAN] one prohibition.
  ///
  /// @param key identifies it within its kind
  /// @param account the account that has it or issued it, or 0
  private record Grant(Kind kind, String key, long account, String name) {
    boolean isProhibition() {
      return kind == Kind.BAN;
    }

    /// Returns what stays the same when an account or a room is renamed.
    Grant withoutName() {
      return new Grant(kind, key, account, "");
    }
  }

  private record RoomState(String name, boolean isPrivate, boolean isClosed, boolean isOnHold) {}

  /// The part of a database that decides who gets in, and what they can read.
  ///
  /// @param keySalt is the same in all clusters that were restored from one another, whose accounts
  ///   therefore have the same ids
  /// @param accounts the registered accounts; the `time` of an enabled one is 0
  private record Access(
      Path file,
      String keySalt,
      long time,
      Map<Long, Lockout> accounts,
      LaterAccounts details,
      StoredNames names,
      Set<Grant> grants,
      Map<Long, RoomState> rooms,
      Registration registration,
      SsoPolicy sso,
      Retention retention) {}

  /// Compares `backup` with the databases in `directories`. Skips those that are missing,
  /// unreadable, older than the backup, or of an unrelated cluster.
  ///
  /// @param now the current time, in ms since the epoch
  /// @throws StoreException if the backup cannot be read
  public static AccessChanges since(StateFile backup, List<Path> directories, long now)
      throws StoreException {
    Access then =
        read(backup.file(), now)
            .orElseThrow(() -> StoreException.rejected("cannot read " + backup.file()));
    List<Access> newestFirst =
        directories.stream()
            .flatMap(directory -> read(directory.resolve(DataDirectory.MAIN), now).stream())
            .filter(later -> later.keySalt().equals(then.keySalt()) && later.time() >= then.time())
            .sorted(Comparator.comparingLong(Access::time).reversed())
            .toList();
    LaterAccounts since =
        LaterAccounts.since(then.details(), newestFirst.stream().map(Access::details).toList());
    Map<Long, String> erased =
        new HashMap<>(since.changedSince(then.details(), LaterAccounts.Row::isErased));
    erased.putAll(since.changedSince(then.details(), LaterAccounts.Row::isPartlyErased));
    Map<Long, String> externals =
        since.changedSince(
            then.details(), row -> row.kind() == AccountKind.EXTERNAL && !row.isErased());
    Map<Long, String> bots =
        since.changedSince(then.details(), row -> row.kind() == AccountKind.BOT && !row.isErased());
    List<Lockout> lockouts =
        then.accounts().values().stream()
            .filter(account -> account.time() == 0 && !erased.containsKey(account.account()))
            .flatMap(account -> latest(then, account, newestFirst).stream())
            .filter(account -> account.time() >= then.time())
            .sorted(Comparator.comparing(Lockout::username))
            .toList();
    Set<Long> locked =
        Stream.concat(
                lockouts.stream(),
                then.accounts().values().stream().filter(account -> account.time() > 0))
            .map(Lockout::account)
            .collect(Collectors.toSet());
    Map<Kind, List<String>> regained =
        Stream.concat(
                newestFirst.stream().flatMap(later -> regained(then, later).stream()),
                removedText(then, newestFirst))
            .filter(
                grant -> !locked.contains(grant.account()) && !erased.containsKey(grant.account()))
            .filter(
                grant -> grant.kind() != Kind.REMOVED_TEXT || !erased.containsValue(grant.key()))
            .filter(grant ->
                grant.kind() != Kind.ADMINISTRATOR || !externals.containsKey(grant.account()))
            .distinct()
            .sorted(Comparator.comparing(Grant::name))
            .collect(
                Collectors.groupingBy(
                    Grant::kind,
                    () -> new EnumMap<>(Kind.class),
                    Collectors.mapping(Grant::name, Collectors.toList())));
    return new AccessChanges(
        lockouts,
        regained,
        holds(then, newestFirst),
        newestFirst.stream().mapToLong(Access::time).max(),
        since,
        LaterNames.since(
            then.names(),
            newestFirst.stream().map(Access::names).toList(),
            then.accounts().keySet(),
            since),
        Map.of(
            Repeated.ERASED,
            sorted(erased),
            Repeated.EXTERNAL,
            sorted(externals),
            Repeated.BOT,
            sorted(bots)));
  }

  /// Returns the holds that the backup lacks. One in any of the later databases counts, because the
  /// newest may come from the other side of a split.
  private static Map<Long, String> holds(Access then, List<Access> later) {
    return then.rooms().entrySet().stream()
        .filter(room -> !room.getValue().isClosed() && !room.getValue().isOnHold())
        .filter(room ->
            later.stream()
                .anyMatch(
                    one -> one.rooms().getOrDefault(room.getKey(), room.getValue()).isOnHold()))
        .collect(Collectors.toMap(Map.Entry::getKey, room -> room.getValue().name()));
  }

  private static List<String> sorted(Map<Long, String> names) {
    return names.values().stream().sorted().toList();
  }

  /// Returns the account as the newest database that has it knows it, under its name in the backup.
  private static Optional<Lockout> latest(Access then, Lockout account, List<Access> newestFirst) {
    return newestFirst.stream()
        .filter(later -> later.details().continues(then.details(), account.account()))
        .flatMap(later -> Optional.ofNullable(later.accounts().get(account.account())).stream())
        .map(found -> new Lockout(account.account(), account.username(), found.time()))
        .findFirst();
  }

  private static List<Grant> regained(Access then, Access later) {
    List<Grant> found = new ArrayList<>();
    Set<Grant> before = withoutNames(then.grants());
    Set<Grant> after = withoutNames(later.grants());
    then.grants().stream()
        .filter(grant -> !grant.isProhibition() && !after.contains(grant.withoutName()))
        .forEach(found::add);
    later.grants().stream()
        .filter(grant -> grant.isProhibition() && !before.contains(grant.withoutName()))
        .filter(ban -> then.accounts().containsKey(ban.account()))
        .forEach(found::add);
    if (then.registration().compareTo(later.registration()) < 0) {
      found.add(setting("registration", then.registration().text(), later.registration().text()));
    }
    if (later.sso().required() && !then.sso().required()) {
      found.add(setting("sso", "optional", "required"));
    }
    long keptMs = then.retention().ageMs();
    long keptLaterMs = later.retention().ageMs();
    if (keptLaterMs > 0 && (keptMs == 0 || keptMs > keptLaterMs)) {
      found.add(setting("retention", keptMs == 0 ? "off" : days(keptMs), days(keptLaterMs)));
    }
    then.rooms()
        .forEach((id, room) ->
            exposure(room, later.rooms().getOrDefault(id, room))
                .ifPresent(kind -> found.add(new Grant(kind, id.toString(), 0, room.name()))));
    later.rooms().values().stream()
        .filter(room -> room.isOnHold() && later.time() > then.time())
        .forEach(room -> found.add(new Grant(Kind.HELD_CONTENT, room.name(), 0, room.name())));
    return found;
  }

  private static Set<Grant> withoutNames(Set<Grant> grants) {
    return grants.stream().map(Grant::withoutName).collect(Collectors.toSet());
  }

  /// Returns how restoring the room as it was `then` shows more than `later` does.
  private static Optional<Kind> exposure(RoomState then, RoomState later) {
    if (then.isClosed()) {
      return Optional.empty();
    }
    if (later.isClosed()) {
      return Optional.of(Kind.DELETED_ROOM);
    }
    return Optional.of(Kind.PUBLIC_ROOM).filter(_ -> later.isPrivate() && !then.isPrivate());
  }

  private static Stream<Grant> removedText(Access then, List<Access> later) {
    return RemovedText.countBySender(then.file(), later.stream().map(Access::file).toList())
        .entrySet()
        .stream()
        .map(sent ->
            new Grant(
                Kind.REMOVED_TEXT, sent.getKey(), 0, sent.getKey() + " (" + sent.getValue() + ")"));
  }

  private static String days(long ms) {
    return ms / ChatLimits.DAY_MS + " days";
  }

  private static Grant setting(String name, String restored, String replaced) {
    return new Grant(
        Kind.SETTING, name, 0, "%s %s instead of %s".formatted(name, restored, replaced));
  }

  private static Optional<Access> read(Path file, long now) {
    if (!Files.isRegularFile(file)) {
      return Optional.empty();
    }
    try (Sqlite sqlite = Sqlite.openReadOnly(file, CACHE_KIB)) {
      Schema.MAIN.verifyKnown(sqlite, file);
      return Optional.of(sqlite.inSnapshot(() -> read(sqlite, now)));
    } catch (StoreException | DiskFailedException | DiskFullException e) {
      return Optional.empty();
    }
  }

  private static Access read(Sqlite sqlite, long now) {
    Map<Long, Lockout> accounts = new HashMap<>();
    sqlite
        .prepare(
            "SELECT id, username, max(disabled, deleted) FROM account"
                + " WHERE password_hash <> '' OR deleted > 0")
        .list(row -> new Lockout(row.getLong(1), row.getString(2), row.getLong(3)))
        .forEach(account -> accounts.put(account.account(), account));
    ChatRows rows = new ChatRows(sqlite);
    Map<Long, RoomState> rooms = new HashMap<>();
    sqlite
        .prepare("SELECT id, name, private, closed, " + ChatRows.holdColumn(sqlite) + " FROM room")
        .visit(row -> {
          rooms.put(
              row.getLong(1),
              new RoomState(
                  row.getString(2), row.getLong(3) != 0, row.getLong(4) != 0, row.getLong(5) != 0));
          return true;
        });
    return new Access(
        sqlite.file(),
        SnapshotState.of(sqlite).keySalt(),
        sqlite.number("SELECT time FROM state"),
        accounts,
        LaterAccounts.read(sqlite),
        StoredNames.read(sqlite),
        grants(sqlite, now),
        rooms,
        Registration.ofPreference(rows.preference(0, Registration.PREFERENCE)),
        SsoPolicy.ofPreference(rows.preference(0, SsoPolicy.PREFERENCE)),
        Retention.ofPreference(rows.preference(0, Retention.PREFERENCE)));
  }

  private static Set<Grant> grants(Sqlite sqlite, long now) {
    Set<Grant> all = new HashSet<>();
    // Hashes start with $, and the hashes of claim links with ?.
    all.addAll(
        query(
            sqlite,
            Kind.PASSWORD,
            "SELECT password_hash, id, username FROM account WHERE password_hash GLOB '[$?]?*'"
                + " AND reset <> "
                + Account.RESET_REVOKED));
    all.addAll(
        sqlite
            .prepare("SELECT high, by FROM invite_code WHERE uses > 0 AND until > ?")
            .with(now)
            .list(row -> {
              String id = InviteCode.idOf(row.getLong(1));
              return new Grant(Kind.INVITE_CODE, id, row.getLong(2), id);
            }));
    // See Webhook.revoked.
    all.addAll(
        query(
            sqlite,
            Kind.WEBHOOK,
            "SELECT high, by, username || ' in ' || name FROM webhook"
                + " JOIN account ON account.id = account JOIN room ON room.id = room WHERE low <> 0"));
    all.addAll(
        query(
            sqlite,
            Kind.PRIVATE_ROOM,
            "SELECT room, account, username || ' in ' || name FROM room_member"
                + " JOIN account ON account.id = account JOIN room ON room.id = room WHERE private"));
    all.addAll(
        query(
            sqlite,
            Kind.BAN,
            "SELECT room, account, username || ' in ' || name FROM ban"
                + " JOIN account ON account.id = account JOIN room ON room.id = room"));
    if (Schema.isAtLeast(sqlite, Schema.VERSION_1_1)) {
      all.addAll(
          query(
              sqlite,
              Kind.ADMINISTRATOR,
              "SELECT '', id, username FROM administrator JOIN account ON id = account"));
    }
    return all;
  }

  /// @param sql selects the key, the account and the name
  private static List<Grant> query(Sqlite sqlite, Kind kind, String sql) {
    return sqlite
        .prepare(sql)
        .list(row -> new Grant(kind, row.getString(1), row.getLong(2), row.getString(3)));
  }
}
