/// Programs with a `main` method: load generators, benchmarks, and the checks behind
/// `test-scripts`. Each script names its class, and `test-scripts/test-java.sh CLASS` runs any of
/// them. Some programs use the harness in `cluster` (`ServerProcesses`), and some tests there run a
/// few rounds of a program.
package holdfast.tools;
