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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;

/// Sends the messages that the cluster does not have yet, one batch at a time. The files of a batch
/// are uploaded first.
final class MessageSender implements MessagePass.Visitor {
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
  private final Map<ImportedMessage, List<FileRef>> batch = new LinkedHashMap<>();
  private Map<Long, ImportItem> items;
  private long batchBytes;

  /// @param onSent called with the number of messages after each batch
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
      throws IOException, InterruptedException {
    if (isStored(message)) {
      return;
    }
    long bytes =
        MESSAGE_BYTES_MAX
            + (long) UTF_8_BYTES_MAX * message.text().length()
            + (long) REACTION_BYTES_MAX * message.reactions().size()
            + (long) FILE_BYTES_MAX * origins.size();
    if (batch.size() == ImportAdmin.BATCH_MAX || batchBytes + bytes > BATCH_BYTES_MAX) {
      flush();
    }
    batch.put(message, origins);
    batchBytes += bytes;
  }

  /// Sends the current batch, and returns once the cluster has stored it.
  void flush() throws IOException, InterruptedException {
    int count = batch.size();
    for (int attempt = 1; !batch.isEmpty(); attempt++) {
      try {
        for (Map.Entry<ImportedMessage, List<FileRef>> entry : batch.entrySet()) {
          for (int i = 0; i < entry.getValue().size(); i++) {
            upload(
                entry.getKey().sender(),
                entry.getKey().files().get(i).file(),
                entry.getValue().get(i));
          }
        }
        cluster.write(new ImportAdmin.ImportMessages(PLAIN, List.copyOf(batch.keySet())));
        batch.clear();
      } catch (ChatException.Rejected e) {
        if (attempt == ATTEMPTS_MAX) {
          throw e;
        }
        items = cluster.status(source).items();
        batch.keySet().removeIf(this::isStored);
      }
    }
    batchBytes = 0;
    onSent.accept(count);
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
}
