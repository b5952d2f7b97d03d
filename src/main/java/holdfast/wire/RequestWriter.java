package holdfast.wire;

import holdfast.api.ClientRequest;
import holdfast.api.RequestHeader;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.RequestHeader.ReadLevel;
import holdfast.api.RequestTypes;
import java.util.Optional;
import tools.jackson.core.JsonGenerator;

/// Encodes requests for clients. Fields with default values are omitted.
final class RequestWriter {
  private RequestWriter() {}

  static byte[] line(Optional<String> id, ClientRequest request) {
    return Json.frame(
        RequestTypes.of(request),
        json -> {
          header(json, id, request.header());
          json.writePOJOProperty("payload", RequestPayloads.of(request));
        });
  }

  private static void header(JsonGenerator json, Optional<String> id, RequestHeader header) {
    id.ifPresent(text -> json.writeName("id").writeRawValue(text));
    header.requestId().ifPresent(text -> json.writeStringProperty("request_id", text));
    header.since().ifPresent(text -> json.writeStringProperty("since", text));
    header.minIndex().ifPresent(text -> json.writeStringProperty("min_index", text));
    if (header.ack() != AckLevel.MAJORITY) {
      json.writeStringProperty("ack", header.ack().text());
    }
    if (header.read() == ReadLevel.LINEARIZABLE) {
      json.writeStringProperty("read", "linearizable");
    }
  }
}
