package holdfast.console;

import static holdfast.api.RequestHeader.LINEARIZABLE;
import static holdfast.api.RequestHeader.PLAIN;
import static java.util.concurrent.CompletableFuture.completedFuture;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.console.Arguments.BadLineException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// The command `/leave`, and its warnings.
record LeaveCommand(
    UserInterface ui,
    Requests requests,
    OpenConversation selection,
    Conversations conversations,
    Outbox outbox,
    Questions questions) {
  /// Leaves a room. Except in a script, the user must first confirm any side effect.
  void leave(String rest) {
    if (rest.isEmpty() && conversations.current().startsWith("@")) {
      int unsent = outbox.failedIn(conversations.current()).size();
      if (unsent > 0) {
        throw new BadLineException(
            ("The conversation with %s was not closed, because it has %s."
                    + " Use /retry to resend unsent messages, or /delete to discard the newest.")
                .formatted(conversations.current(), TextTable.count(unsent, "unsent message")));
      }
      conversations.remove(conversations.current());
      return;
    }
    leave(conversations.roomOr(rest), "");
  }

  /// @param confirmed the warning that the user has confirmed, or an empty string
  private void leave(String room, String confirmed) {
    long choice = selection.choice();
    Runnable leaves =
        () ->
            requests.ask(
                header -> new ClientRequest.LeaveRoom(header, room),
                OkPayload.Written.class,
                _ -> {
                  if (ui.isScript()) {
                    conversations.onLeft(room);
                  } else if (!selection.isChosenSince(choice, room)) {
                    conversations.remove(room);
                  }
                  ui.info("You left " + room + ".");
                });
    if (ui.isScript()) {
      conversations.onLeaving(room);
      leaves.run();
      return;
    }
    InputLine line = questions.line();
    requests.reportWaiting("/leave " + room + ", for up to a minute");
    requests.handle(
        leaveWarning(room),
        warning -> {
          if (selection.isChosenSince(choice, room)) {
            ui.info("You stay in " + room + ", because you have opened it again.");
          } else if (warning.isEmpty() || warning.equals(confirmed)) {
            leaves.run();
          } else {
            // The room is checked again, because others may leave before the confirmation.
            questions.confirm(line, warning, () -> leave(room, warning));
          }
        });
  }

  /// Returns the warning for a user who leaves `room` now, or an empty string if none is needed.
  private CompletableFuture<String> leaveWarning(String room) {
    var rooms = new ClientRequest.Rooms(LINEARIZABLE, room, Optional.empty(), 1);
    return requests
        .send(rooms, OkPayload.Rooms.class)
        .thenCompose(page -> {
          var joined = page.rooms().stream().filter(OkPayload.RoomInfo::member).findFirst();
          return joined.filter(info -> info.members() > 1).isPresent()
              ? membersWarning(joined.get(), Optional.empty())
              : completedFuture(joined.map(LeaveCommand::lastMemberWarning).orElse(""));
        });
  }

  /// Returns the warning about the members who would remain. Reads on while it finds only guests.
  private CompletableFuture<String> membersWarning(
      OkPayload.RoomInfo info, Optional<String> after) {
    String room = info.room();
    boolean isArchived = info.options().posting().equals(Optional.of("nobody"));
    return requests
        .send(new ClientRequest.Members(PLAIN, room, after, Requests.ROWS), OkPayload.Members.class)
        .thenCompose(page -> {
          var others = page.members().stream().filter(one -> !one.username().equals(ui.me()));
          if (isArchived || !others.allMatch(OkPayload.MemberInfo::guest)) {
            return completedFuture(after.isEmpty() ? ownerWarning(ui.me(), room, page) : "");
          }
          return page.more()
              ? membersWarning(info, Optional.of(page.members().getLast().username()))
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
