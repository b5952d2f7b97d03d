package holdfast.gateway.irc;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.gateway.irc.Reply.RejectedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Handles JOIN, PART, TOPIC, NAMES, LIST, KICK, INVITE and MODE. A successful change is confirmed
/// by its event, which all members receive.
final class RoomCommands {
  /// A LIST condition on the number of members (ELIST=U).
  private static final Pattern USERS = Pattern.compile("([<>])(\\d{1,5})");

  /// Maximum characters of names per line, which leaves room for the line's prefix.
  private static final int NAMES_CHARACTERS_MAX = 380;

  /// Maximum number of changes per MODE, as advertised in ISUPPORT (005).
  private static final int CHANGES_MAX = 4;

  private static final String MODES_WITH_NAME = "ohb";

  private final Reply reply;
  private final IrcClient client;

  RoomCommands(Reply reply) {
    this.reply = reply;
    this.client = reply.client();
  }

  /// Validates a room name. If it is invalid, adds an error to the reply and returns empty.
  private Optional<String> room(String name) {
    Optional<String> room = NameSyntax.room(name);
    if (room.isEmpty()) {
      reply.numeric(Numeric.NO_SUCH_CHANNEL, name);
    }
    return room;
  }

  /// Validates an account name. If it is invalid, adds an error to the reply and returns empty.
  private Optional<String> account(String name) {
    Optional<String> account = NameSyntax.account(name);
    if (account.isEmpty()) {
      reply.numeric(Numeric.NO_SUCH_NICK, name);
    }
    return account;
  }

  /// Sends a write that concerns a room. If it is rejected, adds the reason to the reply and
  /// returns false.
  ///
  /// @param about the user that the write affects, or the client's own nick
  private boolean write(ClientRequest.RoomWrite write, String room, String about) {
    try {
      reply.request(write, OkPayload.class);
      return true;
    } catch (RejectedException e) {
      reportRejection(room, about, e);
      return false;
    }
  }

  /// Reports a rejection as a numeric, which clients show in the room's window.
  private void reportRejection(String room, String about, RejectedException rejection) {
    boolean isIn = client.rooms().contains(room);
    switch (rejection.code()) {
      case NO_SUCH_USER ->
          reply.numeric(isIn ? Numeric.NO_SUCH_NICK : Numeric.NOT_ON_CHANNEL, isIn ? about : room);
      case NO_SUCH_ROOM -> reply.numeric(Numeric.NO_SUCH_CHANNEL, room);
      case NOT_A_MEMBER -> {
        if (about.equals(client.nick()) || !isIn) {
          reply.numeric(Numeric.NOT_ON_CHANNEL, room);
        } else {
          reply.numeric(Numeric.NOT_IN_CHANNEL, about, room);
        }
      }
      case FORBIDDEN -> reply.numeric(Numeric.NOT_OPERATOR, room, rejection.getMessage());
      default -> reply.numeric(Numeric.CANNOT_SEND, room, "Failed. " + rejection.getMessage());
    }
  }

  // ---- JOIN and PART

  /// Handles JOIN. Rooms that the client is already in are ignored: clients rejoin their rooms
  /// after every reconnect, although the server has already announced those rooms at sign-in.
  void join(ClientLine line) {
    for (String name : line.list(0)) {
      room(name).filter(room -> !client.rooms().contains(room)).ifPresent(this::join);
    }
  }

  /// Joins a room, and creates it if it does not exist. If joining reports that the room does not
  /// exist, but creating it reports that the name is taken, the room is private.
  private void join(String room) {
    if (!client.replay().awaitEnd()) {
      reply.end("this server has had no primary for a minute; reconnect, or try another server");
      return;
    }
    if (client.leftRooms().rejectsJoin(room)) {
      // This is taken for the automatic JOIN of an open window, or of an autojoin list.
      reply.line(new ServerLine(client.source(), "PART", room));
      reply.notice(
          "You are no longer in %s. Repeat /join %<s to enter a room of that name, or to create one."
              .formatted(room));
      return;
    }
    Optional<String> current = roomInfo(room).map(OkPayload.RoomInfo::room);
    if (current.filter(name -> !name.equals(room)).isPresent()) {
      reply.numeric(Numeric.FORWARDED, room, current.get());
      current.filter(name -> !client.rooms().contains(name)).ifPresent(this::join);
      return;
    }
    try {
      if (enter(new ClientRequest.JoinRoom(client.newWrite(), room), room)
          || enter(new ClientRequest.CreateRoom(client.newWrite(), room, "", false), room)
          || enter(new ClientRequest.JoinRoom(client.newWrite(), room), room)) {
        topicAndNames(room);
      } else {
        reply.numeric(Numeric.INVITE_ONLY, room);
      }
    } catch (RejectedException e) {
      switch (e.code()) {
        // FORBIDDEN means either that the user is banned or that the room is private. Non-members
        // cannot see a private room, so report a ban if the client can see the room, and report an
        // invite-only room otherwise.
        case FORBIDDEN ->
            reply.numeric(roomInfo(room).isPresent() ? Numeric.BANNED : Numeric.INVITE_ONLY, room);
        case LIMIT -> reply.numeric(Numeric.TOO_MANY_CHANNELS, room, e.getMessage());
        default -> reportRejection(room, client.nick(), e);
      }
    }
  }

  /// Joins or creates a room. Returns false if a join fails because the room does not exist, or if
  /// a creation fails because the room already exists.
  private boolean enter(ClientRequest.RoomWrite write, String room) throws RejectedException {
    try {
      // Send the JOIN line as soon as the OK arrives. The event for this join arrives after the OK.
      // It causes no second JOIN line, because the room is by then in `client.rooms()`.
      reply.request(
          write,
          () -> {
            client.rooms().add(room);
            reply.line(EventLines.of(client).join(client.nick(), client.isGuest(), room));
            reply.queuePart();
          });
      return true;
    } catch (RejectedException e) {
      if (e.code() != ErrorCode.NO_SUCH_ROOM && e.code() != ErrorCode.ROOM_EXISTS) {
        throw e;
      }
      return false;
    }
  }

  /// Sends the topic and the members of a room that the client has joined.
  void topicAndNames(String room) {
    Optional<OkPayload.RoomInfo> info = roomInfo(room);
    info.map(OkPayload.RoomInfo::topic)
        .filter(topic -> !topic.isEmpty())
        .ifPresent(topic -> reply.numeric(Numeric.TOPIC, room, topic));
    if (info.filter(found -> found.external() > 0).isPresent()) {
      reply.line("NOTICE", room, "External people can read this room");
    }
    if (client.has(Capability.READ_MARKER)) {
      client.markers().show(reply, room);
    }
    if (!client.has(Capability.NO_IMPLICIT_NAMES)) {
      names(room, info);
    }
  }

  void part(ClientLine line) {
    Optional<String> reason = line.param(1).flatMap(ClientLine::reason);
    var rooms = line.list(0).stream().flatMap(name -> room(name).stream());
    for (String room : rooms.distinct().toList()) {
      try {
        part(room, reason);
      } catch (RejectedException e) {
        reportRejection(room, client.nick(), e);
        if (e.code().retry()) {
          return; // Each further room would wait for its own timeout.
        }
      }
    }
  }

  private void part(String room, Optional<String> reason) throws RejectedException {
    if (client.rooms().contains(room)) {
      client.leftRooms().onParting(room);
    }
    write(new ClientRequest.LeaveRoom(client.newWrite(), room, reason), room, client.nick());
  }

  // ---- room information

  /// Returns the information about a room, or empty if it does not exist or is hidden from the
  /// client.
  private Optional<OkPayload.RoomInfo> roomInfo(String room) {
    return reply
        .tryRequest(
            new ClientRequest.Rooms(RequestHeader.PLAIN, room, Optional.empty(), 1),
            OkPayload.Rooms.class)
        .flatMap(page -> page.rooms().stream().findFirst());
  }

  /// Passes each member of a room to the callback `each`. Does nothing if the room is hidden from
  /// the client.
  void members(String room, Consumer<OkPayload.MemberInfo> each) {
    Optional<String> after = Optional.empty();
    do {
      Optional<OkPayload.Members> found =
          reply.tryRequest(
              new ClientRequest.Members(RequestHeader.PLAIN, room, after, Reply.PAGE),
              OkPayload.Members.class);
      found.ifPresent(page -> page.members().forEach(each));
      after =
          found.flatMap(
              page -> Reply.nextPage(page.more(), page.members(), OkPayload.MemberInfo::username));
    } while (after.isPresent());
  }

  /// Returns the prefix for a role: `@`, `%` or an empty string.
  static String prefix(String role) {
    return switch (role) {
      case "owner" -> "@";
      case "moderator" -> "%";
      default -> "";
    };
  }

  void topic(ClientLine line) {
    Optional<String> named = room(line.params().getFirst());
    if (named.isEmpty()) {
      return;
    }
    String room = named.get();
    if (line.params().size() > 1) {
      String topic = ClientLine.text(line.params().get(1)).orElse("");
      write(new ClientRequest.SetTopic(client.newWrite(), room, topic), room, client.nick());
      return;
    }
    Optional<OkPayload.RoomInfo> info = roomInfo(room);
    if (info.isEmpty()) {
      reply.numeric(Numeric.NO_SUCH_CHANNEL, room);
    } else if (info.get().topic().isEmpty()) {
      reply.numeric(Numeric.NO_TOPIC, room);
    } else {
      reply.numeric(Numeric.TOPIC, room, info.get().topic());
    }
  }

  /// Handles NAMES. Non-members may list the members of a public room.
  void names(ClientLine line) {
    List<String> asked = line.list(0);
    if (asked.size() > 1) {
      reply.notice("NAMES lists only one room per line: " + asked.getFirst());
    }
    Optional<String> room = asked.stream().findFirst().flatMap(NameSyntax::room);
    if (room.isEmpty()) {
      reply.numeric(Numeric.END_OF_NAMES, line.param(0).orElse("*"));
    } else {
      names(room.get(), roomInfo(room.get()));
    }
  }

  private void names(String room, Optional<OkPayload.RoomInfo> info) {
    String kind = info.filter(OkPayload.RoomInfo::isPrivate).isPresent() ? "@" : "=";
    boolean withHost = client.has(Capability.USERHOST_IN_NAMES);
    StringBuilder names = new StringBuilder();
    members(
        room,
        member -> {
          String name =
              prefix(member.role())
                  + (withHost ? client.shared().source(member.username()) : member.username());
          if (!names.isEmpty() && names.length() + name.length() >= NAMES_CHARACTERS_MAX) {
            reply.numeric(Numeric.NAMES, kind, room, names.toString());
            names.setLength(0);
          }
          names.append(names.isEmpty() ? "" : " ").append(name);
        });
    if (!names.isEmpty()) {
      reply.numeric(Numeric.NAMES, kind, room, names.toString());
    }
    reply.numeric(Numeric.END_OF_NAMES, room);
  }

  /// The filter of a LIST command: names, a pattern, or bounds on the number of members.
  private record ListFilter(List<String> names, String pattern, long above, long below) {
    static ListFilter of(List<String> words) {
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
      return new ListFilter(names, pattern, above, below);
    }

    boolean fits(OkPayload.RoomInfo room) {
      return room.members() > above
          && room.members() < below
          && (names.isEmpty() || names.contains(room.room()));
    }
  }

  void list(ClientLine line) {
    reply.numeric(Numeric.LIST_START, "Channel");
    ListFilter filter = ListFilter.of(line.list(0));
    String pattern = filter.names().size() == 1 ? filter.names().getFirst() : filter.pattern();
    Optional<String> after = Optional.empty();
    do {
      Optional<OkPayload.Rooms> found =
          reply.tryRequest(
              new ClientRequest.Rooms(RequestHeader.PLAIN, pattern, after, Reply.PAGE),
              OkPayload.Rooms.class);
      for (OkPayload.RoomInfo room : found.map(OkPayload.Rooms::rooms).orElse(List.of())) {
        if ((!room.isPrivate() || room.member()) && filter.fits(room)) {
          reply.numeric(Numeric.LIST, room.room(), "" + room.members(), room.description());
        }
      }
      after =
          found.flatMap(
              page -> Reply.nextPage(page.more(), page.rooms(), OkPayload.RoomInfo::room));
    } while (after.isPresent());
    reply.numeric(Numeric.END_OF_LIST);
  }

  // ---- members

  /// Handles KICK, which names either one room for all users or one room per user.
  void kick(ClientLine line) {
    List<String> rooms = line.list(0);
    List<String> names = line.list(1);
    if (rooms.isEmpty() || names.isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "KICK");
      return;
    }
    Optional<String> reason = line.param(2).flatMap(ClientLine::reason);
    for (int i = 0; i < names.size(); i++) {
      Optional<String> room = room(rooms.get(Math.min(i, rooms.size() - 1)));
      Optional<String> who = room.isEmpty() ? Optional.empty() : account(names.get(i));
      if (who.isPresent()) {
        write(
            new ClientRequest.Kick(client.newWrite(), room.get(), who.get(), reason),
            room.get(),
            who.get());
      }
    }
  }

  void invite(ClientLine line) {
    if (line.param(1).isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "INVITE");
      return;
    }
    account(line.params().get(0))
        .ifPresent(who -> room(line.params().get(1)).ifPresent(room -> invite(room, who)));
  }

  private void invite(String room, String who) {
    if (write(new ClientRequest.Invite(client.newWrite(), room, who), room, who)) {
      // Holdfast accepts an invitation for a user who is already in the room, but IRC clients
      // expect an error in that case.
      List<String> members = new ArrayList<>();
      members(room, member -> members.add(member.username()));
      reply.numeric(
          members.contains(who) ? Numeric.ALREADY_ON_CHANNEL : Numeric.INVITING, who, room);
    }
  }

  // ---- MODE

  /// Handles MODE for a room or a user. Every user is reported to have the mode `+i` (invisible).
  /// That is accurate, because unauthenticated clients can never list users.
  void mode(ClientLine line) {
    String target = line.params().getFirst();
    if (target.startsWith("#")) {
      room(target).ifPresent(room -> mode(line, room));
    } else if (!NameSyntax.fold(target).equals(client.nick())) {
      reply.numeric(Numeric.OTHER_USER);
    } else if (line.param(1).isEmpty()) {
      reply.numeric(Numeric.USER_MODE, "+i");
    } else if (!line.param(1).get().matches("[+-]*i*")) {
      reply.numeric(Numeric.UNKNOWN_USER_MODE);
    }
  }

  private void mode(ClientLine line, String room) {
    if (line.param(1).isEmpty()) {
      roomInfo(room)
          .ifPresentOrElse(
              info -> reply.numeric(Numeric.CHANNEL_MODE, room, info.isPrivate() ? "+int" : "+nt"),
              () -> reply.numeric(Numeric.NO_SUCH_CHANNEL, room));
      return;
    }
    String modes = line.params().get(1);
    boolean isAdded = true;
    int param = 2;
    int changes = 0;
    for (int i = 0; i < modes.length(); i++) {
      char mode = modes.charAt(i);
      if (mode == '+' || mode == '-') {
        isAdded = mode == '+';
      } else if (changes == CHANGES_MAX) {
        reply.notice(
            "MODE takes %d changes per line. Not applied: %s%s"
                .formatted(CHANGES_MAX, isAdded ? "+" : "-", modes.substring(i)));
        return;
      } else {
        change(
            room,
            isAdded,
            mode,
            MODES_WITH_NAME.indexOf(mode) >= 0 ? line.param(param++) : Optional.empty());
        changes++;
      }
    }
  }

  /// Applies one mode change. A member has exactly one role: `+o` makes an owner, `+h` makes a
  /// moderator, and removing either makes a plain member.
  private void change(String room, boolean isAdded, char mode, Optional<String> about) {
    switch (mode) {
      case 'o', 'h' -> {
        String role = !isAdded ? "member" : mode == 'o' ? "owner" : "moderator";
        about
            .flatMap(this::account)
            .ifPresent(who ->
                write(new ClientRequest.SetRole(client.newWrite(), room, who, role), room, who));
      }
      case 'b' -> about.ifPresentOrElse(mask -> ban(room, isAdded, mask), () -> bans(room));
      case 'i' ->
          write(
              new ClientRequest.SetPrivate(client.newWrite(), room, isAdded), room, client.nick());
      case 'n', 't' -> {} // Always on.
      default -> reply.numeric(Numeric.UNKNOWN_MODE, "" + mode);
    }
  }

  /// Bans or unbans the account given by the nick in a `nick!user@host` mask. The rest of the mask
  /// is ignored.
  private void ban(String room, boolean isAdded, String mask) {
    Optional<String> who = NameSyntax.account(mask.split("[!@]", 2)[0]);
    if (who.isEmpty()) {
      reply.numeric(
          Numeric.CANNOT_SEND,
          room,
          "The ban mask " + mask + " does not name an account; use a mask such as bob!*@*");
    } else if (isAdded) {
      write(new ClientRequest.Ban(client.newWrite(), room, who.get()), room, who.get());
    } else {
      write(new ClientRequest.Unban(client.newWrite(), room, who.get()), room, who.get());
    }
  }

  private void bans(String room) {
    Optional<String> after = Optional.empty();
    try {
      do {
        OkPayload.Bans page =
            reply.request(
                new ClientRequest.Bans(RequestHeader.PLAIN, room, after, Reply.PAGE),
                OkPayload.Bans.class);
        for (OkPayload.BanInfo ban : page.bans()) {
          reply.numeric(
              Numeric.BAN, room, ban.username() + "!*@*", ban.by(), "" + ban.time() / 1_000);
        }
        after = Reply.nextPage(page.more(), page.bans(), OkPayload.BanInfo::username);
      } while (after.isPresent());
    } catch (RejectedException e) {
      // Treat FORBIDDEN as an empty list. Clients request the ban list automatically when they join
      // a room, and would show the error every time.
      if (e.code() != ErrorCode.FORBIDDEN) {
        reportRejection(room, client.nick(), e);
        return;
      }
    }
    reply.numeric(Numeric.END_OF_BANS, room);
  }
}
