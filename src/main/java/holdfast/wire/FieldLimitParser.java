package holdfast.wire;

import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.util.JsonParserDelegate;

/// Limits the number of fields per object, also in values that are skipped. This bounds the work of
/// duplicate detection. Jackson's `StreamReadConstraints` have no such limit.
final class FieldLimitParser extends JsonParserDelegate {
  private static final int FIELDS_MAX = 128;

  FieldLimitParser(JsonParser parser) {
    super(parser);
  }

  /// Checks the limit when advancing from a field name to its value. Names can be read through many
  /// methods, but values only through this one.
  @Override
  public JsonToken nextToken() {
    if (delegate.hasToken(JsonToken.PROPERTY_NAME)
        && delegate.streamReadContext().getEntryCount() > FIELDS_MAX) {
      throw new TooManyFieldsException();
    }
    return delegate.nextToken();
  }

  @Override
  public JsonParser skipChildren() {
    if (isExpectedStartObjectToken() || isExpectedStartArrayToken()) {
      Json.skipTo(streamReadContext().getNestingDepth() - 1, this);
    }
    return this;
  }

  static final class TooManyFieldsException extends StreamConstraintsException {
    private static final long serialVersionUID = 1L;

    TooManyFieldsException() {
      super("an object has more than " + FIELDS_MAX + " fields");
    }
  }
}
