package holdfast.chat.model;

import static holdfast.util.As.Form.UNLESS_ZERO;

import holdfast.util.As;
import java.util.List;

/// The accounts that a message for a room should notify, as decided by the server that took it.
/// Membership and the limit on `all` are checked when the command is applied.
///
/// @param accounts ascending
/// @param all whether it addresses every member
public record Audience(@As(UNLESS_ZERO) List<Long> accounts, @As(UNLESS_ZERO) boolean all) {
  public Audience {
    accounts = accounts.stream().distinct().sorted().toList();
  }
}
