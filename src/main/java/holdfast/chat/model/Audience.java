package holdfast.chat.model;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;

/// The accounts that a room message should notify, as determined by the server that accepted it.
/// Membership and the rate limit on `all` are checked when the command is applied.
///
/// @param accounts the account ids, in ascending order
/// @param all whether the message mentions all members
public record Audience(
    @JsonInclude(NON_EMPTY) List<Long> accounts, @JsonInclude(NON_DEFAULT) boolean all) {
  public Audience {
    accounts = accounts.stream().distinct().sorted().toList();
  }
}
