package holdfast.demo;

import holdfast.config.MemberReader;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;

/// The check behind test-scripts/replace-all-machines.sh. Each round replaces all three servers
/// under load, with the operator's commands. On the way, the majority depends on a voter that has
/// never heard of the only other running server (thesis §4.1).
public final class ReplaceAll extends Scenario {
  private final int writers;

  /// @param drill a cluster of three servers
  public ReplaceAll(ClusterDrill drill, Narrator narrator, int writers) {
    super(drill, narrator);
    this.writers = writers;
  }

  @Override
  String description() {
    return "Three servers, %d writers. Each round replaces all servers, while one misses the changes and another is destroyed, and compares the databases."
        .formatted(writers);
  }

  @Override
  long roundSeconds() {
    return 3 * super.roundSeconds();
  }

  @Override
  void prepare() throws DrillException, IOException, InterruptedException {
    startUnderLoad(writers);
  }

  @Override
  void round(int round) throws DrillException, IOException, InterruptedException, SQLException {
    List<ServerId> old = ids();
    ServerId absent = old.getLast();
    ServerId lost = newServer("add");
    narrator.aside("stopping server " + absent);
    drill.cluster().kill(absent);
    newServer("add");
    remove(old.get(0));
    remove(old.get(1));
    narrator.aside("destroying server %s and its disk".formatted(lost));
    drill.cluster().destroy(lost);
    restart(absent);
    awaitMessages();
    narrator.aside("writes continue, although server %s missed the changes".formatted(absent));
    newServer("replace " + lost + " --by");
    newServer("add");
    remove(absent);
    report(round, "servers %s were replaced by %s".formatted(old, ids()), compare());
    drill.resumeLoad();
  }

  /// Runs `command` with a new server's id and address, starts it, and waits until it votes.
  private ServerId newServer(String command)
      throws DrillException, IOException, InterruptedException {
    Member added = drill.cluster().newMember();
    operate(command + " " + added.id() + " " + MemberReader.text(added));
    drill.cluster().start(added.id());
    drill.awaitPrimary(
        "server " + added.id() + " to vote",
        primary -> primary.row(added).filter(row -> row.up() && row.voter()).isPresent());
    awaitMessages();
    return added.id();
  }

  private void remove(ServerId id) throws DrillException, IOException, InterruptedException {
    operate("remove " + id);
    awaitMessages();
    drill.cluster().destroy(id);
  }

  private void operate(String command) throws DrillException, IOException, InterruptedException {
    narrator.aside("holdfast " + command);
    drill.cluster().run(command);
  }

  private List<ServerId> ids() {
    return drill.cluster().members().stream().map(Member::id).toList();
  }

  @Override
  String summary() {
    return "No original server remains.";
  }
}
