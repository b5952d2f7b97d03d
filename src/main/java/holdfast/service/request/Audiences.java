package holdfast.service.request;

import holdfast.api.NameSyntax;
import holdfast.chat.Mentions;
import holdfast.chat.model.Audience;
import holdfast.chat.model.Message;
import holdfast.quota.Quota;
import holdfast.session.NameCache;
import holdfast.storage.Reads;
import holdfast.storage.chat.ThreadReads;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Computes the audience of a new room message, which is the set of accounts to notify. The
/// audience is stored in the command rather than computed by the state machine, so a new release
/// can change these rules without making replicas diverge. Thread-safe; may block on the read pool.
public final class Audiences {

  /// The largest room, in members, in which replies notify the members who want all messages.
  private static final int SMALL_ROOM_MEMBERS_MAX = 32;

  /// A mention makes its user follow a thread for this many replies. A mention in the root never
  /// expires.
  private static final int MENTION_WINDOW_REPLIES = 8;

  /// The maximum number of accounts that follow a thread because they were mentioned in it.
  private static final int MENTIONED_FOLLOWERS_MAX = 32;

  private final NameCache names;
  private final Reads reads;

  public Audiences(NameCache names, Reads reads) {
    this.names = names;
    this.reads = reads;
  }

  /// Returns the audience of a room member's message. Returns empty without blocking if the message
  /// has no `@` and is not a reply.
  ///
  /// @param parent the message being replied to; the followers of its thread are notified
  public Optional<Audience> ofMessage(String text, Optional<Message> parent) {
    if (parent.isEmpty() && !Mentions.mayBeIn(text)) {
      return Optional.empty();
    }
    Audience mentioned = mentionedIn(text);
    return Optional.of(parent.map(message -> ofReply(mentioned, message)).orElse(mentioned));
  }

  private Audience ofReply(Audience mentioned, Message parent) {
    ThreadReads.Context thread =
        reads.run(
            view -> view.threads().context(parent, MENTION_WINDOW_REPLIES, SMALL_ROOM_MEMBERS_MAX));
    List<Long> accounts = new ArrayList<>(mentioned.accounts());
    accounts.addAll(followers(thread));
    return new Audience(accounts, mentioned.all(), thread.root().id(), mentioned.accounts());
  }

  /// Returns the audience of a webhook's post. An `@all` in the text is ignored, because the post
  /// may quote untrusted text.
  public Optional<Audience> ofPost(String text, boolean all) {
    return all || Mentions.mayBeIn(text)
        ? Optional.of(new Audience(mentionedIn(text).accounts(), all))
        : Optional.empty();
  }

  /// Returns the followers of a thread: its participants, the users who were mentioned in it, and
  /// in a small room the members who want all messages. Omits those who have muted the thread.
  private List<Long> followers(ThreadReads.Context thread) {
    Set<Long> involved = new HashSet<>(thread.participants());
    Set<Long> mentioned = new LinkedHashSet<>();
    involved.addAll(thread.subscribers());
    thread.texts().forEach(text -> mentioned.addAll(reads.mentionedIn(text)));
    Set<Long> listeners =
        reads.run(view ->
            view.threads()
                .listeners(
                    thread.root(), Stream.concat(involved.stream(), mentioned.stream()).toList()));
    return Stream.concat(
            involved.stream().filter(listeners::contains),
            mentioned.stream().filter(listeners::contains).limit(MENTIONED_FOLLOWERS_MAX))
        .toList();
  }

  private Audience mentionedIn(String text) {
    List<Long> accounts = new ArrayList<>();
    boolean all = false;
    for (String name : Quota.charged(() -> Mentions.namesInProse(text)).get()) {
      names.accountId(name).ifPresent(accounts::add);
      all |= NameSyntax.mentionsAll(name);
    }
    return new Audience(accounts, all);
  }
}
