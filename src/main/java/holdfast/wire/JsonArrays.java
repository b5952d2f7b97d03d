package holdfast.wire;

import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/// The arrays of peer frames and commands. The readers that take a parser stand on the opening
/// bracket and stop on the closing one.
public final class JsonArrays {
  private static final int PORT_MAX = 65_535;

  /// An array of integers, as read.
  record Numbers(List<Long> values) {}

  /// An array of objects, as read.
  public record Rows(List<JsonFields> rows) {}

  private JsonArrays() {}

  static Numbers numbers(JsonParser parser) throws FrameException {
    List<Long> values = new ArrayList<>();
    for (JsonToken token = parser.nextToken();
        token != JsonToken.END_ARRAY;
        token = parser.nextToken()) {
      if (token != JsonToken.VALUE_NUMBER_INT
          || parser.getNumberType() == JsonParser.NumberType.BIG_INTEGER) {
        throw FrameException.badRequest("an array of integers has something else in it");
      }
      values.add(parser.getLongValue());
    }
    return new Numbers(values);
  }

  /// Reads an array of integers, and keeps the first `max`. Any other array is skipped; the reader
  /// of the field reports that.
  static Object numbersOrOther(JsonParser parser, int max) throws FrameException {
    List<Long> values = new ArrayList<>();
    boolean fits = true;
    for (JsonToken token = parser.nextToken();
        token != JsonToken.END_ARRAY;
        token = parser.nextToken()) {
      if (token == JsonToken.VALUE_NUMBER_INT
          && parser.getNumberType() != JsonParser.NumberType.BIG_INTEGER) {
        if (values.size() < max) {
          values.add(parser.getLongValue());
        }
      } else {
        fits = false;
        JsonFields.Nested.skip(parser);
      }
    }
    return fits ? new Numbers(values) : JsonFields.Odd.NESTED;
  }

  /// The first `max` strings of an array; as `numbersOrOther` if it has anything else.
  static Object texts(JsonParser parser, int max) throws FrameException {
    List<String> values = new ArrayList<>();
    boolean fits = true;
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      if (parser.currentToken() != JsonToken.VALUE_STRING) {
        fits = false;
        JsonFields.Nested.skip(parser);
      } else if (values.size() < max) {
        values.add(parser.getString());
      }
    }
    return fits ? values : JsonFields.Odd.NESTED;
  }

  public static Rows rows(JsonParser parser, JsonFields.Nested nested) throws FrameException {
    List<JsonFields> rows = new ArrayList<>();
    for (JsonToken token = parser.nextToken();
        token != JsonToken.END_ARRAY;
        token = parser.nextToken()) {
      if (token != JsonToken.START_OBJECT) {
        throw FrameException.badRequest("an array of objects has something else in it");
      }
      JsonFields row = new JsonFields();
      row.read(parser, nested);
      rows.add(row);
    }
    return new Rows(rows);
  }

  static List<Long> numbers(JsonFields fields, String name) throws FrameException {
    return fields.needNested(name, Numbers.class, "an array of integers").values();
  }

  static List<JsonFields> rows(JsonFields fields, String name) throws FrameException {
    return fields.needNested(name, Rows.class, "an array of objects").rows();
  }

  public static List<Member> members(JsonFields fields) throws FrameException {
    List<Member> members = new ArrayList<>();
    for (JsonFields row : rows(fields, "members")) {
      String host = host(row);
      ServerId id = serverId(row.needText("server_id"));
      if (members.stream().anyMatch(member -> member.id().equals(id))) {
        throw FrameException.badRequest("`members` has one twice");
      }
      members.add(
          new Member(
              id,
              host,
              port(row, "client_port"),
              port(row, "peer_port"),
              row.needFlag("voter"),
              row.text("member_key"),
              row.flag("moved")));
    }
    return members;
  }

  public static String host(JsonFields fields) throws FrameException {
    String host = fields.needText("host");
    if (host.isEmpty()) {
      throw FrameException.badRequest("`host` is empty");
    }
    return host;
  }

  /// The ids that are never given again; none in entries of before there were any.
  static List<ServerId> retired(JsonFields fields, List<Member> members) throws FrameException {
    List<ServerId> retired = new ArrayList<>();
    if (!fields.has("retired")) {
      return retired;
    }
    for (long value : numbers(fields, "retired")) {
      if (value < 1
          || value > ServerId.MAX
          || members.stream().anyMatch(member -> member.id().value() == value)) {
        throw FrameException.badRequest("`retired` has a member in it, or no id");
      }
      retired.add(new ServerId((int) value));
    }
    return retired;
  }

  public static List<LogEntry> entries(JsonFields fields) throws FrameException {
    List<LogEntry> entries = new ArrayList<>();
    for (JsonFields row : rows(fields, "entries")) {
      entries.add(new LogEntry(row.needCount("index"), row.needCount("term"), command(row)));
    }
    return entries;
  }

  public static byte[] command(JsonFields fields) throws FrameException {
    return fields.needNested("command", byte[].class, "an object");
  }

  /// A server's id from its one decimal form.
  public static ServerId serverId(String text) throws FrameException {
    int value = 0;
    if (text.length() <= Integer.toString(ServerId.MAX).length()) {
      for (int i = 0; i < text.length(); i++) {
        char c = text.charAt(i);
        value = c >= '0' && c <= '9' ? value * 10 + (c - '0') : ServerId.MAX + 1;
        if (value > ServerId.MAX) {
          break;
        }
      }
    }
    if (value < 1 || value > ServerId.MAX || !Integer.toString(value).equals(text)) {
      throw FrameException.badRequest("`server_id` must be a decimal number as a string");
    }
    return new ServerId(value);
  }

  public static int port(JsonFields row, String name) throws FrameException {
    return (int) row.needInteger(name, 0, PORT_MAX);
  }
}
