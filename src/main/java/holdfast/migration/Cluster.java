package holdfast.migration;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.ImportAdmin;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.ImportItem;
import holdfast.config.ConfigException;
import holdfast.operate.OperatorClient;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// The cluster as an import sees it. Every request is repeated at another server if one fails.
public final class Cluster {
  private final OperatorClient client;

  /// The items of one export and the locked ones of all, by their ids, and the free space.
  record Status(Map<Long, ImportItem> items, long fileBytes, long diskBytes) {}

  public Cluster(OperatorClient client) {
    this.client = client;
  }

  <T extends OkPayload> T ask(ClientRequest request, Class<T> answer)
      throws IOException, InterruptedException {
    try {
      return client.ask(request, answer);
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
    OkPayload.ImportItems page;
    do {
      long after = items.isEmpty() ? 0 : items.lastKey();
      page = ask(new ImportAdmin.ImportStatus(PLAIN, source, after), OkPayload.ImportItems.class);
      page.items().forEach(item -> items.put(item.item(), item));
    } while (page.more());
    return new Status(items, page.fileBytes(), page.diskBytes());
  }

  /// Abandons every unfinished conversation, and returns their number.
  public int abandon() throws IOException, InterruptedException {
    Set<Long> locked = status(0).items().keySet();
    for (long item : locked) {
      write(new ImportAdmin.EndImport(PLAIN, item, List.of(), true));
    }
    return locked.size();
  }
}
