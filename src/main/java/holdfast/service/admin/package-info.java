/// Handles the requests of operators and administrators. Operators authenticate by proving that
/// they know the cluster secret. The requests cover membership changes, users, imports, backups,
/// databases that differ between servers, and last-survivor mode. Start with [AdminHandler].
package holdfast.service.admin;
