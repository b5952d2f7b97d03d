package holdfast.importexport;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ImportAdmin;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
    activate(username, link, Optional.empty());
    return link;
  }

  /// Issues links, and adds them to `file`, with the username and the e-mail address. The file is
  /// written before the links are activated, so that a crash cannot lose a valid link.
  ///
  /// @param emails the users' e-mail addresses or empty strings, by username
  /// @param claiming those of the addresses that may claim their accounts
  void issueAll(Map<String, String> emails, Set<String> claiming, Path file)
      throws IOException, InterruptedException {
    Map<String, List<String>> rows = new TreeMap<>();
    for (TableFile.Line line : TableFile.parse(file, TableFile.text(file), '\t')) {
      rows.put(line.cell(0), line.cells());
    }
    emails.forEach(
        (username, email) -> rows.put(username, List.of(username, newLink(username), email)));
    TableFile.write(file, "", rows.values());
    for (String username : emails.keySet()) {
      activate(
          username,
          rows.get(username).get(1),
          Optional.of(emails.get(username)).filter(claiming::contains));
    }
  }

  private String newLink(String username) {
    byte[] code = new byte[CODE_BYTES];
    new SecureRandom().nextBytes(code);
    return webUrl + "/#/claim/" + username + "/" + HexFormat.of().formatHex(code);
  }

  private void activate(String username, String link, Optional<String> email)
      throws IOException, InterruptedException {
    cluster.write(
        new ImportAdmin.IssueClaim(
            PLAIN, username, link.substring(link.lastIndexOf('/') + 1), email));
  }
}
