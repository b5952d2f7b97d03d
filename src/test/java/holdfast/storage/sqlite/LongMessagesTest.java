package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import holdfast.chat.ChatBench;
import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.storage.StoreFixture;
import holdfast.storage.TimelineServer;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A small request must not make the replica thread read many long texts. Reading them would
/// allocate their size.
final class LongMessagesTest {
  private static final int SAVED_MAX = 200;
  private static final String TEXT = "\uD83D\uDE00".repeat(8_192);
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private int requests;

  private RequestKey next(long account) {
    return ChatBench.request(account, "r" + requests++, "");
  }

  @Test
  void aRejectedSaveDoesNotReadTheSavedTexts(@TempDir Path directory) {
    try (StoreFixture fixture = new StoreFixture(directory)) {
      long eve = fixture.write(TimelineServer.register("eve", "eve")).outcome().id();
      ConversationId own = ConversationId.direct(eve, eve);
      long message = 0;
      for (int i = 0; i <= SAVED_MAX; i++) {
        Command send = TestCommands.send(1, next(eve), own, TEXT, Optional.empty());
        message = fixture.write(send).outcome().id();
        fixture.write(new Command.Save(1, next(eve), own, message, false));
      }
      long before = THREADS.getCurrentThreadAllocatedBytes();
      Outcome outcome =
          fixture.write(new Command.Save(1, next(eve), own, message, false)).outcome();
      long bytes = THREADS.getCurrentThreadAllocatedBytes() - before;
      assertEquals(RejectionCode.LIMIT, ((Outcome.Rejected) outcome).code());
      assertTrue(bytes < (long) SAVED_MAX * TEXT.length() / 2, bytes + " bytes were allocated");
    }
  }
}
