/// The command line: the subcommands, their options, and what they share for parsing and asking.
/// Their logic is in `operate`.
///
/// Start with [HoldfastCommand]. [MemberCommands] holds the commands that change the membership.
package holdfast.command;
