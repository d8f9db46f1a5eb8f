package org.mfsha.linux;

import java.lang.foreign.AddressLayout;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;

/** A binding to a C library function that returns -1 and sets errno on failure. Immutable and thread-safe. */
public final class NativeFunction {
    /** C's {@code int}. */
    public static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT;
    /** C's {@code long}, {@code size_t} and {@code ssize_t}. */
    public static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG;
    /** Any pointer. */
    public static final AddressLayout POINTER = ValueLayout.ADDRESS;

    private static final StructLayout CAPTURED = Linker.Option.captureStateLayout();
    private static final VarHandle ERRNO = CAPTURED.varHandle(MemoryLayout.PathElement.groupElement("errno"));
    private static final MethodHandle STRERROR =
            handle(Linker.nativeLinker().defaultLookup(), "strerror", FunctionDescriptor.of(POINTER, INT));

    private final String name;
    private final MethodHandle handle;

    private NativeFunction(String name, MethodHandle handle) {
        this.name = name;
        this.handle = handle;
    }

    /**
     * Binds a function of the C library.
     *
     * @param name the function's symbol name
     * @param result the return type: {@link #INT} or {@link #LONG}
     * @throws IllegalStateException if the C library has no such symbol
     */
    public static NativeFunction bind(String name, MemoryLayout result, MemoryLayout... arguments) {
        return bind(Linker.nativeLinker().defaultLookup(), name, result, arguments);
    }

    /** Binds a function of another library that also reports failure through -1 and errno. */
    static NativeFunction bind(SymbolLookup library, String name, MemoryLayout result, MemoryLayout... arguments) {
        MethodHandle exact = handle(
                library, name, FunctionDescriptor.of(result, arguments), Linker.Option.captureCallState("errno"));
        MethodHandle spread = exact.asSpreader(Object[].class, arguments.length + 1)
                .asType(MethodType.methodType(long.class, Object[].class));
        return new NativeFunction(name, spread);
    }

    /**
     * Calls the function.
     *
     * @return the function's result, never negative
     * @throws LinuxException if the result is negative
     */
    public long call(Object... arguments) throws LinuxException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment captured = arena.allocate(CAPTURED);
            Object[] allArguments = new Object[arguments.length + 1];
            allArguments[0] = captured;
            System.arraycopy(arguments, 0, allArguments, 1, arguments.length);
            long result = invoke(allArguments);
            if (result < 0) {
                int errno = (int) ERRNO.get(captured, 0L);
                throw new LinuxException(name, errno, describe(errno));
            }
            return result;
        }
    }

    /**
     * Calls a function that cannot fail with the given arguments. A failure is thrown as an
     * {@link IllegalStateException}.
     */
    public long callUnchecked(Object... arguments) {
        try {
            return call(arguments);
        } catch (LinuxException e) {
            throw new IllegalStateException(name + " failed", e);
        }
    }

    private long invoke(Object[] arguments) {
        try {
            return (long) handle.invokeExact(arguments);
        } catch (Throwable e) {
            // The method handle throws only if the arguments do not match the bound signature.
            throw new IllegalArgumentException(name + " was called with arguments that do not match its signature", e);
        }
    }

    /** Returns the description of an error number, from strerror(3). */
    static String describe(int errno) {
        try {
            MemorySegment text = (MemorySegment) STRERROR.invokeExact(errno);
            return text.reinterpret(Long.MAX_VALUE).getString(0);
        } catch (Throwable e) {
            throw new IllegalStateException("could not call strerror", e);
        }
    }

    static MethodHandle handle(
            SymbolLookup library, String name, FunctionDescriptor descriptor, Linker.Option... options) {
        MemorySegment symbol = library.find(name)
                .orElseThrow(() -> new IllegalStateException("could not find native function " + name));
        return Linker.nativeLinker().downcallHandle(symbol, descriptor, options);
    }
}
