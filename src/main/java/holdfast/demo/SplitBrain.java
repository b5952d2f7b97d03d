package holdfast.demo;

import holdfast.client.ChatException;
import holdfast.operate.ClusterStatus;
import holdfast.operate.Poll;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The check behind test-scripts/split-brain.sh. Each round kills one of three servers and
/// disconnects the other two until both continue alone. It then writes on both sides, reconnects
/// them, and verifies that all three servers have every message exactly once.
public final class SplitBrain extends Scenario {
  private final ProxyNetwork network;
  private final int messages;

  /// @param drill a cluster of three servers with [LastSurvivor#TAKEOVER]
  /// @param messages number of messages that each user writes on each side in a round
  public SplitBrain(ClusterDrill drill, Narrator narrator, ProxyNetwork network, int messages) {
    super(drill, narrator);
    this.network = network;
    this.messages = messages;
  }

  @Override
  String description() {
    return "Three servers. Each round kills one, disconnects the other two from each other, lets users write on both sides, and reconnects all.";
  }

  @Override
  void prepare() throws DrillException, IOException, InterruptedException {
    for (Member member : drill.cluster().members()) {
      network.start(member.id());
    }
    drill.awaitAllUp();
  }

  @Override
  String summary() {
    return "Every message of both sides exists exactly once on all three servers.";
  }

  @Override
  void round(int round) throws InterruptedException, DrillException, IOException, SQLException {
    LocalCluster cluster = drill.cluster();
    ServerId third = cluster.members().get(round % cluster.members().size()).id();
    awaitTolerated(1);
    try (SplitUsers users = SplitUsers.signUp(round, cluster.members(), drill.acknowledged())) {
      narrator.aside("killing server " + third);
      cluster.kill(third);
      // Only one of two voters may continue alone.
      drill.awaitPrimary("server " + third + " to lose its vote", p -> isPairWithout(p, third));
      List<Member> pair =
          cluster.members().stream().filter(member -> !member.id().equals(third)).toList();
      Member left = pair.getFirst();
      Member right = pair.getLast();
      narrator.aside("disconnecting server %s from server %s".formatted(left.id(), right.id()));
      network.disconnect(left.id(), right.id());
      awaitSolo(left);
      awaitSolo(right);
      narrator.aside("both continue alone; users write on both sides");
      users.write(left, right, messages);
      narrator.aside("reconnecting them, and restarting server " + third);
      // Alternates between restarting the third server before and after the reconnection.
      boolean thirdFirst = round % 2 == 0;
      if (thirdFirst) {
        network.start(third);
      }
      network.heal();
      if (!thirdFirst) {
        network.start(third);
      }
      drill.awaitAllUp();
      awaitTolerated(1);
      awaitRescued();
      users.writeTogether();
      conclude(round, left, right);
    } catch (ChatException e) {
      throw new DrillException("unexpected rejection: " + e.getMessage());
    }
  }

  private static boolean isPairWithout(ClusterStatus.Response primary, ServerId third) {
    return !primary.member().id().equals(third)
        && primary.status().failuresTolerated() >= 1
        && primary.status().servers().stream()
            .noneMatch(row -> row.voter() && row.serverId().equals(third.toString()));
  }

  private void conclude(int round, Member left, Member right)
      throws InterruptedException, DrillException, SQLException {
    narrator.aside("comparing the databases");
    // Messages of the losing timeline get new seqs, in the same order.
    LossCheck.Report report = drill.compare(List.of());
    List<String> faults = new ArrayList<>(report.faults());
    // The databases may have been equal just before the last messages were committed to them.
    Path file = drill.cluster().databases().get(left.id());
    if (Poll.until(
            ClusterDrill.STALL_TIMEOUT, () -> Optional.of(missing(file)).filter(List::isEmpty))
        .isEmpty()) {
      faults.addAll(missing(file));
    }
    String events = "servers %s and %s each alone, then merged".formatted(left.id(), right.id());
    report(round, events, new LossCheck.Report(report.messages(), report.digests(), faults));
  }

  /// Returns the acknowledged messages that are missing from this database, or stored before an
  /// earlier one of their sender.
  private List<String> missing(Path file) throws SQLException {
    Map<List<String>, Long> stored = new HashMap<>();
    try (Connection database = LossCheck.open(file);
        Statement statement = database.createStatement();
        ResultSet row =
            statement.executeQuery(
                "SELECT a.username, m.text, m.id FROM message m JOIN account a ON a.id ="
                    + " m.sender")) {
      while (row.next()) {
        stored.put(List.of(row.getString(1), row.getString(2)), row.getLong(3));
      }
    }
    List<String> faults = new ArrayList<>();
    Map<String, Long> last = new HashMap<>();
    for (LossCheck.Acknowledged message : drill.acknowledged().entries()) {
      long id = stored.getOrDefault(List.of(message.sender(), message.text()), 0L);
      if (id <= last.getOrDefault(message.sender(), 0L)) {
        faults.add("missing or reordered: '" + message.text() + "' of " + message.sender());
      }
      last.merge(message.sender(), id, Math::max);
    }
    return faults;
  }
}
