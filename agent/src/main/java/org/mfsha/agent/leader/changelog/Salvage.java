package org.mfsha.agent.leader.changelog;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.ChangelogFollower;
import org.mfsha.moosefs.files.MetadataException;

/**
 * Recovers the last entries of a failed mfsmaster: those that it wrote to its changelog file but had not sent yet.
 *
 * <p>mfsmaster replies to clients before it sends entries to metaloggers (matoclserv and matomlserv run in one loop),
 * so a few acknowledged entries may exist only in that file.
 */
public final class Salvage {
    private static final Logger LOG = System.getLogger(Salvage.class.getName());

    private Salvage() {}

    /** Appends an entry if it has the next version, and returns the outcome. */
    public interface Appender {
        ChangelogFile.AppendResult append(ChangelogEntry line) throws IOException;
    }

    /** Appends the entries from a failed mfsmaster's data directory that the given changelog does not have yet. */
    public static void appendTail(Path directory, ChangelogFile changelog) throws IOException {
        appendTail(directory, changelog::nextVersion, changelog::append);
    }

    /**
     * Appends the entries from a failed mfsmaster's data directory, starting at a given version.
     *
     * @param nextVersion supplies the version of the next entry to append
     */
    public static void appendTail(Path directory, LongSupplier nextVersion, Appender appender) throws IOException {
        long before = nextVersion.getAsLong();
        try (ChangelogFollower reader = ChangelogFollower.from(directory, before)) {
            for (List<ChangelogEntry> lines = reader.next(); !lines.isEmpty(); lines = reader.next()) {
                for (ChangelogEntry line : lines) {
                    if (appender.append(line) instanceof ChangelogFile.AppendResult.Gap(long expected)) {
                        throw new MetadataException(directory + ": the changelog has a gap from version " + expected
                                + " to just before version " + line.version());
                    }
                }
            }
        }
        long salvaged = nextVersion.getAsLong() - before;
        LOG.log(Level.INFO, "salvaged {0} entries from the changelog of the stopped mfsmaster", salvaged);
    }
}
