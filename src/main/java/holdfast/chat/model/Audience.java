package holdfast.chat.model;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;

/// The accounts that a message for a room should notify, as decided by the server that took it.
/// Membership and the limit on `all` are checked when the command is applied.
///
/// @param accounts ascending
/// @param all whether it addresses every member
public record Audience(
    @JsonInclude(NON_EMPTY) List<Long> accounts, @JsonInclude(NON_DEFAULT) boolean all) {
  public Audience {
    accounts = accounts.stream().distinct().sorted().toList();
  }
}
