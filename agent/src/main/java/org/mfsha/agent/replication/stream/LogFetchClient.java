package org.mfsha.agent.replication.stream;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.agent.cluster.codec.LineageCodec;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.wire.ReplyRecord;

/** Fetches changelog entries from other agents. Thread-safe. */
public final class LogFetchClient {
    private static final int MAX_ENTRIES = 1_000_000;
    /** A version that no node has reached. Requesting it returns only the node's lineage and serving state. */
    private static final long NO_ENTRIES = Long.MAX_VALUE;

    private final RequestSender sender;
    private final ReplyRecords records;

    /** Sends requests with streamed replies to other agents. */
    public interface RequestSender {
        /** Sends a request and returns the reply stream, which the caller must close. */
        InputStream request(NodeId node, String name, byte[] body) throws IOException;
    }

    /**
     * The reply to a fetch request.
     *
     * @param lineage the epochs that the replying node's entries belong to
     * @param serving whether that node's mfsmaster is serving in the last of these epochs
     * @param lines a batch of entries that starts at the requested version; empty if the node has none
     */
    record LogFetchReply(Lineage lineage, boolean serving, List<ChangelogEntry> lines) {
        /** Returns whether the replying node's mfsmaster is serving in exactly this epoch. */
        boolean isServingIn(long epoch) {
            return serving && lineage.epoch() == epoch;
        }

        /**
         * Returns whether the replying node is serving the log of this epoch, either in that epoch or after an epoch
         * bump.
         */
        boolean isServingLogOf(long epoch) {
            return serving
                    && lineage.contains(epoch)
                    && lineage.normalise(new Position(epoch, 0)).epoch() == lineage.epoch();
        }
    }

    /** @param records receives the reply records of the fetched entries */
    public LogFetchClient(RequestSender sender, ReplyRecords records) {
        this.sender = sender;
        this.records = records;
    }

    /** Returns this node's reply records. */
    ReplyRecords records() {
        return records;
    }

    /**
     * Verifies that a node's mfsmaster is serving the log of an epoch, either in that epoch or after an epoch bump.
     *
     * @throws IOException if it is not, or if the request fails
     */
    public void requireServingLogOf(NodeId node, long epoch) throws IOException {
        if (!fetch(node, NO_ENTRIES).isServingLogOf(epoch)) {
            throw notServing(node, epoch);
        }
    }

    static IOException notServing(NodeId node, long epoch) {
        return new IOException(node + " is not currently serving in epoch " + epoch);
    }

    /** Fetches a batch of entries that starts at {@code version}. */
    LogFetchReply fetch(NodeId node, long version) throws IOException {
        byte[] body = ByteBuffer.allocate(Long.BYTES).putLong(version).array();
        try (var in =
                new DataInputStream(new BufferedInputStream(sender.request(node, LogFetchHandler.REQUEST, body)))) {
            Lineage lineage = LineageCodec.read(in);
            boolean serving = in.readBoolean();
            int count = in.readInt();
            if (count < 0 || count > MAX_ENTRIES) {
                throw new IOException(node + " sent an invalid number of changelog entries: " + count);
            }
            List<ChangelogEntry> lines = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                lines.add(readLine(in, node));
            }
            records.addAll(in.readNBytes(Math.min(count, ReplyRecords.CAPACITY) * ReplyRecord.BYTES));
            return new LogFetchReply(lineage, serving, lines);
        }
    }

    private static ChangelogEntry readLine(DataInputStream in, NodeId node) throws IOException {
        int length = in.readInt();
        if (length < 1 || length > 2 * ChangelogEntry.MAX_TEXT_CHARS) {
            throw new IOException(node + " sent a changelog entry with an invalid length of " + length + " bytes");
        }
        byte[] bytes = in.readNBytes(length);
        if (bytes.length < length) {
            throw new IOException(node + " closed the connection in the middle of a changelog entry");
        }
        if (bytes[length - 1] != '\n') {
            throw new IOException(node + " sent a changelog entry without a terminating newline");
        }
        return ChangelogEntry.split(new String(bytes, 0, length - 1, StandardCharsets.ISO_8859_1));
    }
}
