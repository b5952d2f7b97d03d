package holdfast.simulation;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.chat.Command;
import holdfast.chat.model.RequestKey;
import java.util.function.LongFunction;

/// The write with sequence number `number` from `client`. `at` creates its command for a given
/// timestamp.
record Request(
    int client, int number, RequestKey key, AckLevel ack, LongFunction<Command.Write> at) {
  String name() {
    return key.requestId();
  }
}
