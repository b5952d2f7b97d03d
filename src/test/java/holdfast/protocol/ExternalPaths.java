package holdfast.protocol;

/// Classifies every path by which a client learns something, for [ExternalAccountsTest]. Each row
/// has a name, a class, and what to send. A new request, event, IRC command, HTTP path or error
/// code needs a row here: decide with `Visibility` what an external account may learn from it.
///
/// The external account is a moderator of `#shared` and has written its first message.
final class ExternalPaths {
  /// The classes of requests and IRC commands. In every class but `OPEN`, the response must name
  /// nothing that is hidden.
  enum Kind {
    /// Needs no account, so it tells an external account nothing that a visitor could not learn.
    OPEN,
    /// Names no room and no other account, and returns only the caller's own data.
    OWN,
    /// Lists what the caller may see.
    LIST,
    /// Names a `$room` or a `$user`. A hidden one must get the same response as a missing one.
    NAMES,
    /// Like `NAMES`, and gets FORBIDDEN even with names that the caller knows.
    DENIED
  }

  /// Operators' requests are not listed: they need a role that an external account cannot have, as
  /// `AdministratorsTest` checks.
  static final String REQUESTS =
      """
      HELLO | OPEN
      PING | OPEN
      HELP | OPEN
      QUIT | OPEN
      STATUS | OPEN
      ELECTIONS | OPEN
      ADMIN | OPEN
      REGISTER | OPEN
      INVITATION | OPEN
      LOGIN | OPEN
      SSO_URL | OPEN
      SSO_TOKEN | OPEN
      SET_PASSWORD | OPEN
      POST_WEBHOOK | OPEN
      LOGOUT | OWN
      APP_PASSWORD | OWN | {}
      DELETE_ACCOUNT | OWN
      END_SESSION | OWN | {'session':1}
      SET_PUSH | OWN | {}
      PUSH | OWN | {}
      TICKET | OWN | {}
      QR_CODE | OWN | {'text':'x'}
      SET_PROFILE | OWN | {'name':'Eve'}
      PREFERENCES | OWN | {}
      SESSIONS | OWN | {}
      WITHDRAW | OWN | {}
      UPLOAD | OWN | {'file':'0123456789abcdef0123456789abcdef','size':1}
      LINKS | OWN | {'files':['0123456789abcdef0123456789abcdef']}
      USE_INVITE_CODE | OWN | {'invite_code':'nosuch-nosuch-nosuch'}
      USERS | LIST | {}
      USERS | LIST | {'name':'hidden'}
      ROOMS | LIST | {}
      CONVERSATIONS | LIST | {}
      MENTIONS | LIST | {}
      SAVED | LIST | {}
      SEARCH | LIST | {'query':'plans'}
      SYNC | LIST | {'cursor':'$cursor'}
      MEMBERS | LIST | {'room':'#shared'}
      BANS | LIST | {'room':'#shared'}
      UNREACHED | LIST | {'conversation':'#shared','seq':1}
      EXISTS | NAMES | {'username':'$user'}
      USERS | NAMES | {'pattern':'$user'}
      PROFILES | NAMES | {'usernames':['$user']}
      BLOCK | NAMES | {'username':'$user'}
      UNBLOCK | NAMES | {'username':'$user'}
      ROOMS | NAMES | {'pattern':'$room'}
      CONVERSATIONS | NAMES | {'after':'$conversation'}
      SET_PREFERENCE | NAMES | {'name':'mute.$conversation','value':null}
      SEND | NAMES | {'to':'$conversation','text':'hello'}
      SEND | NAMES | {'to':'$conversation','text':'hello','reply_to':1}
      EDIT | NAMES | {'conversation':'$conversation','seq':1,'text':'hello'}
      DELETE | NAMES | {'conversation':'$conversation','seq':1}
      REACT | NAMES | {'conversation':'$conversation','seq':1,'emoji':'👍'}
      SAVE | NAMES | {'conversation':'$conversation','seq':1}
      MARK_READ | NAMES | {'conversation':'$conversation','seq':1}
      MARK_SEEN | NAMES | {'conversation':'$conversation','seqs':[1]}
      MUTE_THREAD | NAMES | {'conversation':'$conversation','seq':1}
      TYPING | NAMES | {'conversation':'$conversation'}
      HISTORY | NAMES | {'conversation':'$conversation'}
      REPLIES | NAMES | {'conversation':'$conversation','seq':1}
      UNREACHED | NAMES | {'conversation':'$conversation','seq':1}
      SEARCH | NAMES | {'query':'plans','conversation':'$conversation'}
      SEARCH | NAMES | {'query':'plans in:$conversation'}
      SEARCH | NAMES | {'query':'plans from:$user'}
      JOIN_ROOM | NAMES | {'room':'$room'}
      LEAVE_ROOM | NAMES | {'room':'$room'}
      MEMBERS | NAMES | {'room':'$room'}
      BANS | NAMES | {'room':'$room'}
      PINS | NAMES | {'room':'$room'}
      PIN | NAMES | {'room':'$room','seq':1}
      UNPIN | NAMES | {'room':'$room','seq':1}
      SET_TOPIC | NAMES | {'room':'$room','topic':'x'}
      INVITE | NAMES | {'room':'$room','username':'$user'}
      KICK | NAMES | {'room':'$room','username':'$user'}
      BAN | NAMES | {'room':'$room','username':'$user'}
      UNBAN | NAMES | {'room':'$room','username':'$user'}
      CREATE_ROOM | DENIED | {'room':'$room'}
      CREATE_GROUP | DENIED | {'room':'$room','title':'x','usernames':['$user']}
      SET_INVITE_CODE | DENIED | {'room':'$room','invite_code':'kibomu-tasole-refina'}
      INVITE_CODES | DENIED | {'room':'$room'}
      CREATE_WEBHOOK | DENIED | {'room':'$room','name':'x','secret':'0123456789abcdef0123456789abcdef'}
      END_WEBHOOK | DENIED | {'room':'$room','webhook':'0123456789abcdef'}
      WEBHOOKS | DENIED | {'room':'$room'}
      SET_ROLE | DENIED | {'room':'$room','username':'$user','role':'member'}
      ADD_MEMBERS | DENIED | {'room':'$room','usernames':['$user']}
      SET_ROOM | DENIED | {'room':'$room','title':'x'}
      RENAME_ROOM | DENIED | {'room':'$room','name':'#other'}
      SET_PRIVATE | DENIED | {'room':'$room','private':true}
      DELETE_ROOM | DENIED | {'room':'$room'}
      """;

  static final String IRC_COMMANDS =
      """
      CAP | OPEN
      AUTHENTICATE | OPEN
      REGISTER | OPEN
      PASS | OPEN
      NICK | OPEN
      USER | OPEN
      PING | OPEN
      QUIT | OPEN
      HELP | OWN | HELP
      HELPOP | OWN | HELPOP
      LUSERS | OWN | LUSERS
      MOTD | OWN | MOTD
      VERSION | OWN | VERSION
      INFO | OWN | INFO
      TIME | OWN | TIME
      AWAY | OWN | AWAY
      SETNAME | OWN | SETNAME :Eve
      LIST | LIST | LIST
      WHO | LIST | WHO *
      WHO | LIST | WHO #shared
      NAMES | LIST | NAMES
      MODE | LIST | MODE #shared +b
      CHATHISTORY | LIST | CHATHISTORY TARGETS timestamp=2000-01-01T00:00:00.000Z timestamp=2200-01-01T00:00:00.000Z 50
      JOIN | NAMES | JOIN $room
      PART | NAMES | PART $room
      TOPIC | NAMES | TOPIC $room
      TOPIC | NAMES | TOPIC $room :x
      NAMES | NAMES | NAMES $room
      LIST | NAMES | LIST $room
      KICK | NAMES | KICK $room $user
      INVITE | NAMES | INVITE $user $room
      MODE | NAMES | MODE $target
      MODE | NAMES | MODE $room +b
      MODE | NAMES | MODE $room +b $user!*@*
      BATCH | NAMES | BATCH +b draft/multiline $target\\n@batch=b PRIVMSG $target :x\\nBATCH -b
      PRIVMSG | NAMES | PRIVMSG $target :x
      NOTICE | NAMES | NOTICE $target :x
      TAGMSG | NAMES | @+typing=active TAGMSG $target
      REDACT | NAMES | REDACT $target 1
      CHATHISTORY | NAMES | CHATHISTORY LATEST $target * 10
      MARKREAD | NAMES | MARKREAD $target
      WHO | NAMES | WHO $target
      WHOIS | NAMES | WHOIS $user
      WHOWAS | NAMES | WHOWAS $user
      ISON | NAMES | ISON $user
      USERHOST | NAMES | USERHOST $user
      MONITOR | NAMES | MONITOR + $user
      """;

  /// `OWN` events concern only the account or the cluster. A `HIDDEN` one is caused out of the
  /// external account's sight, where it must not arrive, and is seen by an ordinary account.
  static final String EVENTS =
      """
      MESSAGE | HIDDEN
      MESSAGE_EDITED | HIDDEN
      MESSAGE_DELETED | HIDDEN
      REACTION | HIDDEN
      TYPING | HIDDEN
      READ | HIDDEN
      ROOM | HIDDEN
      RENAMED | HIDDEN
      ANNOUNCEMENT | HIDDEN
      PRESENCE | HIDDEN
      PROFILE | HIDDEN
      FILES_REMOVED | HIDDEN
      EXPIRED | LIKE_MESSAGE
      SEEN | OWN
      PREFERENCE | OWN
      CAUGHT_UP | OWN
      CLUSTER | OWN
      """;

  /// The paths that `WebSite` routes. Its other paths are the web client's files, which are open.
  static final String HTTP_PATHS =
      """
      /ws | LIKE_REQUESTS
      /readyz | OPEN
      /trusted | OPEN
      WebhookPost.PREFIX | OPEN
      FileLinks.PREFIX | NAMES
      """;

  /// The errors that may answer a request that names something hidden or missing.
  static final String ERRORS_FOR_NAMES = "NO_SUCH_USER NO_SUCH_ROOM FORBIDDEN";

  /// The errors that reveal that a room or an account exists, and so must never answer one.
  static final String ERRORS_THAT_REVEAL =
      "NOT_A_MEMBER NO_SUCH_MESSAGE ROOM_EXISTS BLOCKED LIMIT CONFLICT USERNAME_TAKEN";

  /// The errors that concern only the request, the caller or the cluster.
  static final String OTHER_ERRORS =
      """
      BAD_FRAME FRAME_TOO_LARGE UNKNOWN_TYPE BAD_REQUEST NOT_LOGGED_IN BAD_CREDENTIALS
      PASSWORD_EXPIRED SIGN_IN_AGAIN PROVIDER_FAILED INVITE_CODE_NEEDED FILE_MISSING WITHDRAWN
      INTERNAL FORGOTTEN TLS_REQUIRED RATE_LIMITED BUSY NO_PRIMARY BEHIND TIMEOUT DISK_FULL
      SLOW_CONSUMER SHUTTING_DOWN
      """;

  private ExternalPaths() {}
}
