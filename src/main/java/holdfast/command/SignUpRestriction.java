package holdfast.command;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.UserAdmin;
import holdfast.chat.model.Registration;
import holdfast.config.ConfigException;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.operate.OperatorClient;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.server.LeftoverDirectories;
import holdfast.storage.restore.DirectorySummary;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Keeps `open` from showing an existing chat to everyone on the network. Sign-up is restricted if
/// the cluster has accounts, and nobody has chosen a registration mode.
final class SignUpRestriction {
  private SignUpRestriction() {}

  /// @param mode who may sign up with a password
  record State(boolean hasAccounts, Registration mode, boolean isChosen) {}

  /// Returns the state after all acknowledged writes.
  static State read(OperatorClient client)
      throws ConfigException, IOException, InterruptedException {
    // The server catches up before it lists accounts, so its status is then current.
    UserAdmin accounts = new UserAdmin.Accounts(RequestHeader.PLAIN, "*", Optional.empty(), 1);
    boolean hasAccounts = !client.ask(accounts, OkPayload.Accounts.class).accounts().isEmpty();
    OkPayload.Status status =
        client.ask(new ClientRequest.Status(RequestHeader.PLAIN), OkPayload.Status.class);
    return new State(
        hasAccounts, Registration.ofPreference(status.signUp()), status.signUpChosen());
  }

  /// Restricts sign-up if necessary. Returns true if it did.
  static boolean apply(OperatorClient client)
      throws ConfigException, IOException, InterruptedException {
    State state = read(client);
    if (!state.hasAccounts() || state.mode() != Registration.OPEN || state.isChosen()) {
      return false;
    }
    client.ask(
        new UserAdmin.SetRegistration(OperatorClient.idempotentHeader(), Registration.TEAM.text()),
        OkPayload.Written.class);
    return true;
  }

  /// Returns false if the directories of `here` show that `apply` would do nothing.
  static boolean mayBeNeeded(ServerConfig config, List<Member> here) {
    boolean mayHaveAccounts = false;
    for (Member member : here) {
      Path directory = config.directory(member.id());
      try {
        Optional<DirectorySummary> found = DirectorySummary.inspect(directory);
        if (found.isPresent() && DirectorySummary.hasRegistrationMode(directory)) {
          return false;
        }
        // After a crash, the log may hold accounts that the database lacks.
        mayHaveAccounts |=
            found.filter(one -> one.accounts() > 0 || one.applied() < one.logEntries()).isPresent();
      } catch (StoreException e) {
        mayHaveAccounts = true;
      }
    }
    return mayHaveAccounts;
  }

  /// Returns the settings with which `here` run without a web port. Servers that the config file
  /// moves from loopback to the network stay where they were.
  static List<String> hidingSettings(ServerConfig config, List<Member> here) {
    List<String> sets = new ArrayList<>(List.of("web.address=off"));
    here.stream()
        .map(member -> LeftoverDirectories.memberships(config.directory(member.id())))
        .filter(stored -> !stored.isEmpty())
        .map(List::getLast)
        .map(Membership::members)
        .findFirst()
        .filter(stored -> stored.stream().map(Member::host).allMatch(MemberReader::isLoopback))
        .orElse(List.of())
        .forEach(
            stored -> sets.add("server.%s=%s".formatted(stored.id(), MemberReader.text(stored))));
    return sets;
  }
}
