package holdfast.service.webhook.format;

import static holdfast.service.webhook.format.Texts.join;
import static holdfast.service.webhook.format.Texts.labelled;
import static holdfast.service.webhook.format.Texts.lines;
import static holdfast.service.webhook.format.Texts.words;

import holdfast.util.CaseMapping;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Formats the JSON of senders that have no format class of their own, such as Sentry, Uptime Kuma,
/// Healthchecks or a script.
///
/// A body may hold cookies or tokens, so a field is shown only if its name is well known, or if its
/// value is too short to be a secret.
final class OtherJson {
  /// The meaning of a field. A field has the first role whose pattern matches its name. Before
  /// matching, the name is converted to lower case, and `_` and `-` are removed.
  private enum Role {
    TITLE("title|subject|summary|headline|(description|activity|alert|event)title"),
    MESSAGE(
        "message|msg|text|content|body|details?|desc|description(text)?|comment|info|output"
            + "|(alert|event|error|long)(message|msg|description)|activity(text|subtitle)"),
    NAME("name|(alert|alarm|check|rule|monitor|job|task|display)(friendly)?name"),
    LINK("weburl|htmlurl|permalink|(rule|alert|full|incident|build|run)url|link|url"),
    /// An outcome, such as `failed`. A body that contains only an outcome is rejected, because it
    /// does not say what the outcome refers to.
    STATUS(
        ".*(status|state|statevalue|level|severity|priority|result|outcome|conclusion|reason)"
            + "|ok|up|healthy|passed|succe(ss|ssful|eded)|resolved|phase|action|event"
            + "|(alert|event|notification)?type(friendlyname)?|(exit|status|return|error)code"
            + "|rc|exit|ret(code|val)|errno"
            + "|(error|warning|failure|problem|exception)s?(count)?|failed"),
    CONTEXT(
        "host(name)?|server|node|instance|service|app(lication)?|env(ironment)?|project(name)?"
            + "|job|branch|culprit|value|threshold"),
    /// A list of names and values.
    FACTS("facts|fields|evalmatches"),
    /// A wrapper object around the actual event. The wrapper's fields are read as if they were at
    /// the top level. Objects in fields with other roles are usually unwrapped in the same way.
    ENVELOPE(
        "data|payload|issue|incident|alerts?|alarm|check|build|notification|metricalert|sections"
            + "|events|messages");

    private final Pattern names;

    Role(String names) {
      this.names = Pattern.compile(names);
    }

    static Optional<Role> of(String field) {
      if (field.length() > NAME_CHARACTERS_MAX) {
        return Optional.empty();
      }
      String name = CaseMapping.lower(field).replace("_", "").replace("-", "");
      return Stream.of(values()).filter(role -> role.names.matcher(name).matches()).findFirst();
    }
  }

  /// Maximum length of a field name. Fields with longer names get no role. The limit is needed
  /// because a field may hold a list, and the message then repeats the field's name for each
  /// element.
  private static final int NAME_CHARACTERS_MAX = 64;

  /// Maximum depth of nested objects that are read.
  private static final int DEPTH_MAX = 4;

  /// Values that may report an outcome, such as an exit code, a count or an HTTP status.
  private static final Pattern SHORT_VALUE = Pattern.compile("true|false|-?\\d{1,3}");

  private record Field(Role role, String name, String value) {}

  private final List<Field> fields = new ArrayList<>();

  private OtherJson() {}

  /// Formats a body as a message. Returns the empty string if the body does not say what happened.
  ///
  /// @param slackText the text that [SlackFormat] extracted from the body. It already contains the
  ///   body's top-level field `text`.
  static String read(Json body, String slackText) {
    OtherJson found = new OtherJson();
    found.collect(body, 0);
    String prose =
        lines(
            Stream.of(found.values(Role.TITLE), Stream.of(slackText), found.values(Role.MESSAGE))
                .flatMap(part -> part)
                .filter(text -> !text.isEmpty())
                .distinct());
    String name = found.values(Role.NAME).findFirst().orElse("");
    String status = found.pairs(Role.STATUS);
    String context = found.pairs(Role.CONTEXT);
    boolean hasSubject = !name.isEmpty() || !context.isEmpty();
    if (prose.isEmpty() && (!hasSubject || status.isEmpty())) {
      return "";
    }
    return words(
        found.dot(),
        lines(
            Texts.containsName(prose, name) ? "" : name,
            prose,
            status,
            context,
            // Omit the short values if the body is in Slack's or Mattermost's format. There, such
            // values are options rather than outcomes.
            slackText.isEmpty() ? shortValues(body) : "",
            lines(found.values(Role.FACTS)),
            found.link()));
  }

  /// Lists the top-level fields that have a short value and whose names match no `Role`.
  private static String shortValues(Json body) {
    return join(
        ", ",
        body.fields()
            .filter(field -> SHORT_VALUE.matcher(field.getValue().value()).matches())
            .filter(field -> Role.of(field.getKey()).isEmpty())
            .map(field -> labelled(field.getKey(), field.getValue().value())));
  }

  private void collect(Json object, int depth) {
    object
        .fields()
        .filter(field -> depth > 0 || !field.getKey().equals("text") || field.getValue().isObject())
        .forEach(field ->
            Role.of(field.getKey())
                .ifPresent(role ->
                    field.getValue().each().forEach(one -> add(role, field.getKey(), one, depth))));
  }

  private void add(Role role, String name, Json value, int depth) {
    if (role == Role.FACTS) {
      String fact = labelled(value.text("name", "title", "metric"), value.text("value"));
      fields.add(new Field(role, name, fact));
    } else if (value.isObject() && role == Role.CONTEXT) {
      add(role, name, value.at("name"), depth);
    } else if (value.isObject() && depth < DEPTH_MAX) {
      collect(value, depth + 1);
    } else if (!value.value().isEmpty()) {
      fields.add(new Field(role, name, value.value()));
    }
  }

  private Stream<Field> fields(Role role) {
    return fields.stream().filter(field -> field.role() == role);
  }

  private Stream<String> values(Role role) {
    return fields(role).map(Field::value);
  }

  private String pairs(Role role) {
    return join(", ", fields(role).map(field -> labelled(field.name(), field.value())).distinct());
  }

  /// Returns the coloured dot for the status fields, or the empty string if those fields call for
  /// different colours. Never returns a green dot: the meaning of an unknown sender's fields is
  /// only a guess, and a wrong guess must not make a failure look like a success.
  private String dot() {
    List<String> dots =
        values(Role.STATUS).map(StatusDot::ofStatus).filter(d -> !d.isEmpty()).distinct().toList();
    return dots.size() == 1 && !dots.contains(StatusDot.GREEN) ? dots.getFirst() : "";
  }

  /// Returns the best link. `url` is the last choice, because it often points to the sender's API.
  private String link() {
    return fields(Role.LINK)
        .min(Comparator.comparing(field -> field.name().equalsIgnoreCase("url")))
        .map(Field::value)
        .orElse("");
  }
}
