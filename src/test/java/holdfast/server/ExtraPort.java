package holdfast.server;

import holdfast.api.service.ChatService;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.Response;
import holdfast.transport.LineHandler;
import java.io.IOException;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Opens additional ports on a running server for test-only protocols.
public final class ExtraPort {
  private static final int LINE_BYTES_MAX = 64 << 10;

  private ExtraPort() {}

  /// Returns the number of the port.
  public static int open(
      Server server,
      BiFunction<ChatService, ClientChannel, LineHandler> protocol,
      Function<Response.Rejected, byte[]> rejection)
      throws IOException {
    return server.open(
        0,
        service ->
            new ClientPorts.Protocol(
                LINE_BYTES_MAX, channel -> protocol.apply(service, channel), rejection));
  }
}
