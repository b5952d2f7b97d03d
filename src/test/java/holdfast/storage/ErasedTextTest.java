package holdfast.storage;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.storage.sqlite.Sqlite;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Deleted and replaced text leaves the databases of a running server, and their write-ahead logs.
final class ErasedTextTest {
  private static final int MESSAGES = Integer.getInteger("erased.messages", 600);

  /// The search index omits the prefix that a word shares with the one before it. So each word is
  /// recognized by its ending.
  private static final Pattern ENDING = Pattern.compile("qq[0-9]{6}zz");

  @TempDir Path directory;
  private final AtomicLong clock = new AtomicLong();
  private final Random random = new Random(1);
  private final Set<String> erased = new HashSet<>();
  private StoreFixture fixture;
  private long alice;
  private long room;
  private int count;

  @BeforeEach
  void open() {
    fixture =
        new StoreFixture(
            directory,
            StoreSettings.defaults().withClock(() -> Instant.ofEpochMilli(clock.get()), true));
    fixture.write(new Command.Members(1, false, Command.VERSION_1_5));
    RequestKey key = new RequestKey(0, Optional.of("alice"), "r", Digest.of(new byte[0]));
    alice = fixture.write(TestCommands.register(1, key, "hash")).outcome().id();
    room = fixture.write(new Command.CreateRoom(1, request(), "#den", "", false)).outcome().id();
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private RequestKey request() {
    return new RequestKey(alice, Optional.empty(), "r" + ++count, Digest.of(new byte[0]));
  }

  private String newWord() {
    return "%1$06dqq%1$06dzz".formatted(++count);
  }

  private String textWith(String word) {
    return word + " and more".repeat(random.nextInt(random.nextInt(20) == 0 ? 600 : 30));
  }

  private static List<String> endingsIn(String text) {
    return ENDING.matcher(text).results().map(MatchResult::group).toList();
  }

  /// Returns the erased words that are still in a file, each with the file's name.
  private Set<String> copies() throws IOException {
    Set<String> copies = new TreeSet<>();
    for (String name : List.of("holdfast.db", "holdfast.db-wal", "search.db", "search.db-wal")) {
      endingsIn(Files.readString(directory.resolve(name), StandardCharsets.ISO_8859_1)).stream()
          .filter(erased::contains)
          .forEach(word -> copies.add(name + " " + word));
    }
    return copies;
  }

  private void awaitIndexed() {
    try (Sqlite search = Sqlite.openQueryOnly(directory.resolve("search.db"), 100)) {
      await().until(() -> search.number("SELECT id FROM searched") == fixture.store.appliedId());
    }
  }

  private void assertErasedInTime() {
    clock.addAndGet(Checkpointer.TRUNCATE_INTERVAL.toMillis());
    await().untilAsserted(() -> assertEquals(Set.of(), copies()));
  }

  @Test
  void deletedAndEditedMessagesAreErased() {
    ConversationId den = ConversationId.room(room);
    List<Command> sends = new ArrayList<>();
    for (int i = 0; i < MESSAGES; i++) {
      sends.add(TestCommands.send(1, request(), den, textWith(newWord()), Optional.empty()));
    }
    List<Long> ids =
        new ArrayList<>(fixture.write(sends).stream().map(sent -> sent.outcome().id()).toList());
    awaitIndexed();
    Collections.shuffle(ids, random);
    List<Command> changes = new ArrayList<>();
    for (long id : ids.subList(0, MESSAGES * 3 / 4)) {
      erased.addAll(endingsIn(fixture.store.chat().message(id).orElseThrow().text()));
      changes.add(
          random.nextBoolean()
              ? new Command.Edit(1, request(), den, id, textWith(newWord()))
              : new Command.Delete(1, request(), den, List.of(id), false, Optional.empty()));
    }
    fixture.write(changes);
    assertErasedInTime();
  }
}
