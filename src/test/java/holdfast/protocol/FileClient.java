package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/// Uploads, sends and downloads files as a client does.
public final class FileClient {
  private static final int CHUNK_BYTES = 100_000;
  private static final byte[] PNG =
      "\u0089PNG\r\n\u001a\n\0\0\0\rIHDR".getBytes(StandardCharsets.ISO_8859_1);

  private FileClient() {}

  /// Returns random bytes that start with a PNG header.
  public static byte[] image(int size) {
    return image(size, 640, 480);
  }

  /// Returns random bytes that start with the PNG header for these dimensions.
  public static byte[] image(int size, int width, int height) {
    byte[] bytes = new byte[size];
    new SplittableRandom(size).nextBytes(bytes);
    ByteBuffer.wrap(bytes).put(PNG).putInt(width).putInt(height);
    return bytes;
  }

  static String newId() {
    return UUID.randomUUID().toString().replace("-", "");
  }

  /// Returns the UPLOAD payload for the chunk of `content` that starts at offset `at`.
  static String chunk(String id, byte[] content, int at) {
    byte[] chunk = Arrays.copyOfRange(content, at, Math.min(content.length, at + CHUNK_BYTES));
    return "{'file':'%s','size':%d,'at':%d,'data':'%s'}"
        .formatted(id, content.length, at, Base64.getEncoder().encodeToString(chunk));
  }

  /// Uploads `content`, and waits until a majority stores it. Returns the file id.
  public static String upload(RawClient client, byte[] content) throws IOException {
    String id = newId();
    for (int held = 0; held < content.length; ) {
      held = client.ok("UPLOAD", chunk(id, content, held)).path("held").asInt();
    }
    await()
        .until(() -> {
          JsonNode progress = client.ok("UPLOAD", chunk(id, content, content.length));
          return progress.path("copies").asInt() >= progress.path("needed").asInt();
        });
    return id;
  }

  /// Returns the payload of a SEND with one file.
  public static String message(String to, String id, String name) {
    return "{'to':'%s','text':'look','files':[{'file':'%s','name':'%s'}]}".formatted(to, id, name);
  }

  /// Uploads `content` and sends it in a message. Returns the file id.
  public static String send(RawClient client, String to, byte[] content) throws IOException {
    String id = upload(client, content);
    client.ok("SEND", message(to, id, "photo.png"));
    return id;
  }

  static String link(RawClient client, String id) throws IOException {
    return client.ok("LINKS", "{'files':['%s']}".formatted(id)).at("/links/0/path").asString();
  }

  /// Sends a GET request for `path`, and retries while the status is 503.
  ///
  /// @param headers alternating names and values
  static HttpResponse<byte[]> get(TestServers servers, int number, String path, String... headers)
      throws Exception {
    URI address = URI.create(servers.server(number).web().orElseThrow() + path);
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      HttpRequest.Builder builder = HttpRequest.newBuilder(address);
      HttpRequest request = (headers.length == 0 ? builder : builder.headers(headers)).build();
      return await()
          .until(
              () -> http.send(request, HttpResponse.BodyHandlers.ofByteArray()),
              response -> response.statusCode() != 503);
    }
  }

  static byte[] download(TestServers servers, int number, String path) throws Exception {
    HttpResponse<byte[]> response = get(servers, number, path);
    assertEquals(200, response.statusCode());
    return response.body();
  }

  /// Finds the stored copy of a file under `parent`, which is a data directory or a backup
  /// directory.
  public static Optional<Path> copyIn(Path parent, String id) throws IOException {
    try (Stream<Path> shard = Files.list(parent.resolve("files").resolve(id.substring(0, 2)))) {
      return shard.filter(file -> file.getFileName().toString().startsWith(id)).findFirst();
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }
}
