package holdfast.gateway.irc;

import java.util.Arrays;
import java.util.Collection;
import java.util.Optional;
import java.util.stream.Collectors;

/// The IRCv3 capabilities that a client can request with CAP.
enum Capability {
  ACCOUNT_NOTIFY("account-notify"),
  ACCOUNT_REGISTRATION("draft/account-registration"),
  ACCOUNT_TAG("account-tag"),
  AWAY_NOTIFY("away-notify"),
  BATCH("batch"),
  CAP_NOTIFY("cap-notify"),
  CHATHISTORY("draft/chathistory"),
  READ_MARKER("draft/read-marker"),
  ECHO_MESSAGE("echo-message"),
  EXTENDED_MONITOR("extended-monitor"),
  EXTENDED_JOIN("extended-join"),
  INVITE_NOTIFY("invite-notify"),
  LABELED_RESPONSE("labeled-response"),
  MESSAGE_TAGS("message-tags"),
  MESSAGE_REDACTION("draft/message-redaction"),
  MULTILINE("draft/multiline"),
  MULTI_PREFIX("multi-prefix"),
  NO_IMPLICIT_NAMES("no-implicit-names"),
  SASL("sasl"),
  SERVER_TIME("server-time"),
  SETNAME("setname"),
  STANDARD_REPLIES("standard-replies"),
  USERHOST_IN_NAMES("userhost-in-names"),
  SELF_MESSAGE("znc.in/self-message");

  /// Maximum bytes of one message in a `draft/multiline` batch.
  static final int MULTILINE_BYTES_MAX = 8_192;

  static final int MULTILINE_LINES_MAX = 100;

  private final String text;

  Capability(String text) {
    this.text = text;
  }

  /// Returns the capability with this name.
  static Optional<Capability> named(String text) {
    return Arrays.stream(values()).filter(one -> one.text.equals(text)).findFirst();
  }

  /// Returns the list for CAP LS.
  ///
  /// @param withValues whether the client supports CAP version 302, which adds values
  static String offered(boolean withValues) {
    return Arrays.stream(values())
        .map(one -> one.text + (withValues ? one.value() : ""))
        .collect(Collectors.joining(" "));
  }

  private String value() {
    return switch (this) {
      case SASL -> "=PLAIN";
      case ACCOUNT_REGISTRATION -> "=before-connect";
      case MULTILINE -> "=max-bytes=" + MULTILINE_BYTES_MAX + ",max-lines=" + MULTILINE_LINES_MAX;
      default -> "";
    };
  }

  /// Returns the names, separated by spaces.
  static String join(Collection<Capability> some) {
    return some.stream().map(one -> one.text).collect(Collectors.joining(" "));
  }
}
