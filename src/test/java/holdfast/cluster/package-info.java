/// Tests with real server processes (`…IT`), and their harness. Start with [ServerProcesses].
package holdfast.cluster;
