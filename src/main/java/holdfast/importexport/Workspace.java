package holdfast.importexport;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.fasterxml.jackson.annotation.JsonFormat;
import holdfast.api.ImportAdmin;
import holdfast.api.NameSyntax;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Webhook;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.OwnerOnly;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.json.JsonMapper;

/// The content of an export, independent of its format. People and channels are kept in memory.
/// Posts are stored and sorted in a temporary SQLite file, so heap usage does not grow with the
/// number of posts.
final class Workspace implements Closeable {
  // Descriptions of skipped content, shared by several steps of the import.
  static final String SKIPPED_EVENTS = "events, such as joins and changes of a topic";
  static final String SKIPPED_EMPTY = "empty messages";
  static final String SKIPPED_PROFILES =
      "profiles' e-mail addresses, nicknames, positions, statuses and similar details";
  static final String SKIPPED_REACTIONS =
      "reactions with a long custom name, or beyond a message's limit";

  private static final int CACHE_KIB = 32 << 10;
  private static final int PAGE_POSTS = 200;

  /// The maximum size of a page of posts read from or written to the temporary file. The post that
  /// crosses this limit is still included.
  private static final int PAGE_BYTES_MAX = 1 << 20;

  private static final ObjectReader POST_READER = JsonMapper.shared().readerFor(Post.class);
  private static final ObjectWriter POST_WRITER = JsonMapper.shared().writerFor(Post.class);

  private static final int BOT_NAME_CHARACTERS_MAX = 24;

  /// How far the exporting system's clock may be ahead of this machine's clock.
  private static final long CLOCK_SKEW_MS_MAX = TimeUnit.HOURS.toMillis(1);

  /// The length above which an identifier is replaced by its digest. Genuine Slack and Mattermost
  /// identifiers have at most 80 characters.
  private static final int KEY_CHARACTERS_MAX = 128;

  /// The length above which the key of a group conversation is replaced by its digest. The key is
  /// the list of the members' usernames. A genuine key is shorter than this limit, because
  /// Mattermost allows at most 8 members, each with a name of up to 64 characters.
  private static final int MEMBERS_KEY_CHARACTERS_MAX = 1_024;

  /// The length to which names, titles and topics are truncated when the export is read. They are
  /// shortened further later, to meet the cluster's lower limits.
  private static final int NAME_CHARACTERS_MAX = 2_048;

  /// The maximum text length of one post with its attachments. The limit protects the heap, because
  /// converting a post makes many copies of its text.
  private static final int POST_CHARACTERS_MAX = 512 << 10;

  /// The fields that do not count toward a post's text length, because they hold other posts or the
  /// content of a file.
  private static final Set<String> NOT_POST_TEXT =
      Set.of("replies", "root", "plain_text", "simplified_html", "preview_highlight");

  private static final int POST_FILES_MAX = 1_000;

  // Estimated heap usage of each kind of object across all steps of an import, excluding its texts.
  private static final int PERSON_BYTES = 2_000;
  private static final int CHANNEL_BYTES = 2_500;
  private static final int MEMBER_BYTES = 72;
  private static final int KEY_BYTES = 120;

  /// The estimated number of copies that an import makes of each name: in the plan, in the table of
  /// names and in requests.
  private static final int NAME_COPIES = 8;

  /// The disk space to keep free, because a server may use the same disk. The free space is checked
  /// each time an eighth of this amount has been written.
  private static final long DISK_RESERVE_BYTES = 64L << 20;

  /// The people by their keys in the export. Several keys may map to one bot.
  final Map<String, Person> people = new LinkedHashMap<>();

  /// The e-mail addresses by the people's keys.
  final Map<String, String> emails = new HashMap<>();

  final Map<String, Channel> channels = new LinkedHashMap<>();
  final Findings skipped = new Findings();
  final Findings changed = new Findings();

  private final HeapBudget budget;
  private final Path file;
  private final Sqlite sorted;
  private final long latestMicros =
      TimeUnit.MILLISECONDS.toMicros(System.currentTimeMillis() + CLOCK_SKEW_MS_MAX);
  private long postsDigest;
  private long bytesSinceDiskCheck;

  /// Writes pages of posts while the export is read. Its thread owns `sorted` and `duplicates`
  /// until [#finishAdding].
  private final TaskPipeline storing = new TaskPipeline("import-sorter");

  private final Findings duplicates = new Findings();
  private List<Unstored> unstored = new ArrayList<>();
  private long unstoredBytes;

  private record Unstored(Post post, byte[] json, String location) {}

  /// @param handle the username in the export
  /// @param avatar the image, if the export has or links one
  record Person(String key, String handle, String name, Status status, Optional<FileRef> avatar) {
    boolean isBot() {
      return status == Status.BOT;
    }
  }

  enum Status {
    ACTIVE,
    /// A user who could read only the channels to which they were invited.
    GUEST,
    DISABLED_GUEST,
    DISABLED,
    BOT;

    static Status of(boolean isGuest, boolean isDisabled) {
      if (isGuest) {
        return isDisabled ? DISABLED_GUEST : GUEST;
      }
      return isDisabled ? DISABLED : ACTIVE;
    }

    boolean isGuest() {
      return this == GUEST || this == DISABLED_GUEST;
    }

    boolean isDisabled() {
      return this == DISABLED || this == DISABLED_GUEST;
    }
  }

  /// Who could read a channel besides its members.
  enum Access {
    EVERYBODY,
    /// Only the members of the channel's team, because that team was not open to everyone.
    TEAM,
    NOBODY
  }

  /// A channel, or a direct or group conversation. `members` and `owners` hold the keys of people,
  /// and `pins` holds the keys of posts.
  static final class Channel {
    final String key;
    final Set<String> members = new LinkedHashSet<>();
    final Set<String> owners = new LinkedHashSet<>();
    final Set<String> pins = new HashSet<>();

    /// The channel's name. It is empty for a direct or group conversation, which is identified by
    /// its members.
    String name = "";

    String title = "";
    String topic = "";

    /// The channel's Mattermost team or Enterprise Grid workspace, or an empty string if it has
    /// none.
    String team = "";

    Access access = Access.NOBODY;
    boolean isArchived;

    /// Whether this is Slack's general channel, which every new user joins.
    boolean isGeneral;

    /// Whether the channel appears in one of the export's channel lists. If it does not, the
    /// authors of its posts become its members.
    boolean isListed;

    /// Whether this is only a directory of messages, which matches no channel of a Slack export.
    boolean isStray;

    /// Whether the channel's key is the same in every export of this workspace.
    boolean hasStableKey;

    boolean hasPosts;

    private Channel(String key) {
      this.key = key;
    }
  }

  enum Flag {
    NOTICE,
    PINNED,
    /// A reply that was also sent to the channel.
    BROADCAST,
    DELETED
  }

  /// A message.
  ///
  /// @param key unique within its channel
  /// @param micros its time, in microseconds since the epoch
  /// @param parent the key of its thread's root, or an empty string if it is not a reply
  /// @param edited the time of the last edit in milliseconds since the epoch, or 0 if it was never
  ///   edited
  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  record Post(
      String channel,
      String key,
      long micros,
      String sender,
      String text,
      String parent,
      long edited,
      Set<Flag> flags,
      List<Reaction> reactions,
      List<FileRef> files) {}

  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  record Reaction(String emoji, String person) {}

  /// A file that a post or profile refers to.
  ///
  /// @param entry its name in the archive, or an empty string if it is not included
  /// @param url its download URL, which may contain a token, or an empty string if there is none
  /// @param statedSize its size in bytes according to the export, or 0 if unknown
  record FileRef(String name, String entry, String url, long statedSize) {}

  /// Receives posts in chronological order.
  interface PostVisitor {
    void visit(Post post) throws IOException, InterruptedException;
  }

  /// @param file the temporary SQLite file, which is overwritten now and deleted by `close`
  Workspace(Path file, HeapBudget budget) throws IOException {
    this.budget = budget;
    this.file = file;
    Files.deleteIfExists(file);
    OwnerOnly.createFile(file);
    sorted = Sqlite.open(file, CACHE_KIB, "journal_mode=OFF", "synchronous=OFF", "temp_store=FILE");
    sorted.begin();
    sorted.run("CREATE TABLE post(channel, key, micros, edited, json, UNIQUE (channel, key))");
    sorted.run("CREATE TABLE root(channel, key, seq, PRIMARY KEY (channel, key)) WITHOUT ROWID");
  }

  /// Returns the channel with this key, creating it if necessary. A new channel is private until
  /// one of the export's channel lists marks it as public.
  Channel channel(String key) throws ImportException {
    if (!channels.containsKey(key)) {
      budget.charge("channels", CHANNEL_BYTES + (long) NAME_COPIES * key.length());
      channels.put(key, new Channel(key));
    }
    return channels.get(key);
  }

  /// Truncates a name, title or topic for keeping in memory, and charges it to the heap budget.
  String retain(String text) throws ImportException {
    String kept = Texts.cut(text, NAME_CHARACTERS_MAX);
    budget.charge("names", (long) NAME_COPIES * kept.length());
    return kept;
  }

  /// Charges the heap budget for an identifier that an export reader keeps in a set or map of its
  /// own. Returns the identifier.
  String retainKey(String key) throws ImportException {
    budget.charge("identifiers", KEY_BYTES, key);
    return key;
  }

  /// Adds a member to a channel. The user need not be known yet, because a post that is read later
  /// may supply their profile.
  void addMember(Channel channel, String key, boolean isOwner) throws ImportException {
    Person person = people.get(key);
    // Reuse the person's own `String` instance for the key. This halves the memory needed for each
    // member of a channel.
    String shared = person != null && person.key().equals(key) ? person.key() : key;
    if (channel.members.add(shared)) {
      budget.charge(
          "memberships",
          MEMBER_BYTES + (person == null || person.isBot() ? KEY_BYTES + 2L * key.length() : 0));
    }
    if (isOwner && channel.owners.add(shared)) {
      budget.charge("memberships", MEMBER_BYTES);
    }
  }

  /// Adds or replaces a person.
  void putPerson(String key, String handle, String name, Status status, Optional<FileRef> avatar)
      throws ImportException {
    budget.charge(
        "users",
        PERSON_BYTES + (long) NAME_COPIES * key.length(),
        avatar.map(file -> file.entry() + file.url()).orElse(""));
    people.put(key, new Person(key, retain(handle), retain(name), status, avatar));
  }

  void putEmail(String key, String email) throws ImportException {
    if (!email.isBlank()) {
      emails.put(key, retainKey(Texts.line(email, ImportAdmin.IssueClaim.EMAIL_CHARACTERS_MAX)));
    }
  }

  /// Maps `key` to the bot with this name.
  void putBot(String key, String name) throws ImportException {
    people.put(retainKey(key), people.get(bot(name)));
  }

  /// Returns `key`, or a short digest of it if it is longer than any genuine identifier.
  /// Identifiers are copied many times, for example a channel's key into each of its posts, so a
  /// huge one could exhaust the heap or the disk.
  static String shortKey(String key) {
    return shortKey(key, KEY_CHARACTERS_MAX);
  }

  /// Returns the key of a direct or group conversation.
  static String membersKey(Set<String> usernames) {
    return shortKey(String.join(",", usernames), MEMBERS_KEY_CHARACTERS_MAX);
  }

  private static String shortKey(String key, int charactersMax) {
    return key.length() <= charactersMax
        ? key
        : "too-long-" + HexFormat.of().formatHex(Digest.of(Digest.bytesOf(key)).toBytes());
  }

  /// Returns the key of the bot with this name. A bridge posts under the name of each of its users,
  /// so names that a username cannot express, such as `陶子`, must stay apart. Such a bot gets a
  /// digest of the name in its username, and the name itself as its real name.
  String bot(String fullName) throws ImportException {
    String name = Texts.cut(fullName, NAME_CHARACTERS_MAX).strip();
    String slug = Texts.slug(name);
    boolean isLossy =
        slug.length() > BOT_NAME_CHARACTERS_MAX
            || (slug.isEmpty() && !name.isEmpty())
            || !US_ASCII.newEncoder().canEncode(NameSyntax.foldForSearch(name));
    String handle = Archive.first(slug, "bot");
    if (isLossy) {
      String suffix = "-" + HexFormat.of().toHexDigits((int) Digest.of(Digest.bytesOf(name)).low());
      handle = Texts.cut(handle, BOT_NAME_CHARACTERS_MAX - suffix.length()) + suffix;
    }
    String key = handle + Webhook.SUFFIX;
    if (!people.containsKey(key)) {
      putPerson(key, handle, isLossy ? name : "", Status.BOT, Optional.empty());
    }
    return key;
  }

  /// Returns the key for a user ID. If the export has no user with that ID, adds a placeholder
  /// user, who is imported as a disabled account.
  String userKey(String id) throws ImportException {
    String key = shortKey(id);
    if (!people.containsKey(key)) {
      putPerson(key, key, "", Status.DISABLED, Optional.empty());
    }
    return key;
  }

  /// Returns true if a post's record is small enough to convert, and reports it as skipped
  /// otherwise.
  boolean checkSize(JsonNode post, String location) {
    boolean fits = Archive.characters(post, NOT_POST_TEXT) <= POST_CHARACTERS_MAX;
    if (!fits) {
      skipped.list("messages of more than " + POST_CHARACTERS_MAX + " characters", location);
    }
    return fits;
  }

  /// Adds a reaction to a post's list, unless the list is full.
  void addReaction(List<Reaction> reactions, String name, String person) {
    if (reactions.size() < ImportAdmin.REACTIONS_MAX) {
      reactions.add(new Reaction(EmojiNames.reaction(shortKey(name)), person));
    } else {
      skipped.add(SKIPPED_REACTIONS);
    }
  }

  /// Returns the records of a post's files, truncated to `POST_FILES_MAX`.
  List<JsonNode> limitFiles(List<JsonNode> files) {
    skipped.add(
        "files beyond " + POST_FILES_MAX + " in one message", files.size() - POST_FILES_MAX);
    return files.subList(0, Math.min(files.size(), POST_FILES_MAX));
  }

  /// Adds a post. If two posts have the same key, the more recently edited one is kept.
  void add(Post post, String location) throws IOException {
    postsDigest +=
        hash(post.channel() + " " + post.key() + " " + post.micros() + " " + post.sender());
    if (post.micros() <= 0 || post.micros() > latestMicros) {
      skipped.add("messages whose time is missing, invalid or in the future", location);
      return;
    }
    Channel channel = channel(post.channel());
    channel.hasPosts = true;
    if (!channel.isListed) {
      addMember(channel, post.sender(), false);
    }
    byte[] json = POST_WRITER.writeValueAsBytes(post);
    checkDisk(json.length);
    unstored.add(new Unstored(post, json, location));
    unstoredBytes += json.length;
    if (unstored.size() == PAGE_POSTS || unstoredBytes >= PAGE_BYTES_MAX) {
      storePage();
    }
  }

  /// Waits until all added posts are stored. Call it once, after the last [#add].
  void finishAdding() throws IOException {
    storePage();
    storing.await();
    skipped.addAll(duplicates);
  }

  private void storePage() throws IOException {
    List<Unstored> page = unstored;
    unstored = new ArrayList<>();
    unstoredBytes = 0;
    storing.submit(() -> page.forEach(row -> insert(row.post(), row.json(), row.location())));
  }

  private void insert(Post post, byte[] json, String location) {
    if (store("INSERT OR IGNORE INTO post VALUES (?1, ?2, ?3, ?4, ?5)", post, json) == 0) {
      duplicates.add("duplicate messages (same channel and time)", location);
      store(
          "UPDATE post SET edited = ?4, json = ?5 WHERE channel = ?1 AND key = ?2 AND edited < ?4",
          post,
          json);
    }
    if (!post.parent().isEmpty()) {
      sorted
          .query("INSERT OR IGNORE INTO root VALUES (?, ?, 0)")
          .set(1, post.channel())
          .set(2, post.parent())
          .update();
    }
  }

  private int store(String sql, Post post, byte[] json) {
    return sorted
        .query(sql)
        .set(1, post.channel())
        .set(2, post.key())
        .set(3, post.micros())
        .set(4, post.edited())
        .set(5, json)
        .update();
  }

  /// Fails if the disk is nearly full, so that a zip bomb cannot fill it. `bytes` is the size of
  /// the post that is about to be stored.
  private void checkDisk(int bytes) throws IOException {
    bytesSinceDiskCheck += bytes;
    if (bytesSinceDiskCheck > DISK_RESERVE_BYTES / 8) {
      bytesSinceDiskCheck = 0;
      if (Files.getFileStore(file).getUsableSpace() < DISK_RESERVE_BYTES) {
        throw new ImportException(
            "the directory %s does not have enough disk space for sorting the messages; specify another directory with --folder",
            file.getParent());
      }
    }
  }

  /// Returns an ID for the export that depends only on its content, not on how it is packed.
  long source() {
    return hash(
        postsDigest + " " + new TreeSet<>(people.keySet()) + new TreeSet<>(channels.keySet()));
  }

  /// Hashes a text to a number from 1 to 2^52.
  static long hash(String text) {
    return (Digest.of(Digest.bytesOf(text)).high() & ((1L << 52) - 1)) + 1;
  }

  /// Visits all posts, oldest first, after clearing the seqs of any earlier pass.
  void forEachPost(PostVisitor visitor) throws IOException, InterruptedException {
    record Row(long micros, long rowid, byte[] json) {}
    sorted.run("CREATE INDEX IF NOT EXISTS by_time ON post(micros)");
    sorted.run("UPDATE root SET seq = 0");
    List<Row> page = new ArrayList<>(List.of(new Row(0, 0, new byte[0])));
    while (!page.isEmpty()) {
      Row last = page.getLast();
      page.clear();
      AtomicLong bytes = new AtomicLong();
      sorted
          .query(
              "SELECT micros, rowid, json FROM post WHERE micros >= ?1 AND (micros > ?1 OR rowid > ?2) ORDER BY micros, rowid LIMIT ?3")
          .with(last.micros(), last.rowid(), PAGE_POSTS)
          .visit(row -> {
            page.add(new Row(row.getLong(1), row.getLong(2), row.getBytes(3)));
            return bytes.addAndGet(page.getLast().json().length) < PAGE_BYTES_MAX;
          });
      for (Row row : page) {
        visitor.visit(POST_READER.readValue(row.json()));
      }
    }
  }

  /// Records the seq assigned to a post, so that its replies can refer to it. Does nothing if the
  /// post has no replies.
  void setSeq(Post post, long seq) {
    sorted
        .query("UPDATE root SET seq = ? WHERE channel = ? AND key = ?")
        .set(1, seq)
        .set(2, post.channel())
        .set(3, post.key())
        .update();
  }

  /// Returns the seq of the root of the post's thread. Returns empty if the post is not a reply, or
  /// if the current pass over the posts has not assigned a seq to the root.
  Optional<Long> parentSeq(Post post) {
    return post.parent().isEmpty()
        ? Optional.empty()
        : sorted
            .query("SELECT seq FROM root WHERE channel = ? AND key = ? AND seq > 0")
            .set(1, post.channel())
            .set(2, post.parent())
            .first(row -> row.getLong(1));
  }

  @Override
  public void close() throws IOException {
    storing.close();
    sorted.run("COMMIT");
    sorted.close();
    Files.deleteIfExists(file);
  }
}
