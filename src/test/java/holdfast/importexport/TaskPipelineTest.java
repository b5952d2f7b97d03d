package holdfast.importexport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class TaskPipelineTest {
  private final List<Integer> done = new ArrayList<>();

  @Test
  void atMostOneTaskIsInFlight() throws Exception {
    List<Integer> submitted = new ArrayList<>();
    try (TaskPipeline pipeline = new TaskPipeline("test")) {
      boolean[] hasRun = new boolean[1_000];
      for (int i = 0; i < hasRun.length; i++) {
        int number = i;
        pipeline.submit(() -> {
          hasRun[number] = true;
          done.add(number);
        });
        submitted.add(number);
        assertTrue(number == 0 || hasRun[number - 1]);
      }
    }
    assertEquals(submitted, done);
  }

  @Test
  void failureReachesTheCallerAndStopsLaterTasks() throws Exception {
    ImportException failure = new ImportException("the file changed");
    try (TaskPipeline pipeline = new TaskPipeline("test")) {
      pipeline.submit(() -> {
        throw failure;
      });
      assertSame(
          failure, assertThrows(IOException.class, () -> pipeline.submit(() -> done.add(1))));
      assertSame(failure, assertThrows(IOException.class, pipeline::await));
    }
    assertEquals(List.of(), done);
  }
}
