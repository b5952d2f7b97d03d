package holdfast.service.read;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.service.read.ReadHandler.Turns;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ReadHandlerTest {
  private final Turns turns = new Turns();

  @Test
  void aHeavyReaderDelaysOnlyItself() {
    List<CompletableFuture<Boolean>> flood = new ArrayList<>();
    for (int i = 0; i < Turns.RUNNING_MAX + Turns.WAITING_MAX; i++) {
      flood.add(turns.await("127.0.0.9"));
    }
    CompletableFuture<Boolean> ann = turns.await("1");
    assertFalse(flood.getLast().getNow(true), "the one with the most gives way");
    assertFalse(ann.isDone());
    turns.end();
    turns.end();
    assertTrue(ann.getNow(false));
    assertFalse(flood.get(Turns.RUNNING_MAX + 1).isDone());
  }
}
