package holdfast.simulation;

import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Identity;
import holdfast.chat.model.Message;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomOptions;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.random.RandomGenerator;

/// Generates one client's administrator, import and single sign-on commands. The rules or rows of
/// these commands depend on the command version. None of them prevents a new client from signing
/// up.
final class AdminWorkload {
  private static final long SOURCE = 1;
  private static final long ORIGINAL_TIME = 1_500_000_000_000L;

  /// A small number, so that clients compete for the same identities.
  private static final int IDENTITIES = 3;

  /// A write without its timestamp and request key.
  ///
  /// @param account the acting account, or 0 for an operator
  /// @param name the prefix of the request id
  record Draft(
      long account,
      Optional<String> username,
      String name,
      BiFunction<Long, RequestKey, Command.Write> command) {
    Draft(long account, String name, BiFunction<Long, RequestKey, Command.Write> command) {
      this(account, Optional.empty(), name, command);
    }
  }

  private final int client;
  private final KnownIds knownIds;
  private final RandomGenerator random;
  private int drafts;
  private boolean isAppointed;

  /// The conversation that is being imported, its item, and the seq of its last message.
  private Optional<ConversationId> importing = Optional.empty();

  private long item;
  private long seq;

  AdminWorkload(int client, KnownIds knownIds, RandomGenerator random) {
    this.client = client;
    this.knownIds = knownIds;
    this.random = random;
  }

  /// Returns a hand-over to `self`, or a change of a bot. They need command version 6.
  Draft handOver(long self) {
    long other = knownIds.anyAccount(random).orElse(self);
    int kind = random.nextInt(4);
    return new Draft(
        0,
        "hand-over",
        (time, key) ->
            switch (kind) {
              case 0 -> new Command.DisableAccount(time, key, other, true, self);
              case 1 -> new Command.RemoveAccount(time, key, other, List.of(), false, self);
              default -> new Command.SetBot(time, key, other, kind == 2, kind == 2 ? 0 : self);
            });
  }

  /// Returns a write that adds accounts to a room, or changes its settings of command version 6.
  Draft joining(long self) {
    long room = knownIds.anyRoom(random).orElse(self);
    List<Long> accounts =
        List.of(knownIds.anyAccount(random).orElse(self), knownIds.anyAccount(random).orElse(self));
    int kind = random.nextInt(7);
    return new Draft(
        kind < 4 ? 0 : self,
        "joining",
        (time, key) ->
            switch (kind) {
              case 0, 1 -> new Command.AddAccounts(time, key, room, accounts);
              case 2, 3 -> new Command.SetDefaultRoom(time, key, room, kind == 3);
              case 4, 5 -> new Command.AddMembers(time, key, room, accounts);
              default ->
                  new Command.SetRoom(
                      time, key, room, Optional.empty(), Optional.empty(), Optional.of(true));
            });
  }

  /// @param isMigrated whether the client's server has applied the migration to schema version 3
  /// @param hasAddresses whether it has command version 6, which a claim with an address needs
  Draft next(long self, boolean isMigrated, boolean hasAddresses) {
    drafts++;
    long other = knownIds.anyAccount(random).orElse(self);
    return switch (random.nextInt(6)) {
      case 0 -> singleSignOn(self);
      case 1, 2 -> administer(self, other);
      default ->
          importing
              .map(conversation -> continueImport(self, other, conversation, isMigrated))
              .orElseGet(() -> beginImport(self, other, hasAddresses));
    };
  }

  /// Records the id of the object that a command has created.
  void onDone(Command.Write command, long id) {
    switch (command) {
      case Command.ImportRoom room -> {
        knownIds.addRoom(id);
        onLocked(room.item(), ConversationId.room(id));
      }
      case Command.ImportDirect direct -> onLocked(direct.item(), direct.conversation());
      case Command.ImportAccount _, Command.CreateAccount _, Command.SsoRegister _ ->
          knownIds.addAccount(id);
      default -> {}
    }
  }

  private void onLocked(long lockedItem, ConversationId conversation) {
    if (importing.isEmpty()) {
      importing = Optional.of(conversation);
      item = lockedItem;
      seq = 0;
    }
  }

  private String newName() {
    return "n" + client + "-" + drafts;
  }

  private Draft singleSignOn(long self) {
    Identity identity = new Identity("https://id", "s" + random.nextInt(IDENTITIES));
    if (random.nextInt(4) == 0) {
      Digest verified = new Account(self, "", "hash", 0, 0, 0).passwordDigest();
      return new Draft(
          self, "link", (time, key) -> new Command.SsoLink(time, key, identity, verified));
    }
    return new Draft(
        0,
        Optional.of(newName()),
        "sso",
        (time, key) -> new Command.SsoRegister(time, key, identity, "", ""));
  }

  private Draft administer(long self, long other) {
    if (!isAppointed || random.nextInt(8) == 0) {
      boolean remove = isAppointed;
      isAppointed = !remove;
      return new Draft(
          0, "appoint", (time, key) -> new Command.SetAdministrator(time, key, self, remove));
    }
    long actor = random.nextInt(4) == 0 ? 0 : self;
    long room = knownIds.anyRoom(random).orElse(self);
    String name = newName();
    Digest code = new Digest(client, drafts);
    boolean flag = random.nextBoolean();
    Registration registration = flag ? Registration.OPEN : Registration.GUESTS;
    int kind = random.nextInt(7);
    return new Draft(
        actor,
        "administer",
        (time, key) ->
            switch (kind) {
              case 0 -> new Command.CreateAccount(time, key, name, "once", false);
              case 1 -> new Command.ResetPassword(time, key, other, "once");
              case 2 -> new Command.DisableAccount(time, key, other, flag);
              case 3 -> new Command.GiveRoom(time, key, room, other);
              case 4 -> new Command.SetInviteCode(time, key, code, flag ? room : 0, 1, 1);
              case 5 -> new Command.SetRegistration(time, key, registration);
              default -> new Command.RemoveFiles(time, key, List.of("f"));
            });
  }

  private Draft beginImport(long self, long other, boolean hasAddresses) {
    long next = (long) client << Integer.SIZE | drafts;
    String name = newName();
    ConversationId direct = ConversationId.direct(self, other);
    int kind = random.nextInt(6);
    return new Draft(
        0,
        "begin-import",
        (time, key) ->
            switch (kind) {
              case 0 ->
                  new Command.ImportAccount(
                      time, key, SOURCE, next, name, "", "", false, false, Optional.empty());
              case 1 ->
                  new Command.IssueClaim(
                      time,
                      key,
                      other,
                      Account.claimHash(name),
                      Optional.of("a" + other).filter(_ -> hasAddresses && next % 2 == 0));
              case 2 -> new Command.ImportDirect(time, key, SOURCE, next, direct);
              default ->
                  new Command.ImportRoom(
                      time, key, SOURCE, next, "#" + name, "", false, RoomOptions.DEFAULT);
            });
  }

  private Draft continueImport(
      long self, long other, ConversationId conversation, boolean isMigrated) {
    int kind = random.nextInt(6);
    if (kind == 0) {
      long ended = item;
      boolean abandon = random.nextBoolean();
      importing = Optional.empty();
      return new Draft(
          0,
          "end-import",
          (time, key) -> new Command.EndImport(time, key, ended, List.of(1L), abandon));
    }
    // Before version 3 a room may close during its import, which `MemoryChatState` rejects.
    if (kind == 1 && (isMigrated || !conversation.isRoom())) {
      long member = conversation.isRoom() ? other : self;
      return new Draft(
          0,
          "member",
          (time, key) -> new Command.ImportMember(time, key, conversation, member, false));
    }
    long next = ++seq;
    Optional<Long> replyTo = Optional.of(next - 1).filter(parent -> parent > 0 && kind == 2);
    return new Draft(
        self,
        isMigrated ? Message.importedRequestId("m") : Message.importedRequestId(ORIGINAL_TIME, "m"),
        (time, key) ->
            new Command.ImportMessage(
                time,
                key,
                conversation,
                next,
                "old " + next,
                replyTo,
                0,
                false,
                false,
                List.of(),
                List.of(),
                isMigrated ? ORIGINAL_TIME : 0,
                isMigrated && replyTo.isPresent()));
  }
}
