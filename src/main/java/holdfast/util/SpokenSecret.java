package holdfast.util;

import java.security.SecureRandom;
import java.util.List;

/// Generates one-time passwords and invite codes that are easy to read out over the phone, such as
/// `kibomu-tasole-refina`.
public final class SpokenSecret {
  /// Consonants that are hard to confuse in writing and in speech.
  private static final String CONSONANTS = "bdfgkmnprstvz";

  private static final String VOWELS = "aeiou";

  private static final int WORDS = 3;

  /// Nine syllables in total give 54 bits of entropy.
  private static final int SYLLABLES_PER_WORD = 3;

  private SpokenSecret() {}

  public static String random() {
    return of(new SecureRandom().nextLong());
  }

  /// Spells the unsigned number `bits`, modulo the number of secrets.
  public static String of(long bits) {
    long rest = bits;
    StringBuilder secret = new StringBuilder();
    for (int word = 0; word < WORDS; word++) {
      secret.append(word == 0 ? "" : "-");
      for (int syllable = 0; syllable < SYLLABLES_PER_WORD; syllable++) {
        for (String letters : List.of(CONSONANTS, VOWELS)) {
          secret.append(letters.charAt((int) Long.remainderUnsigned(rest, letters.length())));
          rest = Long.divideUnsigned(rest, letters.length());
        }
      }
    }
    return secret.toString();
  }
}
