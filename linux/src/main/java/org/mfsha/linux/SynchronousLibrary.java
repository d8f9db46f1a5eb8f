package org.mfsha.linux;

import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.SymbolLookup;
import java.nio.file.Path;

/**
 * Loads the C library built from {@code native/replication}, which implements the latency-critical parts of synchronous
 * replication.
 */
public final class SynchronousLibrary {
    /** The system property that overrides the path of the library. */
    public static final String PROPERTY = "mfsha.synchronous";

    /** The absolute path of the library. */
    public static final Path FILE = Path.of(System.getProperty(PROPERTY, "/usr/lib/mfsha/libmfsha-synchronous.so"))
            .toAbsolutePath();

    private static final SymbolLookup LIBRARY = SymbolLookup.libraryLookup(FILE, Arena.global());

    private SynchronousLibrary() {}

    /**
     * Binds a function of the library.
     *
     * @throws IllegalStateException if the library has no such function
     */
    public static NativeFunction bind(String name, MemoryLayout result, MemoryLayout... arguments) {
        return NativeFunction.bind(LIBRARY, name, result, arguments);
    }
}
