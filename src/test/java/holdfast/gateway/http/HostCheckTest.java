package holdfast.gateway.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HostCheckTest {
  private final HostCheck hosts =
      new HostCheck(() -> Stream.of("node-1", "::1", "https://chat.example.org:8443"));

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1:8191, true",
    "192.168.1.5, true",
    "[fe80::1]:80, true",
    "LocalHost:8191, true",
    "node-1:9091, true",
    "chat.example.org, true",
    "'', true",
    "evil.example, false",
    "1111111111111111111111, false",
    "192.168.1.5.evil.example, false",
    "localhost.evil.example, false",
    "chat.example.org.evil.example:8191, false",
    "node-1/, false",
    "':80', false",
  })
  void onlyHostsThatAreSafeFromDnsRebindingAreAccepted(String host, boolean isAccepted) {
    assertEquals(isAccepted, hosts.accepts(host));
  }
}
