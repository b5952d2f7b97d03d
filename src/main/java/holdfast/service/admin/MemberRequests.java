package holdfast.service.admin;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.service.RequestRejectedException;
import holdfast.config.ConfigException;
import holdfast.config.ConfigValue;
import holdfast.config.MemberReader;
import holdfast.node.members.ChangeResult;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;

/// Handles operators' membership changes: validates the change, submits it to the primary, and
/// waits for the result. Thread-safe; blocks the calling (virtual) thread.
final class MemberRequests {
  /// How long to wait for the result of a change. The result may never arrive if a server stops in
  /// the meantime.
  static final Duration RESULT_TIMEOUT = Duration.ofSeconds(12);

  private final Function<MemberChange, CompletableFuture<ChangeResult>> requestChange;
  private final Optional<Path> missingSecret;

  /// @param requestChange submits a change to the current primary
  /// @param missingSecret see `ServerConfig.missingSecret`
  MemberRequests(
      Function<MemberChange, CompletableFuture<ChangeResult>> requestChange,
      Optional<Path> missingSecret) {
    this.requestChange = requestChange;
    this.missingSecret = missingSecret;
  }

  /// Submits a membership change, and returns OK once it is committed.
  OkPayload handle(MemberChange change) throws RequestRejectedException, InterruptedException {
    switch (change) {
      case MemberChange.Add(Member member) -> checkAddress(member);
      case MemberChange.Replace(_, Member successor) -> checkAddress(successor);
      case MemberChange.Move(ServerId id, String host, int clientPort, int peerPort) ->
          checkAddress(id, host, clientPort, peerPort);
      case MemberChange.Remove _, MemberChange.Transfer _ -> {}
    }
    awaitDone(requestChange.apply(change));
    return new OkPayload.Empty();
  }

  /// Starts bootstrapping a cluster on this server, and returns OK once that has succeeded.
  OkPayload bootstrap(Supplier<CompletableFuture<ChangeResult>> order)
      throws RequestRejectedException, InterruptedException {
    awaitDone(order.get());
    return new OkPayload.Empty();
  }

  /// Waits until the change is done.
  ///
  /// @throws RequestRejectedException if the change was rejected, or its outcome is unknown
  ///   (TIMEOUT)
  static void awaitDone(CompletableFuture<ChangeResult> result)
      throws RequestRejectedException, InterruptedException {
    switch (await(result)) {
      case ChangeResult.Done _ -> {}
      case ChangeResult.Rejected(String reason) ->
          throw new RequestRejectedException(ErrorCode.BAD_REQUEST, reason);
      case ChangeResult.Unknown(String reason) ->
          throw new RequestRejectedException(ErrorCode.TIMEOUT, reason);
    }
  }

  private static ChangeResult await(CompletableFuture<ChangeResult> result)
      throws InterruptedException {
    try {
      return result.get(RESULT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      return new ChangeResult.Unknown(
          "timed out; the change may still take effect: check `status` before retrying");
    } catch (ExecutionException e) {
      throw new IllegalStateException("membership change failed", e.getCause());
    }
  }

  private void checkAddress(Member member) throws RequestRejectedException {
    checkAddress(member.id(), member.host(), member.clientPort(), member.peerPort());
  }

  /// Rejects an invalid address before it reaches the log. Otherwise, all members would keep trying
  /// to connect to it.
  private void checkAddress(ServerId id, String host, int clientPort, int peerPort)
      throws RequestRejectedException {
    String address = "%s:%d:%d".formatted(bracketed(host), clientPort, peerPort);
    try {
      MemberReader.newMember(
          new ConfigValue("server " + id, address, "invalid address"), id, missingSecret);
    } catch (ConfigException e) {
      throw new RequestRejectedException(ErrorCode.BAD_REQUEST, e.getMessage());
    }
  }

  private static String bracketed(String host) {
    return host.contains(":") ? "[" + host + "]" : host;
  }
}
