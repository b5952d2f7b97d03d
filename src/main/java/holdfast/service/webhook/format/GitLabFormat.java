package holdfast.service.webhook.format;

import static holdfast.service.webhook.format.ProjectEvent.spaced;
import static holdfast.service.webhook.format.Texts.excerpt;
import static holdfast.service.webhook.format.Texts.first;
import static holdfast.service.webhook.format.Texts.firstLine;
import static holdfast.service.webhook.format.Texts.lines;
import static holdfast.service.webhook.format.Texts.linked;
import static holdfast.service.webhook.format.Texts.prefixed;
import static holdfast.service.webhook.format.Texts.words;

import java.util.List;

/// Formats the events of GitLab's project, group and system hooks. Even unknown events are
/// accepted, because GitLab disables a hook after four failed deliveries.
final class GitLabFormat {
  /// Maximum number of failed jobs listed for a pipeline. The rest are only counted.
  private static final int JOBS_MAX = 50;

  /// Maximum length of a project URL from which links are built. The limit is needed because the
  /// URL is repeated in the link of every job.
  private static final int PROJECT_URL_CHARACTERS_MAX = 1_000;

  private GitLabFormat() {}

  static boolean matches(WebhookHeaders headers, Json body) {
    return !body.text("object_kind").isEmpty()
        || (!headers.gitLabEvent().isEmpty() && !body.text("event_name").isEmpty());
  }

  static String read(Json body) {
    String kind = body.text("object_kind", "event_name");
    Json subject = body.at("object_attributes");
    String project =
        body.text(
            "project.path_with_namespace",
            "project_name",
            "group.full_path",
            "project_path_with_namespace",
            "path_with_namespace",
            "full_path",
            "group_path",
            "repository.name");
    String actor = body.text("user.name", "user_name");
    ProjectEvent event =
        switch (kind) {
          case "push", "tag_push" -> ProjectEvent.push(body);
          case "pipeline" -> pipeline(body, subject);
          case "build" -> job(body);
          case "deployment" -> deployment(body);
          case "release" -> release(body);
          case "note" -> comment(body, subject);
          case "feature_flag" ->
              ProjectEvent.of(
                  "",
                  words(
                      "feature flag",
                      subject.text("name"),
                      subject.is("active") ? "turned on" : "turned off"));
          default -> subject.isObject() ? other(kind, body, subject) : administrative(kind, body);
        };
    // Omit the actor for an administrative event. Its user fields identify the affected user, not
    // the user who made the change.
    return event.text(project, body.text("object_kind").isEmpty() ? "" : actor);
  }

  private static ProjectEvent pipeline(Json body, Json pipeline) {
    String status = pipeline.text("status");
    List<Json> failed =
        body.items("builds").filter(job -> job.text("status").equals("failed")).toList();
    return ProjectEvent.of(
        status,
        words("pipeline", pipeline.text("name"), status, prefixed("on ", pipeline.text("ref"))),
        linked(
            firstLine(body.text("commit.title", "commit.message")),
            first(pipeline.text("url"), page(body, "pipelines", pipeline.text("id")))),
        lines(
            failed.stream()
                .limit(JOBS_MAX)
                .map(job ->
                    linked(
                        words(
                            "Failed job:",
                            job.text("name"),
                            job.is("allow_failure") ? "(allowed to fail)" : ""),
                        page(body, "jobs", job.text("id"))))),
        failed.size() > JOBS_MAX ? "and " + (failed.size() - JOBS_MAX) + " more" : "");
  }

  private static ProjectEvent job(Json body) {
    String status = body.text("build_status");
    // Show the failure reason only for a failed job. For all other jobs, GitLab sends
    // `unknown_failure`.
    boolean failed = status.equals("failed");
    return ProjectEvent.of(
        status,
        words("job", body.text("build_name"), status, prefixed("on ", body.text("ref"))),
        linked(firstLine(body.text("commit.message")), page(body, "jobs", body.text("build_id"))),
        failed ? prefixed("Reason: ", spaced(body.text("build_failure_reason"))) : "",
        failed && body.is("build_allow_failure") ? "The job is allowed to fail." : "");
  }

  private static ProjectEvent deployment(Json body) {
    return ProjectEvent.of(
        body.text("status"),
        words("deployment", prefixed("to ", body.text("environment")), body.text("status")),
        linked(body.text("commit_title"), body.text("deployable_url", "commit_url")));
  }

  private static ProjectEvent release(Json body) {
    return ProjectEvent.of(
        "",
        words("release", body.text("tag"), pastTense(body.text("action"))),
        linked(body.text("name"), body.text("url")),
        excerpt(body.text("description")));
  }

  private static ProjectEvent comment(Json body, Json note) {
    Json target = body.object("merge_request", "issue", "work_item", "snippet", "commit");
    return ProjectEvent.of(
        "",
        words("comment", pastTense(note.text("action"))),
        linked(firstLine(target.text("title", "message")), note.text("url")),
        excerpt(note.text("note")));
  }

  /// Reads an event with `object_attributes`: a merge request, an issue, a wiki page, a milestone,
  /// a reaction, a vulnerability or an expiring token.
  private static ProjectEvent other(String kind, Json body, Json subject) {
    String action = first(subject.text("action"), body.text("action"));
    String severity = subject.text("severity").replace("unknown", "");
    String state = subject.text("status", "state");
    return ProjectEvent.of(
        state.matches("resolved|dismissed|closed") ? "" : first(severity, state),
        words(spaced(first(body.text("event_name"), kind)), first(pastTense(action), state)),
        linked(subject.text("title", "name"), subject.text("url", "awarded_on_url")),
        action.equals("open") ? excerpt(subject.text("description")) : "",
        prefixed("Severity: ", severity),
        prefixed("Expires: ", subject.text("expires_at")));
  }

  /// Reads an event about members, groups, projects or accounts.
  private static ProjectEvent administrative(String kind, Json body) {
    String status = body.text("status", "state");
    return ProjectEvent.of(
        status,
        words(spaced(kind), pastTense(body.text("action")), status),
        linked(body.text("user_name", "name", "username"), body.text("url")),
        prefixed("Role: ", body.text("group_access", "access_level")));
  }

  /// Builds the URL of a job or pipeline, because most events do not include it.
  private static String page(Json body, String section, String id) {
    String project = body.text("project.web_url", "repository.homepage");
    return project.isEmpty() || project.length() > PROJECT_URL_CHARACTERS_MAX || id.isEmpty()
        ? ""
        : project + "/-/" + section + "/" + id;
  }

  private static String pastTense(String action) {
    return switch (action) {
      case "open", "reopen", "award" -> action + "ed";
      case "create", "update", "delete", "close", "merge", "revoke" -> action + "d";
      default -> spaced(action);
    };
  }
}
