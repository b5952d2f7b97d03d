package holdfast.tools;

import java.io.IOException;
import java.util.Optional;

/// Somebody in a chat room who uses a program of their own.
interface RoomUser extends AutoCloseable {
  /// The account.
  String name();

  /// What the program is called.
  String program();

  /// Types a line and sends it.
  void write(String text) throws IOException, InterruptedException;

  /// What the program has shown in the room, oldest first, with whatever it writes around texts.
  String shown() throws IOException, InterruptedException;

  /// The number of the server that the program is connected to; empty if there is none.
  Optional<String> server() throws IOException, InterruptedException;

  @Override
  void close();
}
