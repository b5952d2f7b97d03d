package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.model.RequestKey;
import holdfast.storage.RandomChat;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import holdfast.storage.chat.ChatModel;
import holdfast.util.Cases;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A restarted server remembers the same requests as one that was never restarted.
final class RequestsAfterRestartTest {
  private static final int SEEDS = Cases.of(12);
  private static final int STARTS = 6;

  @TempDir Path temp;

  private final List<RequestKey> keys = new ArrayList<>();

  @Test
  void rememberedRequestsSurviveRestarts() {
    for (long seed = 0; seed < SEEDS; seed++) {
      RandomGenerator random = new SplittableRandom(seed);
      ChatModel model = new ChatModel();
      RandomChat chat = new RandomChat(random, model);
      keys.clear();
      StoreSettings settings = new StoreSettings(40, 0);
      try (StoreFixture fixture = new StoreFixture(temp.resolve("seed" + seed), settings)) {
        for (int start = 1; start <= STARTS; start++) {
          write(fixture, model, chat, 40 + random.nextInt(200), random);
          fixture.reopen();
          for (RequestKey key : keys) {
            assertEquals(
                model.findEarlier(key),
                fixture.remembered(key),
                "seed %d, start %d, %s".formatted(seed, start, key));
          }
        }
      }
    }
  }

  private void write(
      StoreFixture fixture,
      ChatModel model,
      RandomChat chat,
      int commands,
      RandomGenerator random) {
    long end = model.lastId() + commands;
    while (model.lastId() < end) {
      if (random.nextInt(10) == 0) {
        fixture.applyAndRollBack(List.of(chat.next(), chat.next(), chat.next()));
      }
      List<Command> batch = new ArrayList<>();
      List<ApplyResult> expected = new ArrayList<>();
      for (int i = random.nextInt(9); i >= 0; i--) {
        Command command = chat.next();
        if (command instanceof Command.Write write) {
          keys.add(write.request());
        }
        batch.add(command);
        expected.add(model.apply(command));
      }
      assertEquals(expected, fixture.write(batch));
    }
  }
}
