package holdfast.service.read;

import holdfast.api.OkPayload;
import holdfast.quota.Quota;
import io.nayuki.qrcodegen.QrCode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Handles QR_CODE. The web client sends the request over its WebSocket, so that a ticket in the
/// text never appears in a URL or a log.
final class QrCodes {
  /// Encodes on a platform thread. A long text takes tens of milliseconds, and virtual threads are
  /// not preempted, so a few such requests would delay all clients.
  private static final Executor ENCODER =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("qr-codes").daemon().factory());

  private QrCodes() {}

  /// Blocks until the text is encoded.
  static OkPayload.QrCode of(String text) {
    return CompletableFuture.supplyAsync(Quota.charged(() -> encode(text)), ENCODER).join();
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
