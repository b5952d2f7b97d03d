package holdfast.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CanonicalJsonTest {
  private static CanonicalJson of(String text) {
    return new CanonicalJson(text.getBytes(UTF_8));
  }

  @Test
  void whatTheWriterWroteIsReadCallForCall() {
    byte[] command = new JsonWriter(9).open().field("text", "a \"b\"\n").close().toBytes();
    JsonWriter json = new JsonWriter(9).open().field("type", "X").field("n", Long.MAX_VALUE);
    json.field("text", "zoë 🐙").rawField("command", command).name("list").openList();
    byte[] written = json.open().field("a", 0).close().open().close().closeList().close().toBytes();

    CanonicalJson read = new CanonicalJson(written).open().name("type").value("X");
    assertEquals(Long.MAX_VALUE, read.name("n").integer(1, Long.MAX_VALUE));
    assertFalse(read.hasName("nothing"));
    assertEquals("zoë 🐙", read.name("text").text());
    assertArrayEquals(command, read.name("command").object());
    read.name("list").openList();
    assertTrue(read.hasOpening());
    assertEquals(0, read.open().name("a").integer(0, 9));
    assertTrue(read.close().hasOpening());
    read.open().close();
    assertFalse(read.hasOpening());
    assertFalse(read.closeList().fitsToTheEnd());
    assertTrue(read.close().fitsToTheEnd());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"v\":1,\"a\":\"\\n\\\\\",\"b\":[],\"c\":[1,2],\"d\":true,\"e\":false,\"\":\"\"}",
        "{}"
      })
  void anObjectOfPlainValuesIsPassed(String object) {
    CanonicalJson json = of(object);
    assertEquals(object, new String(json.object(), UTF_8));
    assertTrue(json.fitsToTheEnd());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "{",
        "{\"a\"",
        "{\"a\":",
        "{\"a\":1",
        "{\"a\":1,",
        "{\"a\":1,}",
        "{\"a\":1 }",
        "{,\"a\":1}",
        "{\"a\" 1}",
        "{\"a\":tru}",
        "{\"a\":null}",
        "{\"a\":-1}",
        "{\"a\":01}",
        "{\"a\":1.5}",
        "{\"a\":9223372036854775808}",
        "{\"a\":[1,]}",
        "{\"a\":[,1]}",
        "{\"a\":[1}",
        "{\"a\":{}}",
        "{\"a\":\"\\x\"}",
        "{\"a\":\"\\",
        "{\"a\":\"\u0001\"}"
      })
  void anythingElseIsLeftToTheParser(String object) {
    CanonicalJson json = of(object);
    json.object();
    assertFalse(json.fitsToTheEnd());
  }

  @Test
  void aTextThatHasToBeDecodedIsLeftToTheParser() {
    for (String text : new String[] {"\"a\\n\"", "\"a", "a\"", "\"\t\"", ""}) {
      CanonicalJson json = of(text);
      assertEquals("", json.text());
      assertFalse(json.fits());
    }
    CanonicalJson overlong = new CanonicalJson(new byte[] {'"', (byte) 0xc0, (byte) 0x80, '"'});
    assertEquals("", overlong.text());
    assertFalse(overlong.fits());
  }

  @Test
  void whatDoesNotFitIsStillWithinTheLimits() {
    for (String text : new String[] {"6", "2", "-3", "", "04", "99999999999999999999"}) {
      CanonicalJson json = of(text);
      assertEquals(3, json.integer(3, 5));
      assertFalse(json.fits());
    }
    assertEquals(5, of("5").integer(3, 5));
  }
}
