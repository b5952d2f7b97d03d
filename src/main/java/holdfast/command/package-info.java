/// The command line, one class for each subcommand.
///
/// Start with [HoldfastCommand]. [MemberCommands] has all that change the members, [StatusTable]
/// formats `status`, and [WriteLoad] is the load of `bench`.
package holdfast.command;
