package holdfast.chat.model;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A file of a message.
///
/// @param name as the sender calls it; has no control characters
/// @param type the media type, detected from the first bytes
/// @param preview a small version of a picture
/// @param width with `height`: of a picture in pixels, as the sender says; 0: unknown
/// @param removed whether an operator or administrator has deleted the content and the preview
public record Attachment(
    StoredFile content,
    String name,
    String type,
    Optional<StoredFile> preview,
    @JsonInclude(NON_DEFAULT) int width,
    @JsonInclude(NON_DEFAULT) int height,
    @JsonInclude(NON_DEFAULT) boolean removed) {
  public static final String SENT_ALREADY = "a file can be sent only once; upload it again";

  /// A file that is not removed.
  public Attachment(
      StoredFile content,
      String name,
      String type,
      Optional<StoredFile> preview,
      int width,
      int height) {
    this(content, name, type, preview, width, height, false);
  }

  /// The content and the preview; nothing once they are removed.
  public Stream<StoredFile> stored() {
    return removed ? Stream.empty() : sent();
  }

  /// The content and the preview, even if they are removed.
  public Stream<StoredFile> sent() {
    return Stream.concat(Stream.of(content), preview.stream());
  }

  /// The bytes that the content and the preview take on a disk.
  public long storedBytes() {
    return stored().mapToLong(StoredFile::size).sum();
  }

  /// Marks those `attachments` as removed whose content has one of the `ids`.
  public static List<Attachment> markRemoved(List<Attachment> attachments, List<String> ids) {
    return attachments.stream()
        .map(file -> ids.contains(file.content.id()) ? file.asRemoved() : file)
        .toList();
  }

  private Attachment asRemoved() {
    return new Attachment(content, name, type, preview, width, height, true);
  }

  /// The contents and previews of all `attachments`.
  public static List<StoredFile> stored(List<Attachment> attachments) {
    return attachments.stream().flatMap(Attachment::stored).toList();
  }
}
