package holdfast.gateway.json;

import holdfast.api.ServerEvent;
import holdfast.api.service.Response;
import holdfast.api.service.SharedEvent;
import holdfast.wire.ClientCodec;
import java.util.Optional;

/// Encodes answers and events as JSON, each in a frame of its own.
public interface JsonFormat extends SharedEvent.Format {
  /// One object per line.
  JsonFormat LINES = line -> line;

  /// Makes the frame of a line, which ends with its newline.
  byte[] frame(byte[] line);

  @Override
  default byte[] encode(ServerEvent event) {
    return frame(ClientCodec.event(event));
  }

  /// Encodes the answer to the request `id`, or, without an id, what concerns no request.
  default byte[] answer(Optional<String> id, Response answer) {
    return frame(
        switch (answer) {
          case Response.Ok ok -> ClientCodec.ok(id, ok.payload());
          case Response.Rejected refused ->
              ClientCodec.error(id, refused.code(), refused.message(), refused.retryAfterMs());
        });
  }
}
