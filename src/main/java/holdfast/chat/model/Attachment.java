package holdfast.chat.model;

import static holdfast.util.As.Form.UNLESS_ZERO;

import holdfast.util.As;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A file of a message.
///
/// @param name as the sender calls it; has no control characters
/// @param type the media type, detected from the first bytes
/// @param preview a small version of a picture
/// @param width with `height`: of a picture in pixels, as the sender says; 0: unknown
public record Attachment(
    StoredFile content,
    String name,
    String type,
    Optional<StoredFile> preview,
    @As(UNLESS_ZERO) int width,
    @As(UNLESS_ZERO) int height) {
  public static final String SENT_ALREADY = "a file can be sent only once; upload it again";

  /// The content and the preview.
  public Stream<StoredFile> stored() {
    return Stream.concat(Stream.of(content), preview.stream());
  }

  /// The contents and previews of all `attachments`.
  public static List<StoredFile> stored(List<Attachment> attachments) {
    return attachments.stream().flatMap(Attachment::stored).toList();
  }
}
