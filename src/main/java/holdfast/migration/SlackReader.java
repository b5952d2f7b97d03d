package holdfast.migration;

import static holdfast.migration.Archive.first;
import static holdfast.migration.Archive.is;
import static holdfast.migration.Archive.text;

import holdfast.migration.Workspace.Channel;
import holdfast.migration.Workspace.FileRef;
import holdfast.migration.Workspace.Flag;
import holdfast.migration.Workspace.Person;
import holdfast.migration.Workspace.Post;
import holdfast.migration.Workspace.Reaction;
import holdfast.service.webhook.format.SlackFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/// Reads an export by Slack or by slackdump: lists of users and channels, and for each channel a
/// folder with one file per day.
final class SlackReader {
  private static final Pattern DAY = Pattern.compile("([^/]+)/\\d{4}-\\d\\d-\\d\\d\\.json");
  private static final Pattern TIME = Pattern.compile("(\\d{1,11})(?:\\.(\\d{0,6})\\d*)?");
  private static final Pattern MARKUP = Pattern.compile("<([^<>|]++)(?:\\|([^<>]*+))?+>");
  private static final Pattern BARE_ID = Pattern.compile("([@#])([UWCG][A-Z0-9]{6,})\\b");
  private static final Pattern LINK_TOKEN = Pattern.compile("[?&]t=xox[a-z]-[\\w-]++");

  /// Where slackdump stores a file, by the file's id.
  private static final Pattern STORED_FILE =
      Pattern.compile("(?:__uploads/(F\\w+)/|(?:[^/]+/)?attachments/(F[A-Z0-9]+)-)[^/]+");

  /// Subtypes that report an event, or hold the text from before an edit or deletion.
  private static final Pattern EVENT =
      Pattern.compile(
          "(channel|group|sh_room|joiner|app_conversation|tabbed_canvas)_.*|(un)?pinned_item|bot_(add|remove|enable|disable)|reminder_(add|delete)|message_(changed|deleted)");

  private final Archive archive;
  private final Workspace workspace;
  private final Map<String, Channel> byFolder = new HashMap<>();
  private final Map<String, String> storedFiles = new HashMap<>();

  SlackReader(Archive archive, Workspace workspace) {
    this.archive = archive;
    this.workspace = workspace;
  }

  void read() throws IOException {
    if (!archive.names().contains("users.json")) {
      throw new ImportException(
          "%s has no users.json (Slack) and no import.jsonl (Mattermost): give the complete export",
          archive.path());
    }
    archive.records("users.json", this::user);
    // Private lists come last, so that they win if two lists name one folder.
    for (String list : List.of("channels.json", "groups.json", "mpims.json", "dms.json")) {
      if (archive.names().contains(list)) {
        archive.records(list, (channel, place) -> channel(list, channel, place));
      }
    }
    for (String name : archive.names()) {
      Matcher stored = STORED_FILE.matcher(name);
      if (stored.matches()) {
        storedFiles.put(stored.group(1) == null ? stored.group(2) : stored.group(1), name);
      }
    }
    for (String name : archive.names()) {
      Matcher day = DAY.matcher(name);
      if (day.matches()) {
        Channel channel = byFolder.computeIfAbsent(day.group(1), this::unlisted);
        archive.records(name, (message, place) -> message(channel, message, place));
      } else if (name.endsWith(".json")
          && !name.matches("(users|channels|groups|mpims|dms)\\.json")
          && !STORED_FILE.matcher(name).matches()) {
        workspace.omissions.add("JSON files without messages, such as canvases", name);
      }
    }
  }

  private String id(JsonNode record, String place) throws ImportException {
    if (text(record, "id").isEmpty()) {
      throw new ImportException("%s: %s has no id: export it again", archive.path(), place);
    }
    return text(record, "id");
  }

  private void user(JsonNode user, String place) throws ImportException {
    String id = id(user, place);
    String handle = first(text(user, "name"), id);
    String name = first(text(user, "real_name"), text(user, "profile", "real_name"));
    workspace.people.put(
        id,
        is(user, "is_bot") || id.equals("USLACKBOT")
            ? workspace.people.get(workspace.bot(handle))
            : new Person(id, handle, name, is(user, "deleted"), false));
    if (is(user, "is_restricted") && !is(user, "deleted")) {
      workspace.omissions.add(
          "restrictions of guests, who can join every public room here", handle);
    }
  }

  private void channel(String list, JsonNode record, String place) throws ImportException {
    Channel channel = workspace.channel(Workspace.shortKey(id(record, place)));
    String name = Archive.normal(text(record, "name"));
    boolean hasName =
        !list.equals("dms.json")
            && !list.equals("mpims.json")
            && !is(record, "is_mpim")
            && !is(record, "is_im");
    channel.isListed = true;
    channel.name = hasName ? first(name, channel.key) : "";
    channel.title = channel.name;
    channel.isPrivate = !list.equals("channels.json") || !hasName || is(record, "is_private");
    channel.isArchived = is(record, "is_archived");
    channel.topic =
        markup(
            first(text(record, "topic", "value"), hasName ? text(record, "purpose", "value") : ""));
    channel.owners.add(text(record, "creator"));
    record.path("members").forEach(member -> channel.members.add(text(member)));
    record.path("pins").forEach(pin -> channel.pins.add(text(pin, "id")));
    byFolder.put(channel.key, channel);
    byFolder.put(name, channel);
  }

  private Channel unlisted(String folder) {
    Channel channel = workspace.channel(folder);
    channel.name = folder;
    channel.title = folder;
    return channel;
  }

  private void message(Channel channel, JsonNode message, String place) {
    String subtype = text(message, "subtype");
    if (EVENT.matcher(subtype).matches()) {
      workspace.omissions.add("events, such as joins and changes of a topic");
      return;
    }
    boolean isDeleted = subtype.equals("tombstone");
    String text = isDeleted ? "" : LINK_TOKEN.matcher(content(message, subtype)).replaceAll("");
    List<FileRef> files = isDeleted || subtype.equals("file_comment") ? List.of() : files(message);
    if (text.isBlank() && files.isEmpty() && !isDeleted) {
      workspace.omissions.add("messages with nothing in them");
      return;
    }
    String sender = sender(message.path("comment").has("user") ? message.path("comment") : message);
    String key = text(message, "ts");
    Set<Flag> flags = EnumSet.noneOf(Flag.class);
    if (isDeleted) {
      flags.add(Flag.DELETED);
    } else if (workspace.people.get(sender).isBot()) {
      flags.add(Flag.NOTICE);
    }
    if (channel.pins.contains(key) || !message.path("pinned_to").isEmpty()) {
      flags.add(Flag.PINNED);
    }
    List<Reaction> reactions = new ArrayList<>();
    for (JsonNode reaction : message.path("reactions")) {
      String emoji = EmojiNames.reaction(Workspace.shortKey(text(reaction, "name")));
      reaction
          .path("users")
          .forEach(user -> reactions.add(new Reaction(emoji, person(text(user)))));
    }
    String root = text(message, "thread_ts");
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
            reactions,
            files),
        place);
  }

  /// Parses seconds with six decimals exactly, which a `double` cannot. Returns 0 if invalid.
  private static long micros(String ts) {
    Matcher time = TIME.matcher(ts);
    return time.matches()
        ? Long.parseLong(
            time.group(1) + (Objects.toString(time.group(2), "") + "000000").substring(0, 6))
        : 0;
  }

  private String sender(JsonNode message) {
    String id = text(message, "user");
    JsonNode profile = message.path("user_profile");
    Person known = workspace.people.get(id);
    if (profile.isObject() && !id.isEmpty() && (known == null || known.handle().equals(id))) {
      // A person of another workspace, in a shared channel.
      workspace.people.put(
          id,
          new Person(
              id, first(text(profile, "name"), id), text(profile, "real_name"), true, false));
    } else if (id.isEmpty() || (known == null && message.has("bot_id"))) {
      return workspace.bot(
          first(
              text(message, "username"),
              text(message, "bot_profile", "name"),
              text(message, "bot_id")));
    }
    return person(id);
  }

  private String person(String id) {
    return id.equals("USLACKBOT") ? workspace.bot("slackbot") : workspace.known(id);
  }

  private String content(JsonNode message, String subtype) {
    String text = text(message, "text");
    if (message.has("file")) {
      // Until 2018 the text only announced the file, with a link to it.
      text =
          first(
              text(message, "comment", "comment"),
              subtype.equals("file_comment") ? text : "",
              text(message, "file", "initial_comment", "comment"));
    }
    // `text` repeats rich text, and only summarizes any other block.
    boolean needsBlocks =
        text.isBlank()
            || message
                .path("blocks")
                .valueStream()
                .anyMatch(block -> !text(block, "type").equals("rich_text"));
    String body =
        first(needsBlocks ? withReferences(SlackFormat.blocksOf(message)) : "", markup(text));
    List<String> parts =
        new ArrayList<>(List.of(subtype.equals("me_message") ? "/me " + body : body));
    for (JsonNode attachment : message.path("attachments")) {
      if ((attachment.has("from_url") || attachment.has("original_url"))
          && !is(attachment, "is_share")
          && !body.isBlank()) {
        workspace.omissions.add("link previews");
      } else {
        parts.add(withReferences(SlackFormat.attachmentOf(attachment)));
      }
    }
    return Texts.lines(parts.stream());
  }

  private static String withReferences(String text) {
    return Texts.withEmoji(
        Texts.replace(
            BARE_ID, text, id -> Texts.reference(id.group(1).charAt(0), id.group(2), id.group(2))));
  }

  /// Converts markup before it unescapes, so that an escaped `<` stays text.
  private static String markup(String text) {
    String converted =
        Texts.replace(
            MARKUP,
            text,
            found -> linkOrMention(found.group(1), Objects.toString(found.group(2), "")));
    return Texts.withEmoji(converted)
        .replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&amp;", "&");
  }

  private static String linkOrMention(String target, String label) {
    String rest = target.substring(1);
    return switch (target.charAt(0)) {
      case '@', '#' -> Texts.reference(target.charAt(0), rest, first(label, rest));
      case '!' ->
          rest.matches("channel|everyone|group")
              ? "@all"
              : rest.equals("here") ? "@here" : first(label, "@" + rest);
      // Slack links what people type as `example.org`, and keeps that as the label.
      default ->
          label.isEmpty()
                  || label.equals(target)
                  || label.equals(target.replaceFirst("^(mailto:|tel:|https?://)", ""))
              ? first(label, target)
              : label + " (" + target + ")";
    };
  }

  private List<FileRef> files(JsonNode message) {
    return (message.has("file")
            ? Stream.of(message.path("file"))
            : message.path("files").valueStream())
        .map(file ->
            new FileRef(
                first(text(file, "name"), text(file, "title")),
                storedFiles.getOrDefault(text(file, "id"), ""),
                is(file, "is_external")
                    ? ""
                    : first(text(file, "url_private_download"), text(file, "url_private"))))
        .toList();
  }
}
