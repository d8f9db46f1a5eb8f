package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.ChunkCopies;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.TwoMountsTests;
import org.mfsha.lab.system.Await;

/**
 * Tests a takeover in which the reply to a chunk write request is lost with the leader, after the chunk was locked for
 * the client. The client repeats the request. Without mfsha's countermeasures, the new master would queue it for 30 s,
 * up to four times.
 */
class LockedChunkLabTest extends TwoMountsTests {
    /**
     * A new master queues a request for a locked chunk for this long before it checks the lock again (matoclserv.c,
     * 3.0.117).
     */
    private static final int QUEUED_SECONDS = 30;

    /** The message type of the reply to drop, which is the first field of the packet (MFSCommunication.h). */
    private static final int WRITE_CHUNK_REPLY = 435;

    private static final int TRUNCATE_REPLY = 465;

    private static final ProcessSelector CHUNKSERVER = new ProcessSelector.Named("mfschunkserver");
    private static final List<String> SERVERS = List.of("cs1", "cs2");

    @Override
    protected Cluster startCluster() throws Exception {
        // Wait long enough for the chunkservers to reconnect, even on a busy machine. A truncation fails until they do.
        return Cluster.start(Cluster.spec().withFiles(20_000), prepared -> {
            prepared.setOnCandidates("CHUNKSERVER_WAIT_MILLIS", "60000");
            // The chunk loop repairs a wrong version. As in a large file system, it must not reach the chunk at once.
            for (String candidate : prepared.candidates()) {
                Files.write(
                        prepared.lab().host(candidate).etc("mfsmaster.cfg"),
                        List.of("CHUNKS_LOOP_MIN_TIME = 7200"),
                        StandardOpenOption.APPEND);
            }
        });
    }

    @AfterEach
    void stopDroppingReplies() throws Exception {
        cluster.on("client1", "nft", "delete", "table", "ip", "deaf");
    }

    /**
     * Runs a request on client1, drops its reply, powers off the leader, and asserts that the request completes
     * promptly. Only replies of the given type are dropped, because the mount may need to send other requests first.
     *
     * @param operation the operation of the changelog entry that the request produces
     */
    private void assertCompletesPromptlyAfterLostReply(
            String operation, int replyType, String name, Callable<?> request) throws Exception {
        awaitReplication(); // Otherwise an entry of the preparation could be mistaken for that of the request.
        String entry = "|" + operation + "(";
        long entriesBefore = countEntries(entry);
        String rules = "add table ip deaf; add chain ip deaf cut { type filter hook input priority -500; };"
                + " add rule ip deaf cut tcp sport 9421 @ih,0,32 " + replyType + " drop";
        assertThat(cluster.on("client1", "nft", rules)).returns(0, result -> result.exit());
        var pending = new FutureTask<>(request);
        Thread.ofPlatform().daemon().name("request").start(pending);
        Await.until(
                "the changelog entry " + operation + " to reach the standby",
                Cluster.TIMEOUT,
                () -> countEntries(entry) > entriesBefore);

        cluster.lab().powerOff(leader);
        assertThat(pending).as("the request whose reply was dropped").isNotDone();
        // Thaw the chunkservers before the new leader resets their connections, which would discard unread commands
        // from the old leader.
        for (String server : SERVERS) {
            cluster.lab().thaw(server, CHUNKSERVER);
        }
        stopDroppingReplies();

        cluster.awaitLeaderAbove(epoch);
        pending.get(QUEUED_SECONDS - 5, TimeUnit.SECONDS);
        assertThat(second.resolve(name)).hasContent("after");
        assertThat(new ChunkCopies(cluster.lab()).contentMismatches()).isEmpty();
    }

    /** The recovery proxy transfers the chunk lock to the only session that has the file open. */
    @Test
    void writeCompletesPromptlyWhenReplyIsLostWithLeader() throws Exception {
        Files.writeString(first.resolve("alone"), "first");
        try (FileChannel file = FileChannel.open(first.resolve("alone"), StandardOpenOption.WRITE)) {
            assertCompletesPromptlyAfterLostReply("WRITE", WRITE_CHUNK_REPLY, "alone", () -> write(file));
        }
    }

    /** The recovery proxy fences an idle session that could be the owner of the lock. */
    @Test
    void writeWithLostReplyCompletesPromptlyWhileAnotherMountHasFileOpen() throws Exception {
        Files.writeString(first.resolve("together"), "first");
        try (FileChannel file = FileChannel.open(first.resolve("together"), StandardOpenOption.WRITE);
                FileChannel other = FileChannel.open(second.resolve("together"), StandardOpenOption.WRITE)) {
            assertThat(other.isOpen()).isTrue();
            assertCompletesPromptlyAfterLostReply("WRITE", WRITE_CHUNK_REPLY, "together", () -> write(file));
        }
    }

    /** Regression test for the {@code UNLOCK} entry that {@code TakeoverEntries} appends for a truncation. */
    @Test
    void truncateCompletesPromptlyWhenReplyIsLostWithLeader() throws Exception {
        Files.writeString(first.resolve("long"), "after all");

        try (FileChannel file = FileChannel.open(first.resolve("long"), StandardOpenOption.WRITE)) {
            for (String server : SERVERS) {
                cluster.lab().freeze(server, CHUNKSERVER); // Prevents the old leader from finishing the truncation.
            }
            assertCompletesPromptlyAfterLostReply(
                    "TRUNC", TRUNCATE_REPLY, "long", () -> file.truncate("after".length()));
        }
    }

    /** The logged version of the chunk is then higher than that of its copies. */
    @Test
    void truncateCompletesPromptlyWhenCommandsToChunkserversAreLostWithLeader() throws Exception {
        Files.writeString(first.resolve("unsent"), "after all");
        try (FileChannel file = FileChannel.open(first.resolve("unsent"), StandardOpenOption.WRITE)) {
            dropCommandsToChunkservers();
            assertCompletesPromptlyAfterLostReply(
                    "TRUNC", TRUNCATE_REPLY, "unsent", () -> file.truncate("after".length()));
        }
    }

    @Test
    void writeCompletesPromptlyWhenVersionIncreaseIsLostWithLeader() throws Exception {
        // The first write after a registration increases the version (chunks.c, needverincrease).
        Files.writeString(first.resolve("registered"), "first");
        cluster.lab().switchover(Optional.of(standby));
        cluster.awaitLeaderAbove(epoch);
        resetSharedCluster();
        Await.until(
                "the end of the recovery",
                Cluster.TIMEOUT,
                () -> !cluster.recovery().active());
        try (FileChannel file = FileChannel.open(first.resolve("registered"), StandardOpenOption.WRITE)) {
            dropCommandsToChunkservers();
            assertCompletesPromptlyAfterLostReply("WRITE", WRITE_CHUNK_REPLY, "registered", () -> write(file));
        }
    }

    /** The standby then has a chunk of which no copy exists. */
    @Test
    @Tag("moosefs")
    void writeCompletesPromptlyWhenChunkCreationIsLostWithLeader() throws Exception {
        try (FileChannel file =
                FileChannel.open(first.resolve("new"), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            dropCommandsToChunkservers();
            assertCompletesPromptlyAfterLostReply("WRITE", WRITE_CHUNK_REPLY, "new", () -> write(file));
        }
    }

    private void dropCommandsToChunkservers() throws Exception {
        cluster.filterFirst(leader, "output", "tcp sport 9420 drop");
    }

    private static FileChannel write(FileChannel file) throws IOException {
        file.write(ByteBuffer.wrap("after".getBytes(StandardCharsets.US_ASCII)), 0);
        file.force(true);
        return file;
    }

    /**
     * The takeover must keep such a creation, as after the loss of a host with all roles. Only the proxy's REPAIR
     * helps.
     */
    @Test
    void writeCompletesPromptlyWhenChunkCreationIsLostAndAChunkserverCannotBeAsked() throws Exception {
        String toChunkserver =
                "tcp dport 9422 ip daddr " + cluster.lab().host("cs2").address();
        try (FileChannel file =
                FileChannel.open(first.resolve("unasked"), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            cluster.filterFirst(standby, "output", toChunkserver + " drop");
            dropCommandsToChunkservers();
            assertCompletesPromptlyAfterLostReply("WRITE", WRITE_CHUNK_REPLY, "unasked", () -> write(file));
        }
    }
}
