package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The digest of a request omits its password. REGISTERs with the same name and request id
/// therefore look like duplicates, even if their passwords differ.
final class ConcurrentRegisterTest {
  /// The requests of a round usually all arrive before the first has committed, but not always.
  private static final int ROUNDS = 10;

  @Test
  void onlyTheClientWhosePasswordWasStoredGetsOk() throws Exception {
    TestServers servers = TestServers.shared();
    for (int round = 0; round < ROUNDS; round++) {
      String credentials = "{'username':'" + TestServers.freshName("twin") + "','password':'%s'}";
      try (RawClient owner = servers.client(1);
          RawClient thief = servers.client(2)) {
        String own = credentials.formatted("the owner password");
        String other = credentials.formatted("the thief password");
        String first = owner.send("REGISTER", own, "'request_id':'same'");
        String second = thief.send("REGISTER", other, "'request_id':'same'");
        List<String> accepted = new ArrayList<>();
        if (RawClient.isOk(owner.reply(first))) {
          accepted.add(own);
        }
        if (RawClient.isOk(thief.reply(second))) {
          accepted.add(other);
        }
        assertEquals(1, accepted.size(), accepted::toString);
        owner.ok("LOGIN", accepted.getFirst());
      }
    }
  }
}
