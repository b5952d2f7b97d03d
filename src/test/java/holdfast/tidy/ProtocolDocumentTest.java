package holdfast.tidy;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.RequestTypes;
import holdfast.api.SampleRequests;
import holdfast.api.ServerEvent;
import holdfast.protocol.ErrorTable;
import holdfast.util.RecordShape;
import holdfast.wire.SampleLines;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Generates the tables in docs/PROTOCOL.md from the protocol's records.
final class ProtocolDocumentTest {
  private static final String DOCUMENT = "docs/PROTOCOL.md";
  private static final JsonMapper JSON = new JsonMapper();

  /// The response types of all requests that do not respond with `Written`. Add new requests here.
  private static final Map<String, Set<Class<? extends OkPayload>>> RESPONSE_TYPES =
      Map.ofEntries(
          Map.entry("HELLO", Set.of(OkPayload.Hello.class)),
          Map.entry("PING", Set.of(OkPayload.Pong.class)),
          Map.entry("HELP", Set.of(OkPayload.HelpText.class)),
          Map.entry("QUIT", Set.of(OkPayload.Empty.class)),
          Map.entry("STATUS", Set.of(OkPayload.Status.class)),
          Map.entry("ELECTIONS", Set.of(OkPayload.Elections.class)),
          Map.entry("REGISTER", Set.of(OkPayload.Registered.class)),
          Map.entry("LOGIN", Set.of(OkPayload.LoggedIn.class)),
          Map.entry("LOGOUT", Set.of(OkPayload.Empty.class, OkPayload.Written.class)),
          Map.entry("EXISTS", Set.of(OkPayload.Existence.class)),
          Map.entry("INVITATION", Set.of(OkPayload.Invitation.class)),
          Map.entry("SET_PASSWORD", Set.of(OkPayload.PasswordSet.class, OkPayload.Written.class)),
          Map.entry("SESSIONS", Set.of(OkPayload.Sessions.class)),
          Map.entry("PUSH", Set.of(OkPayload.Push.class)),
          Map.entry("QR_CODE", Set.of(OkPayload.QrCode.class)),
          Map.entry("TICKET", Set.of(OkPayload.Ticket.class)),
          Map.entry("SSO_URL", Set.of(OkPayload.SsoUrl.class)),
          Map.entry("SSO_TOKEN", Set.of(OkPayload.SsoToken.class)),
          Map.entry("APP_PASSWORD", Set.of(OkPayload.AppPassword.class)),
          Map.entry("ACCOUNT_SESSIONS", Set.of(OkPayload.Sessions.class)),
          Map.entry("PREFERENCES", Set.of(OkPayload.Preferences.class)),
          Map.entry("PROFILES", Set.of(OkPayload.Profiles.class)),
          Map.entry("WEBHOOKS", Set.of(OkPayload.Webhooks.class)),
          Map.entry("BANS", Set.of(OkPayload.Bans.class)),
          Map.entry("INVITE_CODES", Set.of(OkPayload.InviteCodes.class)),
          Map.entry("ALL_INVITE_CODES", Set.of(OkPayload.InviteCodes.class)),
          Map.entry("SAVED", Set.of(OkPayload.SearchResults.class)),
          Map.entry("PINS", Set.of(OkPayload.SearchResults.class)),
          Map.entry("ACCOUNTS", Set.of(OkPayload.Accounts.class)),
          Map.entry("RETENTION", Set.of(OkPayload.Retention.class)),
          Map.entry("PREVIEW_HAND_OVER", Set.of(OkPayload.HandOverPreview.class)),
          Map.entry("ADD_ACCOUNTS", Set.of(OkPayload.AddedAccounts.class)),
          Map.entry("ALL_ROOMS", Set.of(OkPayload.AllRooms.class)),
          Map.entry("REMOVE_MESSAGES", Set.of(OkPayload.RemovedMessages.class)),
          Map.entry("FILE_USAGE", Set.of(OkPayload.FileUsage.class)),
          Map.entry("STORED_FILES", Set.of(OkPayload.StoredFiles.class)),
          Map.entry("ADMIN_ACTIONS", Set.of(OkPayload.AdminActions.class)),
          Map.entry("SEND", Set.of(OkPayload.Sent.class)),
          Map.entry("USERS", Set.of(OkPayload.Users.class)),
          Map.entry("CONVERSATIONS", Set.of(OkPayload.Conversations.class)),
          Map.entry("HISTORY", Set.of(OkPayload.History.class)),
          Map.entry("REPLIES", Set.of(OkPayload.Replies.class)),
          Map.entry("UNREACHED", Set.of(OkPayload.Unreached.class)),
          Map.entry("MENTIONS", Set.of(OkPayload.Mentions.class)),
          Map.entry("ROOMS", Set.of(OkPayload.Rooms.class)),
          Map.entry("MEMBERS", Set.of(OkPayload.Members.class)),
          Map.entry("SYNC", Set.of(OkPayload.Synced.class)),
          Map.entry("ADMIN", Set.of(OkPayload.AdminChallenge.class, OkPayload.Empty.class)),
          Map.entry("ADD_SERVER", Set.of(OkPayload.Empty.class)),
          Map.entry("REMOVE_SERVER", Set.of(OkPayload.Empty.class)),
          Map.entry("MOVE_SERVER", Set.of(OkPayload.Empty.class)),
          Map.entry("REPLACE_SERVER", Set.of(OkPayload.Empty.class)),
          Map.entry("EXPORT_ACCOUNT", Set.of(OkPayload.Exported.class)),
          Map.entry("TRANSFER_PRIMARY", Set.of(OkPayload.PrimaryMoved.class)),
          Map.entry("BACKUP_DATABASE", Set.of(OkPayload.BackupPart.class)),
          Map.entry("BACKUP_FILE", Set.of(OkPayload.BackupPiece.class)),
          Map.entry("UPLOAD", Set.of(OkPayload.Uploaded.class)),
          Map.entry("LINKS", Set.of(OkPayload.Links.class)),
          Map.entry("CHECK", Set.of(OkPayload.Checked.class)),
          Map.entry("FOUND_CLUSTER", Set.of(OkPayload.Empty.class)),
          Map.entry("IMPORT_STATUS", Set.of(OkPayload.ImportItems.class)),
          Map.entry("IMPORT_LOOKUP", Set.of(OkPayload.ImportName.class)),
          Map.entry("IMPORT_ACCOUNT", Set.of(OkPayload.Empty.class)),
          Map.entry("IMPORT_ROOM", Set.of(OkPayload.Empty.class)),
          Map.entry("IMPORT_DIRECT", Set.of(OkPayload.Empty.class)),
          Map.entry("IMPORT_FILE", Set.of(OkPayload.Uploaded.class)),
          Map.entry("IMPORT_MESSAGES", Set.of(OkPayload.Empty.class)),
          Map.entry("IMPORT_MEMBERS", Set.of(OkPayload.Empty.class)),
          Map.entry("IMPORT_TALLY", Set.of(OkPayload.Tally.class)),
          Map.entry("END_IMPORT", Set.of(OkPayload.Empty.class)),
          Map.entry("ISSUE_CLAIM", Set.of(OkPayload.Empty.class)),
          Map.entry("ORDER_CERTIFICATE", Set.of(OkPayload.Empty.class)),
          Map.entry("ACCEPT_LOSS", Set.of(OkPayload.Empty.class)),
          Map.entry("READ_SLICE", Set.of(OkPayload.TableSlice.class)),
          Map.entry("ACCEPT_DATABASE", Set.of(OkPayload.DatabaseAccepted.class)),
          Map.entry("SURVIVE", Set.of(OkPayload.PrimaryMoved.class)),
          Map.entry("UNREPLAYABLE", Set.of(OkPayload.Unreplayables.class)),
          Map.entry("TYPING", Set.of(OkPayload.Empty.class)),
          Map.entry("SEARCH", Set.of(OkPayload.SearchResults.class)));

  /// The response to any write with `ack: primary`.
  private static final Class<? extends OkPayload> ACCEPTED_RESPONSE = OkPayload.Accepted.class;

  /// Fields of every response to a write. The document lists them only once.
  private static final Set<String> COMMON_WRITE_FIELDS = Set.of("index", "acked");

  /// Errors that any request may get. The document lists them only once.
  private static final Set<String> COMMON_ERRORS = Set.of("BAD_REQUEST", "NOT_LOGGED_IN");

  static Set<Class<? extends OkPayload>> responseTypes(String request) {
    return RESPONSE_TYPES.getOrDefault(request, Set.of(OkPayload.Written.class));
  }

  @Test
  void everyResponseTypeBelongsToARequest() {
    Set<Class<?>> used = new HashSet<>(Set.of(ACCEPTED_RESPONSE));
    RequestTypes.names().forEach(name -> used.addAll(responseTypes(name)));
    assertEquals(Set.of(OkPayload.class.getPermittedSubclasses()), used);
  }

  @Test
  void requestTablesAreUpToDate() {
    assertAll(
        () ->
            updateRequests(
                "requests without a login", name -> !isOperatorRequest(name) && needsNoLogin(name)),
        () -> updateRequests("requests", name -> !needsNoLogin(name)),
        () -> updateRequests("operators' requests", ProtocolDocumentTest::isOperatorRequest));
  }

  private static boolean needsNoLogin(String name) {
    return !RequestTypes.needsLogin(name);
  }

  private static boolean isOperatorRequest(String name) {
    return ClientRequest.Operator.class.isAssignableFrom(RequestTypes.find(name).orElseThrow());
  }

  private static void updateRequests(String table, Predicate<String> which) throws IOException {
    Map<String, Set<String>> fields = requestFields();
    List<List<String>> rows = new ArrayList<>();
    for (String name : RequestTypes.names()) {
      if (which.test(name)) {
        rows.add(List.of(name, list(fields.get(name)), list(responseFields(name)), errors(name)));
      }
    }
    GeneratedTable.update(DOCUMENT, table, rows);
  }

  /// Returns the payload fields of each request, with `?` after optional ones.
  private static Map<String, Set<String>> requestFields() {
    Map<String, List<JsonNode>> payloads = new LinkedHashMap<>();
    for (ClientRequest request : SampleRequests.all()) {
      payloads
          .computeIfAbsent(RequestTypes.of(request), name -> new ArrayList<>())
          .add(JSON.readTree(SampleLines.of(request)).path("payload"));
    }
    Map<String, Set<String>> fields = new TreeMap<>();
    payloads.forEach((name, samples) -> {
      Set<String> optional =
          RecordShape.of(RequestTypes.find(name).orElseThrow()).components().stream()
              .filter(component -> component.absent().isPresent())
              .map(RecordShape.Component::name)
              .collect(Collectors.toSet());
      Set<String> found = new LinkedHashSet<>();
      for (JsonNode sample : samples) {
        for (String field : sample.propertyNames()) {
          boolean isAlwaysPresent = samples.stream().allMatch(other -> other.has(field));
          found.add("`" + field + "`" + (isAlwaysPresent && !optional.contains(field) ? "" : "?"));
        }
      }
      fields.put(name, found);
    });
    return fields;
  }

  private static Set<String> responseFields(String request) {
    Set<String> fields = new LinkedHashSet<>();
    for (Class<?> reply : responseTypes(request)) {
      boolean isWrite =
          RecordShape.of(reply).components().stream().anyMatch(c -> c.name().equals("acked"));
      fields.addAll(fields(reply, isWrite ? COMMON_WRITE_FIELDS : Set.of(), false));
    }
    return fields;
  }

  /// Returns the error codes that `ErrorTable` tests for a request. Omits FORBIDDEN for operator
  /// requests, which the document mentions only once.
  private static String errors(String request) {
    Set<String> codes =
        ErrorTable.rows().stream()
            .filter(row -> row.type().equals(request))
            .map(ErrorTable.Row::code)
            .filter(code -> !COMMON_ERRORS.contains(code))
            .filter(code -> !(isOperatorRequest(request) && code.equals("FORBIDDEN")))
            .collect(Collectors.toSet());
    return Stream.of(ErrorCode.values())
        .map(ErrorCode::name)
        .filter(codes::contains)
        .collect(Collectors.joining(", "));
  }

  @Test
  void eventTableIsUpToDate() throws IOException {
    List<List<String>> rows = new ArrayList<>();
    for (Class<? extends ServerEvent> event : RecordShape.records(ServerEvent.class)) {
      rows.add(List.of(RecordShape.of(event).typeName(), list(fields(event, Set.of(), false))));
    }
    GeneratedTable.update(DOCUMENT, "events", rows);
  }

  @Test
  void objectTableIsUpToDate() throws IOException {
    Map<String, Class<?>> objects = new TreeMap<>();
    RecordShape.records(OkPayload.class).forEach(reply -> addObjects(reply, objects));
    RecordShape.records(ServerEvent.class).forEach(event -> addObjects(event, objects));
    List<List<String>> rows = new ArrayList<>();
    objects.forEach((name, type) -> rows.add(List.of(name, list(fields(type, Set.of(), false)))));
    GeneratedTable.update(DOCUMENT, "objects", rows);
  }

  private static void addObjects(Class<?> type, Map<String, Class<?>> found) {
    for (RecordShape.Component component : RecordShape.of(type).components()) {
      Class<?> inner = innermost(component.accessor().getGenericReturnType());
      if (inner.isRecord()) {
        if (!component.accessor().isAnnotationPresent(JsonUnwrapped.class)) {
          found.put(inner.getSimpleName(), inner);
        }
        addObjects(inner, found);
      }
    }
  }

  /// Returns the fields of a record. Optional fields are followed by `?`, and nested objects by
  /// their type name.
  private static List<String> fields(Class<?> type, Set<String> without, boolean areOptional) {
    List<String> fields = new ArrayList<>();
    for (RecordShape.Component component : RecordShape.of(type).components()) {
      Class<?> inner = innermost(component.accessor().getGenericReturnType());
      boolean isOptional = areOptional || component.absent().isPresent();
      if (component.accessor().isAnnotationPresent(JsonUnwrapped.class)) {
        fields.addAll(fields(inner, without, isOptional));
      } else if (!without.contains(component.name()) && inner != RequestHeader.class) {
        String object = inner.isRecord() ? " " + inner.getSimpleName() : "";
        fields.add("`" + component.name() + "`" + (isOptional ? "?" : "") + object);
      }
    }
    return fields;
  }

  /// Returns the element type of a list or an optional, or else `type` itself.
  private static Class<?> innermost(Type type) {
    return type instanceof ParameterizedType generic
        ? innermost(generic.getActualTypeArguments()[0])
        : (Class<?>) type;
  }

  private static String list(Collection<String> fields) {
    return fields.isEmpty() ? "–" : String.join(", ", fields);
  }

  @Test
  void errorCodeTableIsUpToDate() throws IOException {
    List<List<String>> rows = new ArrayList<>();
    for (ErrorCode error : ErrorCode.values()) {
      rows.add(List.of(error.name(), error.retry() ? "yes" : "no"));
    }
    GeneratedTable.update(DOCUMENT, "error codes", rows);
  }

  @Test
  void everyRequestHasAnErrorCase() {
    Set<String> covered =
        ErrorTable.rows().stream()
            .filter(row -> row.code().equals("BAD_REQUEST"))
            .map(ErrorTable.Row::type)
            .collect(Collectors.toCollection(TreeSet::new));
    assertEquals(new TreeSet<>(RequestTypes.names()), covered);
  }
}
