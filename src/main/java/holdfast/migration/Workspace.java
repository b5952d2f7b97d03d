package holdfast.migration;

import holdfast.chat.model.Digest;
import holdfast.chat.model.Webhook;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.OwnerOnly;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
import tools.jackson.databind.json.JsonMapper;

/// The content of an export, independent of its format. People and channels are in memory. Posts
/// are sorted in a temporary SQLite file, so their number does not affect the heap.
final class Workspace implements Closeable {
  private static final int CACHE_KIB = 32 << 10;
  private static final int PAGE_POSTS = 200;
  private static final int BOT_NAME_CHARACTERS_MAX = 24;

  /// How far the clock of the exporting system may be ahead of this machine's.
  private static final long CLOCK_SKEW_MS_MAX = TimeUnit.HOURS.toMillis(1);

  /// Slack's and Mattermost's identifiers have at most 80 characters.
  private static final int KEY_CHARACTERS_MAX = 128;

  /// A group conversation of Mattermost has at most 8 members, with names of 64 characters.
  private static final int MEMBERS_KEY_CHARACTERS_MAX = 1_024;

  /// People by the keys that the export uses. Several keys may lead to one bot.
  final Map<String, Person> people = new LinkedHashMap<>();

  final Map<String, Channel> channels = new LinkedHashMap<>();
  final Omissions omissions = new Omissions();

  private final Path file;
  private final Sqlite sorted;
  private final long latestMicros =
      TimeUnit.MILLISECONDS.toMicros(System.currentTimeMillis() + CLOCK_SKEW_MS_MAX);
  private long postsDigest;

  /// @param handle the username in the export
  record Person(String key, String handle, String name, boolean disabled, boolean isBot) {}

  /// A channel, or a direct or group conversation. Members, owners and pins are keys.
  static final class Channel {
    final String key;
    final Set<String> members = new LinkedHashSet<>();
    final Set<String> owners = new LinkedHashSet<>();
    final Set<String> pins = new HashSet<>();

    /// Empty for a conversation that is known by its members.
    String name = "";

    String title = "";
    String topic = "";
    boolean isPrivate = true;
    boolean isArchived;

    /// Whether a list of the export names it. If not, those who wrote in it are its members.
    boolean isListed;

    boolean hasPosts;

    private Channel(String key) {
      this.key = key;
    }
  }

  enum Flag {
    NOTICE,
    PINNED,
    DELETED
  }

  /// A message.
  ///
  /// @param key unique within its channel
  /// @param micros its time since the epoch
  /// @param parent the key of its thread's root; empty: none
  /// @param edited ms since the epoch; 0: never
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

  record Reaction(String emoji, String person) {}

  /// @param entry its name in the archive; empty: it is not there
  /// @param url where it can be downloaded; empty: nowhere. May contain a token
  record FileRef(String name, String entry, String url) {}

  /// Takes posts in the order of their times.
  interface PostVisitor {
    void visit(Post post) throws IOException, InterruptedException;
  }

  /// @param file is replaced, and deleted by `close`
  Workspace(Path file) throws IOException {
    this.file = file;
    Files.deleteIfExists(file);
    OwnerOnly.createFile(file);
    sorted = Sqlite.open(file, CACHE_KIB, "journal_mode=OFF", "synchronous=OFF", "temp_store=FILE");
    sorted.begin();
    sorted.run("CREATE TABLE post(channel, key, micros, edited, json, UNIQUE (channel, key))");
    sorted.run("CREATE TABLE root(channel, key, seq, PRIMARY KEY (channel, key)) WITHOUT ROWID");
  }

  /// Returns a channel, which is private until a list says otherwise.
  Channel channel(String key) {
    return channels.computeIfAbsent(key, Channel::new);
  }

  /// Returns an identifier of the export, or a short substitute if it is longer than any real one.
  /// For identifiers that are repeated in each element of a list, such as a channel's in its posts.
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

  /// Returns the key of the bot with this name.
  String bot(String name) {
    String handle = Texts.cut(Archive.first(Texts.slug(name), "bot"), BOT_NAME_CHARACTERS_MAX);
    String key = handle + Webhook.SUFFIX;
    people.putIfAbsent(key, new Person(key, handle, "", false, true));
    return key;
  }

  /// Returns `key`. If the export does not explain it, it becomes a disabled account.
  String known(String key) {
    people.computeIfAbsent(key, _ -> new Person(key, key, "", true, false));
    return key;
  }

  /// Adds a post. Of two with the same key, the one that was edited last is kept.
  void add(Post post, String place) {
    postsDigest +=
        hash(post.channel() + " " + post.key() + " " + post.micros() + " " + post.sender());
    if (post.micros() <= 0 || post.micros() > latestMicros) {
      omissions.add("messages whose time is missing, invalid or in the future", place);
      return;
    }
    Channel channel = channel(post.channel());
    channel.hasPosts = true;
    if (!channel.isListed) {
      channel.members.add(post.sender());
    }
    sorted
        .query(
            "INSERT INTO post VALUES (?1, ?2, ?3, ?4, ?5) ON CONFLICT DO UPDATE SET edited = ?4, json = ?5 WHERE edited < ?4")
        .set(1, post.channel())
        .set(2, post.key())
        .set(3, post.micros())
        .set(4, post.edited())
        .set(5, JsonMapper.shared().writeValueAsBytes(post))
        .update();
    if (!post.parent().isEmpty()) {
      sorted
          .query("INSERT OR IGNORE INTO root VALUES (?, ?, 0)")
          .set(1, post.channel())
          .set(2, post.parent())
          .update();
    }
  }

  /// Identifies the export by its content, however it is packed.
  long source() {
    return hash(
        postsDigest + " " + new TreeSet<>(people.keySet()) + new TreeSet<>(channels.keySet()));
  }

  /// Returns a number from 1 to 2^52.
  static long hash(String text) {
    return (Digest.of(Digest.bytesOf(text)).high() & ((1L << 52) - 1)) + 1;
  }

  /// Passes on all posts, oldest first, and forgets the seqs of an earlier pass.
  void forEachPost(PostVisitor visitor) throws IOException, InterruptedException {
    record Row(long micros, long rowid, byte[] json) {}
    sorted.run("CREATE INDEX IF NOT EXISTS by_time ON post(micros)");
    sorted.run("UPDATE root SET seq = 0");
    List<Row> page = List.of(new Row(0, 0, new byte[0]));
    while (!page.isEmpty()) {
      page =
          sorted
              .query(
                  "SELECT micros, rowid, json FROM post WHERE micros >= ?1 AND (micros > ?1 OR rowid > ?2) ORDER BY micros, rowid LIMIT ?3")
              .with(page.getLast().micros(), page.getLast().rowid(), PAGE_POSTS)
              .list(row -> new Row(row.getLong(1), row.getLong(2), row.getBytes(3)));
      for (Row row : page) {
        visitor.visit(JsonMapper.shared().readValue(row.json(), Post.class));
      }
    }
  }

  /// Records the seq of a post, if it has replies.
  void setSeq(Post post, long seq) {
    sorted
        .query("UPDATE root SET seq = ? WHERE channel = ? AND key = ?")
        .set(1, seq)
        .set(2, post.channel())
        .set(3, post.key())
        .update();
  }

  /// Returns the seq of a post's root, if that has been passed on before it.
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
    sorted.run("COMMIT");
    sorted.close();
    Files.deleteIfExists(file);
  }
}
