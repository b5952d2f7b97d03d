package holdfast.gateway.json;

import holdfast.api.ServerEvent;
import holdfast.api.service.Response;
import holdfast.api.service.SharedEvent;
import holdfast.wire.ClientCodec;
import java.util.Optional;

/// Encodes responses and events as JSON, one per frame.
public interface JsonFormat extends SharedEvent.Format {
  /// The format with one object per line and no further framing.
  JsonFormat LINES = line -> line;

  /// Wraps a line, including its newline, in a frame.
  byte[] frame(byte[] line);

  @Override
  default byte[] encode(ServerEvent event) {
    return frame(ClientCodec.event(event));
  }

  /// Encodes the response to the request `id`. An empty `id` denotes a notice that belongs to no
  /// request.
  default byte[] response(Optional<String> id, Response response) {
    return frame(
        switch (response) {
          case Response.Ok ok -> ClientCodec.ok(id, ok.payload());
          case Response.Rejected rejected ->
              ClientCodec.error(id, rejected.code(), rejected.message(), rejected.retryAfterMs());
        });
  }
}
