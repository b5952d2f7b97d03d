/// Backups, and the new clusters that are restored from them. [BackupFile] writes a backup, and
/// [StateFile] reads one. [NewDirectories] replaces the data of an old cluster with the directories
/// that [DirectorySeeder] creates. [AccessChanges] finds the access that was withdrawn after the
/// backup was made.
package holdfast.storage.restore;
