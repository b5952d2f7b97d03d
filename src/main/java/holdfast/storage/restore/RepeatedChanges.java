package holdfast.storage.restore;

import static java.util.Comparator.comparingLong;

import holdfast.chat.ChatMachine;
import holdfast.chat.ChatState;
import holdfast.chat.Command;
import holdfast.chat.HandOver;
import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Webhook;
import holdfast.storage.chat.AppliedState;
import holdfast.storage.chat.AuthorReads;
import holdfast.storage.chat.SqliteChatState;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.restore.AccessChanges.Lockout;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.Tables;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Repeats in a restored database what has happened since the backup: new names, holds, bot marks,
/// hand-overs, external accounts, lockouts and erasures. It uses the state machine's rules, but no
/// log entries, because users can sign in before the new cluster has a primary. A change that the
/// rules reject in the older state is skipped.
final class RepeatedChanges {
  private static final int INDEX_WEIGHT_MAX = 65_536;

  private static final RequestKey OPERATOR =
      new RequestKey(0, Optional.empty(), "~restore", new Digest(0, 0));

  private final Sqlite sqlite;
  private final ChatState chat;
  private final LaterAccounts later;
  private final long appliedId;
  private final long time;

  /// The id of the last repeated change. These ids follow `appliedId`, and belong to no log entry.
  private long id;

  private RepeatedChanges(Sqlite sqlite, LaterAccounts later) {
    AppliedState applied = new AppliedState(sqlite);
    this.sqlite = sqlite;
    this.chat =
        new SqliteChatState(sqlite, applied, ConversationIndex.open(sqlite, INDEX_WEIGHT_MAX));
    this.later = later;
    this.appliedId = applied.appliedId();
    this.time = chat.time();
    this.id = appliedId;
  }

  /// Changes the database in one transaction, and migrates it if a change needs that.
  static void apply(Sqlite sqlite, ReplacedData replaced) {
    if (!replaced.disabled().isEmpty()
        || !replaced.later().accounts().isEmpty()
        || !replaced.names().changesNothing()
        || !replaced.holds().isEmpty()) {
      RepeatedChanges changes = new RepeatedChanges(sqlite, replaced.later());
      sqlite.inTransaction(
          () -> changes.repeat(replaced.disabled(), replaced.names(), replaced.holds()));
    }
  }

  private void repeat(List<Lockout> lockouts, LaterNames names, List<Long> holds) {
    List<Long> externals = accounts(row -> row.kind() == AccountKind.EXTERNAL);
    List<Long> bots = accounts(row -> row.kind() == AccountKind.BOT);
    List<Long> erased = accounts(LaterAccounts.Row::isErased);
    List<Long> partlyErased = accounts(LaterAccounts.Row::isPartlyErased);
    if (!names.changesNothing()
        || !Stream.of(externals, bots, erased, partlyErased, holds).allMatch(List::isEmpty)) {
      ChatMachine.upgradeOffline(chat);
    }
    // Names come before erasures, which retire them. Holds come before all that can close a room.
    names.accounts().forEach(this::renameAccount);
    names.rooms().forEach(this::renameRoom);
    names.lost().forEach(this::reserve);
    List<Long> held = new ArrayList<>();
    for (long room : holds) {
      if (setHold(room, true)) {
        audit(AdminAction.Kind.HOLD_ROOM, 0, room, "");
        held.add(room);
      }
    }

    Set<Long> leavers = new TreeSet<>(externals);
    leavers.addAll(erased);
    leavers.addAll(partlyErased);
    lockouts.forEach(lockout -> leavers.add(lockout.account()));

    bots.forEach(bot -> markBot(bot, leavers));
    leavers.forEach(leaver -> handOver(leaver, leavers));
    for (long account : externals) {
      write(new Command.SetAdministrator(time, OPERATOR, account, /* remove= */ true));
      write(new Command.SetExternal(time, OPERATOR, account, /* remove= */ false));
    }
    for (Lockout one : lockouts.stream().sorted(comparingLong(Lockout::time)).toList()) {
      ChatMachine.disableOffline(chat, ++id, one.account(), one.time());
    }
    erased.forEach(this::delete);
    partlyErased.forEach(this::delete);
    // An erasure that was completed came before the hold of any room that it changed. One that was
    // not must stop at the holds again. Reasons in held rooms stay either way.
    held.forEach(room -> setHold(room, false));
    erased.forEach(account -> erase(account, /* mayFinish= */ false));
    held.forEach(room -> setHold(room, true));
    erased.forEach(account -> erase(account, /* mayFinish= */ true));
    for (long account : partlyErased) {
      erase(account, /* mayFinish= */ true);
      // This tells a second restore of the erasure.
      audit(AdminAction.Kind.DELETE_ACCOUNT, account, 0, AdminAction.WITH_MESSAGES);
    }
    auditClosedRooms();
    deleteEvents();
  }

  private void renameAccount(LaterNames.Rename rename) {
    boolean isRenamed = false;
    for (String name : rename.names()) {
      // A guest of the backup must have left before the name was taken.
      chat.accountNamed(name).filter(Account::isGuest).map(Account::id).ifPresent(this::delete);
      isRenamed |= write(new Command.RenameAccount(time, OPERATOR, rename.id(), name));
    }
    if (isRenamed) {
      audit(AdminAction.Kind.RENAME_ACCOUNT, rename.id(), 0, rename.old());
    }
  }

  private void renameRoom(LaterNames.Rename rename) {
    boolean isRenamed = false;
    for (String name : rename.names()) {
      isRenamed |= write(new Command.RenameRoom(time, OPERATOR, rename.id(), name));
    }
    if (isRenamed) {
      boolean isPrivate = chat.room(rename.id()).orElseThrow().isPrivate();
      audit(AdminAction.Kind.RENAME_ROOM, 0, rename.id(), isPrivate ? "" : rename.old());
    }
  }

  /// Adds a lost room as a closed one, which reserves its names.
  private void reserve(LaterNames.LostRoom room) {
    if (chat.room(room.id()).isPresent()) {
      return;
    }
    chat.addRoom(new Room(room.id(), room.names().getFirst(), "", true, false));
    room.names().stream().skip(1).forEach(name -> chat.renameRoom(++id, 0, room.id(), name));
    chat.closeRoom(room.id(), time);
    chat.setLastOwners(room.id(), ++id, room.owners());
  }

  private boolean setHold(long room, boolean isOnHold) {
    return write(new Command.SetHold(time, OPERATOR, room, /* remove= */ !isOnHold));
  }

  private List<Long> accounts(Predicate<LaterAccounts.Row> filter) {
    return later.accounts().keySet().stream()
        .filter(account -> filter.test(later.accounts().get(account)))
        .toList();
  }

  private void markBot(long bot, Set<Long> leavers) {
    long responsible = later.accounts().get(bot).responsible();
    write(
        new Command.SetBot(
            time, OPERATOR, bot, false, mayTakeOver(responsible, leavers) ? responsible : 0));
  }

  private boolean mayTakeOver(long account, Set<Long> leavers) {
    return later.accounts().containsKey(account)
        && !leavers.contains(account)
        && chat.account(account).filter(HandOver::mayTakeOver).isPresent();
  }

  /// Gives the leaver's webhooks, and the rooms that would have no owner, to those who have them in
  /// the later data. They already had access there.
  private void handOver(long leaver, Set<Long> leavers) {
    Stream<Long> owned =
        chat.roomsOf(leaver).stream()
            .filter(room -> chat.member(room, leaver).orElseThrow().role() == RoomRole.OWNER);
    List<Long> kept =
        chat.commandVersion() < Command.VERSION_1_5 ? List.of() : chat.roomsKeptBy(leaver);
    for (long room : Stream.concat(owned, kept.stream()).toList()) {
      List<Long> successors =
          later.owners().getOrDefault(room, List.of()).stream()
              .filter(owner -> mayTakeOver(owner, leavers))
              .toList();
      for (Webhook webhook : chat.webhooks(room)) {
        long successor = later.webhooks().getOrDefault(webhook.secret().high(), 0L);
        if (webhook.by() == leaver && successors.contains(successor) && give(room, successor)) {
          chat.putWebhook(webhook.handedTo(successor));
        }
      }
      if (!successors.isEmpty()
          && chat.owners(room).stream().noneMatch(owner -> mayTakeOver(owner, leavers))) {
        give(room, successors.getFirst());
      }
    }
  }

  private boolean give(long room, long account) {
    return write(new Command.GiveRoom(time, OPERATOR, room, account));
  }

  private void delete(long account) {
    write(new Command.RemoveAccount(time, OPERATOR, account, List.of(), /* messages= */ false));
  }

  /// Does what `user delete --messages` does to a deleted account.
  ///
  /// @param mayFinish whether to erase its name and reasons, too
  private void erase(long account, boolean mayFinish) {
    if (chat.account(account).filter(Account::isErased).isPresent()) {
      return;
    }
    AuthorReads authors = new AuthorReads(sqlite);
    boolean hasHeld = false;
    Optional<Long> next = Optional.of(0L);
    while (next.isPresent()) {
      AuthorReads.Step step = authors.written(account, next.get());
      step.removable()
          .forEach((in, messages) ->
              write(new Command.RemoveMessages(time, OPERATOR, account, in, messages)));
      hasHeld |= step.hasHeld();
      next = step.next();
    }
    write(
        new Command.EraseAccount(
            time, OPERATOR, account, authors.roomsWithTexts(account), mayFinish && !hasHeld));
  }

  /// Records the rooms that the repeated changes have closed, because their events do not stay.
  private void auditClosedRooms() {
    sqlite
        .query("SELECT room FROM room_event WHERE id > ? AND change = 'CLOSED' ORDER BY id, part")
        .with(appliedId)
        .list(row -> row.getLong(1))
        .forEach(room -> audit(AdminAction.Kind.DELETE_ROOM, 0, room, ""));
  }

  private void audit(AdminAction.Kind kind, long account, long room, String detail) {
    chat.addAdminAction(new AdminAction(++id, time, 0, kind, account, room, detail));
  }

  /// Returns whether the rules have accepted the write.
  private boolean write(Command.Write write) {
    return ChatMachine.applyOffline(chat, ++id, write) instanceof Outcome.Done;
  }

  /// Deletes the events of the repeated changes. No client has a cursor from which to miss them.
  private void deleteEvents() {
    // Deleted messages are counted from these rows. They move to the command that sent the message.
    sqlite
        .query(
            "UPDATE OR IGNORE message_change SET id = message, part = 0 WHERE id > ? AND kind = 1")
        .with(appliedId)
        .update();
    for (String table : Tables.appended(Schema.versionOf(sqlite))) {
      sqlite.query("DELETE FROM " + table + " WHERE id > ?").with(appliedId).update();
    }
  }
}
