package holdfast.chat;

import holdfast.chat.dedup.DedupEntry;
import holdfast.chat.dedup.DedupFreeze;
import holdfast.chat.dedup.RequestAges;
import holdfast.chat.dedup.RequestTable;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Retention;
import holdfast.chat.model.Timelines;
import holdfast.util.Check;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// The replicated state machine. It applies commands in log order to a [ChatState], each request at
/// most once, and returns outcomes and events. It has no clock and no random source, and never
/// depends on the iteration order of a map, so every server computes the same rows, outcomes and
/// events.
///
/// It also owns the deduplication table, which it rebuilds from the state's newest rows. After
/// applied commands are rolled back, a new machine must be created from the remaining state.
public final class ChatMachine {
  private static final String TOO_OLD =
      "this request was first sent too long ago, so it is no longer known whether it took effect;"
          + " check, and if it did not, send it with a new request_id";

  /// The message for an [EarlierRequest.Conflict].
  public static final String ID_REUSED =
      "this request_id was already used for a request with different content, whose outcome stands;"
          + " a retry must repeat that content, and only a new write may use a new request_id";

  private static final String REVOKED = "this session has been signed out; sign in again";

  /// Replaces the message of a duplicate's rejection if that names an erased account.
  public static final String REJECTED_EARLIER = "this request was rejected when it was first sent";

  private static final Pattern USERNAME = Pattern.compile("[a-z0-9_.-]+");

  private final ChatState state;
  private final ChatRules rules;
  private final RequestTable requests;
  private final long requestAgeMs;

  /// The timeline of the last applied command.
  private long timeline;

  /// Creates a machine from the current content of `state`. `limits` must be the same on every
  /// server.
  public ChatMachine(ChatState state, ChatLimits limits) {
    this.state = state;
    this.rules = new ChatRules(state, limits);
    this.requestAgeMs = limits.requestAgeMs();
    this.timeline = state.timelines().latest();
    this.requests = new RequestTable(limits);
    requests.setFreeze(state.dedupFreeze());
    long since = state.dedupFreeze().retentionStart(state.time(), requestAgeMs);
    requests.fill(into -> state.newestRequests(since, limits.requestsKept(), into));
  }

  /// Migrates a restored state to command version 6, unless it has that version.
  public static void upgradeOffline(ChatState state) {
    if (state.commandVersion() < Command.VERSION_1_6) {
      state.setCommandVersion(Command.VERSION_1_6);
      new ChatRules(state, ChatLimits.defaults()).onVersionRaised();
    }
  }

  /// Applies an operator's write to a restored state by its own rule alone: it is neither
  /// deduplicated nor audited, and works in read-only mode. `id` is as in [#disableOffline].
  public static Outcome applyOffline(ChatState state, long id, Command.Write write) {
    return new ChatRules(state, ChatLimits.defaults())
        .apply(new ChatChange(id, write.time()), 0, write);
  }

  /// Disables an account in a restored state, which has no log and no valid login tokens yet.
  ///
  /// @param id an id after the last applied one. The caller must delete the events stored under it
  public static void disableOffline(ChatState state, long id, long account, long time) {
    new ChatRules(state, ChatLimits.defaults()).disableOffline(new ChatChange(id, time), account);
  }

  /// Applies the next command of the log.
  public ApplyResult apply(long id, Command command) {
    Check.that(id > 0, "command id %d is not positive", id);
    if (EntryId.timelineOf(id) != timeline) {
      state.addTimeline(id);
      timeline = EntryId.timelineOf(id);
    }
    return switch (command) {
      case Command.Noop() -> done(id);
      case Command.Found(long time, String clusterId, byte[] tokenKey, int version) -> {
        advanceTime(time);
        raiseCommandVersion(version);
        state.setClusterIdentity(clusterId, tokenKey);
        yield done(id);
      }
      case Command.Members(long time, boolean outside, int version) -> {
        raiseCommandVersion(version);
        updateFreeze(id, advanceTime(time), outside);
        yield done(id);
      }
      case Command.Seen(long time, List<Long> accounts) -> {
        rules.seen(accounts, advanceTime(time));
        yield done(id);
      }
      case Command.Sessions(long time, List<Command.SeenSession> sessions) -> {
        rules.sessionsSeen(sessions, advanceTime(time));
        yield done(id);
      }
      case Command.Purge(long time, ConversationId conversation, List<Long> messages) -> {
        long since = state.dedupFreeze().retentionStart(advanceTime(time), requestAgeMs);
        // Skip the purge while a cluster member that lost its vote may still return with writes
        // from another timeline. Those writes will be replayed, and may refer to the messages to be
        // purged.
        if (!state.dedupFreeze().outside()) {
          rules.purge(id, conversation, messages, since);
        }
        yield done(id);
      }
      case Command.Expire(long time, List<Long> messages) -> {
        ChatChange change = new ChatChange(id, advanceTime(time));
        // As for a purge.
        if (!state.dedupFreeze().outside()) {
          rules.expire(
              change, messages, state.dedupFreeze().retentionStart(change.time(), requestAgeMs));
        }
        yield new ApplyResult(change.done(), false, change.events());
      }
      case Command.Clear(long time, int count) -> {
        advanceTime(time);
        new ClearingRules(state, requestAgeMs).clear(id, count);
        yield done(id);
      }
      case Command.Write write -> applyWrite(id, advanceTime(write.time()), write);
    };
  }

  /// Looks up an earlier request with this key, so that a server can respond to a duplicate without
  /// proposing it. Expiry is judged by the time of the last applied command. An empty result does
  /// not prove that the request is new: it may be in the log but not applied yet.
  public Optional<EarlierRequest> findEarlier(RequestKey key) {
    return requests
        .find(DedupEntry.keyOf(key), key.payload(), state.time())
        .map(this::toEarlierRequest);
  }

  /// Returns whether the state has this login session, even if it has ended.
  public boolean hasLoginSession(long account, long session) {
    return state.loginSession(account, session).isPresent();
  }

  /// Returns a rejection message if the deduplication table can no longer tell whether this request
  /// is a duplicate. That is the case if the table has dropped any request that was applied after
  /// the command `key.since()`, because the dropped request may have been an earlier attempt.
  /// Returns empty if no request from that period was dropped, or if the key has no `since`.
  public Optional<String> checkForgotten(RequestKey key) {
    return key.since()
        .filter(since -> !requests.hasAllAfter(comparableId(since), state.time()))
        .map(_ -> TOO_OLD);
  }

  /// Returns an id that can be compared with the ids of applied commands. Normally that is `id`
  /// itself. The result is 0 if the command `id` is on a lost timeline, or on a timeline that this
  /// state has not reached yet. The order of such a command is unknown, so the safe choice is to
  /// treat it as older than every applied command.
  private long comparableId(long id) {
    Timelines timelines = state.timelines();
    return timelines.isLost(id) || timelines.isAhead(id) ? 0 : id;
  }

  /// Returns whether the deduplication table is nearly full because its entries are not allowed to
  /// expire. Expiry is suspended while a cluster member that lost its vote may still resubmit
  /// writes from another timeline (see [DedupFreeze]).
  ///
  /// A full table evicts its oldest entries despite the suspension. A resubmitted write is then
  /// rejected if it could be a duplicate of an evicted request.
  public boolean isDedupTableFull() {
    return requests.isFullWhileFrozen();
  }

  /// Returns whether an operator has stopped all writes (`Command.SetReadOnly`).
  public boolean isReadOnly() {
    return rules.isReadOnly();
  }

  /// Returns the cluster's command version, which is the newest command version supported by all
  /// cluster members. Commands that need a later command version must not be logged.
  public int commandVersion() {
    return state.commandVersion();
  }

  private void raiseCommandVersion(int version) {
    if (version > state.commandVersion()) {
      state.setCommandVersion(version);
      rules.onVersionRaised();
    }
  }

  private void updateFreeze(long id, long now, boolean outside) {
    DedupFreeze before = state.dedupFreeze();
    DedupFreeze freeze =
        outside ? startFreeze(before, id, now) : before.onAllInside(now, requestAgeMs);
    if (!freeze.equals(before)) {
      state.setDedupFreeze(freeze);
      requests.setFreeze(freeze);
    }
  }

  private DedupFreeze startFreeze(DedupFreeze before, long id, long now) {
    if (before.outside() || state.commandVersion() < Command.VERSION_1_6) {
      return before.onMemberOutside(id, now);
    }
    RequestAges.Frozen frozen =
        RequestAges.ofPreference(state.preference(0, RequestAges.PREFERENCE))
            .freeze(before, id, now, requestAgeMs);
    state.setPreference(0, RequestAges.PREFERENCE, frozen.ages().text());
    return frozen.freeze();
  }

  private EarlierRequest toEarlierRequest(RequestTable.Hit hit) {
    return hit.samePayload()
        ? new EarlierRequest.Duplicate(firstOutcome(hit.id()))
        : new EarlierRequest.Conflict();
  }

  private ApplyResult applyWrite(long id, long time, Command.Write write) {
    DedupEntry request = DedupEntry.of(id, time, write.request());
    Optional<EarlierRequest> before =
        requests.find(request.key(), request.payload(), time).map(this::toEarlierRequest);
    if (before.isPresent()) {
      return switch (before.get()) {
        case EarlierRequest.Duplicate(Outcome first) -> new ApplyResult(first, true, List.of());
        case EarlierRequest.Conflict() ->
            new ApplyResult(
                new Outcome.Rejected(id, RejectionCode.BAD_REQUEST, ID_REUSED), false, List.of());
      };
    }
    if (rules.isFromRevokedLogin(write)) {
      return rejectRevoked(DedupEntry.ofAttempt(id, time, write.request()));
    }
    ChatChange change = new ChatChange(id, time);
    Outcome outcome = decide(change, write);
    // A withdrawal cannot have a new request id, so a rejection must not use it up.
    if (write instanceof Command.Withdraw
        && outcome instanceof Outcome.Rejected
        && state.commandVersion() >= Command.VERSION_1_6) {
      request = DedupEntry.ofAttempt(id, time, write.request());
    }
    // Record the request for deduplication. A request that stored a message needs no separate
    // record, because the message's row already holds the request id and the payload digest.
    if (!(outcome instanceof Outcome.Sent)) {
      state.addRequest(request, outcome);
    }
    requests.add(request);
    return new ApplyResult(outcome, false, change.events());
  }

  /// Applies a write that is not in the deduplication table.
  private Outcome decide(ChatChange change, Command.Write write) {
    RequestKey key = write.request();
    if (write instanceof Command.Send && idOf(key.withdrawal()).isPresent()) {
      return change.reject(RejectionCode.WITHDRAWN, "this message has been withdrawn");
    }
    if (write instanceof Command.Withdraw withdraw) {
      Optional<Long> sent = withdraw.message().or(() -> idOf(key.withdrawn()));
      if (sent.isPresent()) {
        return rules.write(change, new Command.Withdraw(withdraw.time(), key, sent));
      }
    }
    return checkForgotten(key)
        .map(why -> change.reject(RejectionCode.FORGOTTEN, why))
        .orElseGet(() -> rules.write(change, write));
  }

  /// Returns the id of the command that has used the request id of `key`, whatever its content.
  private Optional<Long> idOf(RequestKey key) {
    return requests
        .find(DedupEntry.keyOf(key), key.payload(), state.time())
        .map(RequestTable.Hit::id);
  }

  /// Rejects an attempt by a revoked login. Its request id stays unused, because the user may sign
  /// in again and retry. The rejection is still recorded, so that the attempt is never rescued from
  /// a lost timeline (DESIGN, rule 34).
  private ApplyResult rejectRevoked(DedupEntry attempt) {
    Outcome outcome = new Outcome.Rejected(attempt.id(), RejectionCode.NOT_LOGGED_IN, REVOKED);
    state.addRequest(attempt, outcome);
    requests.add(attempt);
    return new ApplyResult(outcome, false, List.of());
  }

  /// Returns the original outcome of the command `id`.
  private Outcome firstOutcome(long id) {
    Optional<Message> message = state.message(id);
    if (message.isPresent()) {
      Message sent = message.get();
      return new Outcome.Sent(id, sent.conversation(), sent.seq(), sent.time());
    }
    Optional<Outcome> outcome = state.requestOutcome(id);
    Check.that(
        outcome.isPresent(),
        "request %d is in the deduplication table, but its outcome is missing from the database",
        id);
    return outcome.get() instanceof Outcome.Rejected rejected && hasErasedName(rejected.message())
        ? new Outcome.Rejected(id, rejected.code(), REJECTED_EARLIER)
        : outcome.get();
  }

  /// Returns whether a word of the text is a former name of an erased account. Stored outcomes
  /// cannot change, so such a name is withheld until its outcome is cleared.
  private boolean hasErasedName(String text) {
    return state.commandVersion() >= Command.VERSION_1_6
        && USERNAME
            .matcher(text)
            .results()
            .map(MatchResult::group)
            .anyMatch(word -> state.isUsernameTaken(word) && state.accountNamed(word).isEmpty());
  }

  /// Advances the state's time to a command's time, but never backwards. Returns the new time.
  private long advanceTime(long commandTime) {
    long before = state.time();
    long now = Math.max(before, commandTime);
    if (now > before) {
      state.setTime(now);
    }
    if (now - before > Retention.TIME_JUMP_MS) {
      rules.onTimeJump();
    }
    return now;
  }

  private static ApplyResult done(long id) {
    return new ApplyResult(new Outcome.Done(id), false, List.of());
  }

  /// The result of looking up an earlier request.
  public sealed interface EarlierRequest {
    /// The request was applied before, with this outcome.
    record Duplicate(Outcome outcome) implements EarlierRequest {}

    /// The request_id was already used for a request with different content.
    record Conflict() implements EarlierRequest {}
  }

  /// The result of applying one command.
  ///
  /// @param duplicate whether this request was applied before; if so, `outcome` is the outcome of
  ///   the first attempt, and there are no events
  /// @param events the emitted events, ordered by their part numbers
  public record ApplyResult(Outcome outcome, boolean duplicate, List<ChatEvent> events) {
    public ApplyResult {
      events = List.copyOf(events);
    }
  }
}
