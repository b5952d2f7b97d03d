/// The console client. Start with [ConsoleStart], then [Chat], which creates the parts of a
/// signed-in session. Each part receives the parts that it uses, and none depends on `Chat`.
///
/// - [Input] reads a line, [Commands] selects its handler, and [Requests] or the [Outbox] sends it.
/// - [OpenConversation] decides where a line goes. [Conversations], [KnownNames] and [Preferences]
///   store what the servers have reported.
/// - [References] reads message numbers, and rejects those that have two readings.
/// - [Questions] holds a command until it is confirmed. [ReplyGuard] and [LastSent] decide when.
/// - [Withdrawals] cancels a pending message that the user has deleted.
/// - [MessagePrinter], [Pager] and [Search] print messages, through [LineRenderer] to a [Screen].
/// - [Script] runs without a terminal, and [SavedSessions] keeps users signed in between runs.
///
/// ## Threads
///
/// These threads use the session's state, one at a time, under the [SessionLock]:
///
/// - The input thread, which calls `Chat.read`, executes lines in order.
/// - `client-listener` handles events and notices in order ([MessageEvents], [RoomEvents]).
/// - One virtual thread per response runs its callbacks. Responses are handled in any order, and
///   before or after the events that their requests cause.
/// - `console-ticks` sends read marks and typing indicators ([Activity]), and saves the session, as
///   does a shutdown hook.
///
/// To wait for a server, use the lock's methods, which release it. Never `join` under the lock.
///
/// `console-printer` ([TerminalScreen]) and the [OutageReporter] only print. The line editor's
/// callbacks, such as those of Tab and Up, must not take the lock: they hold JLine's, which is
/// taken second when the prompt changes.
package holdfast.console;
