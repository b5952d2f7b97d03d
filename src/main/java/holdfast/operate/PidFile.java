package holdfast.operate;

import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.storage.sqlite.LockHolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// The process ID of a background server, stored in `server-N/pid` by `up` and `supervise`.
///
/// Operating systems reuse process IDs, so this class also verifies that the process with the
/// stored ID is still the server. It does not use the process's start time for that, because the
/// clock may be changed while servers run.
public final class PidFile {
  private final ServerConfig config;
  private final ServerId id;
  private final Path path;

  private PidFile(ServerConfig config, ServerId id) {
    this.config = config;
    this.id = id;
    this.path = config.directory(id).resolve("pid");
  }

  public static PidFile of(ServerConfig config, ServerId id) {
    return new PidFile(config, id);
  }

  public Path path() {
    return path;
  }

  public boolean exists() {
    return Files.exists(path);
  }

  /// Records `process`, atomically.
  public void write(ProcessHandle process) throws IOException {
    Path draft = path.resolveSibling("pid.new");
    Files.writeString(draft, process.pid() + "\n");
    Files.move(draft, path, StandardCopyOption.ATOMIC_MOVE);
  }

  public void delete() throws IOException {
    Files.deleteIfExists(path);
  }

  /// Returns the recorded process if it is alive and really is this server. The check ensures that
  /// callers never send a signal to an unrelated process that has reused the pid.
  public Optional<ProcessHandle> running() throws IOException {
    OptionalLong pid = recorded();
    if (pid.isEmpty()) {
      return Optional.empty();
    }
    Optional<ProcessHandle> process =
        ProcessHandle.of(pid.getAsLong()).filter(ProcessState::isRunning);
    return process.isPresent() && isThisServer(process.get()) ? process : Optional.empty();
  }

  /// Returns a process that uses the server's data directory but was not recorded here, for example
  /// one started by systemd.
  public Optional<LockHolder> startedElsewhere() throws IOException {
    return running().isPresent() ? Optional.empty() : LockHolder.of(config.directory(id));
  }

  private OptionalLong recorded() throws IOException {
    try {
      String pid = Files.readString(path).strip();
      return pid.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(pid));
    } catch (NoSuchFileException e) {
      return OptionalLong.empty();
    } catch (NumberFormatException e) {
      throw new IOException(path + ": not written by Holdfast; remove it", e);
    }
  }

  /// Returns true if `process` is the server that this pid file belongs to. Two conditions must
  /// hold. The command line must contain the server's number. In addition, the process must hold
  /// the lock on the data directory, or have been started with the same config file. If the command
  /// line is unavailable, holding the lock is enough.
  private boolean isThisServer(ProcessHandle process) throws IOException {
    Optional<LockHolder> user = LockHolder.of(config.directory(id));
    boolean hasLock = user.isPresent() && user.get().isProcess(process.pid());
    Optional<List<String>> words = process.info().arguments().map(Arrays::asList);
    // The JDK reports no arguments for a process whose command line is very long.
    return words.isPresent()
        ? namesThisServer(words.get()) && (hasLock || namesThisFile(words.get()))
        : hasLock;
  }

  private boolean namesThisServer(List<String> words) {
    int at = words.indexOf("server");
    return at > 0
        && at + 1 < words.size()
        && words.get(at + 1).equals(id.toString())
        && words.subList(0, at).stream().anyMatch(word -> word.contains("oldfast"));
  }

  /// Returns true unless the command line names a different config file. The server's number alone
  /// is not enough, because another cluster may have a server with the same number. Servers started
  /// by `up` always have `--config` on their command line.
  private boolean namesThisFile(List<String> words) throws IOException {
    int at = words.indexOf("--config");
    if (at < 0 || at + 1 >= words.size()) {
      return true;
    }
    Path file = Path.of(words.get(at + 1));
    return file.equals(config.file().toAbsolutePath())
        || (Files.exists(file) && Files.isSameFile(file, config.file()));
  }
}
