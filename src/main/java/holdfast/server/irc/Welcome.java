package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.wire.ErrorSentences;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/// Welcomes a client that has signed in: the server's greeting, all rooms of the account, and what
/// was missed. Then events begin.
final class Welcome {
  /// Unread messages of one conversation that a new device is shown.
  private static final int UNREAD_MAX = 50;

  private final EventStream events;
  private final ServerQueries server;

  Welcome(EventStream events, ServerQueries server) {
    this.events = events;
    this.server = server;
  }

  void run(Reply reply) {
    server.greet(
        reply,
        () ->
            reply.ask(
                new ClientRequest.Preferences(RequestHeader.PLAIN),
                OkPayload.Preferences.class,
                all -> {
                  IrcClient.SignedIn own = reply.client().account().orElseThrow();
                  Optional<String> place = DevicePlace.of(all.preferences(), own.device());
                  conversations(reply, Optional.empty(), new ArrayList<>(), place);
                },
                no -> reply.end(ErrorSentences.of(no))));
  }

  private void conversations(
      Reply reply,
      Optional<String> after,
      List<OkPayload.Conversation> found,
      Optional<String> place) {
    reply.ask(
        new ClientRequest.Conversations(RequestHeader.PLAIN, after, RoomLines.PAGE),
        OkPayload.Conversations.class,
        page -> {
          found.addAll(page.conversations());
          page.conversations()
              .forEach(row -> events.markers().learn(row.conversation(), row.readSeq()));
          if (page.more()) {
            conversations(
                reply, Optional.of(page.conversations().getLast().conversation()), found, place);
          } else {
            rooms(reply, found, place);
          }
        },
        no -> reply.end(ErrorSentences.of(no)));
  }

  private void rooms(Reply reply, List<OkPayload.Conversation> found, Optional<String> place) {
    List<String> names =
        found.stream()
            .map(OkPayload.Conversation::conversation)
            .filter(name -> name.startsWith("#"))
            .sorted()
            .toList();
    reply.client().rooms().addAll(names);
    nextRoom(
        reply,
        names.iterator(),
        () -> {
          if (reply.client().has(Capability.CHATHISTORY)) {
            resume(reply, reply.client().account().orElseThrow().cursor());
          } else if (place.isPresent()) {
            resume(reply, place.get());
          } else {
            nextUnread(reply, found.iterator());
          }
        });
  }

  private void nextRoom(Reply reply, Iterator<String> rooms, Runnable then) {
    if (!rooms.hasNext()) {
      then.run();
      return;
    }
    String room = rooms.next();
    RoomLines.join(reply, room);
    RoomLines.topicAndNames(reply, room, events.markers(), () -> nextRoom(reply, rooms, then));
  }

  /// A device that was never here gets the newest unread messages of each conversation.
  private void nextUnread(Reply reply, Iterator<OkPayload.Conversation> rest) {
    while (rest.hasNext()) {
      OkPayload.Conversation conversation = rest.next();
      if (conversation.unread() > 0) {
        reply.ask(
            new ClientRequest.History(
                RequestHeader.PLAIN,
                conversation.conversation(),
                Optional.empty(),
                Optional.empty(),
                (int) Math.min(conversation.unread(), UNREAD_MAX)),
            OkPayload.History.class,
            page -> {
              page.messages().forEach(one -> show(reply, conversation.conversation(), one));
              nextUnread(reply, rest);
            },
            _ -> nextUnread(reply, rest));
        return;
      }
    }
    String now = reply.client().account().orElseThrow().cursor();
    events.place().onShown(now).ifPresent(reply::line);
    resume(reply, now);
  }

  private static void show(Reply reply, String conversation, OkPayload.HistoryMessage message) {
    if (!message.deleted()) {
      new MessageLines(reply.client())
          .of(MessageLines.Shown.of(conversation, message))
          .forEach(reply::line);
    }
  }

  /// Begins the events right behind `cursor`. What came since the sign-in has been held back.
  private void resume(Reply reply, String cursor) {
    IrcClient.SignedIn own = reply.client().account().orElseThrow();
    reply.ask(
        new ClientRequest.Login(
            RequestHeader.PLAIN,
            Optional.empty(),
            Optional.empty(),
            Optional.of(own.token()),
            Optional.of(cursor)),
        OkPayload.LoggedIn.class,
        _ -> events.open(own.cursor()),
        no -> reply.end(ErrorSentences.of(no)));
  }
}
