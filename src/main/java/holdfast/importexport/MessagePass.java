package holdfast.importexport;

import holdfast.api.ClientRequest;
import holdfast.api.ImportAdmin;
import holdfast.api.ImportAdmin.ImportedMessage;
import holdfast.api.ImportAdmin.ImportedReaction;
import holdfast.importexport.ExportFiles.Fault;
import holdfast.importexport.Workspace.FileRef;
import holdfast.importexport.Workspace.Flag;
import holdfast.importexport.Workspace.Post;
import holdfast.importexport.Workspace.Reaction;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;

/// One pass that converts the posts of all channels into numbered messages, oldest first. Every
/// pass over an export assigns the same seqs, regardless of which files are available, so an import
/// can resume at any seq.
final class MessagePass {
  private static final int FILE_NAME_CHARACTERS_MAX = 128;
  private static final int EMOJI_CHARACTERS_MAX = 16;
  private static final int EMOJI_KINDS_MAX = 20;

  /// The number of characters reserved for `[file not imported: NAME]` placeholders in each message
  /// that has files.
  private static final int PLACEHOLDERS_CHARACTERS_MAX = 1_600;

  private static final Pattern SEPARATOR = Pattern.compile("\\p{Z}");

  private static final long TIME_MS_MAX = 1L << 52;

  final Findings skipped = new Findings();
  final Findings changed = new Findings();

  /// The seqs of the newest pinned messages in each conversation, by item id.
  final Map<Long, Deque<Long>> pins = new HashMap<>();

  private final Workspace workspace;
  private final ImportPlan plan;
  private final ExportFiles files;
  private final Map<Long, Long> lastSeqs = new HashMap<>();

  /// Receives a message, the source of each of its files, and the number of its files that were not
  /// downloaded.
  interface Visitor {
    void visit(ImportedMessage message, List<FileRef> origins, int notDownloaded)
        throws IOException, InterruptedException;
  }

  MessagePass(Workspace workspace, ImportPlan plan, ExportFiles files) {
    this.workspace = workspace;
    this.plan = plan;
    this.files = files;
  }

  void run(Visitor visitor) throws IOException, InterruptedException {
    workspace.forEachPost(post -> {
      if (plan.conversations.containsKey(post.channel())) {
        convert(post, visitor);
      } else {
        skipped.add("messages in channels and directories that are left out");
      }
    });
  }

  /// Converts a post to a message. A post with too much text or too many files becomes several
  /// messages.
  private void convert(Post post, Visitor visitor) throws IOException, InterruptedException {
    long item = plan.conversations.get(post.channel()).item();
    boolean isDeleted = post.flags().contains(Flag.DELETED);
    int max =
        ClientRequest.TEXT_CHARACTERS_MAX
            - (post.files().isEmpty() ? 0 : PLACEHOLDERS_CHARACTERS_MAX);
    String text = plan.resolve(post.text(), workspace.channels.get(post.channel()), changed);
    List<String> texts = isDeleted ? List.of("") : Texts.split(text, max);
    List<List<FileRef>> groups =
        isDeleted
            ? List.of()
            : post.files().stream().gather(Gatherers.windowFixed(ClientRequest.FILES_MAX)).toList();
    int firstGroup = Math.max(0, texts.size() - 1);
    int count = Math.max(texts.size(), firstGroup + groups.size());
    Optional<Long> replyTo = workspace.parentSeq(post);
    if (count == 0) {
      skipped.add(Workspace.SKIPPED_EMPTY);
    } else if (count > 1) {
      changed.add("long messages, split into several");
    }
    if (count > 0 && replyTo.isEmpty() && !post.parent().isEmpty()) {
      changed.add(
          "replies converted to plain messages because the first message of their thread is not imported");
    }
    boolean isBroadcast = replyTo.isPresent() && post.flags().contains(Flag.BROADCAST);
    for (int i = 0; i < count; i++) {
      long seq = lastSeqs.merge(item, 1L, Long::sum);
      if (i == 0 && post.parent().isEmpty()) {
        workspace.setSeq(post, seq);
      }
      if (i == 0 && post.flags().contains(Flag.PINNED) && !isDeleted) {
        pin(plan.conversations.get(post.channel()), seq);
      }
      List<String> lines = new ArrayList<>(i < texts.size() ? List.of(texts.get(i)) : List.of());
      List<FileRef> group =
          i >= firstGroup && !groups.isEmpty() ? groups.get(i - firstGroup) : List.of();
      List<FileRef> attached = new ArrayList<>();
      int notDownloaded = attach(group, attached, lines);
      visitor.visit(
          new ImportedMessage(
              item,
              seq,
              plan.username(post.sender()),
              TimeUnit.MICROSECONDS.toMillis(post.micros()),
              String.join("\n", lines),
              replyTo,
              isDeleted ? 0 : Math.clamp(post.edited(), 0, TIME_MS_MAX),
              isDeleted,
              post.flags().contains(Flag.NOTICE),
              i == 0 && !isDeleted ? reactions(post) : List.of(),
              attached.stream().map(MessagePass::sent).toList(),
              isBroadcast),
          attached,
          notDownloaded);
    }
  }

  private void pin(ImportPlan.Conversation conversation, long seq) {
    Deque<Long> seqs = pins.computeIfAbsent(conversation.item(), _ -> new ArrayDeque<>());
    seqs.addLast(seq);
    if (seqs.size() > (conversation.name().startsWith("#") ? ImportAdmin.PINS_MAX : 0)) {
      seqs.removeFirst();
      skipped.add(
          "pins in direct conversations, and older pins beyond a room's limit of "
              + ImportAdmin.PINS_MAX);
    }
  }

  /// Adds each importable file in `group` to `available`, and adds a placeholder to `lines` for
  /// each of the other files. Returns the number of files that cannot be imported because they were
  /// not downloaded.
  private int attach(List<FileRef> group, List<FileRef> available, List<String> lines)
      throws IOException {
    int notDownloaded = 0;
    for (FileRef file : group) {
      Optional<Fault> fault = files.fault(file);
      if (fault.isEmpty()) {
        available.add(file);
        if (file.statedSize() > 0 && file.statedSize() != files.size(file)) {
          changed.list(
              "files whose size differs from the export's record",
              name(file) + " (" + files.size(file) + " bytes, not " + file.statedSize() + ")");
        }
      } else {
        notDownloaded += fault.get() == Fault.NOT_DOWNLOADED ? 1 : 0;
        skipped.add(fault.get().description, file.name());
        lines.add(
            file.name().isEmpty()
                ? "[file not imported]"
                : "[file not imported: " + name(file) + "]");
      }
    }
    if (lines.isEmpty()) {
      lines.add(
          ImportAdmin.isVisible(name(available.getFirst())) ? name(available.getFirst()) : "file");
    }
    return notDownloaded;
  }

  private static String name(FileRef file) {
    return Texts.fileName(file.name(), FILE_NAME_CHARACTERS_MAX);
  }

  /// Returns the attachment for a file that will be uploaded. The file gets a new random ID in
  /// every run. A deterministic ID would not work: the cluster accepts each file ID only once, and
  /// an abandoned import might already have used it.
  private static ClientRequest.SentFile sent(FileRef file) {
    return new ClientRequest.SentFile(
        UUID.randomUUID().toString().replace("-", ""), name(file), Optional.empty(), 0, 0);
  }

  private List<ImportedReaction> reactions(Post post) {
    List<ImportedReaction> kept = new ArrayList<>();
    Set<String> kinds = new HashSet<>();
    for (Reaction reaction : post.reactions()) {
      String emoji = reaction.emoji();
      boolean fits =
          emoji.equals(Texts.line(emoji, EMOJI_CHARACTERS_MAX))
              && !SEPARATOR.matcher(emoji).find()
              && ImportAdmin.isVisible(emoji);
      if (fits && (kinds.size() < EMOJI_KINDS_MAX || kinds.contains(emoji))) {
        kinds.add(emoji);
        kept.add(new ImportedReaction(emoji, plan.username(reaction.person())));
      } else {
        skipped.add(Workspace.SKIPPED_REACTIONS);
      }
    }
    return kept;
  }
}
