package holdfast.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The value of `oidc.allow`, which controls who may sign in through single sign-on.
///
/// @param rules the rules, of which a user must match at least one. If the list is empty, every
///   user authenticated by the provider may sign in
public record AllowList(List<Rule> rules) {
  /// Matches a second `=`, or a second rule that follows without a comma.
  private static final Pattern OTHER_RULE = Pattern.compile("^=|[\\s;|&]\\w++=");

  public AllowList {
    rules = List.copyOf(rules);
  }

  /// A rule that matches if the user's `claim` equals `value`, or is a list that contains `value`.
  public record Rule(String claim, String value) {
    private boolean matches(Map<String, Object> claims) {
      Object found = claims.get(claim);
      if (claim.equals("email")) {
        return matchesAddress(found) && isEmailVerified(claims);
      }
      return found instanceof List<?> values
          ? values.contains(value)
          : found != null && found.toString().equals(value);
    }

    private boolean matchesAddress(Object found) {
      String address = found instanceof String text ? text.toLowerCase(Locale.ROOT) : "";
      String wanted = value.toLowerCase(Locale.ROOT);
      return wanted.startsWith("*@")
          ? address.endsWith(wanted.substring(1))
          : address.equals(wanted);
    }

    private Optional<String> missingClaim(Map<String, Object> claims) {
      if (claims.get(claim) == null) {
        return Optional.of(claim);
      }
      return claim.equals("email") && matchesAddress(claims.get(claim)) && !matches(claims)
          ? Optional.of("email_verified=true")
          : Optional.empty();
    }
  }

  /// Returns whether the provider has verified the claim `email`. Many providers let users enter
  /// any address.
  public static boolean isEmailVerified(Map<String, Object> claims) {
    return String.valueOf(claims.get("email_verified")).equals("true");
  }

  /// Parses `any`, or comma-separated `CLAIM=VALUE` pairs. Returns empty if the text is invalid.
  static Optional<AllowList> parse(String text) {
    if (text.equals("any")) {
      return Optional.of(new AllowList(List.of()));
    }
    List<Rule> rules = new ArrayList<>();
    for (String rule : text.split(",", -1)) {
      String[] parts = rule.split("=", 2);
      if (parts.length < 2 || parts[0].isBlank() || parts[1].isBlank()) {
        return Optional.empty();
      }
      String claim = parts[0].strip();
      String value = parts[1].strip();
      if (ConfigSpelling.isQuoted(claim)
          || ConfigSpelling.isQuoted(value)
          || OTHER_RULE.matcher(value).find()) {
        return Optional.empty();
      }
      rules.add(new Rule(claim, value));
    }
    return Optional.of(new AllowList(rules));
  }

  /// Returns true if a user with these verified claims may sign in.
  public boolean admits(Map<String, Object> claims) {
    return rules.isEmpty() || rules.stream().anyMatch(rule -> rule.matches(claims));
  }

  /// Returns the claims for lack of which a rule does not match.
  public List<String> missingClaims(Map<String, Object> claims) {
    return rules.stream().flatMap(rule -> rule.missingClaim(claims).stream()).distinct().toList();
  }

  /// Returns the names of the claims on which the rules depend.
  public List<String> claims() {
    return rules.stream()
        .map(Rule::claim)
        .flatMap(
            claim -> claim.equals("email") ? Stream.of(claim, "email_verified") : Stream.of(claim))
        .distinct()
        .toList();
  }
}
