package holdfast.service.oidc;

import static org.jose4j.jwa.AlgorithmConstraints.ConstraintType.PERMIT;

import holdfast.config.OidcConfig;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.NumericDate;
import org.jose4j.jwt.consumer.ErrorCodes;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.jose4j.keys.resolvers.JwksVerificationKeyResolver;

/// Verifies ID tokens with jose4j (OpenID Connect Core, §3.1.3.7). Thread-safe.
final class IdTokenVerifier {
  private static final int CLOCK_SKEW_SECONDS_MAX = 60;

  /// Maximum length of the `sub` claim (OpenID Connect Core, §2).
  private static final int SUBJECT_CHARACTERS_MAX = 255;

  /// The accepted signature algorithms. All use public keys; `none` and the HMAC algorithms are
  /// excluded.
  private static final String[] ALGORITHMS = {
    "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA"
  };

  private final OidcConfig config;
  private final InstantSource clock;

  /// Thrown for an invalid ID token. Unlike jose4j's exceptions, it never includes the token in its
  /// message.
  static final class InvalidTokenException extends Exception {
    private static final long serialVersionUID = 1L;

    private final boolean isBadSignature;

    private InvalidTokenException(String reason) {
      this(reason, false);
    }

    private InvalidTokenException(String reason, boolean isBadSignature) {
      super(reason, null, false, false);
      this.isBadSignature = isBadSignature;
    }

    /// Returns true if the signature matched none of the known keys. Fetching the provider's keys
    /// again may then help.
    boolean isBadSignature() {
      return isBadSignature;
    }
  }

  IdTokenVerifier(OidcConfig config, InstantSource clock) {
    this.config = config;
    this.clock = clock;
  }

  /// Verifies a token and returns its claims, which always include `sub`, and one of `nonces`.
  Map<String, Object> verify(String token, List<String> nonces, List<JsonWebKey> keys)
      throws InvalidTokenException {
    JwksVerificationKeyResolver resolver = new JwksVerificationKeyResolver(keys);
    resolver.setDisambiguateWithVerifySignature(true);
    JwtClaims claims;
    try {
      claims =
          new JwtConsumerBuilder()
              .setJwsAlgorithmConstraints(PERMIT, ALGORITHMS)
              .setVerificationKeyResolver(resolver)
              .setExpectedIssuer(config.issuer())
              .setExpectedAudience(config.clientId())
              .setRequireSubject()
              .setRequireExpirationTime()
              .setEvaluationTime(NumericDate.fromMilliseconds(clock.millis()))
              .setAllowedClockSkewInSeconds(CLOCK_SKEW_SECONDS_MAX)
              .build()
              .processToClaims(token);
    } catch (InvalidJwtException e) {
      throw withoutToken(e);
    }
    if (!(claims.getClaimValue("nonce") instanceof String nonce && nonces.contains(nonce))) {
      throw new InvalidTokenException("the token's nonce belongs to another sign-in");
    }
    if (claims.hasClaim("azp") && !config.clientId().equals(claims.getClaimValue("azp"))) {
      throw new InvalidTokenException(
          "the token's authorized party (azp) differs from oidc.client");
    }
    int length = claims.getClaimValueAsString("sub").length();
    if (length == 0 || length > SUBJECT_CHARACTERS_MAX) {
      throw new InvalidTokenException("the token's subject is empty or too long");
    }
    return claims.getClaimsMap();
  }

  private static InvalidTokenException withoutToken(InvalidJwtException e) {
    int code = e.getErrorDetails().stream().mapToInt(d -> d.getErrorCode()).findFirst().orElse(0);
    return switch (code) {
      case ErrorCodes.EXPIRED, ErrorCodes.NOT_YET_VALID ->
          new InvalidTokenException(
              "the token has expired, or is not valid yet; check the clocks of this server and the provider");
      case ErrorCodes.AUDIENCE_INVALID, ErrorCodes.AUDIENCE_MISSING ->
          new InvalidTokenException("the token's audience does not include oidc.client");
      case ErrorCodes.ISSUER_INVALID, ErrorCodes.ISSUER_MISSING ->
          new InvalidTokenException("the token's issuer differs from oidc.issuer");
      case ErrorCodes.EXPIRATION_MISSING, ErrorCodes.SUBJECT_MISSING, ErrorCodes.MALFORMED_CLAIM ->
          new InvalidTokenException("a required claim is missing or malformed");
      default ->
          new InvalidTokenException(
              "the token's signature matches none of the provider's keys", true);
    };
  }
}
