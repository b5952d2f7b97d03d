package holdfast.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatEvent;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.ChatState;
import holdfast.chat.Command;
import holdfast.chat.SearchQuery;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Preferences;
import holdfast.chat.model.Room.RoomBan;
import holdfast.chat.model.RoomRole;
import holdfast.storage.chat.ChatModel;
import holdfast.storage.chat.ConversationReads.ConversationRow;
import holdfast.storage.chat.ConversationReads.ShownMessage;
import holdfast.storage.chat.ListReads.BanRow;
import holdfast.storage.chat.ListReads.MemberRow;
import holdfast.storage.chat.ListReads.RoomRow;
import holdfast.storage.chat.MainViewReads;
import holdfast.storage.chat.MentionReads.MentionPage;
import holdfast.storage.chat.MissedEvents;
import holdfast.storage.chat.Page;
import holdfast.storage.chat.SearchReads.SearchPage;
import holdfast.util.Cases;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares every read with a model, over random chats with merges, rollbacks and restarts.
final class ReadsModelTest {
  private static final int SEEDS = Cases.of(6);
  private static final int COMMANDS = 500;
  private static final List<String> QUERIES =
      List.of(
          "octopus",
          "octo*",
          "OCTOPUSES text",
          "uber",
          "don't",
          "京",
          "\"a b\"",
          "\"b a\"",
          "long*",
          "t*",
          "x",
          "edited o*",
          "\"long lived\" text",
          "user1");

  /// Values of `rowsPerConversation` that make the search for missed events use index lookups, a
  /// mix, or a scan.
  private static final List<Integer> LOOKUP_COSTS = List.of(0, 20, 1_000_000);

  @TempDir Path directory;

  private RandomGenerator random;
  private ChatModel model;
  private StoreFixture fixture;
  private String where;

  @Test
  void everyReadReturnsWhatTheModelReturns() {
    for (long seed = 0; seed < SEEDS; seed++) {
      random = new SplittableRandom(seed);
      model = new ChatModel();
      // A low limit causes constant merges, and a high one causes none.
      StoreSettings base = new StoreSettings(seed % 2 == 0 ? 16 : 400, 0);
      int cost = LOOKUP_COSTS.get((int) seed % LOOKUP_COSTS.size());
      StoreSettings settings = new StoreSettings(base.indexTailMax(), base.log(), 0, 0, cost);
      try (StoreFixture opened = new StoreFixture(directory.resolve("seed" + seed), settings)) {
        fixture = opened;
        run(seed);
      }
    }
  }

  private void run(long seed) {
    RandomChat chat = new RandomChat(random, model);
    while (model.lastId() < COMMANDS) {
      where = "seed %d, after command %d".formatted(seed, model.lastId());
      step(chat);
      if (random.nextInt(12) == 0) {
        checkReads();
        checkMissed();
      }
      if (random.nextInt(40) == 0) {
        fixture.reopen();
      }
    }
    checkReads();
    checkMissed();
    checkState();
  }

  /// Writes one to eight commands: appended and applied together, or appended first and applied by
  /// a transaction that is not synced. Sometimes a rolled-back transaction comes before.
  private void step(RandomChat chat) {
    if (random.nextInt(10) == 0) {
      fixture.applyAndRollBack(List.of(chat.next(), chat.next()));
    }
    List<Command> batch = new ArrayList<>();
    List<ApplyResult> expected = new ArrayList<>();
    int count = 1 + random.nextInt(8);
    for (int i = 0; i < count; i++) {
      Command command = chat.next();
      batch.add(command);
      expected.add(model.apply(command));
    }
    List<ApplyResult> applied;
    if (random.nextBoolean()) {
      applied = fixture.write(batch);
    } else {
      fixture.store.begin();
      fixture.appendCommands(batch);
      fixture.store.commit();
      fixture.store.begin();
      applied = fixture.applyUpTo(fixture.appended());
      fixture.store.commit();
    }
    assertEquals(expected, applied, where);
    assertEquals(model.lastId(), fixture.reads().appliedId(), where);
    assertEquals(model.state().dedupFreeze(), fixture.store.chat().dedupFreeze(), where);
  }

  private void checkReads() {
    Reads reads = fixture.reads();
    if (model.readers().isEmpty()) {
      return;
    }
    for (ConversationId conversation : someConversations(12)) {
      checkHistory(conversation);
    }
    for (long account : model.readers()) {
      assertEquals(model.state().account(account), reads.account(account), where);
      assertEquals(
          model.state().roomsOf(account), reads.run(view -> view.rows().roomsOf(account)), where);
      assertEquals(
          model.unreadOf(account), reads.run(view -> view.conversations().unread(account)), where);
      assertEquals(
          model.contactsOf(account),
          reads.run(view -> view.conversations().directPartners(account, 1_000)),
          where);
      assertEquals(
          model.state().blocked(account),
          reads.run(view -> view.rows().blocked(account)).stream().sorted().toList(),
          where);
      assertEquals(
          List.copyOf(new TreeMap<>(model.state().preferences(account)).entrySet()),
          reads.run(view -> view.rows().preferences(account, "", 1_000)),
          where);
      for (long room : model.state().roomsOf(account)) {
        assertEquals(
            model.state().bans(room).stream().map(RoomBan::time).sorted().toList(),
            reads.run(view -> view.lists().bans(0, room, Optional.empty(), 1_000)).items().stream()
                .map(BanRow::time)
                .sorted()
                .toList(),
            where);
      }
      for (ConversationId conversation : someConversations(4)) {
        assertEquals(
            model.state().readSeq(account, conversation),
            (long) reads.run(view -> view.index().readSeq(account, conversation)),
            where);
      }
      int limit = limit();
      assertEquals(
          model.conversationsOf(account),
          pages(
              after ->
                  reads.run(
                      view -> view.conversations().page(account, after, limit, Optional.empty())),
              ConversationRow::conversation),
          where);
      checkMainViews(account, limit);
      for (String pattern : List.of("*", "#r*", "#?1", "#[r]*", "#general")) {
        assertEquals(
            model.rooms(account, pattern),
            pages(
                after -> reads.run(view -> view.lists().rooms(account, pattern, after, limit)),
                (RoomRow row) -> row.room().name()),
            where);
      }
      for (long room : model.roomIds()) {
        assertEquals(model.state().member(room, account), reads.member(room, account), where);
      }
    }
    checkNames(reads);
    checkSearch(reads);
    model.readers().forEach(account -> checkMentions(account, random.nextBoolean()));
  }

  private void checkMainViews(long account, int limit) {
    Reads reads = fixture.reads();
    long ignored = model.readers().getFirst();
    var filter = Optional.of(new MainViewReads.Filter(Set.of(ignored)));
    OptionalLong none = OptionalLong.empty();
    for (ConversationRow row :
        reads
            .run(view -> view.conversations().page(account, Optional.empty(), 200, filter))
            .items()) {
      List<Message> all = model.mainView(account, row.conversation());
      List<Message> drawn = all.stream().filter(m -> m.sender() != ignored).toList();
      assertEquals(drawn.reversed().stream().findFirst(), row.last(), where);
      ConversationId conversation = row.conversation();
      String name =
          conversation.isRoom()
              ? model.state().room(conversation.roomId()).orElseThrow().name()
              : "@" + model.state().account(conversation.other(account)).orElseThrow().username();
      long mark = Preferences.unreadMark(model.state().preference(account, "unread." + name));
      assertEquals(
          drawn.stream()
              .filter(m -> (m.seq() > row.readSeq() || m.seq() >= mark) && !m.deleted())
              .filter(m -> m.sender() != account || m.seq() == mark)
              .map(Message::seq)
              .toList(),
          row.unreadSeqs().orElseThrow(),
          where);
      Page<ShownMessage> first =
          reads
              .run(view ->
                  view.conversations()
                      .mainView(account, row.conversation(), none, OptionalLong.of(0), limit))
              .messages();
      Page<ShownMessage> last =
          reads
              .run(view ->
                  view.conversations().mainView(account, row.conversation(), none, none, limit))
              .messages();
      all =
          all.stream()
              .map(m ->
                  row.conversation().isRoom() && model.standsIn(account, m) ? m.asBroadcast() : m)
              .toList();
      for (ShownMessage shown : first.items()) {
        assertEquals(model.summaryInMainView(account, shown.message()), shown.thread(), where);
      }
      int count = Math.min(limit, all.size());
      assertEquals(
          all.subList(0, count), first.items().stream().map(ShownMessage::message).toList(), where);
      assertEquals(
          all.subList(all.size() - count, all.size()),
          last.items().stream().map(ShownMessage::message).toList(),
          where);
      assertEquals(
          List.of(count < all.size(), count < all.size()),
          List.of(first.more(), last.more()),
          where);
    }
  }

  private void checkMentions(long account, boolean unseenOnly) {
    List<ShownMessage> found = new ArrayList<>();
    OptionalLong before = OptionalLong.of(Long.MAX_VALUE);
    while (before.isPresent()) {
      long end = before.getAsLong();
      MentionPage page =
          fixture.reads().run(view -> view.mentions(account).page(unseenOnly, end, limit()));
      assertEquals(model.mentions(account, true).size(), page.unseen().size(), where);
      found.addAll(page.messages());
      before = page.next();
    }
    assertEquals(model.mentions(account, unseenOnly), found, where);
  }

  /// At this point, the full-text index may cover any subset of the messages.
  private void checkSearch(Reads reads) {
    for (int i = 0; i < 6; i++) {
      long account = model.readers().get(random.nextInt(model.readers().size()));
      String text = QUERIES.get(random.nextInt(QUERIES.size()));
      SearchQuery query = SearchQuery.parse(text).orElseThrow();
      List<ConversationId> places = model.readable();
      Optional<ConversationId> place =
          random.nextBoolean()
              ? Optional.empty()
              : Optional.of(places.get(random.nextInt(places.size())))
                  .filter(c ->
                      c.isRoom()
                          ? model.state().member(c.roomId(), account).isPresent()
                          : c.isDirectOf(account));
      assertEquals(
          model.search(account, query, place),
          searchPages(reads, account, query, place, limit()),
          where + " " + text);
    }
  }

  private List<ShownMessage> searchPages(
      Reads reads, long account, SearchQuery query, Optional<ConversationId> place, int limit) {
    List<ShownMessage> found = new ArrayList<>();
    OptionalLong before = OptionalLong.of(Long.MAX_VALUE);
    while (before.isPresent()) {
      SearchPage page = reads.search(account, query, place, before.getAsLong(), limit);
      assertTrue(page.messages().size() <= limit, where);
      assertTrue(page.next().orElse(0) < before.getAsLong(), where);
      found.addAll(page.messages());
      before = page.next();
    }
    return found;
  }

  private List<ConversationId> someConversations(int count) {
    List<ConversationId> all = model.readable();
    List<ConversationId> some = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      some.add(all.get(random.nextInt(all.size())));
    }
    return some;
  }

  private void checkNames(Reads reads) {
    int limit = limit();
    for (String pattern :
        List.of(
            "*",
            "user1",
            "user1*",
            "*1",
            "u*r*2",
            "u?er1",
            "",
            "zz*",
            "**1**",
            "*".repeat(60_000),
            "u".repeat(60_000))) {
      assertEquals(
          model.users(pattern),
          pages(
              after -> reads.run(view -> view.lists().users(0, pattern, "", after, limit)),
              Account::username),
          where + " " + pattern.length());
    }
    for (long room : model.roomIds()) {
      assertEquals(model.state().room(room), reads.room(room), where);
      assertEquals(
          model.members(room),
          pages(
              after -> reads.run(view -> view.lists().members(room, after, limit)),
              MemberRow::username),
          where);
    }
    for (int i = 0; i < 7; i++) {
      assertEquals(model.state().roomNamed("#r" + i), reads.roomNamed("#r" + i), where);
    }
    assertEquals(model.state().accountNamed("user1"), reads.accountNamed("user1"), where);
    assertEquals(Optional.empty(), reads.account(COMMANDS * 2L), where);
  }

  private void checkHistory(ConversationId conversation) {
    Reads reads = fixture.reads();
    long account = model.readers().get(random.nextInt(model.readers().size()));
    long last = model.state().lastSeq(conversation);
    assertEquals(last, (long) reads.run(view -> view.index().lastSeq(conversation)), where);
    long seq = random.nextLong(-1, last + 3);
    List<Message> all = model.messagesOf(conversation);
    Optional<Message> at = all.stream().filter(message -> message.seq() == seq).findFirst();
    boolean isThread =
        at.isPresent()
            || all.stream()
                .anyMatch(message -> model.state().threadRoot(conversation, message.seq()) == seq);
    assertEquals(at, reads.run(view -> view.messages().at(conversation, seq)), where);
    OptionalLong none = OptionalLong.empty();
    assertEquals(
        Optional.of(model.thread(account, conversation, seq)).filter(_ -> isThread),
        reads
            .run(view -> view.threads().page(account, conversation, seq, none, none, 200))
            .map(page -> page.replies().items()),
        where);
    for (int limit : List.of(limit(), 200)) {
      String what = "%s: %s from %d, %d".formatted(where, conversation, seq, limit);
      assertEquals(
          model.history(account, conversation, none, none, limit),
          reads.run(view -> view.conversations().history(account, conversation, none, none, limit)),
          what);
      OptionalLong from = OptionalLong.of(seq);
      assertEquals(
          model.history(account, conversation, from, none, limit),
          reads.run(view -> view.conversations().history(account, conversation, from, none, limit)),
          what);
      assertEquals(
          model.history(account, conversation, none, from, limit),
          reads.run(view -> view.conversations().history(account, conversation, none, from, limit)),
          what);
    }
  }

  private void checkMissed() {
    for (long account : model.readers()) {
      long after = random.nextLong(model.lastId() + 1);
      int part = random.nextBoolean() ? MissedEvents.WHOLE_COMMAND : random.nextInt(3) - 1;
      long upTo = random.nextLong(after, model.lastId() + 1);
      List<ChatEvent> expected = model.missed(account, after, part, upTo);
      List<ChatEvent> found = new ArrayList<>();
      int limit = limit();
      long lastId = after;
      int lastPart = part;
      boolean more = true;
      while (more) {
        MissedEvents missed = fixture.reads().missed(account, lastId, lastPart, upTo, limit);
        assertTrue(missed instanceof MissedEvents.Page, where);
        MissedEvents.Page page = (MissedEvents.Page) missed;
        assertTrue(page.events().size() <= limit, where);
        found.addAll(page.events());
        lastId = page.lastId();
        lastPart = page.lastPart();
        more = page.more();
      }
      assertEquals(expected, found, where + " account " + account + " from " + after);
    }
  }

  /// Checks the state as the writer and the state machine see it.
  private void checkState() {
    for (ConversationId conversation : model.readable()) {
      assertEquals(
          model.state().lastSeq(conversation), fixture.store.chat().lastSeq(conversation), where);
    }
    long now = model.state().time();
    for (int limit : List.of(1, 50, 10_000)) {
      for (long since : List.of(model.retentionStart(), now - 500, now + 1)) {
        assertEquals(
            newestRequests(model.state(), since, limit),
            newestRequests(fixture.store.chat(), since, limit),
            where);
      }
    }
    for (long room : model.roomIds()) {
      for (RoomRole role : RoomRole.values()) {
        assertEquals(
            model.state().firstMember(room, role, member -> member.account() != 2),
            fixture.store.chat().firstMember(room, role, member -> member.account() != 2),
            where);
      }
      assertEquals(
          model.state().successor(room, 2), fixture.store.chat().successor(room, 2), where);
    }
  }

  /// Returns the newest requests, and the id of the request before them.
  private static List<Object> newestRequests(ChatState state, long since, int limit) {
    List<Object> found = new ArrayList<>();
    found.add(state.newestRequests(since, limit, found::add));
    return found;
  }

  private int limit() {
    return 1 + random.nextInt(5);
  }

  /// Reads all items, page by page. Each page starts after the key of the previous page's last
  /// item.
  private <T, K> List<T> pages(Function<Optional<K>, Page<T>> read, Function<T, K> keyOf) {
    List<T> all = new ArrayList<>();
    Page<T> page = read.apply(Optional.empty());
    all.addAll(page.items());
    while (page.more()) {
      page = read.apply(Optional.of(keyOf.apply(all.getLast())));
      assertTrue(!page.items().isEmpty(), where + ": an empty page though there was more");
      all.addAll(page.items());
    }
    return all;
  }
}
