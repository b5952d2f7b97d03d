package holdfast.config;

import holdfast.util.Check;
import holdfast.util.TextFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.LinkOption;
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

/// The secret that all servers of a cluster share, and the keys derived from it, one per purpose.
///
/// A secret chosen by a person is first stretched with PBKDF2. An attacker who has captured a
/// handshake proof, a fingerprint or a token therefore needs 100,000 hashes for each guess. Each
/// cluster has its own salt, so a guess cannot be reused against another cluster.
///
/// Thread-safe. `toString` does not reveal the secret.
public final class ClusterSecret {
  public static final int LENGTH_MIN = 16;

  public static final int LENGTH_MAX = 1024;

  private static final String PREVIOUS_PREFIX = "old:";
  private static final int STRETCHING_ROUNDS = 100_000;
  private static final int STRETCHED_BITS = 256;

  /// Matches a generated secret. It has 256 random bits, so it needs neither stretching nor a salt.
  private static final Pattern GENERATED = Pattern.compile("generated-[0-9a-f]{64}");

  /// Matches a line that looks like a comment or a label.
  private static final Pattern COMMENT = Pattern.compile("(#|//|;|!|--).*|.*:");

  /// The purpose of a derived key.
  public enum Use {
    /// The key material for the certificate authority's private key. It has more bits than the
    /// curve's order, so that reducing it modulo that order causes negligible bias.
    AUTHORITY("P-256 key 1", 48),
    /// Authenticates servers to each other.
    PEERS("peers", 32),
    /// Authenticates operator commands.
    OPERATORS("operators", 32),
    /// One of the two keys that together sign login tokens. The other one is stored in the
    /// replicated state.
    TOKENS("tokens", 32),
    /// Hashes the IP addresses from which users sign in.
    ADDRESSES("addresses", 32),
    /// Hashes the e-mail addresses that claim imported accounts.
    CLAIMS("claims", 32),
    /// Derives the invite code that `open` prints.
    INVITATIONS("invitations", 32),
    /// Encrypts the private key of the public certificate.
    CERTIFICATES("certificates", 32),
    /// The key material for the cluster's ACME account key. Like `AUTHORITY`, it has more bits than
    /// the curve's order, so that reducing it modulo that order causes negligible bias.
    ACME("acme", 48);

    private final String label;
    private final int bytes;

    Use(String label, int bytes) {
      this.label = label;
      this.bytes = bytes;
    }
  }

  /// Maximum number of cached root keys, one per salt; the least recently used one is evicted. The
  /// limit is needed because peers choose the salt, and could otherwise grow the cache without
  /// bound.
  private static final int SALTS_MAX = 16;

  private final String text;
  private final Optional<ClusterSecret> previous;
  private final boolean isComment;

  /// LRU cache of root keys by salt. Guarded by its own monitor.
  private final Map<String, Root> roots = new LinkedHashMap<>(16, 0.75f, true);

  /// The root key for one salt, computed on first use.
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

  /// @param previous the secret that this one replaces, which stays valid during a rotation
  ClusterSecret(String text, Optional<ClusterSecret> previous) {
    this(text, previous, false);
  }

  /// @param isFollowed whether a later line of its file may be the intended secret
  private ClusterSecret(String text, Optional<ClusterSecret> previous, boolean isFollowed) {
    Check.that(
        hasValidLength(text),
        "the cluster secret has an invalid length of %d characters",
        text.length());
    this.text = text;
    this.previous = previous;
    // A random secret can start with a comment's sign, too.
    this.isComment = COMMENT.matcher(text).matches() && (isFollowed || text.contains(" "));
  }

  /// Reads the secret from the first line of a file. A later line that starts with `old:` holds the
  /// previous secret; other lines are ignored. Returns empty if either secret is too short or too
  /// long.
  static Optional<ClusterSecret> ofFile(Path file, LinkOption... options) throws IOException {
    List<String> lines = TextFile.lines(file, options);
    String first = lines.stream().findFirst().orElse("");
    Optional<String> previous =
        lines.stream()
            .skip(1)
            .filter(line -> line.startsWith(PREVIOUS_PREFIX))
            .map(line -> line.substring(PREVIOUS_PREFIX.length()).strip())
            .findFirst();
    boolean isFollowed =
        lines.stream()
            .skip(1)
            .anyMatch(line -> !line.startsWith(PREVIOUS_PREFIX) && !line.contains(" "));
    return hasValidLength(first) && previous.map(ClusterSecret::hasValidLength).orElse(true)
        ? Optional.of(new ClusterSecret(first, previous.map(ClusterSecret::new), isFollowed))
        : Optional.empty();
  }

  static boolean hasValidLength(String text) {
    return text.length() >= LENGTH_MIN && text.length() <= LENGTH_MAX;
  }

  /// Returns this secret, followed by the previous one if that is still valid.
  public List<ClusterSecret> valid() {
    return Stream.concat(Stream.of(this), previous.stream()).toList();
  }

  /// Returns true if this secret was evidently meant as a comment, and so is easy to guess. It must
  /// still work, because a cluster may already run on it.
  public boolean isComment() {
    return isComment;
  }

  /// Returns the next step away from a comment in `file`. It is not part of STATUS, which would
  /// tell everyone that the secret can be guessed.
  public Optional<String> commentWarning(Path file) {
    if (isComment) {
      return Optional.of(
          "the first line of %s is the secret, but it is a comment, and easy to guess. If a cluster runs on it, do not just delete the line: follow \"Change the secret\" in OPERATING.md, which needs no outage"
              .formatted(file));
    }
    return previous
        .filter(ClusterSecret::isComment)
        .map(_ ->
            "the old secret in %s is a comment, and easy to guess. Once all servers have the new one, delete the old: line, and restart them one at a time"
                .formatted(file));
  }

  /// Returns the secret in clear text, for enrolling another machine.
  String text() {
    return text;
  }

  /// Formats random bytes as a generated secret.
  static String generate(byte[] random) {
    return "generated-" + HexFormat.of().formatHex(random);
  }

  /// Derives the key for the purpose `use` from this secret and the cluster's `salt`. The first
  /// call for a salt can take a few hundred milliseconds.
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
      throw new IllegalStateException("this Java runtime does not support HKDF", e);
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

  /// Stretches the secret with PBKDF2. This runs on a platform thread, because the long computation
  /// would block the carrier thread if the caller is a virtual thread.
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
      throw new IllegalStateException("this Java runtime does not support PBKDF2", e);
    }
  }

  @Override
  public String toString() {
    return "secret";
  }
}
