package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.InvalidRequestException;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.service.Answer;
import holdfast.wire.ErrorSentences;
import java.util.Optional;
import java.util.function.BiConsumer;

/// REGISTER (draft/account-registration): a new account, made before the sign-in is complete, or by
/// a guest, who keeps everything.
final class AccountRegistration {
  private AccountRegistration() {}

  /// `REGISTER <account> <email or *> <password>`; the account `*` is the nick. Addresses are not
  /// kept.
  ///
  /// @param then signs in with name and password
  static void register(ClientLine line, Reply reply, BiConsumer<String, String> then) {
    IrcClient client = reply.client();
    if (line.params().size() < 3) {
      reply.numeric(Numeric.MORE_PARAMS, "REGISTER");
      return;
    }
    String wanted = line.params().get(0).equals("*") ? client.nick() : line.params().get(0);
    Optional<String> name = NameSyntax.account(wanted);
    if (client.account().isPresent() && !client.isGuest()) {
      fail(reply, "ALREADY_AUTHENTICATED", wanted, "You are signed in already");
      return;
    }
    if (name.isEmpty()) {
      fail(
          reply,
          "BAD_ACCOUNT_NAME",
          wanted,
          "A name has letters from a to z, digits, '.', '_' and '-'");
      return;
    }
    if (client.isGuest() && !name.get().equals(client.nick())) {
      fail(reply, "ACCOUNT_NAME_MUST_BE_NICK", wanted, "Your account has the name of your nick");
      return;
    }
    String password = line.params().get(2);
    ClientRequest.Register register;
    try {
      register =
          new ClientRequest.Register(
              client.newWrite(), name.get(), password, Optional.empty(), true);
    } catch (InvalidRequestException e) {
      fail(reply, "WEAK_PASSWORD", name.get(), ErrorSentences.of(e));
      return;
    }
    reply.ask(
        register,
        OkPayload.Registered.class,
        ok -> {
          reply.line(
              new ServerLine(
                  client.server(), "REGISTER", "SUCCESS", ok.username(), "Your account is made"));
          then.accept(ok.username(), password);
        },
        refused -> refused(reply, name.get(), refused));
  }

  private static void refused(Reply reply, String name, Answer.Refused refused) {
    switch (refused.code()) {
      case USERNAME_TAKEN ->
          fail(reply, "ACCOUNT_EXISTS", name, "There is an account of this name");
      default -> fail(reply, "TEMPORARILY_UNAVAILABLE", name, ErrorSentences.of(refused));
    }
  }

  private static void fail(Reply reply, String code, String account, String text) {
    reply.line(new ServerLine(reply.client().server(), "FAIL", "REGISTER", code, account, text));
  }
}
