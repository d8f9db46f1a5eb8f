package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.linux.Namespace;

/** Tests how the {@link ReplyQueue} and its firewall rules hold and release replies. */
class ReplyQueueIT extends ConnectionFixture {
    /**
     * Routes the server's replies through a reply queue that reads the changelog in {@code directory}. Initially, the
     * queue releases all replies.
     */
    private ReplyQueue openReplyQueue(Path directory) throws Exception {
        return openReplyQueue(directory, PORTS);
    }

    private ReplyQueue openReplyQueue(Path directory, Firewall.Ports ports) throws Exception {
        Path changelog = directory.resolve("changelog.0.mfs");
        Files.writeString(changelog, "7: 100|A()\n");
        firewall = onServer(() -> Firewall.open(List.of(virtualIp), ports));
        return onServer(() -> {
            ReplyQueue queue = ReplyQueue.open(changelog, 7);
            firewall.queueReplies(Optional.of(queue));
            firewall.apply(EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE));
            setReleaseCondition(queue, Long.MAX_VALUE);
            return queue;
        });
    }

    private static void setReleaseCondition(ReplyQueue queue, long versionLimit, int... awaited) {
        var standbys = new BitSet();
        Arrays.stream(awaited).forEach(standbys::set);
        try (ReplyQueue.Lock lock = queue.lock()) {
            lock.setReleaseCondition(standbys, versionLimit, Long.MAX_VALUE);
        }
    }

    private void serverSends(int value) throws IOException {
        accepted.getOutputStream().write(new byte[] {(byte) value});
    }

    private void assertClientReceivesNothing() throws IOException {
        client.setSoTimeout(50);
        assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketTimeoutException.class);
        client.setSoTimeout(TIMEOUT_MILLIS);
    }

    @Test
    void holdsRepliesUntilReleasedAndDropsThemWhileQueueHasNoListener(@TempDir Path directory) throws Exception {
        ReplyQueue queue = openReplyQueue(directory);
        client.getOutputStream().write(1); // The TCP ACK for this byte is not a reply and is not queued.
        assertThat(accepted.getInputStream().read()).isEqualTo(1);
        serverSends(6);
        assertThat(client.getInputStream().read()).isEqualTo(6);

        setReleaseCondition(queue, 7); // Hold replies that may depend on entry 7.
        serverSends(7);
        assertClientReceivesNothing();
        setReleaseCondition(queue, 8);
        assertThat(client.getInputStream().read()).isEqualTo(7);

        setReleaseCondition(queue, 7);
        serverSends(8);
        assertClientReceivesNothing();
        queue.stop();
        queue.close();
        client.setSoTimeout(700); // Covers two retransmissions.
        assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketTimeoutException.class);

        onServer(() -> {
            firewall.queueReplies(Optional.empty());
            assertThat(firewall.isInstalled())
                    .as("while the rule of the closed queue remains")
                    .isFalse();
            firewall.apply(EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE));
            assertThat(firewall.isInstalled()).isTrue();
            return true;
        });
        client.setSoTimeout(TIMEOUT_MILLIS);
        assertThat(client.getInputStream().read()).isEqualTo(8); // TCP retransmits the dropped segment.
    }

    /**
     * Simulates {@code nft flush ruleset}, after which another program recreates the table before the agent detects the
     * flush.
     */
    @Test
    void treatsTableWithoutQueueChainAsNotInstalled(@TempDir Path directory) throws Exception {
        ReplyQueue queue = openReplyQueue(directory);
        setReleaseCondition(queue, 7);
        onServer(() -> {
            Nft.apply("flush ruleset\nadd table inet mfsha-" + virtualIp.getHostAddress() + "\n");
            assertThat(firewall.isInstalled()).isFalse();
            firewall.apply(EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE));
            assertThat(firewall.isInstalled()).isTrue();
            return true;
        });

        serverSends(7);
        assertClientReceivesNothing();
        setReleaseCondition(queue, 8);
        assertThat(client.getInputStream().read()).isEqualTo(7);
        queue.stop();
        queue.close();
    }

    @Test
    void rulesetWatchReportsFlushButNotQuery() throws Exception {
        onServer(() -> {
            Nft.apply("add table inet watched\nadd chain inet watched empty\n");
            try (RulesetWatch watch = RulesetWatch.open()) {
                assertThat(Nft.hasChain("watched", "empty")).isTrue();
                assertThat(watch.awaitChange(Duration.ZERO)).isFalse();
                Nft.apply("flush ruleset\n");
                assertThat(watch.awaitChange(Duration.ZERO)).isTrue();
            }
            return true;
        });
    }

    @Test
    void kernelCheckLeavesNoTable() throws Exception {
        onServer(() -> {
            Firewall.checkQueue();
            try (PacketQueue next = PacketQueue.open()) {
                assertThat(Nft.hasChain("mfsha-probe-" + next.number(), "reply_queue"))
                        .isFalse();
            }
            return true;
        });
    }

    @Test
    void dropsRepliesWhenQueueIsRequiredButMissing() throws Exception {
        firewall = onServer(() -> Firewall.open(List.of(virtualIp), PORTS));
        onServer(() -> {
            assertThat(firewall.dropUnqueuedReplies(true)).isTrue();
            assertThat(firewall.dropUnqueuedReplies(true)).isTrue(); // Returns true until the setting is applied.
            firewall.apply(EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE));
            assertThat(firewall.dropUnqueuedReplies(true)).isFalse();
            return true;
        });
        serverSends(7);
        assertClientReceivesNothing();

        onServer(() -> {
            assertThat(firewall.dropUnqueuedReplies(false)).isTrue();
            firewall.apply(EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE));
            return true;
        });
        assertThat(client.getInputStream().read()).isEqualTo(7); // TCP retransmits the dropped segment.
    }

    @Test
    void chunkCreationCommandsBypassReplyQueue(@TempDir Path directory) throws Exception {
        ReplyQueue queue = openReplyQueue(directory, new Firewall.Ports(19_419, PORT, 19_420, 19_429));
        setReleaseCondition(queue, 7);
        assertChunkserverReceives(commands(1, 110, 12));
        assertChunkserverReceives(commands(3, 110, 12));
        assertChunkserverReceives(commands(1, 130, 24));
        assertChunkserverReceives(commands(2, 170, 28));

        byte[] deletion = commands(1, 120, 12);
        accepted.getOutputStream().write(deletion);
        assertClientReceivesNothing();
        setReleaseCondition(queue, 8);
        assertThat(client.getInputStream().readNBytes(deletion.length)).isEqualTo(deletion);
        queue.stop();
        queue.close();
    }

    private static byte[] commands(int count, int type, int bytes) {
        ByteBuffer commands = ByteBuffer.allocate(count * (8 + bytes));
        for (int i = 0; i < count; i++) {
            commands.putInt(type).putInt(bytes).put(new byte[bytes]);
        }
        return commands.array();
    }

    private void assertChunkserverReceives(byte[] commands) throws IOException {
        accepted.getOutputStream().write(commands);
        assertThat(client.getInputStream().readNBytes(commands.length)).isEqualTo(commands);
    }

    @Test
    void holdsReplyUntilSynchronousStandbyAcknowledgesEntry(@TempDir Path directory) throws Exception {
        ReplyQueue queue = openReplyQueue(directory);
        var leaderAddress = new InetSocketAddress(virtualIp, 9_427);
        var key = AckKey.random();
        var standby = new AckSender();
        int port = Namespace.call(network.client(), () -> standby.start(peer(), leaderAddress, key));
        onServer(() -> {
            try (ReplyQueue.Lock lock = queue.lock()) {
                lock.listen(0, leaderAddress, new InetSocketAddress(peer().getAddress(), port), key);
            }
            return true;
        });
        standby.setStoredVersion(8);
        setReleaseCondition(queue, 0, 0);
        serverSends(1);
        assertThat(client.getInputStream().read()).isEqualTo(1);

        Files.writeString(directory.resolve("changelog.0.mfs"), "8: 100|A()\n", StandardOpenOption.APPEND);
        serverSends(2);
        assertClientReceivesNothing();
        var wrongKeySender = new AckSender(); // This sender does not have the key.
        Namespace.call(network.client(), () -> wrongKeySender.start(peer(), leaderAddress, AckKey.random()));
        wrongKeySender.setStoredVersion(9);
        assertClientReceivesNothing();
        standby.setStoredVersion(9);
        assertThat(client.getInputStream().read()).isEqualTo(2);

        queue.stop();
        queue.close();
    }

    @Test
    void replyQueueTracksChangelogEndAcrossPartialLinesAndRotation(@TempDir Path directory) throws Exception {
        Path newest = directory.resolve("changelog.0.mfs");
        try (ReplyQueue queue = onServer(() -> ReplyQueue.open(newest, 3))) {
            assertThat(nextVersion(queue)).isEqualTo(3);
            Files.writeString(newest, "7: 100|A()\n8: 100|B(9:9)\n9: 1");
            assertThat(nextVersion(queue)).isEqualTo(10);
            Files.writeString(newest, "00|C()\n10: 100|A()\n", StandardOpenOption.APPEND);
            Files.move(newest, directory.resolve("changelog.1.mfs"));
            assertThat(nextVersion(queue)).isEqualTo(11);
            Files.writeString(newest, "11: 100|A()\n12: 100|" + "5: ".repeat(30_000) + "\n13: 100|A()\n");
            assertThat(nextVersion(queue)).isEqualTo(14);
            queue.stop();
        }
    }

    private static long nextVersion(ReplyQueue queue) {
        try (ReplyQueue.Lock lock = queue.lock()) {
            assertThat(lock.problem()).isEmpty();
            return lock.nextVersion();
        }
    }
}
