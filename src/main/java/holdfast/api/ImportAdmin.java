package holdfast.api;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;
import static com.fasterxml.jackson.annotation.Nulls.AS_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import holdfast.chat.Command;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Webhook;
import holdfast.util.Secret;
import holdfast.util.Since;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// An operator's request that imports history from another chat system. These requests are
/// idempotent: they need no request_id, and can be retried on any server at any time.
///
/// The client chooses two kinds of id: `source` identifies the export, and `item` identifies one
/// account or conversation in it.
public sealed interface ImportAdmin extends ClientRequest.Operator {
  /// The maximum number of messages or members in one request. It is small because users' writes
  /// may have to wait until a whole batch has been applied.
  int BATCH_MAX = 128;

  /// The maximum number of reactions to one message.
  int REACTIONS_MAX = 1_000;

  /// The maximum number of pinned messages in one room.
  int PINS_MAX = 20;

  /// Returns whether the text contains a visible character, which is required of every message.
  static boolean isVisible(String text) {
    return !text.codePoints().allMatch(TextRules::isInvisible);
  }

  /// Returns whether a base64-encoded image is a valid avatar.
  static boolean isAvatar(String base64) {
    return ProfileRules.isSmallJpeg(base64);
  }

  /// Validates a sender's name, and returns it in lower case. The name is either a username, or a
  /// bot's name including its `[bot]` suffix.
  private static String sender(String field, String name) {
    return name.endsWith(Webhook.SUFFIX)
        ? Rules.webhookName(name.substring(0, name.length() - Webhook.SUFFIX.length()))
            + Webhook.SUFFIX
        : Rules.account(field, name);
  }

  private static <T> List<T> atMost(String field, List<T> items, int max) {
    if (items.size() > max) {
      throw new InvalidRequestException("`" + field + "` must have at most " + max + " items");
    }
    return List.copyOf(items);
  }

  /// Lists the accounts and conversations that were imported from the export `source`. Also lists
  /// all conversations whose import is unfinished, from any export. The page starts after the item
  /// id `after`.
  record ImportStatus(RequestHeader header, long source, @JsonInclude(NON_DEFAULT) long after)
      implements ImportAdmin {
    public ImportStatus {
      Rules.count("source", source);
      Rules.count("after", after);
    }
  }

  /// Asks whether a name is taken. The name is a username, a `#room`, or two usernames separated by
  /// a space, which stand for their direct conversation.
  record ImportLookup(RequestHeader header, String name) implements ImportAdmin {
    public ImportLookup {
      TextRules.checkLine("name", name, 1, 2 * NameSyntax.LENGTH_MAX + 1);
    }
  }

  /// Creates the account of an imported user, who cannot sign in until they have used a claim link.
  /// If `existing` is set, no account is created, and the user is mapped to the existing account
  /// named `username`.
  ///
  /// @param face the avatar of a new account, as in SET_PROFILE
  record ImportAccount(
      RequestHeader header,
      long source,
      long item,
      String username,
      @JsonSetter(nulls = AS_EMPTY) String name,
      @JsonInclude(NON_DEFAULT) boolean disabled,
      @JsonInclude(NON_DEFAULT) boolean existing,
      @Since(Command.VERSION_1_2) Optional<String> face,
      @Since(Command.VERSION_1_6) @JsonInclude(NON_DEFAULT) boolean external)
      implements ImportAdmin {
    /// Creates a request for an account that is not external.
    public ImportAccount(
        RequestHeader header,
        long source,
        long item,
        String username,
        String name,
        boolean disabled,
        boolean existing,
        Optional<String> face) {
      this(header, source, item, username, name, disabled, existing, face, false);
    }

    public ImportAccount {
      Rules.count("source", source);
      Rules.seq("item", item);
      username = sender("username", username);
      if (!existing && NameSyntax.isReserved(username)) {
        throw new InvalidRequestException(
            "`username` cannot be " + username + ", which is a reserved name");
      }
      name = ProfileRules.name(name);
      face.ifPresent(ProfileRules::avatar);
    }

    /// Returns this request with another avatar.
    public ImportAccount withAvatar(Optional<String> avatar) {
      return new ImportAccount(
          header, source, item, username, name, disabled, existing, avatar, external);
    }
  }

  /// Creates an empty room to import into. The room is locked against other writes until
  /// END_IMPORT.
  record ImportRoom(
      RequestHeader header,
      long source,
      long item,
      String room,
      @JsonSetter(nulls = AS_EMPTY) String title,
      @JsonSetter(nulls = AS_EMPTY) String topic,
      @JsonProperty("private") boolean isPrivate,
      @JsonInclude(NON_DEFAULT) boolean archived,
      @Since(Command.VERSION_1_3) @JsonInclude(NON_DEFAULT) boolean group)
      implements ImportAdmin {
    public ImportRoom {
      Rules.count("source", source);
      Rules.seq("item", item);
      room = Rules.room("room", room);
      title = Rules.title(title);
      Rules.topic(topic);
    }
  }

  /// Starts importing into the direct conversation of two accounts, which must have no messages
  /// yet. The conversation is locked against other writes until END_IMPORT.
  record ImportDirect(RequestHeader header, long source, long item, String first, String second)
      implements ImportAdmin {
    public ImportDirect {
      Rules.count("source", source);
      Rules.seq("item", item);
      first = Rules.account("first", first);
      second = Rules.account("second", second);
    }
  }

  /// Uploads a file like UPLOAD, on behalf of the sender of an imported message. The account's
  /// quotas do not apply.
  record ImportFile(
      RequestHeader header,
      String sender,
      String file,
      long size,
      @JsonInclude(NON_DEFAULT) long at,
      Optional<String> data)
      implements ImportAdmin {
    public ImportFile {
      sender = ImportAdmin.sender("sender", sender);
      Rules.fileId("file", file);
      Rules.piece(size, at, data);
    }
  }

  /// Appends messages to conversations that are being imported. Messages that already exist are
  /// skipped.
  record ImportMessages(RequestHeader header, List<ImportedMessage> messages)
      implements ImportAdmin {
    public ImportMessages {
      messages = atMost("messages", messages, BATCH_MAX);
    }
  }

  /// A message from another chat system.
  ///
  /// @param time when it was originally sent, in ms since the epoch
  /// @param replyTo the seq of an earlier message
  /// @param edited when it was last edited, in ms since the epoch, or 0 if it was not
  /// @param broadcast whether this reply was also sent to the room
  record ImportedMessage(
      long item,
      long seq,
      String sender,
      long time,
      String text,
      Optional<Long> replyTo,
      @JsonInclude(NON_DEFAULT) long edited,
      @JsonInclude(NON_DEFAULT) boolean deleted,
      @JsonInclude(NON_DEFAULT) boolean notice,
      @JsonInclude(NON_EMPTY) List<ImportedReaction> reactions,
      @JsonInclude(NON_EMPTY) List<ClientRequest.SentFile> files,
      @Since(Command.VERSION_1_2) @JsonInclude(NON_DEFAULT) boolean broadcast) {
    public ImportedMessage {
      Rules.seq("item", item);
      Rules.seq("seq", seq);
      sender = ImportAdmin.sender("sender", sender);
      Rules.count("time", time);
      Rules.count("reply_to", replyTo);
      Rules.count("edited", edited);
      // A hash set of records would take quadratic time if a client chose colliding hash codes.
      Set<ImportedReaction> seen =
          new TreeSet<>(
              Comparator.comparing(ImportedReaction::emoji).thenComparing(ImportedReaction::by));
      reactions = atMost("reactions", reactions.stream().filter(seen::add).toList(), REACTIONS_MAX);
      files = Rules.files(files);
      if (broadcast && replyTo.isEmpty()) {
        throw new InvalidRequestException("`broadcast` is allowed only in a reply; add `reply_to`");
      }
      if (!deleted) {
        Rules.message(text);
      } else if (!text.isEmpty() || edited > 0 || !reactions.isEmpty() || !files.isEmpty()) {
        throw new InvalidRequestException("a deleted message must not have any content");
      }
    }

    /// Returns the counts and the checksum of this message, which an import uses to verify what was
    /// stored. The checksum covers the names of attached files, but not their ids or contents.
    public OkPayload.Tally tally() {
      StringBuilder all = new StringBuilder();
      all.append(seq).append(' ').append(sender).append(' ').append(time).append(' ');
      all.append(replyTo.orElse(0L)).append(' ').append(edited).append(deleted).append(notice);
      // Append a marker only if the message is a broadcast reply. Release 1.1.0 has no broadcast
      // replies, so this keeps the checksum of every other message the same as in that release.
      all.append(broadcast ? " broadcast" : "");
      reactions.forEach(one -> all.append(' ').append(one.emoji()).append(' ').append(one.by()));
      files.forEach(file -> all.append('/').append(file.name()));
      long checksum = Digest.of(Digest.bytesOf(all.append('\n').append(text).toString())).high();
      return new OkPayload.Tally(
          1,
          replyTo.isPresent() ? 1 : 0,
          edited > 0 ? 1 : 0,
          reactions.size(),
          files.size(),
          checksum & OkPayload.Tally.CHECKSUM_MASK);
    }
  }

  /// An account's reaction to an imported message.
  record ImportedReaction(String emoji, String by) {
    public ImportedReaction {
      Rules.emoji(emoji);
      by = sender("by", by);
    }
  }

  /// Adds members to a room that is being imported, and marks all its messages as read for them. An
  /// account is skipped if adding it would exceed a limit.
  record ImportMembers(
      RequestHeader header,
      long item,
      List<String> usernames,
      @JsonInclude(NON_DEFAULT) boolean owners)
      implements ImportAdmin {
    public ImportMembers {
      Rules.seq("item", item);
      usernames =
          atMost("usernames", usernames, BATCH_MAX).stream()
              .map(name -> Rules.account("usernames", name))
              .toList();
    }
  }

  /// Asks for the counts and the checksum of a range of stored messages in the imported
  /// conversation `item`. The range starts after the seq `after`, and extends at most to the seq
  /// `last`.
  record ImportTally(
      RequestHeader header, long item, @JsonInclude(NON_DEFAULT) long after, long last)
      implements ImportAdmin {
    public ImportTally {
      Rules.seq("item", item);
      Rules.count("after", after);
      Rules.count("last", last);
    }
  }

  /// Ends the import of a conversation: unlocks it, and pins the messages whose seqs are in `pins`.
  /// If `abandon` is set and the conversation is a room without members, closes the room.
  record EndImport(
      RequestHeader header,
      long item,
      @JsonInclude(NON_EMPTY) List<Long> pins,
      @JsonInclude(NON_DEFAULT) boolean abandon)
      implements ImportAdmin {
    public EndImport {
      Rules.seq("item", item);
      pins = atMost("pins", pins, PINS_MAX);
      pins.forEach(seq -> Rules.seq("pins", seq));
    }
  }

  /// Sets `code` as the one-time password of an unclaimed imported account. The code must be
  /// random, because it is stored with a fast hash.
  ///
  /// @param email an address that claims the account through single sign-on, as long as the code is
  ///   valid
  record IssueClaim(
      RequestHeader header,
      String username,
      @Secret String code,
      @Since(Command.VERSION_1_6) @Secret Optional<String> email)
      implements ImportAdmin {
    /// The maximum length of an e-mail address (RFC 5321).
    public static final int EMAIL_CHARACTERS_MAX = 254;

    private static final int CODE_CHARACTERS_MIN = 22;
    private static final int CODE_CHARACTERS_MAX = 64;

    public IssueClaim {
      username = Rules.account("username", username);
      TextRules.checkSecret("code", code, CODE_CHARACTERS_MIN, CODE_CHARACTERS_MAX);
      email.ifPresent(address -> TextRules.checkSecret("email", address, 1, EMAIL_CHARACTERS_MAX));
    }
  }
}
