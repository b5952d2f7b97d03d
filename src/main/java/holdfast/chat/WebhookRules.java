package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Webhook;
import java.util.List;
import java.util.Optional;

/// The rules for webhooks. A webhook's account is not a member of its room: it cannot read
/// messages, never becomes an owner, and does not keep the room open.
final class WebhookRules {
  /// The maximum number of webhooks per room.
  static final int WEBHOOKS_MAX = 20;

  private final ChatState state;
  private final RoomAccess access;
  private final MentionRules mentions;

  WebhookRules(ChatState state, RoomAccess access, MentionRules mentions) {
    this.state = state;
    this.access = access;
    this.mentions = mentions;
  }

  Outcome write(ChatChange change, long actor, Command.WebhookWrite write) {
    return switch (write) {
      case Command.CreateWebhook create -> create(change, actor, create);
      case Command.EndWebhook end -> end(change, actor, end);
      case Command.PostWebhook post -> post(change, actor, post);
    };
  }

  private Outcome create(ChatChange change, long actor, Command.CreateWebhook create) {
    Optional<Outcome> rejection = checkOwner(change, actor, create.room());
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (state.account(actor).orElseThrow().isGuest()) {
      return change.reject(
          RejectionCode.FORBIDDEN, "guests cannot create webhooks; choose a password first");
    }
    if (state.webhook(create.secret()).isPresent()) {
      return change.reject(
          RejectionCode.BAD_REQUEST, "that secret is already in use; choose another one");
    }
    if (state.webhooks(create.room()).size() >= WEBHOOKS_MAX) {
      return change.reject(
          RejectionCode.LIMIT,
          "the room has %d webhooks, which is the limit; delete one first".formatted(WEBHOOKS_MAX));
    }
    String username = create.name() + Webhook.SUFFIX;
    boolean isNewBot = state.accountNamed(username).isEmpty();
    rejection =
        AccountLimit.WEBHOOKS
            .check(state, change, actor)
            .or(() -> isNewBot ? AccountLimit.BOTS.check(state, change, actor) : Optional.empty());
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (isNewBot) {
      state.addAccount(
          new Account(change.id(), username, Webhook.NO_PASSWORD, 0, change.time(), change.time()));
      if (state.commandVersion() >= Command.VERSION_1_2) {
        state.setCreator(change.id(), actor);
      }
    }
    long account = state.accountNamed(username).orElseThrow().id();
    state.putWebhook(new Webhook(create.secret(), create.room(), account, actor, 0));
    return change.done();
  }

  /// Deletes a webhook, even if another owner created it.
  private Outcome end(ChatChange change, long actor, Command.EndWebhook end) {
    Optional<Outcome> rejection = checkOwner(change, actor, end.room());
    if (rejection.isPresent()) {
      return rejection.get();
    }
    state.webhooks(end.room()).stream()
        .filter(webhook -> webhook.id().equals(end.webhook()))
        .forEach(webhook -> state.removeWebhook(webhook.secret()));
    return change.done();
  }

  private Optional<Outcome> checkOwner(ChatChange change, long actor, long room) {
    return access
        .checkAccess(change, actor, room)
        .or(() ->
            state
                .member(room, actor)
                .filter(member -> member.role() != RoomRole.OWNER)
                .map(_ ->
                    change.reject(
                        RejectionCode.FORBIDDEN,
                        "only an owner of the room can create or delete webhooks")));
  }

  private Outcome post(ChatChange change, long sender, Command.PostWebhook post) {
    Optional<Webhook> webhook =
        state
            .webhook(post.secret())
            .filter(found -> found.account() == sender)
            .filter(found ->
                Webhook.isActive(
                    state.account(found.by()), state.member(found.room(), found.by())));
    if (webhook.isEmpty()) {
      return change.reject(RejectionCode.BAD_CREDENTIALS, Webhook.NOT_VALID);
    }
    Optional<Outcome> archived = access.checkNotArchived(change, webhook.get().room());
    if (archived.isPresent()) {
      return archived.get();
    }
    state.putWebhook(webhook.get().usedAt(change.time()));
    ConversationId room = ConversationId.room(webhook.get().room());
    Message message =
        new Message(
            change.id(),
            room,
            state.lastSeq(room) + 1,
            sender,
            change.time(),
            new MessageContent(post.text(), /* notice= */ true, List.of(), false),
            Optional.empty(),
            Optional.empty(),
            post.request().stored(),
            0,
            false,
            mentions.isToAll(change, post, room),
            0);
    return mentions.add(change, message, post.audience());
  }
}
