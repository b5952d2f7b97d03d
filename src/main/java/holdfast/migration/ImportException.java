package holdfast.migration;

import java.io.IOException;
import java.util.Locale;

/// An export or a table of names cannot be imported. The message names the file and the place.
public final class ImportException extends IOException {
  private static final long serialVersionUID = 1L;

  ImportException(String format, Object... values) {
    super(String.format(Locale.ROOT, format, values));
  }
}
