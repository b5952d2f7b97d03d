package holdfast.console;

import static holdfast.console.Arguments.stripMessage;
import static holdfast.console.Parameter.choice;
import static holdfast.console.Parameter.matching;
import static holdfast.console.Parameter.text;
import static holdfast.console.Parameter.word;

import holdfast.console.Arguments.BadLineException;
import holdfast.console.Arguments.UsageException;
import holdfast.console.Arguments.Words;
import holdfast.console.Parameter.Names;
import holdfast.console.Parameter.Values;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jline.keymap.KeyMap;

/// The slash commands, each declared once with its action and parameters. An action passes the
/// arguments to one of this record's handlers, which sends requests and does not wait for the
/// responses. The help texts are in the resource `help.properties`.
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
    Search search,
    References references,
    Questions questions,
    Navigator navigator,
    Input input,
    Output out) {

  /// Maps shortcut keys to commands.
  static final Map<String, String> KEYS =
      Map.ofEntries(
          Map.entry("\u001ba", "/next"),
          Map.entry(KeyMap.ctrl('N'), "/next"),
          Map.entry("\u001b/", "/last"),
          Map.entry(KeyMap.ctrl('P'), "/last"),
          Map.entry("\u001bn", "/numbers"),
          Map.entry("\u001b[5~", "/more"));

  /// What a command does with its arguments.
  interface Action {
    void run(Commands to, Values arguments);
  }

  /// @param aliases other names of the command
  /// @param opens whether the command opens a conversation (see `Navigator.opening`)
  record Entry(
      String name, Action action, List<Parameter> parameters, List<String> aliases, boolean opens) {
    Entry withAliases(String... names) {
      return new Entry(name, action, parameters, List.of(names), opens);
    }

    Entry opening() {
      return new Entry(name, action, parameters, aliases, true);
    }

    String usage() {
      return parameters.stream().map(one -> " " + one.label()).reduce("/" + name, String::concat);
    }

    boolean isCalled(String word) {
      return name.equals(word) || aliases.contains(word);
    }
  }

  private static final Parameter TEXT = text("TEXT");
  private static final Parameter REASON = text("REASON").optional();
  private static final Parameter NAME = word("NAME");
  private static final Parameter ACCOUNT = NAME.completing(Names.ACCOUNTS);
  private static final Parameter NUMBER = matching("NUMBER", "\\d{1,9}");
  private static final Parameter N = References.ONE;

  /// A room's name or title. Next to another argument, it needs its `#`; before a text, it is one
  /// word.
  private static final Parameter ROOM = text("#ROOM");

  private static final Parameter TO_ROOM = matching("#ROOM", "#.*").optional();
  private static final Parameter IN_ROOM = matching("#ROOM", "#\\S*").optional();

  static final List<Entry> ALL =
      List.of(
          entry("msg", (to, a) -> to.send.message(a.all()), ACCOUNT, TEXT.omissible())
              .withAliases("m", "dm", "w"),
          entry(
                  "query",
                  (to, a) -> to.conversations.query(a.get(0)),
                  text("NAME").completing(Names.ACCOUNTS))
              .opening(),
          entry(
                  "room",
                  (to, a) -> to.conversations.openRoom(a.get(0)),
                  ROOM.completing(Names.ROOMS))
              .opening()
              .withAliases("open"),
          entry("next", (to, _) -> to.conversations.next()),
          entry("read", (to, _) -> to.history.markRead()),
          entry("last", (to, _) -> to.conversations.last()),
          entry(
              "reply",
              (to, a) -> to.threads.reply(to.references.repliedTo(a), a.get(1)),
              References.BEFORE_TEXT,
              TEXT.omissible()),
          entry(
              "thread",
              (to, a) -> to.threads.thread(to.references.one(a), a.get(1)),
              N.optional(),
              matching("mute|unmute", "(un)?mute").optional()),
          entry(
              "mentions",
              (to, a) -> to.search.mentions(a.all().isEmpty()),
              matching("all", "all").optional()),
          entry(
              "edit",
              (to, a) -> to.messages.edit(to.references.edited(a).stream().toList(), a.get(1)),
              References.BEFORE_TEXT,
              TEXT.omissible()),
          entry("delete", Commands::delete, IN_ROOM, References.SEVERAL.optional(), REASON),
          entry("hide", (to, a) -> to.messages.hide(to.references.all(a)), References.SEVERAL),
          entry(
              "react",
              (to, a) -> to.messages.react(to.references.one(a), a.get(1), false),
              N.optional(),
              word("EMOJI")),
          entry(
              "unreact",
              (to, a) -> to.messages.react(to.references.one(a), a.get(1), true),
              N.optional(),
              word("EMOJI")),
          entry("send", (to, a) -> to.send.sendFile(a.get(0)), text("FILE")),
          entry("retry", (to, _) -> to.send.retry()),
          entry(
              "yes",
              (_, _) -> {
                throw Questions.nothingToConfirm();
              },
              TO_ROOM),
          entry("me", (to, a) -> to.send.me(a.get(0)), TEXT),
          entry("numbers", (to, _) -> to.threads.listNumbers()),
          entry(
              "search",
              (to, a) -> to.history.find(a.all()),
              matching("NAME", "[@#]\\S+(?=\\s)").optional(),
              text("WORDS")),
          entry("show", (to, a) -> to.search.show(Integer.parseInt(a.get(0))), NUMBER),
          entry(
              "history",
              (to, a) -> to.history.history(a.get(0), a.number(1)),
              matching("NAME", "(?!\\d{1,4}$)\\S+").optional(),
              matching("COUNT", "\\d{1,4}").optional()),
          entry("more", (to, _) -> to.history.more()),
          entry("conversations", (to, _) -> to.history.listConversations()),
          entry("rooms", (to, a) -> to.rooms.rooms(a.get(0)), word("PATTERN").optional())
              .withAliases("list"),
          entry(
                  "create",
                  (to, a) -> to.join.create(a.all()),
                  word("#ROOM"),
                  text("TOPIC").optional())
              .opening(),
          entry("join", (to, a) -> to.join.join(a.get(0)), ROOM.completing(Names.ROOMS))
              .opening()
              .withAliases("j"),
          entry("leave", (to, a) -> to.leave.leave(a.get(0)), ROOM.optional()).withAliases("part"),
          entry("delete-room", (to, a) -> to.leave.delete(a.get(0)), matching("#ROOM", "#\\S+")),
          entry("topic", (to, a) -> to.rooms.topic(a.get(0), a.get(1)), IN_ROOM, TEXT.optional()),
          entry("rename", (to, a) -> to.rooms.rename(a.get(0)), matching("#NEW-NAME", "#\\S+")),
          entry(
              "private",
              (to, a) -> to.rooms.setPrivate(a.get(0).equals("on")),
              choice("on", "off")),
          entry("members", (to, a) -> to.rooms.members(a.get(0)), ROOM.optional())
              .withAliases("who", "names"),
          entry("invite", (to, a) -> to.rooms.invite(a.get(0), a.get(1)), ACCOUNT, TO_ROOM),
          entry("add", (to, a) -> to.rooms.add(a.get(0), a.get(1)), ACCOUNT, TO_ROOM),
          entry(
              "code",
              (to, a) -> to.rooms.code(a.get(0)),
              matching("USES|end ID", "\\S+(\\s+\\S+)?").optional()),
          entry("codes", (to, a) -> to.rooms.codes(a.get(0)), ROOM.optional()),
          entry("accept", (to, a) -> to.join.accept(a.get(0)), text("CODE")).opening(),
          entry("kick", (to, a) -> to.rooms.kick(a.all()), ACCOUNT, IN_ROOM, REASON),
          entry("ban", (to, a) -> to.rooms.ban(a.get(0), a.get(1)), ACCOUNT, TO_ROOM),
          entry("unban", (to, a) -> to.rooms.unban(a.get(0), a.get(1)), ACCOUNT, TO_ROOM),
          entry("bans", (to, a) -> to.rooms.bans(a.get(0)), ROOM.optional()),
          entry(
              "role",
              (to, a) -> to.rooms.role(a.get(0), a.get(1)),
              ACCOUNT,
              choice("owner", "moderator", "member")),
          entry("pin", (to, a) -> to.messages.pin(to.references.one(a)), N.optional()),
          entry("unpin", (to, a) -> to.messages.unpin(to.references.one(a).orElseThrow()), N),
          entry("pins", (to, a) -> to.history.pins(a.get(0)), ROOM.optional()),
          entry("save", (to, a) -> to.messages.save(to.references.one(a), false), N.optional()),
          entry("unsave", (to, a) -> to.messages.save(to.references.one(a), true), N),
          entry("saved", (to, _) -> to.history.saved()),
          entry(
              "users",
              (to, a) -> to.accounts.users(a.get(0)),
              word("PATTERN").optional().completing(Names.ACCOUNTS)),
          entry("whois", (to, a) -> to.accounts.whois(a.get(0)), ACCOUNT),
          entry("realname", (to, a) -> to.accounts.realName(a.get(0)), TEXT.optional()),
          entry("block", (to, a) -> to.accounts.block(a.get(0)), ACCOUNT),
          entry("unblock", (to, a) -> to.accounts.unblock(a.get(0)), ACCOUNT),
          entry("ignore", (to, a) -> to.preferences.ignore(a.get(0)), NAME.optional()),
          entry("unignore", (to, a) -> to.preferences.unignore(a.get(0)), ACCOUNT),
          entry("mute", (to, a) -> to.preferences.mute(a.get(0)), NAME.optional()),
          entry("dnd", (to, a) -> to.preferences.dnd(a.get(0)), choice("on", "off").optional()),
          entry(
              "highlight", (to, a) -> to.preferences.highlight(a.get(0)), word("WORD").optional()),
          entry("unhighlight", (to, a) -> to.preferences.unhighlight(a.get(0)), word("WORD")),
          entry(
              "sessions",
              (to, a) -> to.accounts.sessions(a.get(0)),
              matching("end NUMBER", "end\\s+\\d{1,15}").optional()),
          entry("status", (to, _) -> to.accounts.status()),
          entry("server", (to, _) -> to.accounts.server()),
          entry("switch", (to, _) -> to.accounts.switchCluster()),
          entry(
                  "help",
                  (to, a) -> to.out.rows(CommandHelp.help(a.get(0))),
                  word("COMMAND").optional().completing(Names.COMMANDS))
              .withAliases("h", "?"),
          entry("logout", (to, _) -> to.input.end(Input.End.SIGNED_OUT)),
          entry("quit", (to, _) -> to.input.end(Input.End.QUIT)).withAliases("exit", "q"));

  /// A group of related commands in the help overview.
  record Group(String title, String commands) {}

  static final List<Group> GROUPS =
      List.of(
          new Group(
              "messages",
              "msg reply thread send edit delete hide react unreact save unsave saved retry yes me numbers"),
          new Group("search", "search mentions show more history"),
          new Group("conversations", "conversations query room next last read"),
          new Group(
              "rooms",
              "rooms create join leave delete-room topic rename private members invite add code codes accept kick ban unban bans role pin unpin pins"),
          new Group("people", "users whois block unblock ignore unignore"),
          new Group("notifications", "mute dnd highlight unhighlight"),
          new Group("cluster", "status server switch"),
          new Group("account", "realname sessions logout quit help"));

  private void delete(Values line) {
    Values rest = new Values(line.command(), line.all(), line.values().subList(1, 3));
    if (line.get(0).isEmpty()) {
      messages.delete(references.deleted(rest), rest.get(1));
    } else {
      Arguments.check(!rest.get(0).isEmpty() && rest.get(1).isEmpty());
      messages.deleteIn(Arguments.room(line.get(0)), References.signed(rest));
    }
  }

  private static Entry entry(String name, Action action, Parameter... parameters) {
    return new Entry(name, action, List.of(parameters), List.of(), false);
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
      Words words = Words.of(text.substring(1));
      try {
        command(words);
      } catch (BadLineException e) {
        if (mayStartMessage(words)) {
          send.onRejected();
        }
        throw e;
      }
    } else {
      send.plainLine(line);
    }
  }

  /// Returns true for `/msg`, `/reply` or a mistyped command, if a text follows.
  private static boolean mayStartMessage(Words words) {
    Optional<String> name = find(words.first().toLowerCase(Locale.ROOT)).map(Entry::name);
    return !Words.of(words.rest()).rest().isEmpty()
        && name.map(List.of("msg", "reply")::contains).orElse(true);
  }

  private void command(Words words) {
    String name = words.first().toLowerCase(Locale.ROOT);
    // `/q NAME` means `/query`, as in irssi. `/q` alone quits, as in vi.
    boolean isQuery = name.equals("q") && !words.rest().isEmpty();
    Entry entry =
        find(isQuery ? "query" : name)
            .orElseThrow(() -> new BadLineException(CommandHelp.notACommand(name)));
    Runnable action =
        () ->
            entry.action().run(this, Values.parse(entry.name(), entry.parameters(), words.rest()));
    try {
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
