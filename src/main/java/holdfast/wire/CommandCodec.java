package holdfast.wire;

import holdfast.chat.Command;
import holdfast.chat.Command.WriteCodec;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.MembershipReader;
import holdfast.util.Check;
import holdfast.util.RecordShape;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import tools.jackson.core.JsonParser;

/// The log's commands as bytes: compact JSON text that begins `{"v":1,`. A command is turned into
/// bytes once, without its time; the primary splices its stamp in, and from there on only these
/// bytes travel.
public final class CommandCodec implements MembershipReader, WriteCodec {
  /// The newest command version that this server writes and reads. A command has the version that
  /// introduced it (`Since`), so that older servers can read everything else.
  public static final int VERSION = 1;

  /// The largest version that fits into the one digit of a command's beginning.
  private static final int VERSION_MAX = 9;

  private static final byte[] VERSION_NAME = ascii("{\"v\":");

  /// The length of a command's beginning: its version, which has one digit, and a comma.
  private static final int HEAD_BYTES = VERSION_NAME.length + 2;

  private static final byte[] TIME = ascii("\"time\":");
  private static final byte[] TYPE = ascii("\"type\":\"");
  private static final byte[] FOUND = ascii("FOUND\"");
  private static final byte[] MEMBERS = ascii("MEMBERS\"");

  /// Bytes of a command beyond its text, roughly.
  private static final int COMMAND_BYTES = 192;

  private static final int MEMBER_BYTES = 128;

  /// Digits of a number below 2^53.
  private static final int TIME_DIGITS_MAX = 16;

  /// The bytes of a command of clients or servers, without its time: its fields as its record has
  /// them.
  public static byte[] body(Command command) {
    JsonWriter json =
        head(COMMAND_BYTES + textLength(command), versionNeeded(command))
            .field("type", RecordCodec.typeName(command.getClass()));
    RecordCodec.write(json, command, "time");
    return json.close().toBytes();
  }

  /// The version that a server must know to read the command: the newest of its type and of the
  /// fields that it has.
  static int versionNeeded(Object command) {
    RecordShape shape = RecordShape.of(command.getClass());
    int version = Math.max(1, shape.since());
    for (RecordShape.Component component : shape.components()) {
      Optional<?> value = RecordCodec.present(component, command);
      if (value.isPresent()) {
        version = Math.max(version, component.since());
        version = Math.max(version, RecordShape.sinceOf(value.get()));
      }
    }
    return version;
  }

  private static int textLength(Command command) {
    return command instanceof Command.Send send ? send.text().length() : 0;
  }

  /// The version of a command, which a server must know to read it; 0: these bytes are no command.
  public static int versionOf(byte[] command) {
    if (command.length < HEAD_BYTES
        || !startsWith(command, 0, VERSION_NAME)
        || command[HEAD_BYTES - 1] != ',') {
      return 0;
    }
    int version = command[HEAD_BYTES - 2] - '0';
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
    return CommandReader.read(command);
  }

  /// What a primary appends first in its term.
  public static byte[] noop() {
    return head(COMMAND_BYTES).field("type", "NOOP").close().toBytes();
  }

  /// The entry that founds a cluster.
  ///
  /// @param clusterId 128 bits, hex
  /// @param tokenKey signs sign-in tokens, 32 bytes
  /// @param version see `Command.Members`
  public static byte[] founding(
      long time, String clusterId, byte[] tokenKey, List<Member> members, int version) {
    JsonWriter json = head(COMMAND_BYTES + MEMBER_BYTES * members.size());
    json.field("time", time)
        .field("type", "FOUND")
        .field("cluster_id", clusterId)
        .field("token_key", CommandFields.text(tokenKey));
    memberList(json, members);
    commandVersion(json, version);
    return json.close().toBytes();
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
    List<Member> members = membership.members();
    JsonWriter json = head(COMMAND_BYTES + MEMBER_BYTES * members.size());
    json.field("time", time).field("type", "MEMBERS");
    memberList(json, members);
    json.name("retired").openList();
    membership.retired().forEach(id -> json.value(id.value()));
    json.closeList();
    if (outside) {
      json.field("outside", true);
    }
    commandVersion(json, version);
    return json.close().toBytes();
  }

  /// Version 1 goes without saying.
  private static void commandVersion(JsonWriter json, int version) {
    if (version > 1) {
      json.field("command_version", version);
    }
  }

  /// The list that a FOUND or MEMBERS entry states. Looks at the first bytes only of any other.
  @Override
  public Optional<Membership> membershipOf(LogEntry entry) {
    byte[] command = entry.command();
    if (!statesMembers(command)) {
      return Optional.empty();
    }
    try {
      return Optional.of(CommandReader.membership(entry));
    } catch (UnreadableCommandException e) {
      // Going on with another list than the other servers' could elect two primaries.
      throw new IllegalStateException("entry " + entry + ": " + e.getMessage(), e);
    }
  }

  @Override
  public Optional<Command.Write> writeOf(byte[] command) {
    try {
      return decode(command) instanceof Command.Write write ? Optional.of(write) : Optional.empty();
    } catch (UnreadableCommandException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  @Override
  public byte[] commandOf(Command.Write write) {
    return stamp(body(write), write.time());
  }

  private static boolean statesMembers(byte[] command) {
    if (versionOf(command) == 0 || !startsWith(command, HEAD_BYTES, TIME)) {
      return false;
    }
    int type = digitsEnd(command, HEAD_BYTES + TIME.length) + 1;
    return startsWith(command, type, TYPE)
        && (startsWith(command, type + TYPE.length, FOUND)
            || startsWith(command, type + TYPE.length, MEMBERS));
  }

  private static JsonWriter head(int expected) {
    return head(expected, 1);
  }

  private static JsonWriter head(int expected, int version) {
    return new JsonWriter(expected).open().field("v", version);
  }

  public static void memberList(JsonWriter json, List<Member> members) {
    json.name("members").openList();
    for (Member member : members) {
      json.open()
          .field("server_id", member.id().toString())
          .field("host", member.host())
          .field("client_port", member.clientPort())
          .field("peer_port", member.peerPort())
          .field("voter", member.voter());
      member.key().ifPresent(key -> json.field("member_key", key));
      if (member.moved()) {
        json.field("moved", true);
      }
      json.close();
    }
    json.closeList();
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

  /// Reads the log's commands. Fields it does not know are ignored; a version or type that it does
  /// not know never is. Messages, of which there are most by far, are read without a parser if they
  /// are as this version writes them: every server reads every command, and a parser for each took
  /// a twelfth of the replica thread's time.
  private static final class CommandReader {
    private static final Map<String, Class<? extends Command>> TYPES =
        RecordCodec.byTypeName(Command.class);

    private CommandReader() {}

    static Command read(byte[] command) throws UnreadableCommandException {
      try {
        Optional<Command> send = canonicalSend(command);
        return send.isPresent()
            ? send.get()
            : command(fields(command, CommandReader::withoutMembers));
      } catch (FrameException e) {
        throw unreadable(e);
      }
    }

    /// The SEND that this is, if it is one as `CommandCodec` writes it.
    private static Optional<Command> canonicalSend(byte[] command) throws FrameException {
      CanonicalJson json = new CanonicalJson(command).open();
      json.name("v").integer(1, 1);
      long time = json.name("time").integer(0, Json.INTEGER_MAX);
      json.name("type").value("SEND");
      if (!json.fits()) {
        return Optional.empty();
      }
      long account = json.name("account").integer(0, Long.MAX_VALUE);
      String requestId = json.name("request_id").text();
      String digest = json.name("digest").text();
      Optional<Long> since =
          json.hasName("since") ? Optional.of(json.integer(0, Long.MAX_VALUE)) : Optional.empty();
      ConversationId conversation = conversation(json);
      String text = json.name("text").text();
      Optional<Long> replyTo =
          json.hasName("reply_to")
              ? Optional.of(json.integer(1, Long.MAX_VALUE))
              : Optional.empty();
      if (!json.close().fitsToTheEnd()) {
        return Optional.empty();
      }
      RequestKey request =
          new RequestKey(
              account, Optional.empty(), requestId, CommandFields.digest("digest", digest), since);
      return Optional.of(new Command.Send(time, request, conversation, text, replyTo));
    }

    private static ConversationId conversation(CanonicalJson json) {
      if (json.hasName("room")) {
        return ConversationId.room(json.integer(1, Long.MAX_VALUE));
      }
      long low = json.name("direct").openList().integer(1, Long.MAX_VALUE);
      long high = json.integer(low, Long.MAX_VALUE);
      json.closeList();
      return new ConversationId(low, high);
    }

    /// The list that a FOUND or MEMBERS entry states.
    static Membership membership(LogEntry entry) throws UnreadableCommandException {
      try {
        JsonFields fields = fields(entry.command(), CommandReader::members);
        List<Member> members = JsonArrays.members(fields);
        return new Membership(
            entry.index(), entry.term(), members, JsonArrays.retired(fields, members));
      } catch (FrameException e) {
        throw unreadable(e);
      }
    }

    private static UnreadableCommandException unreadable(FrameException e) {
      return new UnreadableCommandException("a command of the log is damaged: " + e.getMessage());
    }

    private static JsonFields fields(byte[] command, JsonFields.Nested nested)
        throws FrameException, UnreadableCommandException {
      JsonFields fields = JsonFields.document(command, nested);
      long version = fields.needCount("v");
      if (version < 1 || version > CommandCodec.VERSION) {
        throw new UnreadableCommandException(
            "a command of the log is of version "
                + version
                + "; this server reads up to "
                + CommandCodec.VERSION
                + ": update it");
      }
      return fields;
    }

    private static Object members(String name, JsonParser parser) throws FrameException {
      return switch (name) {
        case "retired" -> JsonArrays.numbers(parser);
        case "members" -> JsonArrays.rows(parser, JsonFields.Nested.SKIPPED);
        default -> JsonFields.Nested.skip(parser);
      };
    }

    private static Object withoutMembers(String name, JsonParser parser) throws FrameException {
      return name.equals("members") || name.equals("retired")
          ? JsonFields.Nested.skip(parser)
          : JsonFields.Nested.KEPT.read(name, parser);
    }

    private static Command command(JsonFields fields)
        throws FrameException, UnreadableCommandException {
      Class<? extends Command> type = TYPES.get(fields.needText("type"));
      if (type == null) {
        throw new UnreadableCommandException(
            "a command of the log is of a type that this server does not know: update it");
      }
      if (type == Command.Found.class) {
        return new Command.Found(
            fields.needCount("time"),
            fields.needText("cluster_id"),
            CommandFields.bytes("token_key", fields.needText("token_key")),
            commandVersion(fields));
      }
      if (type == Command.Members.class) {
        return new Command.Members(
            fields.needCount("time"), fields.flag("outside"), commandVersion(fields));
      }
      return RecordCodec.read(type, fields);
    }

    private static int commandVersion(JsonFields fields) throws FrameException {
      return fields.integer("command_version", 1, Integer.MAX_VALUE).orElse(1L).intValue();
    }
  }

  /// A command of the log that this version cannot apply: of a newer version, of an unknown type,
  /// or damaged. Skipping it would make this replica differ from the others, so the server stops
  /// applying and says so.
  public static final class UnreadableCommandException extends Exception {
    private static final long serialVersionUID = 1L;

    UnreadableCommandException(String message) {
      super(message);
    }
  }

  /// The values that stand in a command as several fields, or as text of their own form.
  static final class CommandFields {
    private static final int DIGEST_TEXT_LENGTH = 22;
    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

    private CommandFields() {}

    /// Who asked for it, and what makes a repeat recognisable.
    static void write(JsonWriter json, RequestKey request) {
      if (request.username().isPresent()) {
        json.field("username", request.username().get());
      } else {
        json.field("account", request.account());
      }
      json.field("request_id", request.requestId()).field("digest", text(request.payload()));
      request.since().ifPresent(since -> json.field("since", since));
    }

    static RequestKey request(JsonFields fields) throws FrameException {
      Optional<String> username =
          fields.has("account") ? Optional.empty() : Optional.of(fields.needText("username"));
      return new RequestKey(
          username.isPresent() ? 0 : fields.needInteger("account", 0, Long.MAX_VALUE),
          username,
          fields.needText("request_id"),
          digest("digest", fields.needText("digest")),
          fields.integer("since", 0, Long.MAX_VALUE));
    }

    static void write(JsonWriter json, ConversationId conversation) {
      if (conversation.isRoom()) {
        json.field("room", conversation.roomId());
      } else {
        json.name("direct")
            .openList()
            .value(conversation.low())
            .value(conversation.high())
            .closeList();
      }
    }

    static ConversationId conversation(JsonFields fields) throws FrameException {
      if (fields.has("room")) {
        return ConversationId.room(fields.needInteger("room", 1, Long.MAX_VALUE));
      }
      List<?> pair = fields.needNested("direct", List.class, "an array of integers");
      if (pair.size() == 2
          && pair.get(0) instanceof Long low
          && pair.get(1) instanceof Long high
          && low >= 1
          && high >= low) {
        return new ConversationId(low, high);
      }
      throw FrameException.badRequest("`direct` must be two accounts, the lower one first");
    }

    static String text(Digest digest) {
      return text(digest.toBytes());
    }

    static String text(byte[] bytes) {
      return BASE64.encodeToString(bytes);
    }

    static Digest digest(String name, String text) throws FrameException {
      if (text.length() != DIGEST_TEXT_LENGTH) {
        throw FrameException.badRequest("`" + name + "` is not 16 bytes");
      }
      return Digest.fromBytes(bytes(name, text));
    }

    static byte[] bytes(String name, String text) throws FrameException {
      try {
        return Base64.getUrlDecoder().decode(text);
      } catch (IllegalArgumentException e) {
        throw FrameException.badRequest("`" + name + "` is not base64url");
      }
    }
  }
}
