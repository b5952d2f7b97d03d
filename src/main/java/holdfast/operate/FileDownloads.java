package holdfast.operate;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.chat.model.StoredFile;
import holdfast.client.DirectClient;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.storage.FileDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/// Downloads attached files for an operator, each from the first of `sources` that has it. One
/// server may not be enough, because a file is only guaranteed to be on a majority of the servers.
public record FileDownloads(ServerConfig config, List<Member> sources) {
  private static final Duration PIECE_TIMEOUT = Duration.ofMinutes(2);

  /// Downloads the files that `target` lacks, and returns those of which no server has a copy.
  public List<StoredFile> fetch(List<StoredFile> files, FileDirectory target)
      throws IOException, ConfigException {
    List<StoredFile> missing = files;
    for (int i = 0; i < sources.size() && !missing.isEmpty(); i++) {
      List<StoredFile> left = new ArrayList<>();
      try (DirectClient link = OperatorClient.connect(config, sources.get(i))) {
        for (StoredFile stored : missing) {
          if (!target.has(stored) && !download(link, stored, target)) {
            left.add(stored);
          }
        }
      }
      missing = left;
    }
    return missing;
  }

  /// Downloads one file. Returns false if the server has no intact copy.
  private static boolean download(DirectClient link, StoredFile stored, FileDirectory target)
      throws IOException {
    FileDirectory.PartialFile draft = target.createPartial();
    try {
      while (draft.length() < stored.size()) {
        ServerAdmin.BackupFile request =
            new ServerAdmin.BackupFile(RequestHeader.PLAIN, stored.key(), draft.length());
        byte[] piece =
            Base64.getDecoder()
                .decode(link.ask(request, OkPayload.BackupPiece.class, PIECE_TIMEOUT).data());
        if (piece.length == 0) {
          return false;
        }
        draft.append(piece);
      }
      return draft.complete(stored);
    } finally {
      draft.discard();
    }
  }
}
