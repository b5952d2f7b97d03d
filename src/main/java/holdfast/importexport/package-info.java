/// Imports a team's history from Slack or Mattermost, and exports it again. Only operator commands
/// use this package; no server loads it.
///
/// A reader turns an `Archive` into a `Workspace`. `EarlierImports` detects earlier imports of that
/// workspace, `ImportPlan` assigns the names in the cluster, and `Importer` writes the data.
/// `MattermostWriter` exports a backup, and `AccountExport` one account.
package holdfast.importexport;
