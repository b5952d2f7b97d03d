package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.RoomRole;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;

/// The invariant of ownership, from command version 6 on: only an enabled, ordinary account
/// inherits a room, and a room loses its last enabled owner only if it has no such member.
public final class OwnershipInvariant {
  private OwnershipInvariant() {}

  /// Runs `apply`, which applies `command`, and checks its effect on `rooms`.
  public static ApplyResult check(
      ChatState state, Collection<Long> rooms, Command command, Supplier<ApplyResult> apply) {
    if (state.commandVersion() < Command.VERSION_1_6) {
      return apply.get();
    }
    List<Long> owned = rooms.stream().filter(room -> hasEnabledOwner(state, room)).toList();
    ApplyResult applied = apply.get();
    for (long room : owned) {
      if (!hasEnabledOwner(state, room)) {
        assertFalse(
            state.accountsIn(room).stream().anyMatch(member -> mayInherit(state, member)),
            () -> "room %d is left without an owner by %s".formatted(room, command));
      }
    }
    for (ChatEvent event : applied.events()) {
      if (event instanceof ChatEvent.RoomChanged changed
          && changed.detail().equals(new RoomChangeDetail.NewRole(RoomRole.OWNER))
          && changed.account() != changed.by()
          && !(command instanceof Command.SetRole set && set.account() == changed.account())) {
        assertTrue(mayInherit(state, changed.account()), () -> changed + " after " + command);
      }
    }
    return applied;
  }

  private static boolean hasEnabledOwner(ChatState state, long room) {
    return state.owners(room).stream()
        .anyMatch(id -> !state.account(id).orElseThrow().isDisabled());
  }

  private static boolean mayInherit(ChatState state, long id) {
    Account account = state.account(id).orElseThrow();
    return !account.isDisabled() && account.kind() == AccountKind.ORDINARY;
  }
}
