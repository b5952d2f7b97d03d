package holdfast.operate;

import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/// Limits the size of a background server's log: a full `server.log` is copied to `server.log.1`
/// and truncated. The file is not renamed, because the JVM keeps it open in append mode as its
/// standard output and error, and would go on writing to the renamed file.
public final class LogFile extends OutputStream {
  /// Maximum size of the log in bytes.
  static final long BYTES_MAX = 64L << 20;

  /// Maximum number of bytes buffered while writes fail. The oldest output is kept, because it
  /// names the cause, such as a full disk. Later output is dropped.
  static final int BUFFERED_BYTES_MAX = 64 << 10;

  private static final String PROPERTY = "holdfast.log.file";

  private final OutputStream out;
  private final Path file;
  private final long bytesMax;
  private long bytes;
  private final ByteArrayOutputStream buffered = new ByteArrayOutputStream();

  /// @param out appends to `file`
  LogFile(OutputStream out, Path file, long bytesMax) throws IOException {
    this.out = out;
    this.file = file;
    this.bytesMax = bytesMax;
    this.bytes = Files.size(file);
  }

  /// Returns the JVM flag that names the log file of a background server.
  static String flag(Path file) {
    return "-D" + PROPERTY + "=" + file.toAbsolutePath();
  }

  /// Limits the size of this process's log file, if the process is a background server.
  public static void limitSize() throws IOException {
    String file = System.getProperty(PROPERTY);
    if (file != null) {
      OutputStream err = new FileOutputStream(FileDescriptor.err);
      System.setErr(
          new PrintStream(new LogFile(err, Path.of(file), BYTES_MAX), true, System.err.charset()));
    }
  }

  @Override
  public void write(int one) throws IOException {
    write(new byte[] {(byte) one}, 0, 1);
  }

  @Override
  public synchronized void write(byte[] text, int offset, int length) throws IOException {
    try {
      if (buffered.size() > 0) {
        out.write(buffered.toByteArray());
        bytes += buffered.size();
        buffered.reset();
      }
      out.write(text, offset, length);
    } catch (IOException e) {
      if (buffered.size() + length <= BUFFERED_BYTES_MAX) {
        buffered.write(text, offset, length);
      }
      throw e;
    }
    bytes += length;
    if (bytes > bytesMax) {
      bytes = 0;
      rotate();
    }
  }

  private void rotate() throws IOException {
    try {
      Path before = file.resolveSibling(file.getFileName() + ".1");
      Files.copy(file, before, StandardCopyOption.REPLACE_EXISTING);
    } finally {
      // Empty the file even if the copy fails: a full disk needs the space.
      try (FileChannel emptied = FileChannel.open(file, StandardOpenOption.WRITE)) {
        emptied.truncate(0);
      }
    }
  }
}
