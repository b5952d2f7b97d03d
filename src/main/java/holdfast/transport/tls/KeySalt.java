package holdfast.transport.tls;

import java.math.BigInteger;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;

/// The random salt that is combined with the cluster secret to derive all keys. Each cluster has
/// its own salt. A server that belongs to no cluster yet has a temporary salt.
///
/// The salt is public. It is the serial number of the authority's certificate, and a server sends
/// it to each peer at the start of the handshake.
///
/// @param text 32 hex digits
/// @param isOfCluster whether this is a cluster's permanent salt. This flag is also encoded in the
///   serial number.
public record KeySalt(String text, boolean isOfCluster) {
  private static final int BITS = 128;
  private static final int HEX = 16;

  private KeySalt(BigInteger number, boolean isOfCluster) {
    this("%032x".formatted(number.clearBit(BITS)), isOfCluster);
  }

  /// Returns the salt of a cluster.
  ///
  /// @param number the random id that the cluster was bootstrapped with, in hex
  public static KeySalt ofCluster(String number) {
    return new KeySalt(new BigInteger(number, HEX), true);
  }

  /// Creates a random salt for a server without a cluster. If the server bootstraps a cluster, the
  /// cluster keeps this salt.
  public static KeySalt ofServer() {
    return new KeySalt(new BigInteger(BITS, new SecureRandom()), false);
  }

  /// Returns the salt of the authority with this certificate.
  static KeySalt of(X509Certificate authority) {
    BigInteger number = authority.getSerialNumber().abs();
    return new KeySalt(number, !number.testBit(BITS));
  }

  /// Returns the salt as a serial number. An extra high bit marks a server without a cluster.
  BigInteger serialNumber() {
    BigInteger number = new BigInteger(text, HEX);
    return isOfCluster ? number : number.setBit(BITS);
  }
}
