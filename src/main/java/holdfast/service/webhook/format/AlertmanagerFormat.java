package holdfast.service.webhook.format;

import static holdfast.service.webhook.format.Texts.first;
import static holdfast.service.webhook.format.Texts.join;
import static holdfast.service.webhook.format.Texts.labelled;
import static holdfast.service.webhook.format.Texts.lines;
import static holdfast.service.webhook.format.Texts.prefixed;
import static holdfast.service.webhook.format.Texts.words;
import static java.util.stream.Collectors.partitioningBy;

import holdfast.util.CaseMapping;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/// Formats the webhooks of Prometheus Alertmanager, including Grafana's extensions.
final class AlertmanagerFormat {
  /// Annotations that are shown first, without their names.
  private static final Set<String> PROMINENT = Set.of("summary", "description");

  /// Matches Grafana's default title. The default title and the default message are left out of the
  /// post, because they contain nothing that the list of alerts does not.
  private static final Pattern DEFAULT_TITLE =
      Pattern.compile("\\[(FIRING:\\d++(, RESOLVED:\\d++)?|RESOLVED)] .*+");

  private static final Pattern DEFAULT_MESSAGE = Pattern.compile("\\*\\*(Firing|Resolved)\\*\\*");
  private static final Pattern DEFAULT_LINE =
      Pattern.compile(
          DEFAULT_MESSAGE
              + "|Labels:|Annotations:| - [^=]++=.*+|(Value|Source|Silence|Dashboard|Panel): .*+");

  private AlertmanagerFormat() {}

  static boolean matches(Json body) {
    return body.items("alerts").anyMatch(alert -> alert.at("labels").isObject());
  }

  /// Formats a body. Firing alerts are listed first, so that they are not cut off if the message
  /// has to be shortened.
  ///
  /// @param isCut whether the body was cut. Its last alert may then be incomplete, and is left out
  static String read(Json body, boolean isCut) {
    long count = body.items("alerts").count();
    Map<Boolean, List<Json>> byResolved =
        body.items("alerts")
            .limit(isCut ? Math.max(1, count - 1) : count)
            .collect(partitioningBy(AlertmanagerFormat::isResolved));
    List<Json> alerts = new ArrayList<>(byResolved.get(false));
    alerts.addAll(byResolved.get(true));
    int resolved = byResolved.get(true).size();
    String truncated = body.text("truncatedAlerts");
    return lines(
        alerts.size() == 1
            ? ""
            : (isCut ? "At least " : "")
                + (alerts.size() - resolved)
                + " firing, "
                + resolved
                + " resolved",
        ownTitle(body.text("title"), alerts.getFirst().text("labels.alertname")),
        ownMessage(body.text("message")),
        lines(alerts.stream().map(AlertmanagerFormat::alert)),
        truncated.equals("0") ? "" : prefixed("Alerts omitted by the sender: ", truncated));
  }

  private static boolean isResolved(Json alert) {
    return alert.text("status").equals("resolved");
  }

  private static String ownTitle(String title, String alertName) {
    return DEFAULT_TITLE.matcher(title).matches() && Texts.containsName(title, alertName)
        ? ""
        : title;
  }

  private static String ownMessage(String message) {
    return DEFAULT_MESSAGE.matcher(message).lookingAt()
        ? lines(message.lines().filter(DEFAULT_LINE.asMatchPredicate().negate()))
        : message;
  }

  private static String alert(Json alert) {
    String labels = pairs(alert.at("labels"));
    return lines(
        words(
            isResolved(alert) ? StatusDot.GREEN : StatusDot.RED,
            CaseMapping.upper(alert.text("status")),
            alert.text("labels.alertname"),
            labels.isEmpty() ? "" : "(" + labels + ")"),
        alert.text("annotations.summary"),
        alert.text("annotations.description"),
        lines(
            alert
                .at("annotations")
                .fields()
                .filter(field -> !PROMINENT.contains(field.getKey()))
                .filter(field -> !field.getKey().startsWith("__"))
                .map(field -> labelled(field.getKey(), field.getValue().value()))),
        prefixed("Value: ", first(pairs(alert.at("values")), alert.text("valueString"))),
        alert.text("generatorURL"),
        alert.text("panelURL", "dashboardURL"));
  }

  private static String pairs(Json object) {
    return join(
        ", ",
        object
            .fields()
            .filter(field -> !field.getKey().equals("alertname"))
            .map(field -> field.getKey() + "=" + field.getValue().value()));
  }
}
