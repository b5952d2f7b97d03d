package holdfast.wire;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.api.ClientRequest;
import holdfast.api.RequestHeader;
import holdfast.api.RequestTypes;
import holdfast.api.ServerAdmin;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.util.Max;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JsonParser;

/// The JSON payloads of the requests that cannot be bound directly, because their JSON fields
/// differ from the components of their records.
final class RequestPayloads {
  private RequestPayloads() {}

  /// Returns the record that is written as the request's payload.
  static Object of(ClientRequest request) {
    if (request instanceof ClientRequest.Delete delete) {
      return Delete.of(delete);
    }
    if (request instanceof ServerAdmin.MemberRequest memberRequest) {
      return new Change(
          memberRequest.change().subject(),
          ChangeFields.of(memberRequest.change()),
          memberRequest.loseFiles());
    }
    return request;
  }

  /// A parsed payload that still lacks its request header. The header is added afterwards, because
  /// its fields may follow the payload in the line.
  interface Payload {
    ClientRequest request(RequestHeader header) throws FrameException;
  }

  /// Reads the payload of a request of this type.
  static Payload read(Class<? extends ClientRequest> type, JsonParser parser) {
    if (type == ClientRequest.Send.class) {
      return new MessageCodecs.SendPayload(parser);
    }
    if (type == ClientRequest.Delete.class) {
      return Json.bind(Delete.class, parser)::request;
    }
    if (ServerAdmin.MemberRequest.class.isAssignableFrom(type)) {
      Change change = Json.bind(Change.class, parser);
      return header -> change.request(type, header);
    }
    ClientRequest plain = Json.bind(type, parser);
    return header -> header.equals(plain.header()) ? plain : RequestTypes.with(plain, header);
  }

  private record Delete(
      String conversation,
      @Max(Json.INTEGER_MAX) Optional<Long> seq,
      Optional<List<Long>> seqs,
      @JsonProperty("for") Optional<String> audience,
      Optional<String> reason) {
    static Delete of(ClientRequest.Delete request) {
      boolean isOne = request.seqs().size() == 1;
      return new Delete(
          request.conversation(),
          isOne ? Optional.of(request.seqs().getFirst()) : Optional.empty(),
          isOne ? Optional.empty() : Optional.of(request.seqs()),
          request.forMe() ? Optional.of("me") : Optional.empty(),
          request.reason());
    }

    ClientRequest request(RequestHeader header) throws FrameException {
      if (seq.isPresent() == seqs.isPresent()) {
        throw FrameException.badRequest("give either `seq` or `seqs`, but not both");
      }
      if (seq.equals(Optional.of(0L))) {
        throw FrameException.badRequest("`seq` must be an integer from 1 to " + Json.INTEGER_MAX);
      }
      boolean forMe =
          switch (audience.orElse("everyone")) {
            case "everyone" -> false;
            case "me" -> true;
            default -> throw FrameException.badRequest("`for` must be everyone or me");
          };
      return new ClientRequest.Delete(
          header, conversation, seqs.orElseGet(() -> List.of(seq.orElseThrow())), forMe, reason);
    }
  }

  private record Change(
      ServerId serverId,
      @JsonUnwrapped ChangeFields fields,
      @JsonInclude(NON_DEFAULT) boolean loseFiles) {
    ClientRequest request(Class<?> type, RequestHeader header) throws FrameException {
      if (type == ServerAdmin.AddServer.class) {
        return new ServerAdmin.AddServer(header, fields.add(serverId, Optional.empty()));
      }
      if (type == ServerAdmin.RemoveServer.class) {
        return new ServerAdmin.RemoveServer(header, new MemberChange.Remove(serverId), loseFiles);
      }
      if (type == ServerAdmin.ReplaceServer.class) {
        return new ServerAdmin.ReplaceServer(
            header, fields.replace(serverId, Optional.empty()), loseFiles);
      }
      return new ServerAdmin.MoveServer(header, fields.move(serverId));
    }
  }
}
