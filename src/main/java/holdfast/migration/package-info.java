/// Moves a team in from Slack or Mattermost, and out again. Only the `import` and `export` commands
/// use this package; no server loads it.
///
/// A reader turns an `Archive` into a `Workspace`. `EarlierImports` looks for other exports of it,
/// `ImportPlan` gives everything its name in the cluster, and `Importer` writes it.
/// `MattermostWriter` exports a backup.
package holdfast.migration;
