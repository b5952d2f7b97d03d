package holdfast.storage;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomRole;
import holdfast.storage.chat.ChatModel;
import holdfast.wire.CommandCodec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// Generates random commands of every kind. They use only a few accounts and rooms, so that they
/// interact. Most of them succeed.
public final class RandomChat {
  private static final List<RoomRole> ROLES = List.of(RoomRole.values());
  static final List<String> WORDS =
      List.of("octopus", "Octopuses", "über", "don't", "東京", "a-b", "long-lived", "octo");

  /// From this time on, members are sometimes outside the voter list, so that requests are retained
  /// longer.
  private static final long FREEZE_FROM_MS = 150_000;

  /// The length of an occasional idle period, after which all remembered requests have expired.
  private static final long SILENCE_MS = StoreFixture.LIMITS.requestAgeMs() + 1;

  private final RandomGenerator random;
  private final ChatModel model;
  private long time = 1_000;
  private long requests;

  public RandomChat(RandomGenerator random, ChatModel model) {
    this.random = random;
    this.model = model;
  }

  public Command next() {
    time += random.nextInt(80) == 0 ? SILENCE_MS : random.nextInt(40);
    requests++;
    if (model.accountIds().size() < 3) {
      return register();
    }
    long actor = pick(model.accountIds());
    RequestKey request = request(actor);
    return switch (random.nextInt(44)) {
      case 0 -> register();
      case 1 ->
          requests % 3 == 0 || model.state().commandVersion() < Command.VERSION_1_6
              ? new Command.LogoutAll(time, request)
              : rename(request);
      case 2 -> new Command.Seen(time, List.of(actor, pick(model.accountIds())));
      case 3 ->
          new Command.CreateRoom(
              time, request, "#r" + random.nextInt(6), "t?", random.nextInt(3) == 0);
      case 4, 5 -> new Command.JoinRoom(time, request, room());
      case 6 ->
          random.nextInt(4) == 0 && model.state().commandVersion() >= Command.VERSION_1_5
              ? new Command.DeleteRoom(time, request, roomOf(actor))
              : new Command.LeaveRoom(time, request, roomOf(actor), reason());
      case 7, 8, 9 -> {
        ConversationId conversation = conversation(actor);
        yield new Command.MarkRead(time, request, conversation, messageIn(conversation));
      }
      case 10 -> members();
      case 11, 36, 37, 38 -> reply(request, conversation(actor));
      case 39 -> flag(request, conversation(actor));
      case 13 ->
          requests % 2 == 0 && model.state().commandVersion() >= Command.VERSION_1_6
              ? joining(request, actor)
              : new Command.Invite(time, request, roomOf(actor), pick(model.accountIds()));
      case 12 -> new Command.Invite(time, request, roomOf(actor), pick(model.accountIds()));
      case 14 -> kick(request, roomOf(actor));
      case 15 ->
          new Command.SetRole(
              time,
              request,
              roomOf(actor),
              pick(model.accountIds()),
              ROLES.get(random.nextInt(ROLES.size())));
      case 16 -> pin(request, roomOf(actor));
      case 17 -> describe(request, roomOf(actor));
      case 18, 19 -> block(request, pick(model.accountIds()));
      case 20 -> preference(request);
      case 21 -> new Command.SetPassword(time, request, "hash " + requests, passwordOf(actor));
      case 22 ->
          isGuest(actor) || random.nextInt(3) == 0
              ? new Command.DeleteAccount(time, request, passwordOf(actor))
              : new Command.Noop();
      case 23 -> {
        ConversationId conversation = conversation(actor);
        yield new Command.Edit(
            time, request, conversation, messageIn(conversation), text() + " edited");
      }
      case 24, 25 -> delete(request, conversation(actor));
      case 26, 27 -> {
        ConversationId conversation = conversation(actor);
        String emoji = List.of("👍", "🐙", ":)").get(random.nextInt(3));
        yield new Command.React(
            time, request, conversation, messageIn(conversation), emoji, random.nextInt(3) == 0);
      }
      case 28, 29 -> ban(request, roomOf(actor), pick(model.accountIds()));
      case 33, 34 -> purge();
      case 40, 41 -> expire();
      case 42 -> clear();
      case 35 -> session(request, actor);
      case 30, 31, 32 -> random.nextInt(3) == 0 ? byOperator() : inviteCode(request, roomOf(actor));
      default -> TestCommands.send(time, request, conversation(actor), text(), Optional.empty());
    };
  }

  private Command joining(RequestKey request, long actor) {
    List<Long> accounts = List.of(pick(model.accountIds()), pick(model.accountIds()));
    return switch (random.nextInt(4)) {
      case 0 -> new Command.AddMembers(time, request, roomOf(actor), accounts);
      case 1 -> new Command.AddAccounts(time, request(0), room(), accounts);
      case 2 -> new Command.SetDefaultRoom(time, request(0), room(), random.nextInt(4) == 0);
      default ->
          new Command.SetRoom(
              time,
              request,
              roomOf(actor),
              Optional.empty(),
              Optional.empty(),
              Optional.of(random.nextBoolean()));
    };
  }

  /// Returns a reply in the form of either command version.
  private Command reply(RequestKey request, ConversationId conversation) {
    Audience audience =
        new Audience(
            List.of(pick(model.accountIds()), pick(model.accountIds())), random.nextInt(6) == 0);
    return new Command.Send(
        time,
        request,
        conversation,
        new MessageContent(
            "re",
            random.nextInt(4) == 0,
            List.of(),
            model.state().commandVersion() >= Command.VERSION_1_2 && requests % 3 == 0),
        Optional.of(messageIn(conversation)),
        Optional.of(audience).filter(_ -> random.nextInt(4) > 0),
        Optional.of(requests % 3)
            .filter(_ -> model.state().commandVersion() >= Command.VERSION_1_5));
  }

  private Command flag(RequestKey request, ConversationId conversation) {
    long message = messageIn(conversation);
    return random.nextBoolean()
        ? new Command.MarkSeen(time, request, conversation, List.of(message))
        : new Command.MuteThread(time, request, conversation, message, random.nextInt(3) == 0);
  }

  /// Returns a membership command, which occasionally raises the command version to a fictitious
  /// next one.
  private Command members() {
    int version = CommandCodec.VERSION + (random.nextInt(4) > 0 ? 0 : random.nextInt(2));
    return new Command.Members(time, time >= FREEZE_FROM_MS && random.nextInt(3) == 0, version);
  }

  /// Sets a preference or, occasionally, the profile.
  private Command preference(RequestKey request) {
    int which = random.nextInt(5);
    Optional<String> value =
        random.nextInt(3) == 0 ? Optional.empty() : Optional.of("v" + requests);
    return requests % 4 == 0
        ? new Command.SetProfile(time, request, Optional.of("N" + which), "n" + which, value)
        : new Command.SetPreference(time, request, "p" + which, value);
  }

  private Command kick(RequestKey request, long room) {
    return new Command.Kick(time, request, room, pick(model.accountIds()), reason());
  }

  private Optional<String> reason() {
    return random.nextBoolean() ? Optional.of("spam") : Optional.empty();
  }

  /// Returns a purge, usually of a conversation that is no longer readable.
  private Command purge() {
    List<ConversationId> all = model.conversations();
    List<ConversationId> ended = all.stream().filter(model::isEnded).toList();
    List<ConversationId> some = ended.isEmpty() || random.nextInt(8) == 0 ? all : ended;
    ConversationId conversation = some.get(random.nextInt(some.size()));
    List<Long> oldest =
        model.messagesOf(conversation).stream()
            .map(Message::id)
            .limit(1 + random.nextInt(5))
            .toList();
    return new Command.Purge(time, conversation, oldest);
  }

  /// Returns an expiry of the oldest messages of two conversations, or sets the retention.
  private Command expire() {
    if (model.state().commandVersion() < Command.VERSION_1_5
        || model.state().messages().isEmpty()) {
      return new Command.Noop();
    }
    if (!model.state().retention().isActive()) {
      return new Command.SetRetention(time, request(0), 1);
    }
    List<Message> all = model.state().messages();
    List<Long> oldest = new ArrayList<>();
    for (Message some : List.of(all.getFirst(), all.get(random.nextInt(all.size())))) {
      model.messagesOf(some.conversation()).stream()
          .limit(1 + random.nextInt(5))
          .forEach(message -> oldest.add(message.id()));
    }
    return new Command.Expire(time, oldest);
  }

  private Command clear() {
    return model.state().commandVersion() < Command.VERSION_1_6
        ? new Command.Noop()
        : new Command.Clear(time, 1 + random.nextInt(60));
  }

  private Command session(RequestKey request, long account) {
    long generation = model.state().account(account).orElseThrow().generation();
    long session = 1L + random.nextInt(9);
    long other = random.nextInt(9);
    String endpoint = "https://push/" + other;
    return switch (random.nextInt(6)) {
      case 4 ->
          new Command.SetPush(
              time,
              request,
              session,
              Optional.of(new LoginSession.Subscription(endpoint, "key", "secret"))
                  .filter(_ -> other > 0));
      case 5 -> new Command.EndPush(time, request, endpoint);
      case 0 -> new Command.EndSession(time, request, session, other);
      case 1 -> new Command.EndAccountSession(time, request(0), account, session);
      case 2 ->
          new Command.UseTicket(
              time, request, generation, session, other, time + random.nextInt(-5, 50), "console");
      default ->
          new Command.Sessions(
              time,
              List.of(new Command.SeenSession(account, generation, session, "browser", time)));
    };
  }

  /// Renames an account or a room, often to a name that is or was taken.
  private Command rename(RequestKey request) {
    long actor = request.account();
    return requests % 3 == 1
        ? new Command.RenameAccount(time, request(0), actor, "renamed" + random.nextInt(4))
        : new Command.RenameRoom(
            time,
            requests % 2 == 0 ? request : request(0),
            roomOf(actor),
            "#r" + random.nextInt(9));
  }

  private Command describe(RequestKey request, long room) {
    return random.nextInt(4) > 0
        ? new Command.SetTopic(time, request, room, "t" + random.nextInt(9))
        : new Command.SetPrivate(time, request, room, random.nextBoolean());
  }

  private Command delete(RequestKey request, ConversationId conversation) {
    List<Long> messages = new ArrayList<>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      messages.add(messageIn(conversation));
    }
    return new Command.Delete(
        time, request, conversation, messages, random.nextInt(3) > 0, reason());
  }

  /// Returns a few words from a small vocabulary, and sometimes a username.
  private String text() {
    StringBuilder text = new StringBuilder("text " + requests);
    for (int i = random.nextInt(4); i > 0; i--) {
      text.append(' ').append(WORDS.get(random.nextInt(WORDS.size())));
    }
    if (random.nextInt(12) == 0) {
      text.append(" @all");
    }
    if (random.nextInt(4) == 0) {
      text.append(" @user").append(random.nextInt(12)).append('.');
    }
    return text.toString();
  }

  private Command pin(RequestKey request, long room) {
    long message = messageIn(ConversationId.room(room));
    return new Command.Pin(time, request, room, message, random.nextInt(3) == 0);
  }

  private Command block(RequestKey request, long whom) {
    return random.nextBoolean()
        ? new Command.Block(time, request, whom)
        : new Command.Unblock(time, request, whom);
  }

  private Command ban(RequestKey request, long room, long whom) {
    return random.nextBoolean()
        ? new Command.Ban(time, request, room, whom)
        : new Command.Unban(time, request, room, whom);
  }

  private Command inviteCode(RequestKey request, long room) {
    return random.nextBoolean()
        ? new Command.SetInviteCode(time, request, code(), room, random.nextInt(3), 1)
        : new Command.UseInviteCode(time, request, code());
  }

  private Command byOperator() {
    long whom = pick(model.accountIds());
    RequestKey request = request(0);
    if (requests % 3 == 0 && model.state().commandVersion() >= Command.VERSION_1_6) {
      return new Command.SetHold(time, request, room(), requests % 2 == 0);
    }
    return switch (random.nextInt(9)) {
      case 5 -> new Command.GiveRoom(time, request, room(), whom);
      case 2 ->
          new Command.CreateAccount(time, request, "user" + random.nextInt(12), "one-time", false);
      case 3 -> new Command.SetInviteCode(time, request, code(), random.nextInt(2) * room(), 2, 1);
      case 4 -> {
        Registration[] all = Registration.values();
        // Registration is usually open, so that accounts get created.
        yield new Command.SetRegistration(
            time, request, all[random.nextInt(12) % 4 * random.nextInt(2)]);
      }
      case 0 -> new Command.ResetPassword(time, request, whom, "one-time " + requests);
      case 1 -> new Command.Announce(time, request, text(), random.nextInt(2) * 1_000_000L);
      default -> new Command.DisableAccount(time, request, whom, random.nextInt(4) == 0);
    };
  }

  private boolean isGuest(long account) {
    return model.state().account(account).orElseThrow().isGuest();
  }

  private Command register() {
    if (random.nextInt(3) == 0) {
      RequestKey request =
          new RequestKey(0, Optional.of("guest" + random.nextInt(3)), "g" + time, digest("guest"));
      return new Command.EnterAsGuest(time, request);
    }
    List<Long> guests = model.state().guests();
    long guest = guests.isEmpty() || random.nextInt(3) > 0 ? 0 : pick(guests);
    String name =
        guest == 0
            ? "user" + random.nextInt(12)
            : model.state().account(guest).orElseThrow().username();
    String requestId = "r" + random.nextInt(2);
    RequestKey request =
        new RequestKey(0, Optional.of(name), requestId, digest("register " + name));
    return new Command.Register(
        time,
        request,
        "hash of " + name,
        random.nextInt(3) == 0 ? Optional.of(code()) : Optional.empty(),
        guest,
        random.nextInt(4) > 0);
  }

  /// Returns the digest of a code from a small set.
  private Digest code() {
    return digest("code " + random.nextInt(6));
  }

  private RequestKey request(long actor) {
    // The request id is sometimes a duplicate, and sometimes has a character outside the Basic
    // Multilingual Plane.
    long number = random.nextInt(12) == 0 ? random.nextLong(requests) : requests;
    String id = number % 7 == 0 ? "\ud83d\ude00-" + number : "id-" + number;
    // Occasionally, the client is far behind.
    long since = Math.max(0, model.lastId() - random.nextInt(random.nextInt(6) == 0 ? 600 : 60));
    return new RequestKey(
        actor,
        Optional.empty(),
        id,
        digest("content"),
        random.nextBoolean() ? Optional.of(since) : Optional.empty());
  }

  private ConversationId conversation(long actor) {
    List<Long> rooms = model.state().roomsOf(actor);
    return rooms.isEmpty() || random.nextBoolean()
        ? ConversationId.direct(actor, pick(model.accountIds()))
        : ConversationId.room(pick(rooms));
  }

  /// Returns the digest of a password, usually the account's correct one.
  private Digest passwordOf(long account) {
    return random.nextInt(6) == 0
        ? digest("another")
        : model.state().account(account).orElseThrow().passwordDigest();
  }

  /// Returns a room, usually one that the account is a member of.
  private long roomOf(long account) {
    List<Long> rooms = model.state().roomsOf(account);
    return rooms.isEmpty() || random.nextInt(8) == 0 ? room() : pick(rooms);
  }

  private long room() {
    return model.roomIds().isEmpty() ? 1 : pick(model.roomIds());
  }

  /// Returns a message of the conversation, or 0 if it has none.
  private long messageIn(ConversationId conversation) {
    List<Message> messages = model.messagesOf(conversation);
    return messages.isEmpty() ? 0 : messages.get(random.nextInt(messages.size())).id();
  }

  private long pick(List<Long> ids) {
    return ids.get(random.nextInt(ids.size()));
  }

  private static Digest digest(String text) {
    return Digest.of(text.getBytes(StandardCharsets.UTF_8));
  }
}
