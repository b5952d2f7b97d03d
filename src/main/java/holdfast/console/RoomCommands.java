package holdfast.console;

import static holdfast.api.RequestHeader.LINEARIZABLE;
import static holdfast.console.Arguments.required;
import static holdfast.console.Arguments.room;
import static holdfast.console.Arguments.roomOr;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.chat.model.InviteCode;
import holdfast.client.ChatException;
import holdfast.console.Arguments.BadLineException;
import holdfast.console.Arguments.Words;
import holdfast.util.SpokenSecret;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// The commands that create, join and leave rooms.
final class RoomCommands {
  private static final RequestHeader PLAIN = RequestHeader.PLAIN;

  private RoomCommands() {}

  static void create(Chat chat, String rest) {
    // The option counts anywhere. As part of the topic, it would leave the room public.
    String withoutOption = rest.replaceAll("(^|\\s)--private(?=\\s|$)", "");
    boolean isPrivate = !withoutOption.equals(rest);
    Words named = Words.of(withoutOption);
    String room = room(required(named.first()));
    // Lines that are entered before the rejection arrives would go to the existing room.
    if (chat.unread(room).isOwn) {
      throw new BadLineException(
          "%s already exists, and you are in it: /room %<s opens it.".formatted(room));
    }
    // Open the room before it exists, so that the next line cannot go to the previous conversation.
    long choice = chat.open(room);
    chat.ask(
        chat.client.ask(
            header -> new ClientRequest.CreateRoom(header, room, named.rest(), isPrivate),
            OkPayload.Written.class),
        _ -> {
          synchronized (chat) {
            chat.conversation(room).loaded = true; // Otherwise `/last` would forget the empty room.
          }
          String access = isPrivate ? "It is private." : "It is public: anyone can join.";
          chat.out.info(room + " was created; you are its owner. " + access);
        },
        why -> {
          // The next line is not meant for an existing room of that name either.
          chat.selection.onFailed(choice, room);
          chat.onOpenFailed(choice, room, ConsoleTexts.failure(why));
          chat.refresh();
        });
  }

  static void join(Chat chat, String room) {
    long choice = chat.selection.choice();
    chat.ask(
        chat.client.ask(
            header -> new ClientRequest.JoinRoom(header, room), OkPayload.Written.class),
        _ -> onJoined(chat, room),
        why -> {
          boolean missing =
              why instanceof ChatException.Rejected rejected
                  && rejected.code() == ErrorCode.NO_SUCH_ROOM;
          chat.onOpenFailed(
              choice,
              room,
              missing
                  ? "There is no room %s, or it is private. /create %s creates a new one."
                      .formatted(room, room)
                  : ConsoleTexts.failure(why));
        });
  }

  private static void onJoined(Chat chat, String room) {
    String hint = room.equals(chat.current()) ? "" : ", but it is not open: use /room " + room;
    chat.out.info("You are in " + room + hint + ".");
    chat.show(room, true);
  }

  /// Joins the room of an invite code. The user has not named that room, so it opens only if no
  /// line can be half typed.
  static void accept(Chat chat, String rest) {
    long choice = chat.open("");
    var lookup = new ClientRequest.Invitation(PLAIN, required(rest));
    var use = new ClientRequest.UseInviteCode(PLAIN, rest);
    chat.ask(
        chat.client
            .ask(lookup, OkPayload.Invitation.class)
            .thenCompose(
                code -> chat.client.ask(use, OkPayload.Written.class).thenApply(_ -> code.room())),
        room -> {
          chat.out.info("The invite code was accepted.");
          room.filter(_ -> !chat.mayBeTyping()).ifPresent(name -> chat.resolve(choice, name));
          room.ifPresent(name -> onJoined(chat, name));
        });
  }

  static void code(Chat chat, String rest) {
    Words words = Words.of(rest);
    if (words.first().equals("end") && !words.rest().isEmpty()) {
      chat.change(
          new ClientRequest.SetInviteCode(
              PLAIN, words.rest(), roomOr(chat, ""), 0, InviteCode.DAYS_DEFAULT),
          "That invite code is no longer valid.");
      return;
    }
    long uses = rest.isEmpty() ? 1 : Arguments.isNumber(rest) ? Arguments.number(rest) : 0;
    if (uses < 1 || uses > InviteCode.USES_MAX) {
      throw new BadLineException("USES must be 1 to " + InviteCode.USES_MAX + ".");
    }
    String in = roomOr(chat, "");
    String code = SpokenSecret.random();
    chat.change(
        new ClientRequest.SetInviteCode(PLAIN, code, in, uses, InviteCode.DAYS_DEFAULT),
        "Invite code for %s: %s\nIt works %s, for %d days: when signing up, or with /accept."
            .formatted(in, code, uses == 1 ? "once" : uses + " times", InviteCode.DAYS_DEFAULT));
  }

  /// Leaves a room. Except in a script, the user must first confirm any side effect.
  static void leave(Chat chat, String rest) {
    if (rest.isEmpty() && chat.current().startsWith("@")) {
      int unsent = chat.outbox.failedIn(chat.current()).size();
      if (unsent > 0) {
        throw new BadLineException(
            ("The conversation with %s was not closed, because it has %s."
                    + " Use /retry to resend unsent messages, or /delete to discard the newest.")
                .formatted(chat.current(), TextTable.count(unsent, "unsent message")));
      }
      chat.remove(chat.current());
      return;
    }
    String room = roomOr(chat, rest);
    long choice = chat.selection.choice();
    Runnable leaves =
        () ->
            chat.ask(
                header -> new ClientRequest.LeaveRoom(header, room),
                OkPayload.Written.class,
                _ -> {
                  if (!chat.selection.isChosenSince(choice, room)) {
                    chat.remove(room);
                  }
                  chat.out.info("You left " + room + ".");
                });
    if (chat.isScript()) {
      leaves.run();
      return;
    }
    // The room is checked again at the confirmation, because others may have left in the meantime.
    String confirmed = chat.confirmed();
    chat.reportWaiting("/leave " + room + ", for up to a minute");
    chat.ask(
        leaveWarning(chat, room),
        warning -> {
          if (chat.selection.isChosenSince(choice, room)) {
            chat.out.info("You stay in " + room + ", because you have opened it again.");
          } else if (warning.isEmpty() || warning.equals(confirmed)) {
            leaves.run();
          } else {
            chat.confirm(warning);
          }
        });
  }

  /// Returns the warning for a user who leaves `room` now, or an empty string if none is needed.
  private static CompletableFuture<String> leaveWarning(Chat chat, String room) {
    var rooms = new ClientRequest.Rooms(LINEARIZABLE, room, Optional.empty(), 1);
    var members = new ClientRequest.Members(PLAIN, room, Optional.empty(), Commands.ROWS);
    return chat.client
        .ask(rooms, OkPayload.Rooms.class)
        .thenCompose(page -> {
          var joined = page.rooms().stream().filter(OkPayload.RoomInfo::member).findFirst();
          return joined.filter(info -> info.members() > 1).isPresent()
              ? chat.client
                  .ask(members, OkPayload.Members.class)
                  .thenApply(all -> ownerWarning(chat.me, room, all))
              : CompletableFuture.completedFuture(
                  joined.map(RoomCommands::lastMemberWarning).orElse(""));
        });
  }

  private static String lastMemberWarning(OkPayload.RoomInfo room) {
    if (!room.closesOnLeave() && !room.isPrivate()) {
      return "";
    }
    String effect =
        room.closesOnLeave()
            ? "the room is closed and its messages are deleted permanently. To keep them, stay until someone else has joined: an invitation is not enough"
            : "only an operator can restore access to this archived room";
    return "You are the last member of %s: if you leave, %s.\nRepeat /leave %1$s to confirm."
        .formatted(room.room(), effect);
  }

  private static String ownerWarning(String me, String room, OkPayload.Members page) {
    var owners = page.members().stream().filter(one -> one.role().equals("owner"));
    return page.more() || !owners.map(OkPayload.MemberInfo::username).toList().equals(List.of(me))
        ? ""
        : ("You are the only owner of %s: if you leave, someone else becomes its owner."
                + "\nRepeat /leave %<s to confirm, or first choose an owner with /role NAME owner.")
            .formatted(room);
  }
}
