package holdfast.api.service;

import holdfast.api.ServerEvent;
import java.util.HashMap;
import java.util.Map;

/// An event for several clients, encoded once for each format. Not thread-safe.
public final class SharedEvent {
  private final ServerEvent event;
  private final Map<Format, byte[]> frames = new HashMap<>();

  /// An encoding of events. Equal formats must produce the same bytes.
  public interface Format {
    byte[] encode(ServerEvent event);
  }

  public SharedEvent(ServerEvent event) {
    this.event = event;
  }

  public ServerEvent event() {
    return event;
  }

  /// Returns the event encoded in `format`. The result is cached.
  public byte[] encode(Format format) {
    return frames.computeIfAbsent(format, one -> one.encode(event));
  }
}
