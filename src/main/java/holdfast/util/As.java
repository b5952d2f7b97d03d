package holdfast.util;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// How a record's component is written as a field, where not as itself. It stands in for Jackson's
/// annotations, which the pure packages may not use.
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface As {
  Form value() default Form.PLAIN;

  /// The field's name, where it is not the component's.
  String name() default "";

  /// The value if the field is left out, as text; by default the field is required, unless its type
  /// or form says what is meant.
  String absent() default REQUIRED;

  /// The largest value of an integer that is read.
  long max() default Long.MAX_VALUE;

  /// Left out of digests: a secret, or what the key of a request has already.
  boolean secret() default false;

  /// The `max` of a port number.
  int PORT_MAX = 65_535;

  /// Stands for no value.
  String REQUIRED = "\0";

  /// The ways a component can be written.
  enum Form {
    PLAIN,
    /// An empty Optional, or an empty text, is `null`.
    NULLABLE,
    /// `false`, 0 and an empty list are left out.
    UNLESS_ZERO,
    /// The fields of this record are among those of the outer one. If it is Optional, the first of
    /// them tells whether it is there.
    FLAT,
    /// The bytes are a JSON object, which is embedded and read back exactly as it is.
    RAW
  }
}
