package holdfast.server.acme;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import holdfast.transport.tls.ClusterAuthority;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class AcmeClientTest {
  private static final String SHARED = "chat.example.org";
  private static final String FIRST = "s1.example.org";
  private static final String SECOND = "s2.example.org";

  @AutoClose private final FakeAuthority authority = new FakeAuthority();

  private final AcmeClient client =
      new AcmeClient(authority.directory(), ClusterAuthority.keyPair(new byte[48]));

  AcmeClientTest() throws IOException {}

  private AcmeClient.Issued order(boolean isPartUseful) throws Exception {
    return client.order(
        List.of(SHARED, FIRST, SECOND), _ -> isPartUseful, (_, _) -> fail("no challenge is due"));
  }

  private String failure(boolean isPartUseful) {
    String message = assertThrows(AcmeClient.Failure.class, () -> order(isPartUseful)).getMessage();
    assertEquals(List.of(), authority.issued);
    return message;
  }

  @ParameterizedTest
  @ValueSource(strings = {"rejectedIdentifier", "rateLimited"})
  void nameThatIsRejectedWithTheOrderIsOmitted(String error) throws Exception {
    authority.rejected.put(FIRST, error);
    assertMentions(failure(false), FIRST);
    AcmeClient.Issued issued = order(true);
    assertEquals(List.of(SHARED, SECOND), AcmeState.namesOf(issued.chain().getFirst()));
    assertMentions(issued.omission().orElseThrow().getMessage(), FIRST);
    assertEquals(issued.chain(), authority.issued);
  }

  @Test
  void sharedNameIsNeverOmitted() {
    authority.rejected.put(SHARED, "rejectedIdentifier");
    assertMentions(failure(true), SHARED, "web.url");
  }

  @Test
  void errorOfTheAuthorityCostsNoName() {
    authority.rejected.put(SECOND, "serverInternal");
    assertMentions(failure(true), SECOND);
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(strings = {"Sat, 1 Jan 2000 00:00:00 GMT", "Fri, 1 Jan 2100 00:00:00 GMT"})
  void certificateIsFetchedWhateverTheClockOfTheAuthority(String retryAfter) throws Exception {
    authority.retryAfter = retryAfter;
    authority.slowPolls.set(1);
    AcmeClient.Issued issued = order(true);
    assertEquals(authority.issued, issued.chain());
    assertEquals(Optional.empty(), issued.omission());
  }

  @Test
  void onlyANetworkErrorIsBlamedOnOutgoingHttps() {
    authority.isDown = true;
    String message = failure(true);
    assertMentions(message, "503");
    assertFalse(message.contains("https_proxy"), message);
    authority.close();
    assertMentions(failure(true), "https_proxy");
  }

  @Test
  void renewalIsAdvisedFromTheStartOfTheWindow() throws Exception {
    X509Certificate certificate = order(true).chain().getFirst();
    Instant start = Instant.parse("2030-01-01T00:00:00Z");
    assertFalse(client.advisesRenewal(certificate, start));
    authority.renewalWindow = Optional.of(start);
    assertFalse(client.advisesRenewal(certificate, start.minusSeconds(1)));
    assertTrue(client.advisesRenewal(certificate, start));
    assertTrue(client.advisesRenewal(certificate, start.plusSeconds(3_600)));
  }
}
