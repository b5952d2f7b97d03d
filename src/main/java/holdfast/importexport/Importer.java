package holdfast.importexport;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ImportAdmin;
import holdfast.api.ImportAdmin.ImportAccount;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.ImportItem;
import holdfast.api.OkPayload.Tally;
import holdfast.api.UserAdmin;
import holdfast.chat.model.Registration;
import holdfast.chat.model.Room;
import holdfast.chat.model.StoredFile;
import holdfast.chat.model.Webhook;
import holdfast.importexport.ExportFiles.Fault;
import holdfast.importexport.ImportPlan.Conversation;
import holdfast.importexport.Workspace.FileRef;
import holdfast.operate.OperatorClient;
import holdfast.util.OwnerOnly;
import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/// One run of an import. The methods `read`, `compare` and `plan` validate the whole export without
/// changing the cluster. `write` then imports everything that is not in the cluster yet. All
/// progress is stored in the cluster, so a new run can resume an interrupted run.
public final class Importer implements Closeable {
  /// The estimated overhead of one message in the database, including SQL indexes, in bytes. A
  /// message's total size is estimated as this value plus twice the length of its text.
  private static final int MESSAGE_BYTES = 160;

  private final Cluster cluster;
  private final Path directory;
  private final Archive archive;
  private final FileChannel lock;
  private final Workspace workspace;
  private final ExportFiles files;

  /// The expected counts and checksum of each conversation's messages, by item id.
  private final Map<Long, Tally> expected = new HashMap<>();

  /// The keys of the people whose avatars can be imported.
  private final Set<String> withAvatar = new HashSet<>();

  private Cluster.Status before;
  private Map<String, String> abandoned = Map.of();
  private ImportPlan plan;
  private MessagePass planned;
  private long messagesLeft;
  private long messagesExpiring;
  private long databaseBytes;
  private long fileBytes;
  private long filesNotDownloaded;
  private long filesTooLate;

  /// The result of an import.
  ///
  /// @param counts the totals now in the cluster, as in `Importer.counts`
  /// @param differing the conversations that this run finished but that differ from the export
  public record Result(Map<String, Long> counts, List<String> differing) {}

  /// @param directory holds the table of names, the claim links and temporary files
  public Importer(Path export, Path directory, Cluster cluster) throws IOException {
    this.cluster = cluster;
    this.directory = directory;
    HeapBudget budget = new HeapBudget(Runtime.getRuntime().maxMemory());
    archive = Archive.open(export, budget);
    OwnerOnly.createDirectories(directory);
    lock =
        FileChannel.open(
            directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    if (lock.tryLock() == null) {
      throw new ImportException(
          "another import is using the directory %s; wait for that import to finish", directory);
    }
    workspace = new Workspace(directory.resolve("sorted.db"), budget);
    files = new ExportFiles(archive, directory.resolve("downloads"));
  }

  /// Returns the path of the table of names.
  public Path names() {
    return directory.resolve("names.tsv");
  }

  /// Returns the path of the file with the claim links.
  public Path links() {
    return directory.resolve("links.tsv");
  }

  /// Reads the export, and returns the name of its format.
  public String read() throws IOException {
    return read(archive, workspace);
  }

  static String read(Archive archive, Workspace workspace) throws IOException {
    archive.findRoot(
        name -> SlackReader.isUserList(name) || MattermostReader.isExportFile(archive, name));
    boolean isSlack = SlackReader.recognizes(archive);
    if (isSlack) {
      new SlackReader(archive, workspace).read();
    } else {
      String lines =
          MattermostReader.find(archive)
              .orElseThrow(() ->
                  new ImportException(
                      "%s is not a complete Slack or Mattermost export; a Slack export contains users.json or org_users.json, and a Mattermost export contains a JSON lines file that begins with a `version` record",
                      archive.path()));
      new MattermostReader(archive, workspace).read(lines);
    }
    workspace.finishAdding();
    archive.forEachUnused(name ->
        workspace.skipped.add(
            name.endsWith(".json") || name.endsWith(".jsonl")
                ? "JSON files that were not read, such as canvases and lists"
                : "files that no message refers to",
            name));
    return isSlack ? "Slack" : "Mattermost";
  }

  /// Checks whether the cluster has already imported another export of the same workspace, and
  /// returns the conversations that came from that export. Returns an empty list if this run
  /// resumes an import of the same export.
  public List<String> compare() throws IOException, InterruptedException {
    long source = workspace.source();
    before = cluster.status(source);
    if (before.items().values().stream().anyMatch(item -> item.source() != source)) {
      throw new ImportException(
          "an earlier import of a different export is unfinished; finish it by importing that export again, or cancel it with `import --abandon`");
    }
    boolean hasBegun =
        workspace.channels.keySet().stream()
            .anyMatch(
                key -> before.items().containsKey(ImportPlan.item(source, NameTable.ROOM, key)));
    if (hasBegun) {
      return List.of();
    }
    EarlierImports earlier = EarlierImports.find(workspace, cluster, source, before);
    abandoned = earlier.usernames();
    return earlier.conversations();
  }

  /// Returns the cluster's registration mode if that mode lets anyone sign up, and empty otherwise.
  public Optional<String> openRegistration() throws IOException, InterruptedException {
    // Read the mode again, because downloading files may have taken hours since `compare` read it.
    Registration registration = Registration.ofPreference(cluster.status(0).registration());
    return registration == Registration.OPEN || registration == Registration.GUESTS
        ? Optional.of(registration.text())
        : Optional.empty();
  }

  /// Downloads the files for which the export contains only a link. Returns the origins that were
  /// skipped because they are not allowed.
  ///
  /// @param origins allowed origins in addition to Slack's
  public Set<String> fetchFiles(List<URI> origins) throws IOException, InterruptedException {
    try (Downloader downloader = new Downloader(origins)) {
      files.fetchAll(workspace, downloader);
      return downloader.blockedOrigins();
    }
  }

  /// Assigns all names, and does a dry run over all messages. Also writes the table of names,
  /// unless that file already exists.
  public void plan(String owner) throws IOException, InterruptedException {
    NameTable table = new NameTable(names(), workspace);
    plan = new ImportPlan(workspace, cluster, before, abandoned, table, NameSyntax.fold(owner));
    planAvatars();
    planned = new MessagePass(workspace, plan, files);
    Map<Long, StoredPart> storedParts = new HashMap<>();
    planned.run((message, origins, notDownloaded) -> {
      expected.merge(message.item(), message.tally(), Tally::plus);
      ImportItem item = before.items().get(message.item());
      if (item == null || (item.locked() && message.seq() > item.lastSeq())) {
        messagesLeft++;
        messagesExpiring += message.time() < before.expiresBefore().orElse(0L) ? 1 : 0;
        filesNotDownloaded += notDownloaded;
        databaseBytes += MESSAGE_BYTES + 2L * message.text().length();
        for (FileRef file : origins) {
          files.verify(file);
          fileBytes += StoredFile.charge(files.size(file));
        }
      } else if (message.seq() > item.expired()) {
        StoredPart part = storedParts.computeIfAbsent(message.item(), _ -> new StoredPart());
        part.lastSeq = message.seq();
        part.files += origins.size() + notDownloaded;
        part.hasLinks |= notDownloaded > 0 || origins.stream().anyMatch(files::isDownloaded);
      }
    });
    for (Map.Entry<Long, StoredPart> stored : storedParts.entrySet()) {
      StoredPart part = stored.getValue();
      if (part.hasLinks) {
        filesTooLate += Math.max(0, part.files - readBack(stored.getKey(), part.lastSeq).files());
      }
    }
    table.saveProposal();
  }

  /// Counts the part of a conversation that was already imported by an earlier run.
  private static final class StoredPart {
    long lastSeq;

    /// The number of files attached to these messages in the export, counting both included and
    /// linked files.
    long files;

    boolean hasLinks;
  }

  /// Determines which avatars can be imported, by converting each one. The converted images are
  /// discarded, because there may be too many to keep in memory.
  private void planAvatars() throws IOException {
    for (Map.Entry<String, ImportAccount> account : plan.accounts.entrySet()) {
      Optional<FileRef> image = workspace.people.get(account.getKey()).avatar();
      if (image.isEmpty() || account.getValue().existing()) {
        continue;
      }
      String username = account.getValue().username();
      if (files.fault(image.get()).equals(Optional.of(Fault.NOT_DOWNLOADED))) {
        plan.skipped.add("linked avatars that were not downloaded", username);
      } else if (files.avatar(image.get()).isEmpty()) {
        plan.skipped.add("avatars that are missing, too large, or not PNG, JPEG or GIF", username);
      } else {
        withAvatar.add(account.getKey());
      }
    }
  }

  /// Returns the export's totals, by label.
  public Map<String, Long> counts() {
    return counts(
        plan.accounts.values().stream().map(ImportAccount::username).toList(),
        plan.conversations.values().stream().map(Conversation::name).toList(),
        plan.conversations.values().stream()
            .mapToLong(it -> it.owners().size() + it.members().size())
            .sum(),
        planned.pins.values().stream().mapToLong(Deque::size).sum(),
        expected.values().stream().reduce(Tally.NONE, Tally::plus));
  }

  private static Map<String, Long> counts(
      List<String> usernames, List<String> conversations, long members, long pins, Tally tally) {
    long bots = usernames.stream().filter(name -> name.endsWith(Webhook.SUFFIX)).count();
    long rooms = conversations.stream().filter(name -> name.startsWith("#")).count();
    Map<String, Long> counts = new LinkedHashMap<>();
    counts.put("people", usernames.size() - bots);
    counts.put("bots", bots);
    counts.put("rooms", rooms);
    counts.put("memberships", members);
    counts.put("direct conversations", conversations.size() - rooms);
    counts.put("messages", tally.messages());
    counts.put("replies", tally.replies());
    counts.put("edited messages", tally.edited());
    counts.put("reactions", tally.reactions());
    counts.put("pins", pins);
    counts.put("files", tally.files());
    return counts;
  }

  /// Returns what is skipped, with one line per reason.
  public List<String> skipped() {
    return lines(workspace.skipped, plan.skipped, planned.skipped);
  }

  /// Returns what is imported with changes, with one line per kind.
  public List<String> changed() {
    return lines(workspace.changed, plan.changed, planned.changed);
  }

  private static List<String> lines(Findings... sections) {
    Findings all = new Findings();
    Stream.of(sections).forEach(all::addAll);
    return all.lines();
  }

  /// Returns the number of linked files that `write` would replace with placeholders.
  public long filesNotDownloaded() {
    return filesNotDownloaded;
  }

  /// Returns the number of linked files that can no longer be imported, because an earlier run has
  /// already imported their messages with placeholders instead of the files.
  public long filesTooLate() {
    return filesTooLate;
  }

  /// Returns the number of messages that remain to be imported.
  public long messagesLeft() {
    return messagesLeft;
  }

  /// Returns how many of the remaining messages are so old that retention would delete them.
  public long messagesExpiring() {
    return messagesExpiring;
  }

  /// Returns the space that the remaining messages need on each server, excluding their files.
  public long databaseBytes() {
    return databaseBytes;
  }

  /// Returns the space that the remaining files need on each server.
  public long fileBytes() {
    return fileBytes;
  }

  /// Returns why the import does not fit into the cluster, or empty if it fits.
  public Optional<String> lackOfSpace() {
    if (fileBytes > before.fileBytes()) {
      return Optional.of(
          "the export's files need more space than the setting files.limit allows; raise files.limit on all servers");
    }
    return fileBytes + databaseBytes > before.diskBytes()
        ? Optional.of(
            "the servers do not have enough disk space for this import; after the import, each server must still have free space of 1 GiB plus twice the size of its database")
        : Optional.empty();
  }

  /// Imports everything that is not in the cluster yet, verifies it by reading it back, and unlocks
  /// the conversations.
  ///
  /// @param onSent receives the number of messages in each batch, on another thread
  public Result write(LongConsumer onSent) throws IOException, InterruptedException {
    // `#general` comes first: if a user has just written there, the import fails without a trace.
    create(Room.GENERAL::equals);
    for (Map.Entry<String, ImportAccount> account : plan.accounts.entrySet()) {
      if (!before.items().containsKey(account.getValue().item())) {
        cluster.write(account.getValue().withAvatar(avatar(account.getKey())));
      }
    }
    create(name -> !name.equals(Room.GENERAL));
    if (messagesLeft > 0) {
      try (MessageSender sender = new MessageSender(cluster, plan.source, files, onSent)) {
        new MessagePass(workspace, plan, files).run(sender);
        sender.flush();
      }
    }
    Tally total = Tally.NONE;
    List<String> differing = new ArrayList<>();
    for (Conversation conversation : plan.conversations.values()) {
      Tally wanted = expected.getOrDefault(conversation.item(), Tally.NONE);
      Tally stored = readBack(conversation.item(), wanted.messages());
      total = total.plus(stored);
      if (isUnfinished(conversation)) {
        if (!stored.equals(wanted)) {
          differing.add(conversation.name());
        }
        open(conversation);
      }
    }
    return finish(total, differing);
  }

  private void create(Predicate<String> byName) throws IOException, InterruptedException {
    for (Conversation conversation : plan.conversations.values()) {
      if (byName.test(conversation.name()) && !before.items().containsKey(conversation.item())) {
        cluster.write(conversation.creation());
      }
    }
  }

  private Optional<String> avatar(String person) throws IOException {
    return withAvatar.contains(person)
        ? files.avatar(workspace.people.get(person).avatar().orElseThrow())
        : Optional.empty();
  }

  /// Returns true if the conversation was missing or still locked when this run started, so that
  /// this run has to finish its import.
  private boolean isUnfinished(Conversation conversation) {
    ImportItem item = before.items().get(conversation.item());
    return item == null || item.locked();
  }

  private Tally readBack(long item, long last) throws IOException, InterruptedException {
    long expired =
        Optional.ofNullable(before.items().get(item)).map(ImportItem::expired).orElse(0L);
    Tally all = Tally.NONE;
    while (expired + all.messages() < last) {
      Tally page =
          cluster.ask(
              new ImportAdmin.ImportTally(PLAIN, item, expired + all.messages(), last),
              Tally.class);
      if (page.messages() == 0) {
        break;
      }
      all = all.plus(page);
    }
    return all;
  }

  /// Adds a conversation's members, and unlocks the conversation. The members join after the
  /// messages have been imported, so that no imported message counts as unread.
  private void open(Conversation conversation) throws IOException, InterruptedException {
    for (boolean owners : List.of(true, false)) {
      List<String> usernames = owners ? conversation.owners() : conversation.members();
      for (List<String> batch :
          usernames.stream().gather(Gatherers.windowFixed(ImportAdmin.BATCH_MAX)).toList()) {
        cluster.write(new ImportAdmin.ImportMembers(PLAIN, conversation.item(), batch, owners));
      }
    }
    List<Long> pins =
        List.copyOf(planned.pins.getOrDefault(conversation.item(), new ArrayDeque<>()));
    cluster.write(new ImportAdmin.EndImport(PLAIN, conversation.item(), pins, false));
  }

  private Result finish(Tally total, List<String> differing)
      throws IOException, InterruptedException {
    Map<Long, ImportItem> now = cluster.status(plan.source).items();
    List<ImportItem> accounts =
        plan.accounts.values().stream()
            .map(it -> now.get(it.item()))
            .filter(Objects::nonNull)
            .toList();
    List<ImportItem> conversations =
        plan.conversations.values().stream()
            .map(it -> now.get(it.item()))
            .filter(Objects::nonNull)
            .toList();
    // The cluster skips a member if the account or the room has reached its membership limit.
    for (Conversation conversation : plan.conversations.values()) {
      int wanted = conversation.owners().size() + conversation.members().size();
      ImportItem item = now.get(conversation.item());
      int joined = item == null ? 0 : item.members();
      if (isUnfinished(conversation) && joined < wanted) {
        differing.add(conversation.name() + " (" + joined + " of " + wanted + " members)");
      }
    }
    Map<String, String> unclaimed = new HashMap<>();
    for (var planned : plan.accounts.entrySet()) {
      ImportItem item = now.get(planned.getValue().item());
      if (item != null && item.needsClaim()) {
        // An older release may have imported the guest, as an ordinary account without a link.
        if (planned.getValue().external()) {
          cluster.ask(
              new UserAdmin.SetExternal(OperatorClient.idempotentHeader(), item.name(), false),
              OkPayload.Written.class);
        }
        unclaimed.putIfAbsent(item.name(), workspace.emails.getOrDefault(planned.getKey(), ""));
      }
    }
    if (!unclaimed.isEmpty()) {
      new ClaimLinks(cluster).issueAll(unclaimed, plan.claimingEmails(), links());
    }
    return new Result(
        counts(
            accounts.stream().map(ImportItem::name).toList(),
            conversations.stream().map(ImportItem::name).toList(),
            conversations.stream().mapToLong(ImportItem::members).sum(),
            conversations.stream().mapToLong(ImportItem::pins).sum(),
            total),
        differing);
  }

  @Override
  public void close() throws IOException {
    try (lock;
        archive) {
      workspace.close();
    }
  }
}
