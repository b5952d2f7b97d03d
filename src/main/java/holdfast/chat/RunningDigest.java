package holdfast.chat;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.DigestInput;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.util.Check;
import java.security.MessageDigest;

/// A hash chain over the index, command and outcome of every applied entry. Once two servers have
/// computed different outcomes, their digests differ from then on. The digest is stored together
/// with the applied index.
public final class RunningDigest {
  /// The length of the value, in bytes.
  public static final int BYTES = 32;

  /// The bytes reserved in the hash input for everything except the previous digest and the
  /// command. They hold the log index, the command's length and the outcome.
  private static final int REST_BYTES_MAX = 256;

  private final MessageDigest sha = Digest.sha256();
  private byte[] value;

  /// Creates a digest that continues from a stored value.
  public RunningDigest(byte[] value) {
    Check.that(
        value.length == BYTES, "running digest has the wrong length: %d bytes", value.length);
    this.value = value.clone();
  }

  /// Creates the digest of an empty log.
  public RunningDigest() {
    this(new byte[BYTES]);
  }

  /// Adds the command at `index` with its outcome.
  public void add(long index, byte[] command, Outcome outcome) {
    DigestInput all = new DigestInput(BYTES + command.length + REST_BYTES_MAX);
    all.put(value).put(index).put(command.length).put(command);
    switch (outcome) {
      case Outcome.Done(long id) -> all.put(1).put(id);
      case Outcome.Sent(long id, ConversationId conversation, long seq, long time) -> {
        all.put(2).put(id).put(conversation.low()).put(conversation.high());
        all.put(seq).put(time);
      }
      // The rejection's text is not hashed, because a later release may reword it, and servers of
      // different releases must compute the same digest.
      case Outcome.Rejected(long id, RejectionCode code, String _) ->
          all.put(3).put(id).put(Digest.bytesOf(code.name()));
    }
    value = all.digest(sha);
  }

  /// Returns a copy of the current digest.
  public byte[] value() {
    return value.clone();
  }
}
