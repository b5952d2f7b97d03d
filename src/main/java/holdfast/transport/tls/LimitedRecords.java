package holdfast.transport.tls;

import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/// The raw input of an accepted `SSLSocket`. Tracks where each TLS record begins and ends, and
/// enforces [RecordLimits]. Owned by the reading thread.
///
/// The type of a record is encrypted, so this class has to infer it. If the `SSLSocket` starts to
/// read the next record without having returned any data, the previous record had no application
/// data.
///
/// The end of the input is signalled with `EOFException` instead of -1. `SSLSocket` treats both as
/// the end, but after -1 it also closes the socket. A client that has half-closed its connection
/// would then get no responses.
final class LimitedRecords extends FilterInputStream {
  private final RecordLimits limits = new RecordLimits();
  private final Listener listener;
  private final byte[] header = new byte[RecordLimits.HEADER_BYTES];
  private boolean isEstablished;

  /// The size of the current record, or only of its header until that is complete.
  private int recordBytes = header.length;

  /// How many bytes of the current record have been read.
  private int position;

  /// The size of the last complete record, or 0 once it has produced application data.
  private int unconfirmedBytes;

  /// Observes the records after the handshake.
  interface Listener {
    /// Called before a complete record is decrypted. May block.
    default void beforeDecryption(int recordBytes) throws IOException {}

    /// Called when the record announced by `beforeDecryption` has produced application data.
    default void onApplicationData() {}
  }

  LimitedRecords(InputStream in, Listener listener) {
    super(in);
    this.listener = listener;
  }

  /// Ends the handshake, and returns the stream from which the application must read.
  ///
  /// @param decrypted the input stream of the `SSLSocket`
  InputStream establish(InputStream decrypted) {
    isEstablished = true;
    return new FilterInputStream(decrypted) {
      @Override
      public int read() throws IOException {
        return confirm(in.read());
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        return confirm(in.read(bytes, offset, length));
      }
    };
  }

  private int confirm(int result) {
    if (result >= 0 && unconfirmedBytes > 0) {
      unconfirmedBytes = 0;
      listener.onApplicationData();
    }
    return result;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    limits.onControl(unconfirmedBytes);
    unconfirmedBytes = 0;
    int count = in.read(bytes, offset, Math.min(length, recordBytes - position));
    if (count < 0) {
      throw new EOFException("the other side closed the connection");
    }
    if (position < header.length) {
      System.arraycopy(bytes, offset, header, position, count);
      if (position + count == header.length) {
        onHeader();
      }
    }
    position += count;
    if (position == recordBytes) {
      onRecord();
    }
    return count;
  }

  private void onHeader() throws IOException {
    recordBytes = RecordLimits.recordBytes(header[3], header[4]);
    if (RecordLimits.isHello(header[0])) {
      limits.onHello(recordBytes);
    } else if (!isEstablished) {
      limits.onControl(recordBytes);
    }
  }

  private void onRecord() throws IOException {
    if (isEstablished) {
      listener.beforeDecryption(recordBytes);
      unconfirmedBytes = recordBytes;
    }
    recordBytes = header.length;
    position = 0;
  }
}
