package holdfast.tools;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAddress;
import holdfast.api.ServerEvent;
import holdfast.client.ChatClient;
import holdfast.client.ChatException;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import holdfast.demo.DrillException;
import holdfast.demo.LossCheck;
import holdfast.replication.log.Member;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// A user who speaks the JSON protocol through the client library, and owns the room.
final class LibraryUser implements RoomUser, ChatClient.Listener {
  private final String name;
  private final String room;
  private final LossCheck acknowledged;
  private final ChatClient client;
  private final Queue<String> shown = new ConcurrentLinkedQueue<>();

  private LibraryUser(String name, String room, Member server, LossCheck acknowledged) {
    this.name = name;
    this.room = room;
    this.acknowledged = acknowledged;
    this.client =
        ChatClient.open(
            ClientSettings.of(List.of(new HostPort(server.host(), server.clientPort())), "check"),
            this);
  }

  /// Signs in to an existing account and creates the room.
  static LibraryUser open(String name, String room, Member server, LossCheck acknowledged)
      throws DrillException {
    LibraryUser user = new LibraryUser(name, room, server, acknowledged);
    try {
      ChatClient.await(user.client.login(name, IrcUsers.PASSWORD));
      ChatClient.await(
          user.client.ask(
              new ClientRequest.CreateRoom(RequestHeader.PLAIN, room, "", false),
              OkPayload.Written.class));
      return user;
    } catch (ChatException e) {
      user.close();
      throw new DrillException(name + " cannot create " + room + ": " + e.getMessage());
    }
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public String program() {
    return "JSON";
  }

  @Override
  public void write(String text) {
    OkPayload.Sent sent = ChatClient.await(client.send(room, text));
    acknowledged.add(name, text, sent.seq());
  }

  @Override
  public String shown() {
    return String.join("\n", shown);
  }

  @Override
  public Optional<String> server() {
    return client.server().map(ServerAddress::serverId);
  }

  @Override
  public void onEvent(ServerEvent event) {
    if (event instanceof ServerEvent.Message message) {
      shown.add(message.text());
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
