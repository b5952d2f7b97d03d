/// The client side of OpenID Connect: discovery, the authorization code flow with PKCE, and the
/// verification of ID tokens. It knows nothing about accounts; `login.SsoHandler` does. Start with
/// [OidcProvider].
package holdfast.service.oidc;
