package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;
import static holdfast.console.Arguments.room;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.api.RoomTitles;
import holdfast.console.Arguments.BadLineException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// The user's conversations: the stored messages and the unread state of each.
final class Conversations {
  /// How far back a command such as `/edit` looks for its target on a terminal if no message number
  /// is given. Older messages have scrolled off the screen, so the user is unlikely to mean them.
  private static final int RECENT_MESSAGES = 20;

  private final UserInterface ui;
  private final Requests requests;
  private final Preferences preferences;
  private final KnownNames names;
  private final OpenConversation selection;
  private final Consumer<String> onDiscarded;

  private final Map<String, Conversation> conversations = new LinkedHashMap<>();

  private final Map<String, Unread> unread = new LinkedHashMap<>();

  /// One entry for each `/leave` of a script whose event has not arrived.
  private final List<String> leaving = new ArrayList<>();

  /// The user's newest message in the open conversation, which the Up key offers for editing.
  private volatile Optional<HistoryMessage> newestOwn = Optional.empty();

  /// @param onDiscarded is told when a conversation's seqs become invalid
  Conversations(
      UserInterface ui,
      Requests requests,
      Preferences preferences,
      KnownNames names,
      OpenConversation selection,
      Consumer<String> onDiscarded) {
    this.ui = ui;
    this.requests = requests;
    this.preferences = preferences;
    this.names = names;
    this.selection = selection;
    this.onDiscarded = onDiscarded;
  }

  /// Returns the open conversation, or an empty string if none is open.
  String current() {
    return selection.name();
  }

  /// Returns the open conversation, or rejects the line if none is open.
  String requireOpen() {
    String name = current();
    if (name.isEmpty()) {
      throw new BadLineException("No conversation is open. /room #ROOM or /query NAME opens one.");
    }
    return name;
  }

  /// Returns the room with this name or title, or the open room if `word` is empty.
  String roomOr(String word) {
    if (!word.isEmpty()) {
      List<String> matches = RoomTitles.resolve(word, ownRoomTitles());
      return matches.isEmpty() ? room(word) : names.only(matches);
    }
    String name = current();
    if (!name.startsWith("#")) {
      throw new BadLineException(
          (name.isEmpty() ? "No room is open." : name + " is a person, not a room.")
              + " /room #ROOM opens one.");
    }
    return name;
  }

  Conversation get(String name) {
    names.learn(name);
    return conversations.computeIfAbsent(name, _ -> new Conversation());
  }

  Unread unread(String name) {
    return unread.computeIfAbsent(name, _ -> new Unread(ui, requests, preferences, name));
  }

  /// Returns the unread state of all conversations, by name. The caller must not change the map.
  Map<String, Unread> allUnread() {
    return unread;
  }

  /// Returns a new map of the drafts by conversation.
  Map<String, String> drafts() {
    Map<String, String> drafts = new HashMap<>();
    conversations.forEach((name, one) -> drafts.put(name, one.draft));
    return drafts;
  }

  void setDraft(String name, String text) {
    if (conversations.containsKey(name)) {
      get(name).draft = text;
    }
  }

  /// Returns a message, if this console has stored it.
  Optional<TargetMessage> known(String name, long seq) {
    return Optional.ofNullable(get(name).messages.get(seq))
        .map(message -> TargetMessage.of(name, message));
  }

  /// Returns the newest message in the open conversation that was sent by the user or, if `others`
  /// is true, by anyone else.
  Optional<HistoryMessage> newest(boolean others) {
    return get(current())
        .newest(ui.me(), others, ui.isTerminal() ? RECENT_MESSAGES : Integer.MAX_VALUE);
  }

  /// Returns the seq of the newest recent message from another account in the open conversation. If
  /// there is no message from another account, returns the seq of the user's own newest message.
  long newestSeq() {
    var _ = requireOpen();
    return newest(true).or(() -> newest(false)).orElseThrow(Conversations::noMessage).seq();
  }

  /// Updates the result of `newestOwn`.
  void publishNewestOwn() {
    newestOwn = newest(false);
  }

  /// Returns the user's newest message in the open conversation. Needs no lock.
  Optional<HistoryMessage> newestOwn() {
    return newestOwn;
  }

  static BadLineException noMessage() {
    return new BadLineException(
        "This conversation has no recent message for this command. Name one, like ^17; Alt-N lists the numbers.");
  }

  /// Adds a new message to a conversation. Returns false if it was already present.
  boolean add(String name, HistoryMessage message) {
    if (get(name).isReplacedBy(message)) {
      discardHistory(name);
      unread.remove(name);
      var _ = list(name);
    }
    unread(name).onMessage(message.seq());
    return get(name).add(message);
  }

  /// Loads the read position of a conversation, and whether it is a group, unless they are known.
  CompletableFuture<Void> list(String name) {
    Unread one = unread(name);
    return one.isListed
        ? Requests.DONE
        : loadConversations(Optional.empty()).thenRun(() -> one.isListed = true);
  }

  private CompletableFuture<Void> loadConversations(Optional<String> after) {
    ClientRequest request = new ClientRequest.Conversations(PLAIN, after, Requests.ROWS);
    return requests.sendAsync(request, OkPayload.Conversations.class).thenCompose(this::learn);
  }

  /// Records a page of conversations, and loads the rest, which may have unread ones too.
  CompletableFuture<Void> learn(OkPayload.Conversations page) {
    for (OkPayload.Conversation one : page.conversations()) {
      get(one.conversation());
      unread(one.conversation()).onListed(one);
      names.learnTitle(one.conversation(), one.options().title().orElse(""));
    }
    return page.more() && !page.conversations().isEmpty()
        ? loadConversations(Optional.of(page.conversations().getLast().conversation()))
        : Requests.DONE;
  }

  OkPayload.Members learn(String room, OkPayload.Members listed) {
    for (OkPayload.MemberInfo member : listed.members()) {
      get(room).members.add(member.username());
      names.learn("@" + member.username());
    }
    return listed;
  }

  /// Returns the rooms whose member list, when it was last loaded, included the user `name`.
  List<String> roomsOf(String name) {
    return conversations.entrySet().stream()
        .filter(entry -> entry.getValue().members.contains(name))
        .map(Map.Entry::getKey)
        .toList();
  }

  /// Returns the titles of the user's known rooms by room name. A room without a title maps to an
  /// empty string.
  Map<String, String> ownRoomTitles() {
    return conversations.keySet().stream()
        .filter(name -> name.startsWith("#"))
        .collect(Collectors.toMap(name -> name, names::title));
  }

  /// Returns the unread count of a listed conversation, including the messages marked as unread.
  long unreadCount(OkPayload.Conversation listed) {
    return ui.isScript() ? listed.unread() : unread(listed.conversation()).count();
  }

  /// Returns the most urgent other conversation with unread messages, or else the open one if it
  /// has a backlog.
  Optional<String> nextUnread() {
    return unread.keySet().stream()
        .filter(name -> !name.equals(current()) && unread(name).count() > 0)
        .max(Comparator.comparingInt(name -> unread(name).urgency()))
        .or(() -> Optional.of(current()).filter(name -> unread(name).backlog() > 0));
  }

  void onRead(String name, long seq) {
    Optional.ofNullable(unread.get(name)).ifPresent(one -> one.onReadEvent(seq));
  }

  /// Forgets the messages up to `seq`, which retention has deleted.
  void onExpired(String name, long seq) {
    Optional.ofNullable(conversations.get(name)).ifPresent(one -> one.discardUpTo(seq));
    Optional.ofNullable(unread.get(name)).ifPresent(one -> one.onExpired(seq));
  }

  /// Handles the event that the user has joined or left a room. A script that is leaving the room
  /// relies on the response instead: a late event would undo its next lines, such as `/join`.
  void onMembership(String room, boolean isMember) {
    if (isMember && !leaving.contains(room)) {
      selection.onJoined(room);
      unread(room).isListed = ui.isScript();
      var _ = list(room);
    } else if (!isMember && !leaving.remove(room)) {
      onLeft(room);
    }
  }

  /// Records that a script is leaving a room, and will call `onLeft` itself.
  void onLeaving(String room) {
    leaving.add(room);
  }

  /// Records that leaving has failed, so that no event will report it.
  void onNotLeft(String room) {
    leaving.remove(room);
  }

  /// Forgets a room that the user has left. The servers delete its settings without an event.
  void onLeft(String room) {
    unread.remove(room);
    List.of(Preferences.MUTE, Preferences.NOTIFY, Preferences.UNREAD)
        .forEach(prefix -> preferences.onStored(prefix + room, Optional.empty()));
    remove(room);
  }

  /// Reports a rename to the user, if it concerns them, and follows it.
  void onRenamed(String old, String name) {
    if (old.equals("@" + ui.me())) {
      ui.setMe(name.substring(1));
      ui.info("Your account is now named " + ui.me() + ".");
    } else if (!ui.isTerminal() || conversations.containsKey(old)) {
      ui.info(old + " is now named " + name + ".");
    }
    move(old, name);
  }

  /// Moves a conversation to its current name, if it is not listed because `name` is an alias.
  void followAlias(String name) {
    Consumer<Optional<String>> follow =
        found ->
            found
                .filter(current -> !current.equals(name))
                .ifPresent(current -> onRenamed(name, current));
    if (name.startsWith("#")) {
      requests.askQuietly(
          new ClientRequest.Rooms(PLAIN, name, Optional.empty(), 1),
          OkPayload.Rooms.class,
          page -> follow.accept(page.rooms().stream().findFirst().map(OkPayload.RoomInfo::room)));
    } else if (NameSyntax.account(name.substring(1)).isPresent()) {
      requests.askQuietly(
          new ClientRequest.Users(PLAIN, name.substring(1), Optional.empty(), 1, Optional.empty()),
          OkPayload.Users.class,
          page ->
              follow.accept(page.users().stream().findFirst().map(user -> "@" + user.username())));
    }
  }

  /// Moves a conversation's state to its new name. Replayed events and lists may have used that
  /// name already: their unread state is newer, and no draft is dropped.
  private void move(String old, String name) {
    preferences.onRenamed(old, name);
    selection.onRenamed(old, name);
    Optional.ofNullable(unread.remove(old))
        .ifPresent(one -> {
          one.onRenamed(name);
          unread.putIfAbsent(name, one);
        });
    Optional.ofNullable(conversations.remove(old))
        .ifPresent(one -> {
          names.learn(name);
          names.learnTitle(name, names.title(old).isEmpty() ? names.title(name) : names.title(old));
          Optional.ofNullable(conversations.put(name, one))
              .ifPresent(other -> {
                one.messages.putAll(other.messages);
                one.draft = (one.draft + " " + other.draft).strip();
              });
        });
    if (old.startsWith("@")) {
      conversations.values().forEach(one -> one.onRenamed(old.substring(1), name.substring(1)));
    }
  }

  /// Removes a conversation, and closes it if it is open.
  void remove(String name) {
    discardHistory(name);
    conversations.remove(name);
    unread.computeIfPresent(name, (_, one) -> one.backlog() > 0 ? one : null);
    selection.onLeft(name);
  }

  /// Removes an empty conversation, but keeps its unread state.
  void forget(String name) {
    conversations.remove(name);
  }

  /// Discards all messages and unread counts, because a restore may have removed messages.
  void reset() {
    conversations.keySet().forEach(this::discardHistory);
    unread.clear();
  }

  /// Forgets all that refers to a conversation's seqs, which may now belong to other messages.
  private void discardHistory(String name) {
    Optional.ofNullable(conversations.get(name)).ifPresent(Conversation::discardHistory);
    onDiscarded.accept(name);
  }
}
