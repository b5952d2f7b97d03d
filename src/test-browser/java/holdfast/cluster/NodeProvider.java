package holdfast.cluster;

import holdfast.util.Processes;
import holdfast.util.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// The OpenID provider `oidc-provider` from npm, in a process of its own. See `provider.js`.
final class NodeProvider implements AutoCloseable {
  static final String SECRET = "a secret with: spaces + signs";

  private static final Path SCRIPT = Path.of("src/test-browser/oidc-provider/provider.js");

  /// Where `.ci/run` installs the package.
  private static final Path INSTALLED = Path.of("target/oidc-provider");

  private final Process process;
  private final Path output;

  /// Skips the test unless Node and the package are installed.
  static void require() {
    Programs.require("node");
    if (!Files.isDirectory(INSTALLED.resolve("node_modules/oidc-provider"))) {
      throw Programs.missing("oidc-provider is not in " + INSTALLED + "; .ci/run installs it");
    }
  }

  NodeProvider(int port, String redirectUri, Path output) throws IOException {
    this.output = output;
    // A script on the standard input imports packages from the working directory.
    ProcessBuilder node =
        new ProcessBuilder(Programs.require("node").toString(), "--input-type=module")
            .directory(INSTALLED.toFile())
            .redirectInput(SCRIPT.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    node.environment()
        .putAll(
            Map.of(
                "PORT",
                Integer.toString(port),
                "REDIRECT_URI",
                redirectUri,
                "CLIENT_SECRET",
                SECRET));
    process = Processes.start(node);
  }

  /// Waits until the provider has printed `line`.
  void await(String line) throws InterruptedException {
    ServerProcesses.await("the provider: " + line, () -> Files.readAllLines(output).contains(line));
  }

  /// Returns the redeemed codes and the tokens issued for them.
  List<String> issued() throws IOException {
    return Files.readAllLines(output).stream()
        .filter(line -> line.startsWith("issued "))
        .map(line -> line.substring("issued ".length()))
        .toList();
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
