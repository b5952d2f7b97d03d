/// Turns write requests into commands ([WriteCommands]), submits them to the replica thread and
/// responds with their outcome ([WriteHandler]).
package holdfast.service.write;
