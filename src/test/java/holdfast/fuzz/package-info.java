/// Fuzzing of the parsers of untrusted input. Start at [FuzzTargets], which lists them.
/// `CorpusTest` replays each target's [Corpus] in every build, and `test-scripts/fuzz.sh` searches
/// further with Jazzer. Both fail on an unexpected exception, and on a cost beyond [CostLimit].
package holdfast.fuzz;
