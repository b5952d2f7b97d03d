package holdfast.api;

import static com.fasterxml.jackson.annotation.Nulls.AS_EMPTY;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.annotation.JsonSetter;
import holdfast.chat.model.Digest;
import holdfast.util.Since;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Compares the digests of one request as an old and a new version define it.
public final class PayloadDigestTest {
  /// The request as it was released.
  public interface Old {
    record Post(String text, List<Old.Part> parts) {}

    record Part(String name) {}
  }

  /// The request with fields that were added later.
  public interface New {
    record Post(
        String text,
        List<New.Part> parts,
        @Since(2) Optional<String> thread,
        @Since(2) @JsonSetter(nulls = AS_EMPTY) String tag) {}

    record Part(String name, @Since(2) Optional<String> alt) {}
  }

  private static Digest digest(Optional<String> thread, String tag, Optional<String> alt) {
    return PayloadDigest.ofRecord(new New.Post("hi", List.of(new New.Part("a", alt)), thread, tag));
  }

  @Test
  void anAddedFieldDoesNotChangeTheDigestWhileItIsAbsent() {
    assertEquals(
        PayloadDigest.ofRecord(new Old.Post("hi", List.of(new Old.Part("a")))),
        digest(Optional.empty(), "", Optional.empty()));
  }

  @Test
  void eachAddedFieldChangesTheDigestWhenItIsSet() {
    Set<Digest> digests =
        new HashSet<>(
            List.of(
                digest(Optional.empty(), "", Optional.empty()),
                digest(Optional.of("x"), "", Optional.empty()),
                digest(Optional.empty(), "x", Optional.empty()),
                digest(Optional.empty(), "", Optional.of("x"))));
    assertEquals(4, digests.size());
  }
}
