/// The daily backup. [BackupSchedule] decides when it is due and which server makes it, and
/// [ScheduledBackups] makes it. The format belongs to `storage.snapshot`.
package holdfast.service.backup;
