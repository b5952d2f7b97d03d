package holdfast.session;

import holdfast.api.EventCursor;
import holdfast.chat.ChatEvent;
import holdfast.chat.Party;
import holdfast.chat.model.ConversationId;
import java.util.List;
import java.util.Optional;

/// A ring buffer of the newest events, numbered from 0. Not thread-safe.
///
/// Plain messages are stored in columns: arrays of numbers, and one array of characters. If they
/// were objects, every young garbage collection would have to copy them, which adds about 2 ms to
/// each pause. All other events are stored as objects, including notices, mentions, messages with
/// files, and large, edited or deleted messages. Their texts still count towards the capacity in
/// characters.
final class EventRing {
  private static final long NO_REPLY = -1;

  /// A message is stored as an object if its text and request id would take more than `1 /
  /// LARGE_DIVISOR` of the `characters` array.
  private static final int LARGE_DIVISOR = 8;

  private final int eventsMax;
  private final char[] characters;

  // Ring buffers: event `n` is at index `n % eventsMax`.

  /// Events stored as objects; null for a message stored in the columns below.
  private final ChatEvent[] objects;

  private final long[] ids;
  private final int[] parts;
  private final long[] lows;
  private final long[] highs;
  private final long[] seqs;
  private final long[] senders;
  private final long[] times;
  private final long[] replies;

  /// Where each message starts in `characters`. Offsets only grow, so the array index is the offset
  /// modulo the array's length. A message is stored as its text followed by its request id, and
  /// never wraps around the end of the array.
  private final long[] offsets;

  private final int[] textLengths;
  private final int[] requestLengths;

  /// The number of the oldest event, and the number of the next one.
  private long first;

  private long next;
  private long charactersEnd;

  /// The ring contains every event after this position. Earlier events are no longer available
  /// here.
  private EventCursor.Position floor;

  /// Creates an empty ring. When either capacity is exceeded, the oldest events are dropped.
  ///
  /// @param eventsMax capacity in events
  /// @param charactersMax capacity in characters of texts and request ids
  EventRing(int eventsMax, int charactersMax, EventCursor.Position floor) {
    this.eventsMax = eventsMax;
    this.floor = floor;
    characters = new char[charactersMax];
    objects = new ChatEvent[eventsMax];
    ids = new long[eventsMax];
    parts = new int[eventsMax];
    lows = new long[eventsMax];
    highs = new long[eventsMax];
    seqs = new long[eventsMax];
    senders = new long[eventsMax];
    times = new long[eventsMax];
    replies = new long[eventsMax];
    offsets = new long[eventsMax];
    textLengths = new int[eventsMax];
    requestLengths = new int[eventsMax];
  }

  /// Returns the number of the oldest event, or `next()` if the ring is empty.
  long first() {
    return first;
  }

  /// Returns the number that the next event will get.
  long next() {
    return next;
  }

  /// Returns the position of the last dropped event, or the initial position if none was dropped.
  EventCursor.Position floor() {
    return floor;
  }

  long id(long number) {
    return ids[slot(number)];
  }

  int part(long number) {
    return parts[slot(number)];
  }

  EventCursor.Position position(long number) {
    return new EventCursor.Position(id(number), part(number));
  }

  /// Returns the parties affected by event `number`.
  List<Party> parties(long number) {
    int slot = slot(number);
    return objects[slot] == null ? Party.of(conversation(slot)) : objects[slot].audience();
  }

  ChatEvent at(long number) {
    int slot = slot(number);
    return objects[slot] == null ? message(slot) : objects[slot];
  }

  void add(ChatEvent event) {
    if (next - first == eventsMax) {
      removeFirst();
    }
    int slot = slot(next);
    ids[slot] = event.id();
    parts[slot] = event.part();
    if (event instanceof ChatEvent.MessageSent message && isPlain(message)) {
      put(slot, message);
    } else {
      int count = Math.min(event.text().length(), characters.length / LARGE_DIVISOR);
      makeRoom(count);
      objects[slot] = event;
      offsets[slot] = charactersEnd;
      charactersEnd += count;
    }
    next++;
  }

  private boolean isPlain(ChatEvent.MessageSent message) {
    return message.edited() == 0
        && !message.deleted()
        && message.content().isPlain()
        && message.notified().isEmpty()
        && message.root().equals(message.replyTo())
        && !message.toAll()
        && message.content().text().length() + message.requestId().length()
            <= characters.length / LARGE_DIVISOR;
  }

  /// Replaces event `number` with an updated version of it.
  void replace(long number, ChatEvent event) {
    objects[slot(number)] = event;
  }

  private void put(int slot, ChatEvent.MessageSent message) {
    String text = message.content().text();
    String requestId = message.requestId();
    int begin = makeRoom(text.length() + requestId.length());
    text.getChars(0, text.length(), characters, begin);
    requestId.getChars(0, requestId.length(), characters, begin + text.length());
    objects[slot] = null;
    lows[slot] = message.conversation().low();
    highs[slot] = message.conversation().high();
    seqs[slot] = message.seq();
    senders[slot] = message.sender();
    times[slot] = message.time();
    replies[slot] = message.replyTo().orElse(NO_REPLY);
    offsets[slot] = charactersEnd;
    textLengths[slot] = text.length();
    requestLengths[slot] = requestId.length();
    charactersEnd += text.length() + requestId.length();
  }

  /// Drops old events until `count` characters fit. Returns the array index at which to store them.
  private int makeRoom(int count) {
    int begin = (int) (charactersEnd % characters.length);
    if (begin + count > characters.length) {
      charactersEnd += characters.length - begin;
      begin = 0;
    }
    while (first < next && offsets[slot(first)] < charactersEnd + count - characters.length) {
      removeFirst();
    }
    return begin;
  }

  private void removeFirst() {
    floor = position(first);
    objects[slot(first)] = null;
    first++;
  }

  private ChatEvent.MessageSent message(int slot) {
    int begin = (int) (offsets[slot] % characters.length);
    return new ChatEvent.MessageSent(
        ids[slot],
        parts[slot],
        conversation(slot),
        seqs[slot],
        senders[slot],
        times[slot],
        new String(characters, begin, textLengths[slot]),
        replies[slot] == NO_REPLY ? Optional.empty() : Optional.of(replies[slot]),
        new String(characters, begin + textLengths[slot], requestLengths[slot]));
  }

  private ConversationId conversation(int slot) {
    return new ConversationId(lows[slot], highs[slot]);
  }

  private int slot(long number) {
    return (int) (number % eventsMax);
  }
}
