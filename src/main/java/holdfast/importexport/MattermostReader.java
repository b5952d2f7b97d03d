package holdfast.importexport;

import static holdfast.importexport.Archive.first;
import static holdfast.importexport.Archive.is;
import static holdfast.importexport.Archive.text;
import static holdfast.importexport.Workspace.shortKey;

import holdfast.importexport.Workspace.Access;
import holdfast.importexport.Workspace.Channel;
import holdfast.importexport.Workspace.FileRef;
import holdfast.importexport.Workspace.Flag;
import holdfast.importexport.Workspace.Post;
import holdfast.importexport.Workspace.Reaction;
import holdfast.importexport.Workspace.Status;
import holdfast.service.webhook.format.SlackFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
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

  private static final Pattern VERSION_LINE = Pattern.compile("\"type\"\\s*+:\\s*+\"version\"");

  /// Fields of a user or bot that Holdfast accounts cannot store.
  private static final List<String> PROFILE_DETAILS =
      List.of("email", "nickname", "position", "description");

  private final Archive archive;
  private final Workspace workspace;

  /// Maps each team's name to whether anyone may join it.
  private final Map<String, Boolean> teams = new HashMap<>();

  /// Whether the file is Holdfast's own export, written by `MattermostWriter`. If so, its texts
  /// need no conversion.
  private boolean isOwn;

  /// Whether some active user belongs to no team in `teams`.
  private boolean hasUserWithoutTeam;

  private boolean hasVersion;
  private long posts;

  MattermostReader(Archive archive, Workspace workspace) {
    this.archive = archive;
    this.workspace = workspace;
  }

  /// Returns the name of the export's JSON lines file, or empty if the archive has no such file.
  static Optional<String> find(Archive archive) throws IOException {
    if (archive.has("import.jsonl")) {
      return Optional.of("import.jsonl");
    }
    for (String name : archive.names()) {
      if (!name.contains("/") && isExportFile(archive, name)) {
        return Optional.of(name);
      }
    }
    return Optional.empty();
  }

  /// Returns whether a file in the archive has the name or the first line of a bulk export.
  static boolean isExportFile(Archive archive, String name) throws IOException {
    return name.matches("(?is).+\\.jsonl")
        || (name.matches("(?is).+\\.json") && VERSION_LINE.matcher(archive.head(name)).find());
  }

  void read(String file) throws IOException {
    archive.records(file, this::line);
    Set<String> teamsInUse = new HashSet<>(teams.keySet());
    workspace.channels.values().stream()
        .filter(channel -> channel.hasStableKey)
        .forEach(channel -> teamsInUse.add(channel.team));
    // If there is only one team and all users are in it, the team is the whole workspace, so its
    // public channels stay public even if the team was invite-only. Access is then controlled by
    // the cluster's registration mode.
    boolean isWholeWorkspace = teamsInUse.size() <= 1 && !hasUserWithoutTeam;
    for (Channel channel : workspace.channels.values()) {
      if (teamsInUse.size() > 1 && !channel.name.isEmpty()) {
        channel.name = channel.team + "-" + channel.name;
      }
      boolean isOpen = isWholeWorkspace || teams.getOrDefault(channel.team, false);
      if (channel.access == Access.EVERYBODY && !isOpen) {
        channel.access = Access.TEAM;
      }
    }
  }

  private void line(JsonNode line, String location) throws IOException {
    String type = text(line, "type");
    JsonNode record = line.path(type);
    if (!hasVersion && !(type.equals("version") && text(record).equals("1"))) {
      throw new ImportException(
          "%s is not a Mattermost bulk export of format version 1: %s is not the expected `version` record",
          archive.path(), location);
    }
    String required =
        switch (type) {
          case "team", "channel" -> "name";
          case "user", "bot" -> "username";
          case "post" -> "channel";
          default -> "";
        };
    if (!required.isEmpty() && text(record, required).isBlank()) {
      workspace.skipped.add(type + " records without a " + required, location);
      return;
    }
    switch (type) {
      case "version" -> {
        hasVersion = true;
        isOwn = text(line, "info", "generator").equals(MattermostWriter.GENERATOR);
      }
      case "team" -> team(record);
      case "channel" -> channel(record);
      case "user" -> user(record);
      case "bot" -> bot(record);
      case "direct_channel" -> directChannel(record, location);
      case "post" -> thread(named(text(record, "team"), text(record, "channel")), record, location);
      case "direct_post" -> directThread(record, location);
      case "role", "scheme" -> workspace.skipped.add("roles and permission schemes");
      case "emoji" -> {
        entry(text(record, "image"));
        workspace.skipped.add(
            "images of custom emoji (their names are kept as text)", text(record, "name"));
      }
      default -> workspace.skipped.add("records of other types", type + " in " + location);
    }
  }

  /// Reads a team, and records whether anyone may join it. A team counts as open if its type is `O`
  /// and its field `allow_open_invite` is true. The type alone is not enough, because Mattermost
  /// gives the type `O` to every team created in its web client.
  private void team(JsonNode team) throws ImportException {
    boolean isOpen = text(team, "type").equals("O") && is(team, "allow_open_invite");
    teams.put(workspace.retainKey(shortKey(text(team, "name"))), isOpen);
    if (!isOwn && !first(text(team, "display_name"), text(team, "description")).isEmpty()) {
      workspace.skipped.add("display names and descriptions of teams", text(team, "name"));
    }
  }

  private Channel named(String team, String name) throws ImportException {
    Channel channel = workspace.channel(shortKey(team) + "/" + shortKey(name));
    if (channel.name.isEmpty()) {
      channel.team = shortKey(team);
      channel.name = workspace.retain(name);
    }
    return channel;
  }

  private void channel(JsonNode record) throws ImportException {
    Channel channel = named(text(record, "team"), text(record, "name"));
    channel.isListed = true;
    channel.hasStableKey = true;
    channel.name = first(workspace.retain(text(record, MattermostWriter.OWN_NAME)), channel.name);
    channel.title =
        workspace.retain(
            first(text(record, MattermostWriter.OWN_TITLE), text(record, "display_name")));
    channel.topic = topic(record);
    channel.access = text(record, "type").equals("O") ? Access.EVERYBODY : Access.NOBODY;
    channel.isArchived = record.path("deleted_at").asLong(0) > 0;
  }

  private String topic(JsonNode channel) throws ImportException {
    String topic =
        workspace.retain(Texts.lines(Stream.of(text(channel, "header"), text(channel, "purpose"))));
    return isOwn ? topic : Texts.withEmoji(withPlainLinks(topic));
  }

  private void bot(JsonNode bot) throws ImportException {
    String username = shortKey(text(bot, "username"));
    workspace.putBot(username, first(text(bot, MattermostWriter.OWN_NAME), username));
    countProfileDetails(bot);
    if (avatar(bot).isPresent()) {
      workspace.skipped.add("avatars of bots", username);
    }
  }

  private void user(JsonNode user) throws ImportException {
    String username = shortKey(text(user, "username"));
    String name =
        first(
            (text(user, "first_name") + " " + text(user, "last_name")).strip(),
            text(user, "nickname"));
    Status status =
        Status.of(
            text(user, "roles").contains("system_guest"), user.path("delete_at").asLong(0) > 0);
    if (!workspace.people.containsKey(username) || !workspace.people.get(username).isBot()) {
      String handle = first(text(user, MattermostWriter.OWN_NAME), username);
      workspace.putPerson(username, handle, name, status, avatar(user));
      // Our own export has only placeholders.
      workspace.putEmail(username, isOwn ? "" : text(user, "email"));
    }
    countProfileDetails(user);
    // Note whether this is an active user who belongs to no team. Users with an `@localhost`
    // address are ignored, because older Mattermost releases export bots in that form.
    hasUserWithoutTeam |=
        status == Status.ACTIVE
            && !teams.isEmpty()
            && !text(user, "email").endsWith("@localhost")
            && user.path("teams")
                .valueStream()
                .noneMatch(team -> teams.containsKey(shortKey(text(team, "name"))));
    for (JsonNode team : user.path("teams")) {
      String teamKey = shortKey(text(team, "name"));
      for (JsonNode membership : team.path("channels")) {
        workspace.addMember(
            named(teamKey, first(text(membership, "name"), "unnamed")),
            username,
            text(membership, "roles").contains("channel_admin"));
      }
    }
  }

  private Optional<FileRef> avatar(JsonNode user) {
    String path = text(user, "profile_image");
    return path.isEmpty() ? Optional.empty() : Optional.of(new FileRef("", entry(path), "", 0));
  }

  private void countProfileDetails(JsonNode user) {
    if (!isOwn
        && (!text(user, "custom_status", "text").isEmpty()
            || PROFILE_DETAILS.stream().anyMatch(field -> !text(user, field).isBlank()))) {
      workspace.skipped.add(Workspace.SKIPPED_PROFILES);
    }
  }

  private void directChannel(JsonNode record, String location) throws ImportException {
    Set<String> members =
        usernames(record.path(record.path("members").isEmpty() ? "participants" : "members"));
    if (members.isEmpty()) {
      workspace.skipped.add("direct channels without members", location);
    } else {
      direct(members).topic = topic(record);
    }
  }

  /// Reads a direct post and its replies. The post has no member list if its members were deleted
  /// from Mattermost's database. In that case the authors become the members, because no one else
  /// is known to have had access.
  private void directThread(JsonNode root, String location) throws IOException {
    Set<String> members = usernames(root.path("channel_members"));
    if (members.isEmpty()) {
      workspace.changed.add(
          "direct posts without a list of participants, now visible only to their authors",
          location);
      members.add(author(root));
      for (JsonNode reply : root.path("replies")) {
        members.add(author(reply));
      }
    }
    thread(direct(members), root, location);
  }

  /// @param members usernames or, in newer exports, objects with a username
  private Set<String> usernames(JsonNode members) throws ImportException {
    Set<String> usernames = new TreeSet<>();
    for (JsonNode member : members) {
      usernames.add(workspace.userKey(first(text(member), text(member, "username"), "unknown")));
    }
    return usernames;
  }

  private String author(JsonNode record) throws ImportException {
    return workspace.userKey(first(text(record, "user"), "unknown"));
  }

  private Channel direct(Set<String> usernames) throws ImportException {
    Channel channel = workspace.channel(Workspace.membersKey(usernames));
    channel.isListed = true;
    // With a single team, `~name` in a direct post can only mean a channel of that team.
    channel.team = teams.size() == 1 ? teams.keySet().iterator().next() : "";
    for (String username : usernames) {
      workspace.addMember(channel, username, false);
    }
    return channel;
  }

  private void thread(Channel channel, JsonNode root, String location) throws IOException {
    String key = post(channel, root, "", location);
    for (JsonNode reply : root.path("replies")) {
      post(channel, reply, key, location);
    }
  }

  /// Adds a post and returns its key.
  private String post(Channel channel, JsonNode post, String parent, String location)
      throws IOException {
    String key = Long.toString(++posts);
    JsonNode props = post.path("props");
    if (text(post, "type").startsWith("system_")) {
      workspace.skipped.add(Workspace.SKIPPED_EVENTS);
      return key;
    }
    if (!workspace.checkSize(post, location)) {
      return key;
    }
    String sender =
        is(props, "from_webhook")
            ? workspace.bot(
                first(
                    text(props, "override_username"),
                    text(props, "webhook_display_name"),
                    "webhook"))
            : author(post);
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
    if (is(props, MattermostWriter.BROADCAST)) {
      flags.add(Flag.BROADCAST);
    }
    List<Reaction> reactions = new ArrayList<>();
    for (String field : List.of("reactions", MattermostWriter.OWN_REACTIONS)) {
      for (JsonNode reaction : post.path(field)) {
        workspace.addReaction(reactions, text(reaction, "emoji_name"), author(reaction));
      }
    }
    workspace.skipped.add("users' bookmarks of messages", post.path("flagged_by").size());
    List<JsonNode> files = workspace.limitFiles(post.path("attachments").valueStream().toList());
    long micros = TimeUnit.MILLISECONDS.toMicros(post.path("create_at").asLong(0));
    workspace.add(
        new Post(
            channel.key,
            key,
            micros,
            sender,
            markup(channel, content(post)),
            parent,
            post.path("edit_at").asLong(0),
            flags,
            reactions,
            files.stream().map(this::file).toList()),
        location);
    return key;
  }

  /// Returns the message of a post, with the attachments and the card that an integration added.
  private static String content(JsonNode post) {
    String message = text(post, "message");
    if (text(post, "type").equals("me")) {
      message = "/me " + message.replaceFirst("(?s)^\\*(.*)\\*$", "$1");
    }
    JsonNode props = post.path("props");
    return Texts.lines(
        Stream.of(
                Stream.of(message),
                props.path("attachments").valueStream().map(SlackFormat::attachmentOf),
                Stream.of(text(props, "card")))
            .flatMap(parts -> parts));
  }

  private FileRef file(JsonNode attachment) {
    String path = Archive.normalize(text(attachment, "path"));
    return new FileRef(
        first(
            text(attachment, MattermostWriter.OWN_NAME), path.substring(path.lastIndexOf('/') + 1)),
        entry(path),
        "",
        0);
  }

  /// Returns the name of a file in the archive, or an empty string if it is missing.
  private String entry(String path) {
    String name = Archive.normalize(path);
    return Stream.of("data/" + name, name)
        .filter(archive::has)
        .findFirst()
        .map(archive::use)
        .orElse("");
  }

  private String markup(Channel channel, String text) {
    String plain = isOwn ? text : Texts.withEmoji(withPlainLinks(text));
    if (plain.indexOf('@') < 0 && plain.indexOf('~') < 0 && plain.indexOf('#') < 0) {
      return plain;
    }
    return Texts.inProse(
        plain,
        prose ->
            Texts.replace(
                MENTION, prose, it -> mention(channel.team, it.group(1).charAt(0), it.group(2))));
  }

  /// Replaces Markdown links with `label (address)`, which every client can display.
  private static String withPlainLinks(String text) {
    if (!text.contains("](")) {
      return text;
    }
    return Texts.outsideCode(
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

  /// Converts a possible mention to a reference. `word` may end with punctuation that is also legal
  /// in names, as in `thanks @anna.`, so it is also tried without its trailing punctuation.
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
        return Texts.reference('@', name, sigil + label) + word.substring(end);
      }
      if (sigil == (isOwn ? '#' : '~') && workspace.channels.containsKey(team + "/" + name)) {
        // If the mentioned channel turns out to be private, the post shows the channel's name as
        // the author typed it. This reveals nothing new, because the readers of the post have
        // already seen that name in Mattermost.
        return Texts.reference('#', name, sigil + label) + word.substring(end);
      }
      if (Character.isLetterOrDigit(word.charAt(end - 1))) {
        break;
      }
    }
    return sigil + word;
  }
}
