package holdfast.storage.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RequestKey;
import holdfast.replication.log.Timeline;
import holdfast.storage.TimelineServer;
import holdfast.util.Steps;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guests in a split cluster. Neither side deletes guests who may be connected to the other side;
/// see `GuestRegistry`.
final class GuestsAfterASplitTest {
  private static final Command FOUND = TestCommands.bootstrap(1, "c1", new byte[32]);
  private static final Command ALONE = TestCommands.members(1, true);
  private static final long TERM = 3;
  private static final long FIRST = new Timeline(1, 1).firstTerm();
  private static final long ALICE = 2;

  @TempDir Path temp;

  private TimelineServer winner;
  private TimelineServer loser;
  private long guest;
  private long hall;
  private int written;

  private RequestKey request(long account) {
    written++;
    return TimelineServer.request(account, "q" + written);
  }

  @BeforeEach
  void aGuestIsInTheHall() {
    winner = new TimelineServer(temp.resolve("winner"));
    loser = new TimelineServer(temp.resolve("loser"));
    RequestKey allow = request(0);
    RequestKey create = request(ALICE);
    RequestKey enter =
        new RequestKey(0, Optional.of("gina"), "enter", Digest.of(Digest.bytesOf("enter")));
    for (TimelineServer server : List.of(winner, loser)) {
      server.write(TERM, FOUND, TimelineServer.register("alice", "r"));
      server.write(TERM, new Command.SetRegistration(1, allow, Registration.GUESTS));
      hall = server.create(TERM, new Command.CreateRoom(1, create, "#hall", "t", false));
      guest = server.create(TERM, new Command.EnterAsGuest(1, enter));
      server.write(TERM, new Command.JoinRoom(1, TimelineServer.request(guest, "join"), hall));
    }
  }

  @AfterEach
  void close() {
    winner.close();
    loser.close();
  }

  private void heal() throws Exception {
    loser.moveTo(winner);
    Steps.until(
        () -> loser.store.rescuedWrites().waiting() == 0, () -> loser.resubmitNext(winner, FIRST));
    assertEquals(0, loser.store.rescuedWrites().unreplayableCount());
  }

  private Command.Send say(long from, String text) {
    return TestCommands.send(
        1, request(from), ConversationId.room(hall), text, Optional.empty(), false);
  }

  @Test
  void aGuestWhoIsConnectedToTheWinnerStays() throws Exception {
    loser.write(TERM, Command.DeleteAccount.ofGuestWhoLeft(guest));
    winner.write(FIRST, ALONE);
    winner.write(FIRST, say(guest, "I am here"));
    heal();
    assertTrue(
        winner.store.reads().account(guest).orElseThrow().isGuest(), "the guest was deleted");
  }

  @Test
  void aGuestWhoRegisteredOnTheLosingSideKeepsTheirLaterWrites() throws Exception {
    loser.write(
        TERM,
        new Command.Register(
            1,
            new RequestKey(0, Optional.of("gina"), "keep", Digest.of(Digest.bytesOf("keep"))),
            "hash",
            Optional.empty(),
            guest,
            false),
        say(guest, "one"));
    winner.write(FIRST, ALONE);
    heal();
    assertFalse(winner.store.reads().account(guest).orElseThrow().isGuest());
  }
}
