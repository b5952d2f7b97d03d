package holdfast.storage.sqlite;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import org.sqlite.core.Codes;
import org.sqlite.core.CoreStatement;
import org.sqlite.core.NativeDB;
import org.sqlite.core.SafeStmtPtr;

/// A reusable statement without a result, whose parameters go directly to the driver, for jobs that
/// write millions of rows. JDBC boxes each number, needs text as a `String`, and binds every
/// parameter again for each execution. Parameters are numbered from 1. Not thread-safe.
public final class RawUpdate {
  // The driver's own methods for binding are not public.
  private static final MethodHandle BIND_INTEGER = driverMethod("bind_long", long.class);
  private static final MethodHandle BIND_TEXT = driverMethod("bind_text_utf8", byte[].class);
  private static final MethodHandle BIND_BLOB = driverMethod("bind_blob", byte[].class);

  private final Path file;
  private final SafeStmtPtr pointer;

  /// The integer that each parameter holds, where `isInteger` is true. SQLite keeps a parameter's
  /// value between executions, so an unchanged one needs no call.
  private final long[] integers;

  private final boolean[] isInteger;

  /// Sets the parameters of one execution. It must not keep `parameters`, which refer to native
  /// memory.
  public interface Binder {
    void bind(Parameters parameters) throws SQLException;
  }

  /// The parameters of the statement, during one execution.
  public final class Parameters {
    private final NativeDB db;
    private final long statement;

    private Parameters(NativeDB db, long statement) {
      this.db = db;
      this.statement = statement;
    }

    public void setInteger(int position, long value) throws SQLException {
      if (isInteger[position] && integers[position] == value) {
        return;
      }
      isInteger[position] = false;
      try {
        check((int) BIND_INTEGER.invokeExact(db, statement, position, value));
      } catch (Throwable e) {
        throw rethrown(e);
      }
      integers[position] = value;
      isInteger[position] = true;
    }

    public void setText(int position, byte[] utf8) throws SQLException {
      isInteger[position] = false;
      try {
        check((int) BIND_TEXT.invokeExact(db, statement, position, utf8));
      } catch (Throwable e) {
        throw rethrown(e);
      }
    }

    public void setBlob(int position, byte[] blob) throws SQLException {
      isInteger[position] = false;
      try {
        check((int) BIND_BLOB.invokeExact(db, statement, position, blob));
      } catch (Throwable e) {
        throw rethrown(e);
      }
    }

    private void check(int result) throws SQLException {
      if (result != Codes.SQLITE_OK) {
        db.throwex(result);
      }
    }
  }

  RawUpdate(Path file, PreparedStatement statement) throws SQLException {
    this.file = file;
    pointer = ((CoreStatement) statement).pointer;
    integers = new long[statement.getParameterMetaData().getParameterCount() + 1];
    isInteger = new boolean[integers.length];
  }

  private static MethodHandle driverMethod(String name, Class<?> value) {
    try {
      return MethodHandles.privateLookupIn(NativeDB.class, MethodHandles.lookup())
          .findVirtual(
              NativeDB.class, name, MethodType.methodType(int.class, long.class, int.class, value));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(name, e);
    }
  }

  private static SQLException rethrown(Throwable failure) {
    return switch (failure) {
      case SQLException e -> e;
      case RuntimeException e -> throw e;
      case Error e -> throw e;
      default -> new SQLException(failure);
    };
  }

  /// Executes the statement. `binder` must set all parameters.
  public void run(Binder binder) {
    try {
      pointer.<SQLException>safeRunConsume((db, statement) -> {
        binder.bind(new Parameters((NativeDB) db, statement));
        try {
          int result = db.step(statement);
          if (result != Codes.SQLITE_DONE) {
            db.throwex(result);
          }
        } finally {
          db.reset(statement);
        }
      });
    } catch (SQLException e) {
      throw Sqlite.failure(file, e);
    }
  }
}
