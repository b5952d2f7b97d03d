package holdfast.console;

import static holdfast.console.Arguments.check;
import static holdfast.console.Arguments.required;
import static holdfast.console.Arguments.stripMessage;

import holdfast.console.Arguments.BadLineException;
import holdfast.console.Arguments.UsageException;
import holdfast.console.Arguments.Words;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jline.keymap.KeyMap;

/// The slash commands, each declared once with its arguments, action and help text. An action calls
/// one of this record's handlers, which sends requests and returns without waiting for the
/// responses.
record Commands(
    SendCommands send,
    ConversationCommands conversations,
    HistoryCommands history,
    ThreadCommands threads,
    MessageCommands messages,
    JoinCommands join,
    LeaveCommand leave,
    RoomCommands rooms,
    AccountCommands accounts,
    PreferenceCommands preferences,
    Navigator navigator,
    Input input,
    Output out) {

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
    void run(Commands to, String rest);
  }

  /// @param aliases other names of the command
  /// @param usage the command with its arguments
  /// @param details further lines for `/help NAME`, such as examples
  /// @param opens whether the command opens a conversation (see `Navigator.opening`)
  record Entry(
      String name,
      List<String> aliases,
      Action action,
      String usage,
      String summary,
      List<String> details,
      boolean opens) {
    Entry withAliases(String... names) {
      return new Entry(name, List.of(names), action, usage, summary, details, opens);
    }

    Entry opening() {
      return new Entry(name, aliases, action, usage, summary, details, true);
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

  static final List<Entry> ALL =
      List.of(
          entry(
                  "/msg NAME TEXT",
                  (to, rest) -> to.send.message(required(rest)),
                  "sends a message without opening the conversation",
                  "Example: /msg bob lunch at noon?",
                  "Alt-Enter adds a line to the same message.")
              .withAliases("m", "dm", "w"),
          entry(
                  "/query NAME",
                  (to, rest) -> to.conversations.query(required(rest)),
                  "opens the conversation with a person",
                  "NAME is the account's name or the full real name. Tab completes either.")
              .opening(),
          entry(
                  "/room #ROOM",
                  (to, rest) -> to.conversations.openRoom(required(rest)),
                  "opens a room by its name or title",
                  "The prompt shows which conversation is open.")
              .opening()
              .withAliases("open"),
          entry(
              "/next",
              (to, _) -> to.conversations.next(),
              "opens the next conversation with unread messages, like Alt-A",
              "Mentions come first, then direct messages and groups, then rooms."),
          entry(
              "/read",
              (to, _) -> to.history.markRead(),
              "marks the open conversation as read, including what was not shown"),
          entry(
              "/last",
              (to, _) -> to.conversations.last(),
              "opens the previous conversation, like Alt-/"),
          entry(
              "/reply [NUMBER] TEXT",
              (to, rest) -> to.threads.reply(rest),
              "replies to the open conversation's newest message, or the one with that number",
              "Asks first if messages of another conversation were shown.",
              "Alt-N lists message numbers. Example: /reply 17 Yes, at noon."),
          entry(
              "/thread [NUMBER] [mute|unmute]",
              (to, rest) -> to.threads.thread(rest),
              "shows the newest thread, or the one with that message",
              "/reply NUMBER TEXT writes in it. After /thread 17 mute, only @mentions there notify you."),
          entry(
              "/mentions [all]",
              (to, rest) -> to.history.mentions(rest),
              "lists the mentions and replies that you have not seen, or all",
              "/show 1 prints the first in context."),
          entry(
              "/edit [NUMBER] TEXT",
              (to, rest) -> to.messages.edit(rest),
              "changes your newest message, or the one with that number",
              "Asks first, unless it is the last message that you sent anywhere.",
              "Pressing Up on an empty line edits that message."),
          entry(
              "/delete [NUMBER …] [REASON]",
              (to, rest) -> to.messages.delete(rest),
              "deletes your newest message, or the numbered ones, for everyone",
              "Asks first, unless it is the last message that you sent anywhere.",
              "Moderators of a room can delete messages of others.",
              "Example: /delete 17 off topic"),
          entry(
              "/hide NUMBER …",
              (to, rest) -> to.messages.hide(rest),
              "hides messages from you only"),
          entry(
              "/react [NUMBER] EMOJI",
              (to, rest) -> to.messages.react(rest, false),
              "adds a reaction to the newest message, or the one with that number",
              "Example: /react 17 :+1:, and /unreact 17 :+1: removes it."),
          entry(
              "/unreact [NUMBER] EMOJI",
              (to, rest) -> to.messages.react(rest, true),
              "removes a reaction"),
          entry(
              "/send FILE",
              (to, rest) -> to.send.sendFile(required(rest)),
              "sends a file to the open conversation",
              "Example: /send ~/Pictures/beach 2.jpg. You can also drag the file into the terminal."),
          entry("/retry", (to, _) -> to.send.retry(), "resends the messages that were not sent"),
          entry(
              "/me TEXT",
              (to, rest) -> to.send.me(required(rest)),
              "describes an action",
              "Example: /me waves"),
          entry(
              "/numbers",
              (to, _) -> to.threads.listNumbers(),
              "lists the last messages with their numbers, like Alt-N"),
          entry(
              "/search [NAME] WORDS",
              (to, rest) -> to.history.find(rest),
              "finds messages with all of these words",
              "beach* also finds beaches; \"at noon\" finds the exact phrase.",
              "/show 1 prints the first result in context, /more shows older ones.",
              "Example: /search #trip hotel"),
          entry(
              "/show NUMBER",
              (to, rest) -> to.history.show(rest),
              "shows the messages around a search result"),
          entry(
              "/history [NAME] [COUNT]",
              (to, rest) -> to.history.history(rest),
              "shows the last messages of a conversation",
              "COUNT is 1 to 200, default 20. /more or PageUp shows earlier messages."),
          entry(
              "/more",
              (to, _) -> to.history.more(),
              "shows more search results, unread messages or earlier messages, like PageUp"),
          entry(
              "/conversations",
              (to, _) -> to.history.listConversations(),
              "lists conversations with their unread counts"),
          entry(
                  "/rooms [PATTERN]",
                  (to, rest) -> to.rooms.rooms(rest),
                  "lists rooms; PATTERN is like te*")
              .withAliases("list"),
          entry(
                  "/create #ROOM [TOPIC]",
                  (to, rest) -> to.join.create(rest),
                  "creates a room; you become its owner",
                  "With --private, only invited users can join.",
                  "Example: /create #plans Where to go in May")
              .opening(),
          entry(
                  "/join #ROOM",
                  (to, rest) -> to.join.join(required(rest)),
                  "joins a room by its name or title")
              .opening()
              .withAliases("j"),
          entry(
                  "/leave [#ROOM]",
                  (to, rest) -> to.leave.leave(rest),
                  "leaves a room",
                  "Asks first if you are its only owner, or if leaving deletes its messages.")
              .withAliases("part"),
          entry(
              "/topic [#ROOM] [TEXT]",
              (to, rest) -> to.rooms.topic(rest),
              "shows or sets a room's topic",
              "Example: /topic Where to go in June"),
          entry(
              "/private on|off",
              (to, rest) -> to.rooms.setPrivate(rest),
              "sets whether only invited users can join the open room",
              "For owners of the room. Asks before it makes the room and its history public."),
          entry("/members [#ROOM]", (to, rest) -> to.rooms.members(rest), "lists a room's members")
              .withAliases("who", "names"),
          entry(
              "/invite NAME [#ROOM]",
              (to, rest) -> to.rooms.invite(rest),
              "invites a user to a room"),
          entry(
              "/code [USES|end ID]",
              (to, rest) -> to.rooms.code(rest),
              "creates an invite code for the open room; /code end ID revokes one",
              "Users who sign up with it join the room; existing users enter it with /accept.",
              "It works once, or USES times, for 7 days. For owners of the room."),
          entry(
              "/codes [#ROOM]",
              (to, rest) -> to.rooms.codes(rest),
              "lists a room's invite codes, with the ID of each",
              "The code itself is shown only when it is created. For owners of the room."),
          entry(
              "/accept CODE",
              (to, rest) -> to.join.accept(rest),
              "joins the room of an invite code"),
          entry(
              "/kick NAME [#ROOM] [REASON]",
              (to, rest) -> to.rooms.kick(rest),
              "removes a user from a room",
              "Everyone in the room sees the reason."),
          entry(
              "/ban NAME [#ROOM]",
              (to, rest) -> to.rooms.ban(rest),
              "removes a user from a room permanently",
              "The user cannot join again or be invited. For moderators and owners of the room.",
              "/unban NAME lifts the ban, /bans lists the bans."),
          entry(
              "/unban NAME [#ROOM]",
              (to, rest) -> to.rooms.unban(rest),
              "lets a banned user join again"),
          entry(
              "/bans [#ROOM]",
              (to, rest) -> to.rooms.bans(rest),
              "lists the users that are banned from a room"),
          entry(
              "/role NAME owner|moderator|member",
              (to, rest) -> to.rooms.role(rest),
              "changes a member's role in the open room"),
          entry(
              "/pin [N]",
              (to, rest) -> to.messages.pin(rest),
              "pins a message in the open room",
              "Without N, pins the newest message. For moderators and owners; /unpin N undoes it."),
          entry("/unpin N", (to, rest) -> to.messages.unpin(rest), "unpins a message"),
          entry(
              "/pins [#ROOM]",
              (to, rest) -> to.history.pins(rest),
              "lists the pinned messages of a room"),
          entry(
              "/save [N]",
              (to, rest) -> to.messages.save(rest, false),
              "adds message N, or the newest one, to your saved messages"),
          entry(
              "/unsave N",
              (to, rest) -> to.messages.save(required(rest), true),
              "removes a message of the open conversation from your saved ones"),
          entry("/saved", (to, _) -> to.history.saved(), "lists your saved messages"),
          entry(
              "/users [PATTERN]",
              (to, rest) -> to.accounts.users(rest),
              "lists accounts; PATTERN is like al*"),
          entry(
              "/whois NAME",
              (to, rest) -> to.accounts.whois(rest),
              "shows who a user is, and when they were last seen"),
          entry(
              "/realname [TEXT]",
              (to, rest) -> to.accounts.realName(rest),
              "shows or sets your real name; /realname - removes it"),
          entry(
              "/block NAME",
              (to, rest) -> to.accounts.block(rest),
              "blocks direct messages from a user",
              "Messages in rooms are not affected. /unblock NAME removes the block."),
          entry(
              "/unblock NAME",
              (to, rest) -> to.accounts.unblock(rest),
              "accepts direct messages from a user again"),
          entry(
              "/ignore [NAME]",
              (to, rest) -> to.preferences.ignore(rest),
              "hides the messages of a user from you, or lists the users you ignore",
              "/unignore NAME shows them again. /block blocks direct messages."),
          entry(
              "/unignore NAME",
              (to, rest) -> to.preferences.unignore(rest),
              "shows the messages of a user again"),
          entry(
              "/mute [NAME]",
              (to, rest) -> to.preferences.mute(rest),
              "turns the bell for a conversation off or on",
              "Unread messages are still counted. The setting is stored in your account."),
          entry(
              "/dnd [on|off]",
              (to, rest) -> to.preferences.dnd(rest),
              "do not disturb: no bell, no notification"),
          entry(
              "/highlight [WORD]",
              (to, rest) -> to.preferences.highlight(rest),
              "rings the bell for messages with a word, or lists your words",
              "/unhighlight WORD removes it. The words are stored in your account."),
          entry(
              "/unhighlight WORD",
              (to, rest) -> to.preferences.unhighlight(rest),
              "removes a highlight word"),
          entry(
              "/sessions [end NUMBER]",
              (to, rest) -> to.accounts.sessions(rest),
              "lists your sessions, or ends one",
              "Example: /sessions end 482913377. This also ends sessions that used its sign-in codes."
                  + " Changing your password ends all other sessions."),
          entry(
              "/status",
              (to, _) -> to.accounts.status(),
              "shows the servers and how many more failures the cluster tolerates"),
          entry("/server", (to, _) -> to.accounts.server(), "shows the connected server"),
          entry(
                  "/help [COMMAND]",
                  (to, rest) -> to.out.rows(CommandHelp.help(rest)),
                  "lists the commands, or explains one",
                  "Example: /help create. /help keys lists the keys.")
              .withAliases("h", "?"),
          entry(
              "/logout",
              (to, _) -> to.input.end(Input.End.SIGNED_OUT),
              "signs out and returns to the sign-in prompt"),
          entry(
                  "/quit",
                  (to, _) -> to.input.end(Input.End.QUIT),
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

  private static Entry entry(String usage, Action action, String summary, String... details) {
    String name = usage.substring(1).split(" ", 2)[0];
    return new Entry(name, List.of(), action, usage, summary, List.of(details), false);
  }

  /// Finds a command by its name or an alias.
  static Optional<Entry> find(String name) {
    return ALL.stream().filter(entry -> entry.isCalled(name)).findFirst();
  }

  /// Executes a line, which is either a command or a message for the open conversation.
  ///
  /// @throws BadLineException if the line cannot be executed
  void run(String line) {
    String text = stripMessage(line);
    if (text.startsWith("/") && !text.startsWith("//")) {
      command(text.substring(1));
    } else {
      send.plainLine(line);
    }
  }

  private void command(String text) {
    Words words = Words.of(text);
    String name = words.first().toLowerCase(Locale.ROOT);
    // `/q NAME` means `/query`, as in irssi. `/q` alone quits, as in vi.
    boolean isQuery = name.equals("q") && !words.rest().isEmpty();
    Entry entry =
        find(isQuery ? "query" : name)
            .orElseThrow(() -> new BadLineException(CommandHelp.notACommand(name)));
    try {
      Runnable action =
          () -> {
            check(entry.takes(words.rest()));
            entry.action().run(this, words.rest());
          };
      if (entry.opens()) {
        navigator.opening(action);
      } else {
        action.run();
      }
    } catch (UsageException e) {
      throw new BadLineException("Usage: " + entry.usage());
    }
  }
}
