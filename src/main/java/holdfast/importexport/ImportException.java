package holdfast.importexport;

import com.google.errorprone.annotations.FormatMethod;
import java.io.IOException;
import java.util.Locale;

/// Thrown if an export or a table of names cannot be imported. The message names the file and the
/// position in it.
public final class ImportException extends IOException {
  private static final long serialVersionUID = 1L;

  @FormatMethod
  ImportException(String format, Object... values) {
    super(String.format(Locale.ROOT, format, values));
  }
}
