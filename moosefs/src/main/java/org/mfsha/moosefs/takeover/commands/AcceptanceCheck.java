package org.mfsha.moosefs.takeover.commands;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;

/**
 * Decides from the changelog whether mfsmaster's acceptance of a chunk's outdated copies was harmless. Performs no I/O.
 * Not thread-safe.
 *
 * <p>mfsmaster accepts only copies whose version differs by one, so it discards a single version (chunks.c,
 * chunk_do_jobs and chunk_fix_wrong_version_ec, 4.57.5 and 4.59.2). That is harmless if no client was ever permitted to
 * change the chunk in this version. Three consecutive entries about the chunk prove it:
 *
 * <ol>
 *   <li>A {@code WRITE} with the flag for a chunk operation, or a {@code TRUNC}, increases the version (chunks.c,
 *       chunk_univ_multi_modify and chunk_univ_multi_truncate).
 *   <li>A {@code ROLLBACK} ends that request. mfsmaster logs it only if the client has received no successful reply
 *       (matoclserv.c, matoclserv_chunk_status and matoclserv_beforedisconnect).
 *   <li>A {@code SETVERSION} records the acceptance.
 * </ol>
 *
 * <p>The absence of an {@code UNLOCK} would not be enough. A mount that retries a write can keep its lock, and does not
 * send the blocks again that the chunkservers have confirmed (writedata.c, write_worker, 3.0.117 and 4.59.2).
 *
 * <p>{@code SETVERSION} has other causes too. A chunk therefore counts as harmless only if each of its
 * {@code SETVERSION} entries since {@code acceptedFrom} follows the entries 1 and 2. MooseFS 3 logs
 * none for an acceptance (chunks.c, chunk_do_jobs, 3.0.117), whose effect therefore remains unknown.
 */
public final class AcceptanceCheck {
    /** What the latest entries about a chunk show about its current version. */
    private enum Version {
        /** A request has increased the version, and may have succeeded. */
        REQUESTED,
        /** That request has failed, and there was no other since. */
        UNUSED
    }

    private final Set<Long> chunks;
    private final long acceptedFrom;
    private final Map<Long, Version> versions = new HashMap<>();
    private final Map<Long, Boolean> harmless = new HashMap<>();
    private long nextEntry;
    private boolean mayMissAcceptance;

    /**
     * Starts a check.
     *
     * @param chunks the IDs of the chunks whose outdated copies mfsmaster has accepted
     * @param acceptedFrom the version of a changelog entry shortly before these acceptances. An earlier acceptance is
     *     not found, and does not count as harmless
     */
    public AcceptanceCheck(Set<Long> chunks, long acceptedFrom) {
        this.chunks = Set.copyOf(chunks);
        this.acceptedFrom = acceptedFrom;
    }

    /**
     * Processes an entry. Entries may be missing, malformed or unrecognized. If a takeover may have lost
     * acknowledged entries, pass only the entries after it. Such a loss leaves no gap in the numbering, so this class
     * cannot detect it.
     */
    public void accept(ChangelogEntry entry) {
        if (entry.version() != nextEntry) {
            forgetEntriesBefore(entry.version());
        }
        nextEntry = entry.version() + 1;
        try {
            follow(ParsedEntry.parse(entry));
        } catch (MetadataException _) {
            forgetEntriesBefore(nextEntry); // The entry may have had any effect.
        }
    }

    private void forgetEntriesBefore(long version) {
        versions.clear();
        mayMissAcceptance |= version > acceptedFrom;
    }

    private void follow(ParsedEntry entry) throws MetadataException {
        switch (entry.operation().onChunks()) {
            case WRITE -> onRequest(entry.numericResult(), entry.number(2) != 0);
            case TRUNCATE -> onRequest(entry.numericResult(), true);
            case ROLL_BACK -> versions.replace(entry.number(3), Version.UNUSED);
            case SET_VERSION -> {
                long chunk = entry.number(0);
                boolean unused = versions.remove(chunk) == Version.UNUSED;
                if (chunks.contains(chunk) && entry.version() >= acceptedFrom) {
                    harmless.merge(chunk, unused, Boolean::logicalAnd);
                }
            }
            case UNLOCK, ADD, DELETE -> versions.remove(entry.number(0));
            // It changes a version, but does not name the chunk (filesystem.c, fs_repair, 4.59.2).
            case REPAIR -> versions.clear();
            case NONE, SKIP_IDS, SHARE, DETACH, SET_LENGTH, CHUNKSERVER -> {}
        }
    }

    private void onRequest(long chunk, boolean increasesVersion) {
        if (increasesVersion && chunks.contains(chunk)) {
            versions.put(chunk, Version.REQUESTED);
        } else {
            versions.remove(chunk);
        }
    }

    /** Returns whether the entries so far prove that the accepted copies of a chunk lack no write. */
    public boolean isHarmless(long chunk) {
        return !mayMissAcceptance && harmless.getOrDefault(chunk, false);
    }
}
