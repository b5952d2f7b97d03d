package holdfast.console;

import static holdfast.api.RequestHeader.LINEARIZABLE;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Counts the messages that deleting a room would delete.
final class RoomSizes {
  private RoomSizes() {}

  /// Counts the messages of a room that the user is in, including deleted and hidden ones.
  static CompletableFuture<Long> messages(String room, Requests.Sender sender) {
    var newest =
        new ClientRequest.History(LINEARIZABLE, room, Optional.empty(), Optional.empty(), 1);
    AtomicLong lastSeq = new AtomicLong();
    Consumer<OkPayload.Conversations> find =
        page ->
            page.conversations().stream()
                .filter(one -> one.conversation().equals(room))
                .forEach(one -> lastSeq.set(one.lastSeq()));
    return sender
        .send(newest, OkPayload.History.class)
        .thenCompose(page ->
            Listing.conversations()
                .forEach(sender, find)
                .thenApply(_ -> lastSeq.get() - page.expired()));
  }
}
