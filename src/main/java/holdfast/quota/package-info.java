/// Rate limiters.
package holdfast.quota;
