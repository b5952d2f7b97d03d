package holdfast.gateway.irc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LineFormatTest {
  @Test
  void tagsSourceAndLastParameterAreParsed() {
    ClientLine line =
        ClientLine.parse("@label=1;+reply=x\\:\\sy;batch;unknown=1 :me PrivMsg  #dev   :a  b :c");
    assertEquals(Map.of("label", "1", "+reply", "x; y", "batch", ""), line.tags());
    assertEquals("PRIVMSG", line.command());
    assertEquals(List.of("#dev", "a  b :c"), line.params());
    assertEquals("", ClientLine.parse("").command());
    assertEquals(Optional.empty(), ClientLine.parse("JOIN :").param(0));
    assertEquals(List.of("#a", "#b", "#c"), ClientLine.parse("JOIN #a,,#b,#c").list(0));
  }

  @Test
  void oversizedAndNonUtf8LinesAreRejected() {
    assertEquals(Optional.empty(), fault("x".repeat(510)));
    assertEquals(Optional.of(ClientLine.Fault.TOO_LONG), fault("x".repeat(511)));
    assertEquals(Optional.empty(), fault("@a=" + "b".repeat(4_000) + " PING x"));
    assertEquals(Optional.of(ClientLine.Fault.TOO_LONG), fault("@a=" + "b".repeat(4_096) + " P"));
    assertEquals(
        Optional.of(ClientLine.Fault.NOT_UTF_8), ClientLine.fault(new byte[] {'a', (byte) 0xC3}));
  }

  @Test
  void tagsAreRemovedFromEveryLineAndNeverFromItsText() throws IOException {
    ServerLine plain = new ServerLine("a!a@h", "PRIVMSG", "#r", "@x;y=z é ".repeat(40));
    ServerLine timed = plain.with("time", "1");
    List<ServerLine> all = new ArrayList<>();
    List<ServerLine> expected = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      all.addAll(
          List.of(
              timed.with("account", "a; b=c"),
              plain,
              plain.with("+typing", ""),
              plain.with("msgid", "2").with("time", "1")));
      expected.addAll(List.of(timed, plain, plain, timed));
    }
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    ServerLine.write(ServerLine.encode(all), EnumSet.of(Capability.SERVER_TIME), written);
    assertEquals(new String(ServerLine.encode(expected), UTF_8), written.toString(UTF_8));
  }

  private static Optional<ClientLine.Fault> fault(String line) {
    return ClientLine.fault(line.getBytes(UTF_8));
  }

  @Test
  void clientsGetTheTagsThatTheyAskedFor() {
    ServerLine line =
        new ServerLine("a!a@h", "PRIVMSG", "#dev", "x").with("msgid", "1 2").with("time", "t");
    assertEquals(":a!a@h PRIVMSG #dev :x\r\n", encode(line, Capability.SASL));
    assertEquals("@time=t :a!a@h PRIVMSG #dev :x\r\n", encode(line, Capability.SERVER_TIME));
    assertEquals("@msgid=1\\s2 :a!a@h PRIVMSG #dev :x\r\n", encode(line, Capability.MESSAGE_TAGS));
  }

  private static String encode(ServerLine line, Capability capability) {
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    assertDoesNotThrow(() -> ServerLine.write(line.encode(), EnumSet.of(capability), written));
    return written.toString(UTF_8);
  }

  @Test
  void messageWithThousandsOfLinesIsCollapsed() {
    List<String> lines = ServerLine.wrap("a\n".repeat(4_000) + "end", 400, false);
    assertTrue(lines.size() < 130, lines.size() + " lines");
    assertEquals("a", lines.getFirst());
    assertTrue(lines.getLast().endsWith("a a end"), lines.getLast());
  }

  @Test
  void longTextsAreSplitAtSpacesAndNeverInsideACharacter() {
    assertEquals(List.of("one two", "three"), ServerLine.wrap("one two three", 10, false));
    assertEquals(List.of("a", "b"), ServerLine.wrap("a\n\n  \nb", 10, false));
    assertEquals(List.of("a", "", "b"), ServerLine.wrap("a\n\nb", 10, true));
    String text = "ü€😀".repeat(200);
    List<String> lines = ServerLine.wrap(text, 100, false);
    assertEquals(text, String.join("", lines));
    assertTrue(lines.stream().allMatch(line -> line.getBytes(UTF_8).length <= 100));
    assertEquals(List.of("\u0001ACTION waves\u0001"), ServerLine.wrap("/me waves", 100, false));
  }

  @Test
  void bothSidesOfAConversationHaveTheSameIds() {
    MessageId id = MessageId.of("@bob", "alice", 1_042, 1_795_219_200_000L);
    assertEquals(id, MessageId.of("@alice", "bob", 1_042, 1_795_219_200_000L));
    assertEquals(Optional.of(id), MessageId.parse(id.toString()));
    assertTrue(id.isIn("@alice", "bob"));
    assertEquals(Optional.empty(), MessageId.parse("no id"));
  }

  @Test
  void allCapabilitiesFitIntoOneLine() {
    assertTrue(Capability.offered(true).length() < ClientLine.BYTES_MAX - 64);
  }

  @Test
  void profileCannotControlOtherUsersTerminals() {
    Profiles.Profile profile =
        new Profiles.Profile("x", "re\u001b]0;pwn\u0007al", Optional.of("gone\u009b2J"));
    assertEquals("re]0;pwnal", profile.realName());
    assertEquals(Optional.of("gone2J"), profile.away());
  }

  @Test
  void roomWithACollidingChecksumLearnsNothingAboutAnotherConversation() {
    String room = "#defdggeedgffddddeddddddddddddddd";
    MessageId id = MessageId.of("@bob", "alice", 2, 1_000);
    assertEquals(id, MessageId.of(room, "mallory", 2, 1_000));
    MessageId.Recent recent = new MessageId.Recent();
    recent.add("@bob", "alice", id, "bob");
    assertEquals(Optional.empty(), recent.find(room, "mallory", 2));
    assertEquals(id, recent.find("@alice", "bob", 2).orElseThrow().id());
  }
}
