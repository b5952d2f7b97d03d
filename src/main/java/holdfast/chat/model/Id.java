package holdfast.chat.model;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Marks a field of a write that holds ids of accounts, rooms or messages (see [EntryId]). They are
/// translated when the write is replayed after a split. The value 0 means "none", and stays 0.
///
/// Every number in a write needs either this annotation or [Plain]. A [ConversationId] needs none.
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.RECORD_COMPONENT, ElementType.METHOD})
public @interface Id {
  /// Whether the write is dropped if an id has no translation. Otherwise only that id is left out.
  boolean required() default true;
}
