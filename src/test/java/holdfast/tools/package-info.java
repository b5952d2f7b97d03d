/// Programs with a `main`: load generators, measurements, and the checks behind `test-scripts`.
/// Each script names its class, and `test-scripts/test-java.sh CLASS` runs any of them. Some tests
/// of `cluster` run a short round of one, and lend them their harness (`ServerProcesses`).
package holdfast.tools;
