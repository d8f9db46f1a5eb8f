package org.mfsha.agent.standby.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.network.messages.PeerCodec;
import org.mfsha.agent.network.requests.InMemoryRequester;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.standby.state.AvailableLog;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.wire.ReplyRecord;

/**
 * Tests {@link LogFetchClient} and {@link LogFetchHandler}, the two sides of the log fetch protocol, over in-memory
 * streams.
 */
final class LogFetchProtocolTest {
    private static final NodeId PEER = new NodeId("peer");
    private static final Lineage LINEAGE =
            new Lineage(List.of(new EpochRecord(4, PEER, 10, EpochRecord.Reason.LEASE_LOST)));

    @TempDir
    private Path directory;

    private ChangelogFile changelog;
    private LogFetchHandler handler;

    @BeforeEach
    void setUp() throws IOException {
        changelog = ChangelogFile.open(directory.resolve("journal"), 10);
        for (long version = 10; version < 20; version++) {
            changelog.append(new ChangelogEntry(version, "1|CREATE(1,\u00e4\u00ff,f," + version + ")"));
        }
        handler = new LogFetchHandler(() -> new AvailableLog(LINEAGE, true, List.of(changelog)), new ReplyRecords());
    }

    @AfterEach
    void close() throws IOException {
        changelog.close();
    }

    @Test
    void transfersTheReplyRecordsOfTheFetchedEntries() throws IOException {
        var records = new ReplyRecords();
        for (long version : List.of(14L, 15L, 19L, 20L)) {
            records.add(new ReplyRecord(version, 1, 2, 3, Optional.empty()));
        }
        LogFetchClient client =
                clientOf(new LogFetchHandler(() -> new AvailableLog(LINEAGE, true, List.of(changelog)), records));

        client.fetch(PEER, 15);

        assertThat(client.records().snapshot()).containsOnlyKeys(15L, 19L);
    }

    @Test
    void transfersEntriesByteForByteWithLineage() throws IOException {
        LogFetchClient.LogFetchReply reply = clientOf(handler).fetch(PEER, 15);

        assertThat(reply.lineage()).isEqualTo(LINEAGE);
        assertThat(reply.lines()).isEqualTo(changelog.read(15, 1_000_000));
    }

    @Test
    void replyIndicatesWhetherNodeServesInEpoch() throws IOException {
        var standby =
                new LogFetchHandler(() -> new AvailableLog(LINEAGE, false, List.of(changelog)), new ReplyRecords());

        assertThat(clientOf(handler).fetch(PEER, 15).isServingIn(4)).isTrue();
        assertThat(clientOf(handler).fetch(PEER, 15).isServingIn(5)).isFalse();
        assertThat(clientOf(standby).fetch(PEER, 15).isServingIn(4)).isFalse();
    }

    @Test
    void leaderServesLogOfOriginalEpochAfterEpochBump() throws IOException {
        Lineage bumped =
                LINEAGE.followedBy(new EpochRecord(5, PEER, EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP));
        clientOf(serving(bumped)).requireServingLogOf(PEER, 4);
        clientOf(serving(bumped)).requireServingLogOf(PEER, 5);
    }

    @Test
    void rejectsLeaderThatServesLogOfAnotherEpoch() {
        Lineage later = LINEAGE.followedBy(new EpochRecord(5, PEER, 18, EpochRecord.Reason.LEASE_LOST));
        assertThatThrownBy(() -> clientOf(serving(later)).requireServingLogOf(PEER, 4))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("is not currently serving in epoch 4");
        assertThatThrownBy(() -> clientOf(serving(LINEAGE)).requireServingLogOf(PEER, 5))
                .isInstanceOf(IOException.class);
    }

    private LogFetchHandler serving(Lineage lineage) {
        return new LogFetchHandler(() -> new AvailableLog(lineage, true, List.of(changelog)), new ReplyRecords());
    }

    @Test
    void returnsNoEntriesForUnavailableVersion() throws IOException {
        assertThat(clientOf(handler).fetch(PEER, 20).lines()).isEmpty();
        assertThat(clientOf(handler).fetch(PEER, 9).lines()).isEmpty();
    }

    @Test
    void transfersEntryOfMaximumLength() throws IOException {
        changelog.append(new ChangelogEntry(20, "x".repeat(ChangelogEntry.MAX_TEXT_CHARS)));

        assertThat(clientOf(handler).fetch(PEER, 20).lines()).hasSize(1);
    }

    @Test
    void rejectsReplyTruncatedAtAnyOffset() throws IOException {
        byte[] complete = encodedReplyFrom(15);
        for (int length = 0; length < complete.length; length++) {
            byte[] truncated = Arrays.copyOf(complete, length);
            assertThatThrownBy(() -> clientReceiving(truncated).fetch(PEER, 15))
                    .as("%d bytes", length)
                    .isInstanceOf(IOException.class);
        }
    }

    @Test
    void corruptedReplyThrowsOnlyIoException() throws IOException {
        byte[] complete = encodedReplyFrom(10);
        var random = new Random(1);
        for (int round = 0; round < 3_000; round++) {
            byte[] corrupted = complete.clone();
            corrupted[random.nextInt(corrupted.length)] = (byte) random.nextInt();
            try {
                clientReceiving(corrupted).fetch(PEER, 10);
            } catch (IOException _) {
                // The only exception that callers expect.
            }
        }
    }

    @Test
    void rejectsEntryWithEmbeddedNewline() throws IOException {
        String reply = new String(encodedReplyFrom(10), StandardCharsets.ISO_8859_1);
        byte[] changed = reply.replace("CREATE", "CRE\nTE").getBytes(StandardCharsets.ISO_8859_1);

        assertThatThrownBy(() -> clientReceiving(changed).fetch(PEER, 10))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("contains a line break");
    }

    @Test
    void closesReplyStreamOnSuccessAndFailure() throws IOException {
        var closed = new AtomicInteger();
        for (byte[] reply : List.of(encodedReplyFrom(10), new byte[3])) {
            try {
                new LogFetchClient(
                                (_, _, _) -> new FilterInputStream(new ByteArrayInputStream(reply)) {
                                    @Override
                                    public void close() throws IOException {
                                        closed.incrementAndGet();
                                        super.close();
                                    }
                                },
                                new ReplyRecords())
                        .fetch(PEER, 10);
            } catch (IOException _) {
                // The second reply is invalid.
            }
        }

        assertThat(closed).hasValue(2);
    }

    private byte[] encodedReplyFrom(long version) throws IOException {
        byte[] body = PeerCodec.encode(Requests.Version.class, new Requests.Version(version));
        try (InputStream reply = requesterOf(handler).transmit(PEER, Requests.FETCH_LOG.name(), body)) {
            return reply.readAllBytes();
        }
    }

    private static Requester requesterOf(LogFetchHandler handler) {
        return new InMemoryRequester(new RequestHandlers().add(Requests.FETCH_LOG, handler::fetch));
    }

    private static LogFetchClient clientOf(LogFetchHandler handler) {
        return new LogFetchClient(requesterOf(handler), new ReplyRecords());
    }

    private static LogFetchClient clientReceiving(byte[] reply) {
        return new LogFetchClient((_, _, _) -> new ByteArrayInputStream(reply), new ReplyRecords());
    }
}
