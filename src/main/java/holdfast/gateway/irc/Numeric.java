package holdfast.gateway.irc;

/// Numeric replies, each with its standard text. The text is empty if the caller supplies it.
enum Numeric {
  WELCOME(1, ""),
  YOUR_HOST(2, ""),
  CREATED(3, ""),
  MY_INFO(4, ""),
  SUPPORT(5, "are supported by this server"),
  USER_MODE(221, ""),
  LUSERS_CLIENTS(251, ""),
  LUSERS_OPERATORS(252, "operators online"),
  LUSERS_UNKNOWN(253, "unknown connections"),
  LUSERS_ME(255, ""),
  LUSERS_LOCAL(265, ""),
  LUSERS_GLOBAL(266, ""),
  AWAY(301, ""),
  USERHOST(302, ""),
  ISON(303, ""),
  NO_LONGER_AWAY(305, "You are no longer marked as being away"),
  NOW_AWAY(306, "You have been marked as being away"),
  WHOIS_USER(311, ""),
  WHOIS_SERVER(312, ""),
  END_OF_WHO(315, "End of /WHO list"),
  END_OF_WHOIS(318, "End of /WHOIS list"),
  WHOIS_EXTERNAL(320, "is external"),
  LIST_START(321, "Users  Name"),
  LIST(322, ""),
  END_OF_LIST(323, "End of /LIST"),
  CHANNEL_MODE(324, ""),
  WHOIS_ACCOUNT(330, "is logged in as"),
  WHOIS_BOT(335, "is a bot"),
  NO_TOPIC(331, "No topic is set"),
  TOPIC(332, ""),
  INVITING(341, ""),
  VERSION(351, ""),
  WHO(352, ""),
  NAMES(353, ""),
  WHOX(354, ""),
  END_OF_NAMES(366, "End of /NAMES list"),
  BAN(367, ""),
  END_OF_BANS(368, "End of channel ban list"),
  END_OF_WHOWAS(369, "End of WHOWAS"),
  INFO(371, ""),
  MOTD(372, ""),
  END_OF_INFO(374, "End of /INFO list"),
  MOTD_START(375, ""),
  END_OF_MOTD(376, "End of /MOTD command"),
  TIME(391, ""),
  UNKNOWN_ERROR(400, ""),
  NO_SUCH_NICK(401, "No such nick"),
  NO_SUCH_CHANNEL(403, "No such channel"),
  CANNOT_SEND(404, ""),
  TOO_MANY_CHANNELS(405, ""),
  WAS_NO_SUCH_NICK(406, "There was no such nickname"),
  TOO_MANY_TARGETS(407, "Not sent: the line has too many recipients"),
  INVALID_CAP_COMMAND(410, "Invalid CAP command"),
  NO_RECIPIENT(411, "No recipient given"),
  NO_TEXT(412, "No text to send"),
  TOO_LONG(417, "Input line was too long"),
  UNKNOWN_COMMAND(421, "Unknown command"),
  NO_NICK_GIVEN(431, "No nickname given"),
  BAD_NICK(432, "Names may contain only the letters a to z, digits, and _ . -"),
  NICK_IN_USE(433, "Nickname is already in use"),
  NOT_IN_CHANNEL(441, "They aren't on that channel"),
  NOT_ON_CHANNEL(442, "You're not on that channel"),
  ALREADY_ON_CHANNEL(443, "is already on channel"),
  NOT_REGISTERED(451, "You have not registered"),
  MORE_PARAMS(461, "Not enough parameters"),
  ALREADY_REGISTERED(462, "You may not reregister"),
  BAD_PASSWORD(464, ""),
  UNKNOWN_MODE(472, "is not a mode of this server"),
  FORWARDED(470, "This room was renamed"),
  INVITE_ONLY(473, "Cannot join channel (+i): ask to be invited"),
  BANNED(474, "Cannot join channel (+b): you are banned"),
  NOT_OPERATOR(482, ""),
  UNKNOWN_USER_MODE(501, "Unknown mode"),
  OTHER_USER(502, "Cannot change the mode of other users"),
  HELP_NOT_FOUND(524, "No such command"),
  HELP_START(704, ""),
  HELP_TEXT(705, ""),
  END_OF_HELP(706, ""),
  MONITOR_ONLINE(730, ""),
  MONITOR_OFFLINE(731, ""),
  MONITOR_LIST(732, ""),
  END_OF_MONITOR_LIST(733, "End of MONITOR list"),
  MONITOR_LIST_FULL(734, "Monitor list is full"),
  LOGGED_IN(900, ""),
  SASL_DONE(903, "SASL authentication successful"),
  SASL_FAILED(904, ""),
  SASL_TOO_LONG(905, "SASL message too long"),
  SASL_ABORTED(906, "SASL authentication aborted"),
  SASL_ALREADY(907, "You have already authenticated using SASL"),
  SASL_MECHANISMS(908, "are available SASL mechanisms");

  private final String code;
  private final String text;

  Numeric(int code, String text) {
    this.code = "%03d".formatted(code);
    this.text = text;
  }

  /// Returns the three-digit code.
  String code() {
    return code;
  }

  String text() {
    return text;
  }
}
