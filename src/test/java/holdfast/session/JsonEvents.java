package holdfast.session;

import holdfast.api.service.ClientProtocol;
import holdfast.api.service.Response;
import holdfast.api.service.SharedEvent;
import holdfast.gateway.json.JsonFormat;
import java.util.Optional;

/// Encodes events and errors as the JSON protocol does, for tests that need no real connection.
public enum JsonEvents implements ClientProtocol {
  INSTANCE;

  @Override
  public byte[] event(SharedEvent event) {
    return event.encode(JsonFormat.LINES);
  }

  @Override
  public byte[] notice(Response.Rejected notice) {
    return JsonFormat.LINES.response(Optional.empty(), notice);
  }
}
