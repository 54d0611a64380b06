package io.mailraft.policy.poison;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.stream.Stream;

/** Rare calls of the C library. */
final class CLibrary {
  private CLibrary() {}

  /** Returns the address of a function. */
  static MemorySegment function(String name) throws IOException {
    return Linker.nativeLinker()
        .defaultLookup()
        .find(name)
        .orElseThrow(() -> new IOException("the C library has no function " + name));
  }

  /**
   * Calls a function that returns a small number.
   *
   * @param arguments of the types int, long and {@link MemorySegment}
   * @throws IOException if the result is negative
   */
  @SuppressWarnings("restricted")
  static int call(String name, Object... arguments) throws IOException {
    MemoryLayout[] types = Stream.of(arguments).map(CLibrary::type).toArray(MemoryLayout[]::new);
    int result;
    try {
      result =
          (int)
              Linker.nativeLinker()
                  .downcallHandle(
                      function(name), FunctionDescriptor.of(ValueLayout.JAVA_INT, types))
                  .invokeWithArguments(arguments);
    } catch (Throwable e) { // Method handles declare it.
      throw new IOException("cannot call " + name + " of the C library", e);
    }
    if (result < 0) {
      throw new IOException(name + " of the C library has failed");
    }
    return result;
  }

  private static MemoryLayout type(Object argument) {
    return switch (argument) {
      case Integer _ -> ValueLayout.JAVA_INT;
      case Long _ -> ValueLayout.JAVA_LONG;
      default -> ValueLayout.ADDRESS;
    };
  }
}
