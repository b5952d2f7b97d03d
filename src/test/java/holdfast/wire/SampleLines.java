package holdfast.wire;

import holdfast.api.ClientRequest;
import holdfast.api.RequestHeader;
import holdfast.api.SampleRequests;
import java.util.List;
import java.util.Optional;

/// The encoded lines of `SampleRequests`. Plain requests have no `id`, and the others have one that
/// needs escaping.
public final class SampleLines {
  private static final Optional<String> ID = Optional.of("\"a\\\"b é\"");

  private SampleLines() {}

  static Optional<String> id(ClientRequest request) {
    return request.header().equals(RequestHeader.PLAIN) ? Optional.empty() : ID;
  }

  public static byte[] of(ClientRequest request) {
    return ClientCodec.request(id(request), request);
  }

  public static List<byte[]> all() {
    return SampleRequests.all().stream().map(SampleLines::of).toList();
  }
}
