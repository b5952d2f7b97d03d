package holdfast.service.push;

import com.fasterxml.jackson.annotation.JsonInclude;
import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.LoginSession.Subscription;
import holdfast.chat.model.Message;
import holdfast.chat.model.Preferences;
import holdfast.chat.model.RequestKey;
import holdfast.node.Node;
import holdfast.node.host.Workers;
import holdfast.node.status.ClusterView;
import holdfast.node.status.ClusterViews;
import holdfast.service.push.PushQueue.Delivery;
import holdfast.service.push.PushQueue.Notification;
import holdfast.session.Clients;
import holdfast.session.NameCache;
import holdfast.session.Presence;
import holdfast.storage.Reads;
import holdfast.storage.RejectedReadException;
import holdfast.storage.chat.PushReads.Receiver;
import holdfast.util.LogThrottle;
import holdfast.wire.Json;
import holdfast.wire.peer.PeerFrame.PushProgress;
import java.io.IOException;
import java.net.URI;
import java.text.BreakIterator;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends push notifications for new messages while this server is primary. It polls the database
/// for committed messages, so it adds no work to the write path. Heartbeats carry its progress to
/// the backups, so that the next primary can continue where the previous primary stopped. The next
/// primary may resend the notifications of the last second, but the web client's service worker
/// shows duplicates without alerting the user again.
public final class PushSender implements Workers.Work {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /// How far back a new primary looks for messages to send notifications about, if it does not know
  /// the previous primary's progress. That is the case after all servers have restarted.
  private static final Duration LOOK_BACK = Duration.ofMinutes(2);

  /// The back-off after each failed attempt, unless the push service sends `Retry-After`.
  private static final List<Duration> RETRY_DELAYS =
      List.of(Duration.ofSeconds(5), Duration.ofSeconds(30), Duration.ofMinutes(3));

  private static final Duration RETRY_AFTER_MAX = Duration.ofMinutes(10);

  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);
  private static final int TEXT_CHARACTERS_MAX = 160;

  /// The HTTP statuses that mean that a subscription no longer exists.
  private static final Set<Integer> GONE = Set.of(404, 410);

  /// The HTTP statuses below 500 that ask for a later attempt. Microsoft throttles with 406.
  private static final Set<Integer> BUSY = Set.of(406, 408, 429);

  private static final int REDIRECTS_FROM = 300;
  private static final int SERVER_ERRORS_FROM = 500;

  private static final Logger log = LoggerFactory.getLogger(PushSender.class);

  private final Duration unreadDelay;
  private final Duration tokenLifetime;
  private final WebPush webPush;
  private final Reads reads;
  private final NameCache names;
  private final Presence presence;
  private final ClusterViews views;
  private final Consumer<Command> propose;
  private final LogThrottle failures = new LogThrottle(LOG_INTERVAL);
  private final ServiceHealth health = new ServiceHealth();
  private final ExecutorService deliveries = Executors.newVirtualThreadPerTaskExecutor();

  /// Results of deliveries, waiting for this worker's thread to apply them to the queue.
  private final Queue<Runnable> results = new ConcurrentLinkedQueue<>();

  /// The notifications to send. Present only while this server is primary in `term`.
  private Optional<PushQueue> queue = Optional.empty();

  private long term;

  /// The parameters that tests override.
  ///
  /// @param isService tests whether requests may be sent to an endpoint
  /// @param unreadDelay how long a message must stay unread before a connected receiver is notified
  public record Settings(Predicate<URI> isService, Duration unreadDelay) {
    public static final Settings DEFAULT =
        new Settings(WebPush::isKnownService, Duration.ofSeconds(20));
  }

  /// @param unreadDelay see `Settings`
  public PushSender(
      Node node, Clients clients, WebPush webPush, Duration unreadDelay, Duration tokenLifetime) {
    this.unreadDelay = unreadDelay;
    this.tokenLifetime = tokenLifetime;
    this.webPush = webPush;
    this.reads = node.reads();
    this.names = clients.names();
    this.presence = clients.presence();
    this.views = node.views();
    this.propose = node.executor()::propose;
  }

  /// Returns the warning for STATUS if a push service is losing notifications.
  public Optional<String> warning() {
    return health.warning(views.time());
  }

  @Override
  public long step() {
    while (!results.isEmpty()) {
      results.remove().run();
    }
    ClusterView view = views.current();
    if (!view.isPrimary() || view.term() != term) {
      queue = Optional.empty();
      term = view.term();
    }
    try {
      if (view.isPrimary()) {
        send();
      }
    } catch (RuntimeException e) {
      onFailure(e);
    }
    return POLL_INTERVAL.toNanos();
  }

  private void send() {
    long applied = reads.appliedId();
    if (queue.isEmpty()) {
      queue = Optional.of(new PushQueue(inherited(applied), unreadDelay));
    }
    PushQueue own = queue.get();
    while (own.cursor() < applied) {
      own.add(reads.runWithoutWaiting(view -> view.push().after(own.cursor(), applied)));
    }
    for (Delivery delivery : own.start(views.time(), presence::isOnline)) {
      deliveries.execute(() -> {
        Optional<Notification> retry = deliver(delivery);
        results.add(() -> own.finish(delivery, retry));
      });
    }
    views.onPushProgress(own.progress());
  }

  private PushProgress inherited(long applied) {
    long since = views.time() - LOOK_BACK.toMillis();
    return views
        .pushProgress()
        .orElseGet(() ->
            new PushProgress(
                reads.runWithoutWaiting(view -> view.push().lastBefore(since, applied)),
                List.of()));
  }

  // ---- on the virtual thread of a delivery

  /// Sends the newest of the delivery's notifications that is still relevant. Returns the
  /// notification to retry, if any.
  private Optional<Notification> deliver(Delivery delivery) {
    try {
      for (Notification notification : delivery.notifications()) {
        Optional<byte[]> payload = payload(notification.receiver());
        if (payload.isPresent()) {
          return sendToDevices(notification, payload.get());
        }
      }
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    } catch (RuntimeException e) {
      onFailure(e);
      Notification newest = delivery.notifications().getFirst();
      return retry(newest, newest.served(), Optional.empty());
    }
  }

  /// Builds the payload for the service worker. Returns empty if the notification is no longer
  /// needed. That is the case if the message is too old, has been read or deleted, or comes from a
  /// blocked or ignored account. It is also the case if the receiver has muted the conversation or
  /// left the room.
  private Optional<byte[]> payload(Receiver receiver) {
    long account = receiver.account();
    ConversationId conversation = receiver.conversation();
    if (views.time() - receiver.time() > WebPush.TTL.toMillis()
        || (conversation.isRoom()
            ? reads.member(conversation.roomId(), account).isEmpty()
            : !conversation.isDirectOf(account))) {
      return Optional.empty();
    }
    String name = nameOf(conversation, account);
    if (reads.preference(account, Preferences.MUTE + name).isPresent()) {
      return Optional.empty();
    }
    boolean hasText = !reads.preference(account, "notify.text").equals(Optional.of("off"));
    List<String> ignored = Preferences.words(reads.preference(account, Preferences.IGNORE));
    return reads
        .run(view -> view.messages().at(conversation, receiver.seq()))
        .filter(message ->
            !message.deleted()
                && !reads.run(view -> view.rows().blocked(account)).contains(message.sender()))
        .filter(message -> reads.run(view -> view.threads().isUnread(account, message)))
        .filter(message -> !ignored.contains(names.accountName(message.sender())))
        .map(message -> payload(account, name, message, hasText));
  }

  private String nameOf(ConversationId conversation, long account) {
    return conversation.isRoom()
        ? names.roomName(conversation.roomId())
        : "@" + names.accountName(conversation.other(account));
  }

  /// The JSON that the web client's service worker receives.
  ///
  /// @param name the sender's real name
  /// @param title the room's title
  /// @param revised the messages whose earlier notifications the worker closes or blanks
  private record Payload(
      String conversation,
      long seq,
      String sender,
      long time,
      Optional<String> name,
      Optional<String> text,
      Optional<String> title,
      Optional<Long> edited,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Revised> revised) {}

  private record Revised(String conversation, long seq, Optional<Long> edited) {}

  private byte[] payload(long account, String conversation, Message message, boolean hasText) {
    String sender = names.accountName(message.sender());
    Optional<String> name =
        reads.run(view -> view.lists().profiles(account, List.of(sender), false)).stream()
            .flatMap(profile -> profile.name().stream())
            .findFirst();
    Optional<String> text = hasText ? Optional.of(shortened(message.text())) : Optional.empty();
    Optional<String> title =
        Optional.of(message.conversation())
            .filter(ConversationId::isRoom)
            .map(room -> reads.run(view -> view.rows().roomOptions(room.roomId())).title())
            .filter(found -> !found.isEmpty());
    Optional<Long> edited = Optional.of(message.edited()).filter(time -> time > 0);
    List<Revised> revised =
        reads.run(view -> view.push().revisions(account)).stream()
            .map(one -> new Revised(nameOf(one.conversation(), account), one.seq(), one.edited()))
            .toList();
    return Json.write(
        new Payload(
            conversation,
            message.seq(),
            sender,
            message.time(),
            name,
            text,
            title,
            edited,
            revised));
  }

  private static String shortened(String text) {
    if (text.length() <= TEXT_CHARACTERS_MAX) {
      return text;
    }
    BreakIterator graphemes = BreakIterator.getCharacterInstance(Locale.ROOT);
    graphemes.setText(text);
    return text.substring(0, graphemes.preceding(TEXT_CHARACTERS_MAX)) + "…";
  }

  private Optional<Notification> sendToDevices(Notification notification, byte[] payload)
      throws InterruptedException {
    Receiver receiver = notification.receiver();
    String topic = receiver.conversation().low() + " " + receiver.conversation().high();
    Set<Long> served = new HashSet<>(notification.served());
    Optional<Duration> retryAfter = Optional.empty();
    boolean hasFailed = false;
    Optional<Account> account =
        reads.account(receiver.account()).filter(found -> !reads.ssoPolicy().suspends(found));
    if (account.isEmpty()) {
      return Optional.empty();
    }
    long lifetimeMs = account.get().tokenLifetimeMs(tokenLifetime.toMillis());
    for (LoginSession session : reads.run(view -> view.rows().sessions(receiver.account()))) {
      boolean isExpired = views.time() - session.begin() > lifetimeMs;
      if (session.subscription().isEmpty() || isExpired || served.contains(session.id())) {
        continue;
      }
      Subscription device = session.subscription().get();
      URI endpoint = URI.create(device.endpoint());
      boolean isLastAttempt = notification.failures() == RETRY_DELAYS.size();
      try {
        WebPush.Response response = webPush.send(device, topic, payload, views.time());
        int status = response.status();
        boolean isTemporary = BUSY.contains(status) || status >= SERVER_ERRORS_FROM;
        if (status < REDIRECTS_FROM) {
          health.onAccepted(endpoint);
        } else if (GONE.contains(status)) {
          unsubscribe(receiver.account(), device);
        } else {
          health.onRejected(endpoint, response, isLastAttempt || !isTemporary, views.time());
        }
        if (isTemporary) {
          hasFailed = true;
          retryAfter =
              Stream.concat(retryAfter.stream(), response.retryAfter().stream())
                  .max(Duration::compareTo);
        } else {
          served.add(session.id());
        }
      } catch (IOException e) {
        hasFailed = true;
        health.onUnreachable(endpoint, e.getMessage(), isLastAttempt, views.time());
      }
    }
    return hasFailed ? retry(notification, served, retryAfter) : Optional.empty();
  }

  private void unsubscribe(long account, Subscription device) {
    Digest digest = Digest.of(Digest.bytesOf(device.endpoint()));
    RequestKey key = new RequestKey(account, Optional.empty(), "~" + UUID.randomUUID(), digest);
    // The argument 0 is a placeholder for the command's timestamp, which the primary assigns. A
    // lost proposal is harmless: the next notification to this device fails in the same way, and
    // the command is proposed again.
    propose.accept(new Command.EndPush(0, key, device.endpoint()));
  }

  private Optional<Notification> retry(
      Notification failed, Set<Long> served, Optional<Duration> retryAfter) {
    if (failed.failures() >= RETRY_DELAYS.size()) {
      return Optional.empty();
    }
    Duration delay = retryAfter.orElse(RETRY_DELAYS.get(failed.failures()));
    long notBefore = views.time() + Math.min(delay.toMillis(), RETRY_AFTER_MAX.toMillis());
    return Optional.of(
        new Notification(failed.receiver(), failed.failures() + 1, notBefore, served));
  }

  /// Logs a failure, except for rejected reads, which are normal while the server is busy or
  /// stopping.
  private void onFailure(RuntimeException failure) {
    if (!(failure instanceof RejectedReadException) && !Thread.currentThread().isInterrupted()) {
      failures
          .next(System.nanoTime())
          .ifPresent(more ->
              log.warn("push notifications are delayed by an unexpected error{}", more, failure));
    }
  }

  @Override
  public void close() {
    deliveries.shutdownNow();
    webPush.close();
  }
}
