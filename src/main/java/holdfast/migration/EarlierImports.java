package holdfast.migration;

import static holdfast.migration.NameTable.PERSON;
import static holdfast.migration.NameTable.ROOM;

import holdfast.api.NameSyntax;
import holdfast.api.OkPayload.ImportItem;
import holdfast.migration.Workspace.Channel;
import holdfast.migration.Workspace.Person;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The results of importing other exports of the same workspace.
///
/// An item's ID is a hash of its export's `source` and its key, which is Slack's channel ID or
/// Mattermost's team and channel name. Hashing this export's keys with each source in the cluster
/// therefore finds the channels that were already imported, even by version 1.1.0 or under other
/// names.
///
/// @param conversations the names of the conversations already imported from another export
/// @param usernames the accounts that an abandoned import created, by the person's key
record EarlierImports(List<String> conversations, Map<String, String> usernames) {
  static EarlierImports find(Workspace workspace, Cluster cluster, long source, Cluster.Status own)
      throws IOException, InterruptedException {
    if (own.sources().isEmpty()) {
      return new EarlierImports(roomsWithSameNames(workspace, cluster), Map.of());
    }
    List<String> conversations = new ArrayList<>();
    Map<String, String> usernames = new HashMap<>();
    for (long other : own.sources().get()) {
      if (other != source && conversations.isEmpty()) {
        Map<Long, ImportItem> items = cluster.status(other).items();
        items.values().removeIf(item -> item.source() != other);
        workspace.channels.values().stream()
            .filter(channel -> channel.hasStableKey)
            .flatMap(channel -> name(items, other, ROOM, channel.key).stream())
            .forEach(conversations::add);
        usernames.putAll(abandonedAccounts(workspace, other, items));
      }
    }
    return new EarlierImports(conversations, usernames);
  }

  private static Optional<String> name(
      Map<Long, ImportItem> items, long source, String kind, String key) {
    return Optional.ofNullable(items.get(ImportPlan.item(source, kind, key))).map(ImportItem::name);
  }

  /// Returns the accounts of an import that left only accounts behind, if all of them are in this
  /// export. A few matching usernames would not prove that it is the same workspace.
  private static Map<String, String> abandonedAccounts(
      Workspace workspace, long source, Map<Long, ImportItem> items) {
    Map<String, String> usernames = new HashMap<>();
    for (Person person : workspace.people.values()) {
      name(items, source, PERSON, person.key())
          .ifPresent(username -> usernames.put(person.key(), username));
    }
    return usernames.size() == items.size() ? usernames : Map.of();
  }

  /// Returns the rooms that are named like this export's channels, if most channels have such a
  /// room. This is the fallback for version 1.1.0 servers, which do not list their sources.
  private static List<String> roomsWithSameNames(Workspace workspace, Cluster cluster)
      throws IOException, InterruptedException {
    List<String> taken = new ArrayList<>();
    int named = 0;
    for (Channel channel : workspace.channels.values()) {
      Optional<String> room = NameSyntax.room("#" + channel.name);
      if (channel.hasStableKey && room.isPresent()) {
        named++;
        if (cluster.lookUp(room.get()).taken()) {
          taken.add(room.get());
        }
      }
    }
    return 2 * taken.size() > named ? taken : List.of();
  }
}
