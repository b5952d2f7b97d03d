package holdfast.wire;

import holdfast.api.ClientRequest;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.util.As;
import java.util.List;
import java.util.Optional;

/// The payloads of the requests whose fields differ from their records' components.
final class RequestPayloads {
  private RequestPayloads() {}

  /// Returns the record that is written as the request's payload.
  static Object of(ClientRequest request) {
    if (request instanceof ClientRequest.Delete delete) {
      return Delete.of(delete);
    }
    if (request instanceof ServerAdmin.MemberRequest asked) {
      return new Change(
          asked.change().subject(), ChangeFields.of(asked.change()), asked.loseFiles());
    }
    return request;
  }

  /// Reads a request of this type from the payload of `frame`.
  static ClientRequest read(
      Class<? extends ClientRequest> type, RequestHeader header, Envelope frame)
      throws FrameException {
    if (type == ClientRequest.Delete.class) {
      return frame.payload(Delete.class).request(header);
    }
    if (ServerAdmin.MemberRequest.class.isAssignableFrom(type)) {
      return frame.payload(Change.class).request(type, header);
    }
    return frame.payload(type, header);
  }

  private record Delete(
      String conversation,
      @As(max = Json.INTEGER_MAX) Optional<Long> seq,
      Optional<List<Long>> seqs,
      @As(name = "for") Optional<String> audience,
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
        throw FrameException.badRequest("give either `seq` or `seqs`");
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
      @As(As.Form.FLAT) ChangeFields fields,
      @As(As.Form.UNLESS_ZERO) boolean loseFiles) {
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
