package holdfast.api;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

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
  /// A write. Any server may be asked, and again with the same request_id.
  sealed interface Change extends UserAdmin {}

  /// A request that administrators may make, too. All others are for operators only.
  sealed interface Delegated extends UserAdmin {}

  /// `password` is good only for choosing another one.
  record ResetPassword(RequestHeader header, String username, @Secret String password)
      implements Change, Delegated {
    public ResetPassword {
      username = Rules.account("username", username);
      Rules.newPassword("password", password);
    }
  }

  record DisableAccount(RequestHeader header, String username) implements Change, Delegated {
    public DisableAccount {
      username = Rules.account("username", username);
    }
  }

  /// `session`: its id as ACCOUNT_SESSIONS has it.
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

  /// `password` as for `ResetPassword`.
  record CreateAccount(RequestHeader header, String username, @Secret String password)
      implements Change, Delegated {
    public CreateAccount {
      username = Rules.newAccount("username", username);
      Rules.newPassword("password", password);
    }
  }

  /// `registration`: guests, open, invite or closed.
  record SetRegistration(RequestHeader header, String registration) implements Change, Delegated {
    public SetRegistration {
      Rules.registration(registration);
    }
  }

  /// Stops all writes, or allows them again.
  record SetReadOnly(RequestHeader header, boolean readOnly) implements Change {}

  /// As `SetInviteCode`, by an operator; perhaps for no room.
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

  /// As `InviteCodes`, of all rooms and of none.
  record AllInviteCodes(
      RequestHeader header, Optional<String> after, @JsonProperty(defaultValue = "50") int limit)
      implements Delegated {
    public AllInviteCodes {
      Rules.codeId("after", after);
      Rules.page(limit);
    }
  }

  /// Makes an account an owner of any room, also one that it is not in.
  record GiveRoom(RequestHeader header, String room, String username) implements Change, Delegated {
    public GiveRoom {
      room = Rules.room("room", room);
      username = Rules.account("username", username);
    }
  }

  /// `seconds`: for how long those who come later see it; 0: a week.
  record Announce(RequestHeader header, String text, @JsonInclude(NON_DEFAULT) long seconds)
      implements Change, Delegated {
    public Announce {
      Rules.announcement(text);
      Rules.announcementSeconds(seconds);
    }
  }

  /// As `Users`, with what only operators may know. `name`: a part of the account's name or real
  /// name.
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

    /// Accounts with any real name, or none.
    public Accounts(RequestHeader header, String pattern, Optional<String> after, int limit) {
      this(header, pattern, after, limit, Optional.empty());
    }
  }

  /// What an account wrote and received, from behind the position `after` on.
  record ExportAccount(RequestHeader header, String username, Optional<String> after)
      implements UserAdmin {
    public ExportAccount {
      username = Rules.account("username", username);
      after.ifPresent(token -> IndexToken.check("after", token));
    }
  }

  /// Asks which accounts use the space for files.
  record FileUsage(RequestHeader header) implements Delegated {}

  /// Lists the files that match all given filters, newest first.
  ///
  /// @param username the sender
  /// @param sentBefore ms since the epoch
  /// @param file an id
  /// @param before the `next` of the previous page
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

  /// Deletes `files` (ids) from all servers. Their messages stay.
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

  /// What operators and administrators have done. `before`: the `next` of the previous page.
  record AdminActions(
      RequestHeader header, Optional<String> before, @JsonProperty(defaultValue = "50") int limit)
      implements Delegated {
    public AdminActions {
      before.ifPresent(SearchToken::parse);
      Rules.page(limit);
    }
  }
}
