package holdfast.service.request;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.api.UserAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.session.ClientConnection;
import holdfast.session.OperatorAuth;
import holdfast.util.LogLines;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class AuditLogTest {
  private static final ServerId TWO = new ServerId(2);

  @Test
  void membershipChangeNamesServersAndAddresses() {
    Member six = new Member(new ServerId(6), "::1", 7000, 7001, false, Optional.empty());
    assertMentions(
        AuditLog.description(new MemberChange.Replace(TWO, six)),
        "replace",
        "server 2",
        "server 6",
        "[::1]:7000:7001");
    assertMentions(
        AuditLog.description(new MemberChange.Move(TWO, "b.example", 1, 2)),
        "move",
        "server 2",
        "b.example:1:2");
  }

  @Test
  void rejectionIsNotLoggedOnlyIfItHadNoEffectAndIsRetried() {
    var user = new UserAdmin.DisableAccount(RequestHeader.PLAIN, "bob", Optional.empty());
    assertTrue(AuditLog.isRetried(user, ErrorCode.NO_PRIMARY));
    assertFalse(AuditLog.isRetried(user, ErrorCode.TIMEOUT));
    assertFalse(AuditLog.isRetried(user, ErrorCode.NO_SUCH_USER));
    assertFalse(
        AuditLog.isRetried(
            new ServerAdmin.Check(RequestHeader.PLAIN, Optional.empty()), ErrorCode.NO_PRIMARY));
  }

  @Test
  void anAdministratorsReadsCannotFloodTheLog() throws Exception {
    ClientConnection connection = mock(ClientConnection.class);
    when(connection.operatorAuth()).thenReturn(new OperatorAuth());
    var read = new UserAdmin.AccountSessions(RequestHeader.PLAIN, "flooded");
    try (LogLines lines = new LogLines(AuditLog.class)) {
      for (int i = 0; i < 900; i++) {
        AuditLog.runAndLog(connection, "administrator eve", read, OkPayload.Empty::new);
      }
      assertTrue(lines.take().stream().filter(line -> line.contains("flooded")).count() < 100);
    }
  }

  /// Rejected requests can arrive 900 times per second, and must not push other lines out of the
  /// log.
  @Test
  void forbiddenRequestsCannotFloodTheLog() throws Exception {
    ClientConnection administrator = mock(ClientConnection.class);
    when(administrator.origin()).thenReturn("192.0.2.1");
    ClientConnection operator = mock(ClientConnection.class);
    when(operator.origin()).thenReturn("127.0.0.1");
    var user = new UserAdmin.DisableAccount(RequestHeader.PLAIN, "bob", Optional.empty());
    try (LogLines lines = new LogLines(AuditLog.class)) {
      for (int i = 0; i < 900; i++) {
        assertThrows(
            RequestRejectedException.class,
            () ->
                AuditLog.runAndLog(
                    administrator,
                    "administrator anna",
                    new UserAdmin.DisableAccount(RequestHeader.PLAIN, "root", Optional.empty()),
                    () -> {
                      throw new RequestRejectedException(ErrorCode.FORBIDDEN, "no");
                    }));
        AuditLog.runAndLog(operator, "operator", user, OkPayload.Empty::new);
      }
      List<String> all = lines.take();
      assertEquals(900, all.stream().filter(line -> line.contains("disable account bob")).count());
      assertTrue(all.size() < 910, all.size() + " lines");
    }
  }
}
