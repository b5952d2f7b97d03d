package holdfast.simulation;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.chat.Command;
import holdfast.chat.model.RequestKey;
import java.util.function.LongFunction;

/// A client's write: the `number`th that `client` made. `at` makes the command of it, with the
/// primary's time.
record Request(
    int client, int number, RequestKey key, AckLevel ack, LongFunction<Command.Write> at) {
  String name() {
    return key.requestId();
  }
}
