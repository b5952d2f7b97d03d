package holdfast.service.login;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RequestKey;
import holdfast.node.Node;
import holdfast.node.ReadConsistency;
import holdfast.node.host.Workers;
import holdfast.node.status.Exposure;
import holdfast.service.write.WriteFuture;
import holdfast.service.write.WriteHandler;
import holdfast.session.ClientConnection;
import holdfast.storage.RejectedReadException;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/// Keeps a trial private when it moves to the network (see [Exposure]). Whether a cluster is a
/// trial is stored before its first account, in the replicated state. It therefore follows the
/// accounts to other servers, and into backups. Thread-safe; blocks the calling thread.
public final class TrialGuard implements Workers.Work {
  static final String NEEDS_INVITATION =
      "signing up from another machine requires an invitation;"
          + " ask the operator for an invite code, which `user invite` creates";

  private static final long CLUSTER = 0;
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

  private final Node node;
  private final Exposure exposure;

  public TrialGuard(Node node) {
    this.node = node;
    this.exposure = node.views().exposure();
  }

  /// Stores whether the cluster is a trial, if it has no accounts yet. Call it before `connection`
  /// creates an account.
  public void beforeAccount(ClientConnection connection)
      throws RequestRejectedException, InterruptedException {
    boolean isExposed = exposure.isOnNetwork() || isOutsider(connection);
    if (stored().map(Boolean::parseBoolean).orElse(false) == isExposed || isDecided()) {
      return;
    }
    // A new member has no accounts until it has caught up.
    node.consistency().confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    if (isDecided()) {
      return;
    }
    WriteFuture pending = new WriteFuture();
    node.executor()
        .submit(connection, store(isExposed), AckLevel.MAJORITY, false, pending, System.nanoTime());
    if (pending.await().outcome() instanceof Outcome.Rejected rejected) {
      throw RequestRejectedException.of(rejected);
    }
  }

  /// Returns the mode that applies to `connection`, after [#beforeAccount].
  Registration registration(ClientConnection connection) {
    return isOutsider(connection)
        ? exposure.forOutsiders(chosen(), stored())
        : Registration.ofPreference(chosen());
  }

  Optional<String> chosen() {
    return node.reads().preference(CLUSTER, Registration.PREFERENCE);
  }

  private boolean isDecided() {
    return chosen().isPresent() || node.reads().accounts() > 0;
  }

  private Optional<String> stored() {
    return node.reads().preference(CLUSTER, Registration.PUBLIC_PREFERENCE);
  }

  private boolean isOutsider(ClientConnection connection) {
    return exposure.isOutsider(connection.isLoopback(), connection.isWeb());
  }

  private static Command.Write store(boolean isPublic) {
    String text = Boolean.toString(isPublic);
    RequestKey key =
        new RequestKey(
            CLUSTER, Optional.empty(), "~" + UUID.randomUUID(), Digest.of(Digest.bytesOf(text)));
    return new Command.SetPreference(
        WriteHandler.UNSTAMPED,
        key,
        Registration.PUBLIC_PREFERENCE,
        Optional.of(text).filter(_ -> isPublic));
  }

  /// Stores that a cluster from an earlier release is public, if it was on the network.
  @Override
  public long step() {
    try {
      if (!exposure.wasOnNetwork() || stored().isPresent()) {
        return DONE;
      }
      if (node.views().current().primary().isPresent() && !node.views().isLagging()) {
        node.executor().propose(store(true));
      }
    } catch (RejectedReadException | DiskFailedException | DiskFullException e) {
      // The next step tries again.
    }
    return RETRY_INTERVAL.toNanos();
  }

  @Override
  public void close() {}
}
