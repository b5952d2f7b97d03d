package holdfast.config;

import holdfast.util.Check;
import holdfast.util.TextFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.crypto.KDF;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.HKDFParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/// The secret that all servers of a cluster share, and the keys that are derived from it, one for
/// each use. A secret that a person chose is stretched first (PBKDF2), so that each guess costs
/// 100,000 hashes whatever a guesser compares it with: a proof, a fingerprint or a token. Each
/// cluster has a salt of its own, so that no guess counts for two. Thread-safe. Its text form is
/// the word `secret`.
public final class ClusterSecret {
  public static final int LENGTH_MIN = 16;

  public static final int LENGTH_MAX = 1024;

  private static final String BEFORE = "old:";
  private static final int STRETCHING_ROUNDS = 100_000;
  private static final int STRETCHED_BITS = 256;

  /// A secret that a server made: 256 random bits, which nobody can guess at any speed. It needs
  /// neither stretching nor salt.
  private static final Pattern GENERATED = Pattern.compile("generated-[0-9a-f]{64}");

  /// What a derived key is for.
  public enum Use {
    /// The private key of the certificate authority. Longer than the curve's order, so that the
    /// remainder is as good as uniform.
    AUTHORITY("P-256 key 1", 48),
    /// The proofs between servers.
    PEERS("peers", 32),
    /// The proofs of operators' commands.
    OPERATORS("operators", 32),
    /// The signatures of login tokens, together with a key in replicated state.
    TOKENS("tokens", 32),
    /// The hashes of addresses that people log in from.
    ADDRESSES("addresses", 32),
    /// What the key of the public certificate is encrypted with.
    CERTIFICATES("certificates", 32),
    /// The key of the cluster's account at the public authority, as long as that of `AUTHORITY`.
    ACME("acme", 48);

    private final String label;
    private final int bytes;

    Use(String label, int bytes) {
      this.label = label;
      this.bytes = bytes;
    }
  }

  /// Salts whose root keys are kept; beyond, the one used least recently is computed again. Another
  /// server names the salt, so that there may be any number.
  private static final int SALTS_MAX = 16;

  private final String text;
  private final Optional<ClusterSecret> before;

  /// What the keys of each salt are derived from, the salt used least recently first. Guarded by
  /// itself.
  private final Map<String, Root> roots = new LinkedHashMap<>(16, 0.75f, true);

  /// The root key for one salt; `null` until the first key is derived from it.
  private final class Root {
    private final byte[] salt;
    private SecretKey key;

    Root(String salt) {
      this.salt = salt.getBytes(StandardCharsets.UTF_8);
    }

    synchronized SecretKey key() throws GeneralSecurityException {
      if (key == null) {
        key = GENERATED.matcher(text).matches() ? extracted() : stretched(salt);
      }
      return key;
    }
  }

  public ClusterSecret(String text) {
    this(text, Optional.empty());
  }

  /// @param before the secret that this one replaces, while some servers may not have this one yet
  ClusterSecret(String text, Optional<ClusterSecret> before) {
    Check.that(fits(text), "a secret of %d characters", text.length());
    this.text = text;
    this.before = before;
  }

  /// The secret in the first line of a file. A line that begins with `old:` has the one that it
  /// replaces; others are ignored. Empty if a secret has too few or too many characters.
  static Optional<ClusterSecret> ofFile(Path file) throws IOException {
    List<String> lines = TextFile.lines(file);
    String first = lines.stream().findFirst().orElse("");
    Optional<String> before =
        lines.stream()
            .skip(1)
            .filter(line -> line.startsWith(BEFORE))
            .map(line -> line.substring(BEFORE.length()).strip())
            .findFirst();
    return fits(first) && before.map(ClusterSecret::fits).orElse(true)
        ? Optional.of(new ClusterSecret(first, before.map(ClusterSecret::new)))
        : Optional.empty();
  }

  static boolean fits(String text) {
    return text.length() >= LENGTH_MIN && text.length() <= LENGTH_MAX;
  }

  /// This secret, then the one that it replaces, if that is still valid.
  public List<ClusterSecret> valid() {
    return Stream.concat(Stream.of(this), before.stream()).toList();
  }

  /// The secret itself, for another machine of the cluster.
  String text() {
    return text;
  }

  /// A new random secret, as text.
  static String generate(byte[] random) {
    return "generated-" + HexFormat.of().formatHex(random);
  }

  /// The key for `use` in the cluster with this salt. The first call for a salt takes up to a few
  /// hundred milliseconds.
  public byte[] key(Use use, String salt) {
    Root root;
    synchronized (roots) {
      root = roots.computeIfAbsent(salt, Root::new);
      if (roots.size() > SALTS_MAX) {
        roots.remove(roots.keySet().iterator().next());
      }
    }
    try {
      return KDF.getInstance("HKDF-SHA256")
          .deriveData(
              HKDFParameterSpec.expandOnly(
                  root.key(), use.label.getBytes(StandardCharsets.UTF_8), use.bytes));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java 25 has HKDF", e);
    }
  }

  private SecretKey extracted() throws GeneralSecurityException {
    return KDF.getInstance("HKDF-SHA256")
        .deriveKey(
            "Generic",
            HKDFParameterSpec.ofExtract()
                .addIKM(text.getBytes(StandardCharsets.UTF_8))
                .extractOnly());
  }

  /// Runs PBKDF2 on a platform thread, because the caller may be a virtual one.
  private SecretKey stretched(byte[] salt) {
    return CompletableFuture.supplyAsync(
            () -> pbkdf2(salt),
            task -> Thread.ofPlatform().name("key-stretching").daemon().start(task))
        .join();
  }

  private SecretKey pbkdf2(byte[] salt) {
    PBEKeySpec password =
        new PBEKeySpec(text.toCharArray(), salt, STRETCHING_ROUNDS, STRETCHED_BITS);
    try {
      return new SecretKeySpec(
          SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
              .generateSecret(password)
              .getEncoded(),
          "Generic");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has PBKDF2", e);
    }
  }

  @Override
  public String toString() {
    return "secret";
  }
}
