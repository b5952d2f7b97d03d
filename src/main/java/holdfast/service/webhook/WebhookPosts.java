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
import holdfast.quota.Quotas;
import holdfast.service.request.Audiences;
import holdfast.service.write.WriteFuture;
import holdfast.service.write.WriteHandler;
import holdfast.session.ClientConnection;
import holdfast.session.Clients;
import holdfast.session.NameCache;
import holdfast.session.Presence;
import holdfast.session.limits.DiskBudget;
import holdfast.session.limits.RateLimits;
import holdfast.storage.Reads;
import holdfast.util.ClusterTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Handles POST_WEBHOOK. Thread-safe; blocks the calling virtual thread.
///
/// Most senders provide no request id, so retries must be recognized by their text. However, a
/// sender may also post the same text twice on purpose. A post therefore counts as a retry only if
/// the sender may not have received a successful response to an earlier attempt with the same text.
/// That is the case if the earlier attempt failed on this server, if its connection was lost, or if
/// the server that handled it has since restarted or become unreachable. A retry is submitted under
/// the request id of the earlier attempt.
///
/// A server that has stalled can also find an attempt after its retry was stored. It therefore
/// drops a post whose sender has hung up, if the webhook has recently stored the same text.
/// Otherwise it stores the post, because some senders never retry.
public final class WebhookPosts {
  /// Maximum time after an attempt in which a post with the same text can count as its retry.
  private static final long RETRY_WINDOW_MS = 60_000;

  /// Number of the room's newest messages that are searched for an earlier attempt.
  private static final int RECENT_MESSAGES = 100;

  /// Number of such pages that are searched for the retry of an abandoned post. That is enough for
  /// the bursts of several webhooks.
  private static final int ABANDONED_PAGES_MAX = 10;

  /// The end of the request id of a post whose sender had hung up. It tells every server that the
  /// sender got no response.
  private static final String ABANDONED = "!";

  /// Maximum number of remembered attempts. Beyond that, the oldest is evicted.
  private static final int ATTEMPTS_MAX = 4_096;

  /// How long a post waits for a primary.
  private static final Duration READ_INDEX_TIMEOUT = Duration.ofSeconds(3);

  /// How long this server keeps resubmitting a post whose outcome is unknown. Leaving the retry to
  /// the sender could create a duplicate, because the sender may retry on another server, which
  /// does not know this attempt's request id.
  private static final Duration SUBMIT_TIMEOUT = Duration.ofSeconds(10);

  /// Matches a request id that this class has generated. It consists of the id of the server that
  /// handled the post, a random name that identifies the server's process, a counter, and perhaps
  /// `ABANDONED`.
  private static final Pattern GENERATED_ID =
      Pattern.compile("(\\d{1,4})(~[\\w-]++)\\.\\d++(" + ABANDONED + ")?");

  private final int server;
  private final Reads reads;
  private final ReadConsistency consistency;
  private final WriteHandler writeHandler;
  private final Audiences audiences;
  private final RateLimits limits;
  private final Quotas quotas;
  private final NameCache names;
  private final DiskBudget diskBudget;
  private final Presence presence;
  private final ClusterTime time;
  private final String process;

  // Guarded by this object's lock.

  /// Recent attempts on this server by request id, oldest first.
  private final LinkedHashMap<String, Attempt> attempts = new LinkedHashMap<>();

  private long lastNumber;

  /// One attempt to post a text.
  ///
  /// @param content the digest of the webhook's secret and the text
  /// @param waiting the sender's connection, while the attempt is in flight
  private record Attempt(
      Digest content, long time, Optional<ClientConnection> waiting, boolean hasResponse) {
    boolean mayBeRetried() {
      return waiting.map(ClientConnection::isAbandoned).orElse(!hasResponse);
    }
  }

  public WebhookPosts(Node node, Clients clients, WriteHandler writeHandler, Audiences audiences) {
    this.server = node.self().value();
    this.reads = node.reads();
    this.consistency = node.consistency();
    this.writeHandler = writeHandler;
    this.audiences = audiences;
    this.limits = clients.limits();
    this.quotas = clients.quotas();
    this.names = clients.names();
    this.diskBudget = clients.diskBudget();
    this.presence = clients.presence();
    this.time = node.views()::time;
    this.process = writeHandler.newRequestId();
  }

  /// Handles POST_WEBHOOK. Checks the secret and the limits first, and reads and posts the text
  /// only if those checks pass.
  public OkPayload post(
      ClientConnection connection, RequestHeader header, String secret, ChatSession.PostText body)
      throws RequestRejectedException, InterruptedException {
    // Confirm a read index first, so that the local database is up to date. It must contain the
    // webhook, which may be new, and any earlier attempt that another server committed before it
    // failed.
    consistency.confirm(READ_INDEX_TIMEOUT);
    Webhook webhook = working(secret);
    limits.onPost(webhook.id());
    diskBudget.checkWrite(webhook.by());
    var _ = names.accountName(webhook.by()); // caches the name, for reports about the quota
    try (var _ = quotas.ofAccount(webhook.by()).bind()) {
      connection.awaitQuota();
      // Look again, so that the waiting posts of a disabled account cause no load.
      return post(connection, header, working(secret), body.read());
    }
  }

  private Webhook working(String secret) throws RequestRejectedException {
    return reads
        .run(view -> view.rows().webhook(Webhook.digest(secret)))
        .filter(reads::works)
        .orElseThrow(
            () -> new RequestRejectedException(ErrorCode.BAD_CREDENTIALS, Webhook.NOT_VALID));
  }

  private OkPayload post(
      ClientConnection connection,
      RequestHeader header,
      Webhook webhook,
      ClientRequest.PostWebhook post)
      throws RequestRejectedException, InterruptedException {
    Digest content = Digest.of(webhook.secret().toBytes(), Digest.bytesOf(post.text()));
    if (header.requestId().isPresent()) {
      // Several webhooks can post under the same account, so their senders' request ids could
      // collide. Derive an id that is unique to this webhook.
      Digest id = Digest.of(content.toBytes(), Digest.bytesOf(header.requestId().get()));
      return submit(connection, webhook, post, HexFormat.of().formatHex(id.toBytes()), content);
    }
    boolean isAbandoned = connection.isAbandoned();
    if (isAbandoned) {
      // The retry may have been stored since the first read index.
      consistency.confirm(READ_INDEX_TIMEOUT);
      List<Message> stored = recent(webhook, content, ABANDONED_PAGES_MAX);
      if (!stored.isEmpty()) {
        return written(stored.getFirst().id());
      }
    }
    String requestId = begin(connection, isAbandoned, content, orphans(webhook, content));
    boolean hasResponse = false;
    try {
      OkPayload written = submit(connection, webhook, post, requestId, content);
      hasResponse = !connection.isAbandoned();
      return written;
    } catch (RequestRejectedException e) {
      // A final rejection is stored under the request id, so the next post needs a new one.
      hasResponse = !e.code().retry();
      throw e;
    } finally {
      end(requestId, connection, hasResponse);
    }
  }

  /// Returns the request ids of recent messages that have this content and whose sender may not
  /// have received a response. A response is assumed to be lost if the sender had hung up, or if
  /// the server that handled the message has since restarted or become unreachable.
  private List<String> orphans(Webhook webhook, Digest content) {
    if (webhook.used() < time.millis() - RETRY_WINDOW_MS) {
      return List.of();
    }
    return recent(webhook, content, 1).stream()
        .filter(this::isOrphan)
        .map(message -> message.request().requestId())
        .toList();
  }

  /// Returns the webhook's messages within the retry window that have this content, newest first.
  private List<Message> recent(Webhook webhook, Digest content, int pagesMax) {
    long since = time.millis() - RETRY_WINDOW_MS;
    ConversationId room = ConversationId.room(webhook.room());
    List<Message> found = new ArrayList<>();
    OptionalLong before = OptionalLong.empty();
    for (int i = 0; i < pagesMax; i++) {
      OptionalLong end = before;
      var page =
          reads.run(view ->
              view.conversations()
                  .history(webhook.account(), room, end, OptionalLong.empty(), RECENT_MESSAGES));
      List<Message> messages = page.items().reversed().stream().map(row -> row.message()).toList();
      messages.stream()
          .filter(message -> message.sender() == webhook.account() && message.time() >= since)
          .filter(message -> message.request().payload().equals(content))
          .forEach(found::add);
      if (!page.more() || messages.isEmpty() || messages.getLast().time() < since) {
        break;
      }
      before = OptionalLong.of(messages.getLast().seq());
    }
    return found;
  }

  private boolean isOrphan(Message message) {
    Matcher id = GENERATED_ID.matcher(message.request().requestId());
    if (!id.matches()) {
      return false;
    }
    if (id.group(3) != null) {
      return true;
    }
    int handlingServer = Integer.parseInt(id.group(1));
    return handlingServer == server
        ? !id.group(2).equals(process)
        : !presence.isLinkedSince(handlingServer, message.time());
  }

  /// Records an attempt and returns the request id to use for it. A retry gets the id of the
  /// earlier attempt, unless another retry is already using that id.
  private synchronized String begin(
      ClientConnection connection, boolean isAbandoned, Digest content, List<String> orphans) {
    long now = time.millis();
    while (!attempts.isEmpty()
        && (attempts.size() >= ATTEMPTS_MAX
            || now - attempts.firstEntry().getValue().time() > RETRY_WINDOW_MS)) {
      attempts.pollFirstEntry();
    }
    if (isAbandoned) {
      // The retry may be in flight on this server, and keeps its record.
      for (Map.Entry<String, Attempt> other : attempts.reversed().entrySet()) {
        if (other.getValue().content().equals(content)) {
          return other.getKey();
        }
      }
    }
    String requestId =
        attempts.entrySet().stream()
            .filter(
                one -> one.getValue().content().equals(content) && one.getValue().mayBeRetried())
            .map(Map.Entry::getKey)
            .findFirst()
            .or(() -> orphans.stream().filter(id -> !attempts.containsKey(id)).findFirst())
            .orElseGet(
                () -> server + process + "." + ++lastNumber + (isAbandoned ? ABANDONED : ""));
    attempts.putLast(requestId, new Attempt(content, now, Optional.of(connection), false));
    return requestId;
  }

  /// Records that an attempt has ended. Does nothing if a retry on another connection has taken
  /// over its request id.
  private synchronized void end(
      String requestId, ClientConnection connection, boolean hasResponse) {
    attempts.computeIfPresent(
        requestId,
        (_, attempt) ->
            attempt.waiting().equals(Optional.of(connection))
                ? new Attempt(attempt.content(), attempt.time(), Optional.empty(), hasResponse)
                : attempt);
  }

  private OkPayload written(long id) {
    return new OkPayload.Written(consistency.indexOf(id), OptionalInt.empty());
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
          connection, RequestHeader.PLAIN, command, pending, System.nanoTime());
      try {
        Outcome outcome = pending.await().outcome();
        if (outcome instanceof Outcome.Rejected rejected) {
          throw RequestRejectedException.of(rejected);
        }
        return written(outcome.id());
      } catch (RequestRejectedException e) {
        if (e.code() != ErrorCode.TIMEOUT
            || connection.isAbandoned()
            || System.nanoTime() - deadline >= 0) {
          throw e;
        }
      }
    }
  }
}
