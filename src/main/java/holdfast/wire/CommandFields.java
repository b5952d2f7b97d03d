package holdfast.wire;

import static holdfast.wire.JsonValues.required;

import holdfast.api.InvalidRequestException;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.LoginId;
import holdfast.chat.model.RequestKey;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;

/// Encodes and decodes a command's request key and conversation, each of which spans several JSON
/// fields. An instance collects the fields of one command. Absent fields are `null`.
final class CommandFields {
  private Long account;
  private String username;
  private String requestId;
  private Digest digest;
  private Long since;
  private LoginId login;
  private Long room;
  private List<Long> direct = List.of();

  /// Reads all fields of an object.
  static CommandFields of(JsonParser parser) {
    CommandFields fields = new CommandFields();
    while (JsonValues.nextField(parser)) {
      fields.read(parser);
    }
    return fields;
  }

  /// Reads the current field, or skips it if it is unknown.
  void read(JsonParser parser) {
    switch (parser.currentName()) {
      case "account" -> account = JsonValues.count(parser);
      case "username" -> username = JsonValues.string(parser);
      case "request_id" -> requestId = JsonValues.string(parser);
      case "digest" -> digest = JsonValues.digest(parser);
      case "since" -> since = JsonValues.count(parser);
      case "login" -> login = readLogin(parser);
      case "room" -> room = JsonValues.count(parser);
      case "direct" -> direct = JsonValues.list(parser, JsonValues::count);
      default -> parser.skipChildren();
    }
  }

  RequestKey request() {
    return new RequestKey(
        account == null ? 0 : account,
        account == null ? Optional.of(required("username", username)) : Optional.empty(),
        required("request_id", requestId),
        required("digest", digest),
        Optional.ofNullable(since),
        Optional.ofNullable(login));
  }

  private static LoginId readLogin(JsonParser parser) {
    List<Long> values = JsonValues.list(parser, JsonValues::count);
    if (values.size() != 2) {
      throw new InvalidRequestException("`login` must be a token generation and a session id");
    }
    return new LoginId(values.getFirst(), values.getLast());
  }

  ConversationId conversation() {
    if (room != null) {
      if (room == 0) {
        throw new InvalidRequestException("`room` must be the id of a room");
      }
      return ConversationId.room(room);
    }
    if (direct.size() != 2 || direct.getFirst() < 1 || direct.getLast() < direct.getFirst()) {
      throw new InvalidRequestException("`direct` must be two account ids in ascending order");
    }
    return new ConversationId(direct.getFirst(), direct.getLast());
  }

  static void write(RequestKey request, JsonGenerator json) {
    if (request.username().isPresent()) {
      json.writeStringProperty("username", request.username().get());
    } else {
      json.writeNumberProperty("account", request.account());
    }
    json.writeStringProperty("request_id", request.requestId());
    write(request.payload(), json.writeName("digest"));
    request.since().ifPresent(since -> json.writeNumberProperty("since", since));
    request
        .login()
        .ifPresent(login ->
            json.writeName("login")
                .writeArray(new long[] {login.generation(), login.session()}, 0, 2));
  }

  static void write(Digest digest, JsonGenerator json) {
    json.writeString(JsonValues.base64Url(digest.toBytes()));
  }

  static void write(ConversationId conversation, JsonGenerator json) {
    if (conversation.isRoom()) {
      json.writeNumberProperty("room", conversation.roomId());
    } else {
      json.writeName("direct")
          .writeArray(new long[] {conversation.low(), conversation.high()}, 0, 2);
    }
  }
}
