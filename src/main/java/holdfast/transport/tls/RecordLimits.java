package holdfast.transport.tls;

import javax.net.ssl.SSLException;

/// Limits the TLS records of one accepted connection that carry no application data. The JDK spends
/// far more memory and CPU time on such records than their size suggests, and has no limits of its
/// own. Not thread-safe.
public final class RecordLimits {
  /// The size of a record's header: its type, its version, and two bytes of length (RFC 8446,
  /// section 5.1).
  public static final int HEADER_BYTES = 5;

  /// Maximum total size of a connection's ClientHello records. Browsers send about 2 KiB. The JDK
  /// keeps the parsed lists of a ClientHello, which can take eleven times its size.
  static final int HELLO_BYTES_MAX = 8 << 10;

  /// Maximum total size of a connection's control records: those that carry neither a ClientHello
  /// nor application data. This is enough for the end of the handshake and 15 key updates, and each
  /// key can encrypt gigabytes. The limit is low because one full record can hold over 3,000 key
  /// updates, which cost 0.2 s of CPU time and 3 MB of memory.
  static final int CONTROL_BYTES_MAX = 512;

  private int helloBytes;
  private int controlBytes;

  /// Returns whether a record of this type is a ClientHello, the only handshake message that a TLS
  /// 1.3 client does not encrypt.
  public static boolean isHello(byte type) {
    return type == TlsSettings.FIRST_BYTE;
  }

  /// Returns the size of a record including its header, given the header's last two bytes.
  public static int recordBytes(byte high, byte low) {
    return HEADER_BYTES + (Byte.toUnsignedInt(high) << Byte.SIZE) + Byte.toUnsignedInt(low);
  }

  /// Counts a ClientHello record. Call this before the JDK parses the record.
  ///
  /// @throws SSLException if the connection must be closed
  public void onHello(int bytes) throws SSLException {
    helloBytes += bytes;
    if (helloBytes > HELLO_BYTES_MAX) {
      throw new SSLException("the TLS ClientHello is longer than " + HELLO_BYTES_MAX + " bytes");
    }
  }

  /// Counts a control record, which carries neither a ClientHello nor application data.
  ///
  /// @throws SSLException if the connection must be closed
  public void onControl(int bytes) throws SSLException {
    controlBytes += bytes;
    if (controlBytes > CONTROL_BYTES_MAX) {
      throw new SSLException("the client sent too many TLS key updates or empty records");
    }
  }
}
