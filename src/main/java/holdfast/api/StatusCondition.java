package holdfast.api;

import holdfast.replication.log.ServerId;

/// A condition as STATUS and the WARNINGS frame report it.
///
/// @param code the name of a [ConditionCode]. It is a string, so that a later release can add codes
/// @param level `error`, `warning` or `info`
/// @param server the server that the condition concerns, which need not be the one that detected it
/// @param message for operators; its wording may change in any release
public record StatusCondition(String code, String level, String server, String message) {
  /// Returns a condition with the level of `code`.
  public static StatusCondition of(ConditionCode code, ServerId server, String message) {
    return new StatusCondition(code.name(), code.level().text(), server.toString(), message);
  }

  /// Returns whether this condition has the code `wanted`.
  public boolean is(ConditionCode wanted) {
    return code.equals(wanted.name());
  }
}
