package holdfast.chat.model;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A file attached to a message.
///
/// @param name the sender's name for the file, without control characters
/// @param type the media type, detected from the first bytes
/// @param preview the thumbnail of an image
/// @param width an image's width in pixels as reported by the sender, or 0 if it is unknown
/// @param height an image's height in pixels as reported by the sender, or 0 if it is unknown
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

  /// Creates an attachment that has not been removed.
  public Attachment(
      StoredFile content,
      String name,
      String type,
      Optional<StoredFile> preview,
      int width,
      int height) {
    this(content, name, type, preview, width, height, false);
  }

  /// Returns the attached file and its thumbnail, if any. Returns nothing if they have been
  /// removed.
  public Stream<StoredFile> stored() {
    return removed ? Stream.empty() : sent();
  }

  /// Returns the attached file and its thumbnail, if any, even if they have been removed.
  public Stream<StoredFile> sent() {
    return Stream.concat(Stream.of(content), preview.stream());
  }

  /// Returns the disk space used by the content and the preview, in bytes.
  public long storedBytes() {
    return stored().mapToLong(StoredFile::size).sum();
  }

  /// Returns a copy of `attachments` in which each attachment whose content id is in `ids` is
  /// marked as removed.
  public static List<Attachment> markRemoved(List<Attachment> attachments, List<String> ids) {
    return attachments.stream()
        .map(file -> ids.contains(file.content.id()) ? file.asRemoved() : file)
        .toList();
  }

  private Attachment asRemoved() {
    return new Attachment(content, name, type, preview, width, height, true);
  }

  /// Returns the contents and previews of all `attachments` that have not been removed.
  public static List<StoredFile> stored(List<Attachment> attachments) {
    return attachments.stream().flatMap(Attachment::stored).toList();
  }
}
