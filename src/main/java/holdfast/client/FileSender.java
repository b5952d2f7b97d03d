package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;

/// Uploads one file and sends it as a message (PROTOCOL, Files).
public final class FileSender {
  /// Maximum size of one uploaded piece. It is small so that a piece does not hold up the
  /// connection's other requests on a slow link.
  private static final int PIECE_BYTES_MAX = 32 << 10;

  /// Maximum number of times that one file is uploaded. If the client fails over between the upload
  /// and the SEND, the new server may lack the file, and it is uploaded again.
  private static final int UPLOADS_MAX = 3;

  /// How long to wait for a quorum to store the file. `QUORUM_TIMEOUT_PER_MEGABYTE` is added for
  /// each megabyte of the file. When the time is up, the SEND is attempted anyway, and fails if too
  /// few servers have the file.
  private static final Duration QUORUM_TIMEOUT = Duration.ofSeconds(60);

  private static final Duration QUORUM_TIMEOUT_PER_MEGABYTE = Duration.ofSeconds(5);

  private final ChatClient client;
  private final Path path;
  private final boolean expires;
  private final CompletableFuture<OkPayload.Sent> result = new CompletableFuture<>();

  /// The request in flight.
  private volatile CompletableFuture<?> request = CompletableFuture.completedFuture(null);

  private FileSender(ChatClient client, Path path, boolean expires) {
    this.client = client;
    this.path = path;
    this.expires = expires;
  }

  /// Sends a file on a separate thread. The text of the message is the file's name. A later call
  /// with the same header and an unchanged file is a retry. Cancelling the result stops the upload.
  ///
  /// The result fails with an IOException if the file cannot be read, an InvalidRequestException if
  /// its size or name is not allowed, and a ChatException if a request fails.
  ///
  /// @param message supplies the recipient, `seen` and the header, which needs a `request_id`
  /// @param expires whether the requests time out during an outage
  public static CompletableFuture<OkPayload.Sent> send(
      ChatClient client, ClientRequest.Send message, Path path, boolean expires) {
    FileSender sender = new FileSender(client, path, expires);
    var _ = sender.result.whenComplete((_, _) -> sender.request.cancel(false));
    Thread.ofVirtual()
        .name("client-upload")
        .start(() -> {
          try {
            sender.result.complete(sender.send(message));
          } catch (IOException | InterruptedException | RuntimeException e) {
            sender.result.completeExceptionally(e);
          }
        });
    return sender.result;
  }

  private OkPayload.Sent send(ClientRequest.Send given) throws IOException, InterruptedException {
    long size;
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
      size = file.length();
    }
    // A retry must name the same file. The request ID is random, and known only to its account.
    String identity =
        given.header().requestId().orElseThrow()
            + " "
            + size
            + " "
            + Files.getLastModifiedTime(path);
    String id =
        UUID.nameUUIDFromBytes(identity.getBytes(StandardCharsets.UTF_8))
            .toString()
            .replace("-", "");
    String name = path.getFileName().toString();
    ClientRequest.Send message =
        new ClientRequest.Send(
                given.header(),
                given.to(),
                name,
                Optional.empty(),
                false,
                List.of(new ClientRequest.SentFile(id, name, Optional.empty(), 0, 0)))
            .withSeen(given.seen());
    for (int uploads = 1; ; uploads++) {
      upload(id, size);
      try {
        return call(message, OkPayload.Sent.class);
      } catch (ChatException.Rejected e) {
        if (e.code() != ErrorCode.FILE_MISSING || uploads == UPLOADS_MAX) {
          throw e;
        }
      }
    }
  }

  private void upload(String id, long size) throws IOException, InterruptedException {
    Duration timeout = QUORUM_TIMEOUT.plus(QUORUM_TIMEOUT_PER_MEGABYTE.multipliedBy(size >> 20));
    new ResumableUpload(() -> new FileInputStream(path.toFile()), size, PIECE_BYTES_MAX, timeout)
        .sendTo((offset, data) ->
            call(
                new ClientRequest.Upload(RequestHeader.PLAIN, id, size, offset, data),
                OkPayload.Uploaded.class));
  }

  private <T extends OkPayload> T call(ClientRequest next, Class<T> type) {
    if (result.isDone()) {
      throw new CancellationException();
    }
    CompletableFuture<T> response = client.ask(next, type, expires);
    request = response;
    if (result.isDone()) {
      response.cancel(false);
    }
    return ChatClient.await(response);
  }
}
