package holdfast.wire;

import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.util.JsonParserDelegate;

/// Limits the number of fields per object, even inside values that are skipped. This bounds the
/// cost of detecting duplicate fields. Jackson's `StreamReadConstraints` have no such limit.
final class FieldLimitParser extends JsonParserDelegate {
  private static final int FIELDS_MAX = 128;

  FieldLimitParser(JsonParser parser) {
    super(parser);
  }

  /// Advances to the next token, and checks the field limit when moving from a field name to its
  /// value. Checking here is sufficient: Jackson has many methods that advance to a field name, but
  /// only `nextToken` advances to a value.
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
