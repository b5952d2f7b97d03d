package holdfast.console;

import static holdfast.api.RequestHeader.LINEARIZABLE;
import static holdfast.console.Arguments.required;
import static holdfast.console.Arguments.room;
import static holdfast.console.Arguments.roomOr;
import static java.util.concurrent.CompletableFuture.completedFuture;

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

/// The commands that create, join and leave rooms, and control who can join them.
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

  static void setPrivate(Chat chat, String rest) {
    boolean on = Arguments.isOn(rest);
    String room = roomOr(chat, "");
    String done = on ? " is private: only invited users can join." : " is public: anyone can join.";
    Runnable set = () -> chat.change(new ClientRequest.SetPrivate(PLAIN, room, on), room + done);
    if (on || chat.isScript()) {
      set.run();
    } else {
      String question =
          "Make " + chat.label(room) + " public? Anyone can then join and read its whole history.";
      chat.confirm(chat.lastLine, question, set);
    }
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
    leave(chat, roomOr(chat, rest), "");
  }

  /// @param confirmed the warning that the user has confirmed, or an empty string
  private static void leave(Chat chat, String room, String confirmed) {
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
    InputLine line = chat.lastLine;
    line.addSpelling("/leave " + room);
    chat.reportWaiting("/leave " + room + ", for up to a minute");
    chat.ask(
        leaveWarning(chat, room),
        warning -> {
          if (chat.selection.isChosenSince(choice, room)) {
            chat.out.info("You stay in " + room + ", because you have opened it again.");
          } else if (warning.isEmpty() || warning.equals(confirmed)) {
            leaves.run();
          } else {
            // The room is checked again, because others may leave before the confirmation.
            chat.confirm(line, warning, () -> leave(chat, room, warning));
          }
        });
  }

  /// Returns the warning for a user who leaves `room` now, or an empty string if none is needed.
  private static CompletableFuture<String> leaveWarning(Chat chat, String room) {
    var rooms = new ClientRequest.Rooms(LINEARIZABLE, room, Optional.empty(), 1);
    return chat.client
        .ask(rooms, OkPayload.Rooms.class)
        .thenCompose(page -> {
          var joined = page.rooms().stream().filter(OkPayload.RoomInfo::member).findFirst();
          return joined.filter(info -> info.members() > 1).isPresent()
              ? membersWarning(chat, joined.get(), Optional.empty())
              : completedFuture(joined.map(RoomCommands::lastMemberWarning).orElse(""));
        });
  }

  /// Returns the warning about the members who would remain. Reads on while it finds only guests.
  private static CompletableFuture<String> membersWarning(
      Chat chat, OkPayload.RoomInfo info, Optional<String> after) {
    String room = info.room();
    boolean isArchived = info.options().posting().equals(Optional.of("nobody"));
    return chat.client
        .ask(new ClientRequest.Members(PLAIN, room, after, Commands.ROWS), OkPayload.Members.class)
        .thenCompose(page -> {
          var others = page.members().stream().filter(one -> !one.username().equals(chat.me));
          if (isArchived || !others.allMatch(OkPayload.MemberInfo::guest)) {
            return completedFuture(after.isEmpty() ? ownerWarning(chat.me, room, page) : "");
          }
          return page.more()
              ? membersWarning(chat, info, Optional.of(page.members().getLast().username()))
              : completedFuture(
                  "Only guests would remain in %s: when the last of them goes, the room is closed and its messages are deleted permanently."
                      .formatted(room));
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
    return "You are the last member of %s: if you leave, %s.".formatted(room.room(), effect);
  }

  private static String ownerWarning(String me, String room, OkPayload.Members page) {
    var owners = page.members().stream().filter(one -> one.role().equals("owner"));
    return page.more() || !owners.map(OkPayload.MemberInfo::username).toList().equals(List.of(me))
        ? ""
        : "You are the only owner of %s: if you leave, someone else becomes its owner. To choose who, first use /role NAME owner."
            .formatted(room);
  }
}
