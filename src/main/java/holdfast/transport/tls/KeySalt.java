package holdfast.transport.tls;

import java.math.BigInteger;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;

/// The random number from which, together with the cluster's secret, all keys are derived. Each
/// cluster has one of its own, and so has each server that has no cluster yet. It is public: the
/// serial number of the authority's certificate, and the first thing that a server tells.
///
/// @param text 32 hex digits
/// @param isOfCluster whether it is for good; the certificate says so, too
public record KeySalt(String text, boolean isOfCluster) {
  private static final int BITS = 128;
  private static final int HEX = 16;

  private KeySalt(BigInteger number, boolean isOfCluster) {
    this("%032x".formatted(number.clearBit(BITS)), isOfCluster);
  }

  /// The salt of a cluster.
  ///
  /// @param number the random id that the cluster was founded with, in hex
  public static KeySalt ofCluster(String number) {
    return new KeySalt(new BigInteger(number, HEX), true);
  }

  /// A new one for a server without a cluster. If it founds one, this becomes the cluster's.
  public static KeySalt ofServer() {
    return new KeySalt(new BigInteger(BITS, new SecureRandom()), false);
  }

  /// Returns the salt of the authority with this certificate.
  static KeySalt of(X509Certificate authority) {
    BigInteger number = authority.getSerialNumber().abs();
    return new KeySalt(number, !number.testBit(BITS));
  }

  /// A bit more for a server without a cluster.
  BigInteger serialNumber() {
    BigInteger number = new BigInteger(text, HEX);
    return isOfCluster ? number : number.setBit(BITS);
  }
}
