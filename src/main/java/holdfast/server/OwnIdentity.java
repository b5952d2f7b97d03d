package holdfast.server;

import holdfast.node.status.ClusterViews;
import holdfast.replication.log.Member;
import holdfast.storage.Reads.RejectedReadException;
import holdfast.storage.SqliteStore;
import holdfast.storage.snapshot.OfflineDirectory.DirectorySummary;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.PeerIdentity.DirectoryContent;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Who this server is, as it tells other servers. Thread-safe; never blocks.
public final class OwnIdentity implements Supplier<PeerIdentity> {
  private static final int BOOT_ID_BYTES = 8;

  private final PeerIdentity.Address address;
  private final String memberKey;
  private final boolean databaseLost;
  private final String bootId;
  private final Optional<String> putAside;
  private final ClusterViews views;
  private final AccountCount accounts;

  /// @param putAside older data beside this server's directory (`DirectoryContent`)
  OwnIdentity(Member own, SqliteStore store, Optional<String> putAside, ClusterViews views) {
    this.address = new PeerIdentity.Address(own.host(), own.clientPort(), own.peerPort());
    this.memberKey = store.memberKey();
    this.databaseLost = !store.hasState();
    this.bootId = newBootId();
    this.putAside = putAside;
    this.views = views;
    this.accounts = new AccountCount(store.reads()::accounts);
  }

  static String newBootId() {
    byte[] bytes = new byte[BOOT_ID_BYTES];
    new SecureRandom().nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /// The identity of a server that does not run yet.
  public static PeerIdentity stored(DirectorySummary summary, String bootId) {
    return new PeerIdentity(
        Optional.of(summary.clusterId()),
        summary.memberKey(),
        bootId,
        PeerIdentity.ALL_COMMANDS,
        new DirectoryContent(summary.logEntries(), summary.accounts(), Optional.empty()));
  }

  @Override
  public PeerIdentity get() {
    return new PeerIdentity(
            views.current().clusterId(),
            memberKey,
            bootId,
            views.commandVersions(),
            new DirectoryContent(views.lastIndex(), accounts.last(), putAside, databaseLost))
        .at(Optional.of(address));
  }

  /// The number of accounts as of a moment ago. Counted when it is created, so that no server calls
  /// itself empty that has data. Thread-safe.
  static final class AccountCount {
    /// Minimum time between two counts. Accounts are counted only on request.
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private static final Logger log = LoggerFactory.getLogger(AccountCount.class);

    private final LongSupplier accounts;
    private final AtomicLong nextCount;
    private volatile long last;

    /// @param accounts reads the database
    AccountCount(LongSupplier accounts) {
      this.accounts = accounts;
      count();
      this.nextCount = new AtomicLong(System.nanoTime() + INTERVAL.toNanos());
    }

    /// The last count. Never blocks; begins another count if this one is old.
    long last() {
      long now = System.nanoTime();
      long next = nextCount.get();
      if (now - next >= 0 && nextCount.compareAndSet(next, now + INTERVAL.toNanos())) {
        Thread.ofVirtual().name("count-accounts").start(this::count);
      }
      return last;
    }

    private void count() {
      try {
        last = accounts.getAsLong();
      } catch (RejectedReadException | DiskFailedException e) {
        log.debug("accounts not counted: {}", e.getMessage());
      }
    }
  }
}
