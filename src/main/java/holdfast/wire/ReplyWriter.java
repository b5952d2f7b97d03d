package holdfast.wire;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.OptionalLong;

/// Writes what a server sends to clients: OK, ERROR and events. What every message needs is written
/// by hand, the rest by `RecordCodec`.
final class ReplyWriter {
  /// Bytes of a small frame; larger ones grow.
  private static final int FRAME_BYTES = 256;

  private ReplyWriter() {}

  static byte[] ok(Optional<String> id, OkPayload payload) {
    JsonWriter json = head(FRAME_BYTES, "OK", id);
    if (payload instanceof OkPayload.Sent sent) {
      json.field("conversation", sent.conversation())
          .field("seq", sent.seq())
          .field("time", sent.time())
          .field("index", sent.index());
      sent.acked().ifPresent(count -> json.field("acked", count));
    } else if (payload instanceof OkPayload.Accepted) {
      json.field("accepted", true);
    } else {
      RecordCodec.write(json, payload, "");
    }
    return json.close().close().toLine();
  }

  static byte[] error(
      Optional<String> id, ErrorCode code, String message, OptionalLong retryAfterMs) {
    JsonWriter json =
        head(FRAME_BYTES, "ERROR", id)
            .field("code", code.name())
            .field("message", message)
            .field("retry", code.retry());
    retryAfterMs.ifPresent(ms -> json.field("retry_after_ms", ms));
    return json.close().close().toLine();
  }

  static byte[] event(ServerEvent event) {
    if (event instanceof ServerEvent.Message message) {
      return message(message);
    }
    JsonWriter json = head(FRAME_BYTES, RecordCodec.typeName(event.getClass()), Optional.empty());
    RecordCodec.write(json, event, "");
    return json.close().close().toLine();
  }

  private static byte[] message(ServerEvent.Message e) {
    JsonWriter json =
        head(FRAME_BYTES + e.text().length(), "MESSAGE", Optional.empty())
            .field("conversation", e.conversation())
            .field("seq", e.seq())
            .field("sender", e.sender());
    if (e.deleted()) {
      json.nullField("text");
    } else {
      json.field("text", e.text());
    }
    json.field("time", e.time());
    e.replyTo()
        .ifPresentOrElse(seq -> json.field("reply_to", seq), () -> json.nullField("reply_to"));
    e.requestId().ifPresent(id -> json.field("request_id", id));
    e.edited().ifPresent(time -> json.field("edited", time));
    if (e.deleted()) {
      json.field("deleted", true);
    }
    if (e.guest()) {
      json.field("guest", true);
    }
    if (e.notice()) {
      json.field("notice", true);
    }
    if (e.all()) {
      json.field("all", true);
    }
    if (!e.files().isEmpty()) {
      json.name("files").openList();
      for (OkPayload.FileInfo file : e.files()) {
        RecordCodec.write(json.open(), file, "");
        json.close();
      }
      json.closeList();
    }
    return json.field("cursor", e.cursor()).close().close().toLine();
  }

  /// Opens the frame and its payload.
  private static JsonWriter head(int bytes, String type, Optional<String> id) {
    JsonWriter json = new JsonWriter(bytes).open().field("type", type);
    id.ifPresent(text -> json.rawField("id", text.getBytes(StandardCharsets.UTF_8)));
    return json.name("payload").open();
  }
}
