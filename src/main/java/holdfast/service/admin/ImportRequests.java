package holdfast.service.admin;

import static holdfast.service.write.WriteHandler.UNSTAMPED;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.ImportAdmin;
import holdfast.api.ImportAdmin.ImportedMessage;
import holdfast.api.ImportAdmin.ImportedReaction;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.ChatState;
import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.ImportItem;
import holdfast.chat.model.Message;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomOptions.Posting;
import holdfast.node.ReadConsistency;
import holdfast.node.ReplicaExecutor;
import holdfast.node.status.ClusterViews;
import holdfast.service.files.FileService;
import holdfast.service.login.ClaimAddresses;
import holdfast.service.write.WriteFuture;
import holdfast.session.ClientConnection;
import holdfast.storage.Reads;
import holdfast.storage.chat.ImportReads;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/// Handles the requests of an import. Thread-safe; blocks the calling virtual thread.
///
/// Every command gets a new request id. If a second run of the import reused the ids, a command
/// that was rejected in the first run would count as a duplicate, and would be rejected again. New
/// ids cannot cause anything to be imported twice, because the state machine recognizes items that
/// were already imported.
final class ImportRequests {
  private static final int PAGE_ITEMS = 500;
  private static final int PAGE_MESSAGES = 2_000;

  /// Maximum number of imports in a status response, which must fit into a frame.
  private static final int SOURCES_MAX = 2_000;

  /// A placeholder for the payload digest in every command's request key. Digests are compared only
  /// when a request id is reused, which an import never does.
  private static final Digest NO_PAYLOAD = new Digest(0, 0);

  private final ReplicaExecutor replicaExecutor;
  private final ReadConsistency consistency;
  private final Reads reads;
  private final FileService files;
  private final ClusterViews views;
  private final ClaimAddresses claims;
  private final AtomicLong nonces = new AtomicLong(new SecureRandom().nextLong());

  ImportRequests(
      ReplicaExecutor replicaExecutor,
      ReadConsistency consistency,
      Reads reads,
      FileService files,
      ClusterViews views,
      ClaimAddresses claims) {
    this.claims = claims;
    this.replicaExecutor = replicaExecutor;
    this.consistency = consistency;
    this.views = views;
    this.reads = reads;
    this.files = files;
  }

  OkPayload handle(ClientConnection connection, ImportAdmin request)
      throws RequestRejectedException, InterruptedException {
    return switch (request) {
      case ImportAdmin.ImportStatus status -> status(status);
      case ImportAdmin.ImportLookup lookup ->
          reads.run(view -> lookUp(view.imports(), lookup.name()));
      case ImportAdmin.ImportTally tally -> tally(tally);
      case ImportAdmin.ImportFile file -> upload(file);
      case ImportAdmin.ImportAccount account -> log(connection, List.of(command(account)));
      case ImportAdmin.ImportRoom room -> log(connection, List.of(command(room)));
      case ImportAdmin.ImportDirect direct -> log(connection, List.of(command(direct)));
      case ImportAdmin.ImportMessages batch -> log(connection, commands(batch));
      case ImportAdmin.ImportMembers members -> log(connection, commands(members));
      case ImportAdmin.EndImport end -> end(connection, end);
      case ImportAdmin.IssueClaim claim -> log(connection, List.of(command(claim)));
    };
  }

  // ---- reads

  private OkPayload status(ImportAdmin.ImportStatus request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    long fileBytes = files.bytesBelowLimit();
    long diskBytes = files.bytesOnDisk();
    // Read the registration mode from the database rather than from `ClusterViews`, which is
    // updated
    // only once per tick, and so may not show the operator's latest change yet.
    return reads.run(view -> {
      ImportReads rows = view.imports();
      List<OkPayload.ImportItem> items =
          rows.page(request.source(), request.after(), PAGE_ITEMS).stream()
              .map(item -> describe(rows, item))
              .toList();
      return new OkPayload.ImportItems(
          items,
          items.size() == PAGE_ITEMS,
          fileBytes,
          diskBytes,
          request.after() == 0 ? Optional.of(rows.sources(SOURCES_MAX)) : Optional.empty(),
          Optional.of(rows.registration().text()),
          true,
          true,
          rows.retention().sentBefore(views.time()));
    });
  }

  private static OkPayload.ImportItem describe(ImportReads rows, ImportItem item) {
    if (item.conversation().isEmpty()) {
      Account account = rows.rows().account(item.account()).orElseThrow();
      boolean needsClaim = account.awaitsClaim() && !account.isReset();
      return new OkPayload.ImportItem(
          item.source(), item.id(), account.username(), 0, 0, 0, false, needsClaim, 0);
    }
    ConversationId conversation = item.conversation().get();
    return new OkPayload.ImportItem(
        item.source(),
        item.id(),
        rows.name(conversation),
        rows.lastSeq(conversation),
        rows.members(conversation),
        conversation.isRoom()
            ? rows.rows().room(conversation.roomId()).orElseThrow().pins().size()
            : 0,
        item.locked(),
        false,
        rows.expiredSeq(conversation));
  }

  private OkPayload lookUp(ImportReads rows, String name) {
    if (name.startsWith("#")) {
      Optional<Room> room = rows.rows().roomNamed(name);
      boolean isVacant =
          room.filter(it ->
                  it.isVacant(
                      rows.rows().roomOptions(it.id()), rows.lastSeq(ConversationId.room(it.id()))))
              .isPresent();
      boolean isReserved = rows.rows().lastOwners(name).isPresent();
      return new OkPayload.ImportName(
          room.isPresent() || isReserved, false, room.map(Room::isPrivate), isVacant);
    }
    String[] names = name.split(" ", 2);
    Optional<Account> first = rows.rows().accountNamed(names[0]);
    if (names.length == 1) {
      return new OkPayload.ImportName(
          rows.rows().isUsernameTaken(names[0]),
          first.filter(Account::isPerson).isPresent(),
          Optional.empty(),
          false);
    }
    Optional<Account> second = rows.rows().accountNamed(names[1]);
    boolean isTaken =
        first.isPresent()
            && second.isPresent()
            && rows.lastSeq(ConversationId.direct(first.get().id(), second.get().id())) > 0;
    return new OkPayload.ImportName(isTaken, false, Optional.empty(), false);
  }

  private OkPayload tally(ImportAdmin.ImportTally request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    ConversationId conversation = conversation(request.item());
    long last = Math.min(request.last(), request.after() + PAGE_MESSAGES);
    return reads.run(view -> {
      Map<Long, String> names = new HashMap<>();
      return view.imports().messages(conversation, request.after(), last).stream()
          .map(found ->
              asImported(
                  request.item(), found, id -> names.computeIfAbsent(id, view.imports()::username)))
          .map(ImportedMessage::tally)
          .reduce(OkPayload.Tally.NONE, OkPayload.Tally::plus);
    });
  }

  private static ImportedMessage asImported(
      long item, ImportReads.Reacted found, Function<Long, String> usernames) {
    Message message = found.message();
    return new ImportedMessage(
        item,
        message.seq(),
        usernames.apply(message.sender()),
        message.sentAt(),
        message.text(),
        message.replyToSeq(),
        message.edited(),
        message.deleted(),
        message.content().notice(),
        found.reactions().stream()
            .map(one ->
                new ImportedReaction(
                    one.emoji(), Account.originalName(usernames.apply(one.account()))))
            .toList(),
        message.files().stream()
            .map(file ->
                new ClientRequest.SentFile(
                    file.content().id(), file.name(), Optional.empty(), 0, 0))
            .toList(),
        message.content().broadcast());
  }

  // ---- writes

  private OkPayload upload(ImportAdmin.ImportFile request)
      throws RequestRejectedException, InterruptedException {
    ClientRequest.Upload piece =
        new ClientRequest.Upload(
            request.header(), request.file(), request.size(), request.at(), request.data());
    return files.uploadImported(account(request.sender()), piece).await();
  }

  private Command.Write command(ImportAdmin.ImportAccount request) {
    return new Command.ImportAccount(
        UNSTAMPED,
        key(),
        request.source(),
        request.item(),
        request.username(),
        request.name(),
        NameSyntax.foldForSearch(request.name()),
        request.disabled(),
        request.existing(),
        request.face(),
        request.external());
  }

  private Command.Write command(ImportAdmin.ImportRoom request) {
    return new Command.ImportRoom(
        UNSTAMPED,
        key(),
        request.source(),
        request.item(),
        request.room(),
        request.topic(),
        request.isPrivate(),
        new RoomOptions(
            request.title(),
            request.archived() ? Posting.NOBODY : Posting.MEMBERS,
            request.group()));
  }

  private Command.Write command(ImportAdmin.ImportDirect request)
      throws RequestRejectedException, InterruptedException {
    return new Command.ImportDirect(
        UNSTAMPED,
        key(),
        request.source(),
        request.item(),
        ConversationId.direct(account(request.first()), account(request.second())));
  }

  private Command.Write command(ImportAdmin.IssueClaim request)
      throws RequestRejectedException, InterruptedException {
    // During the upgrade to command version 6, the link is issued without the address.
    int version = reads.run(view -> view.ownership().commandVersion());
    Optional<String> address =
        request.email().filter(_ -> version >= Command.VERSION_1_6).map(claims::digest);
    return new Command.IssueClaim(
        UNSTAMPED, key(), account(request.username()), Account.claimHash(request.code()), address);
  }

  /// A conversation, and the seq of its last message on this server.
  private record Target(ConversationId conversation, long lastSeq) {}

  private List<Command.Write> commands(ImportAdmin.ImportMessages request)
      throws RequestRejectedException, InterruptedException {
    Set<Long> items = new HashSet<>();
    Set<String> usernames = new HashSet<>();
    for (ImportedMessage message : request.messages()) {
      items.add(message.item());
      usernames.add(message.sender());
      message.reactions().forEach(reaction -> usernames.add(reaction.by()));
    }
    Map<Long, Target> targets = targets(items);
    Map<String, Long> accounts = accounts(usernames);
    List<Command.Write> commands = new ArrayList<>();
    for (ImportedMessage message : request.messages()) {
      Target target = targets.get(message.item());
      if (message.seq() > target.lastSeq()) {
        commands.add(command(message, target.conversation(), accounts));
      }
    }
    return commands;
  }

  private Command.Write command(
      ImportedMessage message, ConversationId conversation, Map<String, Long> accounts)
      throws RequestRejectedException, InterruptedException {
    long sender = accounts.get(message.sender());
    String requestId = Message.importedRequestId(nonce());
    return new Command.ImportMessage(
        UNSTAMPED,
        new RequestKey(sender, Optional.empty(), requestId, NO_PAYLOAD),
        conversation,
        message.seq(),
        message.text(),
        message.replyTo(),
        message.edited(),
        message.deleted(),
        message.notice(),
        message.reactions().stream()
            .map(one -> new Command.ImportedReaction(one.emoji(), accounts.get(one.by())))
            .toList(),
        message.files().isEmpty() ? List.of() : files.attach(sender, message.files()),
        message.time(),
        message.broadcast());
  }

  private List<Command.Write> commands(ImportAdmin.ImportMembers request)
      throws RequestRejectedException, InterruptedException {
    ConversationId conversation = conversation(request.item());
    if (!conversation.isRoom()) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST,
          "cannot import members: `item` is a direct conversation, not a room");
    }
    Map<String, Long> accounts = accounts(Set.copyOf(request.usernames()));
    return request.usernames().stream()
        .map(name -> member(conversation, accounts.get(name), request.owners()))
        .toList();
  }

  /// Ends the import of a conversation, after marking it as read for those who were in it before.
  private OkPayload end(ClientConnection connection, ImportAdmin.EndImport request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    List<Command.Write> marks =
        reads.run(view ->
            view.imports().lockedConversation(request.item()).stream()
                .flatMap(locked ->
                    view.imports().earlierReaders(locked).stream()
                        .map(id -> member(locked, id, false)))
                .toList());
    Command.Write end =
        new Command.EndImport(UNSTAMPED, key(), request.item(), request.pins(), request.abandon());
    log(connection, marks);
    return log(connection, List.of(end));
  }

  private Command.Write member(ConversationId conversation, long account, boolean isOwner) {
    return new Command.ImportMember(UNSTAMPED, key(), conversation, account, isOwner);
  }

  /// Submits the commands in order, one batch at a time, and waits until this server has applied
  /// them.
  private OkPayload log(ClientConnection connection, List<Command.Write> commands)
      throws RequestRejectedException, InterruptedException {
    for (List<Command.Write> batch :
        commands.stream().gather(Gatherers.windowFixed(ImportAdmin.BATCH_MAX)).toList()) {
      List<WriteFuture> pending = Stream.generate(WriteFuture::new).limit(batch.size()).toList();
      replicaExecutor.submitAll(connection, batch, pending);
      await(pending);
    }
    return new OkPayload.Empty();
  }

  /// Waits for the pending writes, and throws if one was rejected. A LIMIT rejection is ignored: it
  /// can only mean that a user could not be added to a room, and the import continues without
  /// adding that user.
  private static void await(List<WriteFuture> pending)
      throws RequestRejectedException, InterruptedException {
    // The last write ends last. Waiting for it first saves a wake-up for each of the others.
    var _ = pending.getLast().await();
    for (WriteFuture future : pending) {
      if (future.await().outcome() instanceof Outcome.Rejected rejected
          && rejected.code() != RejectionCode.LIMIT) {
        throw RequestRejectedException.of(rejected);
      }
    }
  }

  private RequestKey key() {
    return new RequestKey(0, Optional.empty(), "~import-" + nonce(), NO_PAYLOAD);
  }

  private String nonce() {
    return Long.toUnsignedString(nonces.incrementAndGet(), Character.MAX_RADIX);
  }

  // ---- names

  private ConversationId conversation(long item)
      throws RequestRejectedException, InterruptedException {
    return targets(Set.of(item)).get(item).conversation();
  }

  private Map<Long, Target> targets(Set<Long> items)
      throws RequestRejectedException, InterruptedException {
    return findAll(
        items,
        (state, item) ->
            state
                .importItem(item)
                .flatMap(ImportItem::conversation)
                .map(one -> new Target(one, state.lastSeq(one))),
        ErrorCode.NO_SUCH_ROOM,
        "the import was abandoned, or has not begun: there is no conversation for item ");
  }

  private long account(String username) throws RequestRejectedException, InterruptedException {
    return accounts(Set.of(username)).get(username);
  }

  private Map<String, Long> accounts(Set<String> usernames)
      throws RequestRejectedException, InterruptedException {
    return findAll(
        usernames,
        (state, name) -> state.accountNamed(name).map(Account::id),
        ErrorCode.NO_SUCH_USER,
        "no account is named ");
  }

  /// Looks up all keys in one task on the replica thread. If a key is not found, rejects the
  /// request with the error `code`. The error message is the text `missing` followed by the key.
  private <K, V> Map<K, V> findAll(
      Set<K> keys, BiFunction<ChatState, K, Optional<V>> find, ErrorCode code, String missing)
      throws RequestRejectedException, InterruptedException {
    return consistency.confirmed(() -> {
      Map<K, V> found =
          replicaExecutor.lookUp(state -> {
            Map<K, V> values = new HashMap<>();
            keys.forEach(key -> find.apply(state, key).ifPresent(value -> values.put(key, value)));
            return values;
          });
      for (K key : keys) {
        if (!found.containsKey(key)) {
          throw new RequestRejectedException(code, missing + key);
        }
      }
      return found;
    });
  }
}
