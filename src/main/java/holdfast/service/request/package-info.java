/// What the handlers of all requests share: the resolution of names to ids ([NameResolver]), and
/// the log of who did what ([AuditLog]).
package holdfast.service.request;
