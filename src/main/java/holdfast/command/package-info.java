/// The command line, with one class per subcommand.
///
/// Start with [HoldfastCommand]. [MemberCommands] holds the commands that change the membership,
/// [StatusTable] formats `status`, and [WriteLoad] generates the load for `bench`.
package holdfast.command;
