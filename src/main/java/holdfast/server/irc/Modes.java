package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/// MODE: roles and bans of a room. A member has one role, so `+o` makes an owner, `+h` a moderator,
/// and taking away either makes a plain member.
final class Modes {
  /// Changes of one line, as 005 says.
  private static final int CHANGES_MAX = 4;

  private static final String WITH_NAME = "ohb";

  private Modes() {}

  private record Change(boolean isAdded, char mode, Optional<String> about) {}

  static void mode(ClientLine line, Reply reply) {
    Optional<String> target = line.param(0);
    if (target.isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "MODE");
    } else if (!target.get().startsWith("#")) {
      ofUser(line, reply, target.get());
    } else {
      NameSyntax.room(target.get())
          .ifPresentOrElse(
              room -> ofRoom(line, reply, room),
              () -> reply.numeric(Numeric.NO_SUCH_CHANNEL, target.get()));
    }
  }

  /// Nobody is listed to strangers, so everybody is `+i`.
  private static void ofUser(ClientLine line, Reply reply, String name) {
    if (!NameSyntax.fold(name).equals(reply.client().nick())) {
      reply.numeric(Numeric.OTHER_USER);
    } else if (line.param(1).isEmpty()) {
      reply.numeric(Numeric.USER_MODE, "+i");
    } else if (!line.param(1).get().matches("[+-]*i*")) {
      reply.numeric(Numeric.UNKNOWN_USER_MODE);
    }
  }

  private static void ofRoom(ClientLine line, Reply reply, String room) {
    if (line.param(1).isEmpty()) {
      RoomLines.about(
          reply,
          room,
          info -> {
            if (info.isEmpty()) {
              reply.numeric(Numeric.NO_SUCH_CHANNEL, room);
            } else {
              reply.numeric(Numeric.CHANNEL_MODE, room, info.get().isPrivate() ? "+int" : "+nt");
            }
          });
    } else {
      next(reply, room, changes(line).iterator());
    }
  }

  private static List<Change> changes(ClientLine line) {
    List<Change> changes = new ArrayList<>();
    boolean isAdded = true;
    int param = 2;
    for (char mode : line.params().get(1).toCharArray()) {
      if (mode == '+' || mode == '-') {
        isAdded = mode == '+';
      } else if (changes.size() < CHANGES_MAX) {
        boolean hasName = WITH_NAME.indexOf(mode) >= 0;
        changes.add(new Change(isAdded, mode, hasName ? line.param(param) : Optional.empty()));
        param += hasName ? 1 : 0;
      }
    }
    return changes;
  }

  private static void next(Reply reply, String room, Iterator<Change> changes) {
    if (!changes.hasNext()) {
      return;
    }
    Change change = changes.next();
    Runnable next = () -> next(reply, room, changes);
    switch (change.mode()) {
      case 'o', 'h' -> role(reply, room, change, next);
      case 'b' -> {
        if (change.about().isEmpty()) {
          bans(reply, room, Optional.empty(), next);
        } else {
          ban(reply, room, change, next);
        }
      }
      // Always so.
      case 'n', 't' -> next.run();
      case 'i' ->
          Rooms.write(
              reply,
              new ClientRequest.SetPrivate(reply.client().newWrite(), room, change.isAdded()),
              room,
              reply.client().nick(),
              next);
      default -> {
        reply.numeric(Numeric.UNKNOWN_MODE, "" + change.mode());
        next.run();
      }
    }
  }

  private static void role(Reply reply, String room, Change change, Runnable next) {
    Optional<String> account = change.about().flatMap(NameSyntax::account);
    if (account.isEmpty()) {
      change.about().ifPresent(name -> reply.numeric(Numeric.NO_SUCH_NICK, name));
      next.run();
      return;
    }
    String role = !change.isAdded() ? "member" : change.mode() == 'o' ? "owner" : "moderator";
    Rooms.write(
        reply,
        new ClientRequest.SetRole(reply.client().newWrite(), room, account.get(), role),
        room,
        account.get(),
        next);
  }

  /// An account is banned, whatever the rest of the mask says.
  private static void ban(Reply reply, String room, Change change, Runnable next) {
    String mask = change.about().orElseThrow();
    Optional<String> account = NameSyntax.account(mask.split("[!@]", 2)[0]);
    if (account.isEmpty()) {
      reply.numeric(
          Numeric.CANNOT_SEND, room, "Only accounts can be banned, such as bob!*@*: " + mask);
      next.run();
      return;
    }
    Rooms.write(
        reply,
        change.isAdded()
            ? new ClientRequest.Ban(reply.client().newWrite(), room, account.get())
            : new ClientRequest.Unban(reply.client().newWrite(), room, account.get()),
        room,
        account.get(),
        next);
  }

  private static void bans(Reply reply, String room, Optional<String> after, Runnable next) {
    reply.ask(
        new ClientRequest.Bans(RequestHeader.PLAIN, room, after, RoomLines.PAGE),
        OkPayload.Bans.class,
        page -> {
          for (OkPayload.BanInfo ban : page.bans()) {
            reply.numeric(
                Numeric.BAN, room, ban.username() + "!*@*", ban.by(), "" + ban.time() / 1_000);
          }
          if (page.more()) {
            bans(reply, room, Optional.of(page.bans().getLast().username()), next);
          } else {
            reply.numeric(Numeric.END_OF_BANS, room);
            next.run();
          }
        },
        refused -> {
          if (refused.code() == ErrorCode.FORBIDDEN) {
            // Clients ask by themselves when they join, and would show an error.
            reply.numeric(Numeric.END_OF_BANS, room);
          } else {
            Refusals.ofRoom(reply, room, reply.client().nick(), refused);
          }
          next.run();
        });
  }
}
