package holdfast.util;

import java.security.SecureRandom;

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
    SecureRandom random = new SecureRandom();
    StringBuilder secret = new StringBuilder();
    for (int word = 0; word < WORDS; word++) {
      secret.append(word == 0 ? "" : "-");
      for (int syllable = 0; syllable < SYLLABLES_PER_WORD; syllable++) {
        secret.append(CONSONANTS.charAt(random.nextInt(CONSONANTS.length())));
        secret.append(VOWELS.charAt(random.nextInt(VOWELS.length())));
      }
    }
    return secret.toString();
  }
}
