package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `remove` command: removes a server from the cluster permanently.
@Command(
    name = "remove",
    description = "Remove server N from the cluster permanently.",
    footer = {
      "",
      "A running server shuts down by itself; a primary hands over first. Refused if too few of "
          + "the remaining servers are in sync. Repeating the command changes nothing.",
      "Exit status: 0 removed, 4 refused, 1 result unknown or no server answers.",
      "Example: remove 3"
    },
    mixinStandardHelpOptions = true)
final class RemoveCommand extends ConfiguredCommand {
  @Parameters(
      paramLabel = "N",
      converter = ServerIdConverter.class,
      description = "The server's number, which cannot be used again.")
  private ServerId subject = new ServerId(1);

  @Option(
      names = "--lose-files",
      description = "Go ahead even if the server may have the last copy of a file.")
  private boolean loseFiles;

  @Override
  public Integer call() throws Exception {
    MemberChange.Remove change = new MemberChange.Remove(subject);
    ask(
        new ServerAdmin.RemoveServer(RequestHeader.PLAIN, change, loseFiles),
        OkPayload.Empty.class);
    say(
        "server %s was removed. If it is running, it shuts down by itself. Its number cannot be used again"
            .formatted(subject));
    return 0;
  }
}
