package holdfast.service.webhook.format;

import static holdfast.service.webhook.format.ProjectEvent.spaced;
import static holdfast.service.webhook.format.Texts.excerpt;
import static holdfast.service.webhook.format.Texts.first;
import static holdfast.service.webhook.format.Texts.firstLine;
import static holdfast.service.webhook.format.Texts.join;
import static holdfast.service.webhook.format.Texts.lines;
import static holdfast.service.webhook.format.Texts.linked;
import static holdfast.service.webhook.format.Texts.prefixed;
import static holdfast.service.webhook.format.Texts.words;

/// Formats the events of GitHub, and those of Gitea, Forgejo and Gogs, which use the same format.
/// Even unknown events are accepted, because GitHub never retries a failed delivery.
final class GitHubFormat {
  private GitHubFormat() {}

  static boolean matches(WebhookHeaders headers, Json body) {
    return !headers.gitHubEvent().isEmpty()
        && (body.object("repository", "sender", "hook").isObject()
            || !body.text("action").isEmpty()
            || body.items("commits").findAny().isPresent());
  }

  /// Reads a body.
  ///
  /// @param event the name of the event, from its header
  static String read(String event, Json body) {
    ProjectEvent read =
        switch (event) {
          case "ping" -> ProjectEvent.of("", "webhook connected");
          case "push" -> ProjectEvent.push(body);
          case "create", "delete" ->
              ProjectEvent.of("", words(body.text("ref_type"), body.text("ref"), event + "d"));
          case "workflow_run", "workflow_job", "check_run", "check_suite" -> run(event, body);
          case "status" -> commitStatus(body);
          case "deployment", "deployment_status" -> deployment(body);
          case "page_build" -> pageBuild(body.at("build"));
          case "release" -> release(body);
          case "gollum" -> wiki(body);
          case String name when name.endsWith("_alert") || name.endsWith("_advisory") ->
              securityAlert(event, body);
          default ->
              body.object("pull_request", "issue", "discussion", "comment").isObject()
                  ? conversation(event, body)
                  : other(event, body);
        };
    return read.text(
        body.text("repository.full_name", "organization.login"),
        body.text("sender.login", "sender.username", "pusher.name"));
  }

  private static ProjectEvent run(String event, Json body) {
    Json run = body.at(event);
    String status = first(run.text("conclusion", "status"), body.text("action"));
    return ProjectEvent.of(
        status,
        words(
            spaced(event),
            run.text("name", "app.name", "path"),
            spaced(status),
            prefixed("on ", run.text("head_branch", "check_suite.head_branch"))),
        linked(
            firstLine(run.text("display_title", "output.title", "workflow_name")),
            run.text("html_url", "details_url")),
        excerpt(run.text("output.summary")),
        prefixed(
            "Failed steps: ",
            join(
                ", ",
                run.items("steps")
                    .filter(step -> step.text("conclusion").equals("failure"))
                    .map(step -> step.text("name")))));
  }

  private static ProjectEvent commitStatus(Json body) {
    return ProjectEvent.of(
        body.text("state"),
        words("check", body.text("context"), body.text("state")),
        linked(body.text("description"), body.text("target_url")),
        linked(
            firstLine(body.text("commit.commit.message", "commit.message")),
            body.text("commit.html_url", "commit.url")));
  }

  private static ProjectEvent deployment(Json body) {
    String status = body.text("deployment_status.state", "action");
    return ProjectEvent.of(
        status,
        words(
            "deployment",
            prefixed("of ", body.text("deployment.ref")),
            prefixed("to ", body.text("deployment_status.environment", "deployment.environment")),
            spaced(status)),
        linked(
            body.text("deployment_status.description", "deployment.description"),
            body.text("deployment_status.log_url", "deployment_status.target_url")));
  }

  private static ProjectEvent pageBuild(Json build) {
    return ProjectEvent.of(
        build.text("status"),
        words("page build", build.text("status")),
        build.text("error.message"));
  }

  private static ProjectEvent release(Json body) {
    Json release = body.at("release");
    return ProjectEvent.of(
        "",
        words("release", release.text("tag_name"), body.text("action")),
        linked(release.text("name"), release.text("html_url")),
        excerpt(release.text("body")));
  }

  private static ProjectEvent wiki(Json body) {
    return ProjectEvent.of(
        "",
        "wiki changed",
        lines(
            body.items("pages")
                .map(page ->
                    linked(
                        words(page.text("title"), page.text("action")), page.text("html_url")))));
  }

  /// Reads a security alert or advisory. If the alert is about a leaked secret, the message shows
  /// only the type of the secret, not its value.
  private static ProjectEvent securityAlert(String event, Json body) {
    Json alert = body.object("alert", event);
    String action = body.text("action");
    String severity =
        alert.text(
            "security_advisory.severity",
            "rule.security_severity_level",
            "rule.severity",
            "severity");
    boolean isOver =
        action.matches("fixed|resolved?|revoked|withdrawn|closed.*") || action.contains("dismiss");
    return ProjectEvent.of(
        isOver ? "" : "failure",
        words(spaced(event), spaced(action)),
        linked(
            alert.text(
                "security_advisory.summary",
                "rule.description",
                "summary",
                "secret_type_display_name",
                "secret_type",
                "external_identifier"),
            alert.text("html_url", "external_reference")),
        prefixed("Package: ", alert.text("dependency.package.name", "affected_package_name")),
        prefixed("Severity: ", severity));
  }

  /// Reads an event about a pull request, an issue, a discussion, a comment or a review.
  private static ProjectEvent conversation(String event, Json body) {
    Json subject = body.object("pull_request", "issue", "discussion");
    Json remark = body.object("comment", "review", "answer");
    String action = body.text("action");
    String verdict = remark.text("state");
    return ProjectEvent.of(
        "",
        words(
            event.equals("issues") ? "issue" : spaced(event),
            action.equals("closed") && subject.is("merged") ? "merged" : spaced(action),
            body.text("label.name", "assignee.login", "requested_reviewer.login"),
            verdict.isEmpty() ? "" : "(" + spaced(verdict) + ")"),
        linked(
            words(prefixed("#", subject.text("number")), subject.text("title")),
            first(remark.text("html_url"), subject.text("html_url"))),
        excerpt(
            remark.isObject()
                ? remark.text("body", "content")
                : action.matches("opened|created") ? subject.text("body") : ""));
  }

  /// Reads an event that has no method of its own. Most events keep their details in a JSON object
  /// that is named after the event.
  private static ProjectEvent other(String event, Json body) {
    Json subject =
        body.object(event, "forkee", "member", "rule", "key", "workflow_run", "package", "team");
    String status = first(subject.text("conclusion", "status", "state"), body.text("status"));
    return ProjectEvent.of(
        status,
        words(spaced(event), spaced(body.text("action"))),
        linked(
            first(subject.text("title", "full_name", "name", "login"), body.text("page")),
            subject.text("html_url")),
        prefixed("Status: ", spaced(status)));
  }
}
