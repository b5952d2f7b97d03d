package holdfast.tools;

import java.io.IOException;
import java.util.Optional;

/// A user in a chat room, together with their client program.
interface RoomUser extends AutoCloseable {
  /// Returns the username.
  String name();

  /// Returns the name of the client program.
  String program();

  /// Types a line and sends it.
  void write(String text) throws IOException, InterruptedException;

  /// Returns everything that the client has shown in the room, oldest first, including its own
  /// formatting.
  String shown() throws IOException, InterruptedException;

  /// Returns the id of the server that the client is connected to, or empty if it is not connected.
  Optional<String> server() throws IOException, InterruptedException;

  @Override
  void close();
}
