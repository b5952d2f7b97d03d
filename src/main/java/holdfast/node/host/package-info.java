/// What a node needs from its process: its settings ([NodeSettings]), and clocks, randomness and
/// background threads ([Host]). A server provides the real ones, the simulation virtual ones.
package holdfast.node.host;
