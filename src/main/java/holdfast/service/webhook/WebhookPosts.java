package holdfast.service.webhook;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.service.ChatSession;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Message;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Webhook;
import holdfast.node.Node;
import holdfast.node.ReadConsistency;
import holdfast.service.request.Audiences;
import holdfast.service.write.WriteFuture;
import holdfast.service.write.WriteHandler;
import holdfast.session.ClientConnection;
import holdfast.session.Clients;
import holdfast.session.Presence;
import holdfast.session.limits.DiskBudget;
import holdfast.session.limits.RateLimits;
import holdfast.storage.Reads;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Handles POST_WEBHOOK. Thread-safe; blocks the calling virtual thread.
///
/// Most senders provide no request id. They retry with the same text when they get no response, but
/// they may also post the same text twice on purpose. An equal text therefore counts as a retry
/// only if the earlier attempt may have gone unanswered: it failed here, it lost its connection, or
/// the server that handled it is gone. The retry is then submitted under the request id of that
/// attempt.
public final class WebhookPosts {
  /// A post with the same text counts as a retry only within this time.
  private static final long RETRY_WINDOW_MS = 60_000;

  /// Number of the room's newest messages that are searched for an earlier attempt.
  private static final int RECENT_MESSAGES = 100;

  /// Maximum number of remembered attempts. Beyond that, the oldest is evicted.
  private static final int ATTEMPTS_MAX = 4_096;

  /// How long a post waits for a primary.
  private static final Duration READ_INDEX_TIMEOUT = Duration.ofSeconds(3);

  /// How long this server resubmits a post whose outcome is unknown. It does not leave that to the
  /// sender, whose retry may go to another server that does not know of this attempt.
  private static final Duration SUBMIT_TIMEOUT = Duration.ofSeconds(10);

  /// Matches a generated request id: the id of the server that handled the post, a random name of
  /// that process, and a counter.
  private static final Pattern GENERATED_ID = Pattern.compile("(\\d{1,4})(~[\\w-]++)\\.\\d++");

  private final int server;
  private final Reads reads;
  private final ReadConsistency consistency;
  private final WriteHandler writeHandler;
  private final Audiences audiences;
  private final RateLimits limits;
  private final DiskBudget diskBudget;
  private final Presence presence;
  private final LongSupplier time;
  private final String process;

  // Guarded by this object's lock.

  /// Recent attempts on this server by request id, oldest first.
  private final LinkedHashMap<String, Attempt> attempts = new LinkedHashMap<>();

  private long lastNumber;

  /// @param content the digest of the webhook and the text
  /// @param waiting the sender's connection, while the attempt is in flight
  private record Attempt(
      Digest content, long time, Optional<ClientConnection> waiting, boolean hasResponse) {
    boolean mayBeRetried() {
      return waiting.map(ClientConnection::isClosed).orElse(!hasResponse);
    }
  }

  public WebhookPosts(Node node, Clients clients, WriteHandler writeHandler, Audiences audiences) {
    this.server = node.self().value();
    this.reads = node.reads();
    this.consistency = node.consistency();
    this.writeHandler = writeHandler;
    this.audiences = audiences;
    this.limits = clients.limits();
    this.diskBudget = clients.diskBudget();
    this.presence = clients.presence();
    this.time = node.views()::time;
    this.process = writeHandler.newRequestId();
  }

  /// Checks the secret and the limits, and only then reads and posts the text.
  public OkPayload post(
      ClientConnection connection, RequestHeader header, String secret, ChatSession.PostText body)
      throws RequestRejectedException, InterruptedException {
    // After this, the local database has every webhook, and every post that a failed server
    // committed.
    consistency.confirm(READ_INDEX_TIMEOUT);
    Webhook webhook =
        reads
            .webhook(Webhook.digest(secret))
            .filter(reads::works)
            .orElseThrow(
                () -> new RequestRejectedException(ErrorCode.BAD_CREDENTIALS, Webhook.NOT_VALID));
    limits.onPost(webhook.id());
    diskBudget.checkWrite(webhook.by());
    ClientRequest.PostWebhook post = body.read();
    Digest content = Digest.of(webhook.secret().toBytes(), Digest.bytesOf(post.text()));
    if (header.requestId().isPresent()) {
      // Webhooks share accounts, so derive an id that is unique to this webhook.
      Digest id = Digest.of(content.toBytes(), Digest.bytesOf(header.requestId().get()));
      return submit(connection, webhook, post, HexFormat.of().formatHex(id.toBytes()), content);
    }
    String requestId = begin(connection, content, orphans(webhook, content));
    boolean hasResponse = false;
    try {
      OkPayload written = submit(connection, webhook, post, requestId, content);
      hasResponse = !connection.isClosed();
      return written;
    } finally {
      end(requestId, connection, hasResponse);
    }
  }

  /// Returns the request ids of recent messages with this content whose server has since restarted,
  /// failed or lost its link.
  private List<String> orphans(Webhook webhook, Digest content) {
    long since = time.getAsLong() - RETRY_WINDOW_MS;
    if (webhook.used() < since) {
      return List.of();
    }
    ConversationId room = ConversationId.room(webhook.room());
    return reads
        .history(
            webhook.account(), room, OptionalLong.empty(), OptionalLong.empty(), RECENT_MESSAGES)
        .items()
        .reversed()
        .stream()
        .map(row -> row.message())
        .filter(message -> message.sender() == webhook.account() && message.time() >= since)
        .filter(message -> message.request().payload().equals(content) && isOrphan(message))
        .map(message -> message.request().requestId())
        .toList();
  }

  private boolean isOrphan(Message message) {
    Matcher id = GENERATED_ID.matcher(message.request().requestId());
    if (!id.matches()) {
      return false;
    }
    int handlingServer = Integer.parseInt(id.group(1));
    return handlingServer == server
        ? !id.group(2).equals(process)
        : !presence.isLinkedSince(handlingServer, message.time());
  }

  /// Records an attempt and returns its request id, which is that of an earlier attempt if this is
  /// a retry. Only one retry at a time can take over an earlier attempt.
  private synchronized String begin(
      ClientConnection connection, Digest content, List<String> orphans) {
    long now = time.getAsLong();
    while (!attempts.isEmpty()
        && (attempts.size() >= ATTEMPTS_MAX
            || now - attempts.firstEntry().getValue().time() > RETRY_WINDOW_MS)) {
      attempts.pollFirstEntry();
    }
    String requestId =
        attempts.entrySet().stream()
            .filter(
                one -> one.getValue().content().equals(content) && one.getValue().mayBeRetried())
            .map(Map.Entry::getKey)
            .findFirst()
            .or(() -> orphans.stream().filter(id -> !attempts.containsKey(id)).findFirst())
            .orElseGet(() -> server + process + "." + ++lastNumber);
    attempts.putLast(requestId, new Attempt(content, now, Optional.of(connection), false));
    return requestId;
  }

  /// Records the end of an attempt, unless a retry on another connection has taken its place.
  private synchronized void end(
      String requestId, ClientConnection connection, boolean hasResponse) {
    attempts.computeIfPresent(
        requestId,
        (_, attempt) ->
            attempt.waiting().equals(Optional.of(connection))
                ? new Attempt(attempt.content(), attempt.time(), Optional.empty(), hasResponse)
                : attempt);
  }

  private OkPayload submit(
      ClientConnection connection,
      Webhook webhook,
      ClientRequest.PostWebhook post,
      String requestId,
      Digest content)
      throws RequestRejectedException, InterruptedException {
    RequestKey key = new RequestKey(webhook.account(), Optional.empty(), requestId, content);
    Command.Write command =
        new Command.PostWebhook(
            WriteHandler.UNSTAMPED,
            key,
            webhook.secret(),
            post.text(),
            audiences.ofPost(post.text(), post.all()));
    long deadline = System.nanoTime() + SUBMIT_TIMEOUT.toNanos();
    while (true) {
      WriteFuture pending = new WriteFuture();
      writeHandler.submitCommand(
          connection, RequestHeader.PLAIN, key, command, pending, System.nanoTime());
      try {
        Outcome outcome = pending.await().outcome();
        if (outcome instanceof Outcome.Rejected rejected) {
          throw RequestRejectedException.of(rejected);
        }
        return new OkPayload.Written(consistency.indexOf(outcome.id()), OptionalInt.empty());
      } catch (RequestRejectedException e) {
        if (e.code() != ErrorCode.TIMEOUT
            || connection.isClosed()
            || System.nanoTime() - deadline >= 0) {
          throw e;
        }
      }
    }
  }
}
