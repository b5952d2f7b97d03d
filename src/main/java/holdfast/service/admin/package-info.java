/// Handles the requests of operators, who prove that they know the cluster secret, and of
/// administrators: members, users, imports, backups, differing databases, and the last survivor.
/// Start with [AdminHandler].
package holdfast.service.admin;
