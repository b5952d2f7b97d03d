package holdfast.gateway.web;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.gateway.web.HttpRequest.RefusedException;
import holdfast.transport.FrameCutter;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The body of a webhook, which any stranger can send.
final class WebInputTest implements FrameCutter.Sink {
  private static final String CHUNKED = "Transfer-Encoding: chunked";

  private long nanos;
  private final WebInput input = new WebInput(() -> nanos);
  private final List<String> frames = new ArrayList<>();

  @Override
  public boolean onLine(byte[] frame) {
    frames.add(new String(frame, ISO_8859_1));
    return true;
  }

  @Override
  public void onTooLarge() {
    frames.add("refused " + input.refusal().orElseThrow().status());
  }

  private void start(String headers) throws RefusedException {
    input.startBody(HttpRequest.parse(bytes("POST /hooks/x HTTP/1.1\nHost: h\n" + headers)));
  }

  private static byte[] bytes(String text) {
    return text.replace("\n", "\r\n").getBytes(ISO_8859_1);
  }

  private boolean add(String text) {
    return input.add(bytes(text), bytes(text).length, this);
  }

  @Test
  void chunksAreJoinedAndNoRequestFollowsThem() throws Exception {
    start(CHUNKED);
    for (byte next : bytes("7;a=b\nbackup \n4\ndone\n0\n\nGET / HTTP/1.1\nHost: h\n\n")) {
      input.add(new byte[] {next}, 1, this);
    }
    assertEquals(List.of("backup done"), frames);
    assertEquals(0, input.keptBytes());
  }

  @Test
  void theMemoryThatIsCountedGrowsWithWhatHasArrived() throws Exception {
    start("Content-Length: " + WebInput.BODY_BYTES_MAX);
    assertTrue(input.keptBytes() > 0 && input.keptBytes() <= 1_024);
    add("x".repeat(100_000));
    assertEquals(100_000, input.keptBytes());
    input.clear();
    assertEquals(0, input.keptBytes());
  }

  @ParameterizedTest
  @CsvSource({"1|x|, 413", "1000000|, 413", "0, 400", "-1|, 400", "1|xy|, 400", "|, 400"})
  void endlessOrMalformedChunksAreRefused(String chunk, int status) throws Exception {
    start(CHUNKED);
    while (add(chunk.replace('|', '\n'))) {
      assertTrue(input.keptBytes() <= WebInput.BODY_BYTES_MAX);
    }
    assertEquals(List.of("refused " + status), frames);
  }

  @Test
  void aBodyThatTricklesInIsRefused() throws Exception {
    start("Content-Length: 3");
    assertTrue(add("a"));
    nanos += WebInput.BODY_TIME_MAX.toNanos() + 1;
    assertFalse(add("b"));
    assertEquals(List.of("refused 408"), frames);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Content-Length: 262145",
        "Content-Length: 99999999999999999999",
        "Content-Length: -1",
        "Content-Length: 0",
        "Content-Length: 1\nContent-Length: 2",
        "Content-Length: 1\n" + CHUNKED,
        "Transfer-Encoding: gzip"
      })
  void aLengthThatIsTooLargeOrUnclearIsRefusedBeforeTheBody(String headers) {
    assertThrows(RefusedException.class, () -> start(headers));
  }
}
