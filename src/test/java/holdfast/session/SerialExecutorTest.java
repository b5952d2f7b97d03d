package holdfast.session;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

final class SerialExecutorTest {
  @Test
  void failedTaskIsReportedAndLaterTasksStillRun() throws InterruptedException {
    BlockingQueue<String> happened = new LinkedBlockingQueue<>();
    SerialExecutor executor = new SerialExecutor("steps", () -> happened.add("failed"));
    executor.runInBackground(() -> {
      throw new NoClassDefFoundError("on purpose");
    });
    executor.run(() -> happened.add("next"));
    assertEquals("failed", happened.take());
    assertEquals("next", happened.take());
  }
}
