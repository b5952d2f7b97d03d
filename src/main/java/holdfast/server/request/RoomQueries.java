package holdfast.server.request;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RoomRoles;
import holdfast.chat.model.Room;
import holdfast.chat.model.RoomMember;
import holdfast.chat.model.RoomRole;
import holdfast.server.session.Login;
import holdfast.server.session.Presence;
import holdfast.server.session.RequestRefused;
import holdfast.storage.Reads;
import holdfast.storage.chat.BanRow;
import holdfast.storage.chat.InviteCodeRow;
import holdfast.storage.chat.MemberRow;
import holdfast.storage.chat.Page;
import holdfast.storage.chat.RoomRow;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/// Answers reads about rooms from this server's copy. The caller confirms refusals that may be due
/// to a lagging copy. Thread-safe; blocks on the read pool.
final class RoomQueries {
  private final Reads reads;
  private final NameResolver names;
  private final Presence presence;
  private final PageBudget budget;

  RoomQueries(Reads reads, NameResolver names, Presence presence, PageBudget budget) {
    this.reads = reads;
    this.names = names;
    this.presence = presence;
    this.budget = budget;
  }

  OkPayload answer(ClientRequest.RoomRead read, Login login) throws RequestRefused {
    return switch (read) {
      case ClientRequest.Rooms rooms -> rooms(rooms, login);
      case ClientRequest.Members members -> members(members, login);
      case ClientRequest.Bans bans -> bans(bans, login);
      case ClientRequest.InviteCodes codes -> codes(codes, login);
    };
  }

  private OkPayload rooms(ClientRequest.Rooms request, Login login) {
    Page<RoomRow> page =
        reads.rooms(
            login.account(), roomPattern(request.pattern()), request.after(), request.limit());
    List<OkPayload.RoomInfo> rooms = new ArrayList<>();
    long bytes = 0;
    for (RoomRow row : page.items()) {
      OkPayload.RoomInfo shown =
          new OkPayload.RoomInfo(
              row.room().name(),
              row.room().topic(),
              row.room().isPrivate(),
              row.members(),
              row.member(),
              row.invited());
      bytes += budget.bytesOf(shown);
      if (!rooms.isEmpty() && bytes > budget.pageBytes()) {
        return new OkPayload.Rooms(rooms, true);
      }
      rooms.add(shown);
    }
    return new OkPayload.Rooms(rooms, page.more());
  }

  private OkPayload members(ClientRequest.Members request, Login login) throws RequestRefused {
    long room = names.room(request.room(), login);
    Page<MemberRow> page = reads.members(room, request.after(), request.limit());
    // Whoever may join may see who is there.
    boolean mayJoin =
        !reads.room(room).map(Room::isPrivate).orElse(false)
            && !reads.isBanned(room, login.account());
    if (!mayJoin) {
      names.requireMember(room, request.room(), login);
    }
    List<OkPayload.MemberInfo> members = new ArrayList<>();
    for (MemberRow row : page.items()) {
      members.add(
          new OkPayload.MemberInfo(
              row.username(),
              RoomRoles.text(row.role()),
              presence.isOnline(row.account()),
              row.guest()));
    }
    return new OkPayload.Members(members, page.more());
  }

  private OkPayload bans(ClientRequest.Bans request, Login login) throws RequestRefused {
    long room = names.room(request.room(), login);
    Page<BanRow> page = reads.bans(room, request.after(), request.limit());
    RoomMember self = names.requireMember(room, request.room(), login);
    if (self.role().compareTo(RoomRole.MODERATOR) < 0) {
      throw new RequestRefused(
          ErrorCode.FORBIDDEN, "only a moderator or an owner of the room can see its bans");
    }
    return new OkPayload.Bans(
        page.items().stream()
            .map(row -> new OkPayload.BanInfo(row.username(), row.by(), row.time()))
            .toList(),
        page.more());
  }

  private OkPayload codes(ClientRequest.InviteCodes request, Login login) throws RequestRefused {
    long room = names.room(request.room(), login);
    Page<InviteCodeRow> page =
        reads.inviteCodes(OptionalLong.of(room), request.after(), request.limit());
    RoomMember self = names.requireMember(room, request.room(), login);
    if (self.role() != RoomRole.OWNER) {
      throw new RequestRefused(
          ErrorCode.FORBIDDEN, "only an owner of the room can see its invite codes");
    }
    return codes(page);
  }

  static OkPayload codes(Page<InviteCodeRow> page) {
    return new OkPayload.InviteCodes(
        page.items().stream()
            .map(row ->
                new OkPayload.InviteCodeInfo(
                    row.id(), row.room(), row.uses(), row.until(), row.by()))
            .toList(),
        page.more());
  }

  /// Room names start with `#`, which a pattern may omit.
  private static String roomPattern(String pattern) {
    return pattern.startsWith("#") ? pattern : "#" + pattern;
  }
}
