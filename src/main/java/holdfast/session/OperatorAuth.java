package holdfast.session;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;

/// The state of the challenge-response authentication of an operator on one connection. Used only
/// by the connection's serial executor.
public final class OperatorAuth {
  private List<String> expected = List.of();
  private boolean authenticated;

  /// Starts a challenge. `proofs` are the correct responses to the new nonce, one for each valid
  /// secret. The client gets only one attempt.
  public void challenge(List<String> proofs) {
    expected = List.copyOf(proofs);
  }

  /// Returns true if a nonce was issued and has not been used.
  public boolean isChallenged() {
    return !expected.isEmpty();
  }

  /// Checks a proof in constant time, and invalidates the nonce.
  public boolean accept(String proof) {
    byte[] given = proof.getBytes(StandardCharsets.UTF_8);
    boolean isValid =
        expected.stream()
            .anyMatch(each -> MessageDigest.isEqual(given, each.getBytes(StandardCharsets.UTF_8)));
    expected = List.of();
    authenticated |= isValid;
    return isValid;
  }

  public boolean isAuthenticated() {
    return authenticated;
  }
}
