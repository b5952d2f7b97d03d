/// The console client. A line goes to [Commands], whose actions make requests; answers and events
/// print when they arrive. [Chat] holds what they share.
///
/// Start with [ConsoleStart]. [Screen] and [LineRenderer] draw, [Script] runs without a terminal,
/// and [SavedSessions] keeps logins between runs.
package holdfast.console;
