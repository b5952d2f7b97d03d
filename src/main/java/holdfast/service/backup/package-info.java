/// The daily backup. [BackupSchedule] decides when it is due and which server makes it,
/// [ScheduledBackups] makes it, and [BackupExpiry] decides which backups are kept. [BackupSpace]
/// divides the disk between backups and uploads. The format belongs to `storage.snapshot`.
package holdfast.service.backup;
