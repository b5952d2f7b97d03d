package holdfast.importexport;

import static holdfast.importexport.NameTable.PERSON;
import static holdfast.importexport.NameTable.ROOM;

import holdfast.api.OkPayload.ImportItem;
import holdfast.importexport.Workspace.Person;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// What the cluster has already imported from other exports of the same workspace.
///
/// An imported channel's ID is a hash of its export's `source` and the channel's key. The key is
/// Slack's channel ID, or Mattermost's team and channel name, so it is the same in every export.
/// Hashing this export's keys with each source in the cluster therefore finds the channels that
/// were already imported, even under other names or by release 1.1.0.
///
/// @param conversations the names of the conversations already imported from another export
/// @param usernames the accounts that an abandoned import created, by the person's key
record EarlierImports(List<String> conversations, Map<String, String> usernames) {
  static EarlierImports find(Workspace workspace, Cluster cluster, long source, Cluster.Status own)
      throws IOException, InterruptedException {
    List<String> conversations = new ArrayList<>();
    Map<String, String> usernames = new HashMap<>();
    for (long other : own.sources()) {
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

  /// Returns the usernames created by an abandoned import of the export `source`, by person key.
  /// The result is empty unless two conditions hold: that import left behind accounts but no
  /// conversations, and every one of those accounts belongs to a person in `workspace`. If only
  /// some accounts matched, the two exports might come from different workspaces.
  private static Map<String, String> abandonedAccounts(
      Workspace workspace, long source, Map<Long, ImportItem> items) {
    Map<String, String> usernames = new HashMap<>();
    for (Person person : workspace.people.values()) {
      name(items, source, PERSON, person.key())
          .ifPresent(username -> usernames.put(person.key(), username));
    }
    return usernames.size() == items.size() ? usernames : Map.of();
  }
}
