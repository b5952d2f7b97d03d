/// The logic of `supervise`. [Supervisor] restarts the servers of this machine, and
/// [ServerReplacement] replaces one that stays down.
package holdfast.operate.supervise;
