package holdfast.util;

import java.io.InputStream;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.io.IOContext;
import tools.jackson.core.json.ByteSourceJsonBootstrapper;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonFactoryBuilder;
import tools.jackson.core.sym.ByteQuadsCanonicalizer;

/// Creates JSON parsers that have no symbol table, so that one input cannot affect how another is
/// parsed. Every mapper that reads untrusted input uses this factory. Thread-safe.
///
/// By default, all parsers of a factory share a table of field names. An attacker can overflow that
/// table with names that have equal hashes, after which the parsers reject valid input.
///
/// Disabling `CANONICALIZE_PROPERTY_NAMES` avoids the table, but makes Jackson decode bytes through
/// a `Reader`, which is slower, accepts invalid UTF-8 and reports no byte offsets. This class
/// therefore keeps the byte parser, and gives it the empty placeholder table that Jackson uses for
/// its non-blocking parser.
public final class IsolatedJsonFactory extends JsonFactory {
  private static final long serialVersionUID = 1L;

  private static final int CANONICALIZE = Feature.CANONICALIZE_PROPERTY_NAMES.getMask();

  /// Gives every parser a symbol table that always stays empty.
  private static final ByteQuadsCanonicalizer NO_SYMBOLS =
      new ByteQuadsCanonicalizer(/* size= */ 0, /* seed= */ 1) {
        private final ByteQuadsCanonicalizer empty = makeChildOrPlaceholder(/* flags= */ 0);

        @Override
        public ByteQuadsCanonicalizer makeChild(int flags) {
          return empty;
        }
      };

  /// Creates a factory with the limits and features of `settings`.
  public IsolatedJsonFactory(JsonFactoryBuilder settings) {
    super(settings.disable(Feature.CANONICALIZE_PROPERTY_NAMES));
  }

  @Override
  protected JsonParser _createParser(
      ObjectReadContext context, IOContext io, byte[] data, int offset, int length) {
    _checkRangeBoundsForByteArray(data, offset, length);
    _streamReadConstraints.validateDocumentLength(length);
    return parser(context, new ByteSourceJsonBootstrapper(io, data, offset, length));
  }

  @Override
  protected JsonParser _createParser(ObjectReadContext context, IOContext io, InputStream in) {
    return parser(context, new ByteSourceJsonBootstrapper(io, in));
  }

  private JsonParser parser(ObjectReadContext context, ByteSourceJsonBootstrapper source) {
    return source.constructParser(
        context,
        context.getStreamReadFeatures(_streamReadFeatures),
        context.getFormatReadFeatures(_formatReadFeatures),
        NO_SYMBOLS,
        _rootCharSymbols,
        _factoryFeatures | CANONICALIZE);
  }
}
