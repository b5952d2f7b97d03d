package holdfast.importexport;

import holdfast.api.NameSyntax;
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
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/// Exports a backup in Mattermost's bulk format: `import.jsonl`, with the files in `data`. Data
/// that the format cannot express is preserved in extra fields whose names start with `holdfast_`;
/// Mattermost ignores those fields.
///
/// Mattermost aborts its import at the first invalid line, so values that it would reject are
/// changed and reported.
public final class MattermostWriter {
  static final String GENERATOR = "holdfast";
  static final String OWN_NAME = "holdfast_name";
  static final String OWN_TITLE = "holdfast_title";
  static final String OWN_REACTIONS = "holdfast_reactions";
  static final String BROADCAST = "holdfast_broadcast";
  static final String DELETED = "holdfast_deleted";

  private static final String TEAM = "holdfast";

  /// The deletion time that marks an account as deactivated or a channel as archived. Any positive
  /// value would do.
  private static final long ENDED = 1;

  /// The maximum length of a file name, in characters. Even at four bytes per character, such a
  /// name stays within the file system limit of 255 bytes.
  static final int FILE_NAME_CHARACTERS_MAX = 60;

  /// Mattermost's limit for usernames, and for the names and display names of channels.
  private static final int NAME_CHARACTERS_MAX = 64;

  /// The maximum size of a thread, which is exported as a single line. Mattermost allows 16 MiB per
  /// line, but this lower limit also lets Holdfast's `import` read the line with the default heap.
  private static final int THREAD_BYTES_MAX = 3 << 20;

  private static final Set<String> RESERVED_USERNAMES =
      Set.of("all", "channel", "matterbot", "system");

  /// Channels that every new member of a Mattermost team joins automatically.
  private static final Set<String> DEFAULT_CHANNELS = Set.of("town-square", "off-topic");

  private static final Pattern EMOJI_NAME = Pattern.compile("[A-Za-z0-9_+-]{1,64}");

  /// Matches the characters that are not allowed in a username. Trailing and consecutive dots are
  /// matched too, because the name is also used in an e-mail address.
  private static final Pattern NOT_IN_USERNAME = Pattern.compile("[^a-z0-9_.-]|\\.(?=\\.|$)");

  private static final Pattern MENTION =
      Pattern.compile("(?<![\\w/])@([A-Za-z0-9][\\w.-]{0,30}[A-Za-z0-9])(?![\\w-]|\\.\\w)");

  private final BackupContent backup;
  private final List<FileDirectory> sources;
  private final Path directory;
  private final Writer out;
  private final Map<Long, String> usernames = new HashMap<>();
  private final Map<Long, String> channels = new HashMap<>();

  /// The Mattermost usernames of the accounts that had to be renamed, by Holdfast username.
  private final Map<String, String> renamed = new HashMap<>();

  private final Findings changed = new Findings();

  /// The username to export as a message's sender if the sender's account is missing. This can
  /// happen if the backup was salvaged from a corrupt database.
  private String unknownUser = "unknown";

  private long messages;
  private long files;
  private long missingFiles;

  /// The totals of an export. `missingFiles` is the number of attached files that are not in the
  /// backup.
  ///
  /// @param changes what was changed for Mattermost, one line per kind
  public record Summary(
      long accounts,
      long rooms,
      long messages,
      long files,
      long missingFiles,
      List<String> changes) {}

  private MattermostWriter(
      BackupContent backup, List<FileDirectory> sources, Path directory, Writer out) {
    this.backup = backup;
    this.sources = sources;
    this.directory = directory;
    this.out = out;
  }

  /// Exports `backupFile` to an empty directory. `import.jsonl` appears only when the export is
  /// complete.
  ///
  /// @param rooms the names of the only rooms to export, or none to export everything
  public static Summary write(Path backupFile, Path directory, List<String> rooms)
      throws IOException, StoreException {
    Path part = directory.resolve("import.part");
    Summary summary;
    try (BackupContent backup = BackupContent.open(backupFile);
        Writer out =
            new BufferedWriter(
                new OutputStreamWriter(OwnerOnly.newFile(part), StandardCharsets.UTF_8))) {
      if (!rooms.isEmpty()) {
        backup.limitTo(rooms);
      }
      summary =
          new MattermostWriter(backup, BackupFiles.directoriesOf(backupFile), directory, out)
              .writeAll();
    }
    Files.move(part, directory.resolve("import.jsonl"));
    return summary;
  }

  private Summary writeAll() throws IOException {
    ObjectNode version = object().put("type", "version").put("version", 1);
    version.putObject("info").put("generator", GENERATOR);
    out.write(version + "\n");
    line("team", object().put("name", TEAM).put("display_name", "Holdfast").put("type", "I"));
    List<Room> rooms = backup.rooms();
    nameChannels(rooms);
    for (Room room : rooms) {
      channel(room);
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
    return new Summary(
        usernames.size(), rooms.size(), messages, files, missingFiles, changed.lines());
  }

  /// Assigns a Mattermost channel name to each room. Rooms that can keep their names are handled
  /// first, so that a name generated for another room cannot displace them.
  private void nameChannels(List<Room> rooms) {
    Set<String> taken = new HashSet<>();
    for (Room room : rooms) {
      String own = room.name().substring(1);
      boolean isOpen = !room.isPrivate() && !backup.options(room.id()).isArchived();
      if (!own.contains(".") && (isOpen || !DEFAULT_CHANNELS.contains(own))) {
        channels.put(room.id(), unique(own, taken));
      }
    }
    taken.addAll(DEFAULT_CHANNELS);
    for (Room room : rooms) {
      if (!channels.containsKey(room.id())) {
        channels.put(room.id(), unique(room.name().substring(1).replace('.', '-'), taken));
        changed.list("channel names", room.name() + " is now " + channels.get(room.id()));
      }
    }
  }

  private void channel(Room room) throws IOException {
    String own = room.name().substring(1);
    String name = channels.get(room.id());
    RoomOptions options = backup.options(room.id());
    String title = Archive.first(options.title(), own);
    String displayName = Texts.cut(title, NAME_CHARACTERS_MAX);
    ObjectNode channel =
        object()
            .put("team", TEAM)
            .put("name", name)
            .put("display_name", displayName)
            .put("type", room.isPrivate() ? "P" : "O")
            .put("header", room.topic())
            .put("deleted_at", options.isArchived() ? ENDED : 0);
    if (!displayName.equals(title)) {
      channel.put(OWN_TITLE, title);
      changed.list("titles shortened to " + NAME_CHARACTERS_MAX + " characters", room.name());
    }
    line("channel", name.equals(own) ? channel : channel.put(OWN_NAME, own));
  }

  private void accounts() throws IOException {
    Map<Boolean, List<Account>> byIsBot =
        backup.accounts().stream()
            .collect(Collectors.partitioningBy(it -> it.username().endsWith(Webhook.SUFFIX)));
    List<Account> people = byIsBot.get(false);
    Set<String> taken = new HashSet<>(RESERVED_USERNAMES);
    nameAccounts(people, taken);
    nameAccounts(byIsBot.get(true), taken);
    for (Account person : people) {
      line("user", user(person));
    }
    unknownUser = unique(unknownUser, taken);
    if (backup.lacksAccounts() || (people.isEmpty() && !usernames.isEmpty())) {
      line("user", user(unknownUser, true));
      changed.add("deactivated user added for missing accounts", unknownUser);
    }
    String owner =
        people.stream()
            .min(
                Comparator.comparing(MattermostWriter::isDeactivated)
                    .thenComparing(Account::isExternal))
            .map(person -> usernames.get(person.id()))
            .orElse(unknownUser);
    for (Account bot : byIsBot.get(true)) {
      line(
          "bot",
          object()
              .put("username", usernames.get(bot.id()))
              .put("display_name", ownName(bot))
              .put("owner", owner)
              .put(OWN_NAME, ownName(bot)));
    }
  }

  private static String ownName(Account account) {
    return account.username().replace(Webhook.SUFFIX, "");
  }

  private static boolean isDeactivated(Account person) {
    return person.isDeleted() || person.isDisabled();
  }

  /// Assigns a Mattermost username to each account. Accounts that can keep their names are handled
  /// first, so that a name generated for another account cannot displace them.
  private void nameAccounts(List<Account> accounts, Set<String> taken) {
    for (Account account : accounts) {
      if (!NOT_IN_USERNAME.matcher(ownName(account)).find() && taken.add(ownName(account))) {
        usernames.put(account.id(), ownName(account));
      }
    }
    for (Account account : accounts) {
      if (!usernames.containsKey(account.id())) {
        String username = unique(NOT_IN_USERNAME.matcher(ownName(account)).replaceAll("-"), taken);
        usernames.put(account.id(), username);
        changed.list("usernames", account.username() + " is now " + username);
        if (!NameSyntax.mentionsAll(account.username())) {
          renamed.put(account.username(), username);
        }
      }
    }
  }

  /// Returns a user record with a placeholder e-mail address. Mattermost requires an address, but
  /// Holdfast does not store e-mail addresses.
  private static ObjectNode user(String username, boolean isDeactivated) {
    return object()
        .put("username", username)
        .put("email", username + "@holdfast.invalid")
        .put("delete_at", isDeactivated ? ENDED : 0);
  }

  private ObjectNode user(Account person) throws IOException {
    String username = usernames.get(person.id());
    String[] name = backup.realName(person.id()).split(" ", 2);
    ObjectNode user =
        user(username, isDeactivated(person))
            .put("first_name", name[0])
            .put("last_name", name.length > 1 ? name[1] : "");
    if (!username.equals(person.username()) && NameSyntax.account(person.username()).isPresent()) {
      user.put(OWN_NAME, person.username());
    }
    String kind = person.isExternal() ? "guest" : "user";
    if (person.isExternal()) {
      user.put("roles", "system_guest");
    }
    String avatar = backup.avatar(person.id());
    if (!avatar.isEmpty()) {
      String path = "avatars/" + username + ".jpg";
      try (OutputStream image = newDataFile(path)) {
        image.write(Base64.getDecoder().decode(avatar));
      }
      user.put("profile_image", path);
    }
    ArrayNode memberships =
        user.putArray("teams")
            .addObject()
            .put("name", TEAM)
            .put("roles", "team_" + kind)
            .putArray("channels");
    for (RoomMember member :
        isDeactivated(person) ? List.<RoomMember>of() : backup.memberships(person.id())) {
      memberships
          .addObject()
          .put("name", channels.get(member.room()))
          .put(
              "roles",
              member.role() == RoomRole.OWNER ? "channel_admin channel_user" : "channel_" + kind);
    }
    return user;
  }

  private OutputStream newDataFile(String path) throws IOException {
    Path target = directory.resolve("data").resolve(path);
    OwnerOnly.createDirectories(target.getParent());
    return OwnerOnly.newFile(target);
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

  private String username(long account) {
    return usernames.getOrDefault(account, unknownUser);
  }

  /// Writes a root message with its replies. A deleted root is written only if it has replies. A
  /// thread that is too long for one line is split into several threads.
  ///
  /// @param conversationFields the fields that identify the conversation
  private void thread(String type, ObjectNode conversationFields, long id, List<Long> pins)
      throws IOException {
    Message root = backup.message(id);
    List<Long> replies = backup.replies(id);
    if (root.deleted() && replies.isEmpty()) {
      return;
    }
    ObjectNode post = conversationFields.deepCopy().setAll(post(root, 1, pins));
    long bytes = 0;
    for (long replyId : replies) {
      ObjectNode reply = post(backup.message(replyId), post.path("create_at").asLong(), pins);
      bytes += reply.toString().getBytes(StandardCharsets.UTF_8).length;
      if (bytes <= THREAD_BYTES_MAX) {
        post.withArray("replies").add(reply);
      } else {
        line(type, post);
        changed.add("splits of threads that were too long to export in one piece");
        post = conversationFields.deepCopy().setAll(reply);
        bytes = 0;
      }
    }
    line(type, post);
  }

  /// Converts a message to a Mattermost post.
  ///
  /// @param earliest the earliest time that Mattermost accepts for this post, in milliseconds since
  ///   the epoch
  private ObjectNode post(Message message, long earliest, List<Long> pins) throws IOException {
    messages++;
    long time = Math.max(message.sentAt(), earliest);
    if (time != message.sentAt()) {
      changed.add("timestamps that were zero, or earlier than the thread's root");
    }
    ObjectNode post =
        object()
            .put("user", username(message.sender()))
            .put("message", message.deleted() ? "(deleted)" : withNewUsernames(message.text()))
            .put("create_at", time)
            .put("edit_at", message.edited());
    if (message.deleted()) {
      post.putObject("props").put(DELETED, true);
    } else if (message.content().notice()) {
      post.putObject("props").put("from_bot", "true");
    }
    if (message.content().broadcast()) {
      post.withObjectProperty("props").put(BROADCAST, true);
    }
    if (pins.contains(message.seq())) {
      post.put("is_pinned", true);
    }
    addReactions(message, time, post);
    for (Attachment file : message.files()) {
      if (!file.removed()) {
        copy(file, post);
      }
    }
    return post;
  }

  private String withNewUsernames(String text) {
    if (renamed.isEmpty()) {
      return text;
    }
    return Texts.inProse(
        text,
        prose ->
            Texts.replace(
                MENTION,
                prose,
                it -> "@" + renamed.getOrDefault(NameSyntax.fold(it.group(1)), it.group(1))));
  }

  private void addReactions(Message message, long time, ObjectNode post) {
    ArrayNode unnamed = post.arrayNode();
    for (Message.Reaction reaction : backup.reactions(message.id())) {
      String name = EmojiNames.name(reaction.emoji());
      boolean isValid =
          EMOJI_NAME.matcher(name).matches() && usernames.containsKey(reaction.account());
      (isValid ? post.withArray("reactions") : unnamed)
          .addObject()
          .put("user", username(reaction.account()))
          .put("emoji_name", isValid ? name : reaction.emoji())
          .put("create_at", time);
      if (!isValid) {
        changed.add(
            "reactions left out because Mattermost has no name for their emoji", reaction.emoji());
      }
    }
    if (!unnamed.isEmpty()) {
      post.set(OWN_REACTIONS, unnamed);
    }
  }

  private void copy(Attachment file, ObjectNode post) throws IOException {
    for (FileDirectory source : sources) {
      if (source.isIntact(file.content())) {
        String name = Texts.fileName(file.name(), FILE_NAME_CHARACTERS_MAX);
        String path = ++files + "/" + name;
        try (OutputStream copy = newDataFile(path)) {
          Files.copy(source.path(file.content()), copy);
        }
        ObjectNode attachment = post.withArray("attachments").addObject().put("path", path);
        if (!name.equals(file.name())) {
          attachment.put(OWN_NAME, file.name());
          changed.add("file names that were shortened", file.name());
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
