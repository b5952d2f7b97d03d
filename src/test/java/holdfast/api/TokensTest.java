package holdfast.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.Digest;
import holdfast.wire.ClientCodec;
import holdfast.wire.FrameException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Opaque tokens, the syntax of names, and the digests of requests.
class TokensTest {
  private static final String ONE = "3fa9c0120123456789abcdef01234567";
  private static final String OTHER = "3fa9c0130123456789abcdef01234567";

  @Test
  void cursorsAndIndexesSurviveARoundTrip() {
    for (long id : new long[] {0, 1, 35, 36, 1L << 39, Long.MAX_VALUE}) {
      String index = IndexToken.text(ONE, id);
      assertEquals(Optional.of(id), IndexToken.idIn(ONE, index));
      assertEquals(Optional.empty(), IndexToken.idIn(OTHER, index));
      for (int part : new int[] {0, 7, Integer.MAX_VALUE}) {
        String cursor = EventCursor.text(ONE, id, part);
        assertEquals(
            Optional.of(new EventCursor.Position(id, part)), EventCursor.positionIn(ONE, cursor));
        assertEquals(Optional.empty(), EventCursor.positionIn(OTHER, cursor));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "c1",
        "c2.3fa9c012.",
        "c2.3fa9c012..",
        "c2.3fa9c012.1",
        "c2.3fa9c012.1.",
        "c2.3fa9c012..1",
        "c2.3fa9c012.1.1.1",
        "c2.3fa9c012.01.1",
        "c2.3fa9c012.1.01",
        "c2.3fa9c012.-1.1",
        "c2.3fa9c012.+1.1",
        "c2.3fa9c012.A.1",
        "c2.3fa9c012.1. 1",
        "c2.3fa9c012.1y2p0ij32e8e8.0",
        "c2.3fa9c012.1.zik0zk",
        "c2.3fa9c012.99999999999999.1",
        "c2.1.1",
        "c2.3fa9c012.1",
        "c2.3fa9c01.1.1",
        "c2.3FA9C012.1.1",
        "c2.3fa9c012.1.01",
        "c2.3fa9c012.1.zik0zk",
        "c1.3fa9c012.1.1",
        "c1.1.1",
        "c3.3fa9c012.1.1",
        "i2.3fa9c012.1",
        "\ud800"
      })
  void aMalformedCursorIsRejected(String text) {
    InvalidRequestException e =
        assertThrows(InvalidRequestException.class, () -> EventCursor.check(text));
    assertTrue(e.getMessage().contains("`cursor`"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "i1",
        "i2.3fa9c012.",
        "i2.3fa9c012.01",
        "i2.3fa9c012.-1",
        "i2.3fa9c012.1.1",
        "i2.3fa9c012.1y2p0ij32e8e8",
        "i2.1",
        "i2.3fa9c012",
        "c2.3fa9c012.1.1"
      })
  void aMalformedIndexTokenIsRejected(String text) {
    InvalidRequestException e =
        assertThrows(InvalidRequestException.class, () -> IndexToken.check("min_index", text));
    assertTrue(e.getMessage().contains("`min_index`"));
  }

  @Test
  void positionsAreOrderedByCommandThenPart() {
    EventCursor.Position early = new EventCursor.Position(5, 9);
    assertTrue(early.compareTo(new EventCursor.Position(6, 0)) < 0);
    assertTrue(early.compareTo(new EventCursor.Position(5, 8)) > 0);
    assertEquals(0, early.compareTo(new EventCursor.Position(5, 9)));
  }

  @Test
  void validNamesAreFoldedAndInvalidOnesRejected() {
    assertEquals(Optional.of("bob"), NameSyntax.account("BoB"));
    assertEquals(Optional.of("0a_.-"), NameSyntax.account("0a_.-"));
    assertEquals(Optional.of("#r"), NameSyntax.room("#R"));
    assertEquals(Optional.of("@bob"), NameSyntax.conversation("@BOB"));
    assertEquals(Optional.of("#r"), NameSyntax.conversation("#R"));
    assertEquals(Optional.of("a".repeat(32)), NameSyntax.account("a".repeat(32)));
    for (String none : List.of("", "_a", ".a", "-a", "a b", "é", "\u212a", "a".repeat(33), "@a")) {
      assertEquals(Optional.empty(), NameSyntax.account(none), none);
      assertEquals(Optional.empty(), NameSyntax.room("#" + none), none);
      assertEquals(Optional.empty(), NameSyntax.conversation("@" + none), none);
    }
    assertEquals(Optional.empty(), NameSyntax.conversation("bob"));
  }

  private static Digest digest(String line) throws FrameException {
    return PayloadDigest.of(
        (ClientRequest.Write) ClientCodec.parse(line.getBytes(UTF_8)).request());
  }

  @Test
  void equivalentEncodingsOfARequestHaveTheSameDigest() throws FrameException {
    assertEquals(
        digest("{\"type\":\"SEND\",\"id\":1,\"payload\":{\"to\":\"@bob\",\"text\":\"h\\u0069\"}}"),
        digest(
            """
            {"payload":{"reply_to":null,"text":"hi","to":"@BOB"},"ack":"all","type":"SEND"}\
            """));
    assertEquals(
        digest("{\"type\":\"CREATE_ROOM\",\"payload\":{\"room\":\"#r\"}}"),
        digest(
            """
            {"type":"CREATE_ROOM","payload":{"room":"#R","topic":"","private":false}}\
            """));
    // The digest excludes passwords. The password of a retry is verified against the account
    // instead.
    assertEquals(
        digest(
            """
            {"type":"REGISTER","payload":{"username":"bob","password":"password-1"}}\
            """),
        digest(
            """
            {"type":"REGISTER","payload":{"username":"bob","password":"password-2"}}\
            """));
  }

  @Test
  void differentRequestsHaveDifferentDigests() throws FrameException {
    Set<Digest> digests = new HashSet<>();
    List<String> lines =
        List.of(
            "{\"type\":\"SEND\",\"payload\":{\"to\":\"@bob\",\"text\":\"hi\"}}",
            "{\"type\":\"SEND\",\"payload\":{\"to\":\"@bob\",\"text\":\"Hi\"}}",
            "{\"type\":\"SEND\",\"payload\":{\"to\":\"@bo\",\"text\":\"bhi\"}}",
            "{\"type\":\"SEND\",\"payload\":{\"to\":\"@bob\",\"text\":\"hi\",\"reply_to\":1}}",
            "{\"type\":\"SEND\",\"payload\":{\"to\":\"@bob\",\"text\":\"hi1\"}}",
            "{\"type\":\"MARK_READ\",\"payload\":{\"conversation\":\"@bob\",\"seq\":1}}",
            "{\"type\":\"MARK_READ\",\"payload\":{\"conversation\":\"@bob\",\"seq\":2}}",
            "{\"type\":\"JOIN_ROOM\",\"payload\":{\"room\":\"#r\"}}",
            "{\"type\":\"LEAVE_ROOM\",\"payload\":{\"room\":\"#r\"}}",
            "{\"type\":\"CREATE_ROOM\",\"payload\":{\"room\":\"#r\"}}",
            "{\"type\":\"CREATE_ROOM\",\"payload\":{\"room\":\"#r\",\"private\":true}}",
            "{\"type\":\"CREATE_ROOM\",\"payload\":{\"room\":\"#r\",\"topic\":\"t\"}}",
            "{\"type\":\"LOGOUT\",\"payload\":{\"all\":true}}",
            "{\"type\":\"LOGOUT\"}",
            "{\"type\":\"REGISTER\",\"payload\":{\"username\":\"a\",\"password\":\"12345678\"}}",
            "{\"type\":\"REGISTER\",\"payload\":{\"username\":\"b\",\"password\":\"12345678\"}}");
    for (String line : lines) {
      digests.add(digest(line));
    }
    assertEquals(lines.size(), digests.size());
    assertNotEquals(digests, Set.of());
  }
}
