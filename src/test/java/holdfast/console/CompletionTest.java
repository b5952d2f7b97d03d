package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.util.Emoji;
import holdfast.util.Facts;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jline.reader.Candidate;
import org.jline.reader.ParsedLine;
import org.jline.reader.Parser;
import org.junit.jupiter.api.Test;

class CompletionTest {
  private static List<String> offered(String line) {
    ParsedLine parsed =
        new Completion.WordParser().parse(line, line.length(), Parser.ParseContext.COMPLETE);
    return new Completion(
            List.of("bob", "bert", "dan", "daniela", "heretic"),
            Map.of("bert", "hubert müller"),
            List.of("#team", "#tea"),
            Map.of("#tea", "Чайная комната"))
        .candidates(parsed.words().getFirst(), parsed.wordIndex() == 0, parsed.word()).stream()
            .map(Candidate::value)
            .toList();
  }

  @Test
  void commandsAreCompletedOnlyAtStartOfLine() {
    assertEquals(List.of("/search", "/send", "/server", "/sessions"), sorted(offered("/se")));
    assertEquals(List.of(), offered("either/or /j"));
  }

  @Test
  void aNameTypedInFullIsNotCompletedToAnother() {
    assertEquals(List.of("@dan"), offered("ask @dan"));
    assertEquals(List.of("dan"), offered("/query Dan"));
    assertEquals(List.of("@here"), offered("lunch @here"));
    assertEquals(List.of("#tea"), offered("see #tea"));
    assertEquals(List.of(":smile:"), offered("well :smile"));
  }

  @Test
  void longListSaysWhatItOmitsAndKeepsItsCommonPrefix() {
    List<String> people = IntStream.range(100, 300).mapToObj(i -> "user" + i).toList();
    List<Candidate> offered =
        new Completion(people, Map.of(), List.of(), Map.of()).candidates("hi", false, "@us");
    assertEquals("@user299", offered.getLast().value());
    Facts.assertMentions(offered.getLast().descr(), "" + (200 - offered.size()));
  }

  @Test
  void lastUserOfAVeryLargeTeamIsCompleted() {
    Requests.Sender server =
        new Requests.Sender() {
          @Override
          public <T extends OkPayload> CompletableFuture<T> send(
              ClientRequest request, Class<T> type) {
            var asked = (ClientRequest.Users) request;
            int from =
                asked.after().map(name -> Integer.parseInt(name.substring(1)) + 1).orElse(10_000);
            List<OkPayload.User> users =
                IntStream.range(from, from + asked.limit())
                    .mapToObj(n ->
                        new OkPayload.User("u" + n, false, 0, false, false, Optional.of("No" + n)))
                    .toList();
            var page = new OkPayload.Users(users, from + asked.limit() < 35_000);
            return CompletableFuture.completedFuture(type.cast(page));
          }
        };
    KnownNames names = new KnownNames();
    Listing.users("*").forEach(server, names::learn).join();
    assertEquals(
        List.of("@u34999"),
        names.completion().candidates("hi", false, "@no34999").stream()
            .map(Candidate::value)
            .toList());
  }

  @Test
  void aRealNameIsCompletedToItsAccount() {
    assertEquals(List.of("bert"), offered("/query Müll"));
    assertEquals(List.of("@bert"), offered("thanks @hub"));
  }

  @Test
  void aTitleIsCompletedToItsRoom() {
    assertEquals(List.of("#tea"), offered("see #комн"));
    assertEquals(List.of("#tea"), offered("/join Чай"));
  }

  private static List<String> sorted(List<String> values) {
    return values.stream().sorted().toList();
  }

  @Test
  void accountsAndRoomsAreCompletedAnywhere() {
    assertEquals(List.of("@bert", "@bob"), offered("@b"));
    assertEquals(List.of("@bob"), offered("don't ask @BO"));
    assertEquals(List.of("#tea", "#team"), offered("see #te"));
  }

  @Test
  void accountIsCompletedWithoutAtSign() {
    assertEquals(List.of("@bert", "@bob"), offered("b"));
    assertEquals(List.of("@bob"), offered("so, Bo"));
    assertEquals(List.of("@bob"), offered("@Bø"));
    assertEquals(List.of("@bob"), offered("/reply 17 thanks bo"));
    assertEquals(List.of(), offered("well "));
    assertEquals(List.of(), offered("al"));
  }

  @Test
  void emojiAreCompletedByName() {
    assertEquals(List.of(":tada:"), offered("done :tad"));
    assertEquals(List.of(), offered("as follows :"));
  }

  @Test
  void argumentsAreCompleted() {
    assertEquals(List.of("off", "on"), offered("/private "));
    assertEquals(List.of("topic"), offered("/help to"));
    assertEquals(List.of("#tea", "#team"), offered("/room te"));
    assertEquals(List.of("bert"), offered("/whois be"));
    assertEquals(List.of("bert", "bob"), offered("/invite b"));
    assertEquals(List.of("member", "moderator"), offered("/role bob m"));
  }

  @Test
  void allEmojiNamesAreExpanded() {
    assertTrue(Emoji.all().size() > 90);
    Emoji.all().forEach((name, emoji) -> assertEquals(emoji, Emoji.expand(":" + name + ":")));
  }

  @Test
  void emojiNameIsExpandedOnlyBetweenSpaces() {
    assertEquals("🎉 done\n🎉", Emoji.expand(":tada: done\n:tada:"));
    for (String text :
        List.of(
            "root:x:0:0:root",
            "127.0.0.1:100:200",
            "12:30:45 ::",
            "12:30:tada:",
            ":tada::tada:",
            "a:100: b",
            ":no_such: one")) {
      assertEquals(text, Emoji.expand(text));
    }
  }
}
