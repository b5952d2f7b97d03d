package holdfast.protocol;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Creates many accounts quickly, by importing them.
public final class Crowds {
  private Crowds() {}

  /// Creates the accounts `crowd0`, `crowd1` and so on, unless they exist, and returns their names.
  public static List<String> create(RawClient operator, int count) throws IOException {
    List<String> names = IntStream.range(0, count).mapToObj(n -> "crowd" + n).toList();
    List<String> requests = new ArrayList<>();
    for (String name : names) {
      requests.add(
          operator.send(
              "IMPORT_ACCOUNT",
              "{'source':1,'item':%d,'username':'%s'}".formatted(requests.size() + 1, name)));
    }
    for (String request : requests) {
      RawClient.okPayload(operator.reply(request));
    }
    return names;
  }

  /// Creates `count` such accounts, and adds them to the room.
  public static void addTo(RawClient operator, String room, int count) throws IOException {
    operator.ok(
        "ADD_ACCOUNTS",
        "{'room':'%s','usernames':['%s']}"
            .formatted(room, String.join("','", create(operator, count))));
  }
}
