package holdfast.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.EventCursor;
import holdfast.api.ServerEvent;
import holdfast.api.service.ClientProtocol;
import holdfast.api.service.Response;
import holdfast.api.service.SharedEvent;
import holdfast.chat.ChatEvent;
import holdfast.chat.Command;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.Digest;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.StoredFile;
import holdfast.session.limits.RateLimits;
import holdfast.storage.RandomChat;
import holdfast.storage.StoreFixture;
import holdfast.storage.chat.ChatModel;
import holdfast.storage.chat.MissedEvents;
import holdfast.util.RecordShape;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Applies random commands, and compares the three ways in which a client gets events: live, from
/// memory when it resumes soon, and from the database when it resumes later.
@Tag("slow")
final class EventAudienceTest {
  private static final int SEEDS = 3;

  /// Further seeds run until every kind of event has occurred. Some kinds are rare.
  private static final int SEEDS_MAX = 20;

  private static final int COMMANDS = 500;
  private static final int MISSED_COMMANDS_MAX = 60;
  private static final String CLUSTER = "3fa9c0120123456789abcdef01234567";

  @TempDir Path directory;

  private final Set<Class<?>> emitted = new HashSet<>();
  private RandomGenerator random;
  private ChatModel model;
  private StoreFixture fixture;
  private EventPublisher publisher;
  private EventEncoder encoder;

  /// The events that a connection has received.
  private record Inbox(List<ServerEvent> events) implements ClientProtocol {
    @Override
    public byte[] event(SharedEvent event) {
      events.add(event.event());
      return new byte[0];
    }

    @Override
    public byte[] notice(Response.Rejected notice) {
      throw new AssertionError(notice);
    }
  }

  @Test
  void liveAndReplayedEventsAreEqual() {
    Set<Class<?>> all = Set.copyOf(RecordShape.records(ChatEvent.class));
    for (long seed = 0; seed < (emitted.equals(all) ? SEEDS : SEEDS_MAX); seed++) {
      try (StoreFixture opened = new StoreFixture(directory.resolve("seed" + seed))) {
        random = new SplittableRandom(seed);
        model = new ChatModel();
        fixture = opened;
        run(seed);
      }
    }
    assertEquals(all, emitted, "RandomChat must cause every event");
  }

  private void run(long seed) {
    NameCache names = new NameCache(fixture.reads());
    publisher = new EventPublisher(fixture.store.chat(), names, 0, () -> CLUSTER);
    encoder = new EventEncoder(() -> CLUSTER, names::accountName, names::roomName, names::isGuest);
    RandomChat chat = new RandomChat(random, model);
    Map<Long, List<ServerEvent>> live = new TreeMap<>();
    while (model.lastId() < COMMANDS) {
      Command command = withFiles(chat.next());
      var _ = model.apply(command);
      List<ChatEvent> events = fixture.write(command).events();
      events.forEach(event -> emitted.add(event.getClass()));
      publisher.deliver(events);
      long id = model.lastId();
      live.keySet().removeIf(this::isDeleted);
      live.forEach((account, received) -> {
        String where = "seed " + seed + ", account " + account + ", " + id + " " + command;
        assertEquals(
            comparable(fromDatabase(account, id - 1), account, events),
            comparable(received, account, events),
            where);
        received.clear();
        if (random.nextInt(8) == 0) {
          long after = Math.max(0, id - random.nextInt(MISSED_COMMANDS_MAX));
          assertEquals(
              fromDatabase(account, after), fromMemory(account, after), where + " after " + after);
        }
      });
      for (long account : model.accountIds()) {
        if (isDeleted(account)) {
          continue;
        }
        live.computeIfAbsent(
            account,
            _ -> {
              Inbox inbox = new Inbox(new ArrayList<>());
              var _ = resume(account, id, inbox);
              return inbox.events();
            });
      }
    }
  }

  private boolean isDeleted(long account) {
    return model.state().account(account).orElseThrow().isDeleted();
  }

  /// Returns the events of one command that must be the same live and replayed. If it has made the
  /// account join or leave a room, only the account's own changes are: a live connection sees the
  /// others in the order of the command's parts, and a replay by whole commands.
  private List<ServerEvent> comparable(
      List<ServerEvent> received, long account, List<ChatEvent> all) {
    List<ChatEvent.RoomChanged> changes =
        all.stream()
            .filter(ChatEvent.RoomChanged.class::isInstance)
            .map(ChatEvent.RoomChanged.class::cast)
            .toList();
    if (changes.stream()
        .noneMatch(
            c -> c.account() == account && (c.change().isArrival() || c.change().isDeparture()))) {
      return received;
    }
    List<String> ofOthers =
        changes.stream()
            .filter(c -> c.account() != account)
            .map(c -> EventCursor.text(CLUSTER, c.id(), c.part()))
            .toList();
    return received.stream()
        .filter(
            event -> !(event instanceof ServerEvent.Room room && ofOthers.contains(room.cursor())))
        .toList();
  }

  /// Attaches a file to some messages, and removes the recent files in place of a `Seen`. So it
  /// does for a `Clear`, after which only the memory would have the superseded read marks.
  private Command withFiles(Command command) {
    if (command instanceof Command.Clear clear) {
      return withFiles(new Command.Seen(clear.time(), List.of()));
    }
    long id = model.lastId();
    if (command instanceof Command.Send send && id % 3 == 0) {
      StoredFile file = new StoredFile(fileId(id), send.request().account(), 1, "0".repeat(64));
      MessageContent content =
          send.content()
              .with(
                  "file",
                  List.of(new Attachment(file, "a.txt", "text/plain", Optional.empty(), 0, 0)));
      return new Command.Send(
          send.time(),
          send.request(),
          send.conversation(),
          content,
          send.replyTo(),
          send.audience());
    }
    if (command instanceof Command.Seen seen
        && model.state().commandVersion() >= Command.VERSION_1_1) {
      return new Command.RemoveFiles(
          seen.time(),
          new RequestKey(0, Optional.empty(), "files " + id, new Digest(0, 0)),
          random.longs(20, 0, id).mapToObj(EventAudienceTest::fileId).distinct().toList());
    }
    return command;
  }

  private static String fileId(long number) {
    return String.format(Locale.ROOT, "%032x", number);
  }

  private List<ServerEvent> fromDatabase(long account, long after) {
    MissedEvents.Page page =
        (MissedEvents.Page)
            fixture
                .reads()
                .missed(account, after, MissedEvents.WHOLE_COMMAND, model.lastId(), 1_000);
    return page.events().stream()
        .flatMap(event -> encoder.event(event, account).stream())
        .map(SharedEvent::event)
        .toList();
  }

  private List<ServerEvent> fromMemory(long account, long after) {
    Inbox inbox = new Inbox(new ArrayList<>());
    var _ = publisher.detach(resume(account, after, inbox), new Login(account, "", 0));
    return inbox.events();
  }

  private LocalClient resume(long account, long after, Inbox inbox) {
    ClientConnection connection =
        new ClientConnection(
            1,
            new CatchUpTest.FakeChannel(),
            inbox,
            new RateLimits().allowance("here"),
            new FlushQueue(),
            new ResultCounts());
    LocalClient client = new LocalClient(connection, _ -> {});
    Login login = new Login(account, "", 0);
    var _ = publisher.attach(client, login);
    client.sentUpTo(new EventCursor.Position(after, MissedEvents.WHOLE_COMMAND));
    assertTrue(publisher.goLive(client, login));
    return client;
  }
}
