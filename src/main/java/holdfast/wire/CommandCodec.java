package holdfast.wire;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import holdfast.api.ErrorCode;
import holdfast.chat.Command;
import holdfast.chat.Command.WriteCodec;
import holdfast.chat.model.Audience;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.RoomOptions;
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

/// Encodes and decodes log commands, as compact JSON that begins with the command version:
/// `{"v":1,`.
///
/// A command is encoded only once, without a timestamp. The primary inserts the timestamp into the
/// encoded bytes, which are then replicated and stored unchanged.
public final class CommandCodec implements MembershipReader, WriteCodec {
  /// The newest command version that this server can write and read. Each command is written with
  /// the lowest command version that can express it (see `Since`), so that older servers can read
  /// it whenever possible.
  public static final int VERSION = Command.VERSION_1_6;

  /// The largest possible command version, since the command prefix has room for only one digit.
  private static final int VERSION_MAX = 9;

  private static final byte[] VERSION_NAME = ascii("{\"v\":");

  /// The length of the command prefix, which ends with the version digit and a comma.
  private static final int PREFIX_BYTES = VERSION_NAME.length + 2;

  private static final byte[] TIME = ascii("\"time\":");
  private static final byte[] TYPE = ascii("\"type\":\"");

  private static final Map<String, Class<? extends Command>> TYPES =
      RecordShape.byTypeName(Command.class);

  /// The maximum number of digits of a number below 2^53.
  private static final int TIME_DIGITS_MAX = 16;

  /// Encodes a command without its timestamp.
  public static byte[] body(Command command) {
    return body(versionNeeded(command), RecordShape.of(command.getClass()).typeName(), command);
  }

  /// Encodes `record`, with the command version and the type in front of its fields.
  private static byte[] body(int version, String type, Object record) {
    byte[] fields = Json.write(record);
    boolean isEmpty = fields.length == "{}".length();
    byte[] head = ascii("{\"v\":" + version + ",\"type\":\"" + type + (isEmpty ? "\"" : "\","));
    byte[] body = Arrays.copyOf(head, head.length + fields.length - 1);
    copy(fields, 1, fields.length - 1, body, head.length);
    return body;
  }

  /// Returns the lowest command version that a server must support to read `command`. That is the
  /// highest `Since` value among the command's type and its non-default fields, including those of
  /// a message's content and audience, and of a room's options.
  static int versionNeeded(Object command) {
    int version = Math.max(1, since(command.getClass()));
    for (RecordShape.Component component : RecordShape.of(command.getClass()).components()) {
      if (component.since() == 0 && component.accessor().getReturnType().isPrimitive()) {
        continue;
      }
      Object value = component.of(command);
      if (value instanceof MessageContent || value instanceof RoomOptions) {
        version = Math.max(version, versionNeeded(value));
      } else if (!component.isDefault(value)) {
        version = Math.max(version, component.since());
        Object content = value instanceof Optional<?> optional ? optional.orElseThrow() : value;
        if (content instanceof Enum<?> constant) {
          version = Math.max(version, since(constant));
        } else if (content instanceof Audience) {
          version = Math.max(version, versionNeeded(content));
        }
      }
    }
    return version;
  }

  private static int since(AnnotatedElement element) {
    Since since = element.getAnnotation(Since.class);
    return since == null ? 0 : since.value();
  }

  /// Returns the command version that introduced an enum constant, or 0 if it has no `Since`
  /// annotation. A constant can have its own annotation because it may have been added later than
  /// its enum type.
  private static int since(Enum<?> constant) {
    try {
      return since(constant.getDeclaringClass().getField(constant.name()));
    } catch (NoSuchFieldException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Returns the command version of an encoded command, or 0 if the bytes are not a command.
  public static int versionOf(byte[] command) {
    return versionAt(command, 0);
  }

  private static int versionAt(byte[] bytes, int start) {
    if (bytes.length < start + PREFIX_BYTES
        || !startsWith(bytes, start, VERSION_NAME)
        || bytes[start + PREFIX_BYTES - 1] != ',') {
      return 0;
    }
    int version = bytes[start + PREFIX_BYTES - 2] - '0';
    return version >= 1 && version <= VERSION_MAX ? version : 0;
  }

  /// Returns a copy of `body` with the timestamp `time`, in milliseconds since the epoch.
  public static byte[] stamp(byte[] body, long time) {
    Check.that(versionOf(body) > 0, "the encoded command does not begin with a command version");
    Check.that(!startsWith(body, PREFIX_BYTES, TIME), "the command already has a timestamp");
    Check.that(time >= 0 && time <= Json.INTEGER_MAX, "timestamp %d is out of range", time);
    byte[] digits = ascii(Long.toString(time));
    byte[] stamped = new byte[body.length + TIME.length + digits.length + 1];
    int at = copy(body, 0, PREFIX_BYTES, stamped, 0);
    at = copy(TIME, 0, TIME.length, stamped, at);
    at = copy(digits, 0, digits.length, stamped, at);
    stamped[at++] = ',';
    copy(body, PREFIX_BYTES, body.length - PREFIX_BYTES, stamped, at);
    return stamped;
  }

  /// Returns the timestamp of an encoded command, or empty if it has none.
  public static OptionalLong timeOf(byte[] command) {
    if (versionOf(command) == 0 || !startsWith(command, PREFIX_BYTES, TIME)) {
      return OptionalLong.empty();
    }
    int start = PREFIX_BYTES + TIME.length;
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

  /// Decodes a command from the log.
  ///
  /// @throws UnreadableCommandException if this release cannot read it. The caller must not skip
  ///   the command
  public static Command decode(byte[] command) throws UnreadableCommandException {
    return read(command, parser -> command(typeAt(command, 0), parser));
  }

  /// Decodes the command that begins at the parser's current token, with the same result as
  /// `decode`. Always leaves the parser at the end of the command.
  ///
  /// @param line the input of the parser
  /// @return the command, or empty if this release cannot read it. In that case, `decode` reports
  ///   the reason later, when the entry is applied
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
      // An unreadable entry must still be stored and acknowledged.
    }
    Json.skipTo(depth, parser);
    return Optional.empty();
  }

  private static <T> T read(byte[] command, Json.ObjectParser<T> objectParser)
      throws UnreadableCommandException {
    int version = versionOf(command);
    if (version > VERSION) {
      throw new UnreadableCommandException(
          "the entry has command version %d, but this server supports command versions only up to %d"
              .formatted(version, VERSION),
          true);
    }
    if (version == 0) {
      throw new UnreadableCommandException(
          "the entry does not begin with a command version", false);
    }
    try {
      return Json.parse(command, objectParser);
    } catch (FrameException e) {
      throw new UnreadableCommandException(e.getMessage(), false);
    }
  }

  /// Binds a command of the type `name`. Unknown fields are ignored, but an unknown type is an
  /// error.
  private static Command command(String name, JsonParser parser) throws FrameException {
    Class<? extends Command> type = TYPES.get(name);
    if (type == null) {
      throw new FrameException(
          ErrorCode.UNKNOWN_TYPE,
          "the command type is missing, or is unknown in command version " + VERSION);
    }
    if (type == Command.Send.class) {
      return MessageCodecs.readCommand(parser);
    }
    if (type == Command.ImportMessage.class) {
      return MessageCodecs.readImported(parser);
    }
    if (type == Command.Found.class) {
      BootstrapFields fields = Json.bind(BootstrapFields.class, parser);
      byte[] tokenKey =
          JsonValues.decode(Base64.getUrlDecoder(), fields.tokenKey())
              .orElseThrow(() -> FrameException.badRequest("`token_key` is not base64url"));
      return new Command.Found(
          fields.time(), fields.clusterId(), tokenKey, fields.commandVersion().orElse(1));
    }
    if (type == Command.Members.class) {
      MembersFields members = Json.bind(MembersFields.class, parser);
      return new Command.Members(
          members.time(), members.outside(), members.commandVersion().orElse(1));
    }
    return Json.bind(type, parser);
  }

  /// Encodes the no-op command, which is a primary's first entry in its term.
  public static byte[] noop() {
    return body(new Command.Noop());
  }

  /// Encodes the command that bootstraps a cluster.
  ///
  /// @param clusterId 128 bits in hex
  /// @param tokenKey the 32-byte key that signs sign-in tokens
  /// @param version the cluster's initial command version (see `Command.Members`)
  public static byte[] bootstrap(
      long time, String clusterId, byte[] tokenKey, List<Member> members, int version) {
    BootstrapFields fields =
        new BootstrapFields(
            time, clusterId, JsonValues.base64Url(tokenKey), members, versionField(version));
    return stamp(body(versionToRaiseTo(version), "FOUND", fields), time);
  }

  /// Encodes a MEMBERS command that leaves the cluster's command version unchanged.
  public static byte[] members(long time, Membership membership, boolean outside) {
    return members(time, membership, outside, 1);
  }

  /// Encodes a new membership, including the retired server ids.
  ///
  /// @param outside whether a member may still have writes from another timeline to resubmit (see
  ///   `Command.Members`)
  /// @param version the command version that the cluster may use from this entry on
  public static byte[] members(long time, Membership membership, boolean outside, int version) {
    List<Integer> retired = membership.retired().stream().map(ServerId::value).toList();
    MembersFields fields =
        new MembersFields(
            time, membership.members(), Optional.of(retired), outside, versionField(version));
    return stamp(body(versionToRaiseTo(version), "MEMBERS", fields), time);
  }

  /// Returns the command version in which a FOUND or MEMBERS entry is encoded, given that the entry
  /// sets the cluster's command version to `version`.
  ///
  /// Normally the entry is encoded in command version 1. However, raising the cluster to command
  /// version 3 or higher migrates the schema and changes the chat rules. In that case, the entry
  /// itself is encoded in the new command version, so that a server that was downgraded to an older
  /// release cannot apply it.
  private static int versionToRaiseTo(int version) {
    return version >= Command.VERSION_1_2 ? version : 1;
  }

  /// Returns the value of the `command_version` field, which is omitted for command version 1.
  private static Optional<Integer> versionField(int version) {
    return Optional.of(version).filter(_ -> version > 1);
  }

  /// Returns the membership in a FOUND (bootstrap) or MEMBERS entry. For any other entry, reads
  /// only the first bytes and returns empty.
  @Override
  public Optional<Membership> membershipOf(LogEntry entry) {
    byte[] command = entry.command();
    if (!hasMembership(command)) {
      return Optional.empty();
    }
    try {
      return Optional.of(read(command, parser -> Json.bind(MembersFields.class, parser).of(entry)));
    } catch (UnreadableCommandException e) {
      // Fail rather than skip the entry: if this server used a different membership than the
      // others, two primaries could be elected.
      throw new IllegalStateException(
          "cannot read the membership in entry " + entry + ": " + e.getMessage(), e);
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

  /// Returns whether an encoded command is `Command.SetReadOnly`. Reads only its first bytes.
  public static boolean isSetReadOnly(byte[] command) {
    return typeAt(command, 0).equals("SET_READ_ONLY");
  }

  private static boolean hasMembership(byte[] command) {
    String type = typeAt(command, 0);
    return type.equals("FOUND") || type.equals("MEMBERS");
  }

  /// Returns the `type` of the command at `start`, or an empty string if the type does not directly
  /// follow the `v` and `time` fields.
  private static String typeAt(byte[] bytes, int start) {
    int field = start + PREFIX_BYTES;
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

  /// Checks that a decoded member list has no duplicates, and returns it.
  ///
  /// @throws FrameException if a server id occurs twice
  public static List<Member> distinct(List<Member> members) throws FrameException {
    if (members.stream().map(Member::id).distinct().count() < members.size()) {
      throw FrameException.badRequest("`members` contains a duplicate server id");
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
  private record BootstrapFields(
      long time,
      String clusterId,
      String tokenKey,
      List<Member> members,
      Optional<Integer> commandVersion) {}

  /// The fields of MEMBERS. A FOUND command can also be read as this record.
  ///
  /// @param retired the ids of former members, which are never reused; absent in FOUND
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
          throw FrameException.badRequest("`retired` contains a current member or an invalid id");
        }
        ids.add(new ServerId(id));
      }
      return new Membership(entry.index(), entry.term(), distinct(members), ids);
    }
  }

  /// Thrown if a logged command has a newer command version or an unknown type, or is corrupt.
  /// Skipping the command would make this replica diverge from the others, so the server stops
  /// applying entries and reports the problem.
  public static final class UnreadableCommandException extends Exception {
    private static final long serialVersionUID = 1L;

    private final boolean isNewer;

    UnreadableCommandException(String cause, boolean isNewer) {
      super(
          (isNewer ? "written by a newer version of Holdfast: " : "not a valid command: ") + cause);
      this.isNewer = isNewer;
    }

    /// Returns true if the command has a newer command version than this server can read, and false
    /// if it is corrupt.
    public boolean isNewer() {
      return isNewer;
    }
  }
}
