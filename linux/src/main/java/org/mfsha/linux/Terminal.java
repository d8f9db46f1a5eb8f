package org.mfsha.linux;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Optional;

/**
 * The size of the terminal that standard output is connected to.
 *
 * @param rows the height in lines, at least 1
 * @param columns the width in characters, at least 1
 */
public record Terminal(int rows, int columns) {
    private static final NativeFunction IOCTL = NativeFunction.bind("ioctl", INT, INT, LONG, POINTER);
    private static final long TIOCGWINSZ = 0x5413;
    private static final int STANDARD_OUTPUT = 1;
    private static final int WINSIZE_BYTES = 8;
    private static final int DEFAULT_ROWS = 24;
    private static final int DEFAULT_COLUMNS = 80;

    /** Returns the current terminal size; empty if standard output is not a terminal, such as a file or a pipe. */
    public static Optional<Terminal> ofOutput() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment size = arena.allocate(WINSIZE_BYTES, Short.BYTES);
            IOCTL.call(STANDARD_OUTPUT, TIOCGWINSZ, size);
            int rows = size.get(ValueLayout.JAVA_SHORT, 0);
            int columns = size.get(ValueLayout.JAVA_SHORT, Short.BYTES);
            return Optional.of(
                    rows > 0 && columns > 0
                            ? new Terminal(rows, columns)
                            : new Terminal(DEFAULT_ROWS, DEFAULT_COLUMNS)); // A serial line reports no size.
        } catch (LinuxException e) {
            return Optional.empty(); // ENOTTY, or standard output is closed.
        }
    }
}
