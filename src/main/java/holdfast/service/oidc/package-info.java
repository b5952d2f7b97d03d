/// The client side of OpenID Connect: discovery, the authorization code flow with PKCE, and the
/// verification of ID tokens. Start with [OidcProvider]. Accounts are not handled here, but in
/// `login.SsoHandler`.
package holdfast.service.oidc;
