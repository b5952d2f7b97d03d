package holdfast.protocol;

import holdfast.protocol.TestServers.TestUser;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that clients cannot use reserved account names or request ids.
final class ReservedNamesTest {
  @ParameterizedTest
  @CsvSource({
    "all, BAD_REQUEST",
    "Here, BAD_REQUEST",
    "channel, BAD_REQUEST",
    "everyone, BAD_REQUEST",
    "operator, BAD_REQUEST",
    "you, BAD_REQUEST",
    "NickServ, BAD_REQUEST",
    "holdfast, USERNAME_TAKEN"
  })
  void noNewAccountGetsAReservedName(String name, String code) throws Exception {
    TestServers servers = TestServers.shared();
    try (RawClient client = servers.client(1);
        RawClient operator = servers.operator(1)) {
      client.error(code, "REGISTER", TestServers.credentials(name));
      client.error(code, "LOGIN", "{'username':'%s','guest':true}".formatted(name));
      operator.error(code, "CREATE_ACCOUNT", TestServers.credentials(name));
    }
  }

  /// A guest who used that id could prevent the servers from deleting the guest account.
  @Test
  void aClientCannotUseTheRequestIdThatDeletesAGuest() throws Exception {
    TestServers servers = TestServers.shared();
    TestUser user = servers.newUser("anna");
    try (RawClient client = servers.as(user, 1)) {
      client.error(
          "BAD_REQUEST", "SET_PREFERENCE", "{'name':'a','value':'b'}", "'request_id':'~left'");
    }
  }
}
