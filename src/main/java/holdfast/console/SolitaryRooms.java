package holdfast.console;

import static holdfast.api.RequestHeader.LINEARIZABLE;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.client.ChatClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Offers a user who deletes their account to delete the rooms in which they are alone, and the
/// empty private ones that they were the last to leave.
record SolitaryRooms(Screen screen, Output output, ChatClient client) {
  /// Returns the rooms that the user has named, or empty if the input has ended.
  Optional<List<String>> choose() {
    List<OkPayload.RoomInfo> offered = load();
    List<String> rooms = offered.stream().map(OkPayload.RoomInfo::room).toList();
    if (rooms.isEmpty()) {
      return Optional.of(rooms);
    }
    output.info("These rooms have no other member:");
    for (OkPayload.RoomInfo one : offered) {
      output.info(
          "  "
              + one.room()
              + ", "
              + (one.member()
                  ? TextTable.count(
                      ChatClient.await(RoomSizes.messages(one.room(), client::ask)), "message")
                  : "which you were the last to leave"));
    }
    while (true) {
      output.info(
          "Type the names of those to delete with their messages. An empty line keeps all.");
      Optional<List<String>> chosen = screen.readLine("rooms: ").map(SolitaryRooms::names);
      if (rooms.containsAll(chosen.orElse(List.of()))) {
        return chosen;
      }
      output.error(
          "Not in the list: "
              + String.join(
                  " ", chosen.get().stream().filter(one -> !rooms.contains(one)).toList()));
    }
  }

  private static List<String> names(String line) {
    return Stream.of(line.split("[,\\p{javaWhitespace}]+", -1))
        .filter(word -> !word.isEmpty())
        .map(word -> NameSyntax.fold(Arguments.prefixed(word, '#')))
        .distinct()
        .toList();
  }

  /// Returns the rooms to offer. An empty private room is listed only to its last member.
  private List<OkPayload.RoomInfo> load() {
    List<OkPayload.RoomInfo> all = new ArrayList<>();
    ChatClient.await(Listing.rooms("*").forEach(client::ask, page -> all.addAll(page.rooms())));
    return all.stream()
        .filter(one -> !one.onHold())
        .filter(one ->
            one.member()
                ? one.members() == 1 && isOwned(one.room())
                : one.isPrivate() && one.members() == 0 && !one.invited())
        .toList();
  }

  private boolean isOwned(String room) {
    var request = new ClientRequest.Members(LINEARIZABLE, room, Optional.empty(), 1);
    return ChatClient.await(client.ask(request, OkPayload.Members.class)).members().stream()
        .anyMatch(member -> member.role().equals("owner"));
  }
}
