package holdfast.client;

import holdfast.api.OkPayload;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;

/// Uploads a file in pieces and waits until a quorum stores it (PROTOCOL, Files). Every response
/// says how many bytes the server holds, so after a failover the upload resumes at the new server's
/// offset.
///
/// @param size the size of the file in bytes
/// @param pieceBytesMax the largest piece to send; the server may demand smaller ones
/// @param quorumTimeout how long to wait for a quorum after the last piece
public record ResumableUpload(Source source, long size, int pieceBytesMax, Duration quorumTimeout) {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /// The content of the file.
  public interface Source {
    /// Opens a new stream at the start of the file.
    InputStream open() throws IOException;
  }

  /// Delivers the pieces to a server, one request per piece.
  public interface Target {
    /// Sends one piece, and returns the server's progress.
    ///
    /// @param data the piece in Base64, or empty to only query the progress
    OkPayload.Uploaded send(long offset, Optional<String> data)
        throws IOException, InterruptedException;
  }

  /// Thrown if the file ends before its declared size.
  public static final class TruncatedException extends IOException {
    private static final long serialVersionUID = 1L;

    TruncatedException() {
      super("the file was truncated during the upload");
    }
  }

  /// Uploads the file and waits for a quorum to store it, blocking the calling thread. An expired
  /// `quorumTimeout` is not an error here. If too few servers have the file, the later write that
  /// refers to it is rejected.
  public void sendTo(Target target) throws IOException, InterruptedException {
    OkPayload.Uploaded progress = target.send(0, Optional.empty());
    long pollsLeft = quorumTimeout.dividedBy(POLL_INTERVAL);
    while (progress.held() < size || (progress.copies() < progress.needed() && pollsLeft-- > 0)) {
      if (progress.held() < size) {
        progress = sendPieces(target, progress);
      } else {
        Thread.sleep(POLL_INTERVAL);
        progress = target.send(0, Optional.empty());
      }
    }
  }

  /// Sends consecutive pieces until the file ends or the server reports an unexpected offset.
  private OkPayload.Uploaded sendPieces(Target target, OkPayload.Uploaded start)
      throws IOException, InterruptedException {
    OkPayload.Uploaded progress = start;
    try (InputStream in = source.open()) {
      long offset = progress.held();
      in.skipNBytes(offset);
      while (offset == progress.held() && offset < size) {
        int length = (int) Math.min(Math.min(pieceBytesMax, progress.pieceMax()), size - offset);
        byte[] piece = in.readNBytes(length);
        if (piece.length < length) {
          throw new TruncatedException();
        }
        progress = target.send(offset, Optional.of(Base64.getEncoder().encodeToString(piece)));
        offset += length;
      }
    }
    return progress;
  }
}
