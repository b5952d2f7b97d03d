package holdfast.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.TestMessages;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.storage.chat.ConversationReads.ConversationRow;
import holdfast.storage.chat.ConversationReads.ShownMessage;
import holdfast.storage.chat.ConversationReads.Unread;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Reads that run concurrently with writes and index merges. They never see a gap or go back in
/// time, and they see everything that was applied before they began.
final class ConcurrentReadsTest {
  private static final int CONVERSATIONS = 5;
  private static final int MESSAGES = 6_000;
  private static final int BATCH = 10;
  private static final int READERS = 3;

  @TempDir Path temp;

  /// Message n goes to the conversation of account 1 with account 1 + n % CONVERSATIONS.
  private static ConversationId conversationOf(long n) {
    return ConversationId.direct(1, 1 + n % CONVERSATIONS);
  }

  private static long seqOf(long n) {
    return (n - 1) / CONVERSATIONS + 1;
  }

  /// Returns the conversation's last seq after the first `n` messages have been written.
  private static long lastSeqAt(long n, ConversationId conversation) {
    for (long m = n; m > 0; m--) {
      if (conversationOf(m).equals(conversation)) {
        return seqOf(m);
      }
    }
    return 0;
  }

  @Test
  void readsSeeEverythingAppliedBeforeThem() throws Exception {
    AtomicBoolean written = new AtomicBoolean();
    try (SqliteStore store = StoreFixture.open(temp, new StoreSettings(64, 0))) {
      List<FutureTask<Long>> readers = new ArrayList<>();
      for (int i = 0; i < READERS; i++) {
        int offset = i;
        FutureTask<Long> reader = new FutureTask<>(() -> read(store.reads(), written, offset));
        readers.add(reader);
        Thread.ofVirtual().start(reader);
      }
      for (long n = 1; n <= MESSAGES; n += BATCH) {
        write(store, n);
      }
      written.set(true);
      for (FutureTask<Long> reader : readers) {
        assertTrue(reader.get() > 0);
      }
    }
  }

  private static void write(SqliteStore store, long from) {
    store.begin();
    if (from % 100 == 1) {
      StoreFixture.append(
          store,
          LongStream.range(from, from + 100).mapToObj(n -> StoreFixture.entry(n, 1, "x")).toList());
    }
    for (long n = from; n < from + BATCH; n++) {
      RequestKey request = new RequestKey(1, Optional.empty(), "q" + n, new Digest(1, n));
      store
          .chat()
          .addMessage(
              TestMessages.plain(
                  n,
                  conversationOf(n),
                  seqOf(n),
                  1,
                  n,
                  "text",
                  Optional.empty(),
                  Optional.empty(),
                  request));
    }
    store.setApplied(from + BATCH - 1, from + BATCH - 1, new byte[32]);
    store.commit();
  }

  private static long read(Reads reads, AtomicBoolean written, int offset) {
    long rounds = 0;
    boolean last = false;
    while (!last) {
      // One more round after everything was written.
      last = written.get();
      checkConversation(reads, ConversationId.direct(1, 1 + (rounds + offset) % CONVERSATIONS));
      checkList(reads);
      rounds++;
    }
    return rounds;
  }

  private static void checkConversation(Reads reads, ConversationId conversation) {
    long atLeast = lastSeqAt(reads.appliedId(), conversation);
    long lastSeq = reads.run(view -> view.index().lastSeq(conversation));
    assertTrue(lastSeq >= atLeast, () -> lastSeq + " of " + atLeast);
    OptionalLong none = OptionalLong.empty();
    List<ShownMessage> newest =
        reads.run(view -> view.conversations().history(1, conversation, none, none, 30)).items();
    checkRun(newest, Math.max(lastSeq, 0), Long.MAX_VALUE);
    if (lastSeq > 40) {
      List<ShownMessage> middle =
          reads
              .run(view ->
                  view.conversations()
                      .history(1, conversation, none, OptionalLong.of(lastSeq / 2), 20))
              .items();
      assertEquals(20, middle.size());
      checkRun(middle, lastSeq / 2 + 20, lastSeq / 2 + 20);
    }
    assertTrue(reads.run(view -> view.index().readSeq(1, conversation)) >= lastSeq);
  }

  /// Asserts that the messages are consecutive, and that the last seq is in the given range.
  private static void checkRun(List<ShownMessage> messages, long lastMin, long lastMax) {
    for (int i = 1; i < messages.size(); i++) {
      assertEquals(messages.get(i - 1).message().seq() + 1, messages.get(i).message().seq());
    }
    for (ShownMessage shown : messages) {
      assertEquals(seqOf(shown.message().id()), shown.message().seq());
    }
    long last = messages.isEmpty() ? 0 : messages.getLast().message().seq();
    assertTrue(last >= lastMin && last <= lastMax, () -> last + " not in " + lastMin);
  }

  private static void checkList(Reads reads) {
    long applied = reads.appliedId();
    List<ConversationRow> rows =
        reads
            .run(view -> view.conversations().page(1, Optional.empty(), 50, Optional.empty()))
            .items();
    assertTrue(rows.size() >= Math.min(applied, CONVERSATIONS), () -> rows + " at " + applied);
    for (ConversationRow row : rows) {
      assertTrue(row.lastSeq() >= lastSeqAt(applied, row.conversation()), row::toString);
      assertEquals(row.lastSeq(), row.last().orElseThrow().seq());
      // All of them belong to the account.
      assertEquals(row.lastSeq(), row.readSeq());
    }
    assertEquals(new Unread(0, 0), reads.run(view -> view.conversations().unread(1)));
  }
}
