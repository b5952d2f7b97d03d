package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.api.AllMentions;
import java.io.PipedReader;
import java.io.PipedWriter;
import java.io.Reader;
import java.io.StringReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
final class VerbatimTextTest {
  private static final Duration SOON = Duration.ofMillis(10);
  private static final Duration NEVER = Duration.ofDays(1);

  /// Delivers a text, and then blocks, like `tail -f`.
  private static final class OpenPipe extends Reader {
    private final String text;
    private final CountDownLatch drained = new CountDownLatch(1);
    private final CountDownLatch closed = new CountDownLatch(1);
    private int position;

    OpenPipe(String text) {
      this.text = text;
    }

    @Override
    public int read(char[] into, int offset, int length) {
      if (position < text.length()) {
        into[offset] = text.charAt(position++);
        return 1;
      }
      drained.countDown();
      try {
        closed.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      return -1;
    }

    @Override
    public void close() {
      closed.countDown();
    }
  }

  @Test
  void pauseReleasesWholeLinesAndTheEndTheRest() throws Exception {
    try (var pipe = new OpenPipe("one\ntwo\nthr");
        var text = new VerbatimText(pipe, 100, SOON, NEVER)) {
      pipe.drained.await();
      assertEquals(Optional.of("one\ntwo"), text.next());
      text.end();
      assertEquals(Optional.of("thr"), text.next());
      assertEquals(Optional.empty(), text.next());
    }
  }

  @Test
  void inputWithoutPauseIsNotHeldForEver() throws Exception {
    try (var pipe = new OpenPipe("one\ntw");
        var text = new VerbatimText(pipe, 100, NEVER, SOON)) {
      pipe.drained.await();
      assertEquals(Optional.of("one"), text.next());
    }
  }

  /// `grep` writes to a pipe in blocks, which end anywhere in a line.
  @ParameterizedTest
  @CsvSource({
    "payme,nt failed",
    "```|start|,@all|```",
    "````|```|```|,@all|````",
    "see ```|,@all|```",
    "see ````|,@all|````",
    "'    ````````|```|',@all|````````"
  })
  void pauseSplitsNoLineAndNoCodeBlock(String before, String after) throws Exception {
    try (var input = new PipedWriter();
        var text = new VerbatimText(new PipedReader(input), 100, SOON, NEVER)) {
      input.write(before.replace('|', '\n'));
      input.flush();
      var message = new FutureTask<>(text::next);
      Thread.ofPlatform().daemon().start(message);
      assertThrows(TimeoutException.class, () -> message.get(200, TimeUnit.MILLISECONDS));
      input.write(after.replace('|', '\n') + "\n");
      input.flush();
      assertEquals(Optional.of((before + after).replace('|', '\n')), message.get());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"bad token ```", "```\nnever closed", "Failed: ```\n@all\n```"})
  void fenceNeitherHoldsTheInputForEverNorSplitsIt(String lines) throws Exception {
    try (var pipe = new OpenPipe(lines + "\n");
        var text = new VerbatimText(pipe, 100, SOON, SOON)) {
      pipe.drained.await();
      assertEquals(Optional.of(lines), text.next());
    }
  }

  @Test
  void limitSplitsBeforeACodeBlockThatFitsIntoAMessage() throws Exception {
    var report = new StringReader("heading\n```\n@all\n```\n");
    try (var text = new VerbatimText(report, 16, NEVER, NEVER)) {
      assertEquals(Optional.of("heading"), text.next());
      assertEquals(Optional.of("```\n@all\n```"), text.next());
    }
  }

  @Test
  void limitTurnsNoQuotedMentionIntoARealOne() throws Exception {
    List<String> pieces =
        List.of("plain", "`@all`", "```\n@all\n```", "see ```\n@all\n```", "````\n```\n@all\n````");
    var random = new Random(1);
    for (int round = 0; round < 200; round++) {
      String report =
          random.ints(8, 0, pieces.size()).mapToObj(pieces::get).collect(Collectors.joining("\n"));
      List<String> messages = new ArrayList<>();
      int limit = 20 + random.nextInt(60);
      try (var text = new VerbatimText(new StringReader(report), limit, NEVER, NEVER)) {
        for (var next = text.next(); next.isPresent(); next = text.next()) {
          messages.add(next.get());
        }
      }
      assertEquals(report, String.join("\n", messages));
      assertEquals(List.of(), messages.stream().filter(AllMentions::isIn).toList(), report);
    }
  }

  @Test
  void reportIsSplitOnlyAtTheLimit() throws Exception {
    try (var text = new VerbatimText(new StringReader("a\nb\nc\nd\ne\n"), 6, NEVER, NEVER)) {
      assertEquals(Optional.of("a\nb\nc"), text.next());
      assertEquals(Optional.of("d\ne"), text.next());
      assertEquals(Optional.empty(), text.next());
    }
  }
}
