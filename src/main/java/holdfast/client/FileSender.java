package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// Uploads one file and sends it as a message (PROTOCOL, Files). After a failover the upload
/// continues from what the new server holds. Blocks the calling thread.
public final class FileSender {
  private static final int ID_BYTES = 16;

  /// Small enough that a piece does not delay the connection's other requests on a slow line.
  private static final int PIECE_BYTES_MAX = 32 << 10;

  /// Uploads of one file. Another one is needed if the server changes just before the SEND.
  private static final int UPLOADS_MAX = 3;

  private static final Duration COPIES_POLL = Duration.ofMillis(100);

  /// How long to wait for a quorum to store the file, and for each megabyte of it. SEND then
  /// reports what is missing.
  private static final Duration COPIES_MAX = Duration.ofSeconds(60);

  private static final Duration MEGABYTE_MAX = Duration.ofSeconds(5);

  private final ChatClient client;
  private final RandomAccessFile file;
  private final long size;
  private final String id;

  private FileSender(ChatClient client, RandomAccessFile file) throws IOException {
    this.client = client;
    this.file = file;
    this.size = file.length();
    byte[] random = new byte[ID_BYTES];
    new SecureRandom().nextBytes(random);
    this.id = HexFormat.of().formatHex(random);
  }

  /// Sends a file to an `@account` or a `#room`. The text of the message is the file's name.
  ///
  /// @throws IOException if the file cannot be read
  /// @throws holdfast.api.InvalidRequestException if its size or name is not allowed
  /// @throws ChatException if a server refuses it, or none answers
  public static OkPayload.Sent send(ChatClient client, String to, Path path)
      throws IOException, InterruptedException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
      return new FileSender(client, file).send(to, path.getFileName().toString());
    }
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
      } catch (ChatException.Refused e) {
        if (e.code() != ErrorCode.FILE_MISSING || uploads == UPLOADS_MAX) {
          throw e;
        }
      }
    }
  }

  private void upload() throws IOException, InterruptedException {
    OkPayload.Uploaded progress = ask(0, Optional.empty());
    long pollsLeft = COPIES_MAX.plus(MEGABYTE_MAX.multipliedBy(size >> 20)).dividedBy(COPIES_POLL);
    while (progress.held() < size || (progress.copies() < progress.needed() && pollsLeft-- > 0)) {
      if (progress.held() < size) {
        progress = ask(progress.held(), Optional.of(piece(progress)));
      } else {
        Thread.sleep(COPIES_POLL);
        progress = ask(0, Optional.empty());
      }
    }
  }

  private String piece(OkPayload.Uploaded progress) throws IOException {
    int bytesMax = Math.min(PIECE_BYTES_MAX, progress.pieceMax());
    byte[] piece = new byte[(int) Math.min(bytesMax, size - progress.held())];
    try {
      file.seek(progress.held());
      file.readFully(piece);
    } catch (EOFException e) {
      throw new IOException("the file was truncated during the upload", e);
    }
    return Base64.getEncoder().encodeToString(piece);
  }

  private OkPayload.Uploaded ask(long at, Optional<String> data) {
    return ChatClient.await(
        client.ask(
            new ClientRequest.Upload(RequestHeader.PLAIN, id, size, at, data),
            OkPayload.Uploaded.class));
  }
}
