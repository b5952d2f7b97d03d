package holdfast.chat;

import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.LoginSession;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Bounds the login sessions of an account without leaving a valid token off its list. Requires
/// command version 5.
///
/// A token is valid while it has no row, because the row follows the sign-in. So a row is deleted
/// only together with raising the account's [token floor][ChatState#tokenFloor] above its token.
final class SessionLimits {
  /// The maximum number of valid sessions per account. SESSIONS must fit into a frame.
  static final int VALID_MAX = 128;

  /// The number of ended sessions whose rows are kept, which keeps the floor well below new tokens.
  static final int ENDED_MAX = 1_024;

  /// A session that was used again later probably belongs to a device, and not to one run of a
  /// script. It counts as this much more recent.
  private static final long REUSE_CREDIT_MS = 30 * ChatLimits.DAY_MS;

  /// The usual time within which a new session gets its row.
  private static final long ROW_DELAY_MS = 60_000;

  /// The same time during a long outage.
  private static final long ROW_DELAY_MS_MAX = ChatLimits.DAY_MS;

  private final ChatState state;

  SessionLimits(ChatState state) {
    this.state = state;
  }

  /// Revokes the tokens that earlier versions have dropped from a full list. They dropped the least
  /// recently used ones that had signed in with a password.
  ///
  /// @param listMax the size of a full list in those versions
  void revokeDropped(int listMax) {
    for (long account : state.accountsWithSessions(listMax)) {
      raiseFloor(
          account,
          1
              + byPassword(account).stream()
                  .mapToLong(LoginSession::lastSeen)
                  .min()
                  .orElse(state.time()));
    }
  }

  /// If the list is full, ends a session of the program that has the most. A script that signs in
  /// again and again thus ends only its own sessions.
  ///
  /// @param client the program that is signing in
  void makeRoom(long account, String client, long time) {
    if (state.loginSessionCount(account, false) < VALID_MAX) {
      return;
    }
    List<LoginSession> candidates = byPassword(account);
    Map<String, Integer> counts =
        candidates.stream().collect(Collectors.toMap(LoginSession::client, _ -> 1, Integer::sum));
    counts.merge(client, 1, Integer::sum);
    candidates.stream()
        .min(
            Comparator.comparingInt((LoginSession session) -> -counts.get(session.client()))
                .thenComparingLong(
                    session -> session.lastSeen() + (session.isReused() ? REUSE_CREDIT_MS : 0))
                .thenComparingLong(LoginSession::id))
        .ifPresent(session -> end(account, List.of(session), time));
  }

  private List<LoginSession> byPassword(long account) {
    return state.validLoginSessions(account, Integer.MAX_VALUE).stream()
        .filter(session -> session.asker() == 0)
        .toList();
  }

  /// Ends valid sessions of `account`.
  void end(long account, List<LoginSession> valid, long time) {
    valid.forEach(session -> state.putLoginSession(session.endAt(Math.max(time, session.begin()))));
    for (int rows = state.loginSessionCount(account, true); rows > ENDED_MAX; rows--) {
      delete(state.oldestEndedSession(account), time);
    }
  }

  private void delete(LoginSession ended, long time) {
    long account = ended.account();
    // Before command version 5, `lastSeen` of an ended session can precede its latest token.
    raiseFloor(account, Math.max(ended.lastSeen() + 1, time - ROW_DELAY_MS_MAX));
    state.removeLoginSession(account, ended.id());
    if (ended.asker() == 0) {
      return;
    }
    // Its children must still end with its parent.
    state
        .loginSessionAskers(account)
        .forEach((child, asker) -> {
          if (asker == ended.id()) {
            state.putLoginSession(
                state.loginSession(account, child).orElseThrow().withAsker(ended.asker()));
          }
        });
  }

  /// Revokes the tokens whose row was never written, because their server failed right after the
  /// sign-in. Called when a user or an operator cleans up the list, where those cannot be seen.
  void revokeUnlisted(long account, long time) {
    raiseFloor(account, time - ROW_DELAY_MS);
  }

  private void raiseFloor(long account, long time) {
    if (time > state.tokenFloor(account)) {
      state.setTokenFloor(account, time);
    }
  }
}
