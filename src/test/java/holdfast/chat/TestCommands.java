package holdfast.chat;

import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.RequestKey;
import java.util.List;
import java.util.Optional;

/// Creates commands for tests. Omitted fields have their defaults, and omitted versions are 1.
public final class TestCommands {
  private TestCommands() {}

  public static Command.Found bootstrap(long time, String clusterId, byte[] tokenKey) {
    return new Command.Found(time, clusterId, tokenKey, 1);
  }

  public static Command.Members members(long time, boolean outside) {
    return new Command.Members(time, outside, 1);
  }

  public static Command.Register register(
      long time, RequestKey request, String passwordHash, Optional<Digest> inviteCode) {
    return new Command.Register(time, request, passwordHash, inviteCode, 0, false);
  }

  public static Command.Register register(long time, RequestKey request, String passwordHash) {
    return register(time, request, passwordHash, Optional.empty());
  }

  public static Command.Announce announce(long time, RequestKey request, String text) {
    return new Command.Announce(time, request, text, 0);
  }

  public static Command.Send send(
      long time,
      RequestKey request,
      ConversationId conversation,
      String text,
      Optional<Long> replyTo) {
    return send(time, request, conversation, text, replyTo, false, List.of());
  }

  public static Command.Send send(
      long time,
      RequestKey request,
      ConversationId conversation,
      String text,
      Optional<Long> replyTo,
      boolean notice) {
    return send(time, request, conversation, text, replyTo, notice, List.of());
  }

  public static Command.Send send(
      long time,
      RequestKey request,
      ConversationId conversation,
      String text,
      Optional<Long> replyTo,
      boolean notice,
      List<Attachment> files) {
    return new Command.Send(
        time,
        request,
        conversation,
        new MessageContent(text, notice, files, false),
        replyTo,
        Optional.empty());
  }

  public static Command.Delete delete(
      long time,
      RequestKey request,
      ConversationId conversation,
      List<Long> messages,
      boolean forMe) {
    return new Command.Delete(time, request, conversation, messages, forMe, Optional.empty());
  }

  public static Command.LeaveRoom leaveRoom(long time, RequestKey request, long room) {
    return new Command.LeaveRoom(time, request, room, Optional.empty());
  }

  public static Command.Kick kick(long time, RequestKey request, long room, long account) {
    return new Command.Kick(time, request, room, account, Optional.empty());
  }

  public static Command.PostWebhook postWebhook(
      long time, RequestKey request, Digest secret, String text) {
    return new Command.PostWebhook(time, request, secret, text, Optional.empty());
  }
}
