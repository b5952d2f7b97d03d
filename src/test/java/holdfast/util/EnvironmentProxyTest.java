package holdfast.util;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.Authenticator;
import java.net.Authenticator.RequestorType;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class EnvironmentProxyTest {
  private static final URI SITE = URI.create("https://example.org");

  private static List<Proxy> proxy(String host) {
    return List.of(new Proxy(Proxy.Type.HTTP, InetSocketAddress.createUnresolved(host, 3128)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          http://proxy:3128/ | ''                     | https://login.example.org | true
          a:b@proxy:3128     | ''                     | https://login.example.org | true
          proxy:3128         | ample.org              | https://login.example.org | true
          proxy:3128         | other, .Example.org    | https://login.example.org | false
          proxy:3128         | login.example.org      | https://login.example.org | false
          proxy:3128         | example.org:443        | https://login.example.org | false
          proxy:3128         | example.org:8443       | https://login.example.org | true
          proxy:3128         | *                      | https://login.example.org | false
          proxy:3128         | a.org 10.0.0.0/8       | https://10.2.3.4          | false
          proxy:3128         | 10.0.0.0/16,3.4,::/0   | https://10.2.3.4          | true
          proxy:3128         | fd00::1                | https://[fd00::1]         | false
          proxy:3128         | ''                     | https://127.0.0.1:9000    | false
          proxy:3128         | ''                     | https://[::1]             | false
          """)
  void theProxyIsUsedUnlessTheHostIsExempt(String proxy, String exempt, URI uri, boolean isUsed) {
    for (Map<String, String> environment :
        List.of(
            Map.of("HTTPS_PROXY", proxy, "no_proxy", exempt),
            Map.of("https_proxy", proxy, "NO_PROXY", exempt))) {
      assertEquals(
          isUsed ? proxy("proxy") : List.of(Proxy.NO_PROXY),
          new EnvironmentProxy(environment).select(uri));
    }
  }

  @Test
  void eachSchemeHasItsVariableAndLowerCaseWins() {
    EnvironmentProxy settings =
        new EnvironmentProxy(
            Map.of("https_proxy", "a_1:3128", "HTTPS_PROXY", "b:3128", "HTTP_PROXY", "c:3128"));
    assertEquals(proxy("a_1"), settings.select(SITE));
    assertEquals(proxy("c"), settings.select(URI.create("http://example.org")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"socks5://a:secret@proxy:1080", "https://a:secret@proxy", "secret word"})
  void anUnusableProxyIsNamedWithoutItsValue(String value) {
    EnvironmentProxy settings = new EnvironmentProxy(Map.of("https_proxy", value));
    String message =
        assertThrows(IllegalArgumentException.class, () -> settings.select(SITE)).getMessage();
    Facts.assertMentions(message, "https_proxy");
    assertFalse(message.contains("secret"), message);
  }

  @Test
  void onlyTheProxyGetsItsPassword() throws IOException {
    Authenticator authenticator =
        new EnvironmentProxy(Map.of("https_proxy", "http://anna:a%40b+c%@proxy:3128"))
            .authenticator()
            .orElseThrow();
    assertEquals(Optional.of("anna:a@b+c%"), login(authenticator, "proxy", RequestorType.PROXY));
    assertEquals(Optional.empty(), login(authenticator, "proxy", RequestorType.SERVER));
    assertEquals(Optional.empty(), login(authenticator, "example.org", RequestorType.PROXY));
  }

  private static Optional<String> login(
      Authenticator authenticator, String host, RequestorType type) throws IOException {
    return Optional.ofNullable(
            authenticator.requestPasswordAuthenticationInstance(
                host, null, 3128, "https", "", "Basic", SITE.toURL(), type))
        .map(login -> login.getUserName() + ":" + new String(login.getPassword()));
  }
}
