package holdfast.console;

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
import java.util.concurrent.TimeUnit;

/// The commands that create, join and leave rooms.
final class RoomCommands {
  /// How long to wait for the join event after an invite code was accepted.
  private static final long JOIN_TIMEOUT_MS = 2_000;

  private static final RequestHeader PLAIN = RequestHeader.PLAIN;

  private RoomCommands() {}

  static void create(Chat chat, String rest) {
    Words words = Words.of(rest);
    boolean isPrivate = words.first().equals("--private");
    Words named = isPrivate ? Words.of(words.rest()) : words;
    String room = room(required(named.first()));
    // Open the room before it exists, so that the next line cannot go to the previous conversation.
    chat.open(room);
    chat.ask(
        chat.client.ask(
            header -> new ClientRequest.CreateRoom(header, room, named.rest(), isPrivate),
            OkPayload.Written.class),
        _ -> chat.out.info(room + " was created; you are its owner."),
        why -> chat.onOpenFailed(room, why));
  }

  static void join(Chat chat, String room) {
    chat.open(room);
    chat.ask(
        chat.client.ask(
            header -> new ClientRequest.JoinRoom(header, room), OkPayload.Written.class),
        _ -> {
          chat.out.info("You are in " + room + ".");
          chat.enter(room);
        },
        why -> {
          boolean missing =
              why instanceof ChatException.Rejected rejected
                  && rejected.code() == ErrorCode.NO_SUCH_ROOM;
          chat.onOpenFailed(
              room,
              missing
                  ? "There is no room %s, or it is private. /create %s creates a new one."
                      .formatted(room, room)
                  : ConsoleTexts.failure(why));
        });
  }

  static void accept(Chat chat, String rest) {
    var entered = chat.nextRoom();
    chat.ask(
        chat.client.ask(
            new ClientRequest.UseInviteCode(PLAIN, required(rest)), OkPayload.Written.class),
        _ -> {
          chat.out.info("The invite code was accepted.");
          chat.ask(
              entered.completeOnTimeout("", JOIN_TIMEOUT_MS, TimeUnit.MILLISECONDS),
              room -> {
                if (!room.isEmpty()) {
                  chat.out.info("You are in " + room + ".");
                  chat.enterIfIdle(room);
                }
              });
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

  /// Leaves a room. On a terminal, asks for confirmation if leaving has side effects: the room
  /// closes when its last member leaves, and gets a new owner when its only owner leaves.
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
    String question = "/leave " + room;
    Runnable leaves =
        () ->
            chat.ask(
                header -> new ClientRequest.LeaveRoom(header, room),
                OkPayload.Written.class,
                _ -> {
                  chat.remove(room);
                  chat.out.info("You left " + room + ".");
                });
    if (chat.isScript() || chat.isConfirmed(question)) {
      leaves.run();
      return;
    }
    chat.ask(
        header -> new ClientRequest.Members(header, room, Optional.empty(), Commands.ROWS),
        OkPayload.Members.class,
        response -> {
          List<OkPayload.MemberInfo> others =
              response.members().stream().filter(one -> !one.username().equals(chat.me)).toList();
          boolean isOwner =
              response.members().stream()
                  .anyMatch(one -> one.username().equals(chat.me) && one.role().equals("owner"));
          if (!isOwner
              || response.more()
              || others.stream().anyMatch(m -> m.role().equals("owner"))) {
            leaves.run();
          } else if (others.isEmpty()) {
            chat.confirm(
                question,
                "You are the last member of "
                    + room
                    + ": if you leave, the room is closed, and nobody can read its messages any more."
                    + "\nRepeat /leave to close it, or first /invite NAME so that someone else can keep it.");
          } else {
            chat.confirm(
                question,
                "You are the only owner of "
                    + room
                    + ": if you leave, someone else becomes its owner."
                    + "\nRepeat /leave to confirm, or first choose an owner with /role NAME owner.");
          }
        });
  }
}
