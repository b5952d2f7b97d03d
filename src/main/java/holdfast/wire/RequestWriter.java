package holdfast.wire;

import holdfast.api.ClientRequest;
import holdfast.api.RequestHeader;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.RequestHeader.ReadLevel;
import holdfast.api.RequestTypes;
import holdfast.api.ServerAdmin;
import holdfast.replication.log.Member;
import holdfast.replication.member.MemberChange;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;

/// Writes a request as a client sends it. Fields at their defaults are left out.
public final class RequestWriter {
  /// Bytes of a frame beyond its text, roughly.
  private static final int FRAME_BYTES = 192;

  private RequestWriter() {}

  static byte[] line(Optional<String> id, ClientRequest request) {
    int text = request instanceof ClientRequest.Send send ? send.text().length() : 0;
    JsonWriter json =
        new JsonWriter(FRAME_BYTES + text).open().field("type", RequestTypes.of(request));
    RequestHeader header = request.header();
    id.ifPresent(raw -> json.rawField("id", raw.getBytes(StandardCharsets.UTF_8)));
    optional(json, "request_id", header.requestId());
    optional(json, "since", header.since());
    optional(json, "min_index", header.minIndex());
    if (header.ack() != AckLevel.MAJORITY) {
      json.field("ack", header.ack().name().toLowerCase(Locale.ROOT));
    }
    if (header.read() == ReadLevel.LINEARIZABLE) {
      json.field("read", "linearizable");
    }
    json.name("payload").open();
    if (request instanceof ClientRequest.Delete delete) {
      delete(json, delete);
    } else if (request instanceof ServerAdmin.MemberRequest change) {
      change(json, "server_id", change.change());
      if (change.loseFiles()) {
        json.field("lose_files", true);
      }
    } else {
      RecordCodec.write(json, request, "header");
    }
    return json.close().close().toLine();
  }

  private static void delete(JsonWriter json, ClientRequest.Delete r) {
    json.field("conversation", r.conversation());
    if (r.seqs().size() == 1) {
      json.field("seq", r.seqs().getFirst());
    } else {
      json.name("seqs").openList();
      r.seqs().forEach(json::value);
      json.closeList();
    }
    if (r.forMe()) {
      json.field("for", "me");
    }
    if (r.reason().isPresent()) {
      json.field("reason", r.reason().get());
    }
  }

  /// Whom a change is about, in the field `subject`, and who or what comes in its place.
  public static void change(JsonWriter json, String subject, MemberChange change) {
    json.field(subject, change.subject().toString());
    switch (change) {
      case MemberChange.Add(Member member) -> address(json, member);
      case MemberChange.Move move -> address(json, move.host(), move.clientPort(), move.peerPort());
      case MemberChange.Replace(_, Member successor) -> {
        json.field("successor", successor.id().toString());
        address(json, successor);
      }
      case MemberChange.Remove _, MemberChange.Transfer _ -> {}
    }
  }

  private static void address(JsonWriter json, Member member) {
    address(json, member.host(), member.clientPort(), member.peerPort());
  }

  private static void address(JsonWriter json, String host, int clientPort, int peerPort) {
    json.field("host", host).field("client_port", clientPort).field("peer_port", peerPort);
  }

  private static void optional(JsonWriter json, String name, Optional<String> value) {
    value.ifPresent(text -> json.field(name, text));
  }
}
