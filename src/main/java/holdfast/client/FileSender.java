package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// Uploads one file and sends it as a message (PROTOCOL, Files). Blocks the calling thread.
public final class FileSender {
  private static final int ID_BYTES = 16;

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
  private final long size;
  private final String id;

  private FileSender(ChatClient client, Path path) throws IOException {
    this.client = client;
    this.path = path;
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
      this.size = file.length();
    }
    byte[] random = new byte[ID_BYTES];
    new SecureRandom().nextBytes(random);
    this.id = HexFormat.of().formatHex(random);
  }

  /// Sends a file to an `@account` or a `#room`. The text of the message is the file's name.
  ///
  /// @throws IOException if the file cannot be read
  /// @throws holdfast.api.InvalidRequestException if the file's size or name is not allowed
  /// @throws ChatException if a server rejects the file, or no server responds
  public static OkPayload.Sent send(ChatClient client, String to, Path path)
      throws IOException, InterruptedException {
    return new FileSender(client, path).send(to, path.getFileName().toString());
  }

  private OkPayload.Sent send(String to, String name) throws IOException, InterruptedException {
    ClientRequest.Send message =
        new ClientRequest.Send(
            RequestHeader.of(client.requestPrefix() + id.substring(0, ID_BYTES)),
            to,
            name,
            Optional.empty(),
            false,
            List.of(new ClientRequest.SentFile(id, name, Optional.empty(), 0, 0)));
    for (int uploads = 1; ; uploads++) {
      upload();
      try {
        return ChatClient.await(client.ask(message, OkPayload.Sent.class));
      } catch (ChatException.Rejected e) {
        if (e.code() != ErrorCode.FILE_MISSING || uploads == UPLOADS_MAX) {
          throw e;
        }
      }
    }
  }

  private void upload() throws IOException, InterruptedException {
    Duration timeout = QUORUM_TIMEOUT.plus(QUORUM_TIMEOUT_PER_MEGABYTE.multipliedBy(size >> 20));
    new ResumableUpload(() -> new FileInputStream(path.toFile()), size, PIECE_BYTES_MAX, timeout)
        .sendTo(this::sendPiece);
  }

  private OkPayload.Uploaded sendPiece(long offset, Optional<String> data) {
    return ChatClient.await(
        client.ask(
            new ClientRequest.Upload(RequestHeader.PLAIN, id, size, offset, data),
            OkPayload.Uploaded.class));
  }
}
