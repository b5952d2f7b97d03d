package holdfast.wire;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import holdfast.api.ErrorCode;
import holdfast.chat.Command;
import holdfast.chat.Command.WriteCodec;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.MembershipReader;
import holdfast.replication.log.ServerId;
import holdfast.util.Check;
import holdfast.util.RecordShape;
import holdfast.util.Since;
import java.lang.reflect.AnnotatedElement;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import tools.jackson.core.JsonParser;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.exc.StreamReadException;

/// The log's commands as bytes: compact JSON text that begins `{"v":1,`. A command is turned into
/// bytes once, without its time; the primary splices its stamp in, and from there on only these
/// bytes travel.
public final class CommandCodec implements MembershipReader, WriteCodec {
  /// The newest command version that this server writes and reads. A command has the version that
  /// introduced it (`Since`), so that older servers can read everything else.
  public static final int VERSION = Command.VERSION_1_2;

  /// The largest version that fits into the one digit of a command's beginning.
  private static final int VERSION_MAX = 9;

  private static final byte[] VERSION_NAME = ascii("{\"v\":");

  /// The length of a command's beginning: its version, which has one digit, and a comma.
  private static final int HEAD_BYTES = VERSION_NAME.length + 2;

  private static final byte[] TIME = ascii("\"time\":");
  private static final byte[] TYPE = ascii("\"type\":\"");

  private static final Map<String, Class<? extends Command>> TYPES =
      RecordShape.byTypeName(Command.class);

  /// Digits of a number below 2^53.
  private static final int TIME_DIGITS_MAX = 16;

  /// The bytes of a command of clients or servers, without its time: its fields as its record has
  /// them.
  public static byte[] body(Command command) {
    return body(versionNeeded(command), RecordShape.of(command.getClass()).typeName(), command);
  }

  /// Splices the version and the type in front of the record's fields.
  private static byte[] body(int version, String type, Object record) {
    byte[] fields = Json.write(record);
    boolean isEmpty = fields.length == "{}".length();
    byte[] head = ascii("{\"v\":" + version + ",\"type\":\"" + type + (isEmpty ? "\"" : "\","));
    byte[] body = Arrays.copyOf(head, head.length + fields.length - 1);
    copy(fields, 1, fields.length - 1, body, head.length);
    return body;
  }

  /// The version that a server must know to read the command: the newest of its type and of the
  /// fields that it has.
  static int versionNeeded(Object command) {
    int version = Math.max(1, since(command.getClass()));
    for (RecordShape.Component component : RecordShape.of(command.getClass()).components()) {
      Object value = component.of(command);
      if (!component.isDefault(value)) {
        version = Math.max(version, component.since());
        Object content = value instanceof Optional<?> optional ? optional.orElseThrow() : value;
        if (content instanceof Enum<?> constant) {
          version = Math.max(version, since(constant));
        }
      }
    }
    return version;
  }

  private static int since(AnnotatedElement element) {
    Since since = element.getAnnotation(Since.class);
    return since == null ? 0 : since.value();
  }

  /// A constant may be newer than its enum.
  private static int since(Enum<?> constant) {
    try {
      return since(constant.getDeclaringClass().getField(constant.name()));
    } catch (NoSuchFieldException e) {
      throw new IllegalStateException(e);
    }
  }

  /// The version of a command, which a server must know to read it; 0: these bytes are no command.
  public static int versionOf(byte[] command) {
    return versionAt(command, 0);
  }

  private static int versionAt(byte[] bytes, int start) {
    if (bytes.length < start + HEAD_BYTES
        || !startsWith(bytes, start, VERSION_NAME)
        || bytes[start + HEAD_BYTES - 1] != ',') {
      return 0;
    }
    int version = bytes[start + HEAD_BYTES - 2] - '0';
    return version >= 1 && version <= VERSION_MAX ? version : 0;
  }

  /// The command `body` with its time, ms since the epoch.
  public static byte[] stamp(byte[] body, long time) {
    Check.that(versionOf(body) > 0, "a command must begin with its version");
    Check.that(!startsWith(body, HEAD_BYTES, TIME), "the command is stamped already");
    Check.that(time >= 0 && time <= Json.INTEGER_MAX, "time %d", time);
    byte[] digits = ascii(Long.toString(time));
    byte[] stamped = new byte[body.length + TIME.length + digits.length + 1];
    int at = copy(body, 0, HEAD_BYTES, stamped, 0);
    at = copy(TIME, 0, TIME.length, stamped, at);
    at = copy(digits, 0, digits.length, stamped, at);
    stamped[at++] = ',';
    copy(body, HEAD_BYTES, body.length - HEAD_BYTES, stamped, at);
    return stamped;
  }

  /// The time stamped into the command; empty if it has none.
  public static OptionalLong timeOf(byte[] command) {
    if (versionOf(command) == 0 || !startsWith(command, HEAD_BYTES, TIME)) {
      return OptionalLong.empty();
    }
    int start = HEAD_BYTES + TIME.length;
    int end = digitsEnd(command, start);
    if (end == start || end - start > TIME_DIGITS_MAX) {
      return OptionalLong.empty();
    }
    long time = 0;
    for (int i = start; i < end; i++) {
      time = time * 10 + (command[i] - '0');
    }
    return OptionalLong.of(time);
  }

  /// Reads a command as it stands in the log.
  ///
  /// @throws UnreadableCommandException if this version cannot; never skip it
  public static Command decode(byte[] command) throws UnreadableCommandException {
    return read(command, parser -> command(typeAt(command, 0), parser));
  }

  /// Reads the command that begins at the parser's current token, as `decode` would read its bytes.
  /// `line` is the text that the parser reads. The parser is always left at the command's end.
  ///
  /// @return empty if this version cannot read it. `decode` reports why when it is to be applied
  public static Optional<Command> decodeEmbedded(JsonParser parser, byte[] line) {
    int start = (int) parser.currentTokenLocation().getByteOffset();
    int depth = parser.streamReadContext().getNestingDepth() - 1;
    try {
      if (versionAt(line, start) <= VERSION) {
        return Optional.of(Json.read(parser, _ -> command(typeAt(line, start), parser)));
      }
    } catch (StreamReadException | StreamConstraintsException malformedFrame) {
      throw malformedFrame;
    } catch (FrameException | RuntimeException _) {
      // The entry must be stored and acknowledged even so.
    }
    Json.skipTo(depth, parser);
    return Optional.empty();
  }

  private static <T> T read(byte[] command, Json.Reading<T> reading)
      throws UnreadableCommandException {
    int version = versionOf(command);
    if (version > VERSION) {
      throw new UnreadableCommandException(
          "it has command version %d, and this server reads up to version %d"
              .formatted(version, VERSION),
          true);
    }
    if (version == 0) {
      throw new UnreadableCommandException("it does not begin with a command version", false);
    }
    try {
      return Json.parse(command, reading);
    } catch (FrameException e) {
      throw new UnreadableCommandException(e.getMessage(), false);
    }
  }

  /// Unknown fields are ignored; an unknown version or type never is.
  private static Command command(String name, JsonParser parser) throws FrameException {
    Class<? extends Command> type = TYPES.get(name);
    if (type == null) {
      throw new FrameException(
          ErrorCode.UNKNOWN_TYPE, "its type is missing, or unknown in command version " + VERSION);
    }
    if (type == Command.Found.class) {
      FoundFields found = Json.bind(FoundFields.class, parser);
      byte[] tokenKey =
          JsonValues.decode(Base64.getUrlDecoder(), found.tokenKey())
              .orElseThrow(() -> FrameException.badRequest("`token_key` is not base64url"));
      return new Command.Found(
          found.time(), found.clusterId(), tokenKey, found.commandVersion().orElse(1));
    }
    if (type == Command.Members.class) {
      MembersFields members = Json.bind(MembersFields.class, parser);
      return new Command.Members(
          members.time(), members.outside(), members.commandVersion().orElse(1));
    }
    return Json.bind(type, parser);
  }

  /// What a primary appends first in its term.
  public static byte[] noop() {
    return body(new Command.Noop());
  }

  /// The entry that founds a cluster.
  ///
  /// @param clusterId 128 bits, hex
  /// @param tokenKey signs sign-in tokens, 32 bytes
  /// @param version see `Command.Members`
  public static byte[] founding(
      long time, String clusterId, byte[] tokenKey, List<Member> members, int version) {
    FoundFields fields =
        new FoundFields(time, clusterId, JsonValues.base64Url(tokenKey), members, stated(version));
    return stamp(body(versionToRaiseTo(version), "FOUND", fields), time);
  }

  /// A list of members that says nothing about versions.
  public static byte[] members(long time, Membership membership, boolean outside) {
    return members(time, membership, outside, 1);
  }

  /// An entry that states a new list of members, and the ids that are never given again.
  ///
  /// @param outside see `Command.Members`
  /// @param version see `Command.Members`
  public static byte[] members(long time, Membership membership, boolean outside, int version) {
    List<Integer> retired = membership.retired().stream().map(ServerId::value).toList();
    MembersFields fields =
        new MembersFields(
            time, membership.members(), Optional.of(retired), outside, stated(version));
    return stamp(body(versionToRaiseTo(version), "MEMBERS", fields), time);
  }

  /// The version of an entry that raises the command version. From version 3 on, that migrates the
  /// schema and changes rules, so a server that was downgraded must not be able to apply the entry.
  private static int versionToRaiseTo(int version) {
    return version >= Command.VERSION_1_2 ? version : 1;
  }

  /// Version 1 is not stated.
  private static Optional<Integer> stated(int version) {
    return Optional.of(version).filter(_ -> version > 1);
  }

  /// The list that a FOUND or MEMBERS entry states. Looks at the first bytes only of any other.
  @Override
  public Optional<Membership> membershipOf(LogEntry entry) {
    byte[] command = entry.command();
    if (!statesMembers(command)) {
      return Optional.empty();
    }
    try {
      return Optional.of(read(command, parser -> Json.bind(MembersFields.class, parser).of(entry)));
    } catch (UnreadableCommandException e) {
      // Going on with another list than the other servers' could elect two primaries.
      throw new IllegalStateException("entry " + entry + ": " + e.getMessage(), e);
    }
  }

  @Override
  public Command parse(byte[] command) {
    try {
      return decode(command);
    } catch (UnreadableCommandException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  @Override
  public byte[] commandOf(Command.Write write) {
    return stamp(body(write), write.time());
  }

  /// Whether a stamped command is `Command.SetReadOnly`. Reads only its first bytes.
  public static boolean isSetReadOnly(byte[] command) {
    return typeAt(command, 0).equals("SET_READ_ONLY");
  }

  private static boolean statesMembers(byte[] command) {
    String type = typeAt(command, 0);
    return type.equals("FOUND") || type.equals("MEMBERS");
  }

  /// Returns the `type` of the command at `start`. It follows the version and the time; empty if it
  /// is not there.
  private static String typeAt(byte[] bytes, int start) {
    int field = start + HEAD_BYTES;
    if (startsWith(bytes, field, TIME)) {
      field = digitsEnd(bytes, field + TIME.length) + 1;
    }
    if (versionAt(bytes, start) == 0 || !startsWith(bytes, field, TYPE)) {
      return "";
    }
    int name = field + TYPE.length;
    int end = name;
    while (end < bytes.length && bytes[end] != '"') {
      end++;
    }
    return new String(bytes, name, end - name, StandardCharsets.ISO_8859_1);
  }

  /// Checks a list of members that was read.
  ///
  /// @throws FrameException if it has an id twice
  public static List<Member> distinct(List<Member> members) throws FrameException {
    if (members.stream().map(Member::id).distinct().count() < members.size()) {
      throw FrameException.badRequest("`members` has one twice");
    }
    return members;
  }

  private static int digitsEnd(byte[] bytes, int start) {
    int end = start;
    while (end < bytes.length && bytes[end] >= '0' && bytes[end] <= '9') {
      end++;
    }
    return end;
  }

  private static boolean startsWith(byte[] bytes, int offset, byte[] prefix) {
    return offset + prefix.length <= bytes.length
        && Arrays.equals(bytes, offset, offset + prefix.length, prefix, 0, prefix.length);
  }

  private static int copy(byte[] from, int offset, int length, byte[] to, int at) {
    System.arraycopy(from, offset, to, at, length);
    return at + length;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @JsonIgnoreProperties(value = "time", allowSetters = true)
  private record FoundFields(
      long time,
      String clusterId,
      String tokenKey,
      List<Member> members,
      Optional<Integer> commandVersion) {}

  /// The fields of MEMBERS. Those of FOUND can be read as these, too.
  ///
  /// @param retired the ids that are never given again; absent in FOUND
  @JsonIgnoreProperties(value = "time", allowSetters = true)
  private record MembersFields(
      long time,
      List<Member> members,
      Optional<List<Integer>> retired,
      @JsonInclude(NON_DEFAULT) boolean outside,
      Optional<Integer> commandVersion) {
    Membership of(LogEntry entry) throws FrameException {
      List<ServerId> ids = new ArrayList<>();
      for (int id : retired.orElse(List.of())) {
        if (id < 1
            || id > ServerId.MAX
            || members.stream().anyMatch(member -> member.id().value() == id)) {
          throw FrameException.badRequest("`retired` has a member in it, or no id");
        }
        ids.add(new ServerId(id));
      }
      return new Membership(entry.index(), entry.term(), distinct(members), ids);
    }
  }

  /// A command of the log that this version cannot apply: of a newer version, of an unknown type,
  /// or damaged. Skipping it would make this replica differ from the others, so the server stops
  /// applying and says so.
  public static final class UnreadableCommandException extends Exception {
    private static final long serialVersionUID = 1L;

    private final boolean isNewer;

    UnreadableCommandException(String cause, boolean isNewer) {
      super(
          (isNewer ? "written by a newer version of Holdfast: " : "not a valid command: ") + cause);
      this.isNewer = isNewer;
    }

    /// Whether the command states a later version than this server reads. Otherwise it is corrupt.
    public boolean isNewer() {
      return isNewer;
    }
  }
}
