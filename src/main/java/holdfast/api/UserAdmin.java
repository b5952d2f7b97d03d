package holdfast.api;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import holdfast.chat.Command;
import holdfast.chat.model.InviteCode;
import holdfast.util.Secret;
import holdfast.util.Since;
import java.util.List;
import java.util.Optional;

/// An operator's request about users and rooms.
public sealed interface UserAdmin extends ClientRequest.Operator {
  /// A write. It may be sent to any server, and retried with the same request_id.
  sealed interface Change extends UserAdmin {}

  /// A request that is open to administrators as well as operators. All other [UserAdmin] requests
  /// are for operators only.
  sealed interface Delegated extends UserAdmin {}

  /// Sets a one-time password, which the user can only use to choose a new password. With `bot`,
  /// sets the permanent password of a bot.
  record ResetPassword(
      RequestHeader header,
      String username,
      @Secret String password,
      @Since(Command.VERSION_1_6) @JsonInclude(NON_DEFAULT) boolean bot)
      implements Change, Delegated {
    public ResetPassword {
      username = Rules.account("username", username);
      Rules.newPassword("password", password);
    }
  }

  /// Disables an account.
  ///
  /// @param successor who takes over the account's rooms, webhooks and bots
  record DisableAccount(
      RequestHeader header, String username, @Since(Command.VERSION_1_6) Optional<String> successor)
      implements Change, Delegated {
    public DisableAccount {
      username = Rules.account("username", username);
      successor = successor.map(name -> Rules.account("successor", name));
    }
  }

  /// Lists who would get an account's rooms, webhooks and bots after [DisableAccount], or with
  /// `deletion` after [RemoveAccount]. `after` is the value of `next` in the previous response.
  record PreviewHandOver(
      RequestHeader header,
      String username,
      Optional<String> successor,
      @JsonInclude(NON_DEFAULT) boolean deletion,
      Optional<Long> after)
      implements Delegated {
    public PreviewHandOver {
      username = Rules.author("username", username);
      successor = successor.map(name -> Rules.account("successor", name));
      Rules.count("after", after);
    }
  }

  /// Marks an account as a bot, or makes it ordinary again with `remove`. An administrator can only
  /// change who is `responsible` for a bot.
  record SetBot(
      RequestHeader header,
      String username,
      Optional<String> responsible,
      @JsonInclude(NON_DEFAULT) boolean remove)
      implements Change, Delegated {
    public SetBot {
      username = Rules.account("username", username);
      responsible = Rules.responsible(responsible, !remove);
    }
  }

  /// Ends a login session of an account. `session` is an id from the response to ACCOUNT_SESSIONS.
  record EndAccountSession(RequestHeader header, String username, long session)
      implements Change, Delegated {
    public EndAccountSession {
      username = Rules.account("username", username);
      Rules.count("session", session);
    }
  }

  record AccountSessions(RequestHeader header, String username) implements Delegated {
    public AccountSessions {
      username = Rules.account("username", username);
    }
  }

  record EnableAccount(RequestHeader header, String username) implements Change, Delegated {
    public EnableAccount {
      username = Rules.account("username", username);
    }
  }

  /// Creates an account with a one-time password, as in [ResetPassword]. It joins the default
  /// rooms. A `bot` joins no room, and its password is permanent.
  record CreateAccount(
      RequestHeader header,
      String username,
      @Secret String password,
      @Since(Command.VERSION_1_3) @JsonInclude(NON_DEFAULT) boolean bot,
      @Since(Command.VERSION_1_6) Optional<String> responsible)
      implements Change, Delegated {
    public CreateAccount {
      responsible = Rules.responsible(responsible, bot);
      username = Rules.newAccount("username", username);
      Rules.newPassword("password", password);
    }
  }

  /// See [Command.CreateAdministrator].
  record CreateAdministrator(RequestHeader header, String username, @Secret String password)
      implements Change {
    public CreateAdministrator {
      username = Rules.newAccount("username", username);
      Rules.newPassword("password", password);
    }
  }

  /// Sets who may sign up. `registration` is guests, open, invite, team or closed.
  record SetRegistration(RequestHeader header, String registration) implements Change, Delegated {
    public SetRegistration {
      Rules.registration(registration);
    }
  }

  /// Requires single sign-on, or lifts the requirement.
  record SetSsoRequired(RequestHeader header, boolean required) implements Change {}

  /// Lets an account keep its password while single sign-on is required, or ends that with
  /// `remove`.
  record SetSsoExempt(
      RequestHeader header, String username, @JsonProperty(defaultValue = "false") boolean remove)
      implements Change {
    public SetSsoExempt {
      username = Rules.account("username", username);
    }
  }

  /// Sets the age in days beyond which messages are deleted, or 0 to keep them.
  record SetRetention(RequestHeader header, long days) implements Change {
    public SetRetention {
      Rules.retentionDays(days);
    }
  }

  /// Returns the setting of [SetRetention], and counts the messages that it deletes, or that `days`
  /// would delete instead.
  record Retention(RequestHeader header, Optional<Long> days) implements UserAdmin {
    public Retention {
      days.ifPresent(Rules::retentionDays);
    }
  }

  /// Stops all writes, or allows them again.
  record SetReadOnly(RequestHeader header, boolean readOnly) implements Change {}

  /// Creates, updates or revokes an invite code like [ClientRequest.SetInviteCode], except that the
  /// room is optional.
  record IssueInviteCode(
      RequestHeader header,
      @Secret String inviteCode,
      Optional<String> room,
      @JsonProperty(defaultValue = "1") long uses,
      @JsonProperty(defaultValue = "" + InviteCode.DAYS_DEFAULT) long days)
      implements Change, Delegated {
    public IssueInviteCode {
      inviteCode = Rules.inviteCode(inviteCode);
      room = room.map(name -> Rules.room("room", name));
      Rules.invitation(uses, days);
    }
  }

  /// Creates or updates an invite code with which accounts sign up as external, and join `rooms`.
  /// It is not a field of [IssueInviteCode], which an older server would ignore.
  record IssueExternalLink(
      RequestHeader header,
      @Secret String inviteCode,
      List<String> rooms,
      @JsonProperty(defaultValue = "1") long uses,
      @JsonProperty(defaultValue = "" + InviteCode.DAYS_DEFAULT) long days)
      implements Change, Delegated {
    public IssueExternalLink {
      inviteCode = Rules.inviteCode(inviteCode);
      if (rooms.isEmpty() || rooms.size() > InviteCode.EXTERNAL_ROOMS_MAX) {
        throw new InvalidRequestException(
            "`rooms` must have 1 to " + InviteCode.EXTERNAL_ROOMS_MAX + " names");
      }
      rooms = Rules.rooms(rooms);
      Rules.invitation(uses, days);
    }
  }

  /// Gives an account another name. The old one stays an alias.
  record RenameAccount(RequestHeader header, String username, String name)
      implements Change, Delegated {
    public RenameAccount {
      username = Rules.account("username", username);
      name = Rules.newAccount("name", name);
    }
  }

  /// Renames a room like [ClientRequest.RenameRoom], for an operator.
  record RenameAnyRoom(RequestHeader header, String room, String name) implements Change {
    public RenameAnyRoom {
      room = Rules.room("room", room);
      name = Rules.room("name", name);
    }
  }

  /// Limits an account to its rooms, or makes it ordinary again with `remove`.
  record SetExternal(
      RequestHeader header, String username, @JsonProperty(defaultValue = "false") boolean remove)
      implements Change, Delegated {
    public SetExternal {
      username = Rules.account("username", username);
    }
  }

  /// Lists the invite codes of all rooms, and those without a room.
  record AllInviteCodes(
      RequestHeader header, Optional<String> after, @JsonProperty(defaultValue = "50") int limit)
      implements Delegated {
    public AllInviteCodes {
      Rules.codeId("after", after);
      Rules.page(limit);
    }
  }

  /// Makes an account an owner of any room, even if it is not a member yet.
  record GiveRoom(RequestHeader header, String room, String username) implements Change, Delegated {
    public GiveRoom {
      room = Rules.room("room", room);
      username = Rules.account("username", username);
    }
  }

  /// Adds accounts to a room without an invitation: `usernames`, or with `everyone` the next ones
  /// who are missing. It skips those who cannot be added.
  record AddAccounts(
      RequestHeader header,
      String room,
      @JsonInclude(NON_EMPTY) List<String> usernames,
      @JsonInclude(NON_DEFAULT) boolean everyone)
      implements Change, Delegated {
    /// The most accounts that one request adds. Other writes wait while it is applied.
    public static final int ACCOUNTS_MAX = 200;

    public AddAccounts {
      room = Rules.room("room", room);
      if (usernames.isEmpty() != everyone || usernames.size() > ACCOUNTS_MAX) {
        throw new InvalidRequestException(
            "give either `everyone`, or 1 to " + ACCOUNTS_MAX + " names in `usernames`");
      }
      usernames = usernames.stream().map(name -> Rules.account("usernames", name)).toList();
    }
  }

  /// Makes new accounts join a public room, or ends that with `remove`.
  record SetDefaultRoom(RequestHeader header, String room, @JsonInclude(NON_DEFAULT) boolean remove)
      implements Change, Delegated {
    public SetDefaultRoom {
      room = Rules.room("room", room);
    }
  }

  /// Lists rooms with their owners and members, whether or not they have any. An administrator does
  /// not see the private rooms of others.
  record AllRooms(
      RequestHeader header,
      @JsonProperty(defaultValue = "*") String pattern,
      Optional<String> after,
      @JsonProperty(defaultValue = "50") int limit)
      implements Delegated {
    public AllRooms {
      pattern = Rules.pattern(pattern, true);
      after = after.map(name -> Rules.room("after", name));
      Rules.page(limit);
    }
  }

  /// Puts a room on hold, so that nothing in it can be deleted or edited. `remove` lifts the hold.
  record SetHold(
      RequestHeader header, String room, @JsonProperty(defaultValue = "false") boolean remove)
      implements Change {
    public SetHold {
      room = Rules.room("room", room);
    }
  }

  /// Deletes a room, with its messages and files. An administrator can delete only public ones.
  record RemoveRoom(RequestHeader header, String room) implements Change, Delegated {
    public RemoveRoom {
      room = Rules.room("room", room);
    }
  }

  /// Deletes an account. `rooms` is as in [ClientRequest.DeleteAccount].
  ///
  /// @param messages tells the audit log that [RemoveMessages] follows
  record RemoveAccount(
      RequestHeader header,
      String username,
      @JsonInclude(NON_EMPTY) List<String> rooms,
      @JsonInclude(NON_DEFAULT) boolean messages,
      @Since(Command.VERSION_1_6) Optional<String> successor)
      implements Change {
    public RemoveAccount {
      username = Rules.author("username", username);
      successor = successor.map(name -> Rules.account("successor", name));
      rooms = Rules.rooms(rooms);
    }
  }

  /// Deletes the next messages that a deleted account wrote, with their files. Repeating it is
  /// harmless.
  ///
  /// @param after the value of `next` in the previous response
  /// @param countOnly whether to only count them, which works for any account
  record RemoveMessages(
      RequestHeader header,
      String username,
      Optional<String> after,
      @JsonInclude(NON_DEFAULT) boolean countOnly)
      implements UserAdmin {
    public RemoveMessages {
      username = Rules.author("username", username);
      after.ifPresent(ErasureToken::parse);
    }
  }

  /// Sends an announcement to all users. Users who sign in within the next `seconds` seconds also
  /// see it. If `seconds` is 0, that period is one week.
  record Announce(RequestHeader header, String text, @JsonInclude(NON_DEFAULT) long seconds)
      implements Change, Delegated {
    public Announce {
      Rules.announcement(text);
      Rules.announcementSeconds(seconds);
    }
  }

  /// Lists accounts like [ClientRequest.Users], with the details that only operators and
  /// administrators may see. `name` filters by a substring of the username or the real name.
  record Accounts(
      RequestHeader header,
      @JsonProperty(defaultValue = "*") String pattern,
      Optional<String> after,
      @JsonProperty(defaultValue = "50") int limit,
      @Since(Command.VERSION_1_1) Optional<String> name)
      implements Delegated {
    public Accounts {
      pattern = Rules.pattern(pattern, false);
      after = after.map(last -> Rules.account("after", last));
      Rules.page(limit);
      name.ifPresent(ProfileRules::nameQuery);
    }

    /// Creates a request that does not filter by `name`.
    public Accounts(RequestHeader header, String pattern, Optional<String> after, int limit) {
      this(header, pattern, after, limit, Optional.empty());
    }
  }

  /// Exports the messages that an account sent or received, starting after the position `after`.
  ///
  /// @param own whether to leave out other accounts' messages and reactions
  record ExportAccount(
      RequestHeader header,
      String username,
      Optional<String> after,
      @Since(Command.VERSION_1_3) Optional<String> afterPreference,
      @Since(Command.VERSION_1_6) @JsonInclude(NON_DEFAULT) boolean own)
      implements UserAdmin {
    public ExportAccount {
      username = Rules.account("username", username);
      after.ifPresent(token -> IndexToken.check("after", token));
    }
  }

  /// Asks for the disk space that files use, in total and per account.
  record FileUsage(RequestHeader header) implements Delegated {}

  /// Lists the files that match all given filters, newest first.
  ///
  /// @param username the sender
  /// @param sentBefore in ms since the epoch
  /// @param file a file id
  /// @param before the value of `next` in the response for the previous page
  record StoredFiles(
      RequestHeader header,
      Optional<String> username,
      Optional<Long> sentBefore,
      Optional<String> file,
      Optional<String> before)
      implements Delegated {
    public StoredFiles {
      username = username.map(name -> Rules.account("username", name));
      Rules.count("sent_before", sentBefore);
      file.ifPresent(id -> Rules.fileId("file", id));
      before.ifPresent(SearchToken::parse);
    }
  }

  /// Deletes the files with these ids from all servers. The messages to which they were attached
  /// remain.
  record RemoveFiles(RequestHeader header, List<String> files) implements Change, Delegated {
    public RemoveFiles {
      files = Rules.fileIds(files);
    }
  }

  /// Appoints an administrator, or dismisses one with `remove`.
  record SetAdministrator(
      RequestHeader header, String username, @JsonProperty(defaultValue = "false") boolean remove)
      implements Change {
    public SetAdministrator {
      username = Rules.account("username", username);
    }
  }

  /// Lists the audit log of operators' and administrators' actions. `before` is the value of `next`
  /// in the response for the previous page.
  record AdminActions(
      RequestHeader header, Optional<String> before, @JsonProperty(defaultValue = "50") int limit)
      implements Delegated {
    public AdminActions {
      before.ifPresent(SearchToken::parse);
      Rules.page(limit);
    }
  }
}
