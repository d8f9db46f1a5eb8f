package org.mfsha.agent.replication;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.moosefs.files.ChangelogEntry;

/** Helpers for replacing a standby with a newly built one while other threads are using the current standby. */
final class StandbySwap {
    private StandbySwap() {}

    /**
     * Copies the entries that the new standby lacks from the data that it replaces. The replacement is allowed only
     * after this.
     *
     * @param endVersion the first version that the new standby does not need
     * @return whether the new standby has all entries before {@code end}; false if some can no longer be read from the
     *     old data
     * @throws IOException if the entries cannot be appended
     */
    static boolean catchUp(AvailableLog source, long endVersion, Standby newStandby) throws IOException {
        while (newStandby.nextVersion() < endVersion) {
            List<ChangelogEntry> lines = source.readFrom(newStandby.nextVersion());
            if (lines.isEmpty()) {
                return false;
            }
            for (ChangelogEntry line : lines) {
                if (line.version() < endVersion) {
                    newStandby.append(line);
                }
            }
            newStandby.flush();
        }
        if (source.lineage().epoch() > newStandby.lineage().epoch()) {
            newStandby.enterEpoch(source.lineage());
        }
        return true;
    }

    /**
     * Fsyncs the changelog of the current standby. If that standby is replaced and closed concurrently, fsyncs its
     * replacement instead.
     */
    static void fsync(Supplier<Optional<Standby>> current) throws IOException {
        Optional<Standby> standby = current.get();
        if (standby.isPresent()) {
            try {
                standby.get().fsync();
            } catch (ClosedChannelException e) {
                if (current.get().equals(standby)) {
                    throw e;
                }
                fsync(current);
            }
        }
    }
}
