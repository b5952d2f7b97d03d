package holdfast.storage.sqlite;

import holdfast.chat.model.Attachment;
import holdfast.chat.model.StoredFile;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// The format of the column `message.files`.
public final class FilesColumn {
  /// Separates the fields of an attachment. Attachments are separated by newlines.
  private static final String TAB = "\t";

  /// The extra last field that marks an attachment as removed. It is a whole word, so that a single
  /// bit flip cannot mark a file as removed.
  private static final String REMOVED = "removed";

  private FilesColumn() {}

  /// Returns the value of the column `message.files` for `files`.
  public static String encode(List<Attachment> files) {
    return files.stream()
        .map(file ->
            String.join(
                    TAB,
                    file.content().key(),
                    file.name(),
                    file.type(),
                    file.preview().map(StoredFile::key).orElse(""),
                    Integer.toString(file.width()),
                    Integer.toString(file.height()))
                + (file.removed() ? TAB + REMOVED : ""))
        .collect(Collectors.joining("\n"));
  }

  /// Decodes the column like `decode`, but returns an empty list if the value is corrupt. One
  /// corrupt row must not stop the search indexer; the scrubber will find it.
  public static List<Attachment> decodeLeniently(String column) {
    try {
      return decode(column);
    } catch (RuntimeException e) {
      return List.of();
    }
  }

  /// Decodes the column `message.files`.
  public static List<Attachment> decode(String column) {
    if (column.isEmpty()) {
      return List.of();
    }
    List<Attachment> files = new ArrayList<>();
    for (String line : column.split("\n", -1)) {
      String[] fields = line.split(TAB, -1);
      files.add(
          new Attachment(
              StoredFile.ofKey(fields[0]).orElseThrow(),
              fields[1],
              fields[2],
              StoredFile.ofKey(fields[3]),
              Integer.parseInt(fields[4]),
              Integer.parseInt(fields[5]),
              fields.length > 6 && fields[6].equals(REMOVED)));
    }
    return List.copyOf(files);
  }
}
