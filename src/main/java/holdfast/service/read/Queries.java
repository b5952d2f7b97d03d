package holdfast.service.read;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RoomRoles;
import holdfast.api.SearchToken;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.ChatEvent;
import holdfast.chat.Mentions;
import holdfast.chat.SearchQuery;
import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Message;
import holdfast.chat.model.Message.Reaction;
import holdfast.chat.model.Preferences;
import holdfast.chat.model.Retention;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Webhook;
import holdfast.quota.Quota;
import holdfast.service.request.NameResolver;
import holdfast.session.ClientConnection;
import holdfast.session.EventEncoder;
import holdfast.session.Login;
import holdfast.session.NameCache;
import holdfast.session.Presence;
import holdfast.storage.Reads;
import holdfast.storage.chat.ConversationReads.ConversationRow;
import holdfast.storage.chat.ConversationReads.MainViewPage;
import holdfast.storage.chat.ConversationReads.ShownMessage;
import holdfast.storage.chat.ListReads.BanRow;
import holdfast.storage.chat.ListReads.InviteCodeRow;
import holdfast.storage.chat.ListReads.MemberRow;
import holdfast.storage.chat.ListReads.ProfileRow;
import holdfast.storage.chat.ListReads.RoomRow;
import holdfast.storage.chat.MainViewReads;
import holdfast.storage.chat.MentionReads.MentionPage;
import holdfast.storage.chat.MissedEvents;
import holdfast.storage.chat.Page;
import holdfast.storage.chat.ReadView;
import holdfast.storage.chat.SearchReads.SearchPage;
import holdfast.storage.chat.ThreadReads.ThreadPage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Serves reads from the local database. If a rejection may be due to replication lag, the caller
/// must confirm a read index and run the query again. Thread-safe; blocks on the read pool.
public final class Queries {
  /// The maximum number of members that CONVERSATIONS names for a group.
  private static final int GROUP_NAMES_MAX = 6;

  /// Maximum length of the excerpt from each conversation's last message in a CONVERSATIONS
  /// response.
  private static final int EXCERPT_CODE_POINTS = 200;

  /// The time limit for one SEARCH. When it is reached, the SEARCH returns the results found so
  /// far, so that the first results appear within 100 ms. A search runs in steps of 5 ms, and other
  /// reads run between the steps.
  private static final long SEARCH_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(80);

  /// Maximum number of saved messages that one SAVED request examines.
  private static final int SAVED_PAGE = 50;

  /// Maximum number of preferences per page. One page holds every setting of 1,000 rooms.
  private static final int PREFERENCES_PAGE = 5_000;

  /// Maximum number of unknown names that are looked up when searching an imported message for
  /// mentions. Each unknown name costs a database read, because the cache holds only existing
  /// accounts.
  private static final int UNKNOWN_MENTIONS_MAX = 8;

  private static final OkPayload RESET = new OkPayload.Synced(Optional.empty(), false, true);

  private final Reads reads;
  private final NameCache nameCache;
  private final NameResolver names;
  private final Presence presence;
  private final PageBudget budget;
  private final EventEncoder events;

  public Queries(
      Reads reads, NameCache nameCache, NameResolver names, Presence presence, PageBudget budget) {
    this.reads = reads;
    this.nameCache = nameCache;
    this.names = names;
    this.presence = presence;
    this.budget = budget;
    this.events =
        new EventEncoder(
            reads::clusterId, nameCache::accountName, nameCache::roomName, nameCache::isGuest);
  }

  // ---- messages

  OkPayload handle(ClientRequest.MessageRead read, Login login) throws RequestRejectedException {
    return switch (read) {
      case ClientRequest.Conversations conversations -> conversations(conversations, login);
      case ClientRequest.History history -> history(history, login);
      case ClientRequest.Replies replies -> replies(replies, login);
      case ClientRequest.Mentions mentions -> mentions(mentions, login);
      case ClientRequest.Unreached unreached -> unreached(unreached, login);
      case ClientRequest.Search search -> search(search, login);
      case ClientRequest.Pins pins -> pins(pins, login);
      case ClientRequest.Saved saved -> saved(saved, login);
    };
  }

  private OkPayload conversations(ClientRequest.Conversations request, Login login)
      throws RequestRejectedException {
    Optional<ConversationId> after;
    if (request.after().isPresent()) {
      String name = request.after().get();
      // The room named by `after` may not be found if the account has left it since the previous
      // page. Paging then restarts from the beginning.
      after =
          name.startsWith("#")
              ? names.findRoom(name, login).map(ConversationId::room)
              : Optional.of(names.conversation(name, login));
    } else {
      after = Optional.empty();
    }
    Optional<List<String>> invited =
        Optional.of(login)
            .filter(_ -> request.after().isEmpty())
            .map(one -> reads.run(view -> view.lists().invitations(one.account())))
            .filter(rooms -> !rooms.isEmpty());
    Optional<MainViewReads.Filter> filter =
        request.timeline() ? Optional.of(filterOf(login)) : Optional.empty();
    Page<ConversationRow> page =
        reads.run(
            view -> view.conversations().page(login.account(), after, request.limit(), filter));
    List<OkPayload.Conversation> rows = new ArrayList<>();
    long bytes = 0;
    for (ConversationRow row : page.items()) {
      OkPayload.Conversation shown = conversation(row, login);
      bytes += budget.bytesOf(shown);
      if (!rows.isEmpty() && bytes > budget.pageBytes()) {
        return new OkPayload.Conversations(rows, true, invited);
      }
      rows.add(shown);
    }
    return new OkPayload.Conversations(rows, page.more(), invited);
  }

  private MainViewReads.Filter filterOf(Login login) {
    return new MainViewReads.Filter(
        Preferences.words(reads.preference(login.account(), Preferences.IGNORE)).stream()
            .distinct()
            .flatMap(name -> nameCache.accountId(name).stream())
            .collect(Collectors.toSet()));
  }

  private OkPayload.Conversation conversation(ConversationRow row, Login login) {
    Optional<OkPayload.LastMessage> last =
        row.last()
            .map(message ->
                new OkPayload.LastMessage(
                    message.seq(),
                    nameCache.accountName(message.sender()),
                    excerpt(message.text()),
                    message.sentAt(),
                    message.deleted()));
    OkPayload.RoomOptionsInfo options =
        row.conversation().isRoom()
            ? options(row.conversation().roomId())
            : OkPayload.RoomOptionsInfo.NONE;
    return new OkPayload.Conversation(
        /* conversation= */ conversationName(row.conversation(), login),
        /* lastSeq= */ row.lastSeq(),
        /* readSeq= */ row.readSeq(),
        /* unread= */ row.lastSeq() - row.readSeq(),
        /* mentions= */ row.mentions(),
        /* last= */ last,
        /* peerReadSeq= */ row.peerReadSeq(),
        /* isPrivate= */ row.conversation().isRoom()
            && reads.room(row.conversation().roomId()).map(Room::isPrivate).orElse(false),
        /* options= */ options,
        /* unreadSeqs= */ row.unreadSeqs(),
        /* unsearchedSeq= */ row.unsearchedSeq(),
        /* members= */ options.group()
            ? reads.run(view ->
                view.lists()
                    .otherMembers(row.conversation().roomId(), login.account(), GROUP_NAMES_MAX))
            : List.of());
  }

  private OkPayload.RoomOptionsInfo options(long room) {
    return OkPayload.RoomOptionsInfo.of(reads.run(view -> view.rows().roomOptions(room)));
  }

  private String conversationName(ConversationId conversation, Login login) {
    return conversation.isRoom()
        ? nameCache.roomName(conversation.roomId())
        : "@" + nameCache.accountName(conversation.other(login.account()));
  }

  private static String excerpt(String text) {
    return text.codePointCount(0, text.length()) <= EXCERPT_CODE_POINTS
        ? text
        : text.substring(0, text.offsetByCodePoints(0, EXCERPT_CODE_POINTS));
  }

  private OkPayload history(ClientRequest.History request, Login login)
      throws RequestRejectedException {
    ConversationId conversation = names.conversation(request.conversation(), login);
    OptionalLong before = toOptionalLong(request.before());
    OptionalLong after = toOptionalLong(request.after());
    MainViewPage page =
        request.timeline()
            ? reads.run(view ->
                view.conversations()
                    .mainView(login.account(), conversation, before, after, request.limit()))
            : new MainViewPage(
                reads.run(view ->
                    view.conversations()
                        .history(login.account(), conversation, before, after, request.limit())),
                Optional.empty());
    names.requireParty(conversation, request.conversation(), login);
    OkPayload.History shown = trimToFrame(page.messages(), after.isPresent(), 0, login);
    return new OkPayload.History(
        shown.messages(),
        shown.more(),
        page.next(),
        reads.run(view -> view.index().expired(conversation).seq()));
  }

  /// Handles UNREACHED: lists the users for whom a message is intended but who cannot receive it. A
  /// direct message is intended for the other account. A room message is intended for the accounts
  /// that it mentions. A reply in a room is also intended for the author of the message that it
  /// replies to.
  private OkPayload unreached(ClientRequest.Unreached request, Login login)
      throws RequestRejectedException {
    ConversationId conversation = names.conversationOfMessage(request.conversation(), login);
    Message message = names.messageAt(conversation, request.seq());
    names.requireParty(conversation, request.conversation(), login);
    if (message.sender() != login.account()) {
      throw new RequestRejectedException(
          ErrorCode.FORBIDDEN, "only the sender can see which users a message did not reach");
    }
    Set<Long> addressees = new LinkedHashSet<>();
    if (conversation.isRoom()) {
      Quota.charged(() -> Mentions.namesInProse(message.text())).get().stream()
          .filter(name -> !NameSyntax.mentionsAll(name))
          .forEach(name -> nameCache.accountId(name).ifPresent(addressees::add));
      message
          .replyTo()
          .flatMap(one -> reads.run(view -> view.messages().withId(one)))
          .map(Message::sender)
          .ifPresent(addressees::add);
    } else {
      addressees.add(conversation.other(login.account()));
    }
    return new OkPayload.Unreached(
        addressees.stream()
            .filter(id -> names.knows(id, login))
            .flatMap(id -> reads.account(id).stream())
            .filter(account -> !account.username().endsWith(Webhook.SUFFIX))
            .flatMap(account ->
                whyUnreached(account, conversation)
                    .map(reason -> new OkPayload.UnreachedAccount(account.username(), reason))
                    .stream())
            .toList());
  }

  private Optional<String> whyUnreached(Account account, ConversationId conversation) {
    if (account.isDeleted() || account.isDisabled()) {
      return Optional.of(account.isDeleted() ? "deleted" : "disabled");
    }
    return conversation.isRoom() && reads.member(conversation.roomId(), account.id()).isEmpty()
        ? Optional.of("not_member")
        : Optional.of("pending").filter(_ -> account.isPending());
  }

  private OkPayload replies(ClientRequest.Replies request, Login login)
      throws RequestRejectedException {
    ConversationId conversation = names.conversation(request.conversation(), login);
    Optional<ThreadPage> found =
        reads.run(view ->
            view.threads()
                .page(
                    login.account(),
                    conversation,
                    request.seq(),
                    toOptionalLong(request.before()),
                    toOptionalLong(request.after()),
                    request.limit()));
    names.requireParty(conversation, request.conversation(), login);
    ThreadPage thread = found.orElseThrow(() -> NameResolver.noSuchMessage(request.seq()));
    Optional<OkPayload.HistoryMessage> root = thread.root().map(one -> historyMessage(one, login));
    OkPayload.History page =
        trimToFrame(
            thread.replies(),
            request.after().isPresent(),
            root.map(budget::bytesOf).orElse(0L),
            login);
    return new OkPayload.Replies(
        root,
        page.messages(),
        page.more(),
        thread.muted(),
        true,
        reads.run(view -> view.index().expired(conversation).seq()));
  }

  private OkPayload mentions(ClientRequest.Mentions request, Login login) {
    long before = request.before().map(SearchToken::parse).orElse(Long.MAX_VALUE);
    MentionPage page =
        reads.run(
            view -> view.mentions(login.account()).page(request.unread(), before, request.limit()));
    List<OkPayload.Mention> found = new ArrayList<>();
    OptionalLong next = page.next();
    long bytes = 0;
    for (ShownMessage message : page.messages()) {
      OkPayload.FoundMessage shown = foundMessage(message, login);
      bytes += budget.bytesOf(shown.message());
      if (!found.isEmpty() && bytes > budget.pageBytes()) {
        next = OptionalLong.of(page.messages().get(found.size() - 1).message().id());
        break;
      }
      long id = message.message().id();
      found.add(
          new OkPayload.Mention(
              shown.conversation(),
              shown.message(),
              page.unseen().contains(id),
              page.untracked().contains(id)));
    }
    return new OkPayload.Mentions(
        found,
        next.stream().mapToObj(SearchToken::text).findFirst(),
        next.isPresent(),
        page.unseen().size());
  }

  /// Trims a page of messages, so that it fits into a frame in which `usedBytes` bytes are already
  /// used. The messages in the page and in the result are ordered oldest first.
  private OkPayload.History trimToFrame(
      Page<ShownMessage> page, boolean forward, long usedBytes, Login login) {
    List<OkPayload.HistoryMessage> messages = new ArrayList<>();
    long bytes = usedBytes;
    boolean cut = false;
    // If the page is too large, drop the messages farthest from the starting point: the newest when
    // paging forward, and the oldest when paging backward.
    List<ShownMessage> nearestFirst = forward ? page.items() : page.items().reversed();
    for (ShownMessage message : nearestFirst) {
      OkPayload.HistoryMessage shown = historyMessage(message, login);
      bytes += budget.bytesOf(shown);
      if (!messages.isEmpty() && bytes > budget.pageBytes()) {
        cut = true;
        break;
      }
      messages.add(shown);
    }
    return new OkPayload.History(forward ? messages : messages.reversed(), cut || page.more());
  }

  private OkPayload search(ClientRequest.Search request, Login login)
      throws RequestRejectedException {
    SearchQuery query = SearchQuery.parse(request.query()).orElseThrow();
    if (query.from().isPresent()) {
      long _ = names.account(query.from().get(), login);
    }
    Optional<String> conversationName =
        query.in().isPresent()
            ? Optional.of(names.conversationName(query.in().get(), login))
            : request.conversation();
    Optional<ConversationId> conversation =
        conversationName.isEmpty()
            ? Optional.empty()
            : Optional.of(names.conversationOfParty(conversationName.get(), login));
    OptionalLong next =
        OptionalLong.of(
            request.before().isPresent()
                ? SearchToken.parse(request.before().get())
                : Long.MAX_VALUE);
    // Fetch one extra match to find out whether there is another page.
    int wanted = request.limit() + 1;
    List<ShownMessage> matches = new ArrayList<>();
    long startNanos = System.nanoTime();
    long characters = 0;
    do {
      SearchPage step =
          reads.search(
              login.account(), query, conversation, next.getAsLong(), wanted - matches.size());
      matches.addAll(step.messages());
      for (ShownMessage match : step.messages()) {
        characters += match.message().text().length();
      }
      next = step.next();
    } while (matches.size() < wanted
        && characters <= budget.pageBytes()
        && next.isPresent()
        && System.nanoTime() - startNanos < SEARCH_NANOS_MAX);
    if (conversation.isPresent()) {
      names.requireParty(conversation.get(), conversationName.get(), login);
    }
    List<OkPayload.FoundMessage> found = new ArrayList<>();
    long bytes = 0;
    for (ShownMessage message : matches) {
      OkPayload.FoundMessage shown = foundMessage(message, login);
      bytes += budget.bytesOf(shown.message());
      boolean fits = found.isEmpty() || bytes <= budget.pageBytes();
      if (found.size() == request.limit() || !fits) {
        long last = matches.get(found.size() - 1).message().id();
        return new OkPayload.SearchResults(found, Optional.of(SearchToken.text(last)), true, false);
      }
      found.add(shown);
    }
    boolean unfinished = next.isPresent();
    return new OkPayload.SearchResults(
        found,
        unfinished ? Optional.of(SearchToken.text(next.getAsLong())) : Optional.empty(),
        unfinished,
        unfinished);
  }

  /// Lists a room's pinned messages, newest first. The request's `before` field identifies the last
  /// message of the previous page. If that message is no longer pinned, the list restarts from the
  /// beginning.
  private OkPayload pins(ClientRequest.Pins request, Login login) throws RequestRejectedException {
    ConversationId conversation = names.conversation(request.room(), login);
    List<Long> pins =
        reads.room(conversation.roomId()).map(Room::pins).orElse(List.of()).reversed();
    int from = request.before().map(SearchToken::parse).map(pins::indexOf).orElse(-1) + 1;
    List<OkPayload.FoundMessage> found = new ArrayList<>();
    Optional<String> next = Optional.empty();
    long bytes = 0;
    for (long seq : pins.subList(from, pins.size())) {
      Optional<OkPayload.FoundMessage> pinned = message(conversation, seq, login);
      bytes += pinned.map(one -> budget.bytesOf(one.message())).orElse(0L);
      if (!found.isEmpty() && bytes > budget.pageBytes()) {
        next = Optional.of(SearchToken.text(found.getLast().message().seq()));
        break;
      }
      pinned.ifPresent(found::add);
    }
    names.requireParty(conversation, request.room(), login);
    return new OkPayload.SearchResults(found, next, next.isPresent(), false);
  }

  /// Lists saved messages, newest first. Omits messages that the account can no longer read, so a
  /// page may be empty even though more pages follow.
  private OkPayload saved(ClientRequest.Saved request, Login login) {
    long before = request.before().map(SearchToken::parse).orElse(Long.MAX_VALUE);
    long last = before;
    List<OkPayload.FoundMessage> found = new ArrayList<>();
    long bytes = 0;
    int seen = 0;
    for (long id : reads.run(view -> view.rows().saved(login.account(), before, SAVED_PAGE + 1))) {
      Optional<OkPayload.FoundMessage> shown = readable(id, login);
      bytes += shown.map(one -> budget.bytesOf(one.message())).orElse(0L);
      if (seen++ == SAVED_PAGE || (!found.isEmpty() && bytes > budget.pageBytes())) {
        return new OkPayload.SearchResults(found, Optional.of(SearchToken.text(last)), true, false);
      }
      shown.ifPresent(found::add);
      last = id;
    }
    return new OkPayload.SearchResults(found, Optional.empty(), false, false);
  }

  /// Returns the message if the login may still read it. Checks the membership last; see
  /// `NameResolver.requireParty`.
  private Optional<OkPayload.FoundMessage> readable(long id, Login login) {
    return reads
        .run(view -> view.messages().withId(id))
        .filter(
            row -> row.conversation().isRoom() || row.conversation().isDirectOf(login.account()))
        .flatMap(row ->
            message(row.conversation(), row.seq(), login)
                .filter(shown -> !shown.message().deleted())
                .filter(_ ->
                    !row.conversation().isRoom()
                        || reads.member(row.conversation().roomId(), login.account()).isPresent()));
  }

  /// Returns the message `seq`, unless the reader has hidden it.
  private Optional<OkPayload.FoundMessage> message(
      ConversationId conversation, long seq, Login login) {
    return reads
        .run(view ->
            view.conversations()
                .history(
                    login.account(),
                    conversation,
                    OptionalLong.of(seq + 1),
                    OptionalLong.empty(),
                    1))
        .items()
        .stream()
        .filter(shown -> shown.message().seq() == seq)
        .map(shown -> foundMessage(shown, login))
        .findFirst();
  }

  /// Returns a message with its conversation, both as `login` sees them.
  public OkPayload.FoundMessage foundMessage(ShownMessage message, Login login) {
    return new OkPayload.FoundMessage(
        conversationName(message.message().conversation(), login), historyMessage(message, login));
  }

  private static OptionalLong toOptionalLong(Optional<Long> value) {
    return value.isPresent() ? OptionalLong.of(value.get()) : OptionalLong.empty();
  }

  private OkPayload.HistoryMessage historyMessage(ShownMessage shown, Login login) {
    Message message = shown.message();
    Map<String, List<String>> reactions = new LinkedHashMap<>();
    for (Reaction reaction : shown.reactions()) {
      reactions
          .computeIfAbsent(reaction.emoji(), _ -> new ArrayList<>())
          .add(nameCache.accountName(reaction.account()));
    }
    return new OkPayload.HistoryMessage(
        /* seq= */ message.seq(),
        /* sender= */ nameCache.accountName(message.sender()),
        /* text= */ message.text(),
        /* time= */ message.sentAt(),
        /* edited= */ message.edited() == 0 ? Optional.empty() : Optional.of(message.edited()),
        /* deleted= */ message.deleted(),
        /* replyTo= */ message.replyToSeq(),
        /* reactions= */ reactions,
        /* requestId= */ message.sender() == login.account() && !message.isImported()
            ? Optional.of(message.request().requestId())
            : Optional.empty(),
        /* senderDeleted= */ nameCache.isDeleted(message.sender()),
        /* guest= */ nameCache.isGuest(message.sender()),
        /* notice= */ message.content().notice(),
        /* files= */ OkPayload.FileInfo.of(message.files()),
        /* all= */ message.toAll(),
        /* root= */ shown.root(),
        /* notifies= */ accountNames(shown.notified()),
        /* broadcast= */ message.content().broadcast(),
        /* thread= */ shown
            .thread()
            .map(thread ->
                new OkPayload.ThreadInfo(
                    thread.replies(),
                    accountNames(thread.repliers()),
                    thread.lastSeq(),
                    thread.deleted())),
        /* mentions= */ message.isImported() ? mentions(message.text(), login) : List.of());
  }

  /// Returns the names mentioned in an imported message. The names must be parsed from the text:
  /// imported messages notify no one, so no mentions are stored for them.
  private List<String> mentions(String text, Login login) {
    if (!Mentions.mayBeIn(text)) {
      return List.of();
    }
    List<String> known = new ArrayList<>();
    int unknown = 0;
    for (String name : Mentions.namesInProse(text)) {
      if (NameSyntax.mentionsAll(name) || names.findAccount(name, login).isPresent()) {
        known.add(name);
      } else if (++unknown == UNKNOWN_MENTIONS_MAX) {
        break;
      }
    }
    return known;
  }

  private List<String> accountNames(List<Long> accounts) {
    return accounts.stream().map(nameCache::accountName).toList();
  }

  // ---- rooms

  OkPayload handle(ClientRequest.RoomRead read, Login login) throws RequestRejectedException {
    return switch (read) {
      case ClientRequest.Rooms rooms -> rooms(rooms, login);
      case ClientRequest.Members members -> members(members, login);
      case ClientRequest.Bans bans -> bans(bans, login);
      case ClientRequest.InviteCodes codes -> codes(codes, login);
      case ClientRequest.Webhooks webhooks -> webhooks(webhooks, login);
    };
  }

  private OkPayload rooms(ClientRequest.Rooms request, Login login) {
    Page<RoomRow> page =
        reads.run(view ->
            view.lists()
                .rooms(
                    login.account(),
                    roomPattern(request.pattern()),
                    request.after(),
                    request.limit()));
    Map<Long, Long> externals = reads.run(view -> view.lists().externalMembers());
    List<OkPayload.RoomInfo> rooms = new ArrayList<>();
    long retentionDays = Retention.ofPreference(reads.preference(0, Retention.PREFERENCE)).days();
    long bytes = 0;
    for (RoomRow row : page.items()) {
      RoomOptions options = reads.run(view -> view.rows().roomOptions(row.room().id()));
      boolean isOnHold =
          reads.run(view -> view.rows().isOnHold(ConversationId.room(row.room().id())));
      Optional<RoomRole> roleIfNamed =
          row.room().name().equals(roomPattern(request.pattern()))
              ? reads.member(row.room().id(), login.account()).map(RoomMember::role)
              : Optional.empty();
      boolean isNamedByOwner = roleIfNamed.equals(Optional.of(RoomRole.OWNER));
      OkPayload.RoomInfo shown =
          new OkPayload.RoomInfo(
              row.room().name(),
              row.room().topic(),
              row.room().isPrivate(),
              row.members(),
              row.member(),
              row.invited(),
              OkPayload.RoomOptionsInfo.of(options),
              externals.getOrDefault(row.room().id(), 0L),
              options.isArchived() && reads.run(view -> view.rooms().wasReadOnly(row.room().id())),
              options.reservesAll(),
              roleIfNamed
                  .flatMap(role ->
                      reads.account(login.account()).filter(self -> !options.allowsAll(self, role)))
                  .isPresent(),
              isNamedByOwner ? reads.run(view -> view.rooms().deletedMessages(row.room().id())) : 0,
              isOnHold,
              isOnHold ? 0 : retentionDays,
              Optional.of(Long.toString(row.room().id(), Character.MAX_RADIX))
                  .filter(_ ->
                      !request.pattern().contains("*")
                          && reads.run(view -> view.rooms().isReused(request.pattern()))));
      bytes += budget.bytesOf(shown);
      if (!rooms.isEmpty() && bytes > budget.pageBytes()) {
        return new OkPayload.Rooms(rooms, true);
      }
      rooms.add(shown);
    }
    return new OkPayload.Rooms(rooms, page.more());
  }

  private OkPayload members(ClientRequest.Members request, Login login)
      throws RequestRejectedException {
    long room = names.room(request.room(), login);
    Page<MemberRow> page =
        reads.run(view -> view.lists().members(room, request.after(), request.limit()));
    // Any account that is allowed to join the room may also list its members.
    boolean mayJoin =
        names.isPublic(room, login)
            && !reads.run(view -> view.rows().isBanned(room, login.account()));
    if (!mayJoin) {
      names.requireMember(room, request.room(), login);
    }
    List<OkPayload.MemberInfo> members = new ArrayList<>();
    for (MemberRow row : page.items()) {
      members.add(
          new OkPayload.MemberInfo(
              row.username(),
              RoomRoles.text(row.role()),
              presence.isOnline(row.account()),
              row.guest(),
              row.kind().mark()));
    }
    boolean listsInvited =
        request.after().isEmpty()
            && reads
                .member(room, login.account())
                .filter(self ->
                    self.role().compareTo(RoomRole.MODERATOR) >= 0
                        || reads.run(view -> view.rows().roomOptions(room)).isGroup())
                .isPresent();
    List<String> invited =
        listsInvited
            ? names.withoutHidden(reads.run(view -> view.lists().invitees(room)), login)
            : List.of();
    boolean hasLinks =
        listsInvited
            && !reads
                .run(view -> view.lists().inviteCodes(OptionalLong.of(room), Optional.empty(), 1))
                .items()
                .isEmpty();
    return new OkPayload.Members(
        members,
        page.more(),
        invited.isEmpty() ? Optional.empty() : Optional.of(invited),
        hasLinks);
  }

  private OkPayload bans(ClientRequest.Bans request, Login login) throws RequestRejectedException {
    long room = names.room(request.room(), login);
    Page<BanRow> page =
        reads.run(
            view -> view.lists().bans(login.account(), room, request.after(), request.limit()));
    RoomMember self = names.requireMember(room, request.room(), login);
    if (self.role().compareTo(RoomRole.MODERATOR) < 0) {
      throw new RequestRejectedException(
          ErrorCode.FORBIDDEN, "only a moderator or an owner of the room can see its bans");
    }
    return new OkPayload.Bans(
        page.items().stream()
            .map(row -> new OkPayload.BanInfo(row.username(), row.by(), row.time()))
            .toList(),
        page.more());
  }

  private OkPayload webhooks(ClientRequest.Webhooks request, Login login)
      throws RequestRejectedException {
    long room = names.room(request.room(), login);
    List<Webhook> webhooks = reads.run(view -> view.rows().webhooks(room));
    if (names.requireMember(room, request.room(), login).role() != RoomRole.OWNER) {
      throw new RequestRejectedException(
          ErrorCode.FORBIDDEN, "only an owner of the room can see its webhooks");
    }
    return new OkPayload.Webhooks(
        webhooks.stream()
            .map(webhook ->
                new OkPayload.WebhookInfo(
                    webhook.id(),
                    nameCache.accountName(webhook.account()),
                    nameCache.accountName(webhook.by()),
                    webhook.used(),
                    !reads.works(webhook)))
            .toList());
  }

  private OkPayload codes(ClientRequest.InviteCodes request, Login login)
      throws RequestRejectedException {
    long room = names.room(request.room(), login);
    Page<InviteCodeRow> page =
        reads.run(view ->
            view.lists().inviteCodes(OptionalLong.of(room), request.after(), request.limit()));
    RoomMember self = names.requireMember(room, request.room(), login);
    if (self.role() != RoomRole.OWNER) {
      throw new RequestRejectedException(
          ErrorCode.FORBIDDEN, "only an owner of the room can see its invite codes");
    }
    return codes(page, login.account());
  }

  /// Describes invite codes for `viewer`, which is an account, or 0 for an operator.
  public OkPayload codes(Page<InviteCodeRow> page, long viewer) {
    return new OkPayload.InviteCodes(
        page.items().stream().map(row -> code(row, viewer)).toList(), page.more());
  }

  private OkPayload.InviteCodeInfo code(InviteCodeRow row, long viewer) {
    List<String> shown =
        row.externalRooms().stream().flatMap(room -> roomName(room, viewer).stream()).toList();
    return new OkPayload.InviteCodeInfo(
        row.id(),
        row.room(),
        row.uses(),
        row.until(),
        row.by(),
        Optional.of(shown).filter(_ -> !row.externalRooms().isEmpty()),
        row.externalRooms().size() - shown.size());
  }

  /// Prepends `#` to a pattern that omits it, because all room names start with it.
  private static String roomPattern(String pattern) {
    return pattern.startsWith("#") ? pattern : "#" + pattern;
  }

  // ---- accounts

  OkPayload handle(ClientRequest.AccountRead read, Login login) {
    return switch (read) {
      case ClientRequest.Users users -> users(users, login);
      case ClientRequest.Profiles profiles -> profiles(profiles, login);
      case ClientRequest.Preferences request ->
          request.name().isPresent()
              ? preference(login.account(), request.name().get())
              : preferences(login.account(), request.after(), budget.pageBytes());
      case ClientRequest.Sessions _ -> sessions(login.account(), login.session());
    };
  }

  private OkPayload preference(long account, String name) {
    return new OkPayload.Preferences(
        reads.preference(account, name).map(value -> Map.of(name, value)).orElse(Map.of()),
        Optional.empty());
  }

  /// Returns the page of an account's preferences that follows the name `after`. It takes at most
  /// `bytesMax` on the wire, unless it has only one preference.
  public OkPayload.Preferences preferences(long account, Optional<String> after, long bytesMax) {
    SequencedMap<String, String> page = new LinkedHashMap<>();
    long bytes = 0;
    for (var entry :
        reads.run(
            view -> view.rows().preferences(account, after.orElse(""), PREFERENCES_PAGE + 1))) {
      bytes += budget.bytesOf(entry);
      if (page.size() == PREFERENCES_PAGE || (!page.isEmpty() && bytes > bytesMax)) {
        return new OkPayload.Preferences(page, Optional.of(page.lastEntry().getKey()));
      }
      page.put(entry.getKey(), entry.getValue());
    }
    return new OkPayload.Preferences(page, Optional.empty());
  }

  /// Lists the login sessions of an account.
  ///
  /// @param current the session of the requesting connection, or 0 if there is none
  public OkPayload.Sessions sessions(long account, long current) {
    return new OkPayload.Sessions(
        reads.run(view -> view.rows().sessions(account)).stream()
            .map(session ->
                new OkPayload.SessionInfo(
                    session.id(),
                    session.client(),
                    session.begin(),
                    session.lastSeen(),
                    session.id() == current))
            .toList(),
        reads.run(view -> view.admin().resets(account)).stream()
            .map(reset -> action(reset, account))
            .toList());
  }

  /// Describes an administrative action for `viewer`. Omits the name of a private room unless the
  /// viewer is a member of that room.
  ///
  /// @param viewer an account id, or 0 for an operator
  public OkPayload.ActionInfo action(AdminAction action, long viewer) {
    return new OkPayload.ActionInfo(
        action.time(),
        Optional.of(action.by()).filter(id -> id != 0).map(nameCache::accountName),
        action.kind().name().toLowerCase(Locale.ROOT),
        Optional.of(action.account()).filter(id -> id != 0).map(nameCache::accountName),
        Optional.of(action.room()).filter(id -> id != 0).flatMap(id -> roomName(id, viewer)),
        Optional.of(action.detail()).filter(detail -> !detail.isEmpty()));
  }

  /// Returns a room's name, unless it is private and `viewer` is not a member.
  ///
  /// @param viewer an account, or 0 for an operator, who sees every name
  public Optional<String> roomName(long id, long viewer) {
    return reads
        .room(id)
        .filter(room -> viewer == 0 || !room.isPrivate() || reads.member(id, viewer).isPresent())
        .map(Room::name);
  }

  /// Returns the push endpoint of the login's session, if it has subscribed.
  Optional<String> pushEndpoint(Login login) {
    return reads.run(view -> view.rows().sessions(login.account())).stream()
        .filter(session -> session.id() == login.session())
        .flatMap(session -> session.subscription().stream())
        .map(LoginSession.Subscription::endpoint)
        .findFirst();
  }

  /// Checks whether a name is taken. The name of a deleted account counts as taken.
  OkPayload.Existence exists(ClientRequest.Exists request, Login login) {
    Optional<Account> found =
        reads.accountNamed(request.username()).filter(account -> names.knows(account.id(), login));
    return new OkPayload.Existence(
        found.isPresent(), found.filter(Account::awaitsClaim).isPresent());
  }

  private OkPayload users(ClientRequest.Users request, Login login) {
    Set<Long> blocked = reads.run(view -> Set.copyOf(view.rows().blocked(login.account())));
    Page<Account> page =
        reads.run(view ->
            view.lists()
                .users(
                    login.account(),
                    request.pattern(),
                    request.name().map(NameSyntax::foldForSearch).orElse(""),
                    request.after(),
                    request.limit()));
    List<String> usernames = page.items().stream().map(Account::username).toList();
    Map<String, ProfileRow> profiles =
        reads.run(view -> view.lists().profiles(login.account(), usernames, false)).stream()
            .collect(Collectors.toMap(ProfileRow::username, row -> row));
    List<OkPayload.User> users = new ArrayList<>();
    for (Account account : page.items()) {
      users.add(
          new OkPayload.User(
              account.username(),
              presence.isOnline(account.id()),
              account.lastSeen(),
              blocked.contains(account.id()),
              account.isGuest(),
              Optional.ofNullable(profiles.get(account.username())).flatMap(ProfileRow::name),
              account.isDisabled(),
              account.kind().mark(),
              account.isPending() || isUnusedBot(account)));
    }
    return new OkPayload.Users(users, page.more());
  }

  /// `lastSeen` is the time of the account's creation until its first connection has closed.
  private boolean isUnusedBot(Account account) {
    return account.kind() == AccountKind.BOT
        && account.lastSeen() == account.created()
        && !presence.isOnline(account.id());
  }

  private OkPayload profiles(ClientRequest.Profiles request, Login login) {
    List<String> usernames = names.withoutHidden(request.usernames(), login);
    boolean isOwnRequested = usernames.contains(nameCache.accountName(login.account()));
    return new OkPayload.Profiles(
        reads.run(view ->
            usernames.stream()
                .flatMap(username -> profile(view, login, username, request.faces()).stream())
                .toList()),
        reads.run(view -> view.lists().deletedAccounts(usernames)),
        isOwnRequested
            ? Optional.of(reads.run(view -> view.rows().isAdministrator(login.account())))
            : Optional.empty());
  }

  /// Returns the account's kind even if its profile is hidden, because its messages are still
  /// shown.
  private static Optional<OkPayload.ProfileInfo> profile(
      ReadView view, Login login, String username, boolean withAvatar) {
    Optional<Account> account = view.rows().accountNamed(username);
    Optional<AccountKind> kind = account.flatMap(found -> found.kind().mark());
    String current = account.map(Account::username).orElse(username);
    Optional<ProfileRow> row =
        view.lists().profiles(login.account(), List.of(current), withAvatar).stream().findFirst();
    return Optional.of(
            new OkPayload.ProfileInfo(
                username,
                row.flatMap(ProfileRow::name),
                row.flatMap(ProfileRow::faceId),
                row.flatMap(ProfileRow::face),
                kind))
        .filter(_ -> row.isPresent() || kind.isPresent());
  }

  // ---- missed events

  /// Handles SYNC: queues the events that the client missed, and returns the OK to send after them.
  OkPayload handle(ClientConnection connection, ClientRequest.Sync sync, Login login) {
    Optional<EventCursor.Position> cursor =
        EventCursor.positionIn(reads.clusterId(), sync.cursor());
    if (cursor.isEmpty()) {
      return RESET;
    }
    EventCursor.Position from = cursor.get();
    EventCursor.Position until = connection.eventsFrom();
    if (connection.accountOrZero() != login.account()) {
      // The connection is no longer logged in to the account that sent this SYNC. `until` may
      // belong to a later login, so events up to `until` could include some that were sent after
      // the requester's access was revoked.
      return RESET;
    }
    if (from.compareTo(until) >= 0 && !reads.timelines().isAhead(from.id())) {
      return new OkPayload.Synced(Optional.of(text(from)), false, false);
    }
    return switch (reads.missed(
        login.account(), from.id(), from.part(), until.id(), sync.limit())) {
      case MissedEvents.TooOld() -> RESET;
      case MissedEvents.Page page -> {
        for (ChatEvent event : page.events()) {
          if (new EventCursor.Position(event.id(), event.part()).compareTo(until) > 0) {
            break; // Later events were already delivered live.
          }
          events.event(event, login.account()).ifPresent(connection::respondWith);
        }
        EventCursor.Position last = new EventCursor.Position(page.lastId(), page.lastPart());
        EventCursor.Position end = last.compareTo(until) < 0 ? last : until;
        yield new OkPayload.Synced(Optional.of(text(end)), page.more(), false);
      }
    };
  }

  private String text(EventCursor.Position position) {
    return EventCursor.text(reads.clusterId(), position.id(), position.part());
  }
}
