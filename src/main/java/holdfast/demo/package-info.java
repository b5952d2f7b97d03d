/// The `demo` and `drill` commands: a cluster of real processes, a steady load, and the check that
/// nothing was lost.
///
/// Start with [Demo], or [WebDemo] for `demo --web`. [LocalCluster] runs the processes,
/// [FaultProxy] cuts and delays their links, and [LossCheck] verifies the result. The drills are
/// [KillTwo], [LastSurvivor] and [SplitBrain].
package holdfast.demo;
