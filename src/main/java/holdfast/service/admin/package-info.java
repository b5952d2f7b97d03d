/// The requests of operators, who prove the cluster's secret: members, users, backups, databases
/// that differ, and the last survivor. Start with [AdminHandler].
package holdfast.service.admin;
