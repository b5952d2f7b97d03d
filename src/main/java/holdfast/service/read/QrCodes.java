package holdfast.service.read;

import holdfast.api.OkPayload;
import io.nayuki.qrcodegen.QrCode;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Answers QR_CODE. The page asks over its WebSocket, so a ticket in the text reaches no URL or
/// log.
final class QrCodes {
  private QrCodes() {}

  static OkPayload.QrCode of(String text) {
    QrCode code = QrCode.encodeText(text, QrCode.Ecc.MEDIUM);
    return new OkPayload.QrCode(IntStream.range(0, code.size).mapToObj(y -> row(code, y)).toList());
  }

  private static String row(QrCode code, int y) {
    return IntStream.range(0, code.size)
        .mapToObj(x -> code.getModule(x, y) ? "1" : "0")
        .collect(Collectors.joining());
  }
}
