package holdfast.api;

import holdfast.api.OkPayload.LastMessage;
import holdfast.api.OkPayload.RoomOptionsInfo;
import holdfast.api.OkPayload.Unread;
import java.util.List;
import java.util.Optional;

/// Creates response payloads and events for tests. Omitted fields are false, zero or empty.
public final class TestPayloads {
  private TestPayloads() {}

  public static OkPayload.Hello hello(
      int protocol,
      String cluster,
      String serverId,
      String role,
      long term,
      Optional<String> primary,
      List<ServerAddress> servers,
      boolean solo,
      Optional<String> index) {
    return hello(protocol, cluster, serverId, role, term, primary, servers, solo, index, false);
  }

  public static OkPayload.Hello hello(
      int protocol,
      String cluster,
      String serverId,
      String role,
      long term,
      Optional<String> primary,
      List<ServerAddress> servers,
      boolean solo,
      Optional<String> index,
      boolean keepsRooms) {
    return new OkPayload.Hello(
        protocol,
        cluster,
        serverId,
        role,
        term,
        primary,
        servers,
        solo,
        index,
        false,
        Optional.empty(),
        Optional.empty(),
        false,
        Optional.empty(),
        keepsRooms);
  }

  public static OkPayload.Status status(
      List<ServerStatus> servers,
      Optional<String> primary,
      long term,
      int quorum,
      int failuresTolerated,
      boolean solo,
      Optional<String> why,
      Optional<String> warning) {
    return new OkPayload.Status(
        servers,
        primary,
        term,
        quorum,
        failuresTolerated,
        solo,
        why,
        warning,
        false,
        0,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.of(List.of()),
        Optional.empty(),
        Optional.empty(),
        false);
  }

  /// Returns a copy of `status` with other values for the fields of 1.4.0.
  public static OkPayload.Status with(
      OkPayload.Status status,
      Optional<List<StatusCondition>> conditions,
      Optional<String> clusterId) {
    return with(status, conditions, clusterId, status.lastTerm());
  }

  public static OkPayload.Status withLastTerm(OkPayload.Status status, long lastTerm) {
    return with(status, status.conditions(), status.clusterId(), Optional.of(lastTerm));
  }

  private static OkPayload.Status with(
      OkPayload.Status status,
      Optional<List<StatusCondition>> conditions,
      Optional<String> clusterId,
      Optional<Long> lastTerm) {
    return new OkPayload.Status(
        status.servers(),
        status.primary(),
        status.term(),
        status.quorum(),
        status.failuresTolerated(),
        status.solo(),
        status.why(),
        status.warning(),
        status.avoided(),
        status.failuresAwaitingFiles(),
        status.fault(),
        status.commitStall(),
        status.signUp(),
        conditions,
        clusterId,
        lastTerm,
        status.signUpChosen());
  }

  public static OkPayload.LoggedIn loggedIn(
      String username, String token, String cursor, Unread unread, long lastSeen, boolean reset) {
    return new OkPayload.LoggedIn(
        username,
        token,
        cursor,
        unread,
        lastSeen,
        reset,
        Optional.empty(),
        false,
        false,
        false,
        false);
  }

  public static OkPayload.User user(
      String username, boolean online, long lastSeen, boolean blocked) {
    return new OkPayload.User(username, online, lastSeen, blocked, false, Optional.empty());
  }

  public static OkPayload.Conversation conversation(
      String conversation,
      long lastSeq,
      long readSeq,
      long unread,
      long mentions,
      Optional<LastMessage> last) {
    return new OkPayload.Conversation(
        conversation,
        lastSeq,
        readSeq,
        unread,
        mentions,
        last,
        Optional.empty(),
        false,
        RoomOptionsInfo.NONE,
        Optional.empty(),
        Optional.empty(),
        List.of());
  }

  public static ServerEvent.Room roomEvent(
      String room,
      String change,
      String username,
      String by,
      Optional<String> role,
      Optional<String> topic,
      String cursor) {
    return roomEvent(
        room, change, username, by, role, topic, Optional.empty(), false, Optional.empty(), cursor);
  }

  public static ServerEvent.Room roomEvent(
      String room,
      String change,
      String username,
      String by,
      Optional<String> role,
      Optional<String> topic,
      Optional<Long> seq,
      boolean banned,
      Optional<Long> time,
      String cursor) {
    return new ServerEvent.Room(
        room,
        change,
        username,
        by,
        role,
        topic,
        Optional.empty(),
        Optional.empty(),
        seq,
        banned,
        false,
        false,
        false,
        false,
        0,
        Optional.empty(),
        time,
        cursor);
  }

  public static ServerStats stats(
      long upSince, long diskUsed, long diskFree, Optional<Long> lastBackup) {
    return stats(upSince, diskUsed, diskFree, lastBackup, Optional.empty());
  }

  public static ServerStats stats(
      long upSince, long diskUsed, long diskFree, Optional<Long> lastBackup, Optional<String> web) {
    return new ServerStats(
        upSince, diskUsed, diskFree, lastBackup, Optional.empty(), web, Optional.empty());
  }
}
