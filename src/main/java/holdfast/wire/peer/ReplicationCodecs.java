package holdfast.wire.peer;

import static holdfast.wire.JsonValues.nextField;
import static holdfast.wire.JsonValues.required;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.chat.Command;
import holdfast.replication.PeerMessage;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.wire.CommandCodec;
import holdfast.wire.Json;
import holdfast.wire.JsonValues;
import holdfast.wire.peer.PeerCodec.DecodedEntry;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;

/// Streaming codecs for the payloads of the frames that are sent for every write: FORWARD,
/// REPLICATE, REPLICATE_ACK and COMMIT. Commands are embedded and extracted byte for byte. While a
/// payload is being read, absent fields are `null`.
final class ReplicationCodecs {
  private ReplicationCodecs() {}

  static void write(PeerFrame.Forward forward, JsonGenerator json) {
    json.writeNumberProperty("session", forward.session());
    json.writeNumberProperty("number", forward.number());
    json.writeStringProperty("ack", forward.ack().text());
    Json.writeRaw("command", forward.command(), json);
  }

  static PeerFrame.Forward readForward(long term, JsonParser parser, byte[] line) {
    Long session = null;
    Long number = null;
    AckLevel ack = null;
    byte[] command = null;
    while (nextField(parser)) {
      switch (parser.currentName()) {
        case "session" -> session = count(parser);
        case "number" -> number = count(parser);
        case "ack" -> ack = AckLevel.of(JsonValues.string(parser));
        case "command" -> {
          int start = objectStart(parser);
          command = slice(line, start, parser.skipChildren());
        }
        default -> parser.skipChildren();
      }
    }
    return new PeerFrame.Forward(
        term,
        required("session", session),
        required("number", number),
        required("command", command),
        required("ack", ack));
  }

  static void write(PeerMessage.Replicate replicate, JsonGenerator json) {
    json.writeNumberProperty("prev_log_index", replicate.prev().index());
    json.writeNumberProperty("prev_log_term", replicate.prev().term());
    json.writeNumberProperty("commit_index", replicate.commitIndex());
    json.writeArrayPropertyStart("entries");
    for (LogEntry entry : replicate.entries()) {
      json.writeStartObject();
      json.writeNumberProperty("index", entry.index());
      json.writeNumberProperty("term", entry.term());
      Json.writeRaw("command", entry.command(), json);
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  /// Reads a REPLICATE. In the same pass, decodes the commands of its entries and adds them to
  /// `decoded`. Commands that this server cannot decode are not added.
  static PeerMessage readReplicate(
      long term, JsonParser parser, byte[] line, List<DecodedEntry> decoded) {
    Long prevIndex = null;
    Long prevTerm = null;
    Long commitIndex = null;
    List<LogEntry> entries = null;
    while (nextField(parser)) {
      switch (parser.currentName()) {
        case "prev_log_index" -> prevIndex = count(parser);
        case "prev_log_term" -> prevTerm = count(parser);
        case "commit_index" -> commitIndex = count(parser);
        case "entries" -> entries = JsonValues.list(parser, item -> readEntry(item, line, decoded));
        default -> parser.skipChildren();
      }
    }
    return new PeerMessage.Replicate(
        term,
        new LogPosition(required("prev_log_term", prevTerm), required("prev_log_index", prevIndex)),
        required("entries", entries),
        required("commit_index", commitIndex));
  }

  private static LogEntry readEntry(JsonParser parser, byte[] line, List<DecodedEntry> decoded) {
    JsonValues.expectObject(parser);
    Long index = null;
    Long term = null;
    byte[] bytes = null;
    Optional<Command> command = Optional.empty();
    while (nextField(parser)) {
      switch (parser.currentName()) {
        case "index" -> index = count(parser);
        case "term" -> term = count(parser);
        case "command" -> {
          int start = objectStart(parser);
          command = CommandCodec.decodeEmbedded(parser, line);
          bytes = slice(line, start, parser);
        }
        default -> parser.skipChildren();
      }
    }
    LogEntry entry =
        new LogEntry(required("index", index), required("term", term), required("command", bytes));
    command.ifPresent(readable -> decoded.add(new DecodedEntry(entry, readable)));
    return entry;
  }

  static void write(PeerMessage.ReplicateAck ack, JsonGenerator json) {
    json.writeNumberProperty("match_index", ack.matchIndex());
  }

  static void write(PeerMessage.ReplicateConflict conflict, JsonGenerator json) {
    json.writeNumberProperty("prev_log_index", conflict.prevIndex());
    json.writeNumberProperty("conflict_index", conflict.conflict().index());
    json.writeNumberProperty("conflict_term", conflict.conflict().term());
  }

  /// Reads REPLICATE_ACK, which reports a conflict if it has no `match_index`.
  static PeerMessage readAck(long term, JsonParser parser) {
    Long matchIndex = null;
    Long prevIndex = null;
    Long conflictIndex = null;
    Long conflictTerm = null;
    while (nextField(parser)) {
      switch (parser.currentName()) {
        case "match_index" -> matchIndex = count(parser);
        case "prev_log_index" -> prevIndex = count(parser);
        case "conflict_index" -> conflictIndex = count(parser);
        case "conflict_term" -> conflictTerm = count(parser);
        default -> parser.skipChildren();
      }
    }
    if (matchIndex != null) {
      return new PeerMessage.ReplicateAck(term, matchIndex);
    }
    return new PeerMessage.ReplicateConflict(
        term,
        required("prev_log_index", prevIndex),
        new LogPosition(
            required("conflict_term", conflictTerm), required("conflict_index", conflictIndex)));
  }

  static void write(PeerMessage.Commit commit, JsonGenerator json) {
    json.writeNumberProperty("commit_index", commit.commitIndex());
  }

  static PeerMessage readCommit(long term, JsonParser parser) {
    Long commitIndex = null;
    while (nextField(parser)) {
      if (parser.currentName().equals("commit_index")) {
        commitIndex = count(parser);
      } else {
        parser.skipChildren();
      }
    }
    return new PeerMessage.Commit(term, required("commit_index", commitIndex));
  }

  private static int objectStart(JsonParser parser) {
    JsonValues.expectObject(parser);
    return (int) parser.currentTokenLocation().getByteOffset();
  }

  /// Returns the bytes from `start` to the parser's position.
  private static byte[] slice(byte[] line, int start, JsonParser parser) {
    return Arrays.copyOfRange(line, start, (int) parser.currentLocation().getByteOffset());
  }

  /// Reads a number for the replication core. The upper bound keeps arithmetic on it from
  /// overflowing.
  private static long count(JsonParser parser) {
    return JsonValues.count(parser, Json.INTEGER_MAX);
  }
}
