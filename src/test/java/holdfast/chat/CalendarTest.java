package holdfast.chat;

import static holdfast.chat.model.ChatLimits.DAY_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.RequestKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that requests expire, and are recognized until then, on a cluster that is often switched
/// off, or whose clock jumps.
final class CalendarTest {
  private static final long HOUR_MS = DAY_MS / 24;

  /// A cluster with one room and a retention of a week.
  private static final class Office {
    final ChatBench chat = new ChatBench();
    final int version;
    final long ann;
    final ConversationId den;

    /// The cluster time outside freezes.
    long ranMs;

    int longFreezes;

    Office(int version) {
      this.version = version;
      chat.apply(new Command.Members(chat.now(), false, version));
      ann = chat.account("ann");
      den = ConversationId.room(chat.create(ann, "#den").outcome().id());
      chat.apply(new Command.SetRetention(chat.now(), chat.own(0), 7 * DAY_MS));
    }

    void run(long ms) {
      ranMs += ms;
      chat.pass(ms);
      chat.apply(new Command.Seen(chat.now(), List.of()));
    }

    /// Logs what a primary logs around a jump of the time, or the absence of a voter.
    void freeze(long ms) {
      longFreezes += ms >= 12 * HOUR_MS ? 1 : 0;
      chat.restart();
      chat.apply(new Command.Members(chat.now(), true, version));
      chat.pass(ms);
      chat.apply(new Command.Members(chat.now(), false, version));
    }

    Sent send() {
      RequestKey key = chat.own(ann);
      chat.send(key, den, "text", Optional.empty());
      return new Sent(key, ranMs, longFreezes);
    }

    /// Deletes what may be deleted, and returns the age of the oldest remaining message.
    long expire() {
      chat.apply(
          new Command.Expire(chat.now(), chat.state.messages().stream().map(Message::id).toList()));
      return chat.now() - chat.state.messages().getFirst().time();
    }

    boolean isOverdue() {
      long cutoff = chat.state.dedupFreeze().retentionStart(chat.now(), DAY_MS);
      return chat.state.retention().isOverdue(chat.now(), cutoff);
    }
  }

  private record Sent(RequestKey key, long ranMs, int longFreezes) {}

  @ParameterizedTest
  @CsvSource({"9, 7", "9, 5", "12, 5", "4, 7", "1, 7", "0, 7"})
  void retentionKeepsUpOnAServerThatIsOffAtNight(int hoursOn, int daysOn) {
    Office office = new Office(Command.VERSION_1_6);
    for (int day = 0; day < 40; day++) {
      office.send();
      assertTrue(office.expire() <= 8 * DAY_MS, "day " + day);
      office.run(hoursOn * HOUR_MS);
      office.send();
      assertFalse(office.isOverdue(), "day " + day);
      int daysOff = day % daysOn == daysOn - 1 ? 7 - daysOn : 0;
      office.freeze((24 - hoursOn) * HOUR_MS + daysOff * DAY_MS);
    }
  }

  @Test
  void retentionIsOverdueAfterAHolidayUntilTheServerHasRunForADay() {
    Office office = new Office(Command.VERSION_1_6);
    office.send();
    office.run(HOUR_MS);
    office.freeze(6 * DAY_MS);
    for (int day = 0; day < 3; day++) {
      office.run(9 * HOUR_MS);
      assertEquals(day == 2, office.isOverdue());
      office.freeze(15 * HOUR_MS);
    }
    office.send();
    assertEquals(0, office.expire());
    assertFalse(office.isOverdue());
  }

  @Test
  void olderLogsKeepTheStartOfTheFirstFreeze() {
    Office office = new Office(Command.VERSION_1_5);
    office.send();
    for (int day = 0; day < 10; day++) {
      office.run(9 * HOUR_MS);
      office.freeze(15 * HOUR_MS);
    }
    assertEquals(10 * DAY_MS, office.expire());
    assertTrue(office.isOverdue());
  }

  @Test
  void requestsSurviveAnyNumberOfShortFreezes() {
    Office office = new Office(Command.VERSION_1_6);
    Sent sent = office.send();
    office.freeze(400 * DAY_MS);
    for (int i = 0; i < 100; i++) {
      office.run(60_000);
      office.freeze(60_000);
    }
    assertTrue(office.chat.remembered(sent.key).isPresent());
  }

  /// Any freeze may be the jump of a wrong clock, in which no real time passes.
  @Test
  void requestsAreRecognizedForADayOfRunningTimeAndNotMuchLonger() {
    for (int seed = 0; seed < 60; seed++) {
      Random random = new Random(seed);
      Office office = new Office(Command.VERSION_1_6);
      long runMaxMs = List.of(60_000L, 4 * HOUR_MS, 30 * HOUR_MS).get(seed % 3);
      List<Sent> all = new ArrayList<>();
      long cutoff = Long.MIN_VALUE;
      for (int step = 0; step < 60; step++) {
        switch (random.nextInt(4)) {
          case 0 -> office.run(random.nextLong(runMaxMs));
          case 1 -> office.freeze(12 * HOUR_MS + random.nextLong(DAY_MS << random.nextInt(10)));
          default -> all.add(office.send());
        }
        String where = "seed %d, step %d".formatted(seed, step);
        long next = office.chat.state.dedupFreeze().retentionStart(office.chat.now(), DAY_MS);
        assertTrue(next >= cutoff, where);
        cutoff = next;
        for (Sent sent : all) {
          long ranMs = office.ranMs - sent.ranMs;
          int freezes = office.longFreezes - sent.longFreezes;
          boolean isKnown = office.chat.remembered(sent.key).isPresent();
          assertTrue(isKnown || ranMs >= DAY_MS || freezes > 7, where);
          assertFalse(isKnown && (ranMs > 3 * DAY_MS || freezes > 8), where);
        }
      }
    }
  }
}
