package holdfast.node.survivor;

import holdfast.api.ErrorCode;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.ChatMachine;
import holdfast.chat.Command;
import holdfast.chat.model.Outcome;
import holdfast.node.pending.PendingWrites;
import holdfast.node.status.Condition;
import holdfast.replication.log.ServerId;
import holdfast.session.PendingWrite;
import holdfast.session.WriteReply;
import holdfast.session.WriteSession;
import holdfast.storage.rescue.RescuedWrites;
import holdfast.storage.rescue.RescuedWrites.RescuedCommand;
import holdfast.storage.rescue.RescuedWrites.UnreplayableWrite;
import holdfast.storage.rescue.SqliteRescuedWrites;
import holdfast.util.MonotonicClock;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Replays *rescued* writes. These are writes from a lost timeline that exist only on this server.
/// They are replayed one at a time, in order, with their original request ids (DESIGN, rule 34).
/// Each is submitted to `PendingWrites` like a client's write, and its row is deleted once it is
/// applied locally. Owned by the replica thread.
public final class RescuedWriteReplayer {
  /// Delay before a failed write is retried.
  static final long RETRY_NANOS = 200_000_000L;

  private static final Logger log = LoggerFactory.getLogger(RescuedWriteReplayer.class);

  private final RescuedWrites rescue;
  private final PendingWrites pendingWrites;
  private final Supplier<ChatMachine> machine;
  private final MonotonicClock monotonic;
  private final WriteSession session = new WriteSession();

  /// The write being replayed.
  private Optional<RescuedCommand> current = Optional.empty();

  /// The result of the last replayed write, held until the `write()` method stores it.
  /// `Finished.rejection` is empty if the replay succeeded.
  private Optional<Finished> finished = Optional.empty();

  /// Operators' requests to delete unreplayable writes, held until the `write()` method executes
  /// them.
  private final List<Deletion> deletions = new ArrayList<>();

  private long notBeforeNanos;

  private record Finished(long position, Optional<String> rejection) {}

  private record Deletion(long upTo, CompletableFuture<Void> done) {}

  public RescuedWriteReplayer(
      RescuedWrites rescue,
      PendingWrites pendingWrites,
      Supplier<ChatMachine> machine,
      MonotonicClock monotonic) {
    this.monotonic = monotonic;
    this.notBeforeNanos = monotonic.nanos();
    this.rescue = rescue;
    this.pendingWrites = pendingWrites;
    this.machine = machine;
    if (rescue.waiting() > 0) {
      log.warn(
          "replaying {} writes that this server accepted while the cluster was split",
          rescue.waiting());
    }
  }

  /// Returns two counts: the writes that are waiting to be replayed, and the writes that could not
  /// be replayed.
  public PeerFrame.Rescue counts() {
    return new PeerFrame.Rescue(rescue.waiting(), rescue.unreplayableCount());
  }

  /// Returns true if the next write can be submitted: a write is waiting to be replayed, and no
  /// replay is in progress.
  public boolean isIdle() {
    return rescue.waiting() > 0 && current.isEmpty() && finished.isEmpty();
  }

  /// Submits the next write. Called while a primary of this server's timeline accepts writes.
  public void submitNext(long nowNanos) {
    if (nowNanos - notBeforeNanos < 0) {
      return;
    }
    current = rescue.next();
    current.ifPresent(row -> {
      Optional<Command.Write> command = rescue.translated(row, machine.get());
      if (command.isEmpty()) {
        finish(row, Optional.of(SqliteRescuedWrites.UNTRANSLATABLE));
      } else {
        submit(row, command.get());
      }
    });
  }

  /// Submits a rescued write. The write is marked as not retryable, because the failure of a
  /// retryable write blocks its session until it is retried, and this class does not retry every
  /// failed write. Order is preserved anyway, because only one write is replayed at a time.
  private void submit(RescuedCommand row, Command.Write command) {
    boolean repeatable = false;
    pendingWrites.submit(
        session,
        new PendingWrite(
            command.request(),
            CommandCodec.body(command),
            AckLevel.MAJORITY,
            repeatable,
            new Reply(row),
            monotonic.nanos()));
  }

  private void finish(RescuedCommand row, Optional<String> rejection) {
    finished = Optional.of(new Finished(row.position(), rejection));
    current = Optional.empty();
  }

  /// Receives the result of the current write.
  private final class Reply implements WriteReply {
    private final RescuedCommand row;

    Reply(RescuedCommand row) {
      this.row = row;
    }

    @Override
    public void applied(Outcome outcome, boolean duplicate, OptionalInt acked) {
      finish(
          row,
          outcome instanceof Outcome.Rejected rejected
              ? Optional.of(rejected.message())
              : Optional.empty());
    }

    @Override
    public void appliedButNotAcked() {}

    @Override
    public void accepted() {}

    @Override
    public void failed(RequestRejectedException rejection) {
      // UNKNOWN_TYPE means that a member is too old to read the command. A client has already been
      // told that this write succeeded, so keep retrying until that member is upgraded.
      if (rejection.code().retry() || rejection.code() == ErrorCode.UNKNOWN_TYPE) {
        current = Optional.empty();
        notBeforeNanos = monotonic.nanos() + RETRY_NANOS;
      } else {
        finish(row, Optional.of(rejection.getMessage()));
      }
    }
  }

  // ---- rows

  /// Returns true if the `write()` method has a replay result to store or a deletion to execute.
  public boolean hasRows() {
    return finished.isPresent() || !deletions.isEmpty();
  }

  /// Deletes the unreplayable writes up to the position `upTo`, at an operator's request. Completes
  /// `done` when the deletion is on disk.
  public void deleteUnreplayable(long upTo, CompletableFuture<Void> done) {
    deletions.add(new Deletion(upTo, done));
  }

  /// Stores the result of the last replay, and executes the deletions that operators have
  /// requested. Losing a result in a crash is harmless: the rescued write would be resubmitted and
  /// detected as a duplicate.
  public void write() {
    finished.ifPresent(this::write);
    finished = Optional.empty();
    while (!deletions.isEmpty()) {
      rescue.deleteUnreplayable(deletions.getFirst().upTo());
      deletions.removeFirst().done().complete(null);
    }
  }

  private void write(Finished done) {
    if (done.rejection().isPresent()) {
      rescue.unreplayable(done.position(), done.rejection().get());
    } else {
      rescue.markApplied(done.position());
    }
    if (rescue.waiting() == 0) {
      log.info(
          "finished replaying the writes of the lost timeline; {} could not be replayed",
          rescue.unreplayableCount());
    }
  }

  /// Returns up to `max` of the rescued writes that could not be replayed, oldest first, starting
  /// after `position`.
  public List<UnreplayableWrite> unreplayable(long position, int max) {
    return rescue.unreplayable(position, max);
  }

  /// Returns the warnings for STATUS and the log.
  public List<Condition> warnings(ServerId self) {
    PeerFrame.Rescue counts = counts();
    List<Condition> warnings = new ArrayList<>();
    if (counts.waiting() > 0) {
      warnings.add(new Condition.WritesRescued(self, counts.waiting()));
    }
    if (counts.unreplayable() > 0) {
      warnings.add(new Condition.WritesUnreplayable(self, counts.unreplayable()));
    }
    return warnings;
  }
}
