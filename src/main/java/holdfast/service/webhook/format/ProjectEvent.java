package holdfast.service.webhook.format;

import static holdfast.service.webhook.format.Texts.firstLine;
import static holdfast.service.webhook.format.Texts.labelled;
import static holdfast.service.webhook.format.Texts.lines;
import static holdfast.service.webhook.format.Texts.linked;
import static holdfast.service.webhook.format.Texts.prefixed;
import static holdfast.service.webhook.format.Texts.words;

import java.util.List;

/// An event of GitHub or GitLab, as a headline with details below it.
///
/// @param status the outcome or severity, which selects the [StatusDot]; may be empty
/// @param summary what happened, such as `job unit-tests failed on main`
record ProjectEvent(String status, String summary, String details) {
  /// Maximum number of commits listed for a push. The rest are only counted.
  private static final int COMMITS_MAX = 20;

  static ProjectEvent of(String status, String summary, String... details) {
    return new ProjectEvent(status, summary, lines(details));
  }

  /// Reads a push event. GitHub, Gitea and GitLab use mostly the same fields for this event.
  static ProjectEvent push(Json body) {
    String ref = body.text("ref");
    String target =
        words(
            ref.startsWith("refs/tags/") ? "tag" : "branch",
            ref.replaceFirst("^refs/(heads|tags)/", ""));
    if (body.is("deleted") || body.text("after").matches("0++")) {
      return of("", target + " deleted");
    }
    boolean isNew = body.is("created") || body.text("before").matches("0++");
    List<Json> commits = body.items("commits").toList();
    long total =
        Math.max(
            commits.size(),
            body.at("total_commits_count").node().asInt(body.at("total_commits").node().asInt(0)));
    long unlisted = total - Math.min(commits.size(), COMMITS_MAX);
    return of(
        "",
        isNew ? target + " created" : (body.is("forced") ? "force push to " : "push to ") + target,
        lines(
            commits.stream()
                .limit(COMMITS_MAX)
                .map(one -> linked(firstLine(one.text("message", "title")), one.text("url")))),
        unlisted == 0 ? "" : "and " + unlisted + " more",
        commits.size() == 1 ? "" : body.text("compare", "compare_url"));
  }

  /// Converts an identifier such as `merge_request` to words.
  static String spaced(String identifier) {
    return identifier.replace('_', ' ');
  }

  String text(String project, String actor) {
    return lines(
        words(StatusDot.ofStatus(status), labelled(project, summary), prefixed("by ", actor)),
        details);
  }
}
