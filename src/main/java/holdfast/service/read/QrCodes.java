package holdfast.service.read;

import holdfast.api.OkPayload;
import holdfast.api.service.RequestRejectedException;
import holdfast.quota.Quota;
import holdfast.session.limits.WorkerPool;
import io.nayuki.qrcodegen.QrCode;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Handles QR_CODE. The web client sends the request over its WebSocket, so that a ticket in the
/// text never appears in a URL or a log.
final class QrCodes {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /// Each caller has a turn of the read queue, so this limit is not reached.
  private static final int QUEUED_MAX = 32;

  /// A long text takes tens of milliseconds, which is too long for a virtual thread.
  private final WorkerPool encoder = new WorkerPool("qr-codes", 1, QUEUED_MAX, TIMEOUT);

  /// Blocks until the text is encoded.
  ///
  /// @param origin the client's address; see `Origin`
  OkPayload.QrCode of(String text, String origin)
      throws RequestRejectedException, InterruptedException {
    return encoder.call(origin, Quota.charged(() -> encode(text))::get);
  }

  private static OkPayload.QrCode encode(String text) {
    QrCode code = QrCode.encodeText(text, QrCode.Ecc.MEDIUM);
    return new OkPayload.QrCode(IntStream.range(0, code.size).mapToObj(y -> row(code, y)).toList());
  }

  private static String row(QrCode code, int y) {
    return IntStream.range(0, code.size)
        .mapToObj(x -> code.getModule(x, y) ? "1" : "0")
        .collect(Collectors.joining());
  }
}
