package org.mfsha.agent.replication.stream;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.codec.LineageCodec;
import org.mfsha.agent.replication.state.AvailableLog;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.wire.ReplyRecord;

/** Handles requests from other agents for the changelog entries that start at a given version. */
public final class LogFetchHandler {
    /** The name of the request on the wire. */
    public static final String REQUEST = "changes";

    private final Supplier<AvailableLog> availableLog;
    private final ReplyRecords records;

    public LogFetchHandler(Supplier<AvailableLog> availableLog, ReplyRecords records) {
        this.records = records;
        this.availableLog = availableLog;
    }

    /** Reads one request, and writes the lineage, the requested entries and their reply records. */
    public void handle(InputStream body, OutputStream response) throws IOException {
        long version = new DataInputStream(body).readLong();
        AvailableLog log = availableLog.get();
        List<ChangelogEntry> lines = log.readFrom(version);
        var out = new DataOutputStream(new BufferedOutputStream(response));
        LineageCodec.write(out, log.lineage());
        out.writeBoolean(log.serving());
        out.writeInt(lines.size());
        for (ChangelogEntry line : lines) {
            byte[] bytes = line.bytes();
            out.writeInt(bytes.length);
            out.write(bytes);
        }
        for (ReplyRecord record : records.of(version, lines.size())) {
            out.write(record.encode()); // Release 0.5.0 does not read them.
        }
        out.flush();
    }
}
