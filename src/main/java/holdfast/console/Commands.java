package holdfast.console;

import static holdfast.console.Arguments.account;
import static holdfast.console.Arguments.check;
import static holdfast.console.Arguments.conversation;
import static holdfast.console.Arguments.isNumber;
import static holdfast.console.Arguments.isOn;
import static holdfast.console.Arguments.notAName;
import static holdfast.console.Arguments.number;
import static holdfast.console.Arguments.openConversation;
import static holdfast.console.Arguments.pattern;
import static holdfast.console.Arguments.prefixed;
import static holdfast.console.Arguments.required;
import static holdfast.console.Arguments.roomOr;
import static holdfast.console.Arguments.stripMessage;
import static holdfast.console.Preferences.HIGHLIGHT;
import static holdfast.console.Preferences.IGNORE;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.RequestTypes;
import holdfast.console.Arguments.BadLineException;
import holdfast.console.Arguments.UsageException;
import holdfast.console.Arguments.Words;
import holdfast.util.Emoji;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.regex.Pattern;
import org.jline.keymap.KeyMap;

/// The slash commands, each declared once with its usage, help text and action. An action sends
/// requests and returns immediately; the responses are printed when they arrive (see `Chat.ask`).
final class Commands {
  /// Maximum number of rows in a list.
  static final int ROWS = 200;

  /// Prefix of an action message, such as `/me waves`.
  static final String ACTION_PREFIX = "/me ";

  /// Maps shortcut keys to commands.
  static final Map<String, String> KEYS =
      Map.of(
          "\u001ba",
          "/next",
          KeyMap.ctrl('N'),
          "/next",
          "\u001b/",
          "/last",
          KeyMap.ctrl('P'),
          "/last",
          "\u001bn",
          "/numbers",
          "\u001b[5~",
          "/more");

  /// Matches a usage whose arguments can have any number of words, such as a text, a room's title
  /// or a real name.
  private static final Pattern SEVERAL_WORDS =
      Pattern.compile("TEXT|WORDS|REASON|FILE|#ROOM|CODE|…|/query");

  /// What a command does with the text after its name.
  interface Action {
    void run(Chat chat, String rest);
  }

  /// @param aliases other names of the command
  /// @param usage the command with its arguments
  /// @param details further lines for `/help NAME`, such as examples
  record Entry(
      String name,
      List<String> aliases,
      Action action,
      String usage,
      String summary,
      List<String> details) {
    Entry withAliases(String... names) {
      return new Entry(name, List.of(names), action, usage, summary, details);
    }

    /// Returns true if the first argument is an account name.
    boolean takesAccount() {
      return usage.startsWith("/" + name + " NAME") || name.equals("users");
    }

    /// Returns true if the usage has a place for each word of `arguments`.
    boolean takes(String arguments) {
      return arguments.isEmpty()
          || SEVERAL_WORDS.matcher(usage).find()
          || arguments.split("\\p{javaWhitespace}+", -1).length < usage.split(" ", -1).length;
    }

    boolean isCalled(String word) {
      return name.equals(word) || aliases.contains(word);
    }
  }

  private static final int HISTORY_DEFAULT = 20;

  /// Maximum number of messages on one page (PROTOCOL, Requests).
  private static final int HISTORY_MAX = 200;

  private static final RequestHeader PLAIN = RequestHeader.PLAIN;

  static final List<Entry> ALL =
      List.of(
          entry(
                  "/msg NAME TEXT",
                  (chat, rest) -> message(chat, required(rest)),
                  "sends a message without opening the conversation",
                  "Example: /msg bob lunch at noon?",
                  "Alt-Enter adds a line to the same message.")
              .withAliases("m", "dm", "w"),
          entry(
              "/query NAME",
              opening((chat, rest) -> query(chat, prefixed(required(rest), '@'))),
              "opens the conversation with a person",
              "NAME is the account's name or the full real name. Tab completes either."),
          entry(
                  "/room #ROOM",
                  opening((chat, rest) -> openRoom(chat, required(rest))),
                  "opens a room by its name or title",
                  "The prompt shows which conversation is open.")
              .withAliases("open"),
          entry(
              "/next",
              (chat, _) -> open(chat, chat.nextUnread(), "Nothing is unread."),
              "opens the next conversation with unread messages, like Alt-A",
              "Mentions come first, then direct messages and groups, then rooms."),
          entry(
              "/read",
              (chat, _) -> chat.skipUnread(openConversation(chat)),
              "marks the open conversation as read, including what was not shown"),
          entry(
              "/last",
              (chat, _) -> open(chat, chat.selection.previous(), "No other conversation was open."),
              "opens the previous conversation, like Alt-/"),
          entry(
              "/reply [NUMBER] TEXT",
              MessageCommands::reply,
              "replies to the open conversation's newest message, or the one with that number",
              "Asks first if messages of another conversation were shown.",
              "Alt-N lists message numbers. Example: /reply 17 Yes, at noon."),
          entry(
              "/thread [NUMBER] [mute|unmute]",
              ThreadCommands::thread,
              "shows the newest thread, or the one with that message",
              "/reply NUMBER TEXT writes in it. After /thread 17 mute, only @mentions there notify you."),
          entry(
              "/mentions [all]",
              ThreadCommands::mentions,
              "lists the mentions and replies that you have not seen, or all",
              "/show 1 prints the first in context."),
          entry(
              "/edit [NUMBER] TEXT",
              MessageCommands::edit,
              "changes your newest message, or the one with that number",
              "Asks first, unless it is the last message that you sent anywhere.",
              "Pressing Up on an empty line edits that message."),
          entry(
              "/delete [NUMBER …] [REASON]",
              MessageCommands::delete,
              "deletes your newest message, or the numbered ones, for everyone",
              "Asks first, unless it is the last message that you sent anywhere.",
              "Moderators of a room can delete messages of others.",
              "Example: /delete 17 off topic"),
          entry("/hide NUMBER …", MessageCommands::hide, "hides messages from you only"),
          entry(
              "/react [NUMBER] EMOJI",
              (chat, rest) -> react(chat, rest, false),
              "adds a reaction to the newest message, or the one with that number",
              "Example: /react 17 :+1:, and /unreact 17 :+1: removes it."),
          entry(
              "/unreact [NUMBER] EMOJI",
              (chat, rest) -> react(chat, rest, true),
              "removes a reaction"),
          entry(
              "/send FILE",
              FileCommands::send,
              "sends a file to the open conversation",
              "Example: /send ~/Pictures/beach 2.jpg. You can also drag the file into the terminal."),
          entry(
              "/retry",
              (chat, _) -> chat.outbox.retry(),
              "resends the messages that were not sent"),
          entry(
              "/me TEXT",
              (chat, rest) -> sendText(chat, ACTION_PREFIX + required(rest)),
              "describes an action",
              "Example: /me waves"),
          entry(
              "/numbers",
              (chat, _) ->
                  chat.ask(
                      chat.client.history(openConversation(chat), HISTORY_DEFAULT),
                      page ->
                          table(
                              chat,
                              page.messages(),
                              at -> List.of(Long.toString(page.messages().get(at).seq())))),
              "lists the last messages with their numbers, like Alt-N"),
          entry(
              "/search [NAME] WORDS",
              (chat, rest) -> {
                Words words = Words.of(required(rest));
                Optional<String> in =
                    NameSyntax.conversation(words.first()).filter(_ -> !words.rest().isEmpty());
                chat.search = new Search(chat, in, in.isPresent() ? words.rest() : rest);
                chat.search.more(Search.RESULTS);
              },
              "finds messages with all of these words",
              "beach* also finds beaches; \"at noon\" finds the exact phrase.",
              "/show 1 prints the first result in context, /more shows older ones.",
              "Example: /search #trip hotel"),
          entry(
              "/show NUMBER",
              (chat, rest) -> {
                chat.search.show(Math.toIntExact(number(rest)));
              },
              "shows the messages around a search result"),
          entry(
              "/history [NAME] [COUNT]",
              Commands::history,
              "shows the last messages of a conversation",
              "COUNT is 1 to 200, default 20. /more or PageUp shows earlier messages."),
          entry(
              "/more",
              (chat, _) -> {
                if (chat.search.hasMore()) {
                  chat.search.more(Search.RESULTS);
                } else {
                  chat.more(HISTORY_DEFAULT);
                }
              },
              "shows more search results, unread messages or earlier messages, like PageUp"),
          entry(
              "/conversations",
              (chat, _) -> conversations(chat),
              "lists conversations with their unread counts"),
          entry(
                  "/rooms [PATTERN]",
                  (chat, rest) -> rooms(chat, pattern(rest, '#')),
                  "lists rooms; PATTERN is like te*")
              .withAliases("list"),
          entry(
              "/create #ROOM [TOPIC]",
              opening(RoomCommands::create),
              "creates a room; you become its owner",
              "With --private, only invited users can join.",
              "Example: /create #plans Where to go in May"),
          entry(
                  "/join #ROOM",
                  opening((chat, rest) ->
                      NameLookups.openRoom(
                          chat, required(rest), room -> RoomCommands.join(chat, room))),
                  "joins a room by its name or title")
              .withAliases("j"),
          entry(
                  "/leave [#ROOM]",
                  RoomCommands::leave,
                  "leaves a room",
                  "Asks first if you are its only owner, or if leaving deletes its messages.")
              .withAliases("part"),
          entry(
              "/topic [#ROOM] [TEXT]",
              (chat, rest) -> {
                Words words = Words.of(rest);
                boolean named = words.first().startsWith("#");
                String in = roomOr(chat, named ? words.first() : "");
                String text = named ? words.rest() : rest;
                if (text.isEmpty()) {
                  rooms(chat, in.substring(1));
                } else {
                  chat.change(
                      new ClientRequest.SetTopic(PLAIN, in, text), "Topic of " + in + " changed.");
                }
              },
              "shows or sets a room's topic",
              "Example: /topic Where to go in June"),
          entry(
              "/private on|off",
              RoomCommands::setPrivate,
              "sets whether only invited users can join the open room",
              "For owners of the room. Asks before it makes the room and its history public."),
          entry("/members [#ROOM]", Commands::members, "lists a room's members")
              .withAliases("who", "names"),
          entry(
              "/invite NAME [#ROOM]",
              memberAction(ClientRequest.Invite::new, "%s was invited to %s."),
              "invites a user to a room"),
          entry(
              "/code [USES|end ID]",
              RoomCommands::code,
              "creates an invite code for the open room; /code end ID revokes one",
              "Users who sign up with it join the room; existing users enter it with /accept.",
              "It works once, or USES times, for 7 days. For owners of the room."),
          entry(
              "/codes [#ROOM]",
              (chat, rest) -> {
                String in = roomOr(chat, rest);
                chat.ask(
                    chat.client.ask(
                        new ClientRequest.InviteCodes(PLAIN, in, Optional.empty(), ROWS),
                        OkPayload.InviteCodes.class),
                    response ->
                        chat.rows(
                            TextTable.codes(
                                response,
                                "There is no invite code for " + in + ". /code creates one.",
                                chat.dates()::dayAndTime)));
              },
              "lists a room's invite codes, with the ID of each",
              "The code itself is shown only when it is created. For owners of the room."),
          entry("/accept CODE", RoomCommands::accept, "joins the room of an invite code"),
          entry(
              "/kick NAME [#ROOM] [REASON]",
              (chat, rest) -> {
                Words words = Words.of(rest);
                Words behind = Words.of(words.rest());
                String who = account(words.first());
                boolean named = NameSyntax.room(behind.first()).isPresent();
                String in = roomOr(chat, named ? behind.first() : "");
                String reason = named ? behind.rest() : words.rest();
                ClientRequest.Kick kick =
                    new ClientRequest.Kick(
                        PLAIN, in, who, Optional.of(reason).filter(text -> !text.isEmpty()));
                String done = who + " was removed from " + in + ".";
                NameLookups.unlessAmbiguous(chat, rest, true, () -> chat.change(kick, done));
              },
              "removes a user from a room",
              "Everyone in the room sees the reason."),
          entry(
              "/ban NAME [#ROOM]",
              memberAction(
                  ClientRequest.Ban::new, "%1$s is banned from %2$s. /unban %1$s lifts the ban."),
              "removes a user from a room permanently",
              "The user cannot join again or be invited. For moderators and owners of the room.",
              "/unban NAME lifts the ban, /bans lists the bans."),
          entry(
              "/unban NAME [#ROOM]",
              memberAction(ClientRequest.Unban::new, "%s may join %s again."),
              "lets a banned user join again"),
          entry(
              "/bans [#ROOM]",
              (chat, rest) -> {
                String in = roomOr(chat, rest);
                chat.ask(
                    chat.client.ask(
                        new ClientRequest.Bans(PLAIN, in, Optional.empty(), ROWS),
                        OkPayload.Bans.class),
                    response ->
                        chat.rows(
                            TextTable.bans(
                                response,
                                "Nobody is banned from " + in + ".",
                                chat.dates()::dayAndTime)));
              },
              "lists the users that are banned from a room"),
          entry(
              "/role NAME owner|moderator|member",
              (chat, rest) -> {
                Words words = Words.of(rest);
                String role = words.rest().toLowerCase(Locale.ROOT);
                check(Completion.ROLES.contains(role));
                String who = account(words.first());
                String in = roomOr(chat, "");
                chat.change(
                    new ClientRequest.SetRole(PLAIN, in, who, role),
                    who + " is now " + role + " of " + in + ".");
              },
              "changes a member's role in the open room"),
          entry(
              "/pin [N]",
              (chat, rest) -> {
                String in = roomWithPins(chat);
                long seq = rest.isEmpty() ? newest(chat) : number(rest);
                chat.change(new ClientRequest.Pin(PLAIN, in, seq), "");
              },
              "pins a message in the open room",
              "Without N, pins the newest message. For moderators and owners; /unpin N undoes it."),
          entry(
              "/unpin N",
              (chat, rest) -> {
                check(isNumber(rest));
                chat.change(new ClientRequest.Unpin(PLAIN, roomWithPins(chat), number(rest)), "");
              },
              "unpins a message"),
          entry(
              "/pins [#ROOM]",
              (chat, rest) -> {
                String in = roomOr(chat, rest);
                chat.search = new Search(chat, Optional.of(in), "");
                chat.search.list(
                    from -> new ClientRequest.Pins(PLAIN, in, from),
                    Optional.empty(),
                    "No message is pinned in " + in + ". Moderators can pin one with /pin N.");
              },
              "lists the pinned messages of a room"),
          entry(
              "/save [N]",
              (chat, rest) -> save(chat, rest.isEmpty() ? newest(chat) : number(rest), false),
              "adds message N, or the newest one, to your saved messages"),
          entry(
              "/unsave N",
              (chat, rest) -> save(chat, number(required(rest)), true),
              "removes a message of the open conversation from your saved ones"),
          entry(
              "/saved",
              (chat, _) -> {
                chat.search = new Search(chat, Optional.empty(), "");
                chat.search.list(
                    from -> new ClientRequest.Saved(PLAIN, from),
                    Optional.empty(),
                    "You have no saved messages. /save N saves one.");
              },
              "lists your saved messages"),
          entry("/users [PATTERN]", Commands::users, "lists accounts; PATTERN is like al*"),
          entry(
              "/whois NAME",
              ProfileCommands::whois,
              "shows who a user is, and when they were last seen"),
          entry(
              "/realname [TEXT]",
              ProfileCommands::realName,
              "shows or sets your real name; /realname - removes it"),
          entry(
              "/block NAME",
              accountAction(
                  ClientRequest.Block::new,
                  "%1$s is blocked and cannot write to you. /unblock %1$s removes the block."),
              "blocks direct messages from a user",
              "Messages in rooms are not affected. /unblock NAME removes the block."),
          entry(
              "/unblock NAME",
              accountAction(
                  ClientRequest.Unblock::new, "%s is unblocked and can write to you again."),
              "accepts direct messages from a user again"),
          entry(
              "/ignore [NAME]",
              (chat, rest) -> {
                if (rest.isEmpty()) {
                  printWordList(chat, IGNORE, "You ignore ", "You ignore nobody.");
                } else {
                  String who = account(rest);
                  String done = "Messages of %1$s are hidden. /unignore %1$s shows them.";
                  updateWordList(chat, IGNORE, who, true, done);
                }
              },
              "hides the messages of a user from you, or lists the users you ignore",
              "/unignore NAME shows them again. /block blocks direct messages."),
          entry(
              "/unignore NAME",
              (chat, rest) ->
                  updateWordList(chat, IGNORE, account(rest), false, "Messages of %s are shown."),
              "shows the messages of a user again"),
          entry(
              "/mute [NAME]",
              (chat, rest) -> {
                String name =
                    rest.isEmpty() ? openConversation(chat) : conversation(prefixed(rest, '@'));
                boolean muted = !chat.preferences.isMuted(name);
                Optional<String> value = Optional.of("on").filter(_ -> muted);
                chat.change(
                    chat.preferences.set(Preferences.MUTE + name, value),
                    name + (muted ? " is muted. /mute again unmutes it." : " is no longer muted."));
              },
              "turns the bell for a conversation off or on",
              "Unread messages are still counted. The setting is stored in your account."),
          entry(
              "/dnd [on|off]",
              (chat, rest) -> {
                chat.preferences.quiet = rest.isEmpty() ? !chat.preferences.quiet : isOn(rest);
                chat.out.info(
                    chat.preferences.quiet
                        ? "Do not disturb is on: no bell, no notifications. Others cannot see this."
                        : "Do not disturb is off.");
              },
              "do not disturb: no bell, no notification"),
          entry(
              "/highlight [WORD]",
              (chat, rest) -> {
                if (rest.isEmpty()) {
                  printWordList(
                      chat, HIGHLIGHT, "Highlight words: ", "You have no highlight words.");
                } else {
                  String word = rest.toLowerCase(Locale.ROOT);
                  updateWordList(
                      chat, HIGHLIGHT, word, true, "Messages with \"%s\" ring the bell.");
                }
              },
              "rings the bell for messages with a word, or lists your words",
              "/unhighlight WORD removes it. The words are stored in your account."),
          entry(
              "/unhighlight WORD",
              (chat, rest) ->
                  updateWordList(
                      chat,
                      HIGHLIGHT,
                      required(rest).toLowerCase(Locale.ROOT),
                      false,
                      "\"%s\" is no longer a highlight word."),
              "removes a highlight word"),
          entry(
              "/sessions [end NUMBER]",
              (chat, rest) -> {
                if (rest.isEmpty()) {
                  chat.ask(
                      ClientRequest.Sessions::new,
                      OkPayload.Sessions.class,
                      response ->
                          chat.rows(
                              TextTable.sessions(
                                  response,
                                  "No session is listed yet; try again in a moment.",
                                  chat.dates()::dayAndTime)));
                } else {
                  check(rest.matches("end\\s+\\d{1,15}"));
                  long session = Long.parseLong(rest.replaceAll("\\D", ""));
                  chat.change(
                      new ClientRequest.EndSession(PLAIN, session), "That session was signed out.");
                }
              },
              "lists your sessions, or ends one",
              "Example: /sessions end 482913377. This also ends sessions that used its sign-in codes."
                  + " Changing your password ends all other sessions."),
          entry(
              "/status",
              (chat, _) -> status(chat),
              "shows the servers and how many more failures the cluster tolerates"),
          entry(
              "/server",
              (chat, _) ->
                  chat.out.info(
                      chat.client
                          .server()
                          .map(server -> "Connected to server " + server.serverId() + ".")
                          .orElse("Not connected.")),
              "shows the connected server"),
          entry(
                  "/help [COMMAND]",
                  (chat, rest) -> chat.rows(CommandHelp.help(rest)),
                  "lists the commands, or explains one",
                  "Example: /help create. /help keys lists the keys.")
              .withAliases("h", "?"),
          entry(
              "/logout",
              (chat, _) -> chat.end(Chat.End.SIGNED_OUT),
              "signs out and returns to the sign-in prompt"),
          entry(
                  "/quit",
                  (chat, _) -> chat.end(Chat.End.QUIT),
                  "quits, like Ctrl-D",
                  "/q NAME opens a conversation, like /query.")
              .withAliases("exit", "q"));

  /// A group of related commands in the help overview.
  record Group(String title, String commands) {}

  static final List<Group> GROUPS =
      List.of(
          new Group(
              "messages",
              "msg reply thread send edit delete hide react unreact save unsave saved retry me numbers"),
          new Group("search", "search mentions show more history"),
          new Group("conversations", "conversations query room next last read"),
          new Group(
              "rooms",
              "rooms create join leave topic private members invite code codes accept kick ban unban bans role pin unpin pins"),
          new Group("people", "users whois block unblock ignore unignore"),
          new Group("notifications", "mute dnd highlight unhighlight"),
          new Group("cluster", "status server"),
          new Group("account", "realname sessions logout quit help"));

  private Commands() {}

  private static Entry entry(String usage, Action action, String summary, String... details) {
    String name = usage.substring(1).split(" ", 2)[0];
    return new Entry(name, List.of(), action, usage, summary, List.of(details));
  }

  /// Finds a command by its name or an alias.
  static Optional<Entry> find(String name) {
    return ALL.stream().filter(entry -> entry.isCalled(name)).findFirst();
  }

  // ---- lines

  /// Executes a line, which is either a command or a message for the open conversation.
  ///
  /// @throws BadLineException if the line cannot be executed
  static void run(Chat chat, String line) {
    String text = stripMessage(line);
    if (text.startsWith("/") && !text.startsWith("//")) {
      command(chat, text.substring(1));
      return;
    }
    boolean comment =
        text.startsWith("//") && text.length() > 2 && Character.isWhitespace(text.charAt(2));
    boolean indented = line.indexOf('\n') < 0 && !text.startsWith("/") && !line.startsWith(text);
    String message =
        indented
            ? line.stripTrailing()
            : text.startsWith("//") && !comment ? text.substring(1) : text;
    boolean addressed = chat.isScript() || chat.selection.acceptsRecipient();
    if (text.isEmpty()) {
      return;
    }
    if (addressed && text.matches("(?s)\\s*[@#].*")) {
      Words words = Words.of(text);
      opening(Commands::goTo)
          .run(chat, words.first().replaceFirst("[,:]$", "") + " " + words.rest());
    } else {
      sendText(chat, message);
    }
  }

  private static void command(Chat chat, String text) {
    Words words = Words.of(text);
    String name = words.first().toLowerCase(Locale.ROOT);
    // `/q NAME` means `/query`, as in irssi. `/q` alone quits, as in vi.
    boolean isQuery = name.equals("q") && !words.rest().isEmpty();
    Entry entry =
        find(isQuery ? "query" : name)
            .orElseThrow(() -> new BadLineException(CommandHelp.notACommand(name)));
    try {
      check(entry.takes(words.rest()));
      entry.action().run(chat, words.rest());
    } catch (UsageException e) {
      throw new BadLineException("Usage: " + entry.usage());
    }
  }

  private static void sendText(Chat chat, String text) {
    String to = chat.current();
    if (to.isEmpty()) {
      throw new BadLineException(
          "No conversation is open, so the text was not sent. Write /msg NAME TEXT or /msg #ROOM TEXT."
              + (chat.isTerminal() ? " Press Up to restore the text." : ""));
    }
    chat.outbox.send(to, text, 0);
  }

  // ---- messages

  private static void message(Chat chat, String text) {
    Words words = Words.of(text);
    if (words.rest().isEmpty()) {
      opening(Commands::enter).run(chat, prefixed(text, '@'));
    } else {
      // Even if this line is rejected, an `/edit` that follows may be meant for it.
      chat.outbox.forgetLastSent(_ -> true);
      String to = conversation(prefixed(words.first(), '@'));
      sendTo(chat, to, text, chat::showUnread);
    }
  }

  /// Sends a line of the form `NAME TEXT`, after passing the recipient to `first`.
  private static void sendTo(Chat chat, String to, String line, Consumer<String> first) {
    String text = Words.of(line).rest();
    var _ = chat.outbox.sendable(text);
    Runnable send =
        () -> {
          first.accept(to);
          chat.outbox.send(to, text, 0);
        };
    NameLookups.unlessAmbiguous(chat, line, chat.isScript(), send);
  }

  /// Wraps an action that opens a conversation. If the action's arguments are invalid, the wrapper
  /// closes the current conversation. The user's next line is meant for the conversation that
  /// failed to open, and must not go to the current conversation by mistake.
  private static Action opening(Action action) {
    return (chat, rest) -> {
      try {
        action.run(chat, rest);
      } catch (BadLineException | UsageException e) {
        chat.open("");
        throw e;
      }
    };
  }

  /// Opens the conversation with an account. Text that is not a valid account name is treated as a
  /// real name.
  private static void query(Chat chat, String name) {
    if (name.startsWith("@") && NameSyntax.conversation(name).isEmpty()) {
      ProfileCommands.queryRealName(chat, name.substring(1));
    } else {
      enter(chat, name);
    }
  }

  private static void openRoom(Chat chat, String text) {
    if (text.startsWith("@")) {
      enter(chat, text);
    } else {
      String before = chat.current();
      NameLookups.openRoom(chat, text, room -> chat.show(room, room.equals(before)));
    }
  }

  /// Opens the conversation called `name`, and rejects a `name` that has several words. The words
  /// after the first are not sent as a message, because they may be the rest of a person's name.
  private static void enter(Chat chat, String name) {
    if (!Words.of(name).rest().isEmpty()) {
      throw new BadLineException(
          "Nothing was sent: the name of a user or room cannot contain spaces. /users and /rooms list the names;"
              + " /msg NAME TEXT sends a message.");
    }
    chat.enter(conversation(name));
  }

  private static void goTo(Chat chat, String text) {
    Words words = Words.of(text);
    String name = conversation(words.first());
    if (words.rest().isEmpty()) {
      chat.enter(name);
    } else if (chat.isScript()) {
      sendTo(chat, name, text, chat::open);
    } else {
      long choice = chat.open("");
      sendTo(
          chat,
          name,
          text,
          _ -> {
            chat.resolve(choice, name);
            chat.show(name, false);
          });
    }
  }

  private static void open(Chat chat, Optional<String> name, String none) {
    name.ifPresentOrElse(chat::enter, () -> chat.out.info(none));
  }

  /// Returns the seq of the newest recent message from another account in the open conversation. If
  /// there is no message from another account, returns the seq of the user's own newest message.
  static long newest(Chat chat) {
    var _ = openConversation(chat);
    return chat.newest(true).or(() -> chat.newest(false)).orElseThrow(Commands::noMessage).seq();
  }

  static BadLineException noMessage() {
    return new BadLineException(
        "This conversation has no recent message for this command. Specify a message number; Alt-N lists the numbers.");
  }

  private static void react(Chat chat, String rest, boolean remove) {
    Words words = Words.of(rest);
    boolean numbered = isNumber(words.first());
    String typed = required(numbered ? words.rest() : rest);
    String known = typed.replace(":", "");
    String emoji = Emoji.expand(":" + known + ":");
    boolean isKnown = !emoji.startsWith(":");
    if (!isKnown && known.matches("[\\w+-]+")) {
      throw new BadLineException(
          "There is no emoji "
              + typed
              + CommandHelp.closest(known, Emoji.all().keySet())
                  .map(like -> ". Did you mean :" + like + ":?")
                  .orElse(". To see emoji names, type a colon and a few letters, then press Tab."));
    }
    String name = openConversation(chat);
    long seq = numbered ? number(words.first()) : newest(chat);
    chat.change(new ClientRequest.React(PLAIN, name, seq, isKnown ? emoji : typed, remove), "");
  }

  private static void history(Chat chat, String rest) {
    Words words = Words.of(rest);
    boolean countOnly = words.first().matches("[0-9]{1,4}") && words.rest().isEmpty();
    String count = countOnly ? words.first() : words.rest();
    check(count.isEmpty() || count.matches("[0-9]{1,4}"));
    int limit = count.isEmpty() ? HISTORY_DEFAULT : Integer.parseInt(count);
    if (limit < 1 || limit > HISTORY_MAX) {
      throw new BadLineException("COUNT must be 1 to " + HISTORY_MAX + ".");
    }
    String name =
        countOnly || words.first().isEmpty()
            ? openConversation(chat)
            : NameSyntax.conversation(prefixed(words.first(), '@'))
                .orElseThrow(() -> notAName(words.first()));
    chat.search.leave();
    chat.history(name, limit);
  }

  /// Prints messages as table rows. Each row has some leading cells, the time, the sender, and as
  /// much of the text as fits.
  ///
  /// @param first returns the leading cells for a row index
  static void table(
      Chat chat, List<OkPayload.HistoryMessage> messages, Function<Integer, List<String>> first) {
    LongFunction<String> time = chat.dates()::dayAndTime;
    List<List<String>> heads = new ArrayList<>();
    for (OkPayload.HistoryMessage message : messages) {
      List<String> head = new ArrayList<>(first.apply(heads.size()));
      head.add(time.apply(message.time()));
      head.add(message.sender());
      heads.add(head);
    }
    List<String> table = TextTable.table(heads);
    int widest = table.stream().mapToInt(Graphemes::width).max().orElse(0);
    int room = chat.textColumns(widest + 2);
    List<String> rows = new ArrayList<>();
    for (int i = 0; i < table.size(); i++) {
      String text = TerminalSanitizer.line(messages.get(i).text());
      rows.add(Graphemes.pad(table.get(i), widest) + "  " + Graphemes.cut(text, room));
    }
    chat.rows(rows);
  }

  // ---- rooms and people

  /// Sends a request, and prints its response as the table that `rows` formats.
  private static <T extends OkPayload> void list(
      Chat chat, ClientRequest request, Class<T> type, Function<T, List<String>> rows) {
    chat.ask(
        chat.client.ask(request, type),
        response -> {
          chat.out.response(RequestTypes.of(request), response);
          chat.rows(rows.apply(response));
        });
  }

  private static void conversations(Chat chat) {
    list(
        chat,
        new ClientRequest.Conversations(PLAIN, Optional.empty(), ROWS),
        OkPayload.Conversations.class,
        page -> {
          // The list quotes each conversation's last message.
          for (OkPayload.Conversation one : page.conversations()) {
            boolean isForUser = chat.unread(one.conversation()).isPersonal() || one.mentions() > 0;
            if (isForUser
                && one.last().filter(last -> !last.sender().equals(chat.me)).isPresent()) {
              chat.onShown(one.conversation());
            }
          }
          return TextTable.conversations(page, chat::unreadCount);
        });
  }

  private static void rooms(Chat chat, String pattern) {
    var request = new ClientRequest.Rooms(PLAIN, pattern, Optional.empty(), ROWS);
    list(chat, request, OkPayload.Rooms.class, page -> TextTable.rooms(chat.learn(page)));
  }

  private static void users(Chat chat, String rest) {
    var request = new ClientRequest.Users(PLAIN, pattern(rest, '@'), Optional.empty(), ROWS);
    LongFunction<String> time = chat.dates()::dayAndTime;
    list(chat, request, OkPayload.Users.class, page -> TextTable.users(chat.learn(page), time));
  }

  private static void members(Chat chat, String rest) {
    String in = roomOr(chat, rest);
    var request = new ClientRequest.Members(PLAIN, in, Optional.empty(), ROWS);
    list(chat, request, OkPayload.Members.class, page -> TextTable.members(chat.learn(in, page)));
  }

  private static void status(Chat chat) {
    list(chat, new ClientRequest.Status(PLAIN), OkPayload.Status.class, TextTable::status);
  }

  /// Returns an action that sends a request about an account.
  ///
  /// @param done the confirmation, a format string that takes the account name
  private static Action accountAction(
      BiFunction<RequestHeader, String, ClientRequest.Write> request, String done) {
    return (chat, rest) -> {
      String who = account(rest);
      chat.change(request.apply(PLAIN, who), done.formatted(who));
    };
  }

  private interface MemberRequestFactory {
    ClientRequest.Write of(RequestHeader header, String room, String who);
  }

  /// Returns an action that sends a request about an account in a room.
  ///
  /// @param done the confirmation, a format string that takes the account name and the room
  private static Action memberAction(MemberRequestFactory request, String done) {
    return (chat, rest) -> {
      Words words = Words.of(rest);
      check(words.rest().isEmpty() || words.rest().startsWith("#"));
      String who = account(words.first());
      String in = roomOr(chat, words.rest());
      chat.change(request.of(PLAIN, in, who), done.formatted(who, in));
    };
  }

  private static void save(Chat chat, long seq, boolean remove) {
    chat.change(
        new ClientRequest.Save(PLAIN, openConversation(chat), seq, remove),
        remove ? "Removed." : "Saved. /saved lists it.");
  }

  private static String roomWithPins(Chat chat) {
    if (!openConversation(chat).startsWith("#")) {
      throw new BadLineException("Only rooms have pinned messages.");
    }
    return chat.current();
  }

  // ---- preferences

  private static void printWordList(Chat chat, String preference, String head, String ifNone) {
    var known = CompletableFuture.completedFuture(chat.preferences.value(preference));
    var list = chat.isScript() ? chat.preferences.read(preference) : known;
    chat.ask(
        list.thenApply(Preferences::words),
        words -> chat.out.info(words.isEmpty() ? ifNone : head + String.join(", ", words) + "."));
  }

  /// Adds a word to, or removes it from, a word list that is stored in the account's preferences,
  /// such as the list of ignored accounts.
  private static void updateWordList(
      Chat chat, String preference, String word, boolean added, String done) {
    chat.change(chat.preferences.setWord(preference, word, added), done.formatted(word));
  }
}
