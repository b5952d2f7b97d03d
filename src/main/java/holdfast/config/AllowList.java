package holdfast.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/// The value of `oidc.allow`: who may enter through single sign-on.
///
/// @param rules one of them must match; empty: anyone whom the provider signs in
public record AllowList(List<Rule> rules) {
  public AllowList {
    rules = List.copyOf(rules);
  }

  /// Requires a claim to have a value, or to be a list that contains it.
  public record Rule(String claim, String value) {
    private boolean matches(Map<String, Object> claims) {
      Object found = claims.get(claim);
      if (claim.equals("email")) {
        // At many providers, users can enter any address.
        return found instanceof String address
            && String.valueOf(claims.get("email_verified")).equals("true")
            && matchesAddress(address.toLowerCase(Locale.ROOT));
      }
      return found instanceof List<?> values
          ? values.contains(value)
          : found != null && found.toString().equals(value);
    }

    private boolean matchesAddress(String address) {
      String wanted = value.toLowerCase(Locale.ROOT);
      return wanted.startsWith("*@")
          ? address.endsWith(wanted.substring(1))
          : address.equals(wanted);
    }
  }

  /// Parses `any`, or `CLAIM=VALUE` pairs separated by commas. Empty for any other text.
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
      rules.add(new Rule(parts[0].strip(), parts[1].strip()));
    }
    return Optional.of(new AllowList(rules));
  }

  /// Whether a person with these verified claims may enter.
  public boolean admits(Map<String, Object> claims) {
    return rules.isEmpty() || rules.stream().anyMatch(rule -> rule.matches(claims));
  }

  /// Whether a rule depends on `claim`.
  public boolean uses(String claim) {
    return rules.stream().anyMatch(rule -> rule.claim().equals(claim));
  }
}
