package holdfast.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerEvent;
import holdfast.api.service.ChatService;
import holdfast.api.service.ChatSession;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.api.service.Response;
import holdfast.api.service.SharedEvent;
import holdfast.transport.LineHandler;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;

/// A minimal example of how to add a protocol. A command such as `say #town hello` gets the
/// response `ok`, or `no` with an error code. Responses carry no request id, so requests are
/// handled one at a time.
final class WordsProtocol implements LineHandler, ClientProtocol {
  private static final int MEMBERS_MAX = 200;

  private final ClientChannel channel;
  private final ChatSession session;

  WordsProtocol(ChatService service, ClientChannel channel) {
    this.channel = channel;
    this.session = service.open(channel, this);
  }

  /// Encodes messages as `#town alice: hello`, and omits all other events.
  enum Format implements SharedEvent.Format {
    INSTANCE;

    static final AtomicInteger encoded = new AtomicInteger();

    @Override
    public byte[] encode(ServerEvent event) {
      if (event instanceof ServerEvent.Message message) {
        encoded.incrementAndGet();
        return line(message.conversation() + " " + message.sender() + ": " + message.text());
      }
      return new byte[0];
    }
  }

  static byte[] line(String text) {
    return (text + "\n").getBytes(UTF_8);
  }

  static byte[] encodeResponse(Response response) {
    return switch (response) {
      case Response.Ok(OkPayload.Members members) ->
          line(
              "ok "
                  + members.members().stream()
                      .map(OkPayload.MemberInfo::username)
                      .collect(Collectors.joining(" ")));
      case Response.Ok _ -> line("ok");
      case Response.Rejected rejected -> line("no " + rejected.code() + " " + rejected.message());
    };
  }

  @Override
  public void onLine(byte[] line) {
    String[] words = (new String(line, UTF_8) + "   ").split(" ", 3);
    String target = words[1];
    String argument = words[2].strip();
    RequestHeader plain = RequestHeader.PLAIN;
    switch (words[0]) {
      case "register" ->
          submit(line, new ClientRequest.Register(plain, target, argument, Optional.empty()));
      case "login" ->
          submit(
              line,
              new ClientRequest.Login(
                  plain,
                  Optional.of(target),
                  Optional.of(argument),
                  Optional.empty(),
                  Optional.empty()));
      case "create" -> submit(line, new ClientRequest.CreateRoom(plain, target, argument, false));
      case "say" -> submit(line, new ClientRequest.Send(plain, target, argument, Optional.empty()));
      case "join" -> join(line, target);
      default ->
          session.reject(
              new Response.Rejected(
                  ErrorCode.UNKNOWN_TYPE, "say register, login, create, join or say"),
              false,
              line.length,
              WordsProtocol::encodeResponse);
    }
  }

  private void submit(byte[] line, ClientRequest request) {
    ask(line, request, WordsProtocol::encodeResponse);
  }

  /// Joins a room, and responds with its members, which takes a second request.
  private void join(byte[] line, String room) {
    Response joined =
        ask(
            line,
            new ClientRequest.JoinRoom(RequestHeader.PLAIN, room),
            response ->
                response instanceof Response.Rejected ? encodeResponse(response) : new byte[0]);
    if (joined instanceof Response.Ok) {
      submit(
          line,
          new ClientRequest.Members(RequestHeader.PLAIN, room, Optional.empty(), MEMBERS_MAX));
    }
  }

  /// Submits a request and waits for its response. The response is queued for sending before the
  /// next line is read.
  private Response ask(byte[] line, ClientRequest request, Function<Response, byte[]> encoder) {
    CompletableFuture<Response> result = new CompletableFuture<>();
    session.submit(
        request,
        line.length,
        response -> {
          channel.send(encoder.apply(response));
          result.complete(response);
          return new byte[0];
        });
    return result.join();
  }

  @Override
  public void onTooLarge() {
    session.endWithError(
        new Response.Rejected(ErrorCode.FRAME_TOO_LARGE, "too long"),
        WordsProtocol::encodeResponse);
  }

  @Override
  public void onEnd() {
    session.end();
  }

  @Override
  public byte[] onEvicted() {
    return session.onEvicted();
  }

  @Override
  public byte[] event(SharedEvent event) {
    return event.encode(Format.INSTANCE);
  }

  @Override
  public byte[] notice(Response.Rejected notice) {
    return encodeResponse(notice);
  }
}
