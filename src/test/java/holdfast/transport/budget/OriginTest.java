package holdfast.transport.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

final class OriginTest {
  @Test
  void isReadableAndNamesTheNetworkOfAnIpv6Address() throws Exception {
    assertEquals("192.0.2.7", Origin.of(InetAddress.getByName("192.0.2.7")));
    assertEquals("2001:db8:0:1::/64", Origin.of(InetAddress.getByName("2001:db8:0:1:2:3:4:5")));
  }
}
