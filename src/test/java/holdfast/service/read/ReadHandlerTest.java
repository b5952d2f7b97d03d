package holdfast.service.read;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.service.read.ReadHandler.ReadSlots;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ReadHandlerTest {
  private final ReadSlots turns = new ReadSlots();

  @Test
  void aHeavyReaderDelaysOnlyItself() {
    List<CompletableFuture<Boolean>> flood = new ArrayList<>();
    for (int i = 0; i < ReadSlots.RUNNING_MAX + ReadSlots.WAITING_MAX; i++) {
      flood.add(turns.acquire("127.0.0.9"));
    }
    CompletableFuture<Boolean> ann = turns.acquire("1");
    assertFalse(flood.getLast().getNow(true), "the reader with the most waiting reads is rejected");
    assertFalse(ann.isDone());
    turns.release();
    turns.release();
    assertTrue(ann.getNow(false));
    assertFalse(flood.get(ReadSlots.RUNNING_MAX + 1).isDone());
  }
}
