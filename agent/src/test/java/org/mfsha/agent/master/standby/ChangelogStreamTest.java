package org.mfsha.agent.master.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.wire.MetaloggerClient;
import org.mfsha.moosefs.wire.Packet;

@Timeout(20)
final class ChangelogStreamTest {
    @Test
    void limitsBatchByLengthOfEntries() throws Exception {
        var sink = new RecordingSink(0);
        var packets = new ByteArrayOutputStream();
        for (int version = 1; version <= 100; version++) {
            packets.writeBytes(entryPacket(version, "SETXATTR(" + "x".repeat(100_000) + ")"));
        }
        try (var master = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                var _ = ChangelogStream.start(
                        new InetSocketAddress(master.getInetAddress(), master.getLocalPort()),
                        MetaloggerClient::connect,
                        sink,
                        _ -> List::of,
                        new QuietListener(),
                        Duration.ZERO);
                Socket connection = master.accept()) {
            packets.writeTo(connection.getOutputStream());
            for (int version = 1; version <= 100; version++) {
                assertThat(sink.versions.poll(10, TimeUnit.SECONDS)).isEqualTo(version);
            }
        }
        assertThat(sink.batchSizes).allMatch(size -> size <= 3);
    }

    @Test
    void replacesConnectionThatDoesNotDeliverKnownEntries() throws Exception {
        var sink = new RecordingSink(0);
        var filler = new ChangelogStream.GapFiller() {
            @Override
            public ChangelogStream.FetchResult fetch(long version) {
                return List::of;
            }

            @Override
            public long knownVersion() {
                return 2;
            }
        };
        try (var master = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                var _ = ChangelogStream.start(
                        new InetSocketAddress(master.getInetAddress(), master.getLocalPort()),
                        MetaloggerClient::connect,
                        sink,
                        filler,
                        new QuietListener(),
                        Duration.ZERO);
                Socket _ = master.accept()) {
            master.setSoTimeout(8_000); // Shorter than the connection's idle timeout.
            try (Socket second = master.accept()) {
                second.getOutputStream().write(entryPacket(1));
                assertThat(sink.versions.poll(10, TimeUnit.SECONDS)).isEqualTo(1);
            }
        }
    }

    @Test
    void subscribesToMfsmasterAlthoughEveryFetchReturnsANewEntry() throws Exception {
        var sink = new RecordingSink(0) {
            @Override
            public ChangelogFile.AppendResult append(ChangelogEntry entry) {
                appendNext(List.of(entry));
                return new ChangelogFile.AppendResult.Appended();
            }
        };
        var filler = new ChangelogStream.GapFiller() {
            @Override
            public ChangelogStream.FetchResult fetch(long version) {
                return () -> List.of(new ChangelogEntry(version, "1|ACCESS(1)"));
            }

            @Override
            public long knownVersion() {
                return 5;
            }
        };
        try (var master = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                var _ = ChangelogStream.start(
                        new InetSocketAddress(master.getInetAddress(), master.getLocalPort()),
                        MetaloggerClient::connect,
                        sink,
                        filler,
                        new QuietListener(),
                        Duration.ZERO);
                Socket connection = master.accept()) {
            connection.setSoTimeout(10_000);
            ByteBuffer registration =
                    ByteBuffer.wrap(connection.getInputStream().readNBytes(23));

            assertThat(registration.getLong(15))
                    .as("the first requested version")
                    .isEqualTo(5);
        }
    }

    @Test
    void closeDoesNotWaitForPendingFetchAndDiscardsLateReply() throws Exception {
        var requested = new CountDownLatch(1);
        var releaseReply = new CountDownLatch(1);
        var replied = new CountDownLatch(1);
        var consumed = new AtomicBoolean();
        ChangelogStream.GapFiller blockingFiller = _ -> {
            requested.countDown();
            await(releaseReply);
            replied.countDown();
            return () -> {
                consumed.set(true);
                return List.of();
            };
        };
        try (var master = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var address = new InetSocketAddress(master.getInetAddress(), master.getLocalPort());
            ChangelogStream stream = ChangelogStream.start(
                    address,
                    MetaloggerClient::connect,
                    new FailingSink(),
                    blockingFiller,
                    new FailingListener(),
                    Duration.ZERO);
            await(requested);

            stream.close(); // Throws if the stream does not stop in time.

            releaseReply.countDown();
            await(replied);
        }
        assertThat(consumed).isFalse();
    }

    /** The batching delay is longer than the test timeout, so only {@code close} can deliver the later entries. */
    @ParameterizedTest
    @ValueSource(longs = {0, 4_000})
    void closeDeliversReceivedEntriesEvenIfDiskIsSlow(long firstAppendMillis) throws Exception {
        var sink = new RecordingSink(firstAppendMillis);
        try (var master = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var address = new InetSocketAddress(master.getInetAddress(), master.getLocalPort());
            ChangelogStream stream = ChangelogStream.start(
                    address,
                    MetaloggerClient::connect,
                    sink,
                    _ -> List::of,
                    new QuietListener(),
                    Duration.ofMinutes(1));
            try (Socket connection = master.accept()) {
                connection.setTcpNoDelay(true); // like mfsmaster, so that written data arrives immediately
                connection.getOutputStream().write(entryPacket(1));
                assertThat(sink.versions.poll(10, TimeUnit.SECONDS)).isEqualTo(1);
                connection.getOutputStream().write(entryPacket(2));
                connection.getOutputStream().write(entryPacket(3));

                stream.close();
            }
        }
        assertThat(sink.versions).containsExactly(2L, 3L);
    }

    /** Encodes a MATOAN_METACHANGES_LOG packet (MFSCommunication.h): marker, version, text, NUL. */
    private static byte[] entryPacket(long version) {
        return entryPacket(version, "ACCESS(1)");
    }

    private static byte[] entryPacket(long version, String operation) {
        byte[] text = ("1790000000|" + operation + "\0").getBytes(StandardCharsets.US_ASCII);
        return ByteBuffer.allocate(17 + text.length)
                .putInt(Packet.METACHANGES_LOG)
                .putInt(9 + text.length)
                .put((byte) 0xFF)
                .putLong(version)
                .put(text)
                .array();
    }

    private static void await(CountDownLatch latch) throws IOException {
        try {
            assertThat(latch.await(10, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    private static class RecordingSink implements ChangelogSink {
        private final BlockingQueue<Long> versions = new LinkedBlockingQueue<>();
        private final long firstAppendMillis;
        private long next = 1;
        private final List<Integer> batchSizes = new CopyOnWriteArrayList<>();

        RecordingSink(long firstAppendMillis) {
            this.firstAppendMillis = firstAppendMillis;
        }

        @Override
        public long nextVersion() {
            return next;
        }

        @Override
        public ChangelogFile.AppendResult append(ChangelogEntry entry) {
            throw new AssertionError("consecutive entries must be delivered through appendNext");
        }

        @Override
        public void appendNext(List<ChangelogEntry> entries) {
            next += entries.size();
            batchSizes.add(entries.size());
            entries.forEach(entry -> versions.add(entry.version()));
            if (next == 2) {
                assertThatNoException().isThrownBy(() -> Thread.sleep(firstAppendMillis));
            }
        }
    }

    private static final class QuietListener implements ChangelogStream.Listener {
        @Override
        public void onConnectionChanged(boolean connected) {
            // Expected; nothing to check.
        }

        @Override
        public void onAdvanced() {
            // Expected; nothing to check.
        }

        @Override
        public void onFailed(String reason, boolean differs) {
            throw new AssertionError(reason);
        }
    }

    private static final class FailingSink implements ChangelogSink {
        @Override
        public long nextVersion() {
            return 1;
        }

        @Override
        public ChangelogFile.AppendResult append(ChangelogEntry entry) {
            throw new AssertionError("unexpected call: no entry was sent");
        }

        @Override
        public void appendNext(List<ChangelogEntry> entries) {
            throw new AssertionError("unexpected call: no entry was sent");
        }
    }

    private static final class FailingListener implements ChangelogStream.Listener {
        @Override
        public void onConnectionChanged(boolean connected) {
            assertThat(connected).isFalse();
        }

        @Override
        public void onAdvanced() {
            throw new AssertionError("unexpected call: no entry was sent");
        }

        @Override
        public void onFailed(String reason, boolean differs) {
            throw new AssertionError(reason);
        }
    }
}
