package holdfast.service.oidc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EnvironmentProxyTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          http://proxy:3128/ | ''                   | https://login.example.org | true
          proxy:3128         | ample.org            | https://login.example.org | true
          proxy:3128         | other, .Example.org  | https://login.example.org | false
          proxy:3128         | login.example.org    | https://login.example.org | false
          proxy:3128         | *                    | https://login.example.org | false
          proxy:3128         | ''                   | http://127.0.0.1:9000     | false
          """)
  void theProxyIsUsedUnlessTheHostIsExempt(String proxy, String exempt, URI uri, boolean isUsed) {
    Proxy expected = new Proxy(Proxy.Type.HTTP, InetSocketAddress.createUnresolved("proxy", 3128));
    assertEquals(
        List.of(isUsed ? expected : Proxy.NO_PROXY),
        new EnvironmentProxy(Map.of("HTTPS_PROXY", proxy, "no_proxy", exempt)).select(uri));
  }
}
