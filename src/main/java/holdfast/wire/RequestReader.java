package holdfast.wire;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.RequestHeader;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.RequestHeader.ReadLevel;
import holdfast.api.RequestTypes;
import holdfast.wire.ClientCodec.RequestFrame;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import tools.jackson.core.JsonParser;

/// Parses a line from a client. Checks the frame syntax first (BAD_FRAME), then the type
/// (UNKNOWN_TYPE), then the fields (BAD_REQUEST). Each error carries the request's `id`, if it
/// could be read.
final class RequestReader {
  private static final int BARE_WORD_BYTES_MAX = 64;

  /// The payload, if it was read in the same pass as the envelope. That is possible only if the
  /// `type` field comes before the `payload` field.
  private Optional<RequestPayloads.Payload> payload = Optional.empty();

  private RequestReader() {}

  static RequestFrame read(byte[] line) throws FrameException {
    Optional<ClientRequest> word = bareWord(line);
    if (word.isPresent()) {
      return new RequestFrame(Optional.empty(), word.get());
    }
    return new RequestReader().readFrame(line);
  }

  private RequestFrame readFrame(byte[] line) throws FrameException {
    Envelope frame = Envelope.of(line, this::readPayload);
    String name = frame.type();
    Optional<Class<? extends ClientRequest>> type = RequestTypes.find(name);
    if (type.isEmpty()) {
      throw new FrameException(
              ErrorCode.UNKNOWN_TYPE, "unknown request `type`; HELP lists the valid types")
          .withFrame(frame.id(), "");
    }
    try {
      Optional<String> id = id(frame);
      RequestHeader header = header(frame);
      RequestPayloads.Payload fields =
          payload.isPresent()
              ? payload.get()
              : Json.parse(frame.payload(), parser -> RequestPayloads.read(type.get(), parser));
      return new RequestFrame(id, fields.request(header));
    } catch (FrameException e) {
      throw e.withFrame(frame.id(), name);
    } catch (InvalidRequestException e) {
      throw FrameException.badRequest(e.getMessage()).withFrame(frame.id(), name);
    }
  }

  private void readPayload(String name, JsonParser parser) {
    payload = RequestTypes.find(name).map(type -> readPayload(type, parser));
  }

  /// Reads the payload. If it is invalid, the error is thrown only later, when the request is
  /// built. The rest of the line must be parsed first, because a syntax error there takes
  /// precedence, and because the error needs the `id`, which may follow the payload.
  private static RequestPayloads.Payload readPayload(
      Class<? extends ClientRequest> type, JsonParser parser) {
    try {
      return Json.read(parser, _ -> RequestPayloads.read(type, parser));
    } catch (FrameException e) {
      return _ -> {
        throw e;
      };
    }
  }

  private static Optional<String> id(Envelope frame) throws FrameException {
    Optional<String> id = frame.id();
    if (id.isEmpty() && frame.has("id")) {
      throw FrameException.badRequest(
          "`id` must be a string of at most "
              + RequestFrame.ID_CHARACTERS_MAX
              + " characters or an integer whose magnitude is below 2^53");
    }
    return id;
  }

  /// Reads the header of a frame.
  ///
  /// @throws FrameException BAD_REQUEST if a field has the wrong type or is out of range
  private static RequestHeader header(Envelope frame) throws FrameException {
    AckLevel ack = AckLevel.of(frame.text("ack").orElse("majority"));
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
}
