package holdfast.util;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Names the component that the records below an interface do not write among their own fields,
/// because the enclosing frame or command carries it.
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface InEnvelope {
  String value();
}
