package holdfast.operate;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.UserAdmin;
import holdfast.chat.model.Digest;
import holdfast.chat.model.InviteCode;
import holdfast.config.ClusterSecret;
import holdfast.config.ConfigException;
import holdfast.util.SpokenSecret;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/// The one invitation of the command `open`, on all machines of a cluster.
///
/// Servers store only a code's digest. So the code is derived from the cluster's secret and a
/// random number, and is found again by trying all numbers. A fixed code would become valid again
/// after it was revoked.
public final class OpenInvitation {
  private static final int NUMBERS = 1 << 16;
  private static final int PAGE_CODES = 200;

  private OpenInvitation() {}

  /// Renews the valid invitation, or creates one. Returns its code.
  public static String issue(OperatorClient client, ClusterSecret secret, String clusterId)
      throws ConfigException, IOException, InterruptedException {
    Set<String> ids = validIds(client);
    List<String> keys =
        secret.valid().stream()
            .map(one -> HexFormat.of().formatHex(one.key(ClusterSecret.Use.INVITATIONS, clusterId)))
            .map(key -> key + clusterId)
            .toList();
    String code =
        keys.stream()
            .filter(_ -> !ids.isEmpty())
            .flatMap(key -> IntStream.range(0, NUMBERS).mapToObj(number -> code(key, number)))
            .filter(one -> ids.contains(InviteCode.idOf(InviteCode.digest(one).high())))
            .findFirst()
            .orElseGet(() -> code(keys.getFirst(), new SecureRandom().nextInt(NUMBERS)));
    client.ask(
        new UserAdmin.IssueInviteCode(
            OperatorClient.idempotentHeader(),
            code,
            Optional.empty(),
            InviteCode.USES_MAX,
            InviteCode.DAYS_DEFAULT),
        OkPayload.Written.class);
    return code;
  }

  private static String code(String key, int number) {
    return SpokenSecret.of(
        Digest.of(Digest.bytesOf(key), Digest.bytesOf(Integer.toString(number))).high());
  }

  /// Returns the ids of the operators' codes that have no room.
  private static Set<String> validIds(OperatorClient client)
      throws ConfigException, IOException, InterruptedException {
    Set<String> ids = new HashSet<>();
    Optional<String> after = Optional.empty();
    while (true) {
      OkPayload.InviteCodes page =
          client.ask(
              new UserAdmin.AllInviteCodes(RequestHeader.PLAIN, after, PAGE_CODES),
              OkPayload.InviteCodes.class);
      page.codes().stream()
          .filter(code -> code.by().isEmpty() && code.room().isEmpty())
          .forEach(code -> ids.add(code.id()));
      if (!page.more()) {
        return ids;
      }
      after = Optional.of(page.codes().getLast().id());
    }
  }
}
