package holdfast.migration;

import holdfast.chat.model.Account;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Webhook;
import holdfast.storage.BackupFiles;
import holdfast.storage.FileDirectory;
import holdfast.storage.chat.BackupContent;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.OwnerOnly;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/// Writes a backup in Mattermost's bulk format: `import.jsonl`, and the files in `data`. Fields
/// that begin with `holdfast_` keep what that format cannot express; Mattermost ignores them.
public final class MattermostWriter {
  static final String GENERATOR = "holdfast";
  static final String OWN_NAME = "holdfast_name";
  static final String DELETED = "holdfast_deleted";

  private static final String TEAM = "holdfast";

  /// Marks an account as deactivated or a channel as archived; the time does not matter.
  private static final long ENDED = 1;

  /// Keeps a name within the 255 bytes that file systems allow.
  private static final int FILE_NAME_CHARACTERS_MAX = 60;

  private static final int NAME_CHARACTERS_MAX = 64;

  private final BackupContent backup;
  private final List<FileDirectory> sources;
  private final Path folder;
  private final Writer out;
  private final Map<Long, String> usernames = new HashMap<>();
  private final Map<Long, String> channels = new HashMap<>();
  private long messages;
  private long files;
  private long missingFiles;

  /// What was written, and the number of files that the backup lacks.
  public record Summary(long accounts, long rooms, long messages, long files, long missingFiles) {}

  private MattermostWriter(
      BackupContent backup, List<FileDirectory> sources, Path folder, Writer out) {
    this.backup = backup;
    this.sources = sources;
    this.folder = folder;
    this.out = out;
  }

  /// Writes `backupFile` into an empty folder. `import.jsonl` appears when everything is there.
  public static Summary write(Path backupFile, Path folder) throws IOException, StoreException {
    Path part = folder.resolve("import.part");
    Summary summary;
    try (BackupContent backup = BackupContent.open(backupFile);
        Writer out =
            new BufferedWriter(
                new OutputStreamWriter(OwnerOnly.newFile(part), StandardCharsets.UTF_8))) {
      summary =
          new MattermostWriter(backup, BackupFiles.placesOf(backupFile), folder, out).writeAll();
    }
    Files.move(part, folder.resolve("import.jsonl"));
    return summary;
  }

  private Summary writeAll() throws IOException {
    ObjectNode version = object().put("type", "version").put("version", 1);
    version.putObject("info").put("generator", GENERATOR);
    out.write(version + "\n");
    line("team", object().put("name", TEAM).put("display_name", "Holdfast").put("type", "I"));
    List<Room> rooms = backup.rooms();
    Set<String> taken = new HashSet<>();
    for (Room room : rooms) {
      channel(room, unique(room.name().substring(1).replace('.', '-'), taken));
    }
    accounts();
    for (Room room : rooms) {
      for (long root : backup.roots(ConversationId.room(room.id()))) {
        thread(
            "post",
            object().put("team", TEAM).put("channel", channels.get(room.id())),
            root,
            room.pins());
      }
    }
    List<ConversationId> directs =
        backup.directs().stream()
            .sorted(Comparator.comparing(it -> members(it).toString()))
            .toList();
    for (ConversationId direct : directs) {
      line("direct_channel", object().set("members", members(direct)));
    }
    for (ConversationId direct : directs) {
      for (long root : backup.roots(direct)) {
        thread("direct_post", object().set("channel_members", members(direct)), root, List.of());
      }
    }
    return new Summary(usernames.size(), rooms.size(), messages, files, missingFiles);
  }

  private void channel(Room room, String name) throws IOException {
    String own = room.name().substring(1);
    RoomOptions options = backup.options(room.id());
    channels.put(room.id(), name);
    ObjectNode channel =
        object()
            .put("team", TEAM)
            .put("name", name)
            .put("display_name", Archive.first(options.title(), own))
            .put("type", room.isPrivate() ? "P" : "O")
            .put("header", room.topic())
            .put("deleted_at", options.isArchived() ? ENDED : 0);
    line("channel", name.equals(own) ? channel : channel.put(OWN_NAME, own));
  }

  private void accounts() throws IOException {
    Set<String> taken = new HashSet<>();
    List<Account> accounts = backup.accounts();
    List<Account> people =
        accounts.stream().filter(it -> !it.username().endsWith(Webhook.SUFFIX)).toList();
    for (Account person : people) {
      String username = unique(person.username().replace('~', '-'), taken);
      usernames.put(person.id(), username);
      boolean isGone = person.isDeleted() || person.isDisabled();
      String[] name = backup.realName(person.id()).split(" ", 2);
      // Mattermost requires an address, and Holdfast has none.
      ObjectNode user =
          object()
              .put("username", username)
              .put("email", username + "@holdfast.invalid")
              .put("first_name", name[0])
              .put("last_name", name.length > 1 ? name[1] : "")
              .put("delete_at", isGone ? ENDED : 0);
      ArrayNode memberships =
          user.putArray("teams")
              .addObject()
              .put("name", TEAM)
              .put("roles", "team_user")
              .putArray("channels");
      for (RoomMember member : isGone ? List.<RoomMember>of() : backup.memberships(person.id())) {
        memberships
            .addObject()
            .put("name", channels.get(member.room()))
            .put(
                "roles",
                member.role() == RoomRole.OWNER ? "channel_admin channel_user" : "channel_user");
      }
      line("user", user);
    }
    for (Account bot : accounts) {
      if (!usernames.containsKey(bot.id())) {
        String own = bot.username().replace(Webhook.SUFFIX, "");
        usernames.put(bot.id(), unique(own, taken));
        String owner = people.isEmpty() ? "" : usernames.get(people.getFirst().id());
        line(
            "bot",
            object()
                .put("username", usernames.get(bot.id()))
                .put("display_name", own)
                .put("owner", owner)
                .put(OWN_NAME, own));
      }
    }
  }

  private static String unique(String name, Set<String> taken) {
    int number = 1;
    while (!taken.add(Texts.numbered(name, NAME_CHARACTERS_MAX, number))) {
      number++;
    }
    return Texts.numbered(name, NAME_CHARACTERS_MAX, number);
  }

  private ArrayNode members(ConversationId direct) {
    ArrayNode members = JsonNodeFactory.instance.arrayNode();
    Stream.of(direct.low(), direct.high()).map(this::username).sorted().forEach(members::add);
    return members;
  }

  /// A salvaged database may have messages without a sender.
  private String username(long account) {
    return usernames.getOrDefault(account, "unknown");
  }

  /// Writes a root with its replies. A deleted message is kept only as the root of others.
  private void thread(String type, ObjectNode post, long id, List<Long> pins) throws IOException {
    Message root = backup.message(id);
    List<Long> replies = backup.replies(id);
    if (root.deleted() && replies.isEmpty()) {
      return;
    }
    fill(post, root, pins);
    for (long reply : replies) {
      fill(post.withArray("replies").addObject(), backup.message(reply), pins);
    }
    line(type, post);
  }

  private void fill(ObjectNode post, Message message, List<Long> pins) throws IOException {
    messages++;
    post.put("user", username(message.sender()))
        .put("message", message.deleted() ? "(deleted)" : message.text())
        .put("create_at", message.sentAt())
        .put("edit_at", message.edited());
    if (message.deleted()) {
      post.putObject("props").put(DELETED, true);
    } else if (message.kind().isNotice()) {
      post.putObject("props").put("from_bot", "true");
    }
    if (pins.contains(message.seq())) {
      post.put("is_pinned", true);
    }
    for (Message.Reaction reaction : backup.reactions(message.id())) {
      post.withArray("reactions")
          .addObject()
          .put("user", username(reaction.account()))
          .put("emoji_name", EmojiNames.name(reaction.emoji()))
          .put("create_at", message.sentAt());
    }
    for (Attachment file : message.files()) {
      copy(file, post);
    }
  }

  private void copy(Attachment file, ObjectNode post) throws IOException {
    for (FileDirectory source : sources) {
      if (source.isIntact(file.content())) {
        String name = Texts.fileName(file.name(), FILE_NAME_CHARACTERS_MAX);
        String path = ++files + "/" + name;
        Path target = folder.resolve("data").resolve(path);
        OwnerOnly.createDirectories(target.getParent());
        try (OutputStream copy = OwnerOnly.newFile(target)) {
          Files.copy(source.path(file.content()), copy);
        }
        ObjectNode attachment = post.withArray("attachments").addObject().put("path", path);
        if (!name.equals(file.name())) {
          attachment.put(OWN_NAME, file.name());
        }
        return;
      }
    }
    missingFiles++;
  }

  private static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  private void line(String type, ObjectNode record) throws IOException {
    out.write(object().put("type", type).set(type, record) + "\n");
  }
}
