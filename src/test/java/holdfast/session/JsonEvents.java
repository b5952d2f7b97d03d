package holdfast.session;

import holdfast.api.service.ClientProtocol;
import holdfast.api.service.Response;
import holdfast.api.service.SharedEvent;
import holdfast.gateway.json.JsonFormat;
import java.util.Optional;

/// What a client of the JSON protocol is told, without a connection that reads requests.
public enum JsonEvents implements ClientProtocol {
  INSTANCE;

  @Override
  public byte[] event(SharedEvent event) {
    return event.encode(JsonFormat.LINES);
  }

  @Override
  public byte[] notice(Response.Rejected notice) {
    return JsonFormat.LINES.answer(Optional.empty(), notice);
  }
}
