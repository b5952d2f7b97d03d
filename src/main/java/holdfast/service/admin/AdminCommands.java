package holdfast.service.admin;

import static holdfast.service.write.WriteHandler.UNSTAMPED;

import holdfast.api.ErrorCode;
import holdfast.api.UserAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RequestKey;
import holdfast.service.login.PasswordHasher;
import holdfast.service.request.NameResolver;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Builds the command for a change by an operator or administrator, as `WriteCommands` does for a
/// user's write. Thread-safe; may block.
final class AdminCommands {
  /// The placeholder client address under which operators' and administrators' passwords are
  /// hashed. The password hasher needs an address because it serves addresses round-robin.
  private static final String HASHING_ORIGIN = "operator";

  private final NameResolver resolver;
  private final PasswordHasher hasher;
  private final AdditionRequests additions;

  AdminCommands(NameResolver resolver, PasswordHasher hasher, AdditionRequests additions) {
    this.additions = additions;
    this.resolver = resolver;
    this.hasher = hasher;
  }

  Command.Write command(UserAdmin.Change request, RequestKey key)
      throws RequestRejectedException, InterruptedException {
    NameResolver names = resolver.forWrite(key);
    return switch (request) {
      case UserAdmin.ResetPassword reset ->
          new Command.ResetPassword(
              UNSTAMPED,
              key,
              names.account(reset.username()),
              hasher.hash(reset.password(), HASHING_ORIGIN),
              reset.bot());
      case UserAdmin.DisableAccount disable ->
          new Command.DisableAccount(
              UNSTAMPED,
              key,
              names.account(disable.username()),
              true,
              accountOrNone(names, disable.successor()));
      case UserAdmin.EnableAccount enable ->
          new Command.DisableAccount(UNSTAMPED, key, names.account(enable.username()), false);
      case UserAdmin.EndAccountSession end ->
          new Command.EndAccountSession(
              UNSTAMPED, key, names.account(end.username()), end.session());
      case UserAdmin.CreateAccount create ->
          new Command.CreateAccount(
              UNSTAMPED,
              key,
              create.username(),
              hasher.hash(create.password(), HASHING_ORIGIN),
              create.bot(),
              accountOrNone(names, create.responsible()));
      case UserAdmin.SetBot set ->
          new Command.SetBot(
              UNSTAMPED,
              key,
              names.account(set.username()),
              set.remove(),
              accountOrNone(names, set.responsible()));
      case UserAdmin.CreateAdministrator create ->
          new Command.CreateAdministrator(
              UNSTAMPED, key, create.username(), hasher.hash(create.password(), HASHING_ORIGIN));
      case UserAdmin.SetAdministrator set ->
          new Command.SetAdministrator(UNSTAMPED, key, names.account(set.username()), set.remove());
      case UserAdmin.RenameAccount rename ->
          new Command.RenameAccount(
              UNSTAMPED, key, names.account(rename.username()), rename.name());
      case UserAdmin.RenameAnyRoom rename ->
          new Command.RenameRoom(
              UNSTAMPED,
              key,
              names.forWrite(key).administeredRoom(rename.room(), 0),
              rename.name());
      case UserAdmin.SetExternal set ->
          new Command.SetExternal(UNSTAMPED, key, names.account(set.username()), set.remove());
      case UserAdmin.SetRegistration set ->
          new Command.SetRegistration(
              UNSTAMPED, key, Registration.of(set.registration()).orElseThrow());
      case UserAdmin.SetSsoRequired set ->
          new Command.SetSsoRequired(UNSTAMPED, key, set.required());
      case UserAdmin.SetSsoExempt set ->
          new Command.SetSsoExempt(UNSTAMPED, key, names.account(set.username()), set.remove());
      case UserAdmin.SetRetention set ->
          new Command.SetRetention(UNSTAMPED, key, set.days() * ChatLimits.DAY_MS);
      case UserAdmin.SetReadOnly set -> new Command.SetReadOnly(UNSTAMPED, key, set.readOnly());
      case UserAdmin.IssueInviteCode issue ->
          new Command.SetInviteCode(
              UNSTAMPED,
              key,
              issue.uses() == 0
                  ? InviteCode.digestToRevoke(issue.inviteCode())
                  : InviteCode.digest(issue.inviteCode()),
              roomOfCode(names, key.account(), issue.room()),
              issue.uses(),
              issue.days());
      case UserAdmin.IssueExternalLink issue ->
          new Command.SetInviteCode(
              UNSTAMPED,
              key,
              InviteCode.digest(issue.inviteCode()),
              0,
              issue.uses(),
              issue.days(),
              rooms(names, key.account(), issue.rooms()));
      case UserAdmin.GiveRoom give ->
          new Command.GiveRoom(
              UNSTAMPED,
              key,
              names.administeredRoom(give.room(), key.account()),
              names.account(give.username()));
      case UserAdmin.SetHold set ->
          new Command.SetHold(
              UNSTAMPED, key, names.administeredRoom(set.room(), key.account()), set.remove());
      case UserAdmin.AddAccounts add -> additions.command(add, key);
      case UserAdmin.SetDefaultRoom set ->
          new Command.SetDefaultRoom(
              UNSTAMPED, key, names.administeredRoom(set.room(), key.account()), set.remove());
      case UserAdmin.RemoveRoom remove ->
          new Command.RemoveRoom(
              UNSTAMPED, key, names.administeredRoom(remove.room(), key.account()));
      case UserAdmin.RemoveAccount remove ->
          new Command.RemoveAccount(
              UNSTAMPED,
              key,
              names.account(remove.username()),
              names.existingRooms(remove.rooms()),
              remove.messages(),
              accountOrNone(names, remove.successor()));
      case UserAdmin.RemoveFiles remove -> new Command.RemoveFiles(UNSTAMPED, key, remove.files());
      case UserAdmin.Announce announce ->
          new Command.Announce(UNSTAMPED, key, announce.text(), announce.seconds());
    };
  }

  /// Returns the id of the account, or 0 if no name is given.
  static long accountOrNone(NameResolver names, Optional<String> username)
      throws RequestRejectedException {
    return username.isPresent() ? names.account(username.get()) : 0;
  }

  private static List<Long> rooms(NameResolver names, long by, List<String> rooms)
      throws RequestRejectedException {
    List<Long> ids = new ArrayList<>();
    for (String room : rooms) {
      ids.add(names.administeredRoom(room, by));
    }
    return ids;
  }

  /// Returns the id of the room for a new invite code, or 0 if the code belongs to no room.
  /// Administrators may not specify a room, because they could then use the code to enter that room
  /// themselves.
  private static long roomOfCode(NameResolver names, long by, Optional<String> name)
      throws RequestRejectedException {
    if (name.isPresent() && by != UserRequests.OPERATOR) {
      throw new RequestRejectedException(
          ErrorCode.FORBIDDEN,
          "only the owners of a room can create invite codes for it: use SET_INVITE_CODE");
    }
    return name.isPresent() ? names.administeredRoom(name.get(), by) : 0;
  }
}
