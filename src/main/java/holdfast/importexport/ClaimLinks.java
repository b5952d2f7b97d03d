package holdfast.importexport;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ImportAdmin;
import holdfast.util.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Issues the links with which imported users take over their accounts.
public final class ClaimLinks {
  private static final int CODE_BYTES = 16;

  private final Cluster cluster;
  private final String webUrl;

  public ClaimLinks(Cluster cluster) throws IOException, InterruptedException {
    this.cluster = cluster;
    this.webUrl = cluster.hello().linkOrigin().orElse("");
  }

  /// Issues and returns a claim link. Any earlier link for the account becomes invalid.
  public String issue(String username) throws IOException, InterruptedException {
    String link = newLink(username);
    activate(username, link);
    return link;
  }

  /// Issues links for `usernames`, and adds them to `file`. The file is written before the links
  /// are activated, so that a crash cannot lose a valid link.
  void issueAll(List<String> usernames, Path file) throws IOException, InterruptedException {
    Map<String, String> links = new TreeMap<>();
    if (Files.exists(file)) {
      Files.readAllLines(file).stream()
          .map(line -> line.split("\t", 2))
          .filter(cells -> cells.length == 2)
          .forEach(cells -> links.put(cells[0], cells[1]));
    }
    usernames.forEach(username -> links.put(username, newLink(username)));
    StringBuilder content = new StringBuilder();
    links.forEach(
        (username, link) -> content.append(username).append('\t').append(link).append('\n'));
    DurableFiles.replace(file, content.toString().getBytes(StandardCharsets.UTF_8));
    for (String username : usernames) {
      activate(username, links.get(username));
    }
  }

  private String newLink(String username) {
    byte[] code = new byte[CODE_BYTES];
    new SecureRandom().nextBytes(code);
    return webUrl + "/#/claim/" + username + "/" + HexFormat.of().formatHex(code);
  }

  private void activate(String username, String link) throws IOException, InterruptedException {
    cluster.write(
        new ImportAdmin.IssueClaim(PLAIN, username, link.substring(link.lastIndexOf('/') + 1)));
  }
}
