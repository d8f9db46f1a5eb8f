package org.mfsha.agent.standby.state;

import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.mfsha.agent.master.standby.ReplicaLog;
import org.mfsha.agent.standby.stream.ReplicationStream;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;

/**
 * The log into which a {@link ReplicationStream} stores entries. It can be replaced without ending the stream, which
 * meanwhile keeps acknowledging the entries that arrive. Thread-safe.
 */
public final class CurrentLog implements ReplicaLog {
    private final Consumer<ChangelogEntry> observer;
    private volatile ReplicaLog log;

    /** @param observer gets each entry that arrives */
    public CurrentLog(ReplicaLog log, Consumer<ChangelogEntry> observer) {
        this.observer = observer;
        this.log = log;
    }

    /**
     * Switches to another log if {@code complete} succeeds. No entry is appended while it runs.
     *
     * @param complete copies the entries that the replacement lacks
     */
    public synchronized boolean replace(ReplicaLog replacement, BooleanSupplier complete) {
        boolean replaced = complete.getAsBoolean();
        log = replaced ? replacement : log;
        return replaced;
    }

    @Override
    public long nextVersion() {
        return log.nextVersion();
    }

    @Override
    public synchronized ChangelogFile.AppendResult append(ChangelogEntry line) throws IOException {
        observer.accept(line);
        return log.append(line);
    }

    /**
     * Appends the entries, except for those that the log already has. A log that was downloaded as a replacement may be
     * ahead of the stream.
     */
    @Override
    public synchronized void appendNext(List<ChangelogEntry> lines) throws IOException {
        lines.forEach(observer);
        long next = log.nextVersion();
        log.appendNext(
                lines.getFirst().version() < next
                        ? lines.stream().filter(line -> line.version() >= next).toList()
                        : lines);
    }

    @Override
    public Position position() {
        return log.position();
    }

    @Override
    public Lineage lineage() {
        return log.lineage();
    }

    /**
     * Moves the log to a later epoch, unless it has diverged from that epoch. The caller has checked this too, but the
     * log may have been replaced since by one with entries that the new epoch does not have.
     */
    @Override
    public synchronized void enterEpoch(Lineage newLineage) throws IOException {
        if (!(newLineage.relationOf(log.position()) instanceof Lineage.Relation.Prefix)) {
            throw new IOException("the log at " + log.position() + " has diverged from epoch " + newLineage.epoch());
        }
        log.enterEpoch(newLineage);
    }

    @Override
    public void fsync() throws IOException {
        log.fsync();
    }
}
