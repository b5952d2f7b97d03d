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

/// The files of messages, through one connection. The column `message.files` describes them, and is
/// cleared with the text. The table `file` finds them by id and by sender. Its rows stay after the
/// deletion, so that no id is sent twice: deleting a message never has to spare another's file.
public final class FileRows {
  private final Sqlite main;

  /// A file that was sent.
  ///
  /// @param message the id of its message
  /// @param live empty if the message is deleted, the file is removed, or the row is damaged
  public record SentFile(String id, long message, Optional<StoredFile> live) {}

  /// What an account's files count against its quotas, in bytes.
  ///
  /// @param stored of messages that exist
  /// @param recent sent since a given time, deleted or not
  public record Usage(long stored, long recent) {}

  /// A file that takes space, with the id, sender and time of its message.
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

  /// Whether a message has or had the file.
  public boolean isSent(String id) {
    return main.query("SELECT EXISTS (SELECT 1 FROM file WHERE file = ?)").set(1, id).number() != 0;
  }

  /// The message that the file was sent with; a tombstone if it is deleted.
  public Optional<Message> message(String id) {
    return main.query(
            "SELECT "
                + ChatRows.MESSAGE_COLUMNS
                + " FROM message WHERE id = (SELECT id FROM file WHERE file = ?)")
        .set(1, id)
        .first(ChatRows::readMessage);
  }

  /// Up to `limit` files whose ids begin with `prefix` and follow `after`, ordered by id.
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

  /// Whether a file was removed, or its message deleted or purged. A file is deleted on this
  /// answer, so no single wrong bit can make it true.
  public boolean isDeleted(SentFile sent) {
    return isMessageDeleted(sent)
        || message(sent.id()).stream()
            .flatMap(message -> message.files().stream())
            .filter(Attachment::removed)
            .flatMap(Attachment::sent)
            .anyMatch(file -> file.id().equals(sent.id()));
  }

  /// The table must confirm its index, and a deletion must have left its marks.
  private boolean isMessageDeleted(SentFile sent) {
    // kind 1: DELETED, see MessageRows.
    return main.query(
                """
                SELECT EXISTS (SELECT 1 FROM file INDEXED BY sqlite_autoindex_file_1
                    WHERE id = ?1 AND file = ?2)
                  AND coalesce((SELECT deleted = 1 AND files = '' FROM message WHERE id = ?1),
                    (SELECT 1 FROM message_change WHERE id > ?1 AND kind = 1 AND message = ?1
                      ORDER BY id DESC), 0)
                """)
            .with(sent.message())
            .set(2, sent.id())
            .number()
        != 0;
  }

  /// Those of `files` that a message names. Reads all messages with files, and so does not rely on
  /// the index by id.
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

  /// The first two characters of the ids of all files.
  public List<String> prefixes() {
    return main.query("SELECT DISTINCT substr(file, 1, 2) FROM file").list(row -> row.getString(1));
  }

  /// The first two characters of the ids of files that were sent or deleted after the command `id`.
  public List<String> prefixesChangedAfter(long id) {
    // kind 1: DELETED, 5: FILES_REMOVED; see MessageRows.
    return main.query(
            """
            SELECT substr(file, 1, 2) FROM file WHERE id > ?1
            UNION SELECT substr(file, 1, 2) FROM file
              WHERE id IN (SELECT message FROM message_change WHERE id > ?1 AND kind IN (1, 5))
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

  /// The files of an imported message count against no account's share.
  private boolean isImported(long message) {
    return main.query("SELECT count(*) FROM message WHERE id = ? AND " + ImportRows.NOT_IMPORTED)
            .with(message)
            .number()
        == 0;
  }

  /// Visits the files that take space, newest first, while `visitor` returns true.
  ///
  /// @param account only those of this sender
  /// @param beforeId only those of messages with a lower id
  /// @param beforeTime only those sent earlier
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

  /// Whether writes of another timeline may still be logged again at the time `now`, or were only
  /// recently (survivor rule 8). Their files have no row yet.
  public boolean mayReplay(long now) {
    return main.query("SELECT held_id <> 0 OR held_until > ? FROM state").with(now).number() != 0;
  }
}
