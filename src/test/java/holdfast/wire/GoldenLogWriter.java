package holdfast.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.chat.ChatEvent;
import holdfast.chat.ChatMachine;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.Journal;
import holdfast.chat.MemoryChatState;
import holdfast.chat.model.Account;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Webhook;
import holdfast.protocol.RawClient;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Membership;
import holdfast.wire.CommandCodec.UnreadableCommandException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.LongPredicate;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/// Extends `golden-log.txt` and `golden-tables.txt` to the newest command version. Run it once per
/// command version, with the code of the release that introduces it.
///
/// For each version it draws many random commands, and keeps only the first few with each kind of
/// outcome. So a short log reaches the rare rules, too.
public final class GoldenLogWriter {
  private static final Path RESOURCES = Path.of("src/test/resources/holdfast/wire");
  private static final int DRAWS = 12_000;

  /// How often the log has the same kind of success, per command version.
  private static final int SUCCESSES_MAX = 3;

  /// Commands choose among this many of the newest accounts and rooms, so that they interact.
  private static final int RECENT = 7;

  /// One command per line: its type and fields. See [#value] for the variables.
  private static final String COMMANDS =
      """
      REGISTER $new,'password_hash':'hash $id','general':$flag
      REGISTER $new,'password_hash':'hash $id','invite_code':'$code'
      REGISTER 'username':'$actorname',$key,'password_hash':'hash $id','guest':$actor
      ENTER_AS_GUEST $new
      SSO_REGISTER $new,'identity':$identity,'name':'Name','folded':'name'
      SSO_LINK $user,'identity':$identity,'verified':'$password'
      SEEN 'accounts':[$actor,$whom]
      SESSIONS 'sessions':[{'account':$actor,'generation':$generation,'id':$n,'client':'c','begin':$time}]
      PURGE $conversation,'messages':[$message]
      LOGOUT_ALL $user
      END_SESSION $user,'session':$n,'own':$n
      USE_TICKET $user,'generation':$generation,'session':1$n,'asker':$n,'until':$time,'client':'c'
      SET_PASSWORD $user,'password_hash':'hash $id','verified':'$password'
      DELETE_ACCOUNT $user,'verified':'$password'
      SET_PREFERENCE $user,'name':'$setting$roomname','value':'$preference'
      SET_PREFERENCE $user,'name':'$setting$roomname'
      SET_PROFILE $user,'name':'Name $n','folded':'name','face':'AAAA'
      SET_PUSH $user,'session':$n,'subscription':{'endpoint':'https://push/$n','p256dh':'BA','auth':'AA'}
      END_PUSH $user,'endpoint':'https://push/$n'
      BLOCK $user,'blocked':$whom
      UNBLOCK $user,'blocked':$whom
      SEND $user,$conversation,'text':'hello @$whomname','notice':$rarely
      SEND $user,$conversation,'text':'@all','reply_to':$message
      SEND $user,$conversation,'text':'look','files':[$attachment]
      SEND $user,$conversation,'text':'hello','audience':{'accounts':[$whom],'all':$flag}
      SEND $user,$conversation,'text':'yes','reply_to':$message,'audience':{'accounts':[$whom]}
      SEND $user,$conversation,'text':'yes','reply_to':$message,'broadcast':$flag,'audience':{'accounts':[$whom],'thread':$message,'named':[$whom]}
      EDIT $user,$conversation,'message':$message,'text':'edited'
      DELETE $user,$conversation,'messages':[$message],'for_me':$flag,'reason':'spam'
      REACT $user,$conversation,'message':$message,'emoji':'+','remove':$rarely
      SAVE $user,$conversation,'message':$message,'remove':$rarely
      MARK_READ $user,$conversation,'message':$message
      MARK_SEEN $user,$conversation,'messages':[$message]
      MUTE_THREAD $user,$conversation,'root':$message,'remove':$rarely
      CREATE_ROOM $user,'room':'#room$id','topic':'topic','private':$flag
      CREATE_ROOM $user,'room':'$roomname','topic':'','private':$flag
      CREATE_ROOM $user,'room':'#general','topic':'','private':false
      CREATE_GROUP $user,'room':'#group$id','title':'Us','accounts':[$whom]
      SET_ROOM $user,'room':$room,'title':'Title $n','posting':'$posting'
      JOIN_ROOM $user,'room':$room
      JOIN_ROOM 'account':$whom,$key,'room':$room
      LEAVE_ROOM $user,'room':$room
      INVITE $user,'room':$room,'whom':$whom
      KICK $user,'room':$room,'whom':$whom,'reason':'spam'
      BAN $user,'room':$room,'whom':$whom
      UNBAN $user,'room':$room,'whom':$whom
      SET_ROLE $user,'room':$room,'whom':$whom,'role':'$role'
      SET_TOPIC $user,'room':$room,'topic':'topic $n'
      SET_PRIVATE $user,'room':$room,'private':$flag
      PIN $user,'room':$room,'message':$message,'remove':$rarely
      SET_INVITE_CODE $user,'invite_code':'$code','room':$room,'uses':$uses,'days':$n
      USE_INVITE_CODE $user,'invite_code':'$code'
      CREATE_WEBHOOK $user,'room':$room,'secret':'$code','name':'bot$n'
      END_WEBHOOK $user,'room':$room,'webhook':'$webhook'
      POST_WEBHOOK $bot,'text':'built @$whomname'
      POST_WEBHOOK $bot,'text':'built','audience':{'all':$flag}
      SET_INVITE_CODE $operator,'invite_code':'$code','room':0,'uses':$uses,'days':$n
      RESET_PASSWORD $operator,'whom':$whom,'password_hash':'once $id'
      DISABLE_ACCOUNT $operator,'whom':$whom,'disabled':true
      DISABLE_ACCOUNT $operator,'whom':$whom,'disabled':false
      END_ACCOUNT_SESSION $operator,'whom':$whom,'session':$n
      CREATE_ACCOUNT $operator,'username':'$name','password_hash':'once $id','bot':$rarely
      CREATE_ADMINISTRATOR $operator,'username':'$name','password_hash':'once $id'
      SET_ADMINISTRATOR $operator,'whom':$whom,'remove':$rarely
      SET_REGISTRATION $operator,'registration':'$registration'
      SET_READ_ONLY $operator,'read_only':true
      SET_SSO_REQUIRED $operator,'required':true
      SET_SSO_EXEMPT $operator,'whom':$whom,'remove':$rarely
      GIVE_ROOM $operator,'room':$room,'whom':$whom
      REMOVE_FILES $operator,'files':['$file']
      ANNOUNCE $operator,'text':'news','seconds':$n
      IMPORT_ACCOUNT $importer,'source':1,'item':$id,'whom':'$name','name':'Name','folded':'name','disabled':$rarely,'existing':$rarely
      IMPORT_ACCOUNT $importer,'source':1,'item':$id,'whom':'$name','name':'','folded':'','disabled':false,'existing':false,'face':'AAAA'
      IMPORT_ROOM $importer,'source':1,'item':$id,'room':'#old$id','topic':'','private':$flag,'options':{'title':'Old','posting':'$posting','group':$rarely}
      IMPORT_DIRECT $importer,'source':1,'item':$id,$conversation
      IMPORT_MESSAGE $author,$conversation,'seq':$next,'text':'old','reactions':[{'emoji':'+','account':$whom}]
      IMPORT_MESSAGE $author,$conversation,'seq':$next,'text':'old','reply_to':1,'edited':5,'original_time':4,'broadcast':$flag,'files':[$attachment]
      IMPORT_MEMBER $importer,$conversation,'whom':$whom,'owner':$flag
      END_IMPORT $importer,'item':$item,'pins':[1],'abandon':$abandon
      ISSUE_CLAIM $importer,'whom':$whom,'password_hash':'?$id'
      SEND $user,$conversation,'text':'hello','seen':0
      WITHDRAW $withdrawal
      EDIT $user,$conversation,'message':$message,'text':'again','old_text':'$oldtext'
      SET_PREFERENCE $user,'name':'ignore','value':'$whomname','add':'$whomname'
      SET_PREFERENCE $user,'name':'ignore','value':'$whomname','remove':'$whomname'
      DELETE_ROOM $user,'room':$room
      DELETE_ACCOUNT $user,'verified':'$password','rooms':[$room]
      REMOVE_ROOM $operator,'room':$room
      REMOVE_ACCOUNT $operator,'whom':$whom,'rooms':[],'messages':$flag
      REMOVE_ACCOUNT $operator,'whom':$whom,'rooms':[$room],'messages':$flag
      REMOVE_MESSAGES $operator,$written
      SET_RETENTION $operator,'age_ms':$age
      EXPIRE 'messages':[$oldest]
      CLEAR 'requests':100
      RENAME_ROOM $user,'room':$room,'name':'$newroom'
      RENAME_ROOM $operator,'room':$room,'name':'$newroom'
      ADD_MEMBERS $user,'room':$room,'accounts':[$whom]
      SET_ROOM $user,'room':$room,'reserve_all':$flag
      ADD_ACCOUNTS $operator,'room':$room,'accounts':[$whom]
      SET_DEFAULT_ROOM $operator,'room':$room,'remove':$rarely
      SET_HOLD $operator,'room':$room,'remove':$flag
      RENAME_ACCOUNT $operator,'whom':$whom,'name':'$newname'
      SET_EXTERNAL $operator,'whom':$whom,'remove':$flag
      SET_INVITE_CODE $operator,'invite_code':'$code','room':0,'uses':$n,'days':$n,'external_rooms':[$room]
      SET_BOT $operator,'whom':$whom,'remove':$flag,'responsible':$actor
      CREATE_ACCOUNT $operator,'username':'$name','password_hash':'once $id','bot':true,'responsible':$actor
      RESET_PASSWORD $operator,'whom':$whom,'password_hash':'hash $id','bot':true
      DISABLE_ACCOUNT $operator,'whom':$whom,'disabled':true,'successor':$actor
      REMOVE_ACCOUNT $operator,'whom':$whom,'rooms':[],'messages':$flag,'successor':$actor
      ERASE_ACCOUNT $operator,'whom':$anyone,'rooms':[$room],'last':$flag
      IMPORT_ACCOUNT $importer,'source':1,'item':$id,'whom':'$name','name':'','folded':'','disabled':false,'existing':false,'external':true
      ISSUE_CLAIM $importer,'whom':$whom,'password_hash':'?$id','address':'address $n'
      """;

  /// The commands that lift the restrictions under which most other commands are rejected.
  private static final List<String> REOPEN =
      List.of(
          "SET_READ_ONLY $importer,'read_only':false",
          "SET_SSO_REQUIRED $importer,'required':false",
          "SET_REGISTRATION $importer,'registration':'guests'");

  private static final Pattern VARIABLE = Pattern.compile("\\$([a-z]+)");

  private final Random random = new Random(1);
  private final Journal journal = new Journal();
  private final MemoryChatState state = new MemoryChatState(journal);
  private final List<byte[]> log = new ArrayList<>();
  private final List<Long> accounts = new ArrayList<>();
  private final List<Long> rooms = new ArrayList<>();
  private final List<Message> messages = new ArrayList<>();
  private ChatMachine machine = new ChatMachine(state, ChatLimits.defaults());

  // What the command that is being drawn refers to.
  private long time;
  private long room;
  private Account actor;
  private Account whom;
  private ConversationId conversation;

  private GoldenLogWriter() {}

  public static void main(String[] arguments) throws Exception {
    Path logFile = RESOURCES.resolve("golden-log.txt");
    Path tablesFile = RESOURCES.resolve("golden-tables.txt");
    List<String> lines = new ArrayList<>(Files.readAllLines(logFile));
    List<String> tables = new ArrayList<>(Files.readAllLines(tablesFile));
    GoldenLogWriter writer = new GoldenLogWriter();
    try (GoldenLog golden =
        new GoldenLog(Files.createTempDirectory(Path.of("target"), "golden-log"))) {
      for (String line : lines) {
        byte[] command = line.split(" ", 2)[1].getBytes(UTF_8);
        writer.append(command);
        golden.apply(command);
      }
      int first = tables.isEmpty() ? 1 : writer.state.commandVersion() + 1;
      for (int version = first; version <= CommandCodec.VERSION; version++) {
        writer.extend(version);
        for (byte[] command : writer.log.subList(lines.size(), writer.log.size())) {
          lines.add(golden.apply(command) + " " + new String(command, UTF_8));
        }
        tables.addAll(golden.tables());
      }
    }
    Files.write(logFile, lines);
    Files.write(tablesFile, tables);
  }

  private void extend(int version) throws UnreadableCommandException {
    Membership members =
        new CommandCodec().membershipOf(new LogEntry(1, 1, log.getFirst())).orElseThrow();
    append(CommandCodec.members(state.time(), members, false, version));
    List<String> templates = COMMANDS.lines().toList();
    Map<String, Integer> counts = new HashMap<>();
    reopen();
    for (int i = 0; i < DRAWS; i++) {
      if ((machine.isReadOnly() || state.ssoPolicy().required()) && random.nextInt(8) == 0) {
        reopen();
      }
      String template = pick(templates);
      byte[] command = draw(template);
      if (CommandCodec.versionOf(command) > version) {
        continue;
      }
      ApplyResult result = machine.apply(nextId(), CommandCodec.decode(command));
      int countMax = result.outcome() instanceof Outcome.Rejected ? 1 : SUCCESSES_MAX;
      if (counts.merge(kindOf(template, result), 1, Integer::sum) <= countMax) {
        keep(command);
      } else {
        journal.rollback();
        machine = new ChatMachine(state, ChatLimits.defaults());
      }
    }
    reopen();
  }

  private void reopen() throws UnreadableCommandException {
    for (String template : REOPEN) {
      byte[] command = draw(template);
      if (CommandCodec.versionOf(command) <= state.commandVersion()) {
        append(command);
      }
    }
  }

  /// Describes an outcome and its events, without ids and names.
  private static String kindOf(String template, ApplyResult result) {
    if (result.outcome() instanceof Outcome.Rejected(long _, var code, String why)) {
      return template.split(" ", 2)[0] + code + why.replaceAll("\\S*[#\\d]\\S*", "");
    }
    return template + result.events().stream().map(GoldenLogWriter::kindOf).distinct().toList();
  }

  private static String kindOf(ChatEvent event) {
    if (event instanceof ChatEvent.MessageSent sent) {
      return "%s %s %s"
          .formatted(sent.conversation().isRoom(), sent.toAll(), sent.notified().isEmpty());
    }
    return event instanceof ChatEvent.RoomChanged changed
        ? changed.change().name()
        : event.getClass().getName();
  }

  private void append(byte[] command) throws UnreadableCommandException {
    machine.apply(nextId(), CommandCodec.decode(command));
    keep(command);
  }

  /// Adds the command that was just applied to the log.
  private void keep(byte[] command) {
    long id = nextId();
    journal.commit();
    log.add(command);
    state.account(id).ifPresent(_ -> accounts.add(id));
    state.room(id).ifPresent(_ -> rooms.add(id));
    state.message(id).ifPresent(messages::add);
  }

  private long nextId() {
    return EntryId.of(1, log.size() + 1L);
  }

  private byte[] draw(String template) throws UnreadableCommandException {
    time =
        state.time() + (random.nextInt(100) == 0 ? ChatLimits.DAY_MS + 1 : random.nextInt(9_000));
    room = pickRecent(rooms, id -> state.closedAt(id) == 0);
    actor = pickAccount(random.nextInt(4) > 0);
    whom = pickAccount(random.nextBoolean());
    conversation =
        random.nextInt(4) > 0
            ? ConversationId.room(room)
            : ConversationId.direct(actor.id(), whom.id());
    String[] parts = template.split(" ", 2);
    String fields = VARIABLE.matcher(parts[1]).replaceAll(found -> value(found.group(1)));
    String json = "{'v':1,'time':%s,'type':'%s',%s}".formatted(time, parts[0], fields);
    Command command = CommandCodec.decode(RawClient.json(json).getBytes(UTF_8));
    return CommandCodec.stamp(CommandCodec.body(command), time);
  }

  private Account pickAccount(boolean prefersMember) {
    List<Long> members = state.accountsIn(room).stream().sorted().toList();
    long id =
        prefersMember && !members.isEmpty()
            ? pick(members)
            : pickRecent(accounts, one -> state.account(one).orElseThrow().isPerson());
    return state.account(id).orElseThrow();
  }

  /// Usually picks one of the newest usable ids, and sometimes any.
  private long pickRecent(List<Long> ids, LongPredicate isUsable) {
    List<Long> recent = ids.reversed().stream().filter(isUsable::test).limit(RECENT).toList();
    return pick(recent.isEmpty() || random.nextInt(5) == 0 ? ids : recent);
  }

  private String value(String variable) {
    long id = nextId();
    return switch (variable) {
      case "id" -> Long.toString(id);
      case "time" -> Long.toString(time + random.nextInt(-1, 9));
      case "n" -> Integer.toString(1 + random.nextInt(3));
      case "uses" -> Integer.toString(random.nextInt(4));
      case "flag" -> Boolean.toString(random.nextBoolean());
      case "rarely" -> Boolean.toString(random.nextInt(4) == 0);
      // Before command version 3, a locked room can close, and cannot be abandoned then.
      case "abandon" -> state.commandVersion() < Command.VERSION_1_2 ? "false" : value("rarely");
      case "key" -> "'request_id':'r%s','digest':'%s'".formatted(id, text(new Digest(0, 0)));
      case "name" -> random.nextInt(4) == 0 ? whom.username() : "user" + id;
      case "new" -> "'username':'%s',%s".formatted(value("name"), value("key"));
      case "user" -> "'account':%s,%s%s".formatted(actor.id(), value("key"), login());
      case "importer" -> "'account':0," + value("key");
      case "operator" -> value(random.nextBoolean() ? "importer" : "user");
      case "author" -> value("user").replace("'request_id':'", "'request_id':'import\\\\t");
      case "bot" -> {
        Webhook webhook = webhook();
        yield "'account':%s,%s,'secret':'%s'"
            .formatted(webhook.account(), value("key"), text(webhook.secret()));
      }
      case "webhook" -> webhook().id();
      case "actor" -> Long.toString(actor.id());
      case "actorname" -> actor.username();
      case "generation" -> Long.toString(actor.generation());
      case "password" -> text(random.nextInt(5) > 0 ? actor.passwordDigest() : new Digest(0, 0));
      case "whom" -> Long.toString(whom.id());
      case "whomname" -> whom.username();
      case "identity" -> "{'issuer':'https://id','subject':'%s'}".formatted(whom.id());
      case "room" -> Long.toString(room);
      case "roomname" -> state.room(room).orElseThrow().name();
      case "conversation" -> fields(conversation);
      case "message" -> Long.toString(message());
      case "oldest" ->
          Long.toString(
              state
                  .messageAt(conversation, state.expired(conversation).seq() + 1)
                  .map(Message::id)
                  .orElseGet(this::message));
      case "oldtext" -> text(Command.Edit.digestOf(pick(List.of("edited", "look", "hello"))));
      case "written" -> {
        Message message = pick(messages);
        yield "'whom':%s,%s,'messages':[%s]"
            .formatted(message.sender(), fields(message.conversation()), message.id());
      }
      case "withdrawal" -> {
        Message message = messages.get(messages.size() - 1 - random.nextInt(RECENT));
        String sendId = random.nextBoolean() ? message.request().requestId() : "r" + id;
        yield "'account':%s,'request_id':'withdraw\\\\t%s','digest':'%s'"
            .formatted(message.sender(), sendId.replace("\t", ""), text(new Digest(0, 0)));
      }
      case "age" -> Long.toString(random.nextInt(3) * ChatLimits.DAY_MS);
      case "anyone" -> Long.toString(pick(accounts));
      case "newname" -> random.nextInt(3) == 0 ? actor.username() : "renamed" + id;
      case "newroom" ->
          random.nextInt(3) == 0 ? state.room(pick(rooms)).orElseThrow().name() : "#renamed" + id;
      case "next" -> Long.toString(state.lastSeq(conversation) + random.nextInt(3));
      case "item" -> Long.toString(lockedItem());
      case "code" -> text(new Digest(state.commandVersion() * 10L + random.nextInt(4), 0));
      case "file" -> "%032x".formatted(message());
      case "attachment" ->
          "{'content':{'id':'%032x','account':%s,'size':9,'sha256':'%064x'},'name':'a','type':'image/png'}"
              .formatted(id, actor.id(), id);
      case "setting" -> pick(List.of("mute.", "notify.", "unread.", "favourite.", "other."));
      case "preference" -> pick(List.of("all", "mentions", "long".repeat(10)));
      case "posting" -> pick(List.of("MEMBERS", "MEMBERS", "MODERATORS", "NOBODY"));
      case "role" -> pick(List.of("owner", "moderator", "member"));
      case "registration" -> pick(List.of("open", "invite", "team", "closed"));
      default -> throw new IllegalArgumentException(variable);
    };
  }

  private static String fields(ConversationId conversation) {
    return conversation.isRoom()
        ? "'room':" + conversation.roomId()
        : "'direct':[%s,%s]".formatted(conversation.low(), conversation.high());
  }

  private String login() {
    return random.nextInt(4) > 0 ? "" : ",'login':[%s,%s]".formatted(random.nextInt(2), value("n"));
  }

  private Webhook webhook() {
    List<Webhook> webhooks = state.webhooks(room);
    return webhooks.isEmpty()
        ? new Webhook(new Digest(0, 0), room, whom.id(), whom.id(), 0)
        : pick(webhooks);
  }

  /// Returns the id of a message of the conversation, or of another one if it has none.
  private long message() {
    List<Message> own =
        messages.stream().filter(one -> one.conversation().equals(conversation)).toList();
    return pick(own.isEmpty() ? messages : own).id();
  }

  /// Returns the oldest import that has not ended. An item's number is the id of its command.
  private long lockedItem() {
    return LongStream.rangeClosed(1, log.size())
        .map(index -> EntryId.of(1, index))
        .filter(id -> state.importItem(id).filter(item -> item.locked()).isPresent())
        .findFirst()
        .orElse(1);
  }

  private static String text(Digest digest) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(digest.toBytes());
  }

  private <T> T pick(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
