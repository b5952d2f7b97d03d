/// Small utilities that are independent of chat and replication. They include assertions that stay
/// enabled in production ([Check]), process termination after a fatal failure ([ProcessEnd]),
/// asynchronous logging ([LogQueue]), private files ([OwnerOnly]), local addresses ([LocalHost]),
/// one-time passwords ([SpokenSecret]), retry delays ([Backoff]), and annotations for wire records,
/// such as [Since].
///
/// This package depends on no other Holdfast package, and every package may use it.
package holdfast.util;
