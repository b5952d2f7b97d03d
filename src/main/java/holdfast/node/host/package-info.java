/// What a node needs from its process: settings ([NodeSettings]), and clocks, random sources and
/// background threads ([Host]). A server provides real implementations, and the simulation provides
/// virtual ones.
package holdfast.node.host;
