package holdfast.util;

import java.security.SecureRandom;

/// Makes one-time passwords and invite codes that can be read out on the telephone, such as
/// `kibomu-tasole-refina`.
public final class SpokenSecret {
  /// Letters that are not mistaken for each other, written or spoken.
  private static final String CONSONANTS = "bdfgkmnprstvz";

  private static final String VOWELS = "aeiou";

  private static final int WORDS = 3;

  /// Nine syllables have 54 bits.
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
