package holdfast.service.login;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.session.limits.WorkerPool;
import holdfast.session.limits.WorkerPool.Priority;
import java.lang.ref.SoftReference;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.text.Normalizer;
import java.text.Normalizer.Form;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.bouncycastle.crypto.generators.Argon2BytesGenerator;
import org.bouncycastle.crypto.params.Argon2Parameters;

/// Computes and verifies Argon2id password hashes (RFC 9106) with OWASP's minimum parameters: 19
/// MiB, 2 passes, 1 lane. One thread does all hashing, so that a flood of logins cannot use up the
/// CPUs. Only the server that handles a request computes the hash. The hash is stored with its salt
/// and parameters in the usual form `$argon2id$v=19$m=19456,t=2,p=1$salt$hash`.
public final class PasswordHasher {
  public static final int MEMORY_KIB = 19 * 1024;

  private static final int PASSES = 2;
  private static final int LANES = 1;
  private static final int SALT_BYTES = 16;
  private static final int HASH_BYTES = 32;

  /// Maximum number of 1 KiB blocks kept for reuse: enough for one hash, plus a few for the
  /// generator itself.
  private static final int BLOCKS_KEPT_MAX = MEMORY_KIB + 16;

  /// Maximum number of queued verifications, and of queued new passwords. When a queue is full, the
  /// address with the most queued tasks has one of them rejected.
  private static final int QUEUE_MAX = 64;

  /// How long a task may wait in its queue before it fails with BUSY. This is shorter than the
  /// request timeout.
  private static final Duration QUEUE_TIMEOUT = Duration.ofSeconds(4);

  /// Extra time for a hash that has begun. Under load, most tasks begin just before their timeout,
  /// so without it nearly all hashes would be computed in vain.
  private static final Duration HASH_TIMEOUT = Duration.ofSeconds(4);

  private static final Pattern SPACES = Pattern.compile("\\p{Zs}");

  private final int memoryKib;
  private final SecureRandom random = new SecureRandom();
  private final WorkerPool pool;

  /// The memory blocks of the last hash, kept for reuse unless the garbage collector reclaims them.
  /// Allocating new blocks for each hash would cause young collections of 20 to 60 ms and fill the
  /// old generation. Owned by the hashing thread.
  private SoftReference<Blocks> kept = new SoftReference<>(null);

  /// A pool of Argon2 memory blocks. Each block is cleared when it is returned, so that no trace of
  /// a password remains.
  private static final class Blocks implements Argon2BytesGenerator.BlockPool {
    private final ArrayDeque<Argon2BytesGenerator.Block> free = new ArrayDeque<>();

    @Override
    public Argon2BytesGenerator.Block allocate() {
      Argon2BytesGenerator.Block block = free.poll();
      return block == null ? new Argon2BytesGenerator.Block() : block;
    }

    @Override
    public void deallocate(Argon2BytesGenerator.Block block) {
      if (free.size() < BLOCKS_KEPT_MAX) {
        free.push(block.clear());
      }
    }
  }

  /// @param memoryKib `MEMORY_KIB`, except in tests, which use less to save time
  public PasswordHasher(int memoryKib) {
    this(memoryKib, new WorkerPool("password-hasher", 1, QUEUE_MAX, QUEUE_TIMEOUT));
  }

  /// @param pool must have only one thread
  PasswordHasher(int memoryKib, WorkerPool pool) {
    this.memoryKib = memoryKib;
    this.pool = pool;
  }

  /// Hashes `password` with a new salt. Blocks the calling virtual thread.
  ///
  /// @param origin the client's address; see `Origin`
  public String hash(String password, String origin)
      throws RequestRejectedException, InterruptedException {
    byte[] salt = new byte[SALT_BYTES];
    random.nextBytes(salt);
    return hash(password, salt, origin);
  }

  /// Hashes `password` with `salt`, which must have 16 bytes. Blocks the calling virtual thread.
  String hash(String password, byte[] salt, String origin)
      throws RequestRejectedException, InterruptedException {
    String normalized = normalize(password);
    // Sign-ins must not wait behind registrations.
    return run(
        origin,
        Priority.LOW,
        () -> format(salt, argon2(normalized, salt, memoryKib, PASSES, LANES)));
  }

  /// Returns true if `password` matches the hash `stored`. Blocks the calling virtual thread.
  boolean verify(String password, String stored, String origin)
      throws RequestRejectedException, InterruptedException {
    String normalized = normalize(password);
    return run(origin, Priority.NORMAL, () -> matches(normalized, stored));
  }

  /// Verifies `password` against a hash that no password matches, so that the response time does
  /// not reveal whether an account exists.
  void verifyAgainstDummy(String password, String origin)
      throws RequestRejectedException, InterruptedException {
    verify(password, format(new byte[SALT_BYTES], new byte[HASH_BYTES]), origin);
  }

  private <T> T run(String origin, Priority priority, Callable<T> work)
      throws RequestRejectedException, InterruptedException {
    try {
      return pool.run(origin, priority, HASH_TIMEOUT, work);
    } catch (CancellationException e) {
      throw new RequestRejectedException(
          ErrorCode.RATE_LIMITED,
          "too many password requests at once from this address; retry after retry_after_ms",
          QUEUE_TIMEOUT.toMillis());
    } catch (TimeoutException e) {
      throw new RequestRejectedException(
          ErrorCode.BUSY, "too many logins at once on this server; try again in a few seconds");
    } catch (ExecutionException e) {
      throw new IllegalStateException("password hashing failed", e.getCause());
    }
  }

  /// Returns whether two passwords would match the same hash.
  static boolean isSame(String one, String other) {
    return normalize(one).equals(normalize(other));
  }

  /// Normalizes a password, because keyboards may encode the same visible text differently (RFC
  /// 8265, OpaqueString).
  private static String normalize(String password) {
    return Normalizer.normalize(SPACES.matcher(password).replaceAll(" "), Form.NFC);
  }

  private boolean matches(String password, String stored) {
    String[] parts = stored.split("\\$", -1);
    if (parts.length != 6 || !parts[1].equals("argon2id")) {
      return false;
    }
    String[] costs = parts[3].split(",", -1);
    byte[] salt = Base64.getDecoder().decode(parts[4]);
    byte[] expected = Base64.getDecoder().decode(parts[5]);
    byte[] actual = argon2(password, salt, cost(costs[0]), cost(costs[1]), cost(costs[2]));
    return MessageDigest.isEqual(expected, actual);
  }

  private static int cost(String field) {
    return Integer.parseInt(field.substring(2));
  }

  private String format(byte[] salt, byte[] hash) {
    Base64.Encoder encoder = Base64.getEncoder().withoutPadding();
    return "$argon2id$v=19$m=%d,t=%d,p=%d$%s$%s"
        .formatted(
            memoryKib, PASSES, LANES, encoder.encodeToString(salt), encoder.encodeToString(hash));
  }

  private byte[] argon2(String password, byte[] salt, int memoryKib, int passes, int lanes) {
    Blocks blocks = Optional.ofNullable(kept.get()).orElseGet(Blocks::new);
    kept = new SoftReference<>(blocks);
    Argon2BytesGenerator generator = new Argon2BytesGenerator();
    generator.init(
        new Argon2Parameters.Builder(Argon2Parameters.ARGON2_id)
            .withVersion(Argon2Parameters.ARGON2_VERSION_13)
            .withMemoryAsKB(memoryKib)
            .withIterations(passes)
            .withParallelism(lanes)
            .withSalt(salt)
            .withBlockPool(blocks)
            .build());
    byte[] hash = new byte[HASH_BYTES];
    generator.generateBytes(password.getBytes(StandardCharsets.UTF_8), hash);
    return hash;
  }
}
