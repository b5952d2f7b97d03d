package holdfast.service.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.RequestHeader;
import java.util.List;
import org.junit.jupiter.api.Test;

final class QrCodesTest {
  /// A mirrored or inverted code does not scan. This module is dark in every code.
  @Test
  void rowsRunFromTheTopLeft() throws Exception {
    List<String> rows = new QrCodes().of("holdfast", "::1").rows();
    assertEquals(21, rows.size());
    assertTrue(rows.getFirst().matches("11111110[01]{5}01111111"), rows::toString);
    assertTrue(rows.get(13).startsWith("000000001"), rows::toString);
  }

  @Test
  void theLongestTextFits() throws Exception {
    String text = new ClientRequest.QrCode(RequestHeader.PLAIN, "🐙".repeat(512)).text();
    assertTrue(new QrCodes().of(text, "::1").rows().size() <= 177);
  }
}
