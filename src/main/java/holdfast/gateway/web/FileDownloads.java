package holdfast.gateway.web;

import holdfast.api.ErrorCode;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.RequestRefused;
import holdfast.service.files.FileService;
import holdfast.service.token.FileLinks;
import holdfast.storage.RejectedReadException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Answers `GET /f/…`: streams a message's file at the pace of the receiver. Only pictures are
/// shown inline, and no answer can run a script. Thread-safe.
public final class FileDownloads {
  private static final Logger log = LoggerFactory.getLogger(FileDownloads.class);

  /// A download holds at most two chunks in memory.
  private static final int CHUNK_BYTES = 32 << 10;

  /// Downloads at a time: in all, of all guests, and of one account. Beyond: 503.
  private static final int DOWNLOADS_MAX = 384;

  private static final int GUEST_DOWNLOADS_MAX = 128;
  private static final int ACCOUNT_DOWNLOADS_MAX = 24;

  /// Beyond this many in all, an account gets only a few, so that some cannot take all.
  private static final int CROWDED_DOWNLOADS = 192;

  private static final int CROWDED_ACCOUNT_DOWNLOADS_MAX = 2;

  /// The time for a whole file: 10 MiB at 100 kbit/s.
  private static final Duration DOWNLOAD_MAX = Duration.ofMinutes(15);

  /// A receiver that takes no chunk for this long is disconnected.
  private static final Duration STALLED_MAX = Duration.ofSeconds(30);

  private static final HttpResponse NOT_FOUND =
      HttpResponse.text(
          404, "this link has expired, or the file is gone; open the chat for a new one");

  private static final HttpResponse UNAVAILABLE =
      HttpResponse.text(503, "this server cannot deliver the file now; try again, or try another")
          .with("Retry-After", "2");

  private final FileLinks links;
  private final FileService files;
  private final Semaphore guestSlots = new Semaphore(GUEST_DOWNLOADS_MAX);

  // Guarded by `this`.
  private final Map<Long, Integer> running = new HashMap<>();
  private int total;

  public FileDownloads(FileLinks links, FileService files) {
    this.links = links;
    this.files = files;
  }

  /// Begins a download on a virtual thread. Returns the refusal if it is known at once.
  ///
  /// @param onEnd called at the end of the download: with the refusal, or empty if the whole answer
  ///   was sent. It is not called if the connection was closed
  Optional<HttpResponse> begin(
      HttpRequest request, ClientChannel channel, Consumer<Optional<HttpResponse>> onEnd) {
    Optional<FileLinks.Claims> verified = links.verify(request.path());
    if (verified.isEmpty()) {
      return Optional.of(NOT_FOUND);
    }
    FileLinks.Claims claims = verified.get();
    if (!acquire(claims.account())) {
      return Optional.of(UNAVAILABLE);
    }
    Thread.ofVirtual()
        .name("download")
        .start(() -> {
          Optional<HttpResponse> refusal;
          try {
            refusal = download(request, claims, channel);
          } catch (IOException | InterruptedException | RuntimeException e) {
            log.debug("the download of file {} has failed", claims.file(), e);
            channel.close();
            return;
          } finally {
            release(claims.account());
          }
          onEnd.accept(refusal);
        });
    return Optional.empty();
  }

  private synchronized boolean acquire(long account) {
    int share = total < CROWDED_DOWNLOADS ? ACCOUNT_DOWNLOADS_MAX : CROWDED_ACCOUNT_DOWNLOADS_MAX;
    if (total >= DOWNLOADS_MAX || running.getOrDefault(account, 0) >= share) {
      return false;
    }
    total++;
    running.merge(account, 1, Integer::sum);
    return true;
  }

  private synchronized void release(long account) {
    total--;
    running.computeIfPresent(account, (_, count) -> count == 1 ? null : count - 1);
  }

  private Optional<HttpResponse> download(
      HttpRequest request, FileLinks.Claims claims, ClientChannel channel)
      throws IOException, InterruptedException {
    boolean hasGuestSlot = false;
    try {
      if (links.isOfGuest(claims)) {
        hasGuestSlot = guestSlots.tryAcquire();
        if (!hasGuestSlot) {
          return Optional.of(UNAVAILABLE);
        }
      }
      FileLinks.Granted granted = links.authorize(claims);
      Optional<Path> copy = files.verified(granted.file());
      if (copy.isEmpty()) {
        return Optional.of(UNAVAILABLE);
      }
      channel.memory().trust(claims.account());
      send(channel, head(granted, request).head());
      if (!request.method().equals("HEAD")) {
        stream(copy.get(), channel);
      }
      return Optional.empty();
    } catch (RequestRefused e) {
      return Optional.of(e.code() == ErrorCode.NO_SUCH_MESSAGE ? NOT_FOUND : UNAVAILABLE);
    } catch (RejectedReadException e) {
      return Optional.of(UNAVAILABLE);
    } finally {
      if (hasGuestSlot) {
        guestSlots.release();
      }
    }
  }

  private HttpResponse head(FileLinks.Granted granted, HttpRequest request) throws IOException {
    String type = files.typeOf(granted.file());
    String name =
        URLEncoder.encode(granted.name(), StandardCharsets.UTF_8)
            .replace("+", "%20")
            .replace("*", "%2A");
    return HttpResponse.empty(200)
        .with("Content-Type", type)
        .with("Content-Length", Long.toString(granted.file().size()))
        .with(
            "Content-Disposition",
            (type.equals(FileService.OTHER_TYPE) ? "attachment" : "inline")
                + "; filename*=UTF-8''"
                + name)
        .with("Content-Security-Policy", "default-src 'none'; sandbox")
        .with("X-Content-Type-Options", "nosniff")
        .with("Referrer-Policy", "no-referrer")
        .with("Cache-Control", "private, max-age=86400")
        .with("Connection", request.isKeptAlive() ? "keep-alive" : "close");
  }

  private static void stream(Path copy, ClientChannel channel)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + DOWNLOAD_MAX.toNanos();
    try (InputStream in = Files.newInputStream(copy)) {
      for (byte[] chunk = in.readNBytes(CHUNK_BYTES);
          chunk.length > 0;
          chunk = in.readNBytes(CHUNK_BYTES)) {
        if (System.nanoTime() - deadline > 0) {
          throw new IOException("the receiver is too slow");
        }
        send(channel, chunk);
      }
    }
  }

  private static void send(ClientChannel channel, byte[] bytes)
      throws IOException, InterruptedException {
    boolean isQueued = channel.send(bytes);
    channel.flush();
    if (!isQueued || !channel.awaitBelow(0, STALLED_MAX)) {
      throw new IOException("the receiver is gone, or reads nothing");
    }
  }
}
