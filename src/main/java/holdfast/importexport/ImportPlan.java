package holdfast.importexport;

import static holdfast.api.RequestHeader.PLAIN;
import static holdfast.importexport.Archive.first;
import static holdfast.importexport.NameTable.EXISTING;
import static holdfast.importexport.NameTable.NEW;
import static holdfast.importexport.NameTable.PERSON;
import static holdfast.importexport.NameTable.PRIVATE;
import static holdfast.importexport.NameTable.PUBLIC;
import static holdfast.importexport.NameTable.ROOM;
import static holdfast.importexport.NameTable.SKIP;
import static holdfast.importexport.NameTable.WITH_OWNER;

import holdfast.api.ImportAdmin;
import holdfast.api.ImportAdmin.ImportAccount;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload.ImportItem;
import holdfast.api.OkPayload.ImportName;
import holdfast.chat.model.Room;
import holdfast.chat.model.Webhook;
import holdfast.importexport.NameTable.Row;
import holdfast.importexport.Workspace.Access;
import holdfast.importexport.Workspace.Channel;
import holdfast.importexport.Workspace.Person;
import holdfast.importexport.Workspace.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Maps each person and channel of an export to an account or a conversation. Accounts and
/// conversations created by an earlier run keep their names. All other names come from the
/// operator's [NameTable] or, until that table exists, from the export. If the cluster does not
/// allow what the table says, there is no plan.
final class ImportPlan {
  private static final int REAL_NAME_CHARACTERS_MAX = 48;
  private static final int TITLE_CHARACTERS_MAX = 80;
  private static final int TOPIC_CHARACTERS_MAX = 512;

  final long source;

  /// The planned accounts, by person key.
  final Map<String, ImportAccount> accounts = new LinkedHashMap<>();

  /// The planned conversations, by channel key.
  final Map<String, Conversation> conversations = new LinkedHashMap<>();

  /// The state of the cluster before this run.
  final Cluster.Status before;

  final Findings skipped = new Findings();
  final Findings changed = new Findings();

  private final Workspace workspace;
  private final Cluster cluster;
  private final NameTable table;
  private final String owner;

  /// The names that this plan has assigned: usernames, `#room` names and, for direct conversations,
  /// pairs of usernames.
  private final Set<String> assigned = new HashSet<>();

  /// The highest numeric suffix tried so far for each name. The search for a free name resumes
  /// there, so many identical names take linear rather than quadratic time.
  private final Map<String, Integer> suffixes = new HashMap<>();

  private final Map<String, String> roomNames = new HashMap<>();

  /// @param creation an `ImportRoom` or an `ImportDirect`
  /// @param members the members who are not owners
  record Conversation(
      long item, String name, ImportAdmin creation, List<String> owners, List<String> members) {}

  /// Computes the plan.
  ///
  /// @param abandoned the usernames that an abandoned import created, by person key
  ImportPlan(
      Workspace workspace,
      Cluster cluster,
      Cluster.Status before,
      Map<String, String> abandoned,
      NameTable table,
      String owner)
      throws IOException, InterruptedException {
    this.workspace = workspace;
    this.cluster = cluster;
    this.table = table;
    this.owner = owner;
    source = workspace.source();
    this.before = before;
    assigned.add(NameSyntax.fold(cluster.hello().cluster()));
    planAccounts(abandoned);
    if (accounts.values().stream().anyMatch(it -> it.username().equals(owner) && it.external())) {
      throw new ImportException("--owner %s is a guest, who cannot own rooms", owner);
    }
    if (accounts.values().stream().noneMatch(it -> it.username().equals(owner) && !it.disabled())
        && !(NameSyntax.account(owner).isPresent() && cluster.lookUp(owner).person())) {
      throw new ImportException(
          "--owner %s is neither an active user in the export nor an account in the cluster",
          owner);
    }
    planConversations();
  }

  /// Returns the id of an imported item, such as an account or a conversation. Clusters store these
  /// ids, so the formula must not change.
  static long item(long source, String kind, String key) {
    return Workspace.hash(source + " " + kind + " " + key);
  }

  private long item(String kind, String key) {
    return item(source, kind, key);
  }

  private Optional<String> created(String kind, String key) {
    return Optional.ofNullable(before.items().get(item(kind, key))).map(ImportItem::name);
  }

  private boolean take(String name) throws IOException, InterruptedException {
    return !NameSyntax.isReserved(name) && assigned.add(name) && !cluster.lookUp(name).taken();
  }

  private String freeName(String prefix, String slug) throws IOException, InterruptedException {
    String stem = Texts.cut(slug, NameSyntax.LENGTH_MAX);
    String name;
    do {
      int number = suffixes.merge(prefix + stem, 1, Integer::sum);
      name = prefix + Texts.numbered(stem, NameSyntax.LENGTH_MAX, number);
    } while (!take(name));
    return name;
  }

  private void planAccounts(Map<String, String> abandoned)
      throws IOException, InterruptedException {
    List<Person> people = workspace.people.values().stream().distinct().toList();
    Map<Person, String> names = new HashMap<>();
    Set<Person> existing = new HashSet<>();
    for (Person person : people) {
      Optional<String> created = created(PERSON, person.key());
      Optional<Row> row = table.row(PERSON, person.key());
      Optional<String> left =
          Optional.ofNullable(abandoned.get(person.key()))
              .filter(name -> row.isEmpty() || row.get().name().equals(name));
      if (person.isBot()) {
        names.put(person, person.key());
      } else if (created.isPresent()) {
        names.put(person, unchanged(row, created.get()));
      } else if (table.lacks(PERSON, person.key())) {
        throw new ImportException(
            "%s has no row for the user %s, and users cannot be left out; restore the row, or delete the file to have it generated again",
            table.file(), Texts.line(person.handle(), NameSyntax.LENGTH_MAX));
      } else if (left.isPresent() && cluster.lookUp(left.get()).person()) {
        names.put(person, left.get());
        existing.add(person);
      } else if (row.isPresent()) {
        names.put(person, checked(row.get()));
        if (row.get().setting().equals(EXISTING)) {
          existing.add(person);
        }
      }
    }
    // First assign the usernames that can be kept as they are. Otherwise a generated name such as
    // `anna-2` could take one of them.
    for (Person person : people) {
      Optional<String> same = NameSyntax.account(person.handle());
      if (!names.containsKey(person) && same.isPresent() && take(same.get())) {
        names.put(person, same.get());
      }
    }
    for (Person person : people) {
      String username =
          names.containsKey(person)
              ? names.get(person)
              : freeName("", first(Texts.slug(person.handle()), Texts.slug(person.name()), "user"));
      planAccount(person, username, existing.contains(person));
    }
  }

  private void planAccount(Person person, String username, boolean isExisting) {
    boolean isMerged =
        table
            .row(PERSON, person.key())
            .filter(row -> row.setting().equals(EXISTING) && row.name().equals(username))
            .isPresent();
    String name = person.name().replaceAll("[@\uFF20\uFE6B]", " ");
    accounts.put(
        person.key(),
        new ImportAccount(
            PLAIN,
            source,
            item(PERSON, person.key()),
            username,
            shortened(Texts.line(name, Integer.MAX_VALUE), REAL_NAME_CHARACTERS_MAX, username),
            person.status().isDisabled() && !isMerged,
            isExisting || created(PERSON, person.key()).isPresent(),
            Optional.empty(),
            person.status().isGuest() && !isMerged));
    if (person.isBot()) {
      return;
    }
    table.propose(PERSON, person.key(), person.handle() + " " + person.name(), username, NEW);
    if (!username.equalsIgnoreCase(person.handle())) {
      changed.add("usernames", person.handle() + " is now " + username);
    }
    if (person.status() == Status.GUEST && !isMerged) {
      changed.list("guests who become external accounts, limited to their rooms", username);
    }
  }

  /// Truncates a text to `max` characters, and reports the change if the text was too long.
  ///
  /// @param of the name of the affected account or room, for the report
  private String shortened(String text, int max, String of) {
    String kept = Texts.cut(text, max);
    if (!kept.equals(text)) {
      changed.add("real names, titles and topics that were shortened", of);
    }
    return kept;
  }

  private String checked(Row row) throws IOException, InterruptedException {
    if (row.setting().equals(EXISTING) && !cluster.lookUp(row.name()).person()) {
      throw new ImportException(
          "%s: the cluster has no account named %s", row.location(), row.name());
    }
    if (row.setting().equals(NEW) && !take(row.name())) {
      throw new ImportException(
          "%s: the username %s is taken; choose another name or, if that account belongs to the same user, change `new` to `existing` in this line",
          row.location(), row.name());
    }
    return row.name();
  }

  /// Returns the name that an earlier run gave to an account or room, which `row` must not change.
  private static String unchanged(Optional<Row> row, String created) throws ImportException {
    if (row.isPresent() && !row.get().name().equals(created.replaceFirst("^#", ""))) {
      throw new ImportException(
          "%s: this was already imported as %s, and cannot be renamed; enter that name again",
          row.get().location(), created);
    }
    return created;
  }

  private void planConversations() throws IOException, InterruptedException {
    List<Channel> rooms = new ArrayList<>();
    for (Channel channel : workspace.channels.values()) {
      boolean isWanted = channel.hasPosts || (channel.isListed && !channel.name.isEmpty());
      if (isWanted && leaveOut(channel)) {
        continue;
      }
      if (isWanted && !planDirect(channel)) {
        rooms.add(channel);
        nameAsDecided(channel);
      } else if (!channel.topic.isBlank()) {
        skipped.add("topics of direct conversations");
      }
    }
    for (Channel channel : rooms) {
      boolean isOpen = channel.access == Access.EVERYBODY && !channel.isArchived;
      if (channel.isGeneral
          && isOpen
          && !roomNames.containsKey(channel.key)
          && takeRoom(Room.GENERAL, true)) {
        roomNames.put(channel.key, Room.GENERAL);
      }
    }
    for (Channel channel : rooms) {
      Optional<String> same = NameSyntax.account(channel.name).map(name -> "#" + name);
      if (!roomNames.containsKey(channel.key) && same.isPresent() && take(same.get())) {
        roomNames.put(channel.key, same.get());
      }
    }
    for (Channel channel : rooms) {
      if (!roomNames.containsKey(channel.key)) {
        roomNames.put(channel.key, freeName("#", slug(channel)));
      }
    }
    for (Channel channel : rooms) {
      planRoom(channel, roomNames.get(channel.key));
    }
  }

  /// Returns whether the table leaves a channel out, and reports it. A direct conversation needs no
  /// row, because it can turn into a room after the table was written.
  private boolean leaveOut(Channel channel) throws ImportException {
    Optional<String> created = created(ROOM, channel.key);
    boolean isLeftOut =
        table
            .row(ROOM, channel.key)
            .map(row -> row.setting().equals(SKIP))
            .orElse(
                (table.lacks(ROOM, channel.key) && !isDirect(channel))
                    || (channel.isStray && created.isEmpty()));
    if (isLeftOut && created.isPresent()) {
      throw new ImportException(
          "%s leaves out %s, which an earlier run has already created; restore its row or, if that run did not finish, run `import --abandon`",
          table.file(), created.get());
    }
    if (isLeftOut && channel.isStray) {
      table.propose(ROOM, channel.key, label(channel), "#" + slug(channel), SKIP);
      skipped.list(
          "directories that match no channel (`private` in the table of names imports one for its authors)",
          label(channel));
    } else if (isLeftOut) {
      skipped.list("channels that the table of names leaves out", label(channel));
    }
    return isLeftOut;
  }

  /// Assigns the name that an earlier run or the table has given to a room, if any.
  private void nameAsDecided(Channel channel) throws IOException, InterruptedException {
    Optional<Row> row = table.row(ROOM, channel.key);
    Optional<String> created = created(ROOM, channel.key);
    boolean isPublic = row.filter(it -> it.setting().equals(PUBLIC)).isPresent();
    if (created.isPresent()) {
      roomNames.put(channel.key, unchanged(row, created.get()));
      if (row.isPresent()
          && cluster.lookUp(created.get()).isPrivate().equals(Optional.of(isPublic))) {
        throw new ImportException(
            "%s: %s was already imported, and is %s; enter that setting or, if that import did not finish, run `import --abandon`",
            row.get().location(), created.get(), isPublic ? PRIVATE : PUBLIC);
      }
    } else if (row.isPresent()) {
      String name = "#" + row.get().name();
      if (!takeRoom(name, isPublic && !channel.isArchived)) {
        throw new ImportException(
            "%s: the name %s is taken; choose another name. Only a public %s without messages can receive a channel, which must be public and not archived",
            row.get().location(), name, Room.GENERAL);
      }
      roomNames.put(channel.key, name);
    }
  }

  /// Takes the name of a new room or, if `mayExist`, that of a room that can receive a history.
  private boolean takeRoom(String name, boolean mayExist) throws IOException, InterruptedException {
    ImportName found = cluster.lookUp(name);
    boolean isReused = mayExist && found.vacant();
    if ((found.taken() && !isReused) || !assigned.add(name)) {
      return false;
    }
    if (isReused) {
      changed.list(
          "existing rooms that receive a channel, and keep their owners and members", name);
    }
    return true;
  }

  private String slug(Channel channel) {
    String wanted =
        channel.name.isEmpty()
            ? String.join("-", usernames(channel.members)).replace(Webhook.SUFFIX, "")
            : channel.name;
    return Texts.cut(
        first(Texts.slug(wanted), Texts.slug("room-" + channel.key)), NameSyntax.LENGTH_MAX);
  }

  private String label(Channel channel) {
    return first(channel.title, channel.name, String.join(", ", usernames(channel.members)));
  }

  /// Returns whether a channel is the conversation of one or two users.
  private boolean isDirect(Channel channel) {
    return channel.name.isEmpty()
        && !channel.members.isEmpty()
        && channel.members.size() <= 2
        && channel.members.stream()
            .allMatch(
                key -> workspace.people.containsKey(key) && !workspace.people.get(key).isBot());
  }

  /// Plans the import of a channel as a direct conversation. Returns false if the channel must
  /// become a room, for example because its users already have a direct conversation.
  private boolean planDirect(Channel channel) throws IOException, InterruptedException {
    if (!isDirect(channel)) {
      return false;
    }
    List<String> pair = usernames(channel.members);
    String name = pair.getFirst() + " " + pair.getLast();
    Optional<String> created = created(ROOM, channel.key);
    if (created.isPresent() ? created.get().startsWith("#") : !take(name)) {
      return false;
    }
    assigned.add(name);
    long item = item(ROOM, channel.key);
    ImportAdmin creation =
        new ImportAdmin.ImportDirect(PLAIN, source, item, pair.getFirst(), pair.getLast());
    conversations.put(channel.key, new Conversation(item, name, creation, List.of(), List.of()));
    return true;
  }

  private void planRoom(Channel channel, String name) throws ImportException {
    Optional<Row> row = table.row(ROOM, channel.key);
    String setting =
        row.map(Row::setting).orElse(channel.access == Access.EVERYBODY ? PUBLIC : PRIVATE);
    if (channel.access == Access.NOBODY && setting.equals(PUBLIC)) {
      throw new ImportException(
          "%s: a private channel cannot be imported as `public`; the room's owner can make it public after the import",
          row.orElseThrow().location());
    }
    List<String> members = new ArrayList<>(usernames(active(channel.members)));
    List<String> owners = new ArrayList<>(usernames(possibleOwners(channel.owners)));
    List<String> heirs = usernames(possibleOwners(channel.members));
    reportAccess(channel, name, setting, members.size());
    boolean mayOwn = setting.equals(PUBLIC) || members.contains(owner);
    if (!owners.contains(owner) && (setting.equals(WITH_OWNER) || (owners.isEmpty() && mayOwn))) {
      owners.add(owner);
    } else if (owners.isEmpty() && !heirs.isEmpty()) {
      owners.add(heirs.getFirst());
    }
    members.removeAll(new HashSet<>(owners));
    long item = item(ROOM, channel.key);
    String title =
        name.equals("#" + channel.title)
            ? ""
            : shortened(Texts.line(channel.title, Integer.MAX_VALUE), TITLE_CHARACTERS_MAX, name);
    String topic = shortened(resolve(channel.topic, channel, changed), TOPIC_CHARACTERS_MAX, name);
    boolean isGroup = channel.name.isEmpty();
    ImportAdmin creation =
        new ImportAdmin.ImportRoom(
            PLAIN,
            source,
            item,
            name,
            title,
            topic,
            !setting.equals(PUBLIC),
            channel.isArchived,
            isGroup);
    conversations.put(channel.key, new Conversation(item, name, creation, owners, members));
    if (isDirect(channel)) {
      changed.list("direct conversations that become groups, because they exist already", name);
      return;
    }
    table.propose(ROOM, channel.key, label(channel), name, setting);
    if (!isGroup && !name.equalsIgnoreCase("#" + channel.name)) {
      changed.list("names of channels", channel.name + " is now " + name);
    }
  }

  private void reportAccess(Channel channel, String name, String setting, int members) {
    skipped.add(
        "memberships of bots, and of deactivated or unknown users",
        channel.members.size() - active(channel.members).size());
    if (channel.access == Access.TEAM && !setting.equals(PUBLIC)) {
      changed.list(
          "public channels of invite-only teams, now private (`public` in the table of names opens one)",
          name);
    }
    if (members == 0 && setting.equals(PRIVATE)) {
      changed.list(
          "private rooms without members, which nobody can read (`private+owner` in the table of names adds the --owner)",
          name);
    } else if (members == 0) {
      changed.list("rooms without members, which only the --owner joins", name);
    }
  }

  private List<String> active(Collection<String> people) {
    return people.stream()
        .filter(key -> workspace.people.containsKey(key) && !workspace.people.get(key).isBot())
        .filter(key -> !accounts.get(key).disabled())
        .toList();
  }

  private List<String> possibleOwners(Collection<String> people) {
    return active(people).stream().filter(key -> !accounts.get(key).external()).toList();
  }

  /// Returns the usernames for the person keys in `people`, sorted. Skips keys that are not in the
  /// workspace.
  private List<String> usernames(Collection<String> people) {
    return people.stream()
        .filter(workspace.people::containsKey)
        .map(this::username)
        .distinct()
        .sorted()
        .toList();
  }

  /// Returns the e-mail addresses that belong to exactly one enabled account. The servers cannot
  /// decide that alone: once all but one of the accounts are claimed, a shared address looks
  /// unique.
  Set<String> claimingEmails() {
    Map<String, Set<String>> users = new HashMap<>();
    accounts.forEach((key, account) -> {
      if (!account.disabled() && workspace.emails.containsKey(key)) {
        users
            .computeIfAbsent(NameSyntax.foldEmail(workspace.emails.get(key)), _ -> new HashSet<>())
            .add(account.username());
      }
    });
    return workspace.emails.values().stream()
        .filter(email -> email.contains("@"))
        .filter(email -> users.getOrDefault(NameSyntax.foldEmail(email), Set.of()).size() == 1)
        .collect(Collectors.toSet());
  }

  String username(String person) {
    return accounts.get(workspace.people.get(person).key()).username();
  }

  /// Replaces the user and channel references in `text` with their names in the cluster.
  ///
  /// @param in the channel that contains the text
  String resolve(String text, Channel in, Findings findings) {
    return Texts.resolve(
        text,
        (sigil, key) -> {
          if (sigil == '@') {
            return Optional.of(key)
                .filter(workspace.people::containsKey)
                .map(person -> "@" + username(person));
          }
          Optional<String> room =
              Optional.ofNullable(
                      workspace.channels.getOrDefault(
                          in.team + "/" + key, workspace.channels.get(key)))
                  .filter(mentioned -> isKnownToReaders(mentioned, in))
                  .map(mentioned -> roomNames.get(mentioned.key));
          if (room.isEmpty()) {
            findings.add(
                "channel mentions that were not converted to room names, because the channel is private or missing");
          }
          return room;
        });
  }

  /// Returns true if everyone who could read the channel `in`, which contains the mention, also had
  /// access to the channel `mentioned`. If so, showing the name of `mentioned` reveals nothing new.
  private static boolean isKnownToReaders(Channel mentioned, Channel in) {
    if (mentioned.access == Access.EVERYBODY) {
      return true;
    }
    return switch (in.access) {
      case EVERYBODY -> false;
      case TEAM -> mentioned.access == Access.TEAM && mentioned.team.equals(in.team);
      case NOBODY ->
          (mentioned.access == Access.TEAM && mentioned.team.equals(in.team))
              || (!in.members.isEmpty() && mentioned.members.containsAll(in.members))
              || mentioned.key.equals(in.key);
    };
  }
}
