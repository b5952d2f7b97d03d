package holdfast.service.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.service.RequestRejectedException;
import holdfast.node.members.ChangeResult;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class MemberRequestsTest {
  private static final ServerId THREE = new ServerId(3);

  private final List<MemberChange> asked = new ArrayList<>();

  private MemberRequests requests(ChangeResult result, boolean hasSecret) {
    return new MemberRequests(
        change -> {
          asked.add(change);
          return CompletableFuture.completedFuture(result);
        },
        hasSecret ? Optional.empty() : Optional.of(Path.of("cluster.secret")));
  }

  private RequestRejectedException rejection(ChangeResult result) {
    return assertThrows(
        RequestRejectedException.class,
        () -> requests(result, false).handle(new MemberChange.Remove(THREE)));
  }

  @Test
  void rejectedChangeIsBadRequestAndUnknownOutcomeIsTimeout() {
    RequestRejectedException rejected = rejection(new ChangeResult.Rejected("too few"));
    assertEquals(ErrorCode.BAD_REQUEST, rejected.code());
    assertEquals("too few", rejected.getMessage());
    RequestRejectedException unknown = rejection(new ChangeResult.Unknown("there is no primary"));
    assertEquals(ErrorCode.TIMEOUT, unknown.code());
    assertEquals("there is no primary", unknown.getMessage());
  }

  @Test
  void addressesOfOtherMachinesNeedASecret() throws Exception {
    MemberChange move = new MemberChange.Move(THREE, "10.0.0.3", 8091, 8081);
    MemberChange replace =
        new MemberChange.Replace(
            THREE, new Member(new ServerId(6), "2001:db8::6", 8091, 8081, false, Optional.empty()));
    for (MemberChange change : List.of(move, replace)) {
      RequestRejectedException rejected =
          assertThrows(
              RequestRejectedException.class,
              () -> requests(new ChangeResult.Done(), false).handle(change));
      assertEquals(ErrorCode.BAD_REQUEST, rejected.code());
      assertEquals(List.of(), asked, "not submitted to the primary");
    }
    assertEquals(new OkPayload.Empty(), requests(new ChangeResult.Done(), true).handle(move));
    requests(new ChangeResult.Done(), true).handle(replace);
    assertEquals(List.of(move, replace), asked);
  }
}
