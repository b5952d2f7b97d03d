package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;
import static java.util.concurrent.CompletableFuture.completedFuture;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.UserAdmin;
import holdfast.client.ChatException;
import holdfast.console.Arguments.BadLineException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// The commands `/leave` and `/delete-room`.
///
/// @param isAdministrator whether the user may delete any public room
record LeaveCommand(
    UserInterface ui,
    Requests requests,
    OpenConversation selection,
    Conversations conversations,
    Outbox outbox,
    Questions questions,
    boolean isAdministrator) {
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
    leaveRoom(conversations.roomOr(rest));
  }

  private void leaveRoom(String room) {
    long choice = selection.choice();
    Runnable leave =
        () ->
            exit(room, new ClientRequest.LeaveRoom(PLAIN, room), choice, "You left " + room + ".");
    if (ui.isScript()) {
      leave.run();
      return;
    }
    InputLine line = questions.line();
    requests.reportWaiting("/leave " + room + ", for up to a minute");
    requests.handle(
        ownerQuestion(room),
        question -> {
          if (selection.isChosenSince(choice, room)) {
            ui.info("You stay in " + room + ", because you have opened it again.");
          } else if (question.isEmpty()) {
            leave.run();
          } else {
            questions.confirm(line, question, leave);
          }
        });
  }

  /// Sends a write that ends the user's membership, and closes the room.
  ///
  /// @param choice the choice of conversation when the command was entered
  private void exit(String room, ClientRequest request, long choice, String done) {
    if (ui.isScript()) {
      conversations.onLeaving(room);
    }
    requests.handle(
        requests.send(request, OkPayload.Written.class),
        _ -> {
          if (ui.isScript()) {
            conversations.onLeft(room);
          } else if (!selection.isChosenSince(choice, room)) {
            conversations.remove(room);
          }
          ui.info(done);
        },
        why -> {
          conversations.onNotLeft(room);
          requests.error(ConsoleTexts.failure(why));
        });
  }

  /// Returns the question for a user who leaves `room`, or an empty string if none is needed.
  private CompletableFuture<String> ownerQuestion(String room) {
    List<OkPayload.MemberInfo> members = new ArrayList<>();
    return Listing.members(room)
        .forEach(requests::send, page -> members.addAll(page.members()))
        .thenApply(_ -> ownerQuestion(room, members))
        // An invited user cannot list a private room's members, but may decline by leaving.
        .exceptionallyCompose(failure ->
            Requests.cause(failure) instanceof ChatException.Rejected
                ? completedFuture("")
                : CompletableFuture.failedFuture(failure));
  }

  private String ownerQuestion(String room, List<OkPayload.MemberInfo> members) {
    var owners = members.stream().filter(one -> one.role().equals("owner"));
    boolean isOnlyOwner =
        owners.map(OkPayload.MemberInfo::username).toList().equals(List.of(ui.me()));
    return isOnlyOwner && members.size() > 1
        ? "You are the only owner of %s: if you leave, someone else becomes its owner. To choose who, first use /role NAME owner."
            .formatted(room)
        : "";
  }

  /// The request that deletes a room, and the number of messages that go with it.
  private record Deletion(ClientRequest request, long messages) {}

  /// Deletes a room. A user confirms that with its name; a script's line has named it already.
  void delete(String name) {
    String room = Arguments.room(name);
    long choice = selection.choice();
    InputLine line = questions.line();
    requests.reportWaiting("/delete-room " + room + ", for up to a minute");
    requests.handle(
        asAdministrator(room)
            .thenCompose(found ->
                found.map(CompletableFuture::completedFuture).orElseGet(() -> asOwner(room))),
        deletion -> {
          String what = room + " with its " + TextTable.count(deletion.messages(), "message");
          Runnable delete = () -> exit(room, deletion.request(), choice, "Deleted " + what + ".");
          if (ui.isScript()) {
            delete.run();
          } else {
            String question = "Delete " + what + ", for everyone? This cannot be undone.";
            questions.confirm(line, question, "/yes " + room, delete);
          }
        });
  }

  private CompletableFuture<Optional<Deletion>> asAdministrator(String room) {
    if (!isAdministrator) {
      return completedFuture(Optional.empty());
    }
    return requests
        .send(new UserAdmin.AllRooms(PLAIN, room, Optional.empty(), 1), OkPayload.AllRooms.class)
        .thenApply(page ->
            page.rooms().stream()
                .filter(one -> !one.isPrivate())
                .findFirst()
                .map(one -> new Deletion(new UserAdmin.RemoveRoom(PLAIN, room), one.messages())));
  }

  private CompletableFuture<Deletion> asOwner(String room) {
    return RoomSizes.messages(room, requests::send)
        .thenApply(messages -> new Deletion(new ClientRequest.DeleteRoom(PLAIN, room), messages));
  }
}
