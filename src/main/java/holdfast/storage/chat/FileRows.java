package holdfast.storage.chat;

import holdfast.chat.model.Attachment;
import holdfast.chat.model.Message;
import holdfast.chat.model.StoredFile;
import holdfast.storage.sqlite.FilesColumn;
import holdfast.storage.sqlite.Sqlite;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

/// Reads and writes the file attachments of messages on one connection. The column `message.files`
/// describes a message's attachments, and is cleared when the message is deleted. The table `file`
/// indexes attachments by id and by sender. Rows of `file` are never deleted, so no id can be
/// attached twice, and a file never belongs to more than one message.
public final class FileRows {
  private final Sqlite main;

  /// A file that was attached to a message.
  ///
  /// @param message the id of that message
  /// @param live the stored file, or empty if the message is deleted, the file is removed, or the
  ///   row is corrupt
  public record SentFile(String id, long message, Optional<StoredFile> live) {}

  /// The bytes that count against an account's file quotas.
  ///
  /// @param stored the total size of the files attached to the account's existing messages
  /// @param recent the total size of the files that the account has sent since a given time,
  ///   including deleted files
  public record Usage(long stored, long recent) {}

  /// A file that still uses disk space, with the id, sender and time of its message.
  public record LiveFile(long message, long account, long time, Attachment file) {}

  public FileRows(Sqlite main) {
    this.main = main;
  }

  /// Adds the rows for the files of a new message.
  void add(Message sent) {
    int part = 0;
    for (StoredFile file : Attachment.stored(sent.files())) {
      main.query("INSERT INTO file(id, part, account, size, time, file) VALUES (?, ?, ?, ?, ?, ?)")
          .with(sent.id(), part++, sent.sender(), file.size(), sent.sentAt())
          .set(6, file.id())
          .update();
    }
  }

  /// Returns whether the file has ever been attached to a message.
  public boolean isSent(String id) {
    return main.query("SELECT EXISTS (SELECT 1 FROM file WHERE file = ?)").set(1, id).number() != 0;
  }

  /// Returns the message to which the file was attached, or the message's tombstone if the message
  /// was deleted.
  public Optional<Message> message(String id) {
    return main.query(
            "SELECT "
                + ChatRows.MESSAGE_COLUMNS
                + " FROM message WHERE id = (SELECT id FROM file WHERE file = ?)")
        .set(1, id)
        .first(ChatRows::readMessage);
  }

  /// Returns up to `limit` files whose ids begin with `prefix` and follow `after`, ordered by id.
  public List<SentFile> page(String prefix, String after, int limit) {
    return main.query(
            """
            SELECT file, file.id, coalesce(files, '') FROM file LEFT JOIN message USING (id)
              WHERE file > ? AND file < ? ORDER BY file LIMIT ?
            """)
        .set(1, after.isEmpty() ? prefix : after)
        .set(2, prefix + "g")
        .set(3, limit)
        .list(row -> {
          String id = row.getString(1);
          return new SentFile(
              id,
              row.getLong(2),
              Attachment.stored(FilesColumn.decode(row.getString(3))).stream()
                  .filter(file -> file.id().equals(id))
                  .findFirst());
        });
  }

  /// Returns whether a file was removed from its message, or the message was deleted or purged. If
  /// so, the caller deletes the file's content. A single flipped bit must therefore never make this
  /// method return true.
  public boolean isDeleted(SentFile sent) {
    return isMessageDeleted(sent)
        || message(sent.id()).stream()
            .flatMap(message -> message.files().stream())
            .filter(Attachment::removed)
            .flatMap(Attachment::sent)
            .anyMatch(file -> file.id().equals(sent.id()));
  }

  /// Returns whether the file's message is deleted or purged. To guard against bit flips, two
  /// conditions must hold. First, the `file` row must match its index entry. Second, the message
  /// must be marked as deleted and have no files; if its row was purged, there must be a DELETED or
  /// EXPIRED change for it instead.
  private boolean isMessageDeleted(SentFile sent) {
    // Kind 1 is DELETED, and kind 6 is EXPIRED; see `MessageRows.KINDS`.
    return main.query(
                """
                SELECT EXISTS (SELECT 1 FROM file INDEXED BY sqlite_autoindex_file_1
                    WHERE id = ?1 AND file = ?2)
                  AND coalesce((SELECT deleted = 1 AND files = '' FROM message WHERE id = ?1),
                    (SELECT 1 FROM message_change WHERE id > ?1 AND kind IN (1, 6) AND message = ?1
                      ORDER BY id DESC), 0)
                """)
            .with(sent.message())
            .set(2, sent.id())
            .number()
        != 0;
  }

  /// Returns the subset of `files` that is attached to any message. Scans all messages with files,
  /// so the result does not depend on the index by file id.
  public Set<StoredFile> referenced(Set<StoredFile> files) {
    Set<StoredFile> referenced = new HashSet<>();
    main.query("SELECT files FROM message WHERE id IN (SELECT id FROM file)")
        .visit(row -> {
          Attachment.stored(FilesColumn.decode(row.getString(1))).stream()
              .filter(files::contains)
              .forEach(referenced::add);
          return true;
        });
    return referenced;
  }

  /// Returns the distinct two-character prefixes of all file ids.
  public List<String> prefixes() {
    return main.query("SELECT DISTINCT substr(file, 1, 2) FROM file").list(row -> row.getString(1));
  }

  /// Finds the files that were sent or deleted after the command `id`, and returns the first two
  /// characters of their file ids, without duplicates.
  public List<String> prefixesChangedAfter(long id) {
    // The kinds are DELETED, FILES_REMOVED and EXPIRED; see `MessageRows.KINDS`.
    return main.query(
            """
            SELECT substr(file, 1, 2) FROM file WHERE id > ?1
            UNION SELECT substr(file, 1, 2) FROM file
              WHERE id IN (SELECT message FROM message_change WHERE id > ?1 AND kind IN (1, 5, 6))
            """)
        .with(id)
        .list(row -> row.getString(1));
  }

  public Usage usage(long account, long recentSince) {
    LongAdder stored = new LongAdder();
    visitLive(
        OptionalLong.of(account),
        Long.MAX_VALUE,
        Long.MAX_VALUE,
        live -> {
          if (!isImported(live.message())) {
            live.file().stored().forEach(file -> stored.add(StoredFile.charge(file.size())));
          }
          return true;
        });
    long recent =
        main.query("SELECT total(max(size, ?3)) FROM file WHERE account = ?1 AND time > ?2")
            .with(account, recentSince, StoredFile.CHARGE_BYTES_MIN)
            .number();
    return new Usage(stored.sum(), recent);
  }

  /// Returns whether the message was imported. The files of imported messages do not count against
  /// any account's quota.
  private boolean isImported(long message) {
    return main.query("SELECT count(*) FROM message WHERE id = ? AND " + ImportRows.NOT_IMPORTED)
            .with(message)
            .number()
        == 0;
  }

  /// Visits the files that still use disk space, newest first, until `visitor` returns false.
  ///
  /// @param account if present, selects the files of this sender
  /// @param beforeId selects the files of messages with a lower id
  /// @param beforeTime selects the files sent before this time
  public void visitLive(
      OptionalLong account, long beforeId, long beforeTime, Predicate<LiveFile> visitor) {
    main.query(
            "SELECT file.id, account, file.time, files FROM file CROSS JOIN message USING (id)"
                + " WHERE part = 0 AND file.id < ?1 AND file.time < ?2 AND "
                + (account.isPresent() ? "account = ?3" : "?3 = 0")
                + " ORDER BY file.id DESC")
        .with(beforeId, beforeTime, account.orElse(0))
        .visit(row -> {
          for (Attachment file : FilesColumn.decode(row.getString(4))) {
            if (!file.removed()
                && !visitor.test(
                    new LiveFile(row.getLong(1), row.getLong(2), row.getLong(3), file))) {
              return false;
            }
          }
          return true;
        });
  }
}
