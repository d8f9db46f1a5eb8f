package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the interposer's replacement of syslog(3), in a mount namespace with its own {@code /dev/log}. */
final class SystemLogIT {
    /** Logs far more than the socket's queue holds. Then empties the queue, and prints the next message. */
    private static final String PROGRAM = """
            import ctypes, select, socket, sys, syslog
            libc = ctypes.CDLL(None)
            daemon = socket.socket(socket.AF_UNIX, getattr(socket, sys.argv[1]))
            daemon.bind("/dev/log")
            if is_stream := daemon.type == socket.SOCK_STREAM:
                daemon.listen()
            receive = lambda: (daemon.accept()[0] if is_stream else daemon).recv(9000)
            for _ in range(10000):
                libc.syslog(syslog.LOG_INFO, b"%20000d", 1)
            while select.select([daemon], [], [], 0)[0]:
                receive()
            libc.openlog(b"mfsmaster", syslog.LOG_PID | syslog.LOG_PERROR, syslog.LOG_DAEMON)
            libc.__syslog_chk(syslog.LOG_WARNING, 1, b"%s %d: 1|CREATE(1,name)", b"lost MFS change", 7)
            print(receive().decode().rstrip(chr(0)))
            """;

    @ParameterizedTest
    @ValueSource(strings = {"SOCK_DGRAM", "SOCK_STREAM"})
    void omitsFileNamesAndDropsMessagesOnlyWhileTheDaemonDoesNotRead(String type, @TempDir Path directory)
            throws Exception {
        String script = "mount -t tmpfs dev /dev && exec python3 -c \"$0\" $1";
        var builder = new ProcessBuilder("timeout", "30", "unshare", "--mount", "sh", "-c", script, PROGRAM, type);
        try (Interposer interposer = Interposer.open(directory.resolve("socket"), 1, 2)) {
            interposer.addTo(builder.environment());
            Process process = builder.start();

            assertThat(process.errorReader().readLine())
                    .matches("mfsmaster\\[\\d+]: lost MFS change 7: 1.CREATE.1,name.");
            assertThat(process.inputReader().readLine())
                    .matches("<28>\\w{3} .\\d [\\d:]{8} mfsmaster\\[\\d+]: lost MFS change... .omitted by mfsha.");
            assertThat(process.waitFor()).isZero();
        }
    }
}
