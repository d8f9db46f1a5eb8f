package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.linux.Errno;
import org.mfsha.linux.LinuxException;

/**
 * Tests the agent's end of the loans. A program takes the interposer's place, so that it can send what a compromised
 * mfsmaster could. {@code native/test/loans_test.c} covers the real library, and a lack of descriptors.
 */
class LoanChannelTest {
    private static final int EPROTO = 71;

    /** Evaluates each line of its input, and prints the result. */
    private static final String PROGRAM = """
            import os, select, socket, struct, sys
            agent = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
            agent.connect("socket")
            ends = []
            def keep(own, other):
                ends.append(own)
                return other.detach()
            def connected(family, address):
                with socket.create_server(address, family=family) as server:
                    client = socket.socket(family)
                    client.connect(server.getsockname())
                    return keep(server.accept()[0], client)
            def tcp(): return connected(socket.AF_INET, ("127.0.0.1", 0))
            def named(name): return connected(socket.AF_UNIX, name)
            def pair(kind=socket.SOCK_STREAM): return keep(*socket.socketpair(type=kind))
            def udp(): return socket.socket(type=socket.SOCK_DGRAM).detach()
            def file(): return os.open("file", os.O_RDWR | os.O_CREAT)
            def pipe():
                reader, writer = os.pipe()
                ends.append(reader)
                return writer
            def send(kind, *fds, length=80):
                message = struct.pack("11q", kind, 11, 12, 0xc0a807091234, 3, 14, 15, 16, 0, 0, 0)
                socket.send_fds(loans, [message[:length]], fds)
                for fd in fds:
                    os.close(fd)
            def receive(channel):
                global received
                message, fds, _, _ = socket.recv_fds(channel, 100, 1)
                received = socket.socket(fileno=fds[0])
                return list(memoryview(message).cast("q"))
            def are_all_closed(): return all(select.select([end], [], [], 30)[0] for end in ends)
            for line in sys.stdin:
                print(eval(line), flush=True)
            """;

    private Interposer interposer;
    private Process process;
    private LoanChannel channel;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        interposer = Interposer.open(directory.resolve("socket"), 1, 2);
        process = new ProcessBuilder("python3", "-c", PROGRAM)
                .directory(directory.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        interposer.attach(Long.parseLong(evaluate("os.getpid()")));
        channel = interposer.openLoans();
        evaluate("agent.recv(100), receive(agent), (loans := received)");
    }

    @AfterEach
    void close() throws IOException {
        process.destroyForcibly();
        interposer.close();
        channel.close();
    }

    private String evaluate(String expression) throws IOException {
        process.outputWriter().append(expression).append('\n').flush();
        String result = process.inputReader().readLine();
        assertThat(result).as(expression).isNotNull();
        return result;
    }

    private LoanEvent.Lent borrow() throws IOException {
        evaluate("send(1, tcp(), pair())");
        return (LoanEvent.Lent) channel.receive().orElseThrow();
    }

    private static void assertFailsWith(int errno, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        LinuxException.class, e -> assertThat(e.errno()).isEqualTo(errno));
    }

    @Test
    void receivesEachReportOnceAndInOrder() throws IOException {
        evaluate("send(2), send(4)");

        assertThat(channel.receive()).contains(new LoanEvent.Declined(11));
        assertThat(channel.receive()).contains(new LoanEvent.Appended(12, 16));
        assertThat(channel.receive()).isEmpty();
    }

    @Test
    void offersTheClientSocketOfALoanAndKeepsNoCopy() throws IOException {
        LoanEvent.Lent loan = borrow();
        try (StreamSocket client = loan.client();
                StreamSocket master = loan.master()) {
            var address = Inet4Address.ofLiteral("192.168.7.9");
            assertThat(loan).isEqualTo(new LoanEvent.Lent(11, client, master, address, 12, 3, 14, 15));
            assertThat(channel.offer(loan, 21, 22)).isTrue();
        }

        assertThat(evaluate("receive(loans)")).isEqualTo("[5, 11, 0, 0, 0, 0, 0, 0, 21, 22]");
        assertThat(evaluate("received.send(b'x') and ends[0].recv(9)")).isEqualTo("b'x'");
        assertThat(evaluate("received.close() or are_all_closed()")).isEqualTo("True");
    }

    @Test
    void neverBlocksAlthoughTheSocketsAreBlockingAndNothingIsRead() throws IOException {
        LoanEvent.Lent loan = borrow();
        ByteBuffer buffer = ByteBuffer.allocateDirect(1 << 16);
        try (StreamSocket client = loan.client();
                StreamSocket master = loan.master()) {
            assertThat(client.read(buffer)).isZero();
            while (master.write(buffer) > 0 || channel.offer(loan, 0, 0)) {
                buffer.clear();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "1",
                "1, tcp()",
                "1, file(), pair()",
                "1, tcp(), file()",
                "1, pipe(), pair()",
                "1, tcp(), pipe()",
                "1, udp(), pair()",
                "1, pair(), pair()",
                "1, tcp(), tcp()",
                "1, tcp(), pair(socket.SOCK_SEQPACKET)",
                "1, tcp(), named('service')",
                "1, tcp(), named(chr(0) + os.urandom(8).hex())",
                "1, tcp(), pair(), *[pipe() for _ in range(200)]",
                "1, tcp(), pair(), length=79",
                "1, tcp(), pair(), length=81",
                "2, pipe()",
                "2**32 + 1, tcp(), pair()"
            })
    void rejectsMalformedMessageWithoutLeakingItsDescriptors(String arguments) throws IOException {
        evaluate("send(" + arguments + ")");

        assertFailsWith(EPROTO, channel::receive);

        channel.close();
        assertThat(evaluate("are_all_closed()")).isEqualTo("True");
    }

    @Test
    void rejectsUnknownKindEvenIfItsLowerHalfIsThatOfALoan() throws IOException {
        evaluate("send(2**32 + 1)");

        assertThatIOException().isThrownBy(channel::receive).withMessageContaining("unknown message");
    }

    @Test
    void reportsTheExitOfMfsmasterEvenIfAnOfferWasUnread() throws IOException {
        LoanEvent.Lent loan = borrow();
        try (var _ = loan.client();
                var _ = loan.master()) {
            assertThat(channel.offer(loan, 0, 0)).isTrue();
            evaluate("loans.close()");

            assertFailsWith(Errno.EPIPE, channel::receive);
            assertFailsWith(Errno.EPIPE, () -> channel.offer(loan, 0, 0));
        }
    }

    @Test
    void connectAsPassesTheAddressAndOneEndOfAStream() throws IOException {
        ByteBuffer buffer = ByteBuffer.allocateDirect(8);
        try (StreamSocket socket = interposer.connectAs(Inet4Address.ofLiteral("192.168.7.9"))) {
            assertThat(evaluate("hex(receive(agent)[-1])")).isEqualTo("0xc0a80709");
            evaluate("received.send(b'abc')");
            assertThat(socket.read(buffer)).isEqualTo(3);
            assertThat(socket.write(buffer.flip().position(1))).isEqualTo(2);
            socket.shutdownOutput();
            assertThat(evaluate("received.recv(9), received.recv(9)")).isEqualTo("(b'bc', b'')");
            evaluate("received.close()");
            assertThat(socket.read(buffer.clear())).isEqualTo(-1);
        }
    }

    @Test
    void pollerReportsOnlyTheWatchedEventsForAsLongAsTheyLast() throws IOException {
        try (var poller = new Poller<String>()) {
            poller.watch(channel.descriptor(), "loans", false, false);
            poller.watch(channel.descriptor(), "loans", true, true);
            assertThat(poller.await(Duration.ZERO)).containsExactly("loans");
            poller.watch(channel.descriptor(), "loans", true, false);
            assertThat(poller.await(Duration.ofMillis(-1))).isEmpty();

            evaluate("send(2)");
            assertThat(poller.await(Duration.ofDays(100))).containsExactly("loans");
            assertThat(poller.await(Duration.ZERO)).containsExactly("loans");

            poller.watch(channel.descriptor(), "loans", false, false);
            evaluate("loans.close()");
            assertThat(poller.await(Duration.ZERO)).isEmpty();
            poller.watch(channel.descriptor(), "next owner", true, false);
            assertThat(poller.await(Duration.ZERO)).containsExactly("next owner");
        }
    }
}
