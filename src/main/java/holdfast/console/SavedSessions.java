package holdfast.console;

import static com.fasterxml.jackson.annotation.Nulls.AS_EMPTY;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonSetter;
import holdfast.api.IndexToken;
import holdfast.api.NameSyntax;
import holdfast.client.HostPort;
import holdfast.console.SavedSessions.Saved;
import holdfast.console.SavedSessions.Unsent;
import holdfast.console.SavedSessions.Withdrawn;
import holdfast.util.Directories;
import holdfast.util.OwnerOnly;
import holdfast.util.TextFile;
import holdfast.util.UserDirectories;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/// The saved sessions of the local user: one file per cluster and account, readable only by its
/// owner. A file holds the token, the last open conversation, the drafts, and messages that may not
/// have been sent or were withdrawn. Without the file, the console prompts for the password.
///
/// Several consoles of one account can share a file, because each writes only its own changes.
final class SavedSessions {
  private static final JsonMapper JSON = new JsonMapper();
  private static final String SUFFIX = ".json";

  /// Suffix of the file that lists a cluster's last known servers, one per line.
  private static final String SERVERS = ".servers";

  private final Path directory;
  private final List<String> servers;
  private final String cluster;

  /// Is told where a file that cannot be parsed was moved.
  private volatile Consumer<String> warnings = _ -> {};

  /// An outgoing message that has not been acknowledged.
  ///
  /// @param text the text, or the absolute path of a file
  /// @param replyTo the seq of the message that it replies to, or 0 if there is none
  /// @param requestId the ID that makes resending idempotent, or an empty string if the message was
  ///   rejected
  /// @param since the `since` field of the request that sent the message (see `RequestIdentity`);
  ///   may be empty
  /// @param kind absent in files from before 1.5
  record Unsent(
      String conversation,
      String text,
      long replyTo,
      long time,
      String requestId,
      String since,
      Kind kind) {
    enum Kind {
      TEXT,
      /// A text that waits for a check by [NameLookups] or [AllMentionCheck].
      UNCHECKED,
      FILE
    }

    Unsent {
      checkConversation(conversation);
      Objects.requireNonNull(text);
      Objects.requireNonNull(requestId);
      Objects.requireNonNull(since);
      kind = Objects.requireNonNullElse(kind, Kind.TEXT);
    }

    Unsent withRequestId(String newRequestId, String newSince) {
      return new Unsent(conversation, text, replyTo, time, newRequestId, newSince, kind);
    }

    Unsent checked() {
      return new Unsent(conversation, text, replyTo, time, requestId, since, Kind.TEXT);
    }

    /// Returns true if `other` is this message, perhaps at another attempt to send it.
    boolean isSame(Unsent other) {
      return other.withRequestId(requestId, since).equals(this);
    }
  }

  /// A message that the user withdrew before its outcome was known. Its text is never saved.
  ///
  /// @param since as in [Unsent]. It is absent in files from before 1.5, so the message may be of
  ///   any age.
  record Withdrawn(String conversation, String requestId, String since) {
    private static final String START_OF_LOG = IndexToken.text("0".repeat(32), 0);

    Withdrawn {
      checkConversation(conversation);
      Objects.requireNonNull(requestId);
      since = Objects.requireNonNullElse(since, START_OF_LOG);
      if (!since.isEmpty()) {
        IndexToken.check("since", since);
      }
    }
  }

  private static void checkConversation(String name) {
    if (NameSyntax.conversation(name).isEmpty()) {
      throw new IllegalArgumentException("not a conversation: " + name);
    }
  }

  /// The content of a session file.
  ///
  /// @param token signs in without a password
  /// @param conversation the conversation that was open, or an empty string
  /// @param drafts partly typed lines by conversation
  /// @param unsent unacknowledged messages
  /// @param withdrawn the messages that no server has withdrawn yet; absent in files from before
  ///   1.4
  record Saved(
      String username,
      String token,
      String conversation,
      Map<String, String> drafts,
      List<Unsent> unsent,
      @JsonSetter(nulls = AS_EMPTY) List<Withdrawn> withdrawn) {
    Saved {
      Objects.requireNonNull(username);
      Objects.requireNonNull(token);
      if (!conversation.isEmpty()) {
        checkConversation(conversation);
      }
      drafts = Map.copyOf(drafts);
      unsent = List.copyOf(unsent);
      withdrawn = List.copyOf(withdrawn);
    }

    static Saved empty(String username) {
      return new Saved(username, "", "", Map.of(), List.of(), List.of());
    }

    /// Returns a copy of this session to which the differences between `before` and `now` have been
    /// applied.
    private Saved changed(Saved before, Saved now) {
      Map<String, String> allDrafts = new HashMap<>(drafts);
      before.drafts.keySet().stream()
          .filter(name -> !now.drafts.containsKey(name))
          .forEach(allDrafts::remove);
      now.drafts.forEach((name, text) -> {
        if (!text.equals(before.drafts.get(name))) {
          allDrafts.put(name, text);
        }
      });
      List<Withdrawn> allWithdrawn = changed(withdrawn, before.withdrawn, now.withdrawn);
      // Another console may still list a withdrawn message as unsent.
      List<Unsent> allUnsent =
          changed(unsent, before.unsent, now.unsent).stream()
              .filter(one ->
                  allWithdrawn.stream().noneMatch(gone -> gone.requestId.equals(one.requestId)))
              .toList();
      return new Saved(
          now.username, now.token, now.conversation, allDrafts, allUnsent, allWithdrawn);
    }

    private static <T> List<T> changed(List<T> present, List<T> before, List<T> now) {
      Set<T> all = new LinkedHashSet<>(present);
      before.stream().filter(one -> !now.contains(one)).forEach(all::remove);
      now.stream().filter(one -> !before.contains(one)).forEach(all::add);
      return List.copyOf(all);
    }
  }

  /// @param servers the configured servers, which identify the cluster
  SavedSessions(Path directory, List<HostPort> servers) {
    this.directory = directory;
    this.servers = servers.stream().map(HostPort::toString).sorted().toList();
    this.cluster =
        knownCluster()
            .orElseGet(() -> Integer.toHexString(String.join(" ", this.servers).hashCode()));
  }

  /// Looks for a saved cluster that has a server in common with `servers`, and returns the prefix
  /// of its file names. One common server is enough to identify the cluster, because its servers
  /// are added and replaced one at a time.
  private Optional<String> knownCluster() {
    if (!Files.isDirectory(directory)) {
      return Optional.empty();
    }
    try {
      return Directories.list(directory).stream()
          .filter(file -> file.getFileName().toString().endsWith(SERVERS))
          .filter(this::sharesServer)
          .max(Comparator.comparing(SavedSessions::changed))
          .map(file -> file.getFileName().toString())
          .map(name -> name.substring(0, name.length() - SERVERS.length()));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private boolean sharesServer(Path file) {
    try {
      return !Collections.disjoint(servers, List.of(TextFile.read(file).split("\n", -1)));
    } catch (IOException e) {
      return false;
    }
  }

  /// Returns the sessions of the current user, in `$XDG_STATE_HOME/holdfast` (by default under
  /// `~/.local/state`).
  static SavedSessions ofUser(Map<String, String> environment, List<HostPort> servers) {
    return new SavedSessions(UserDirectories.state(environment), servers);
  }

  void warnTo(Consumer<String> output) {
    warnings = output;
  }

  private Path file(String username) {
    return file(username, SUFFIX);
  }

  private Path file(String username, String suffix) {
    return directory.resolve(cluster + "-" + username + suffix);
  }

  /// Records that this console uses an account's session, until the result is closed.
  SessionUse use(String username) throws IOException {
    OwnerOnly.createDirectories(directory);
    return new SessionUse(file(username, ".open"));
  }

  /// Returns the session of an account, or the most recently used session if `username` is empty.
  Optional<Saved> find(String username) {
    try {
      return username.isEmpty() ? newest() : read(file(username));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private Optional<Saved> newest() throws IOException {
    Optional<Path> last = files().stream().max(Comparator.comparing(SavedSessions::changed));
    return last.isPresent() ? read(last.get()) : Optional.empty();
  }

  private List<Path> files() throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    return Directories.list(directory).stream()
        .filter(file -> file.getFileName().toString().startsWith(cluster + "-"))
        .filter(file -> file.getFileName().toString().endsWith(SUFFIX))
        .toList();
  }

  /// Moves the sessions that were saved under an account's former names into its own.
  void adoptAliases(String username, Predicate<String> isAlias) throws IOException {
    for (Path file : files()) {
      String base = file.getFileName().toString();
      String name = base.substring(cluster.length() + 1, base.length() - SUFFIX.length());
      if (name.equals(username) || !isAlias.test(name)) {
        continue;
      }
      Optional<Saved> old = read(file);
      if (old.isPresent()) {
        Saved one = old.get();
        change(
            Saved.empty(username),
            new Saved(
                username, one.token, one.conversation, one.drafts, one.unsent, one.withdrawn));
        delete(name);
      }
    }
  }

  private static FileTime changed(Path file) {
    try {
      return Files.getLastModifiedTime(file);
    } catch (IOException e) {
      return FileTime.fromMillis(0);
    }
  }

  /// Reads a session. A file that cannot be parsed is set aside, because it may have the only copy
  /// of unsent messages.
  private Optional<Saved> read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      Saved saved = JSON.readValue(in, Saved.class);
      if (saved != null
          && file.getFileName().toString().equals(cluster + "-" + saved.username() + SUFFIX)) {
        return Optional.of(saved);
      }
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (JacksonException e) {
      // The file is corrupt, or was edited by hand.
    }
    Path aside = Files.createTempFile(directory, file.getFileName() + ".", ".unreadable");
    Files.move(file, aside, StandardCopyOption.ATOMIC_MOVE);
    warnings.accept(
        "Your saved session cannot be read. It may contain drafts and unsent messages, and was moved to "
            + aside);
    return Optional.empty();
  }

  /// Writes what has changed from `before` to `now`.
  void change(Saved before, Saved now) throws IOException {
    OwnerOnly.createDirectories(directory);
    Path guard = file(now.username(), ".lock");
    OwnerOnly.createFile(guard);
    try (FileChannel channel = FileChannel.open(guard, StandardOpenOption.WRITE);
        FileLock _ = channel.lock()) {
      write(read(file(now.username())).map(present -> present.changed(before, now)).orElse(now));
    }
  }

  /// Writes the session atomically.
  private void write(Saved session) throws IOException {
    Path next = directory.resolve(cluster + "-" + session.username() + ".new");
    write(file(session.username()), next, JSON.writeValueAsBytes(session));
    Path known = directory.resolve(cluster + SERVERS);
    String all = String.join("\n", servers);
    if (!Files.exists(known) || !TextFile.read(known).equals(all)) {
      write(known, next, all.getBytes(UTF_8));
    }
  }

  private static void write(Path file, Path next, byte[] content) throws IOException {
    Files.deleteIfExists(next);
    try (OutputStream out = OwnerOnly.newFile(next)) {
      out.write(content);
    }
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }

  void delete(String username) throws IOException {
    if (read(file(username)).isPresent()) {
      Files.deleteIfExists(file(username));
    }
  }
}
