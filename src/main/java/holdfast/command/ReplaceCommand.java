package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.server.JoinClient;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `replace` command: replaces a server whose disk or machine is lost.
@Command(
    name = "replace",
    description = "Replace server N by a new one.",
    footer = {
      "",
      "The old server is removed permanently. The new one is a member without a vote until it runs "
          + "and has all data. The output has the command for its machine.",
      "Exit status: 0 replaced, 4 refused, 1 result unknown or no server answers. An interrupted "
          + "replacement continues when the command is repeated.",
      "Example: replace 3 --by 6 10.0.0.6:8091:8081"
    },
    mixinStandardHelpOptions = true)
final class ReplaceCommand extends ConfiguredCommand {
  @Parameters(
      index = "0",
      paramLabel = "N",
      converter = ServerIdConverter.class,
      description = "Number of the server to replace.")
  private ServerId subject = new ServerId(1);

  @Option(
      names = "--by",
      paramLabel = "M",
      required = true,
      converter = ServerIdConverter.class,
      description = "Number of the new server; it must never have been used in this cluster.")
  private ServerId successor = new ServerId(1);

  @Parameters(
      index = "1",
      paramLabel = "HOST:CLIENT_PORT:PEER_PORT",
      description = "Address of the new server.")
  private String address = "";

  @Option(
      names = "--lose-files",
      description = "Go ahead even if the server may have the last copy of a file.")
  private boolean loseFiles;

  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    Member next = JoinClient.at(config, successor, address);
    MemberChange.Replace change = new MemberChange.Replace(subject, next);
    ask(
        new ServerAdmin.ReplaceServer(RequestHeader.PLAIN, change, loseFiles),
        OkPayload.Empty.class);
    say("server %s has left the cluster for good.".formatted(subject));
    new NewServerReport(config, spec).print(next, Optional.of(subject));
    return 0;
  }
}
