package holdfast.service.admin;

import holdfast.api.OkPayload;
import holdfast.api.ServerAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.node.ReplicaExecutor;
import holdfast.node.members.ChangeResult;
import holdfast.node.status.ClusterViews;
import holdfast.replication.log.ServerId;
import holdfast.storage.rescue.RescuedWrites.UnreplayableWrite;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Handles operators' requests for last-survivor mode. An operator can make this server continue
/// without the other servers, and can list or delete unreplayable writes. Those are writes from a
/// lost timeline that could not be replayed. Thread-safe; blocks the calling virtual thread.
final class SurvivorRequests {
  /// `PAGE_COMMANDS` and `PAGE_BYTES` limit the number and total size of the commands in one
  /// response, which must fit into a frame.
  private static final int PAGE_COMMANDS = 16;

  private static final int PAGE_BYTES = 48 << 10;

  private static final Logger log = LoggerFactory.getLogger(SurvivorRequests.class);

  private final ServerId self;
  private final ReplicaExecutor replicaExecutor;
  private final ClusterViews views;

  SurvivorRequests(ServerId self, ReplicaExecutor replicaExecutor, ClusterViews views) {
    this.self = self;
    this.replicaExecutor = replicaExecutor;
    this.views = views;
  }

  /// Makes this server continue without the other servers, and returns OK once that change has
  /// taken effect.
  OkPayload survive() throws RequestRejectedException, InterruptedException {
    log.warn("operator requested that server {} continue alone", self);
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    replicaExecutor.run((driver, _) -> driver.continueAlone(result));
    MemberRequests.awaitDone(result);
    return new OkPayload.PrimaryMoved(self.toString(), views.current().term());
  }

  /// Returns a page of unreplayable writes. If the request has `forget`, first deletes the writes
  /// up to that position.
  OkPayload unreplayable(ServerAdmin.Unreplayable request)
      throws RequestRejectedException, InterruptedException {
    if (request.forget().isPresent()) {
      long upTo = request.forget().get();
      log.warn(
          "operator is deleting the unreplayable writes of server {} up to position {}",
          self,
          upTo);
      CompletableFuture<Void> done = new CompletableFuture<>();
      replicaExecutor.run((driver, _) -> driver.rescue().deleteUnreplayable(upTo, done));
      ReplicaExecutor.await(done, Duration.ZERO);
    }
    long position = request.after().orElse(0L);
    record Page(PeerFrame.Rescue counts, List<UnreplayableWrite> writes) {}
    Page found =
        replicaExecutor.call((driver, _) ->
            new Page(
                driver.rescue().counts(),
                driver.rescue().unreplayable(position, PAGE_COMMANDS + 1)));
    List<OkPayload.UnreplayableCommand> page = new ArrayList<>();
    int bytes = 0;
    boolean more = false;
    for (UnreplayableWrite one : found.writes()) {
      byte[] command = CommandCodec.stamp(CommandCodec.body(one.command()), one.command().time());
      bytes += command.length;
      more = page.size() == PAGE_COMMANDS || (!page.isEmpty() && bytes > PAGE_BYTES);
      if (more) {
        break;
      }
      page.add(
          new OkPayload.UnreplayableCommand(
              one.position(),
              one.command().time(),
              new String(command, StandardCharsets.UTF_8),
              one.reason()));
    }
    return new OkPayload.Unreplayables(
        found.counts().waiting(), found.counts().unreplayable(), page, more);
  }
}
