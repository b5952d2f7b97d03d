package holdfast.console;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// The messages that this run has sent. Other jobs may use the same account, so a script's `/edit`
/// or `/delete` without a number means only one of these.
final class ScriptMessages {
  /// Maximum number of seqs per conversation. The oldest is evicted.
  private static final int SEQS_MAX = 1_000;

  private final Map<String, NavigableSet<Long>> seqs = new HashMap<>();

  /// The conversations that got a message other than a reply.
  private final Set<String> posted = new HashSet<>();

  void onSent(String conversation, long seq, boolean isReply) {
    NavigableSet<Long> sent = seqs.computeIfAbsent(conversation, _ -> new TreeSet<>());
    sent.add(seq);
    if (sent.size() > SEQS_MAX) {
      sent.pollFirst();
    }
    if (!isReply) {
      posted.add(conversation);
    }
  }

  /// Records that this run has deleted or hidden messages.
  void onRemoved(String conversation, List<Long> removed) {
    removed.forEach(in(conversation)::remove);
  }

  /// Forgets the seqs of a conversation, which may now belong to other messages.
  void forget(String conversation) {
    in(conversation).clear();
  }

  boolean hasWrittenTo(String conversation) {
    return seqs.containsKey(conversation);
  }

  /// Returns true if this run has sent a message there that is not a reply.
  boolean hasPostedTo(String conversation) {
    return posted.contains(conversation);
  }

  boolean contains(String conversation, long seq) {
    return in(conversation).contains(seq);
  }

  Optional<Long> newest(String conversation) {
    return Optional.ofNullable(in(conversation).floor(Long.MAX_VALUE));
  }

  private NavigableSet<Long> in(String conversation) {
    return seqs.getOrDefault(conversation, new TreeSet<>());
  }
}
