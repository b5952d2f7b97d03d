package holdfast.importexport;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ImportAdmin;
import holdfast.api.ImportAdmin.ImportedMessage;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.ImportItem;
import holdfast.client.ChatException;
import holdfast.client.ResumableUpload;
import holdfast.importexport.Workspace.FileRef;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;

/// Sends the messages that the cluster does not have yet, one batch at a time. The files of a batch
/// are uploaded first. A second thread sends each batch while the caller fills the next one, so the
/// caller must not use the `Cluster` until the sender is closed.
final class MessageSender implements MessagePass.Visitor, AutoCloseable {
  /// The maximum estimated size of a batch, in bytes. A message that exceeds this limit is sent in
  /// a batch of its own, and still fits into one request.
  private static final int BATCH_BYTES_MAX = 192 << 10;

  private static final int MESSAGE_BYTES_MAX = 256;
  private static final int REACTION_BYTES_MAX = 128;
  private static final int FILE_BYTES_MAX = 8 << 10;
  private static final int UTF_8_BYTES_MAX = 3;

  /// The maximum number of attempts to send a batch. Retries are needed because a batch is rejected
  /// if a failover happens after its files were uploaded but before its messages were sent.
  private static final int ATTEMPTS_MAX = 5;

  private static final Duration QUORUM_TIMEOUT = Duration.ofMinutes(5);

  private final Cluster cluster;
  private final long source;
  private final ExportFiles files;
  private final LongConsumer onSent;
  private final TaskPipeline sending = new TaskPipeline("import-sender");
  private List<Outgoing> batch = new ArrayList<>();
  private long batchBytes;

  /// What the cluster had at the start, or after the last rejection. The sending thread updates it.
  private volatile Map<Long, ImportItem> items;

  /// A message, and the source of each of its files.
  private record Outgoing(ImportedMessage message, List<FileRef> origins) {}

  /// @param onSent called with the number of messages after each batch, on the sending thread
  MessageSender(Cluster cluster, long source, ExportFiles files, LongConsumer onSent)
      throws IOException, InterruptedException {
    this.cluster = cluster;
    this.source = source;
    this.files = files;
    this.onSent = onSent;
    this.items = cluster.status(source).items();
  }

  private boolean isStored(ImportedMessage message) {
    ImportItem item = items.get(message.item());
    return item != null && (!item.locked() || message.seq() <= item.lastSeq());
  }

  @Override
  public void visit(ImportedMessage message, List<FileRef> origins, int notDownloaded)
      throws IOException {
    if (isStored(message)) {
      return;
    }
    long bytes =
        MESSAGE_BYTES_MAX
            + (long) UTF_8_BYTES_MAX * message.text().length()
            + (long) REACTION_BYTES_MAX * message.reactions().size()
            + (long) FILE_BYTES_MAX * origins.size();
    if (batch.size() == ImportAdmin.BATCH_MAX || batchBytes + bytes > BATCH_BYTES_MAX) {
      submit();
    }
    batch.add(new Outgoing(message, origins));
    batchBytes += bytes;
  }

  /// Sends the last batch, and returns once the cluster has stored all messages.
  void flush() throws IOException {
    submit();
    sending.await();
  }

  private void submit() throws IOException {
    List<Outgoing> full = batch;
    batch = new ArrayList<>();
    batchBytes = 0;
    sending.submit(() -> {
      send(full);
      onSent.accept(full.size());
    });
  }

  private void send(List<Outgoing> messages) throws IOException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      List<Outgoing> missing = messages.stream().filter(it -> !isStored(it.message())).toList();
      if (missing.isEmpty()) {
        return;
      }
      try {
        for (Outgoing outgoing : missing) {
          ImportedMessage message = outgoing.message();
          for (int i = 0; i < outgoing.origins().size(); i++) {
            upload(message.sender(), message.files().get(i).file(), outgoing.origins().get(i));
          }
        }
        cluster.write(
            new ImportAdmin.ImportMessages(
                PLAIN, missing.stream().map(Outgoing::message).toList()));
        return;
      } catch (ChatException.Rejected e) {
        if (attempt == ATTEMPTS_MAX) {
          throw e;
        }
        items = cluster.status(source).items();
      }
    }
  }

  /// Uploads a file and waits until a quorum stores it.
  private void upload(String sender, String id, FileRef file)
      throws IOException, InterruptedException {
    long size = files.size(file);
    try {
      new ResumableUpload(() -> files.open(file), size, Integer.MAX_VALUE, QUORUM_TIMEOUT)
          .sendTo((offset, data) ->
              cluster.ask(
                  new ImportAdmin.ImportFile(PLAIN, sender, id, size, offset, data),
                  OkPayload.Uploaded.class));
    } catch (ResumableUpload.TruncatedException e) {
      throw new ImportException(
          "the file %s changed during the import; run the command again", file.name());
    }
  }

  @Override
  public void close() {
    sending.close();
  }
}
