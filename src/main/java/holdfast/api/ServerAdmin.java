package holdfast.api;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import holdfast.chat.model.StoredFile;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import java.util.Optional;

/// An operator's request about servers: one of them, or which the cluster has.
public sealed interface ServerAdmin extends ClientRequest.Operator {
  /// Has the cluster change its members; any server may be asked, and again.
  sealed interface MemberRequest extends ServerAdmin {
    MemberChange change();

    /// Whether the operator accepts that the last copy of a file leaves the cluster.
    default boolean loseFiles() {
      return false;
    }
  }

  record TransferPrimary(RequestHeader header, ServerId serverId) implements ServerAdmin {}

  /// Asks for a part of a copy of the database.
  ///
  /// @param after how far the copy has got (`to` of the last part); absent: it begins
  record BackupDatabase(RequestHeader header, Optional<String> after) implements ServerAdmin {}

  /// Asks for the piece of a file that begins at the offset `at`.
  ///
  /// @param key see `StoredFile.key`; the copy of the database has it
  record BackupFile(RequestHeader header, String key, @JsonInclude(NON_DEFAULT) long at)
      implements ServerAdmin {
    public BackupFile {
      if (StoredFile.ofKey(key).filter(file -> at < file.size()).isEmpty()) {
        throw new InvalidRequestException("`key` must name a file, and `at` be within it");
      }
    }

    public StoredFile file() {
      return StoredFile.ofKey(key).orElseThrow();
    }
  }

  /// The new member has no vote, and no key before it has shown one.
  record AddServer(RequestHeader header, MemberChange.Add change) implements MemberRequest {}

  /// `loseFiles`: even if the server may have the last copy of a file.
  record RemoveServer(
      RequestHeader header, MemberChange.Remove change, @JsonInclude(NON_DEFAULT) boolean loseFiles)
      implements MemberRequest {}

  record MoveServer(RequestHeader header, MemberChange.Move change) implements MemberRequest {}

  /// The successor as in `AddServer`, `loseFiles` as in `RemoveServer`.
  record ReplaceServer(
      RequestHeader header,
      MemberChange.Replace change,
      @JsonInclude(NON_DEFAULT) boolean loseFiles)
      implements MemberRequest {
    public ReplaceServer(RequestHeader header, MemberChange.Replace change) {
      this(header, change, false);
    }
  }

  /// Has the server asked found a cluster, although not all servers of its file answer.
  record FoundCluster(RequestHeader header) implements ServerAdmin {}

  /// Has the server asked vote again, although damage may have cost it acknowledged log entries.
  record AcceptLoss(RequestHeader header) implements ServerAdmin {}

  /// Has the primary order the public certificate now. The answer comes when the order has ended.
  record OrderCertificate(RequestHeader header) implements ServerAdmin {}

  /// Has the server asked go on by itself, with all that it has, though it may lack something.
  record Survive(RequestHeader header) implements ServerAdmin {}

  /// What this server could not bring into the later timeline, from behind the position `after` on.
  /// `after` and `forget` are positions; what stands up to `forget` is thrown away first.
  record Unreplayable(RequestHeader header, Optional<Long> after, Optional<Long> forget)
      implements ServerAdmin {
    public Unreplayable {
      Rules.count("after", after);
      Rules.count("forget", forget);
    }
  }

  /// Tells the server asked that the operator has chosen the database of `serverId`.
  record AcceptDatabase(RequestHeader header, ServerId serverId) implements ServerAdmin {}

  /// Asks for the digest of the slice of `table` that begins at the key `from`.
  ///
  /// @param from a decimal number of 64 bits; absent: the table's first key
  /// @param skip asks for the slice's rows, too, after this many
  /// @param logIndex the server first applies its log up to here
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
        throw new InvalidRequestException("`from` must be a decimal number of 64 bits");
      }
    }
  }

  /// Without `logIndex`: up to what the server has applied.
  record Check(RequestHeader header, Optional<Long> logIndex) implements ServerAdmin {
    public Check {
      Rules.count("log_index", logIndex);
    }
  }
}
