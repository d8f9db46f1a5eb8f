package org.mfsha.agent.standby.stream;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.standby.state.AvailableLog;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.wire.ReplyRecord;

/** Handles requests from other agents for the changelog entries that start at a given version. */
public final class LogFetchHandler {
    private final Supplier<AvailableLog> availableLog;
    private final ReplyRecords records;

    public LogFetchHandler(Supplier<AvailableLog> availableLog, ReplyRecords records) {
        this.records = records;
        this.availableLog = availableLog;
    }

    /** Replies to {@link Requests#FETCH_LOG}. */
    public Requests.LogBatch fetch(Requests.Version first) throws IOException {
        AvailableLog log = availableLog.get();
        List<ChangelogEntry> entries = log.readFrom(first.value());
        var replyRecords = new ByteArrayOutputStream();
        for (ReplyRecord record : records.of(first.value(), entries.size())) {
            replyRecords.writeBytes(record.encode());
        }
        return new Requests.LogBatch(log.lineage(), log.serving(), entries, replyRecords.toByteArray());
    }
}
