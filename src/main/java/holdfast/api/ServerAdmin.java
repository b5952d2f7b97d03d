package holdfast.api;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import holdfast.chat.Command;
import holdfast.chat.model.StoredFile;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.util.Since;
import java.util.Optional;

/// An operator's request that concerns one server or the cluster's membership.
public sealed interface ServerAdmin extends ClientRequest.Operator {
  /// A membership change. It may be sent to any server, and is safe to retry.
  sealed interface MemberRequest extends ServerAdmin {
    MemberChange change();

    /// Returns whether the operator accepts that the change may remove the last copy of a file.
    default boolean loseFiles() {
      return false;
    }
  }

  record TransferPrimary(RequestHeader header, ServerId serverId) implements ServerAdmin {}

  /// Asks for a part of a database snapshot.
  ///
  /// @param after the value of the field `to` in the previous part; absent for the first part
  /// @param large whether the client accepts a response of up to 1 MiB, instead of an ordinary
  ///   frame
  record BackupDatabase(
      RequestHeader header,
      Optional<String> after,
      @Since(Command.VERSION_1_6) @JsonInclude(NON_DEFAULT) boolean large)
      implements ServerAdmin {}

  /// Asks for the piece of a file that begins at the offset `at`.
  ///
  /// @param key the file's `StoredFile.key`, as found in the snapshot
  record BackupFile(RequestHeader header, String key, @JsonInclude(NON_DEFAULT) long at)
      implements ServerAdmin {
    public BackupFile {
      if (StoredFile.ofKey(key).filter(file -> at < file.size()).isEmpty()) {
        throw new InvalidRequestException(
            "`key` must identify a file, and `at` must be an offset within that file");
      }
    }

    public StoredFile file() {
      return StoredFile.ofKey(key).orElseThrow();
    }
  }

  /// Adds a server as a learner. The cluster records the server's key when the server first
  /// connects.
  record AddServer(RequestHeader header, MemberChange.Add change) implements MemberRequest {}

  /// Removes a server. With `loseFiles`, it is removed even if it may have the last copy of a file.
  record RemoveServer(
      RequestHeader header, MemberChange.Remove change, @JsonInclude(NON_DEFAULT) boolean loseFiles)
      implements MemberRequest {}

  record MoveServer(RequestHeader header, MemberChange.Move change) implements MemberRequest {}

  /// Replaces a server. The new server is added as in [AddServer], and `loseFiles` is as in
  /// [RemoveServer].
  record ReplaceServer(
      RequestHeader header,
      MemberChange.Replace change,
      @JsonInclude(NON_DEFAULT) boolean loseFiles)
      implements MemberRequest {
    public ReplaceServer(RequestHeader header, MemberChange.Replace change) {
      this(header, change, false);
    }
  }

  /// Makes the receiving server bootstrap a cluster, even though some servers in its configuration
  /// do not respond.
  record FoundCluster(RequestHeader header) implements ServerAdmin {}

  /// Lets the receiving server vote normally again, even though corruption or a rollback may have
  /// removed log entries that it had acknowledged.
  record AcceptLoss(RequestHeader header) implements ServerAdmin {}

  /// Makes the primary request its public TLS certificate from the ACME certificate authority now.
  /// The response is sent when that order has succeeded or failed.
  record OrderCertificate(RequestHeader header) implements ServerAdmin {}

  /// Makes the receiving server continue alone, without the other servers, even though its data may
  /// be incomplete.
  record Survive(RequestHeader header) implements ServerAdmin {}

  /// Lists the commands from a lost timeline that this server could not replay in the current
  /// timeline.
  ///
  /// @param after the list position after which the page starts
  /// @param forget if given, the commands up to this list position are deleted first
  record Unreplayable(RequestHeader header, Optional<Long> after, Optional<Long> forget)
      implements ServerAdmin {
    public Unreplayable {
      Rules.count("after", after);
      Rules.count("forget", forget);
    }
  }

  /// Tells the receiving server that the operator has chosen the database on server `serverId` as
  /// the correct copy.
  record AcceptDatabase(RequestHeader header, ServerId serverId) implements ServerAdmin {}

  /// Asks for the digest of a slice, which is a range of rows in `table`.
  ///
  /// @param from the key at which the slice begins, as a 64-bit decimal integer; if absent, the
  ///   slice begins at the start of the table
  /// @param skip if present, the response also includes the slice's rows, except for the first
  ///   `skip` rows
  /// @param logIndex the log index that the server must have applied before it responds
  record ReadSlice(
      RequestHeader header,
      String table,
      Optional<String> from,
      Optional<Long> skip,
      @JsonInclude(NON_DEFAULT) long logIndex)
      implements ServerAdmin {
    public ReadSlice {
      Rules.count("skip", skip);
      try {
        from = from.map(key -> Long.toString(Long.parseLong(key)));
      } catch (NumberFormatException e) {
        throw new InvalidRequestException("`from` must be a 64-bit decimal integer");
      }
    }
  }

  /// Checks the server's tables up to `logIndex`, which defaults to its applied index.
  record Check(RequestHeader header, Optional<Long> logIndex) implements ServerAdmin {
    public Check {
      Rules.count("log_index", logIndex);
    }
  }
}
