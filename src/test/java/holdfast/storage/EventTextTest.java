package holdfast.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.ChatBench;
import holdfast.chat.ChatEvent;
import holdfast.chat.Command;
import holdfast.chat.RoomChangeDetail;
import holdfast.chat.TestCommands;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.storage.chat.MissedEvents;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that reasons and announcements survive the migration, and go with their author's name.
final class EventTextTest {
  private StoreFixture fixture;
  private int requests;

  private long write(Command command) {
    return fixture.write(command).outcome().id();
  }

  private RequestKey request(long account) {
    return ChatBench.request(account, "r" + ++requests, "");
  }

  private long register(String name) {
    return write(
        TestCommands.register(1, new RequestKey(0, Optional.of(name), "r", new Digest(1, 1)), "h"));
  }

  private List<String> texts(long reader) {
    MissedEvents.Page page =
        (MissedEvents.Page)
            fixture.reads().missed(reader, reader, 0, fixture.store.appliedId(), 100);
    List<String> texts = new ArrayList<>();
    for (ChatEvent event : page.events()) {
      if (event instanceof ChatEvent.Announced) {
        texts.add(event.text());
      } else if (event instanceof ChatEvent.RoomChanged changed
          && changed.detail() instanceof RoomChangeDetail.Reason(String text)) {
        texts.add(text);
      }
    }
    return texts;
  }

  @ParameterizedTest
  @ValueSource(ints = {Command.VERSION_1_5, Command.VERSION_1_6})
  void anErasureDeletesThemExceptInARoomOnHold(int version, @TempDir Path directory) {
    try (StoreFixture store = new StoreFixture(directory)) {
      fixture = store;
      write(new Command.Members(1, false, version));
      long ann = register("ann");
      long bob = register("bob");
      write(new Command.SetAdministrator(1, request(0), bob, false));
      long room = 0;
      for (String name : List.of("free", "held")) {
        room = write(new Command.CreateRoom(1, request(ann), "#" + name, "", false));
        write(new Command.JoinRoom(1, request(bob), room));
        write(new Command.LeaveRoom(1, request(bob), room, Optional.of(":é " + name)));
      }
      write(new Command.Announce(1, request(bob), "by bob", 0));
      write(new Command.Announce(1, request(0), "by an operator", 0));
      List<String> all = List.of(":é free", ":é held", "by bob", "by an operator");
      assertEquals(all, texts(ann));
      write(new Command.Members(1, false, Command.VERSION_1_6));
      assertEquals(all, texts(ann));

      write(new Command.SetHold(1, request(0), room, false));
      write(new Command.RemoveAccount(1, request(0), bob, List.of(), true));
      write(new Command.EraseAccount(1, request(0), bob, List.of(), true));
      assertEquals(List.of(":é held", "by an operator"), texts(ann));
      write(new Command.SetHold(1, request(0), room, true));
      write(new Command.EraseAccount(1, request(0), bob, List.of(), true));
      assertEquals(List.of("by an operator"), texts(ann));
    }
  }
}
