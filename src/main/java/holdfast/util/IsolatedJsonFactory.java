package holdfast.util;

import java.io.InputStream;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.io.IOContext;
import tools.jackson.core.json.ByteSourceJsonBootstrapper;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonFactoryBuilder;
import tools.jackson.core.sym.ByteQuadsCanonicalizer;

/// Creates JSON parsers that have no symbol table, so that no input affects how another is read.
/// Every mapper that sees untrusted input is built on one. Thread-safe.
///
/// By default, all parsers of a factory share a table of field names. Names with equal hashes
/// overflow it, and it then rejects valid input. Disabling `CANONICALIZE_PROPERTY_NAMES` alone
/// would send bytes through a `Reader`, which is slower, accepts invalid UTF-8 and reports no byte
/// offsets. This class keeps the byte parser, with the empty table that Jackson gives to its
/// non-blocking parser in that case.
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
