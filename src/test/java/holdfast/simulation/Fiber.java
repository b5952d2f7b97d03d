package holdfast.simulation;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import net.bytebuddy.agent.ByteBuddyAgent;

/// A coroutine that suspends while it waits for virtual time. A fiber that is never resumed is
/// simply dropped, like a killed process.
///
/// It uses the JDK's internal continuations, on which virtual threads are built. With threads, each
/// wait would cost two context switches.
final class Fiber {
  private static final Object SCOPE;
  private static final MethodHandle MAKE;
  private static final MethodHandle RUN;
  private static final MethodHandle YIELD;

  private final Object continuation;
  private Optional<RuntimeException> failure = Optional.empty();

  static {
    // Export the JDK's internal package to this module.
    ByteBuddyAgent.install()
        .redefineModule(
            Object.class.getModule(),
            Set.of(),
            Map.of("jdk.internal.vm", Set.of(Fiber.class.getModule())),
            Map.of(),
            Set.of(),
            Map.of());
    try {
      MethodHandles.Lookup lookup = MethodHandles.lookup();
      Class<?> scope = Class.forName("jdk.internal.vm.ContinuationScope");
      Class<?> type = Class.forName("jdk.internal.vm.Continuation");
      SCOPE = scope.getConstructor(String.class).newInstance("simulation");
      MAKE =
          lookup
              .findConstructor(type, MethodType.methodType(void.class, scope, Runnable.class))
              .asType(MethodType.methodType(Object.class, Object.class, Runnable.class));
      RUN =
          lookup
              .findVirtual(type, "run", MethodType.methodType(void.class))
              .asType(MethodType.methodType(void.class, Object.class));
      YIELD =
          lookup
              .findStatic(type, "yield", MethodType.methodType(boolean.class, scope))
              .asType(MethodType.methodType(boolean.class, Object.class));
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  Fiber(Runnable code) {
    Runnable caught =
        () -> {
          try {
            code.run();
          } catch (RuntimeException e) {
            failure = Optional.of(e);
          } catch (Error e) {
            failure = Optional.of(new IllegalStateException(e));
          }
        };
    try {
      continuation = (Object) MAKE.invokeExact(SCOPE, caught);
    } catch (Throwable e) {
      throw new IllegalStateException(e);
    }
  }

  /// Resumes the code until it pauses or ends, and rethrows its exception, if any.
  void run() {
    try {
      RUN.invokeExact(continuation);
    } catch (Throwable e) {
      throw new IllegalStateException(e);
    }
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  /// Suspends the current fiber until it is run again.
  static void pause() {
    try {
      boolean paused = (boolean) YIELD.invokeExact(SCOPE);
      if (!paused) {
        throw new IllegalStateException("a native frame keeps the fiber from pausing");
      }
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException(e);
    }
  }
}
