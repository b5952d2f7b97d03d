package holdfast.chat.model;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;

/// The accounts to be notified of a room message, as determined by the server that accepted the
/// message. When the command is applied, accounts that are not members of the room are dropped.
/// `all` is ignored if another message in the room has mentioned all members too recently.
///
/// @param accounts the account ids, in ascending order
/// @param all whether the message mentions all members
public record Audience(
    @JsonInclude(NON_EMPTY) List<Long> accounts, @JsonInclude(NON_DEFAULT) boolean all) {
  public Audience {
    accounts = accounts.stream().distinct().sorted().toList();
  }
}
