package holdfast.wire;

import static holdfast.wire.JsonValues.required;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerEvent;
import holdfast.chat.Command;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.Audience;
import holdfast.chat.model.MessageContent;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;

/// Hand-written streaming codecs for the records that are needed for every chat message: the SEND
/// request, its command, its response and the MESSAGE event. The command of an imported message has
/// a decoder, too.
///
/// These records bypass data binding, so any component that is added to them must also be added
/// here. `MessageCodecsTest` checks this. The response and the event have no streaming decoder,
/// because only clients read them.
final class MessageCodecs {
  private MessageCodecs() {}

  /// The payload of a SEND request. An absent field is `null`.
  static final class SendPayload implements RequestPayloads.Payload {
    private String to;
    private String text;
    private Long replyTo;
    private Long seen;
    private boolean notice;
    private boolean broadcast;
    private List<ClientRequest.SentFile> files = List.of();

    SendPayload(JsonParser parser) {
      while (JsonValues.nextField(parser)) {
        switch (parser.currentName()) {
          case "to" -> to = JsonValues.string(parser);
          case "text" -> text = JsonValues.string(parser);
          case "reply_to" -> replyTo = JsonValues.count(parser);
          case "seen" -> seen = JsonValues.count(parser);
          case "notice" -> notice = JsonValues.bool(parser);
          case "broadcast" -> broadcast = JsonValues.bool(parser);
          case "files" -> files = records(ClientRequest.SentFile.class, parser);
          default -> parser.skipChildren();
        }
      }
    }

    @Override
    public ClientRequest request(RequestHeader header) {
      return new ClientRequest.Send(
          header,
          required("to", to),
          required("text", text),
          Optional.ofNullable(replyTo),
          notice,
          files,
          broadcast,
          Optional.ofNullable(seen));
    }
  }

  static void writeRequest(ClientRequest.Send send, JsonGenerator json) {
    json.writeStartObject();
    json.writeStringProperty("to", send.to());
    json.writeStringProperty("text", send.text());
    writeIfPresent("reply_to", send.replyTo(), json);
    writeIfTrue("notice", send.notice(), json);
    writeUnlessEmpty("files", send.files(), json);
    writeIfTrue("broadcast", send.broadcast(), json);
    writeIfPresent("seen", send.seen(), json);
    json.writeEndObject();
  }

  static Command.Send readCommand(JsonParser parser) {
    CommandFields common = new CommandFields();
    Long time = null;
    String text = null;
    Long replyTo = null;
    Long seen = null;
    boolean notice = false;
    boolean broadcast = false;
    List<Attachment> files = List.of();
    Audience audience = null;
    while (JsonValues.nextField(parser)) {
      switch (parser.currentName()) {
        case "time" -> time = JsonValues.count(parser);
        case "text" -> text = JsonValues.string(parser);
        case "reply_to" -> replyTo = JsonValues.count(parser);
        case "notice" -> notice = JsonValues.bool(parser);
        case "broadcast" -> broadcast = JsonValues.bool(parser);
        case "files" -> files = records(Attachment.class, parser);
        case "seen" -> seen = JsonValues.count(parser);
        case "audience" -> audience = readAudience(parser);
        default -> common.read(parser);
      }
    }
    return new Command.Send(
        required("time", time),
        common.request(),
        common.conversation(),
        new MessageContent(required("text", text), notice, files, broadcast),
        Optional.ofNullable(replyTo),
        Optional.ofNullable(audience),
        Optional.ofNullable(seen));
  }

  static Command.ImportMessage readImported(JsonParser parser) {
    CommandFields common = new CommandFields();
    Long time = null;
    Long seq = null;
    String text = null;
    Long replyTo = null;
    long edited = 0;
    long originalTime = 0;
    boolean deleted = false;
    boolean notice = false;
    boolean broadcast = false;
    List<Command.ImportedReaction> reactions = List.of();
    List<Attachment> files = List.of();
    while (JsonValues.nextField(parser)) {
      switch (parser.currentName()) {
        case "time" -> time = JsonValues.count(parser);
        case "seq" -> seq = JsonValues.count(parser);
        case "text" -> text = JsonValues.string(parser);
        case "reply_to" -> replyTo = JsonValues.count(parser);
        case "edited" -> edited = JsonValues.count(parser);
        case "original_time" -> originalTime = JsonValues.count(parser);
        case "deleted" -> deleted = JsonValues.bool(parser);
        case "notice" -> notice = JsonValues.bool(parser);
        case "broadcast" -> broadcast = JsonValues.bool(parser);
        case "reactions" -> reactions = records(Command.ImportedReaction.class, parser);
        case "files" -> files = records(Attachment.class, parser);
        default -> common.read(parser);
      }
    }
    return new Command.ImportMessage(
        required("time", time),
        common.request(),
        common.conversation(),
        required("seq", seq),
        required("text", text),
        Optional.ofNullable(replyTo),
        edited,
        deleted,
        notice,
        reactions,
        files,
        originalTime,
        broadcast);
  }

  /// Reads an audience. This avoids data binding for speed, because replies and messages with
  /// mentions, which have an audience, are common.
  static Audience readAudience(JsonParser parser) {
    JsonValues.expectObject(parser);
    List<Long> accounts = List.of();
    boolean all = false;
    long thread = 0;
    List<Long> named = List.of();
    while (JsonValues.nextField(parser)) {
      switch (parser.currentName()) {
        case "accounts" -> accounts = JsonValues.list(parser, JsonValues::count);
        case "all" -> all = JsonValues.bool(parser);
        case "thread" -> thread = JsonValues.count(parser);
        case "named" -> named = JsonValues.list(parser, JsonValues::count);
        default -> parser.skipChildren();
      }
    }
    return new Audience(accounts, all, thread, named);
  }

  static void writeCommand(Command.Send send, JsonGenerator json) {
    json.writeStartObject();
    CommandFields.write(send.request(), json);
    CommandFields.write(send.conversation(), json);
    json.writeStringProperty("text", send.content().text());
    writeIfPresent("reply_to", send.replyTo(), json);
    writeIfTrue("notice", send.content().notice(), json);
    writeUnlessEmpty("files", send.content().files(), json);
    send.audience().ifPresent(audience -> json.writePOJOProperty("audience", audience));
    writeIfTrue("broadcast", send.content().broadcast(), json);
    writeIfPresent("seen", send.seen(), json);
    json.writeEndObject();
  }

  static void writeResponse(OkPayload.Sent sent, JsonGenerator json) {
    json.writeStartObject();
    json.writeStringProperty("conversation", sent.conversation());
    json.writeNumberProperty("seq", sent.seq());
    json.writeNumberProperty("time", sent.time());
    json.writeStringProperty("index", sent.index());
    sent.acked().ifPresent(acked -> json.writeNumberProperty("acked", acked));
    json.writeEndObject();
  }

  static void writeEvent(ServerEvent.Message message, JsonGenerator json) {
    json.writeStartObject();
    json.writeStringProperty("conversation", message.conversation());
    json.writeNumberProperty("seq", message.seq());
    json.writeStringProperty("sender", message.sender());
    json.writeStringProperty("text", message.text().isEmpty() ? null : message.text());
    json.writeNumberProperty("time", message.time());
    json.writeName("reply_to");
    message.replyTo().ifPresentOrElse(json::writeNumber, json::writeNull);
    message.requestId().ifPresent(id -> json.writeStringProperty("request_id", id));
    writeIfPresent("edited", message.edited(), json);
    writeIfTrue("deleted", message.deleted(), json);
    writeIfTrue("guest", message.guest(), json);
    writeIfTrue("notice", message.notice(), json);
    writeIfTrue("all", message.all(), json);
    writeUnlessEmpty("files", message.files(), json);
    writeIfPresent("root", message.root(), json);
    writeUnlessEmpty("notifies", message.notifies(), json);
    writeIfTrue("broadcast", message.broadcast(), json);
    json.writeStringProperty("cursor", message.cursor());
    json.writeEndObject();
  }

  private static <T> List<T> records(Class<T> type, JsonParser parser) {
    return JsonValues.list(parser, item -> Json.bind(type, item));
  }

  private static void writeIfPresent(String name, Optional<Long> value, JsonGenerator json) {
    value.ifPresent(number -> json.writeNumberProperty(name, number));
  }

  private static void writeIfTrue(String name, boolean value, JsonGenerator json) {
    if (value) {
      json.writeBooleanProperty(name, true);
    }
  }

  private static void writeUnlessEmpty(String name, List<?> items, JsonGenerator json) {
    if (!items.isEmpty()) {
      json.writePOJOProperty(name, items);
    }
  }
}
