package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

final class TerminalWriterTest {
  private final StringWriter printed = new StringWriter();
  private final PrintWriter out = new PrintWriter(printed);
  private final PrintWriter safe = TerminalWriter.of(out);

  @Test
  void controlAndDirectionCharactersBecomeVisible() {
    safe.print("a\u001b]0;x\u0007\u009b2J\u202eb\u2066\u0000\rc\r\n\té🐙");
    assertEquals(
        "a\\u001b]0;x\\u0007\\u009b2J\\u202eb\\u2066\\u0000\\u000dc\r\n\té🐙", printed.toString());
  }

  @Test
  void onlyTrustedTextPassesUnfiltered() {
    assertSame(out, TerminalWriter.unfiltered(safe));
    assertSame(out, TerminalWriter.unfiltered(out));
    assertSame(safe, TerminalWriter.of(safe));
  }
}
