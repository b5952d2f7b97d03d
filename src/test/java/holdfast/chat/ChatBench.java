package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomRole;
import java.util.List;
import java.util.Optional;

/// A test harness for the state machine. It assigns each command the next id, a time and a unique
/// request id.
public final class ChatBench {
  static final long START_MS = 1_000_000;

  public final MemoryChatState state = new MemoryChatState();
  private final ChatLimits limits;
  private ChatMachine machine;
  private long lastId;
  private long now = START_MS;

  public ChatBench(ChatLimits limits) {
    this.limits = limits;
    machine = new ChatMachine(state, limits);
  }

  ChatBench() {
    this(ChatLimits.defaults());
  }

  static Digest payload(String content) {
    return Digest.of(Digest.bytesOf(content));
  }

  /// Returns the key of a request by `account` with the given content.
  public static RequestKey request(long account, String requestId, String content) {
    return new RequestKey(account, Optional.empty(), requestId, payload(content));
  }

  static RequestKey registration(String username, String requestId) {
    return new RequestKey(0, Optional.of(username), requestId, payload(username));
  }

  public ChatMachine machine() {
    return machine;
  }

  /// Returns the event of a room change at `START_MS`.
  static ChatEvent.RoomChanged changed(
      long id, int part, long room, ChatEvent.RoomChange change, long account, long by) {
    return changed(id, part, room, change, account, by, new RoomChangeDetail.None());
  }

  static ChatEvent.RoomChanged changed(
      long id,
      int part,
      long room,
      ChatEvent.RoomChange change,
      long account,
      long by,
      RoomChangeDetail detail) {
    return new ChatEvent.RoomChanged(id, part, room, change, account, by, detail, START_MS);
  }

  public long now() {
    return now;
  }

  public long lastId() {
    return lastId;
  }

  public void pass(long ms) {
    now += ms;
  }

  /// Recreates the machine from the stored rows, as after a crash.
  public void restart() {
    machine = new ChatMachine(state, limits);
  }

  public ApplyResult apply(Command command) {
    lastId++;
    return machine.apply(lastId, command);
  }

  public Optional<ChatMachine.EarlierRequest> remembered(RequestKey key) {
    return machine.findEarlier(key);
  }

  /// Registers `name` and returns the account's id.
  public long account(String name) {
    return register(name).outcome().id();
  }

  ApplyResult register(String name) {
    return apply(TestCommands.register(now, registration(name, "r"), "hash of " + name));
  }

  ApplyResult send(long from, ConversationId conversation, String text) {
    return send(own(from), conversation, text, Optional.empty());
  }

  ApplyResult send(
      RequestKey request, ConversationId conversation, String text, Optional<Long> reply) {
    return apply(TestCommands.send(now, request, conversation, text, reply));
  }

  ApplyResult markRead(long account, ConversationId conversation, long message) {
    return apply(new Command.MarkRead(now, own(account), conversation, message));
  }

  ApplyResult create(long account, String room) {
    return apply(new Command.CreateRoom(now, own(account), room, "", false));
  }

  ApplyResult createPrivate(long account, String room) {
    return apply(new Command.CreateRoom(now, own(account), room, "", true));
  }

  ApplyResult join(long account, long room) {
    return apply(new Command.JoinRoom(now, own(account), room));
  }

  ApplyResult leave(long account, long room) {
    return apply(TestCommands.leaveRoom(now, own(account), room));
  }

  ApplyResult logoutAll(long account) {
    return apply(new Command.LogoutAll(now, own(account)));
  }

  /// Changes the account's password hash from `old` to `hash`.
  ApplyResult setPassword(long account, String old, String hash) {
    return apply(new Command.SetPassword(now, own(account), hash, payload(old)));
  }

  ApplyResult delete(long account) {
    Digest verified = state.account(account).orElseThrow().passwordDigest();
    return apply(new Command.DeleteAccount(now, own(account), verified));
  }

  ApplyResult prefer(long account, String name, Optional<String> value) {
    return apply(new Command.SetPreference(now, own(account), name, value));
  }

  ApplyResult block(long account, long blocked) {
    return apply(new Command.Block(now, own(account), blocked));
  }

  ApplyResult unblock(long account, long blocked) {
    return apply(new Command.Unblock(now, own(account), blocked));
  }

  ApplyResult invite(long by, long room, long account) {
    return apply(new Command.Invite(now, own(by), room, account));
  }

  ApplyResult kick(long by, long room, long account) {
    return apply(TestCommands.kick(now, own(by), room, account));
  }

  ApplyResult ban(long by, long room, long account) {
    return apply(new Command.Ban(now, own(by), room, account));
  }

  ApplyResult unban(long by, long room, long account) {
    return apply(new Command.Unban(now, own(by), room, account));
  }

  ApplyResult setRole(long by, long room, long account, RoomRole role) {
    return apply(new Command.SetRole(now, own(by), room, account, role));
  }

  ApplyResult pin(long by, long room, long message, boolean remove) {
    return apply(new Command.Pin(now, own(by), room, message, remove));
  }

  ApplyResult setTopic(long by, long room, String topic) {
    return apply(new Command.SetTopic(now, own(by), room, topic));
  }

  /// Returns the rejection code, and fails if the command was not rejected.
  static RejectionCode rejection(ApplyResult applied) {
    return assertInstanceOf(Outcome.Rejected.class, applied.outcome()).code();
  }

  static List<RoomChange> changes(ApplyResult applied) {
    return applied.events().stream().map(e -> ((ChatEvent.RoomChanged) e).change()).toList();
  }

  RequestKey own(long account) {
    return request(account, "own-" + (lastId + 1), "");
  }
}
