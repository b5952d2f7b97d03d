package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;
import static holdfast.console.Arguments.check;
import static holdfast.console.Arguments.room;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.client.ChatException;
import holdfast.console.Arguments.BadLineException;
import holdfast.console.Arguments.Words;

/// The commands that create or join a room, and open it.
record JoinCommands(
    UserInterface ui,
    Requests requests,
    OpenConversation selection,
    Conversations conversations,
    Navigator navigator,
    Pager pager,
    NameLookups nameLookups,
    Input input) {
  void create(String rest) {
    // The option counts anywhere. As part of the topic, it would leave the room public.
    String withoutOption = rest.replaceAll("(^|\\s)--private(?=\\s|$)", "");
    boolean isPrivate = !withoutOption.equals(rest);
    Words named = Words.of(withoutOption);
    check(!named.first().isEmpty());
    String room = room(named.first());
    // Lines that are entered before the rejection arrives would go to the existing room.
    if (conversations.unread(room).isOwn) {
      throw new BadLineException(
          "%s already exists, and you are in it: /room %<s opens it.".formatted(room));
    }
    // Open the room before it exists, so that the next line cannot go to the previous conversation.
    long choice = navigator.open(room);
    requests.handle(
        requests.send(
            header -> new ClientRequest.CreateRoom(header, room, named.rest(), isPrivate),
            OkPayload.Written.class),
        _ -> {
          conversations.get(room).loaded = true; // Otherwise `/last` would forget the empty room.
          String access = isPrivate ? "It is private." : "It is public: anyone can join.";
          ui.info(room + " was created; you are its owner. " + access);
        },
        why -> {
          // The next line is not meant for an existing room of that name either.
          selection.onFailed(choice, room);
          pager.onOpenFailed(choice, room, ConsoleTexts.failure(why));
        });
  }

  void join(String rest) {
    nameLookups.openRoom(rest, this::joinRoom);
  }

  private void joinRoom(String room) {
    long choice = selection.choice();
    requests.handle(
        requests.send(header -> new ClientRequest.JoinRoom(header, room), OkPayload.Written.class),
        _ -> onJoined(room),
        why -> {
          boolean missing =
              why instanceof ChatException.Rejected rejected
                  && rejected.code() == ErrorCode.NO_SUCH_ROOM;
          pager.onOpenFailed(
              choice,
              room,
              missing
                  ? "There is no room %s, or it is private. /create %s creates a new one."
                      .formatted(room, room)
                  : ConsoleTexts.failure(why));
        });
  }

  private void onJoined(String room) {
    String hint =
        room.equals(conversations.current()) ? "" : ", but it is not open: use /room " + room;
    ui.info("You are in " + room + hint + ".");
    pager.show(room, true);
  }

  /// Joins the room of an invite code. The user has not named that room, so it opens only if no
  /// line can be half typed.
  void accept(String rest) {
    long choice = navigator.open("");
    var lookup = new ClientRequest.Invitation(PLAIN, rest);
    var use = new ClientRequest.UseInviteCode(PLAIN, rest);
    requests.handle(
        requests
            .send(lookup, OkPayload.Invitation.class)
            .thenCompose(
                code -> requests.send(use, OkPayload.Written.class).thenApply(_ -> code.room())),
        room -> {
          ui.info("The invite code was accepted.");
          room.filter(_ -> !input.mayBeTyping()).ifPresent(name -> navigator.resolve(choice, name));
          room.ifPresent(name -> onJoined(name));
        });
  }
}
