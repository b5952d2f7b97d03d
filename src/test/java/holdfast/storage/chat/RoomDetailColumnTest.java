package holdfast.storage.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.RoomChangeDetail;
import holdfast.chat.model.RoomOptions.Posting;
import holdfast.chat.model.RoomRole;
import org.junit.jupiter.api.Test;

class RoomDetailColumnTest {
  private static void assertStoredAs(String column, RoomChange change, RoomChangeDetail detail) {
    assertEquals(column, RoomDetailColumn.encode(detail));
    assertEquals(detail, RoomDetailColumn.decode(change, column));
  }

  @Test
  void detailsAreStoredAsInEarlierReleases() {
    assertStoredAs("", RoomChange.JOINED, new RoomChangeDetail.None());
    assertStoredAs("", RoomChange.LEFT, new RoomChangeDetail.None());
    assertStoredAs("OWNER", RoomChange.ROLE, new RoomChangeDetail.NewRole(RoomRole.OWNER));
    assertStoredAs("", RoomChange.TOPIC, new RoomChangeDetail.NewTopic(""));
    assertStoredAs("Den", RoomChange.TITLE, new RoomChangeDetail.NewTitle("Den"));
    assertStoredAs("nobody", RoomChange.POSTING, new RoomChangeDetail.NewPosting(Posting.NOBODY));
    assertStoredAs("7", RoomChange.PINNED, new RoomChangeDetail.PinnedMessage(7));
    assertStoredAs("7", RoomChange.UNPINNED, new RoomChangeDetail.PinnedMessage(7));
    assertStoredAs(":bye", RoomChange.LEFT, new RoomChangeDetail.Reason("bye"));
    assertStoredAs("BANNED", RoomChange.KICKED, new RoomChangeDetail.Banned());
    assertStoredAs("GONE", RoomChange.LEFT, new RoomChangeDetail.AccountDeleted());
  }

  @Test
  void userTextIsNeverMistakenForAnotherDetail() {
    assertStoredAs(":BANNED", RoomChange.KICKED, new RoomChangeDetail.Reason("BANNED"));
    assertStoredAs(":GONE", RoomChange.LEFT, new RoomChangeDetail.Reason("GONE"));
    assertStoredAs(":news", RoomChange.TOPIC, new RoomChangeDetail.NewTopic(":news"));
  }

  @Test
  void aCorruptValueIsReadAsNoDetail() {
    RoomChangeDetail none = new RoomChangeDetail.None();
    assertEquals(none, RoomDetailColumn.decode(RoomChange.ROLE, "OWNES"));
    assertEquals(none, RoomDetailColumn.decode(RoomChange.POSTING, "nobodx"));
    assertEquals(none, RoomDetailColumn.decode(RoomChange.PINNED, "w"));
  }
}
