package holdfast.service.admin;

import static holdfast.api.UserAdmin.AddAccounts.ACCOUNTS_MAX;

import holdfast.api.OkPayload;
import holdfast.api.OkPayload.SkippedAccount;
import holdfast.api.UserAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Additions;
import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.RequestKey;
import holdfast.node.ReadConsistency;
import holdfast.service.request.NameResolver;
import holdfast.service.write.WriteHandler;
import holdfast.session.ClientConnection;
import holdfast.storage.Reads;
import holdfast.storage.chat.JoiningRows;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// Adds accounts to a room for an operator or administrator, and reports who was left out.
/// Thread-safe; blocks the calling virtual thread.
final class AdditionRequests {
  private final WriteHandler writes;
  private final ReadConsistency consistency;
  private final Reads reads;
  private final NameResolver resolver;
  private final ChatLimits limits = ChatLimits.defaults();

  AdditionRequests(
      WriteHandler writes, ReadConsistency consistency, Reads reads, NameResolver resolver) {
    this.writes = writes;
    this.consistency = consistency;
    this.reads = reads;
    this.resolver = resolver;
  }

  /// Handles the request. Only `added` comes from the command. The rest of the response describes
  /// the state after it, so a retry neither repeats nor misses anyone.
  ///
  /// @param by the administrator's account, or `UserRequests.OPERATOR`
  OkPayload add(ClientConnection connection, long by, UserAdmin.AddAccounts request)
      throws RequestRejectedException, InterruptedException {
    String index = writes.change(connection, request, by, key -> command(request, key)).index();
    long id = consistency.idOf(index).orElseThrow();
    reads.awaitVisible(id);
    long added = reads.run(view -> view.joining().joinedBy(id));
    long room;
    List<Long> named;
    try {
      room = resolver.administeredRoom(request.room(), by);
      named = named(request, resolver);
    } catch (RequestRejectedException _) {
      // The room or an account has gone since the command succeeded.
      return new OkPayload.AddedAccounts(added, List.of(), false, index);
    }
    return reads.run(view -> {
      JoiningRows rows = view.joining();
      Additions rule = Additions.byAdministrator(rows, limits, room, by);
      if (!request.everyone()) {
        List<Account> accounts = named.stream().flatMap(one -> rows.account(one).stream()).toList();
        return new OkPayload.AddedAccounts(added, skipped(rule, accounts), false, index);
      }
      boolean more = !rows.nonMembers(room, isNext(rule), 1).isEmpty();
      List<Account> left =
          more ? List.of() : rows.nonMembers(room, Additions::isOneOfEveryone, ACCOUNTS_MAX);
      return new OkPayload.AddedAccounts(added, skipped(rule, left), more, index);
    });
  }

  Command.Write command(UserAdmin.AddAccounts request, RequestKey key)
      throws RequestRejectedException {
    NameResolver names = resolver.forWrite(key);
    List<Long> named = named(request, names);
    long room = names.administeredRoom(request.room(), key.account());
    return new Command.AddAccounts(
        WriteHandler.UNSTAMPED, key, room, request.everyone() ? next(room, key.account()) : named);
  }

  private static List<Long> named(UserAdmin.AddAccounts request, NameResolver names)
      throws RequestRejectedException {
    List<Long> accounts = new ArrayList<>();
    for (String username : request.usernames().stream().distinct().toList()) {
      accounts.add(names.account(username));
    }
    return accounts;
  }

  /// Returns the next accounts of "everyone" that can be added.
  private List<Long> next(long room, long by) {
    return reads.run(view -> {
      JoiningRows rows = view.joining();
      Additions rule = Additions.byAdministrator(rows, limits, room, by);
      return rows.nonMembers(room, isNext(rule), ACCOUNTS_MAX).stream().map(Account::id).toList();
    });
  }

  private static Predicate<Account> isNext(Additions rule) {
    return account -> Additions.isOneOfEveryone(account) && rule.obstacle(account.id()).isEmpty();
  }

  private static List<SkippedAccount> skipped(Additions rule, List<Account> accounts) {
    return accounts.stream()
        .flatMap(account ->
            rule.obstacle(account.id()).stream()
                .map(obstacle -> new SkippedAccount(account.username(), obstacle.text())))
        .toList();
  }
}
