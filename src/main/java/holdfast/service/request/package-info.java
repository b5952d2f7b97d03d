/// Helpers that all request handlers share, such as name resolution ([NameResolver]) and the audit
/// log ([AuditLog]).
package holdfast.service.request;
