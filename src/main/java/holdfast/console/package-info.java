/// The console client. Each input line goes to [Commands], whose actions send requests. Responses
/// and events are printed as they arrive. [Chat] holds the shared state, and [OpenConversation]
/// decides where a line goes.
///
/// Start with [ConsoleStart]. [Screen] and [LineRenderer] handle display, [Script] runs without a
/// terminal, and [SavedSessions] keeps users signed in between runs.
package holdfast.console;
