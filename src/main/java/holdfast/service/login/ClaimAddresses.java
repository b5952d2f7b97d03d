package holdfast.service.login;

import holdfast.api.NameSyntax;
import holdfast.chat.model.Account;
import holdfast.storage.Reads;
import holdfast.util.Hmac;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Matches e-mail addresses to the imported accounts that they claim. Only digests are stored.
/// Their key comes from the cluster secret, so a backup cannot confirm a guessed address.
/// Thread-safe.
public final class ClaimAddresses {
  private static final int DIGEST_BYTES = 16;

  private final Supplier<List<byte[]>> keys;
  private final Reads reads;

  /// @param keys supplies one key for each valid secret, newest first
  public ClaimAddresses(Supplier<List<byte[]>> keys, Reads reads) {
    this.keys = keys;
    this.reads = reads;
  }

  /// Returns the digest to store for an address.
  public String digest(String email) {
    return digest(keys.get().getFirst(), email);
  }

  private static String digest(byte[] key, String email) {
    return HexFormat.of().formatHex(Hmac.sha256(key, NameSyntax.foldEmail(email)), 0, DIGEST_BYTES);
  }

  /// Returns the account that a verified address claims at `time`. An address that several accounts
  /// have claims none.
  Optional<Account> claimedBy(String email, long time) {
    List<Account> found =
        keys.get().stream()
            .map(key -> digest(key, email))
            .distinct()
            .flatMap(
                digest -> reads.run(view -> view.rows().accountsWithClaimAddress(digest)).stream())
            .filter(Account::awaitsClaim)
            .toList();
    return found.stream()
        .findFirst()
        .filter(only -> found.size() == 1 && !only.isResetExpired(time));
  }
}
