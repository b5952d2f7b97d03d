package holdfast.gateway.web;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.StoredFile;
import holdfast.gateway.http.Exchange;
import holdfast.service.files.FileService;
import holdfast.service.files.MediaType;
import holdfast.service.token.FileLinks;
import holdfast.storage.RejectedReadException;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.eclipse.jetty.http.ByteRange;
import org.eclipse.jetty.http.DateGenerator;

/// Serves `GET /f/…`: streams a message's file as fast as the client reads it. A request may
/// specify one byte range. Only images are shown inline, and no response can run a script.
/// Thread-safe.
public final class FileDownloads {
  /// The size of the chunks in which a file is sent. Each download holds one chunk in memory.
  private static final int CHUNK_BYTES = 32 << 10;

  /// Maximum number of concurrent downloads, including those of guests. Further requests get status
  /// 503.
  private static final int DOWNLOADS_MAX = 384;

  private static final int GUEST_DOWNLOADS_MAX = 128;

  /// The base timeout of a download. The transfer time at `BYTES_PER_SECOND_MIN` is added to it.
  private static final Duration DOWNLOAD_TIMEOUT = Duration.ofMinutes(2);

  /// The slowest supported download rate: 100 kbit/s.
  private static final long BYTES_PER_SECOND_MIN = 12_500;

  /// A client that accepts no chunk for this long is disconnected.
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(30);

  private final FileLinks links;
  private final FileService files;
  private final DownloadSlots slots = new DownloadSlots(DOWNLOADS_MAX);
  private final DownloadSlots guestSlots = new DownloadSlots(GUEST_DOWNLOADS_MAX);

  public FileDownloads(FileLinks links, FileService files) {
    this.links = links;
    this.files = files;
  }

  /// Serves a request, blocking until the file has been sent.
  void serve(Exchange exchange) throws IOException, InterruptedException {
    String origin = exchange.connection().origin();
    Optional<FileLinks.Claims> claims = links.verify(exchange.path());
    if (claims.isEmpty()) {
      notFound(exchange);
    } else if (!slots.tryAcquire(claims.get().account(), origin)) {
      unavailable(exchange);
    } else {
      try {
        download(exchange, claims.get());
      } finally {
        slots.release(claims.get().account(), origin);
      }
    }
  }

  private static void notFound(Exchange exchange) {
    exchange.respondText(
        404, "this link has expired, or the file was deleted; open the chat to get a new link");
  }

  private static void unavailable(Exchange exchange) {
    exchange
        .with("Retry-After", "2")
        .respondText(
            503, "this server cannot deliver the file now; try again, or use another server");
  }

  private void download(Exchange exchange, FileLinks.Claims claims)
      throws IOException, InterruptedException {
    String origin = exchange.connection().origin();
    boolean hasGuestSlot = false;
    try {
      if (links.belongsToGuest(claims)) {
        hasGuestSlot = guestSlots.tryAcquire(claims.account(), origin);
        if (!hasGuestSlot) {
          unavailable(exchange);
          return;
        }
      }
      FileLinks.Granted granted = links.authorize(claims);
      if (!files.awaitVerified(claims.account(), granted.file())) {
        unavailable(exchange);
        return;
      }
      exchange.connection().memory().markAuthenticated(claims.account());
      send(exchange, claims.account(), granted);
    } catch (RequestRejectedException e) {
      if (e.code() == ErrorCode.NO_SUCH_MESSAGE) {
        notFound(exchange);
      } else {
        unavailable(exchange);
      }
    } catch (RejectedReadException e) {
      unavailable(exchange);
    } finally {
      if (hasGuestSlot) {
        guestSlots.release(claims.account(), origin);
      }
    }
  }

  /// Sends the requested range, or the whole file if the request specifies no range or several (RFC
  /// 9110, section 14).
  private void send(Exchange exchange, long account, FileLinks.Granted granted)
      throws IOException, RequestRejectedException, InterruptedException {
    MediaType type = files.typeOf(account, granted.file());
    // Do not send a file to an `<img>` element unless it is an image that is safe to decode.
    // Messages sent with release 1.0 mark even oversized images as displayable, so the web client
    // may request them. The browser would then decode the file regardless of its content type.
    if (!type.isImage() && exchange.header("Accept").orElse("").startsWith("image/")) {
      exchange.respondText(406, "this file is not an image, or is too large to display");
      return;
    }
    long size = granted.file().size();
    // Use the message's time as Last-Modified. Files never change, and that time is the same on
    // every server.
    String modified = DateGenerator.formatDate(granted.time());
    if (exchange.header("If-Modified-Since").equals(Optional.of(modified))) {
      describe(exchange.with("Last-Modified", modified), granted, type);
      exchange.begin(304, size);
      exchange.end();
      return;
    }
    Optional<List<ByteRange>> requested =
        exchange
            .header("Range")
            .filter(range -> range.startsWith("bytes=") && !range.contains(","))
            .filter(_ -> exchange.header("If-Range").orElse(modified).equals(modified))
            .map(range -> ByteRange.parse(List.of(range), size));
    if (requested.isPresent() && requested.get().isEmpty()) {
      exchange
          .with("Content-Range", ByteRange.toNonSatisfiableHeaderValue(size))
          .respondText(416, "the requested byte range is outside the file");
      return;
    }
    ByteRange range = requested.map(List::getFirst).orElse(new ByteRange(0, size - 1));
    requested.ifPresent(_ -> exchange.with("Content-Range", range.toHeaderValue(size)));
    describe(exchange.with("Last-Modified", modified), granted, type);
    exchange.begin(requested.isPresent() ? 206 : 200, range.getLength());
    if (!exchange.method().equals("HEAD")) {
      stream(exchange, account, granted.file(), range);
    }
    exchange.end();
  }

  private static void describe(Exchange exchange, FileLinks.Granted granted, MediaType type) {
    String name =
        URLEncoder.encode(granted.name(), StandardCharsets.UTF_8)
            .replace("+", "%20")
            .replace("*", "%2A");
    exchange
        .with("Content-Type", type.name())
        .with(
            "Content-Disposition",
            (type.isImage() ? "inline" : "attachment") + "; filename*=UTF-8''" + name)
        .with("Content-Security-Policy", "default-src 'none'; sandbox")
        // Make browsers revalidate their cached copy, so that a user loses access to the file when
        // their session ends.
        .with("Cache-Control", "private, no-cache")
        .with("Accept-Ranges", "bytes");
  }

  private void stream(Exchange exchange, long account, StoredFile file, ByteRange range)
      throws IOException, InterruptedException {
    long deadline =
        System.nanoTime()
            + DOWNLOAD_TIMEOUT.plusSeconds(range.getLength() / BYTES_PER_SECOND_MIN).toNanos();
    exchange.connection().memory().add(CHUNK_BYTES);
    try {
      for (long at = range.first(); at <= range.last(); at += CHUNK_BYTES) {
        if (System.nanoTime() - deadline > 0) {
          throw new IOException("download aborted: the client is too slow");
        }
        int length = (int) Math.min(range.last() + 1 - at, CHUNK_BYTES);
        exchange.write(ByteBuffer.wrap(files.read(account, file, at, length)), STALL_TIMEOUT);
      }
    } catch (RequestRejectedException e) {
      throw new IOException("download aborted: this server cannot read the file at the moment", e);
    } finally {
      exchange.connection().memory().add(-CHUNK_BYTES);
    }
  }
}
