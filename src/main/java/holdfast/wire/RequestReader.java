package holdfast.wire;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.RequestHeader;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.RequestHeader.ReadLevel;
import holdfast.api.RequestTypes;
import holdfast.api.ServerAdmin;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.wire.ClientCodec.RequestFrame;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import tools.jackson.core.JsonParser;

/// Reads a client's line. First the line as a frame (BAD_FRAME), then its type (UNKNOWN_TYPE), then
/// the fields (BAD_REQUEST); each failure carries the request's `id`, where it could be read.
final class RequestReader {
  private static final int BARE_WORD_BYTES_MAX = 64;

  private RequestReader() {}

  static RequestFrame read(byte[] line) throws FrameException {
    Optional<ClientRequest> word = bareWord(line);
    if (word.isPresent()) {
      return new RequestFrame(Optional.empty(), word.get());
    }
    JsonFields frame = frame(line);
    if (!frame.isText("type")) {
      throw FrameException.badFrame("the frame has no string `type`").in(readableId(frame), "");
    }
    String name = frame.needText("type");
    Optional<Class<? extends ClientRequest>> type = RequestTypes.find(name);
    if (type.isEmpty()) {
      throw new FrameException(
              ErrorCode.UNKNOWN_TYPE, "no request has this `type`; HELP lists them")
          .in(readableId(frame), "");
    }
    try {
      JsonFields payload =
          frame.nested("payload", JsonFields.class, "an object").orElseGet(JsonFields::new);
      return new RequestFrame(id(frame), request(type.get(), header(frame), payload));
    } catch (FrameException e) {
      throw e.in(readableId(frame), name);
    } catch (InvalidRequestException e) {
      throw FrameException.badRequest(e.getMessage()).in(readableId(frame), name);
    }
  }

  /// The `id` as JSON text, or empty if it is absent or not one that can be given back.
  static Optional<String> readableId(JsonFields frame) {
    try {
      if (frame.isInteger("id")) {
        return Optional.of(
            Long.toString(frame.needInteger("id", -Json.INTEGER_MAX, Json.INTEGER_MAX)));
      }
      if (frame.isText("id")) {
        String id = frame.needText("id");
        if (id.codePointCount(0, id.length()) <= RequestFrame.ID_CHARACTERS_MAX) {
          byte[] json = new JsonWriter(id.length() + 2).value(id).toBytes();
          return Optional.of(new String(json, StandardCharsets.UTF_8));
        }
      }
      return Optional.empty();
    } catch (FrameException e) {
      return Optional.empty();
    }
  }

  private static Optional<String> id(JsonFields frame) throws FrameException {
    Optional<String> id = readableId(frame);
    if (id.isEmpty() && frame.has("id")) {
      throw FrameException.badRequest(
          "`id` must be a string of at most "
              + RequestFrame.ID_CHARACTERS_MAX
              + " characters or an integer within 2^53");
    }
    return id;
  }

  /// Reads the header of a frame.
  ///
  /// @throws FrameException BAD_REQUEST if a field is ill-typed or out of bounds
  private static RequestHeader header(JsonFields frame) throws FrameException {
    AckLevel ack =
        switch (frame.text("ack").orElse("majority")) {
          case "majority" -> AckLevel.MAJORITY;
          case "all" -> AckLevel.ALL;
          case "primary" -> AckLevel.PRIMARY;
          default -> throw FrameException.badRequest("`ack` must be majority, all or primary");
        };
    ReadLevel level =
        switch (frame.text("read").orElse("local")) {
          case "local" -> ReadLevel.LOCAL;
          case "linearizable" -> ReadLevel.LINEARIZABLE;
          default -> throw FrameException.badRequest("`read` must be local or linearizable");
        };
    return new RequestHeader(
        frame.text("request_id"), frame.text("since"), frame.text("min_index"), ack, level);
  }

  private static Optional<ClientRequest> bareWord(byte[] line) {
    if (line.length > BARE_WORD_BYTES_MAX) {
      return Optional.empty();
    }
    String word = new String(line, StandardCharsets.ISO_8859_1).strip().toUpperCase(Locale.ROOT);
    return switch (word) {
      case "PING" -> Optional.of(new ClientRequest.Ping(RequestHeader.PLAIN));
      case "STATUS" -> Optional.of(new ClientRequest.Status(RequestHeader.PLAIN));
      case "HELP" -> Optional.of(new ClientRequest.Help(RequestHeader.PLAIN));
      case "QUIT" -> Optional.of(new ClientRequest.Quit(RequestHeader.PLAIN));
      default -> Optional.empty();
    };
  }

  /// The frame's own fields, with `payload` as fields in turn.
  private static JsonFields frame(byte[] line) throws FrameException {
    int bad = Utf8.firstBad(line);
    JsonFields frame = new JsonFields();
    try {
      // What stands before the first bad byte is read all the same: there may be an `id`.
      frame.readDocument(line, bad < 0 ? line.length : bad, RequestReader::nested);
    } catch (FrameException e) {
      throw (bad < 0 ? e : badByte(bad)).in(readableId(frame), "");
    }
    if (bad >= 0) {
      throw badByte(bad).in(readableId(frame), "");
    }
    return frame;
  }

  private static FrameException badByte(int offset) {
    return FrameException.badFrame(
        "the line is not UTF-8 text without control characters, see byte " + offset);
  }

  private static Object nested(String name, JsonParser parser) throws FrameException {
    return name.equals("payload")
        ? JsonFields.of(parser, RequestReader::nestedInPayload)
        : JsonFields.Nested.skip(parser);
  }

  private static Object nestedInPayload(String name, JsonParser parser) throws FrameException {
    if (name.equals("usernames") && parser.isExpectedStartArrayToken()) {
      return JsonArrays.texts(parser, ClientRequest.PROFILES_MAX + 1);
    }
    if (name.equals("files") && parser.isExpectedStartArrayToken()) {
      return JsonFields.flatList(parser, ClientRequest.LINKS_MAX + 1);
    }
    return name.equals("seqs") && parser.isExpectedStartArrayToken()
        ? JsonArrays.numbersOrOther(parser, ClientRequest.DELETED_MAX + 1)
        : JsonFields.Nested.skip(parser);
  }

  private static ClientRequest request(
      Class<? extends ClientRequest> type, RequestHeader header, JsonFields payload)
      throws FrameException {
    if (type == ClientRequest.Delete.class) {
      return delete(header, payload);
    }
    if (ServerAdmin.MemberRequest.class.isAssignableFrom(type)) {
      return memberRequest(type, header, payload);
    }
    return RecordCodec.read(type, payload, Optional.of(header));
  }

  private static ClientRequest delete(RequestHeader header, JsonFields payload)
      throws FrameException {
    String conversation = payload.needText("conversation");
    if (payload.has("seq") == payload.has("seqs")) {
      throw FrameException.badRequest("give either `seq` or `seqs`");
    }
    List<Long> seqs =
        payload.has("seq")
            ? List.of(payload.needInteger("seq", 1, Json.INTEGER_MAX))
            : JsonArrays.numbers(payload, "seqs");
    boolean forMe =
        switch (payload.text("for").orElse("everyone")) {
          case "everyone" -> false;
          case "me" -> true;
          default -> throw FrameException.badRequest("`for` must be everyone or me");
        };
    return new ClientRequest.Delete(header, conversation, seqs, forMe, payload.text("reason"));
  }

  private static ClientRequest memberRequest(
      Class<? extends ClientRequest> type, RequestHeader header, JsonFields payload)
      throws FrameException {
    ServerId subject = JsonArrays.serverId(payload.needText("server_id"));
    if (type == ServerAdmin.AddServer.class) {
      return new ServerAdmin.AddServer(
          header, new MemberChange.Add(newcomer("server_id", payload)));
    }
    if (type == ServerAdmin.RemoveServer.class) {
      return new ServerAdmin.RemoveServer(
          header, new MemberChange.Remove(subject), payload.flag("lose_files"));
    }
    if (type == ServerAdmin.ReplaceServer.class) {
      return new ServerAdmin.ReplaceServer(
          header,
          new MemberChange.Replace(subject, newcomer("successor", payload)),
          payload.flag("lose_files"));
    }
    return new ServerAdmin.MoveServer(
        header,
        new MemberChange.Move(
            subject,
            JsonArrays.host(payload),
            JsonArrays.port(payload, "client_port"),
            JsonArrays.port(payload, "peer_port")));
  }

  /// A member that is to come, without a vote; whether its host is one is for the server to say.
  private static Member newcomer(String field, JsonFields payload) throws FrameException {
    return new Member(
        JsonArrays.serverId(payload.needText(field)),
        JsonArrays.host(payload),
        JsonArrays.port(payload, "client_port"),
        JsonArrays.port(payload, "peer_port"),
        false,
        Optional.empty());
  }
}
