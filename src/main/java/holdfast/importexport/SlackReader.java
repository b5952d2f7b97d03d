package holdfast.importexport;

import static holdfast.importexport.Archive.first;
import static holdfast.importexport.Archive.is;
import static holdfast.importexport.Archive.text;
import static holdfast.importexport.Workspace.shortKey;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.importexport.Workspace.Access;
import holdfast.importexport.Workspace.Channel;
import holdfast.importexport.Workspace.FileRef;
import holdfast.importexport.Workspace.Flag;
import holdfast.importexport.Workspace.Person;
import holdfast.importexport.Workspace.Post;
import holdfast.importexport.Workspace.Reaction;
import holdfast.importexport.Workspace.Status;
import holdfast.service.webhook.format.SlackFormat;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/// Reads an export from Slack or slackdump: lists of users and channels, and one directory per
/// channel with one file per day. An Enterprise Grid export repeats this layout for each workspace
/// under `teams/NAME/`.
final class SlackReader {
  private static final Pattern DAY =
      Pattern.compile("((?:teams/[^/]+/)?[^/]+)/\\d{4}-\\d\\d-\\d\\d\\.json");

  /// The code page in which Windows reads the file names of Slack's zip, although they are UTF-8.
  private static final Charset WINDOWS_ZIP_NAMES = Charset.forName("IBM437");

  private static final int LISTED_CHARACTERS_MAX = 400;
  private static final Pattern TIME = Pattern.compile("(\\d{1,11})(?:\\.(\\d{0,6})\\d*)?");

  /// Matches a user or channel ID with its leading `@` or `#`, unless the ID is already part of a
  /// placeholder created by `Texts.reference`.
  private static final Pattern BARE_ID = Pattern.compile("(?<!\\x02)([@#])([UWCG][A-Z0-9]{6,})\\b");

  private static final Pattern LINK_TOKEN = Pattern.compile("[?&]t=xox[a-z]-[\\w-]++");

  private static final Pattern CHANNEL_MARKUP =
      Pattern.compile("<#([A-Z0-9]++(?=>)|[^<>|\\s]++(?=\\|))(?:\\|[^<>]*+)?+>");

  /// Matches the text of an automatic link that is surely an address, unlike `logging.INFO`.
  private static final Pattern WEB_ADDRESS =
      Pattern.compile("(?s)www\\..*|[^/]++/.*|[\\w.-]+\\.(com|org|net|edu|gov)(:\\d++)?");

  private static final Pattern SCHEME = Pattern.compile("^(mailto:|tel:|https?://)");
  private static final Pattern NOT_ALPHANUMERIC = Pattern.compile("[^\\p{L}\\p{N}]++");
  private static final Pattern TEAM_LIST =
      Pattern.compile("(teams/[^/]+/)(?:users|channels|groups|mpims|dms)\\.json");

  /// The text that replaces a channel mention if some readers had no access to that channel. Slack
  /// hides the name in the same way.
  private static final String HIDDEN_CHANNEL = "[private channel]";

  /// The text that precedes the user's comment in an old file upload message. Until 2018, Slack
  /// announced each upload with a generated message.
  private static final String COMMENT_PREFIX = " and commented: ";

  /// Profile fields that Holdfast accounts cannot store.
  private static final List<String> PROFILE_DETAILS =
      List.of("email", "display_name", "title", "phone", "skype", "status_text", "pronouns");

  /// Matches the path at which slackdump stores an avatar. The group is the user's id.
  private static final Pattern STORED_AVATAR = Pattern.compile("__avatars/(\\w+)/[^/]+");

  /// Matches the paths at which slackdump stores a file. One of the groups is the file's id.
  private static final Pattern STORED_FILE =
      Pattern.compile("(?:__uploads/(F\\w+)/|(?:[^/]+/)?attachments/(F[A-Z0-9]+)-)[^/]+");

  /// Matches the Slack message subtypes that are not imported. Messages of these subtypes either
  /// report an event, such as a user joining, or hold the old text of an edited or deleted message.
  private static final Pattern EVENT =
      Pattern.compile(
          "(channel|group|sh_room|joiner|app_conversation|tabbed_canvas)_.*|(un)?pinned_item|bot_(add|remove|enable|disable)|reminder_(add|delete)|message_(changed|deleted)");

  private final Archive archive;
  private final Workspace workspace;
  private final Map<String, Channel> byDirectory = new HashMap<>();

  /// The names of files and avatars in the archive, by the id of the file or user.
  private final Map<String, String> storedFiles = new HashMap<>();

  SlackReader(Archive archive, Workspace workspace) {
    this.archive = archive;
    this.workspace = workspace;
  }

  /// Returns true if the archive is a Slack export.
  static boolean recognizes(Archive archive) {
    return archive.has("users.json") || archive.has("org_users.json");
  }

  /// Returns whether a file is a list of users, which marks the directory of an export.
  static boolean isUserList(String name) {
    return name.matches("(?s)(.*/)?(org_)?users\\.json");
  }

  void read() throws IOException {
    Set<String> teams = new TreeSet<>();
    for (String name : archive.names()) {
      Matcher file = STORED_FILE.matcher(name);
      Matcher avatar = STORED_AVATAR.matcher(name);
      Matcher team = TEAM_LIST.matcher(name);
      if (file.matches()) {
        storedFiles.put(file.group(file.group(1) == null ? 2 : 1), workspace.retainKey(name));
      } else if (avatar.matches()) {
        storedFiles.put(avatar.group(1), workspace.retainKey(name));
      } else if (team.matches()) {
        teams.add(workspace.retainKey(team.group(1)));
      }
    }
    List<String> directories = Stream.concat(Stream.of(""), teams.stream()).toList();
    for (String directory : directories) {
      readList(directory + "users.json", (user, _) -> user(user));
    }
    // Read the organization's user list last, so that it overrides the user lists of the individual
    // workspaces. Only the organization's list shows whether a user has left all workspaces.
    readList("org_users.json", (user, _) -> user(user));
    // Read the lists of private conversations last, so that a channel ends up private if it is
    // listed as both public and private.
    for (String list : List.of("channels.json", "groups.json", "mpims.json", "dms.json")) {
      for (String directory : directories) {
        readList(
            directory + list, (channel, _) -> channel(directory, list, teams.size() > 1, channel));
      }
    }
    readMessages();
  }

  private void readMessages() throws IOException {
    Set<Channel> withoutDirectory = new HashSet<>(byDirectory.values());
    for (String name : archive.names()) {
      Matcher day = DAY.matcher(name);
      if (day.matches()) {
        Channel channel = channelIn(day.group(1));
        withoutDirectory.remove(channel);
        archive.records(name, (message, location) -> message(channel, message, location));
      }
    }
    // Genuine exports have stray directories, too. But repacking changes names that are not ASCII,
    // and the messages could not be added to such a channel later.
    withoutDirectory.removeIf(channel -> US_ASCII.newEncoder().canEncode(channel.title));
    List<Channel> strays =
        workspace.channels.values().stream().filter(channel -> channel.isStray).toList();
    if (!strays.isEmpty() && !withoutDirectory.isEmpty()) {
      throw new ImportException(
          "%s: some directories match no channel (%s), and some channels have no directory (%s). Repacking an export can change such names. Import the original file, or rename these directories, or delete them",
          archive.path(), titles(strays), titles(withoutDirectory));
    }
  }

  private static String titles(Collection<Channel> channels) {
    return Texts.line(
        String.join(", ", channels.stream().map(channel -> channel.title).sorted().toList()),
        LISTED_CHARACTERS_MAX);
  }

  private void readList(String name, Archive.RecordVisitor visitor) throws IOException {
    if (archive.has(name)) {
      archive.records(
          name,
          (record, location) -> {
            if (text(record, "id").isEmpty()) {
              workspace.skipped.add("users and channels without an id", location);
            } else {
              visitor.visit(record, location);
            }
          });
    }
  }

  private void user(JsonNode user) throws ImportException {
    String id = shortKey(text(user, "id"));
    String handle = first(text(user, "name"), id);
    if (is(user, "is_bot") || id.equals("USLACKBOT")) {
      workspace.putBot(id, handle);
      return;
    }
    JsonNode profile = user.path("profile");
    String name =
        first(text(user, "real_name"), text(profile, "real_name"), text(profile, "display_name"));
    boolean isGuest =
        is(user, "is_restricted") || is(user, "is_ultra_restricted") || is(user, "is_stranger");
    Status status = Status.of(isGuest, is(user, "deleted"));
    if (!workspace.people.containsKey(id)
        && (!profile.path("fields").isEmpty()
            || PROFILE_DETAILS.stream().anyMatch(field -> !text(profile, field).isBlank()))) {
      workspace.skipped.add(Workspace.SKIPPED_PROFILES);
    }
    workspace.putPerson(id, handle, name, status, avatar(id, profile));
    workspace.putEmail(id, text(profile, "email"));
  }

  /// Returns the avatar that the user uploaded, if any. If the user uploaded no avatar, Slack links
  /// to a generated image, which is ignored.
  private Optional<FileRef> avatar(String user, JsonNode profile) {
    boolean isChosen = is(profile, "is_custom_image") || profile.has("image_original");
    String url = isChosen ? first(text(profile, "image_192"), text(profile, "image_original")) : "";
    String entry = storedFile(user);
    return entry.isEmpty() && url.isEmpty()
        ? Optional.empty()
        : Optional.of(new FileRef("", entry, url, 0));
  }

  private String storedFile(String id) {
    return storedFiles.containsKey(id) ? archive.use(storedFiles.get(id)) : "";
  }

  /// Reads one channel from a list of channels.
  ///
  /// @param directory the list's directory: an empty string, or `teams/NAME/`
  private void channel(String directory, String list, boolean hasSeveralTeams, JsonNode record)
      throws ImportException {
    Channel channel = workspace.channel(shortKey(text(record, "id")));
    String name = workspace.retain(Archive.normalize(text(record, "name")));
    boolean hasName =
        !list.equals("dms.json")
            && !list.equals("mpims.json")
            && !is(record, "is_mpim")
            && !is(record, "is_im");
    boolean isPrivate = !list.equals("channels.json") || !hasName || is(record, "is_private");
    channel.isListed = true;
    channel.hasStableKey = true;
    channel.team = directory.isEmpty() ? "" : workspace.retain(directory.split("/", -1)[1]);
    channel.title = hasName ? first(name, channel.key) : "";
    channel.name =
        hasName && hasSeveralTeams && !channel.team.isEmpty()
            ? channel.team + "-" + channel.title
            : channel.title;
    // An Enterprise Grid export does not say which of its workspaces were open to the whole
    // organization. If there are several workspaces, a public channel is therefore assumed to be
    // open only to the members of its own workspace.
    channel.access = isPrivate ? Access.NOBODY : hasSeveralTeams ? Access.TEAM : Access.EVERYBODY;
    channel.isArchived = is(record, "is_archived");
    channel.isGeneral = is(record, "is_general");
    // Ignore the purpose of a group conversation, because Slack generates that text.
    String purpose = hasName ? text(record, "purpose", "value") : "";
    channel.topic =
        markup(workspace.retain(Texts.lines(Stream.of(text(record, "topic", "value"), purpose))));
    for (JsonNode member : record.path("members")) {
      workspace.addMember(
          channel, shortKey(text(member)), text(member).equals(text(record, "creator")));
    }
    for (JsonNode pin : record.path("pins")) {
      channel.pins.add(workspace.retainKey(shortKey(text(pin, "id"))));
    }
    byDirectory.put(workspace.retainKey(directory + channel.key), channel);
    byDirectory.put(workspace.retainKey(directory + name), channel);
    byte[] utf8 = (directory + name).getBytes(UTF_8);
    byDirectory.putIfAbsent(workspace.retainKey(new String(utf8, WINDOWS_ZIP_NAMES)), channel);
  }

  /// Returns the channel whose messages are in `directory`. Creates a stray channel if it is not in
  /// any of the export's channel lists.
  private Channel channelIn(String directory) throws ImportException {
    if (!byDirectory.containsKey(directory)) {
      Channel channel = workspace.channel(directory);
      channel.name = workspace.retain(directory.substring(directory.lastIndexOf('/') + 1));
      channel.title = channel.name;
      channel.isStray = !channel.isListed;
      byDirectory.put(directory, channel);
    }
    return byDirectory.get(directory);
  }

  private void message(Channel channel, JsonNode message, String location) throws IOException {
    String subtype = text(message, "subtype");
    if (EVENT.matcher(subtype).matches()) {
      workspace.skipped.add(Workspace.SKIPPED_EVENTS);
      return;
    }
    if (!workspace.checkSize(message, location)) {
      return;
    }
    boolean isDeleted = subtype.equals("tombstone");
    List<JsonNode> files =
        isDeleted || subtype.equals("file_comment") ? List.of() : fileRecords(message);
    String text =
        isDeleted ? "" : LINK_TOKEN.matcher(content(message, subtype, files)).replaceAll("");
    List<FileRef> hosted =
        files.stream().filter(file -> !isExternal(file)).map(this::file).toList();
    if (text.isBlank() && hosted.isEmpty() && !isDeleted) {
      workspace.skipped.add(Workspace.SKIPPED_EMPTY, location);
      return;
    }
    String sender = sender(message.path("comment").has("user") ? message.path("comment") : message);
    String key = shortKey(text(message, "ts"));
    Set<Flag> flags = EnumSet.noneOf(Flag.class);
    if (isDeleted) {
      flags.add(Flag.DELETED);
    } else if (workspace.people.get(sender).isBot()) {
      flags.add(Flag.NOTICE);
    }
    if (channel.pins.contains(key) || !message.path("pinned_to").isEmpty()) {
      flags.add(Flag.PINNED);
    }
    if (subtype.equals("thread_broadcast")
        || subtype.equals("reply_broadcast")
        || is(message, "reply_broadcast")) {
      flags.add(Flag.BROADCAST);
    }
    String root = shortKey(text(message, "thread_ts"));
    long edited = TimeUnit.MICROSECONDS.toMillis(micros(text(message, "edited", "ts")));
    workspace.add(
        new Post(
            channel.key,
            key,
            micros(key),
            sender,
            text,
            root.equals(key) ? "" : root,
            edited,
            flags,
            reactions(message),
            hosted),
        location);
  }

  private List<Reaction> reactions(JsonNode message) throws ImportException {
    List<Reaction> reactions = new ArrayList<>();
    for (JsonNode reaction : message.path("reactions")) {
      String name = shortKey(text(reaction, "name"));
      for (JsonNode user : reaction.path("users")) {
        workspace.addReaction(reactions, name, person(text(user)));
      }
      workspace.skipped.add(
          "reactions for which the export does not record the user",
          (long) reaction.path("count").asInt(0) - reaction.path("users").size());
    }
    return reactions;
  }

  /// Parses a timestamp in seconds with six decimals, which a `double` cannot represent exactly.
  /// Returns 0 if it is invalid.
  private static long micros(String ts) {
    Matcher time = TIME.matcher(ts);
    return time.matches()
        ? Long.parseLong(
            time.group(1) + (Objects.toString(time.group(2), "") + "000000").substring(0, 6))
        : 0;
  }

  private String sender(JsonNode message) throws ImportException {
    String id = shortKey(text(message, "user"));
    JsonNode profile = message.path("user_profile");
    Person known = workspace.people.get(id);
    boolean isUnexplained =
        known == null
            || (known.status() == Status.DISABLED
                && known.handle().equals(id)
                && known.name().isEmpty());
    String handle = first(text(profile, "name"), id);
    if (profile.isObject() && !id.isEmpty() && isUnexplained) {
      // A user from another workspace, in a shared channel.
      if (known == null || !handle.equals(id) || !text(profile, "real_name").isEmpty()) {
        workspace.putPerson(
            id, handle, text(profile, "real_name"), Status.DISABLED, avatar(id, profile));
      }
    } else if (id.isEmpty() || (known == null && message.has("bot_id"))) {
      return workspace.bot(
          first(
              text(message, "username"),
              text(message, "bot_profile", "name"),
              text(message, "bot_id")));
    }
    return person(id);
  }

  private String person(String id) throws ImportException {
    return id.equals("USLACKBOT") ? workspace.bot("slackbot") : workspace.userKey(id);
  }

  private String content(JsonNode message, String subtype, List<JsonNode> files) {
    String text = text(message, "text");
    if (subtype.startsWith("file_") && message.path("file").isObject()) {
      // Until 2018, Slack generated the text of a file upload message, which only announced the
      // file and linked to it. Discard that text, and keep just the user's comment.
      int comment = text.indexOf(COMMENT_PREFIX);
      text =
          first(
              text(message, "comment", "comment"),
              subtype.equals("file_comment") ? text : "",
              text(message, "file", "initial_comment", "comment"),
              comment < 0 ? "" : text.substring(comment + COMMENT_PREFIX.length()));
    }
    // Rich text blocks have the same content as `text`, and can be ignored. Other kinds of block
    // must be converted, because for them `text` is only a summary.
    boolean needsBlocks =
        text.isBlank()
            || message
                .path("blocks")
                .valueStream()
                .anyMatch(block -> !text(block, "type").equals("rich_text"));
    String body =
        first(
            needsBlocks
                ? withReferences(SlackFormat.blocksOf(withChannelReferences(message, "blocks")))
                : "",
            markup(text));
    List<String> parts =
        new ArrayList<>(List.of(subtype.equals("me_message") ? "/me " + body : body));
    for (JsonNode attachment : withChannelReferences(message, "attachments").path("attachments")) {
      if (isPreview(attachment) && !body.isBlank()) {
        workspace.skipped.add("link previews");
      } else {
        if (attachment instanceof ObjectNode shared && shared.has("channel_id")) {
          // The footer of a shared message names its channel, which may be private.
          shared.remove("footer");
        }
        parts.add(withReferences(SlackFormat.attachmentOf(attachment)));
      }
    }
    for (JsonNode file : files) {
      parts.add(markup(text(file, "initial_comment", "comment")));
      parts.add(caption(file));
    }
    return Texts.lines(parts.stream());
  }

  private static boolean isPreview(JsonNode attachment) {
    return (attachment.has("from_url") || attachment.has("original_url"))
        && !is(attachment, "is_share");
  }

  /// Replaces the channel mentions in the field `field` with references. `SlackFormat` would
  /// otherwise print each channel's name, even if the channel is private. Modifies and returns
  /// `message`.
  private static JsonNode withChannelReferences(JsonNode message, String field) {
    return message.has(field)
        ? message.asObject().set(field, withChannelReferences(message.get(field)))
        : message;
  }

  private static JsonNode withChannelReferences(JsonNode node) {
    if (node instanceof ObjectNode object) {
      object.properties().forEach(field -> field.setValue(withChannelReferences(field.getValue())));
    } else if (node instanceof ArrayNode array) {
      for (int i = 0; i < array.size(); i++) {
        array.set(i, withChannelReferences(array.get(i)));
      }
    } else if (node.isString() && node.asString().contains("<#")) {
      return StringNode.valueOf(
          Texts.replace(
              CHANNEL_MARKUP, node.asString(), found -> channelReference(found.group(1))));
    }
    return node;
  }

  /// Returns a reference to a channel, with a neutral fallback text. The label in Slack's markup is
  /// not used as the fallback, because it could reveal the name of a private channel, including a
  /// channel that is not in the export.
  private static String channelReference(String id) {
    return Texts.reference('#', id, HIDDEN_CHANNEL);
  }

  /// Converts the user and channel IDs in the output of `SlackFormat` to references. A word that
  /// merely looks like an ID, such as `#CHANGELOG`, matches no user or channel, and so ends up
  /// unchanged.
  private String withReferences(String text) {
    return Texts.withEmoji(
        Texts.replace(
            BARE_ID,
            text,
            id ->
                workspace.channels.containsKey(id.group(2))
                    ? channelReference(id.group(2))
                    : Texts.reference(id.group(1).charAt(0), id.group(2), id.group())));
  }

  /// Converts Slack's markup. HTML entities are unescaped last, so that an escaped `<` is not
  /// mistaken for the start of markup.
  private static String markup(String text) {
    BitSet code = text.indexOf('<') < 0 ? new BitSet() : Texts.codePositions(text);
    String converted =
        Texts.replace(
            SlackFormat.MARKUP,
            text,
            found -> {
              String target = found.group(1);
              if (target.startsWith("#") && !CHANNEL_MARKUP.matcher(found.group()).matches()) {
                return found.group();
              }
              String label = Objects.toString(found.group(2), "");
              boolean isCode = code.get(found.start());
              String shown = linkOrMention(target, label, isCode);
              // If a word directly follows the link or mention, insert a space. Otherwise the word
              // would become part of the URL or of the mentioned name.
              int next = found.end() < text.length() ? text.codePointAt(found.end()) : ' ';
              boolean wouldJoin =
                  Character.isLetterOrDigit(next) && (next <= 'z' || shown.equals(target));
              return wouldJoin && !isCode ? shown + " " : shown;
            });
    return SlackFormat.withoutEntities(Texts.withEmoji(converted));
  }

  private static String linkOrMention(String target, String label, boolean isCode) {
    String rest = target.substring(1);
    return switch (target.charAt(0)) {
      case '@' -> Texts.reference('@', rest, "@" + first(label, rest));
      case '#' -> channelReference(rest);
      case '!' ->
          rest.matches("channel|everyone|group")
              ? "@all"
              : rest.equals("here") ? "@here" : first(label, "@" + rest);
      default -> link(target, label, isCode);
    };
  }

  /// Converts a Slack link to plain text, normally `label (target)`.
  ///
  /// If the label only repeats or abbreviates a web URL, the result is the full URL alone. The
  /// label would not do, because Holdfast recognizes a link only if it includes the scheme.
  ///
  /// Inside code, a label that repeats the URL is returned unchanged. Slack turns text such as
  /// `example.org` into a link even in code, and the label is what the user originally typed. The
  /// same holds for a word such as `setup.py` anywhere.
  private static String link(String target, String label, boolean isCode) {
    String address = SCHEME.matcher(target).replaceFirst("");
    if (label.equals(address) || label.equals(target) || (label + "/").equals(address)) {
      boolean mayBeCode =
          target.startsWith("http://")
              && !label.equals(target)
              && !WEB_ADDRESS.matcher(label).matches();
      return isCode || mayBeCode || !target.startsWith("http") ? label : target;
    }
    int gap = label.indexOf("[…]");
    boolean isAbbreviated = gap > 0 && target.startsWith(label.substring(0, gap));
    return label.isEmpty() || isAbbreviated ? target : label + " (" + target + ")";
  }

  /// Returns the files of a message, including the files of any messages shared in it.
  private List<JsonNode> fileRecords(JsonNode message) {
    return workspace.limitFiles(
        Stream.of(
                Stream.of(message.path("file")),
                message.path("files").valueStream(),
                message
                    .path("attachments")
                    .valueStream()
                    .filter(attachment -> is(attachment, "is_share"))
                    .flatMap(shared -> shared.path("files").valueStream()))
            .flatMap(files -> files)
            .filter(JsonNode::isObject)
            .toList());
  }

  /// Returns true if a file is only a link to another service, such as Google Drive.
  private boolean isExternal(JsonNode file) {
    return is(file, "is_external")
        && !externalUrl(file).isEmpty()
        && !storedFiles.containsKey(text(file, "id"));
  }

  private static String externalUrl(JsonNode file) {
    return first(text(file, "external_url"), text(file, "url_private"));
  }

  /// Returns the text to add to a message for one of its files. For an external file, this is the
  /// link to the file. For other files, it is the file's title, or an empty string if Slack merely
  /// derived the title from the file name.
  private String caption(JsonNode file) {
    String title = markup(text(file, "title"));
    if (isExternal(file)) {
      return link(externalUrl(file), first(title, text(file, "name")), false);
    }
    String name = text(file, "name");
    return name.isEmpty() || letters(name).startsWith(letters(title)) ? "" : title;
  }

  private static String letters(String text) {
    return NOT_ALPHANUMERIC
        .matcher(Archive.normalize(text))
        .replaceAll("")
        .toLowerCase(Locale.ROOT);
  }

  private FileRef file(JsonNode file) {
    return new FileRef(
        first(text(file, "name"), text(file, "title")),
        storedFile(text(file, "id")),
        first(text(file, "url_private_download"), text(file, "url_private")),
        Math.max(0, file.path("size").asLong(0)));
  }
}
