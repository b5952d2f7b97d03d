package holdfast.api;

import holdfast.chat.SearchQuery;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Preferences;
import holdfast.chat.model.Registration;
import holdfast.chat.model.Retention;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.StoredFile;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Validates the fields of requests, independently of the wire protocol. If a field is invalid, the
/// method throws an [InvalidRequestException] with the name of that field. Methods with a result
/// return the normalized value, such as a name in lower case.
final class Rules {
  /// The largest integer in the protocol. Every JSON parser can represent it exactly.
  private static final long INTEGER_MAX = (1L << 53) - 1;

  private static final int EMOJI_CHARACTERS_MAX = 16;

  /// The maximum length of an announcement. The limit is low enough for several announcements to
  /// fit into the response to LOGIN.
  private static final int ANNOUNCEMENT_CHARACTERS_MAX = 1_024;

  /// The longest time for which an announcement is shown to users who sign in later: one week.
  private static final long ANNOUNCEMENT_SECONDS_MAX = 7 * 86_400;

  private static final int TITLE_CHARACTERS_MAX = 80;
  private static final int TOPIC_CHARACTERS_MAX = 512;
  private static final int REASON_CHARACTERS_MAX = 512;

  private static final int PASSWORD_CHARACTERS_MIN = 8;
  private static final int PASSWORD_CHARACTERS_MAX = 256;
  private static final int TOKEN_CHARACTERS_MAX = 1_024;
  private static final int CLIENT_CHARACTERS_MAX = 128;
  private static final int PROOF_CHARACTERS_MAX = 128;

  /// The maximum length of the text in a QR code. A text of this length fits into the largest QR
  /// code even at four bytes per character.
  private static final int QR_CHARACTERS_MAX = 512;

  private static final int INVITE_CODE_CHARACTERS_MIN = 16;
  private static final int INVITE_CODE_CHARACTERS_MAX = 64;
  private static final int SSO_CODE_CHARACTERS_MAX = 4_096;
  private static final int REDIRECT_URI_CHARACTERS_MAX = 512;

  /// The syntax of a PKCE code verifier (RFC 7636, §4.1).
  private static final Pattern CODE_VERIFIER = Pattern.compile("[A-Za-z0-9._~-]{43,128}");

  private static final Pattern WEBHOOK_SECRET = Pattern.compile("[A-Za-z0-9_-]{32,64}");
  private static final Pattern WEBHOOK_ID = Pattern.compile("[0-9a-f]{16}");

  /// The maximum length of a webhook's name. The name plus `Webhook.SUFFIX` must fit into an IRC
  /// nick.
  private static final int WEBHOOK_NAME_CHARACTERS_MAX = 24;

  private static final int QUERY_CHARACTERS_MAX = 256;
  private static final int PREFERENCE_NAME_CHARACTERS_MAX = 64;
  private static final int ENDPOINT_CHARACTERS_MAX = 2_048;
  private static final int PUSH_KEY_CHARACTERS_MAX = 128;
  private static final int PAGE_MAX = 200;
  private static final int SYNC_PAGE_MAX = 1_000;

  /// The maximum length of a wildcard pattern for account or room names, including a room's `#`.
  private static final int PATTERN_CHARACTERS_MAX = NameSyntax.LENGTH_MAX + 1;

  /// The maximum number of `*` wildcards in a pattern. Each one multiplies the cost of matching.
  private static final int PATTERN_STARS_MAX = 4;

  private static final int FILE_NAME_CHARACTERS_MAX = 128;

  /// The characters that file names must not contain: path separators and bidirectional control
  /// characters. The latter can make an executable's name look like that of an image.
  private static final Pattern NOT_IN_FILE_NAMES =
      Pattern.compile("[/\\\\\\u202a-\\u202e\\u2066-\\u2069]");

  private Rules() {}

  private static InvalidRequestException invalid(String message) {
    return new InvalidRequestException(message);
  }

  static InvalidRequestException missing(String field) {
    return invalid("`" + field + "` is missing");
  }

  // ---- files

  static void fileId(String field, String id) {
    if (!StoredFile.isId(id)) {
      throw invalid("`" + field + "` must be 32 lowercase hexadecimal digits");
    }
  }

  static void fileName(String name) {
    TextRules.checkLine("name", name, 1, FILE_NAME_CHARACTERS_MAX);
    if (NOT_IN_FILE_NAMES.matcher(name).find()) {
      throw invalid("`name` must not contain slashes or characters that change the text direction");
    }
  }

  static List<ClientRequest.SentFile> files(List<ClientRequest.SentFile> files) {
    List<String> ids =
        files.stream()
            .flatMap(file -> Stream.concat(Stream.of(file.file()), file.preview().stream()))
            .toList();
    if (files.size() > ClientRequest.FILES_MAX || Set.copyOf(ids).size() < ids.size()) {
      throw invalid(
          "`files` must have at most " + ClientRequest.FILES_MAX + " items, without duplicates");
    }
    return List.copyOf(files);
  }

  static List<String> fileIds(List<String> files) {
    if (files.isEmpty() || files.size() > ClientRequest.LINKS_MAX) {
      throw invalid("`files` must have 1 to " + ClientRequest.LINKS_MAX + " ids");
    }
    files.forEach(id -> fileId("files", id));
    return List.copyOf(files);
  }

  static void piece(long size, long at, Optional<String> data) {
    if (size < 1 || size > StoredFile.BYTES_MAX) {
      throw invalid("`size` must be between 1 byte and " + (StoredFile.BYTES_MAX >> 20) + " MiB");
    }
    int length;
    try {
      length = Base64.getDecoder().decode(data.orElse("")).length;
    } catch (IllegalArgumentException e) {
      throw invalid("`data` must be base64");
    }
    if (length > ClientRequest.PIECE_BYTES_MAX || at < 0 || at > size - length) {
      throw invalid(
          "`data` must have at most "
              + ClientRequest.PIECE_BYTES_MAX
              + " bytes, and must not extend past `size`");
    }
  }

  // ---- names

  static String account(String field, String name) {
    return named(field, NameSyntax.account(name), "a valid username");
  }

  /// Checks the name of an account that may be a guest who has left, such as `anna~3f`.
  static String author(String field, String name) {
    return named(field, NameSyntax.conversation("@" + name), "a valid username").substring(1);
  }

  /// Checks the name of a new account, which must not be reserved.
  static String newAccount(String field, String name) {
    String account = account(field, name);
    Optional<String> reserved = NameSyntax.whyReserved(account);
    if (reserved.isPresent()) {
      throw invalid("`%s` cannot be %s: %s".formatted(field, account, reserved.get()));
    }
    return account;
  }

  /// Checks the rooms that are deleted with an account.
  static List<String> rooms(List<String> rooms) {
    int max = ChatLimits.defaults().roomsPerAccountMax();
    if (rooms.size() > max) {
      throw invalid("`rooms` must have at most " + max + " names");
    }
    return rooms.stream().map(name -> room("rooms", name)).toList();
  }

  static Optional<String> responsible(Optional<String> name, boolean isBot) {
    if (name.isPresent() && !isBot) {
      throw invalid("only a bot has a `responsible` person");
    }
    return name.map(given -> account("responsible", given));
  }

  static String room(String field, String name) {
    return named(field, NameSyntax.room(name), "`#` followed by a room name");
  }

  static String conversation(String field, String name) {
    return named(field, NameSyntax.conversation(name), "@account or #room");
  }

  private static String named(String field, Optional<String> name, String what) {
    return name.orElseThrow(() ->
        invalid(
            "`"
                + field
                + "` must be "
                + what
                + ": a letter or digit, then up to 31 letters, digits, `_`, `.` or `-`"));
  }

  /// Validates a name pattern, in which `*` matches any sequence of characters.
  static String pattern(String pattern, boolean ofRooms) {
    String bare = ofRooms && pattern.startsWith("#") ? pattern.substring(1) : pattern;
    boolean isValid =
        !pattern.isEmpty()
            && pattern.length() <= PATTERN_CHARACTERS_MAX
            && bare.chars().filter(c -> c == '*').count() <= PATTERN_STARS_MAX
            && bare.chars().allMatch(c -> NameSyntax.isNameCharacter((char) c) || c == '*');
    if (!isValid) {
      throw invalid(
          "`pattern` must be a name, with at most " + PATTERN_STARS_MAX + " `*` wildcards");
    }
    return NameSyntax.fold(pattern);
  }

  static void preferenceName(String name) {
    boolean isValid =
        !name.isEmpty()
            && name.length() <= PREFERENCE_NAME_CHARACTERS_MAX
            && name.chars().allMatch(Rules::isPreferenceNameCharacter);
    if (!isValid) {
      throw invalid(
          "`name` must be 1 to "
              + PREFERENCE_NAME_CHARACTERS_MAX
              + " characters long, and may contain only the letters a to z, digits, `_`, `.`, `-`, `@`, `#` and `~`");
    }
  }

  private static boolean isPreferenceNameCharacter(int c) {
    boolean isUpperCase = c >= 'A' && c <= 'Z';
    return (NameSyntax.isNameCharacter((char) c) && !isUpperCase)
        || c == '@'
        || c == '#'
        || c == '~';
  }

  static void codeId(String field, Optional<String> id) {
    if (id.isPresent() && !InviteCode.isId(id.get())) {
      throw new InvalidRequestException("`" + field + "` must be the id of an invite code");
    }
  }

  /// Validates an invite code, such as `kibomu-tasole-refina`, and returns it in lower case. A new
  /// code is generated by the client rather than the server, so that a retried request does not
  /// create a second code.
  static String inviteCode(String text) {
    String code = NameSyntax.fold(text.strip());
    boolean isValid =
        code.length() >= INVITE_CODE_CHARACTERS_MIN
            && code.length() <= INVITE_CODE_CHARACTERS_MAX
            && code.chars().allMatch(c -> NameSyntax.isNameCharacter((char) c));
    if (!isValid) {
      throw invalid(
          "`invite_code` must be %d to %d characters long, and may contain only the letters a to z, digits, `_`, `.` and `-`"
              .formatted(INVITE_CODE_CHARACTERS_MIN, INVITE_CODE_CHARACTERS_MAX));
    }
    return code;
  }

  static void webhookSecret(String secret) {
    if (!WEBHOOK_SECRET.matcher(secret).matches()) {
      throw invalid("`secret` must have 32 to 64 letters, digits, underscores or hyphens");
    }
  }

  static void webhookId(String id) {
    if (!WEBHOOK_ID.matcher(id).matches()) {
      throw invalid("`webhook` must be the id of a webhook");
    }
  }

  static String webhookName(String name) {
    return NameSyntax.account(name)
        .filter(folded -> folded.length() <= WEBHOOK_NAME_CHARACTERS_MAX)
        .orElseThrow(() ->
            invalid(
                "`name` must be a letter or digit, then up to %d letters, digits, underscores, dots or hyphens"
                    .formatted(WEBHOOK_NAME_CHARACTERS_MAX - 1)));
  }

  static void role(String role) {
    if (RoomRoles.of(role).isEmpty()) {
      throw invalid("`role` must be owner, moderator or member");
    }
  }

  static void posting(String posting) {
    if (RoomOptions.Posting.of(posting).isEmpty()) {
      throw invalid("`posting` must be members, moderators or nobody");
    }
  }

  static List<String> group(List<String> usernames) {
    if (usernames.isEmpty() || usernames.size() > ClientRequest.GROUP_MAX) {
      throw invalid("`usernames` must have 1 to " + ClientRequest.GROUP_MAX + " names");
    }
    return usernames.stream().map(name -> account("usernames", name)).toList();
  }

  static void registration(String registration) {
    if (Registration.of(registration).isEmpty()) {
      throw invalid("`registration` must be guests, open, invite, team or closed");
    }
  }

  // ---- texts

  static void message(String text) {
    visible(text, ClientRequest.TEXT_CHARACTERS_MAX);
  }

  static void announcement(String text) {
    visible(text, ANNOUNCEMENT_CHARACTERS_MAX);
  }

  private static void visible(String text, int charactersMax) {
    TextRules.checkText("text", text, 1, charactersMax);
    if (TextRules.isBlank(text)) {
      throw invalid("`text` contains only white space and invisible characters");
    }
  }

  static void emoji(String emoji) {
    TextRules.checkLine("emoji", emoji, 1, EMOJI_CHARACTERS_MAX);
    if (emoji.codePoints().anyMatch(TextRules::isSpace)) {
      throw invalid("`emoji` must not contain white space");
    }
    if (TextRules.isBlank(emoji)) {
      throw invalid("`emoji` contains only invisible characters");
    }
  }

  static String title(String title) {
    TextRules.checkLine("title", title, 0, TITLE_CHARACTERS_MAX);
    return ProfileRules.visible(title);
  }

  static void topic(String topic) {
    TextRules.checkText("topic", topic, 0, TOPIC_CHARACTERS_MAX);
  }

  /// Validates the reason for deleting a message, leaving a room or kicking a member.
  static void reason(Optional<String> reason) {
    reason.ifPresent(text -> TextRules.checkLine("reason", text, 1, REASON_CHARACTERS_MAX));
  }

  static void preferenceValue(Optional<String> value) {
    value.ifPresent(
        text -> TextRules.checkText("value", text, 0, Preferences.VALUE_CHARACTERS_MAX));
  }

  /// Validates the word that is added to a preference's list, or removed from it.
  static void listChange(Optional<String> value, Optional<String> add, Optional<String> remove) {
    if (add.isPresent() && remove.isPresent()) {
      throw invalid("give either `add` or `remove`, not both");
    }
    String field = add.isPresent() ? "add" : "remove";
    add.or(() -> remove)
        .ifPresent(word -> {
          TextRules.checkLine(field, word, 1, Preferences.VALUE_CHARACTERS_MAX);
          if (word.codePoints().anyMatch(Character::isWhitespace)) {
            throw invalid("`" + field + "` must be one word, without white space");
          }
          if (value.isEmpty()) {
            throw invalid("`" + field + "` needs `value`: the resulting list, which may be empty");
          }
        });
  }

  static void subscription(
      Optional<String> endpoint, Optional<String> p256dh, Optional<String> auth) {
    if (endpoint.isPresent() != p256dh.isPresent() || endpoint.isPresent() != auth.isPresent()) {
      throw invalid(
          "the push subscription is incomplete; give `endpoint`, `p256dh` and `auth` together, or omit all three");
    }
    endpoint.ifPresent(url -> TextRules.checkLine("endpoint", url, 1, ENDPOINT_CHARACTERS_MAX));
    p256dh.ifPresent(key -> TextRules.checkLine("p256dh", key, 1, PUSH_KEY_CHARACTERS_MAX));
    auth.ifPresent(key -> TextRules.checkLine("auth", key, 1, PUSH_KEY_CHARACTERS_MAX));
  }

  static void client(Optional<String> client) {
    client.ifPresent(name -> TextRules.checkLine("client", name, 0, CLIENT_CHARACTERS_MAX));
  }

  static void silence(Optional<Long> ms) {
    ms.ifPresent(given ->
        integer(
            "silence_max_ms", given, ClientRequest.SILENCE_MS_MIN, ClientRequest.SILENCE_MS_MAX));
  }

  static void query(String query) {
    TextRules.checkText("query", query, 1, QUERY_CHARACTERS_MAX);
    if (SearchQuery.parse(query).isEmpty()) {
      throw invalid("`query` must have 1 to " + SearchQuery.TERMS_MAX + " words to search for");
    }
  }

  // ---- secrets

  static void newPassword(String field, String password) {
    TextRules.checkSecret(field, password, PASSWORD_CHARACTERS_MIN, PASSWORD_CHARACTERS_MAX);
  }

  /// Validates an existing password. The minimum length for new passwords does not apply, because
  /// this password is only compared with a stored hash.
  static void oldPassword(String field, String password) {
    TextRules.checkSecret(field, password, 1, PASSWORD_CHARACTERS_MAX);
  }

  /// Validates the credentials of a login: a token, a ticket, or a username and a password. Returns
  /// the folded username.
  static Optional<String> login(
      Optional<String> username,
      Optional<String> password,
      Optional<String> token,
      Optional<String> ticket) {
    token.ifPresent(text -> token("token", text));
    ticket.ifPresent(text -> token("ticket", text));
    if (token.isEmpty() && ticket.isEmpty()) {
      oldPassword("password", password.orElseThrow(() -> missing("password")));
      return Optional.of(account("username", username.orElseThrow(() -> missing("username"))));
    }
    if (username.isPresent() || password.isPresent() || token.isPresent() == ticket.isPresent()) {
      throw new InvalidRequestException(
          "the login has more than one kind of credentials; give only `token`, only `ticket`, or only `username` and `password`");
    }
    return username;
  }

  /// Validates the login of a guest. Returns the folded username.
  static Optional<String> guest(
      Optional<String> username,
      Optional<String> password,
      Optional<String> token,
      Optional<String> ticket) {
    if (password.isPresent() || token.isPresent() || ticket.isPresent()) {
      throw invalid("a guest login must not include credentials; give only `username`");
    }
    return Optional.of(newAccount("username", username.orElseThrow(() -> missing("username"))));
  }

  private static void token(String field, String token) {
    TextRules.checkSecret(field, token, 0, TOKEN_CHARACTERS_MAX);
  }

  static void qrText(String text) {
    TextRules.checkSecret("text", text, 1, QR_CHARACTERS_MAX);
  }

  /// Validates the fields that are common to SSO_URL and SSO_TOKEN.
  static void ssoFlow(String verifier, String redirectUri) {
    if (!CODE_VERIFIER.matcher(verifier).matches()) {
      throw invalid("`verifier` must have 43 to 128 random letters, digits, `.`, `_`, `~` or `-`");
    }
    TextRules.checkLine("redirect_uri", redirectUri, 1, REDIRECT_URI_CHARACTERS_MAX);
  }

  static void ssoState(String state) {
    TextRules.checkSecret("state", state, 1, TOKEN_CHARACTERS_MAX);
  }

  static void ssoCode(String code) {
    TextRules.checkSecret("code", code, 1, SSO_CODE_CHARACTERS_MAX);
  }

  static void proof(Optional<String> proof) {
    proof.ifPresent(text -> TextRules.checkSecret("proof", text, 1, PROOF_CHARACTERS_MAX));
  }

  // ---- numbers

  private static void integer(String field, long value, long min, long max) {
    if (value < min || value > max) {
      throw invalid("`" + field + "` must be an integer from " + min + " to " + max);
    }
  }

  /// Validates a non-negative integer.
  static void count(String field, long value) {
    integer(field, value, 0, INTEGER_MAX);
  }

  static void count(String field, Optional<Long> value) {
    value.ifPresent(number -> count(field, number));
  }

  /// Validates the sequence number of a message, which starts at 1.
  static void seq(String field, long value) {
    integer(field, value, 1, INTEGER_MAX);
  }

  static void seqs(List<Long> seqs) {
    if (seqs.isEmpty()
        || seqs.size() > ClientRequest.SEQS_MAX
        || seqs.stream().anyMatch(seq -> seq < 1 || seq > INTEGER_MAX)) {
      throw invalid(
          "`seqs` must be a list of 1 to " + ClientRequest.SEQS_MAX + " positive integers");
    }
  }

  /// Validates the starting point of a page of messages.
  static void range(Optional<Long> before, Optional<Long> after) {
    count("before", before);
    count("after", after);
    if (before.isPresent() && after.isPresent()) {
      throw invalid("give `before` or `after`, not both");
    }
  }

  static void page(int limit) {
    integer("limit", limit, 1, PAGE_MAX);
  }

  static void syncPage(int limit) {
    integer("limit", limit, 1, SYNC_PAGE_MAX);
  }

  static void retentionDays(long days) {
    if (days != 0) {
      integer("days", days, Retention.DAYS_MIN, Retention.DAYS_MAX);
    }
  }

  static void announcementSeconds(long seconds) {
    integer("seconds", seconds, 0, ANNOUNCEMENT_SECONDS_MAX);
  }

  static void invitation(long uses, long days) {
    integer("uses", uses, 0, InviteCode.USES_MAX);
    integer("days", days, 1, InviteCode.DAYS_MAX);
  }
}
