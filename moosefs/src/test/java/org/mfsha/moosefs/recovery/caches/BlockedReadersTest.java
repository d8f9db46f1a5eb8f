package org.mfsha.moosefs.recovery.caches;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.openReply;
import static org.mfsha.moosefs.recovery.ClientPackets.reserve;
import static org.mfsha.moosefs.recovery.ClientPackets.truncate;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.RecentWrite;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.wire.Packet;

/** The reader and the writer share a document. Both share a log with a mount that stays absent. */
final class BlockedReadersTest {
    private static final long READER = 1;
    private static final long WRITER = 2;
    private static final long ABSENT = 3;

    private static final int LOG = 6;
    private static final int DOCUMENT = 7;
    private static final int PRIVATE_FILE = 8;
    private static final int PRIVATE_LOG = 9;

    private static final int RESEND_MILLIS = 700;
    private static final int ABSENCE_MILLIS = 15_000;

    private final Scenario scenario = new Scenario(
            new InheritedState(
                    List.of(),
                    List.of(new RecentWrite(LOG, LOG, 0, true)),
                    Set.of(READER, WRITER, ABSENT),
                    new Scenario.Openers(Map.of(
                            (long) LOG, Set.of(READER, WRITER, ABSENT),
                            (long) DOCUMENT, Set.of(READER, WRITER),
                            (long) PRIVATE_FILE, Set.of(WRITER),
                            (long) PRIVATE_LOG, Set.of(READER, ABSENT))),
                    UnansweredChanges.NONE,
                    Map.of()),
            true,
            Duration.ofMillis(600));

    @Test
    void writeEndsOnlyWhenTheInterruptedAppendOfItsReaderContinues() {
        var reader = scenario.new Mount(READER);
        var writer = scenario.new Mount(WRITER);

        writer.assertDelayed(lockAndEnd(writer, DOCUMENT));
        scenario.advance(300);
        reader.assertDelayed(reserve(1, LOG));
        scenario.advance(ABSENCE_MILLIS - 400);
        writer.assertMasterReceived();

        scenario.advance(200);
        reader.assertMasterReceived(reserve(1, LOG));
        writer.assertMasterReceived(end(DOCUMENT));
    }

    @Test
    void writeEndsWhenItsReaderHasResentNoAppend() {
        var writer = scenario.new Mount(WRITER);
        writer.assertDelayed(lockAndEnd(writer, DOCUMENT));
        scenario.advance(100);
        var _ = scenario.new Mount(READER);

        scenario.advance(RESEND_MILLIS - 10);
        writer.assertMasterReceived();
        scenario.advance(10);
        writer.assertMasterReceived(end(DOCUMENT));
    }

    @Test
    void writeDoesNotWaitLongForAnAbsentReader() {
        var writer = scenario.new Mount(WRITER);
        writer.assertDelayed(lockAndEnd(writer, DOCUMENT));

        scenario.advance(RESEND_MILLIS);

        writer.assertMasterReceived(end(DOCUMENT));
    }

    @Test
    void truncationWaitsLikeAWrite() {
        blockReader(LOG);

        scenario.new Mount(WRITER).assertDelayed(truncate(1, DOCUMENT, 0, 0));
    }

    @Test
    void fileThatTheReaderOpensLaterIsProtectedToo() {
        var reader = blockReader(LOG);
        var writer = scenario.new Mount(WRITER);
        byte[] open = ByteBuffer.allocate(21).putInt(2).putInt(PRIVATE_FILE).array();
        reader.assertForwarded(new Packet(Messages.OPEN, open));
        reader.masterSends(openReply(2, 0));

        writer.assertDelayed(lockAndEnd(writer, PRIVATE_FILE));
    }

    @Test
    void writesToAPrivateFileAndThoseForWhichAnAppendWaitsPass() {
        blockReader(LOG);
        var writer = scenario.new Mount(WRITER);

        writer.assertForwarded(lockAndEnd(writer, PRIVATE_FILE));
        writer.assertForwarded(lockAndEnd(writer, LOG));
    }

    @Test
    void appendToAFileWithoutAnInvalidationDelaysNoWrite() {
        blockReader(PRIVATE_LOG);
        var writer = scenario.new Mount(WRITER);

        writer.assertForwarded(lockAndEnd(writer, DOCUMENT));
    }

    @Test
    void switchoverDelaysNoWrite() {
        scenario.restartWithReservationsOf(Set.of(READER, WRITER, ABSENT));
        var _ = scenario.new Mount(READER);
        var writer = scenario.new Mount(WRITER);

        writer.assertForwarded(lockAndEnd(writer, DOCUMENT));
    }

    @Test
    void writerKeepsWorkersForItsOtherFiles() {
        blockReader(LOG);
        var writer = scenario.new Mount(WRITER);
        writer.assertDelayed(lockAndEnd(writer, DOCUMENT));

        for (int id = 100; id < 100 + BlockedReaders.MAX_REQUESTS; id++) {
            writer.clientSends(write(id, 1000 + id));
        }
        scenario.advance(10);

        assertThat(writer.toMaster.getLast().type()).isEqualTo(Messages.WRITE_CHUNK_END);
    }

    /** Returns the reader when it has resent an append, which waits for the absent mount. */
    private Scenario.Mount blockReader(int log) {
        var reader = scenario.new Mount(READER);
        reader.assertDelayed(reserve(1, log));
        scenario.advance(3_000);
        return reader;
    }

    /** Gets the lock for a write, and returns the request that ends it. */
    private static Packet lockAndEnd(Scenario.Mount writer, int inode) {
        writer.assertForwarded(write(inode, inode));
        writer.masterSends(chunkLocationReply(Messages.WRITE_CHUNK, inode, inode, 2));
        return end(inode);
    }

    private static Packet end(int inode) {
        return writeEnd(inode, inode, inode);
    }
}
