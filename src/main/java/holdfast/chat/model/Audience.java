package holdfast.chat.model;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import holdfast.util.Since;
import java.util.List;

/// The accounts to be notified of a room message, as determined by the server that accepted the
/// message. When the command is applied, accounts that are not members of the room are dropped.
/// `all` is ignored if another message in the room has mentioned all members too recently.
///
/// @param accounts the account ids, in ascending order
/// @param all whether the message mentions all members
/// @param thread for a reply, the id of its thread's root; otherwise 0
/// @param named for a reply, those of `accounts` that its text mentions, in ascending order
public record Audience(
    @JsonInclude(NON_EMPTY) @Id(required = false) List<Long> accounts,
    @JsonInclude(NON_DEFAULT) boolean all,
    @Since(3) @JsonInclude(NON_DEFAULT) @Id(required = false) long thread,
    @Since(3) @JsonInclude(NON_EMPTY) @Id(required = false) List<Long> named) {
  public Audience {
    accounts = accounts.stream().distinct().sorted().toList();
    named = named.stream().distinct().sorted().toList();
  }

  /// Creates an audience without a thread.
  public Audience(List<Long> accounts, boolean all) {
    this(accounts, all, 0, List.of());
  }
}
