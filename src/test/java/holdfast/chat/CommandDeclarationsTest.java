package holdfast.chat;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Id;
import holdfast.chat.model.Plain;
import holdfast.chat.model.RequestKey;
import holdfast.util.RecordShape;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Checks what writes declare about themselves, where the compiler cannot.
final class CommandDeclarationsTest {
  /// The records that `IdTranslation` knows, and those that can never contain an id.
  private static final Set<Class<?>> VALUES =
      Set.of(RequestKey.class, ConversationId.class, Digest.class, Attachment.class);

  private static final Set<Class<?>> WITHOUT_NUMBERS =
      Set.of(String.class, boolean.class, Boolean.class);

  private record Nested(long room) {}

  private record Careless(
      long time,
      long account,
      @Id long message,
      @Plain int count,
      Optional<Long> successor,
      List<Nested> rooms,
      @Id Set<Long> members,
      @Id @Plain long both) {}

  /// A forgotten id would be replayed against the wrong account, room or message after a split.
  @Test
  void everyNumberInAWriteIsAnIdOrPlain() {
    assertEquals(
        List.of(),
        RecordShape.records(Command.Write.class).stream()
            .flatMap(CommandDeclarationsTest::undeclared)
            .toList(),
        "annotate with @Id or @Plain; only a long, alone or in a List or Optional, can be an id");
  }

  @Test
  void undeclaredNumbersAreFoundInListsOptionalsAndNestedRecords() {
    assertEquals(
        List.of(
            "Careless.account",
            "Careless.successor",
            "Nested.room",
            "Careless.members",
            "Careless.both"),
        undeclared(Careless.class).toList());
  }

  @Test
  void everyWriteToAConversationSaysWhetherItDisturbsAnImport() {
    Set<Class<?>> harmless =
        Set.of(
            Command.MarkRead.class,
            Command.MarkSeen.class,
            Command.MuteThread.class,
            Command.Save.class,
            Command.Pin.class,
            Command.SetRoom.class,
            Command.SetHold.class,
            Command.SetTopic.class,
            Command.SetPrivate.class,
            Command.SetRole.class,
            Command.Invite.class,
            Command.Kick.class,
            Command.Ban.class,
            Command.Unban.class,
            Command.EndWebhook.class);
    assertEquals(
        harmless,
        RecordShape.records(Command.Write.class).stream()
            .filter(type ->
                Arrays.stream(type.getRecordComponents())
                    .anyMatch(CommandDeclarationsTest::isConversation))
            .filter(type ->
                Stream.of(
                        Command.ImportWrite.class,
                        Command.ChangesConversation.class,
                        Command.ChangesRoom.class)
                    .noneMatch(declared -> declared.isAssignableFrom(type)))
            .collect(toSet()),
        "implement ChangesConversation or ChangesRoom, or list the write as harmless");
  }

  private static boolean isConversation(RecordComponent field) {
    return field.getType() == ConversationId.class
        || (field.getName().equals("room") && field.isAnnotationPresent(Id.class));
  }

  private static Stream<String> undeclared(Class<?> record) {
    return Arrays.stream(record.getRecordComponents())
        .filter(field -> !field.getName().equals("time"))
        .flatMap(field -> {
          Class<?> type = elementType(field);
          if (type.isRecord()) {
            return VALUES.contains(type) ? Stream.empty() : undeclared(type);
          }
          boolean isDeclared =
              field.isAnnotationPresent(Id.class)
                  ? (type == long.class || type == Long.class)
                      && !field.isAnnotationPresent(Plain.class)
                  : field.isAnnotationPresent(Plain.class)
                      || type.isEnum()
                      || WITHOUT_NUMBERS.contains(type);
          return isDeclared
              ? Stream.empty()
              : Stream.of(record.getSimpleName() + "." + field.getName());
        });
  }

  private static Class<?> elementType(RecordComponent field) {
    return (field.getType() == List.class || field.getType() == Optional.class)
            && field.getGenericType() instanceof ParameterizedType generic
            && generic.getActualTypeArguments()[0] instanceof Class<?> element
        ? element
        : field.getType();
  }
}
