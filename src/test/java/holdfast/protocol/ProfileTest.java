package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.chat.model.Account;
import holdfast.chat.model.Profile;
import holdfast.protocol.TestServers.TestUser;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Tests real names and avatars.
final class ProfileTest {
  private static final String LINEARIZABLE = "'read':'linearizable'";

  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.shared();
  }

  private static String image(String format, int pixels) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ImageIO.write(new BufferedImage(pixels, pixels, BufferedImage.TYPE_INT_RGB), format, out);
    return Base64.getEncoder().encodeToString(out.toByteArray());
  }

  private static String avatar(String base64) {
    return "{'face':'%s'}".formatted(base64);
  }

  /// Returns the profile of `user` as the client sees it, or a missing node if there is none.
  private static JsonNode profile(RawClient client, TestUser user) throws IOException {
    String asked = "{'usernames':['%s','no-such'],'faces':true}".formatted(user.name());
    return client.ok("PROFILES", asked, LINEARIZABLE).path("profiles").path(0);
  }

  @Test
  void contactsAndRoomMembersAreNotifiedOfANewName() throws IOException {
    TestUser anna = servers.newUser("anna");
    String room = "{'room':'#%s'}".formatted(TestServers.freshName("team"));
    try (RawClient own = servers.as(anna, 1);
        RawClient contact = servers.as(servers.newUser("contact"), 2);
        RawClient member = servers.as(servers.newUser("member"), 3)) {
      contact.ok("SEND", "{'to':'@%s','text':'hi'}".formatted(anna.name()));
      own.ok("CREATE_ROOM", room);
      member.ok("JOIN_ROOM", room);
      own.ok("SET_PROFILE", "{'name':' Anna \\u202e\\u00a0 Müller\\u200b'}");
      for (RawClient client : List.of(own, contact, member)) {
        JsonNode event = client.profile();
        assertEquals(anna.name(), event.path("username").asString());
        assertEquals("Anna Müller", event.path("name").asString());
      }
    }
  }

  @Test
  void aDisabledAccountsTokenIsRejectedWithTheReason() throws Exception {
    TestUser anna = servers.newUser("anna");
    int primary = servers.primary();
    try (RawClient operator = servers.operator(primary);
        RawClient client = servers.client(primary)) {
      operator.ok("DISABLE_ACCOUNT", "{'username':'%s'}".formatted(anna.name()));
      JsonNode error =
          client.error("BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(anna.token()));
      assertEquals(Account.DISABLED, error.path("message").asString());
    }
  }

  @Test
  void aContactLearnsOfADeletedAccount() throws IOException {
    TestUser anna = servers.newUser("anna");
    try (RawClient own = servers.as(anna, 1);
        RawClient contact = servers.as(servers.newUser("contact"), 2)) {
      contact.ok("SEND", "{'to':'@%s','text':'hi'}".formatted(anna.name()));
      own.ok("DELETE_ACCOUNT", "{'password':'%s'}".formatted(TestServers.PASSWORD));
      assertEquals(anna.name(), contact.profile().path("username").asString());
      JsonNode found =
          contact.ok("PROFILES", "{'usernames':['%s','no-such']}".formatted(anna.name()));
      assertEquals("[\"%s\"]".formatted(anna.name()), found.path("deleted").toString());
      assertFalse(found.has("administrator"));
    }
  }

  @Test
  void twoUsersMayShareARealNameAndSearchFindsBoth() throws IOException {
    List<TestUser> both = List.of(servers.newUser("a"), servers.newUser("b"));
    String family = TestServers.freshName("Müller") + "x";
    try (RawClient first = servers.as(both.getFirst(), 1);
        RawClient second = servers.as(both.getLast(), 2)) {
      first.ok("SET_PROFILE", "{'name':'Anna %s'}".formatted(family));
      second.ok("SET_PROFILE", "{'name':'Anna %s'}".formatted(family));
      String query = "{'name':'%s'}".formatted(family.replace("Mü", "mu"));
      JsonNode found = first.ok("USERS", query, LINEARIZABLE).path("users");
      assertEquals(
          both.stream().map(TestUser::name).toList(), found.findValuesAsString("username"));
      assertEquals("Anna " + family, found.path(1).path("name").asString());
    }
  }

  @Test
  void avatarMustBeASmallJpegAndItsChangesAreLimitedPerDay() throws IOException {
    TestUser anna = servers.newUser("anna");
    try (RawClient own = servers.as(anna, 1)) {
      own.ok("SET_PROFILE", "{'name':'Anna'}");
      own.error("BAD_REQUEST", "SET_PROFILE", avatar(image("jpeg", 129)));
      own.error("BAD_REQUEST", "SET_PROFILE", avatar(image("png", 16)));
      own.error("BAD_REQUEST", "SET_PROFILE", avatar(image("jpeg", 16).substring(0, 40)));
      for (int i = 0; i < Profile.AVATARS_PER_DAY; i++) {
        String jpeg = image("jpeg", 128 - i);
        own.ok("SET_PROFILE", avatar(jpeg));
        assertEquals(jpeg, profile(own, anna).path("face").asString());
      }
      own.error("LIMIT", "SET_PROFILE", avatar(image("jpeg", 16)));
      own.ok("SET_PROFILE", avatar(""));
      assertFalse(profile(own, anna).has("face_id"));
      assertEquals("Anna", profile(own, anna).path("name").asString());
    }
  }

  @Test
  void aProfileIsHiddenByABlockAndDeletedWithItsAccount() throws IOException {
    TestUser anna = servers.newUser("anna");
    String username = "{'username':'%s'}".formatted(anna.name());
    try (RawClient own = servers.as(anna, 1);
        RawClient other = servers.as(servers.newUser("other"), 2)) {
      own.ok("SET_PROFILE", "{'name':'Anna'}");
      other.ok("BLOCK", username);
      assertFalse(profile(other, anna).has("name"));
      other.ok("UNBLOCK", username);
      assertEquals("Anna", profile(other, anna).path("name").asString());
      own.ok("DELETE_ACCOUNT", TestServers.PASSWORD_ONLY);
      assertFalse(profile(other, anna).has("name"));
    }
  }
}
