package holdfast.migration;

import static holdfast.migration.Archive.first;
import static holdfast.migration.Archive.is;
import static holdfast.migration.Archive.text;
import static holdfast.migration.Workspace.shortKey;

import holdfast.migration.Workspace.Channel;
import holdfast.migration.Workspace.FileRef;
import holdfast.migration.Workspace.Flag;
import holdfast.migration.Workspace.Person;
import holdfast.migration.Workspace.Post;
import holdfast.migration.Workspace.Reaction;
import holdfast.service.webhook.format.SlackFormat;
import java.io.IOException;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/// Reads Mattermost's bulk format: JSON lines, in which channels and users precede the posts.
final class MattermostReader {
  private static final Pattern MENTION =
      Pattern.compile("(?<![\\w/])([@~#])([A-Za-z0-9][\\w.-]{0,63})");
  private static final Pattern LINK =
      Pattern.compile("!?\\[([^\\[\\]\\n]*+)]\\((https?://[^\\s()]++)\\)");

  private final Archive archive;
  private final Workspace workspace;

  /// Whether anybody may join a team, by its name.
  private final Map<String, Boolean> teams = new HashMap<>();

  /// Whether `MattermostWriter` wrote the file. Its texts need no conversion.
  private boolean isOwn;

  private boolean hasVersion;
  private long posts;

  MattermostReader(Archive archive, Workspace workspace) {
    this.archive = archive;
    this.workspace = workspace;
  }

  void read(String file) throws IOException {
    archive.records(file, this::line);
    for (Channel channel : workspace.channels.values()) {
      if (teams.size() > 1 && !channel.name.isEmpty()) {
        String team = channel.key.substring(0, channel.key.indexOf('/'));
        channel.name = team + "-" + channel.name;
        // Other teams could not read even the public channels of an invite-only team.
        channel.isPrivate |= !teams.getOrDefault(team, false);
      }
    }
  }

  private void line(JsonNode line, String place) throws IOException {
    String type = text(line, "type");
    JsonNode record = line.path(type);
    if (!hasVersion && !(type.equals("version") && text(record).equals("1"))) {
      throw new ImportException(
          "%s: %s does not begin a Mattermost bulk export of version 1", archive.path(), place);
    }
    switch (type) {
      case "version" -> {
        hasVersion = true;
        isOwn = text(line, "info", "generator").equals(MattermostWriter.GENERATOR);
      }
      case "team" ->
          teams.put(shortKey(required(record, "name", place)), text(record, "type").equals("O"));
      case "channel" -> channel(record, place);
      case "user" -> user(record, required(record, "username", place));
      case "bot" -> {
        String username = required(record, "username", place);
        workspace.people.put(
            username,
            workspace.people.get(
                workspace.bot(first(text(record, MattermostWriter.OWN_NAME), username))));
      }
      case "direct_channel" ->
          direct(
                      record.path("members").isEmpty()
                          ? record.path("participants")
                          : record.path("members"),
                      place)
                  .topic =
              text(record, "header");
      case "post" ->
          thread(named(text(record, "team"), required(record, "channel", place)), record, place);
      case "direct_post" -> thread(direct(record.path("channel_members"), place), record, place);
      default -> workspace.omissions.add("settings, such as roles and custom emoji");
    }
  }

  private String required(JsonNode record, String field, String place) throws ImportException {
    if (text(record, field).isBlank()) {
      throw new ImportException("%s: %s has no %s: export it again", archive.path(), place, field);
    }
    return text(record, field);
  }

  private Channel named(String team, String name) {
    Channel channel = workspace.channel(shortKey(team) + "/" + shortKey(name));
    channel.name = first(channel.name, name);
    return channel;
  }

  private void channel(JsonNode record, String place) throws ImportException {
    Channel channel = named(text(record, "team"), required(record, "name", place));
    channel.isListed = true;
    channel.name = first(text(record, MattermostWriter.OWN_NAME), channel.name);
    channel.title = text(record, "display_name");
    channel.topic = first(text(record, "header"), text(record, "purpose"));
    channel.isPrivate = !text(record, "type").equals("O");
    channel.isArchived = record.path("deleted_at").asLong(0) > 0;
  }

  private void user(JsonNode user, String username) {
    String name =
        first(
            (text(user, "first_name") + " " + text(user, "last_name")).strip(),
            text(user, "nickname"));
    if (!workspace.people.containsKey(username) || !workspace.people.get(username).isBot()) {
      workspace.people.put(
          username,
          new Person(username, username, name, user.path("delete_at").asLong(0) > 0, false));
    }
    if (text(user, "roles").contains("system_guest")) {
      workspace.omissions.add(
          "restrictions of guests, who can join every public room here", username);
    }
    for (JsonNode team : user.path("teams")) {
      String teamKey = shortKey(text(team, "name"));
      for (JsonNode membership : team.path("channels")) {
        Channel channel = named(teamKey, first(text(membership, "name"), "unnamed"));
        channel.members.add(username);
        if (text(membership, "roles").contains("channel_admin")) {
          channel.owners.add(username);
        }
      }
    }
  }

  /// @param members usernames, or in newer exports objects with a username
  private Channel direct(JsonNode members, String place) throws ImportException {
    Set<String> usernames = new TreeSet<>();
    members.forEach(member ->
        usernames.add(workspace.known(first(text(member), text(member, "username"), "unknown"))));
    if (usernames.isEmpty()) {
      throw new ImportException("%s: %s has no members: export it again", archive.path(), place);
    }
    Channel channel = workspace.channel(Workspace.membersKey(usernames));
    channel.isListed = true;
    channel.members.addAll(usernames);
    return channel;
  }

  private void thread(Channel channel, JsonNode root, String place) throws ImportException {
    String key = post(channel, root, "", place);
    for (JsonNode reply : root.path("replies")) {
      post(channel, reply, key, place);
    }
  }

  /// Adds a post and returns its key.
  private String post(Channel channel, JsonNode post, String parent, String place)
      throws ImportException {
    String key = Long.toString(++posts);
    JsonNode props = post.path("props");
    if (text(post, "type").startsWith("system_")) {
      workspace.omissions.add("events, such as joins and changes of a topic");
      return key;
    }
    String message = text(post, "message");
    if (text(post, "type").equals("me")) {
      message = "/me " + message.replaceFirst("(?s)^\\*(.*)\\*$", "$1");
    }
    String text =
        markup(
            channel,
            Texts.lines(
                Stream.concat(
                    Stream.of(message),
                    props.path("attachments").valueStream().map(SlackFormat::attachmentOf))));
    String sender =
        is(props, "from_webhook")
            ? workspace.bot(
                first(
                    text(props, "override_username"),
                    text(props, "webhook_display_name"),
                    "webhook"))
            : workspace.known(required(post, "user", place));
    Set<Flag> flags = EnumSet.noneOf(Flag.class);
    if (is(props, "from_bot") || workspace.people.get(sender).isBot()) {
      flags.add(Flag.NOTICE);
    }
    if (is(post, "is_pinned")) {
      flags.add(Flag.PINNED);
    }
    if (is(props, MattermostWriter.DELETED)) {
      flags.add(Flag.DELETED);
    }
    List<Reaction> reactions =
        post.path("reactions")
            .valueStream()
            .map(it ->
                new Reaction(
                    EmojiNames.reaction(text(it, "emoji_name")),
                    workspace.known(first(text(it, "user"), "unknown"))))
            .toList();
    List<FileRef> files = post.path("attachments").valueStream().map(it -> file(it)).toList();
    long micros = TimeUnit.MILLISECONDS.toMicros(post.path("create_at").asLong(0));
    workspace.add(
        new Post(
            channel.key,
            key,
            micros,
            sender,
            text,
            parent,
            post.path("edit_at").asLong(0),
            flags,
            reactions,
            files),
        place);
    return key;
  }

  private FileRef file(JsonNode attachment) {
    String path = Archive.normal(text(attachment, "path"));
    return new FileRef(
        first(
            text(attachment, MattermostWriter.OWN_NAME), path.substring(path.lastIndexOf('/') + 1)),
        Stream.of("data/" + path, path).filter(archive.names()::contains).findFirst().orElse(""),
        "");
  }

  private String markup(Channel channel, String text) {
    String converted = text;
    if (!isOwn && text.contains("](")) {
      converted =
          Texts.outsideCode(
              text,
              part ->
                  Texts.replace(
                      LINK,
                      part,
                      link ->
                          link.group(1).isBlank() || link.group(1).equals(link.group(2))
                              ? link.group(2)
                              : link.group(1) + " (" + link.group(2) + ")"));
    }
    converted = isOwn ? converted : Texts.withEmoji(converted);
    String team = channel.key.substring(0, channel.key.indexOf('/') + 1);
    String prefix =
        team.isEmpty() && teams.size() == 1 ? teams.keySet().iterator().next() + "/" : team;
    return Texts.inProse(
        converted,
        prose ->
            Texts.replace(
                MENTION, prose, it -> mention(prefix, it.group(1).charAt(0), it.group(2))));
  }

  /// A name may be followed by punctuation that names can contain, as in `thanks @anna.`.
  private String mention(String team, char sigil, String word) {
    for (int end = word.length(); end > 0; end--) {
      String label = word.substring(0, end);
      String name = label.toLowerCase(Locale.ROOT);
      if (sigil == '@' && !isOwn && name.equals("channel")) {
        return "@all" + word.substring(end);
      }
      if (sigil == '@'
          && workspace.people.containsKey(name)
          && !(isOwn && workspace.people.get(name).isBot())) {
        return Texts.reference('@', name, label) + word.substring(end);
      }
      if (sigil == (isOwn ? '#' : '~') && workspace.channels.containsKey(team + name)) {
        return Texts.reference('#', team + name, label) + word.substring(end);
      }
      if (Character.isLetterOrDigit(word.charAt(end - 1))) {
        break;
      }
    }
    return sigil + word;
  }
}
