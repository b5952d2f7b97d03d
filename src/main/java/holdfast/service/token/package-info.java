/// Signed values that every server can verify without storing them: [LoginTokens] and [FileLinks].
package holdfast.service.token;
