package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.linux.BootClock;

/**
 * Checks that {@link Interposer} and the library agree on the layout of the pages and of the events. The library runs
 * in a small program, because a real mfsmaster deletes a chunk only in a whole cluster.
 */
class InterposerBindingTest {
    private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** MATOCS_DELETE for version 1 of chunk 7. */
    private static final String DELETION = "00000078" + "0000000c" + "0000000000000007" + "00000001";

    /** Writes entry 41, and sends a message to the first peer that connects. Exits at the end of its input. */
    private static final String PROGRAM = """
            import ctypes, os, select, socket, sys
            libc = ctypes.CDLL(None)
            libc.fopen.restype = ctypes.c_void_p
            libc.fputs(b"41: entry\\n", ctypes.c_void_p(libc.fopen(b"changelog.0.mfs", b"a")))
            listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
            poller = select.poll()
            poller.register(0, select.POLLIN)
            poller.register(listener, select.POLLIN)
            print("ready", flush=True)
            output = b""
            while 0 not in (ready := dict(poller.poll(10))):
                if listener.fileno() in ready:
                    peer, output = libc.accept(listener.fileno(), None, None), bytes.fromhex(sys.argv[2])
                    poller.register(peer, select.POLLIN)
                try:
                    output = output and output[os.writev(peer, [output]):]
                except BlockingIOError:
                    pass  # The message is held.
            """;

    private int port;
    private Path socket;
    private Interposer interposer;
    private ProcessBuilder builder;
    private Process process;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        try (var free = new ServerSocket(0, 1, LOOPBACK)) {
            port = free.getLocalPort();
        }
        socket = directory.resolve("socket");
        interposer = Interposer.open(socket, 1, port);
        builder = new ProcessBuilder("python3", "-c", PROGRAM, Integer.toString(port), DELETION)
                .directory(directory.toFile())
                .redirectErrorStream(true);
        interposer.addTo(builder.environment());
    }

    @AfterEach
    void close() {
        interposer.close();
        if (process != null) {
            process.destroyForcibly();
        }
    }

    private void startAndAttach() throws IOException {
        process = builder.start();
        assertThat(process.inputReader().readLine()).isEqualTo("ready");
        interposer.attach(process.pid());
        assertThat(socket).doesNotExist();
    }

    /** Polls, because the library does not signal its progress. */
    private void await(BooleanSupplier condition) throws InterruptedException {
        long deadline = BootClock.nanos() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(process.waitFor(5, TimeUnit.MILLISECONDS)).isFalse();
            assertThat(BootClock.nanos()).isLessThan(deadline);
        }
    }

    @Test
    void deletionWaitsForItsEntryAndIsThenReportedAndReleased() throws Exception {
        startAndAttach();
        assertThat(interposer.problem()).isEmpty();
        await(() -> interposer.observe().polledAtNanos() != 0);
        interposer.extendLease(Long.MAX_VALUE);
        assertThat(interposer.lock().nextVersion()).isEqualTo(42);
        interposer.unlock(new BitSet(), 41);

        try (var chunkserver = new Socket(LOOPBACK, port)) {
            chunkserver.setSoTimeout((int) TIMEOUT.toMillis());
            await(() -> interposer.observe().heldSinceNanos().isPresent());
            assertThat(interposer.receive(Duration.ZERO)).isEmpty();

            var _ = interposer.lock();
            interposer.unlock(new BitSet(), 42);
            long connection = 0x7f000001L << Short.SIZE | chunkserver.getLocalPort();
            assertThat(interposer.receive(TIMEOUT))
                    .containsExactly(new InterposerEvent.DeletionDeferred(connection, 7, 1));
            assertThat(interposer.observe().waits()).isEqualTo(1);
            assertThat(chunkserver.getInputStream().available()).isZero();

            interposer.releaseDeletions(1);
            assertThat(chunkserver.getInputStream().readNBytes(DELETION.length() / 2))
                    .isEqualTo(HexFormat.of().parseHex(DELETION));
        }
    }

    @Test
    void isInactiveIfTheProcessHasNotLoadedTheLibrary() throws Exception {
        builder.environment().remove("LD_PRELOAD");

        startAndAttach();

        assertThat(interposer.problem().orElseThrow()).contains("has not loaded");
        assertThat(interposer.lock().nextVersion()).isZero();
        var address = new InetSocketAddress(LOOPBACK, port);
        assertThatIOException()
                .isThrownBy(() -> interposer.subscribe(0, address, address, AckKey.random()))
                .withMessageContaining("has not loaded");
        assertThatIOException().isThrownBy(interposer::openLoans).withMessageContaining("has not loaded");
        assertThatIOException()
                .isThrownBy(() -> interposer.connectAs(Inet4Address.ofLiteral("10.0.0.1")))
                .withMessageContaining("has not loaded");
    }

    /** IP_FREEBIND has the effect of net.ipv4.ip_nonlocal_bind on one socket, and needs no privilege (ip(7)). */
    @Test
    void refusesToBindAnAddressThatTheHostLacksEvenIfTheKernelWould() throws Exception {
        process = builder.command("python3", "-c", """
                import errno, socket
                IP_FREEBIND = 15
                for address in "0.0.0.0", "127.0.0.1", "203.0.113.77":
                    listener = socket.socket()
                    listener.setsockopt(socket.SOL_IP, IP_FREEBIND, 1)
                    try:
                        listener.bind((address, 0))
                        print("bound")
                    except OSError as error:
                        print(errno.errorcode[error.errno])
                """).start();

        assertThat(process.inputReader().lines()).containsExactly("bound", "bound", "EADDRNOTAVAIL");
    }
}
