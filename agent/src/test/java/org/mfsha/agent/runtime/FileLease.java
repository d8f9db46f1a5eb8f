package org.mfsha.agent.runtime;

import java.io.IOException;
import java.nio.file.Path;

/** Blocks writes to a file: while another process holds a lease, opening it blocks (fcntl(2), F_SETLEASE). */
public final class FileLease {
    private FileLease() {}

    /** Starts a process that prints "held" when it has the lease, and keeps it until its input ends. */
    public static Process hold(Path file) throws IOException {
        return new ProcessBuilder("python3", "-c", """
                import fcntl, signal, sys
                signal.signal(signal.SIGIO, signal.SIG_IGN)
                file = open(sys.argv[1])
                fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_RDLCK)
                print("held", flush=True)
                sys.stdin.read()
                """, file.toString())
                .redirectErrorStream(true)
                .start();
    }
}
