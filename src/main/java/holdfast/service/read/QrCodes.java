package holdfast.service.read;

import holdfast.api.OkPayload;
import io.nayuki.qrcodegen.QrCode;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Handles QR_CODE. The web client sends the request over its WebSocket, so that a ticket in the
/// text never appears in a URL or a log.
final class QrCodes {
  private QrCodes() {}

  /// A long text takes tens of milliseconds, which is too long for a virtual thread.
  static OkPayload.QrCode encode(String text) {
    QrCode code = QrCode.encodeText(text, QrCode.Ecc.MEDIUM);
    return new OkPayload.QrCode(IntStream.range(0, code.size).mapToObj(y -> row(code, y)).toList());
  }

  private static String row(QrCode code, int y) {
    return IntStream.range(0, code.size)
        .mapToObj(x -> code.getModule(x, y) ? "1" : "0")
        .collect(Collectors.joining());
  }
}
