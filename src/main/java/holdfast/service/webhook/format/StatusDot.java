package holdfast.service.webhook.format;

import holdfast.util.CaseMapping;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The coloured dot that shows an outcome at a glance. It is empty for a neutral outcome.
final class StatusDot {
  static final String RED = "🔴";
  static final String YELLOW = "🟡";
  static final String GREEN = "🟢";

  private static final Pattern HEX = Pattern.compile("#?+((?:\\p{XDigit}{3}){1,2})");

  private StatusDot() {}

  /// Returns the dot for a status or a severity.
  static String ofStatus(String status) {
    return switch (CaseMapping.lower(status)) {
      case "failed", "failure", "startup_failure", "error", "errored", "timed_out" -> RED;
      case "firing", "down", "critical", "fatal", "high" -> RED;
      case "warning", "canceled", "cancelled", "action_required", "blocked" -> YELLOW;
      case "success", "resolved", "up" -> GREEN;
      default -> "";
    };
  }

  /// Returns the dot for a colour given by name or in hexadecimal.
  static String ofColour(String colour) {
    Matcher hex = HEX.matcher(colour);
    if (hex.matches()) {
      String digits = hex.group(1);
      return ofRgb(
          Integer.parseInt(digits.length() == 3 ? digits.replaceAll("\\w", "$0$0") : digits, 16));
    }
    return switch (CaseMapping.lower(colour)) {
      case "danger", "red" -> RED;
      case "warning", "yellow", "orange" -> YELLOW;
      case "good", "green" -> GREEN;
      default -> "";
    };
  }

  /// Returns the dot whose colour is closest to `rgb`, or the empty string for shades of grey and
  /// blue.
  static String ofRgb(int rgb) {
    int red = (rgb >> 16) & 0xff;
    int green = (rgb >> 8) & 0xff;
    int blue = rgb & 0xff;
    if (4 * blue >= 3 * Math.max(red, green)) {
      return "";
    }
    return green > red ? GREEN : 2 * green > red ? YELLOW : RED;
  }
}
