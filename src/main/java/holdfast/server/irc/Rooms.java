package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.service.Answer;
import holdfast.wire.ErrorSentences;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// JOIN, PART, TOPIC, NAMES, LIST, KICK and INVITE. What changes a room is seen in its event, which
/// all members get.
final class Rooms {
  /// Rooms of one JOIN or PART.
  private static final int ROOMS_MAX = 100;

  /// A condition of LIST on the number of members (ELIST=U).
  private static final Pattern USERS = Pattern.compile("([<>])(\\d{1,5})");

  private Rooms() {}

  // ---- JOIN and PART

  static void join(ClientLine line, Reply reply, ReadMarkers markers) {
    if (line.param(0).isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "JOIN");
    } else {
      nextJoin(reply, markers, line.list(0, ROOMS_MAX).iterator());
    }
  }

  /// Clients join their rooms again after each reconnection. They are in them already, and have
  /// been told so.
  private static void nextJoin(Reply reply, ReadMarkers markers, Iterator<String> names) {
    while (names.hasNext()) {
      String name = names.next();
      Optional<String> room = NameSyntax.room(name);
      if (room.isEmpty()) {
        reply.numeric(Numeric.NO_SUCH_CHANNEL, name);
      } else if (!reply.client().rooms().contains(room.get())) {
        enter(reply, markers, room.get(), true, () -> nextJoin(reply, markers, names));
        return;
      }
    }
  }

  /// Joins a room, or creates it. One that cannot be created although it is missing is private.
  ///
  /// @param creates whether to create a missing room
  private static void enter(
      Reply reply, ReadMarkers markers, String room, boolean creates, Runnable next) {
    reply.ask(
        new ClientRequest.JoinRoom(reply.client().newWrite(), room),
        OkPayload.Written.class,
        _ -> entered(reply, markers, room, next),
        refused -> {
          if (refused.code() != ErrorCode.NO_SUCH_ROOM) {
            notEntered(reply, room, refused, next);
          } else if (creates) {
            create(reply, markers, room, next);
          } else {
            reply.numeric(Numeric.INVITE_ONLY, room);
            next.run();
          }
        });
  }

  private static void create(Reply reply, ReadMarkers markers, String room, Runnable next) {
    reply.ask(
        new ClientRequest.CreateRoom(reply.client().newWrite(), room, "", false),
        OkPayload.Written.class,
        _ -> entered(reply, markers, room, next),
        refused -> {
          if (refused.code() == ErrorCode.ROOM_EXISTS) {
            enter(reply, markers, room, false, next);
          } else {
            notEntered(reply, room, refused, next);
          }
        });
  }

  /// The OK comes before the event, which finds the room known and is not shown.
  private static void entered(Reply reply, ReadMarkers markers, String room, Runnable next) {
    reply.client().rooms().add(room);
    RoomLines.join(reply, room);
    reply.sendNow();
    RoomLines.topicAndNames(reply, room, markers, next);
  }

  private static void notEntered(Reply reply, String room, Answer.Refused refused, Runnable next) {
    switch (refused.code()) {
      case FORBIDDEN ->
          RoomLines.about(
              reply,
              room,
              // Strangers do not see private rooms.
              info -> {
                reply.numeric(info.isPresent() ? Numeric.BANNED : Numeric.INVITE_ONLY, room);
                next.run();
              });
      case LIMIT -> {
        reply.numeric(Numeric.TOO_MANY_CHANNELS, room, ErrorSentences.of(refused));
        next.run();
      }
      default -> {
        Refusals.ofRoom(reply, room, reply.client().nick(), refused);
        next.run();
      }
    }
  }

  static void part(ClientLine line, Reply reply) {
    if (line.param(0).isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "PART");
    } else {
      Optional<String> reason = line.param(1).flatMap(MessageText::reason);
      nextPart(reply, reason, line.list(0, ROOMS_MAX).iterator());
    }
  }

  private static void nextPart(Reply reply, Optional<String> reason, Iterator<String> names) {
    if (!names.hasNext()) {
      return;
    }
    String name = names.next();
    Runnable next = () -> nextPart(reply, reason, names);
    Optional<String> room = NameSyntax.room(name);
    if (room.isEmpty()) {
      reply.numeric(Numeric.NO_SUCH_CHANNEL, name);
      next.run();
    } else {
      write(
          reply,
          new ClientRequest.LeaveRoom(reply.client().newWrite(), room.get(), reason),
          room.get(),
          reply.client().nick(),
          next);
    }
  }

  /// Sends a write about a room, and tells its refusal.
  static void write(
      Reply reply, ClientRequest.RoomWrite write, String room, String about, Runnable next) {
    reply.ask(
        write,
        OkPayload.Written.class,
        _ -> next.run(),
        refused -> {
          Refusals.ofRoom(reply, room, about, refused);
          next.run();
        });
  }

  // ---- what is known of rooms

  static void topic(ClientLine line, Reply reply) {
    Optional<String> room = line.param(0).flatMap(NameSyntax::room);
    if (line.param(0).isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "TOPIC");
    } else if (room.isEmpty()) {
      reply.numeric(Numeric.NO_SUCH_CHANNEL, line.param(0).get());
    } else if (line.params().size() > 1) {
      String topic = MessageText.received(line.params().get(1)).orElse("");
      write(
          reply,
          new ClientRequest.SetTopic(reply.client().newWrite(), room.get(), topic),
          room.get(),
          reply.client().nick(),
          () -> {});
    } else {
      RoomLines.about(
          reply,
          room.get(),
          info -> {
            if (info.isEmpty()) {
              reply.numeric(Numeric.NO_SUCH_CHANNEL, room.get());
            } else if (info.get().topic().isEmpty()) {
              reply.numeric(Numeric.NO_TOPIC, room.get());
            } else {
              reply.numeric(Numeric.TOPIC, room.get(), info.get().topic());
            }
          });
    }
  }

  static void names(ClientLine line, Reply reply) {
    Optional<String> room = line.list(0, 1).stream().findFirst().flatMap(NameSyntax::room);
    if (room.isEmpty()) {
      reply.numeric(Numeric.END_OF_NAMES, line.param(0).orElse("*"));
    } else {
      RoomLines.about(
          reply,
          room.get(),
          info ->
              RoomLines.names(
                  reply,
                  room.get(),
                  info.map(OkPayload.RoomInfo::isPrivate).orElse(false),
                  () -> {}));
    }
  }

  /// What LIST asks for: names, a pattern, or bounds of the number of members.
  private record Wanted(List<String> names, String pattern, long above, long below) {
    static Wanted of(List<String> words) {
      long above = -1;
      long below = Long.MAX_VALUE;
      String pattern = "*";
      for (String word : words) {
        Matcher users = USERS.matcher(word);
        if (users.matches()) {
          long count = Long.parseLong(users.group(2));
          above = users.group(1).equals(">") ? count : above;
          below = users.group(1).equals("<") ? count : below;
        } else if (word.contains("*") && word.matches("#?[A-Za-z0-9_.*-]{1,32}")) {
          pattern = word;
        }
      }
      List<String> names = words.stream().flatMap(word -> NameSyntax.room(word).stream()).toList();
      return new Wanted(names, pattern, above, below);
    }

    boolean fits(OkPayload.RoomInfo room) {
      return room.members() > above
          && room.members() < below
          && (names.isEmpty() || names.contains(room.room()));
    }
  }

  static void list(ClientLine line, Reply reply) {
    reply.numeric(Numeric.LIST_START, "Channel");
    Wanted wanted = Wanted.of(line.list(0, ROOMS_MAX));
    list(reply, wanted, Optional.empty());
  }

  private static void list(Reply reply, Wanted wanted, Optional<String> after) {
    String pattern = wanted.names().size() == 1 ? wanted.names().getFirst() : wanted.pattern();
    reply.ask(
        new ClientRequest.Rooms(RequestHeader.PLAIN, pattern, after, RoomLines.PAGE),
        OkPayload.Rooms.class,
        page -> {
          page.rooms().stream()
              .filter(room -> !room.isPrivate() || room.member())
              .filter(wanted::fits)
              .forEach(room ->
                  reply.numeric(Numeric.LIST, room.room(), "" + room.members(), room.topic()));
          if (page.more()) {
            list(reply, wanted, Optional.of(page.rooms().getLast().room()));
          } else {
            reply.numeric(Numeric.END_OF_LIST);
          }
        },
        _ -> reply.numeric(Numeric.END_OF_LIST));
  }

  // ---- members

  /// One room for all names, or one for each.
  static void kick(ClientLine line, Reply reply) {
    List<String> rooms = line.list(0, Talk.TARGETS_MAX);
    List<String> names = line.list(1, Talk.TARGETS_MAX);
    if (rooms.isEmpty() || names.isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "KICK");
      return;
    }
    List<Runnable> kicks = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      String room = rooms.get(Math.min(i, rooms.size() - 1));
      String name = names.get(i);
      int next = i + 1;
      kicks.add(() -> kick(reply, room, name, line.param(2), () -> run(kicks, next)));
    }
    run(kicks, 0);
  }

  private static void run(List<Runnable> steps, int next) {
    if (next < steps.size()) {
      steps.get(next).run();
    }
  }

  private static void kick(
      Reply reply, String where, String who, Optional<String> why, Runnable next) {
    Optional<String> room = NameSyntax.room(where);
    Optional<String> account = NameSyntax.account(who);
    if (room.isEmpty() || account.isEmpty()) {
      if (room.isEmpty()) {
        reply.numeric(Numeric.NO_SUCH_CHANNEL, where);
      } else {
        reply.numeric(Numeric.NO_SUCH_NICK, who);
      }
      next.run();
      return;
    }
    Optional<String> reason = why.flatMap(MessageText::reason);
    write(
        reply,
        new ClientRequest.Kick(reply.client().newWrite(), room.get(), account.get(), reason),
        room.get(),
        account.get(),
        next);
  }

  static void invite(ClientLine line, Reply reply) {
    Optional<String> account = line.param(0).flatMap(NameSyntax::account);
    Optional<String> room = line.param(1).flatMap(NameSyntax::room);
    if (line.param(0).isEmpty() || line.param(1).isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "INVITE");
    } else if (account.isEmpty()) {
      reply.numeric(Numeric.NO_SUCH_NICK, line.param(0).get());
    } else if (room.isEmpty()) {
      reply.numeric(Numeric.NO_SUCH_CHANNEL, line.param(1).get());
    } else {
      reply.ask(
          new ClientRequest.Invite(reply.client().newWrite(), room.get(), account.get()),
          OkPayload.Written.class,
          _ -> invited(reply, room.get(), account.get()),
          refused -> Refusals.ofRoom(reply, room.get(), account.get(), refused));
    }
  }

  /// Inviting a member is no error here, and one on IRC.
  private static void invited(Reply reply, String room, String account) {
    List<String> found = new ArrayList<>();
    RoomLines.members(
        reply,
        room,
        (members, more) -> {
          members.stream()
              .map(OkPayload.MemberInfo::username)
              .filter(account::equals)
              .forEach(found::add);
          if (!more) {
            reply.numeric(
                found.isEmpty() ? Numeric.INVITING : Numeric.ALREADY_ON_CHANNEL, account, room);
          }
        });
  }
}
