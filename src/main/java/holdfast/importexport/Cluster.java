package holdfast.importexport;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.ImportAdmin;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.ImportItem;
import holdfast.client.ChatException;
import holdfast.config.ConfigException;
import holdfast.operate.OperatorClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// The cluster operations used by an import. After a failure, each request is retried on another
/// server.
public final class Cluster {
  private final OperatorClient client;

  /// The import state of the cluster.
  ///
  /// @param items the accounts and conversations imported from one export, and the unfinished
  ///   conversations of all exports, by ID
  /// @param fileBytes the space left under `files.limit`
  /// @param diskBytes the usable disk space
  /// @param sources the IDs of all imported exports
  /// @param expiresBefore the time before which retention deletes messages, if it is on
  record Status(
      Map<Long, ImportItem> items,
      long fileBytes,
      long diskBytes,
      List<Long> sources,
      Optional<String> registration,
      Optional<Long> expiresBefore) {}

  public Cluster(OperatorClient client) {
    this.client = client;
  }

  <T extends OkPayload> T ask(ClientRequest request, Class<T> response)
      throws IOException, InterruptedException {
    try {
      return client.ask(request, response);
    } catch (ConfigException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  void write(ImportAdmin request) throws IOException, InterruptedException {
    ask(request, OkPayload.Empty.class);
  }

  OkPayload.ImportName lookUp(String name) throws IOException, InterruptedException {
    return ask(new ImportAdmin.ImportLookup(PLAIN, name), OkPayload.ImportName.class);
  }

  OkPayload.Hello hello() throws IOException, InterruptedException {
    return ask(
        new ClientRequest.Hello(PLAIN, Optional.empty(), Optional.empty()), OkPayload.Hello.class);
  }

  Status status(long source) throws IOException, InterruptedException {
    NavigableMap<Long, ImportItem> items = new TreeMap<>();
    OkPayload.ImportItems first = page(source, 0);
    for (OkPayload.ImportItems page = first; ; page = page(source, items.lastKey())) {
      page.items().forEach(item -> items.put(item.item(), item));
      if (!page.more()) {
        return new Status(
            items,
            first.fileBytes(),
            first.diskBytes(),
            first.sources().orElse(List.of()),
            first.registration(),
            first.expiresBefore());
      }
    }
  }

  private OkPayload.ImportItems page(long source, long after)
      throws IOException, InterruptedException {
    return ask(new ImportAdmin.ImportStatus(PLAIN, source, after), OkPayload.ImportItems.class);
  }

  /// The result of abandoning an import.
  ///
  /// @param count the number of conversations that were abandoned
  /// @param rejected why each of the others stays locked, with its name
  public record Abandoned(int count, List<String> rejected) {}

  /// Abandons the import of every unfinished conversation for which that is allowed.
  public Abandoned abandon() throws IOException, InterruptedException {
    Collection<ImportItem> locked = status(0).items().values();
    List<String> rejected = new ArrayList<>();
    for (ImportItem item : locked) {
      try {
        write(new ImportAdmin.EndImport(PLAIN, item.item(), List.of(), true));
      } catch (ChatException.Rejected e) {
        if (e.code() != ErrorCode.FORBIDDEN) {
          throw e;
        }
        rejected.add(item.name() + " stays locked: " + e.getMessage());
      }
    }
    return new Abandoned(locked.size() - rejected.size(), rejected);
  }
}
