package org.mfsha.moosefs.takeover.commands;

import static org.mfsha.moosefs.files.ChangelogOperation.ROLLBACK;
import static org.mfsha.moosefs.files.ChangelogOperation.SETVERSION;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.takeover.commands.ChunkHistory.Position;
import org.mfsha.moosefs.takeover.commands.ChunkHistory.Trace;
import org.mfsha.moosefs.takeover.commands.ChunkResolution.Undone;
import org.mfsha.moosefs.takeover.commands.ChunkResolution.Unverified;
import org.mfsha.moosefs.wire.ChunkserverProbe.Presence;

/**
 * Decides which {@link ChunkOperation}s of the previous master a takeover undoes, because their commands never reached
 * a chunkserver. Not thread-safe.
 *
 * <p>The caller asks every chunkserver about every operation, after the previous master has been fenced and before the
 * gate opens. It reports the replies while {@link #keepsWaiting} is true, and then calls {@link #resolve}.
 *
 * <ul>
 *   <li>If any chunkserver has executed the command, the operation stands. A mount may have written to the chunk.
 *   <li>If all chunkservers answer and none has executed it, no mount was allowed to write. The file gets its previous
 *       chunk back, or the chunk its previous version.
 *   <li>Otherwise, only a chunkserver that does not answer can have executed it. The duplication of a chunk is still
 *       undone if the worst result is that an unfinished write fails. A version increase is not undone. The next
 *       write would increase the version again, and the outdated copy on the absent chunkserver would then count as
 *       valid.
 * </ul>
 */
public final class ChunkOperationCheck {
    /** The longest wait between two calls of {@link #keepsWaiting}. */
    public static final Duration WAIT_STEP = Duration.ofMillis(20);

    /**
     * How long to wait for a chunkserver that has not responded at all. Covers one retransmission of a SYN (RFC 6298,
     * section 2.1).
     */
    static final Duration TIMEOUT = Duration.ofMillis(1_200);

    /**
     * How long to wait for a chunkserver on the previous leader's host. It answers at once unless that host is down.
     */
    static final Duration LOST_HOST_TIMEOUT = Duration.ofMillis(200);

    /**
     * How long to wait for a chunkserver that is alive but busy. It delays a read for up to 10 s while the chunk is in
     * use (hddspacemgr.c, LOCKED_CHUNK_WAIT_USECS).
     */
    static final Duration BUSY_TIMEOUT = Duration.ofSeconds(12);

    /**
     * If the changelog continues for longer than this after an operation, a chunkserver has executed its command. The
     * previous master would otherwise have rolled it back after MATOCS_TIMEOUT, whose default is 10 s.
     */
    private static final long ROLLBACK_SECONDS = 12;

    /**
     * The end of the standby's changelog.
     *
     * @param nextVersion the version after its last entry
     * @param seconds the latest time of an entry, in seconds since 1970
     * @param lastGapVersion the version of the last entry after which an earlier takeover may have lost entries
     * @param canFailWrites whether the changelog has all acknowledged entries, so that the proxy may fail a write
     * @param isOpen tests whether a session certainly has an inode open, which keeps it from being deleted
     */
    public record LogEnd(
            long nextVersion, long seconds, long lastGapVersion, boolean canFailWrites, LongPredicate isOpen) {}

    /** The chunkservers that have replied about one operation, and the states of its chunk that they have reported. */
    private static final class Replies {
        final Set<InetSocketAddress> answered = new HashSet<>();
        final Set<Presence> found = EnumSet.noneOf(Presence.class);
    }

    private final List<ChunkOperation> operations;
    private final Set<InetSocketAddress> chunkservers;
    private final Set<String> lostHost;
    private final LogEnd end;

    /**
     * The chunkservers' replies about each operation. Contains only the operations that no chunkserver is known to have
     * executed.
     */
    private final Map<ChunkOperation, Replies> inDoubt = new HashMap<>();

    private final Set<InetSocketAddress> awaited;
    private final Set<InetSocketAddress> alive = new HashSet<>();
    private final Set<InetSocketAddress> scanning = new HashSet<>();
    private final Map<InetSocketAddress, Long> absentSince = new HashMap<>();
    private Duration waited = Duration.ZERO;
    private boolean survivorAnswered;

    public ChunkOperationCheck(
            List<ChunkOperation> operations, Set<InetSocketAddress> chunkservers, Set<String> lostHost, LogEnd end) {
        this.operations = operations;
        this.chunkservers = chunkservers;
        this.lostHost = lostHost;
        this.end = end;
        this.awaited = new HashSet<>(chunkservers);
        operations.forEach(operation -> inDoubt.put(operation, new Replies()));
    }

    /**
     * Returns the previous master's unfinished chunk operations, oldest first. The caller must ask the chunkservers
     * about each of them.
     */
    public List<ChunkOperation> operations() {
        return operations;
    }

    /** Returns the addresses at which the chunkservers that the metadata lists accept clients. */
    public Set<InetSocketAddress> chunkservers() {
        return chunkservers;
    }

    /** Returns whether no reply has shown yet that the operation was executed. */
    public boolean isInDoubt(ChunkOperation operation) {
        return inDoubt.containsKey(operation);
    }

    /**
     * Records that the previous master had no connection to a chunkserver from the entry with this version on, so that
     * its silence leaves no doubt about later operations. It must still be asked, because it may just have returned.
     */
    public void wasAbsentSince(InetSocketAddress chunkserver, long entryVersion) {
        absentSince.put(chunkserver, entryVersion);
    }

    /** Records that a chunkserver has answered its first request, and whether it has yet to scan a disk. */
    public void connected(InetSocketAddress chunkserver, boolean isScanning) {
        alive.add(chunkserver);
        if (isScanning) {
            scanning.add(chunkserver);
        }
    }

    /**
     * Records a chunkserver's reply to the question whether it has the chunk with the version that the operation sets.
     */
    public void replied(InetSocketAddress chunkserver, ChunkOperation operation, Presence presence) {
        if (presence == Presence.UNKNOWN || (presence == Presence.ABSENT && scanning.contains(chunkserver))) {
            return;
        }
        survivorAnswered |= !isOnLostHost(chunkserver);
        Replies replies = inDoubt.get(operation);
        if (presence == Presence.PRESENT) {
            inDoubt.remove(operation);
        } else if (replies != null) {
            replies.answered.add(chunkserver);
            replies.found.add(presence);
        }
    }

    /** Records that no further reply will come from the chunkserver, because it has sent all or has failed. */
    public void finished(InetSocketAddress chunkserver) {
        awaited.remove(chunkserver);
    }

    /**
     * Returns whether to wait for further replies.
     *
     * @param step the time since the previous call. More than {@link #WAIT_STEP} does not count, because a stall of the
     *     caller shows nothing about the chunkservers
     */
    public boolean keepsWaiting(Duration step) {
        waited = waited.plusNanos(Math.min(step.toNanos(), WAIT_STEP.toNanos()));
        return waited.compareTo(timeout()) < 0;
    }

    /** Returns for how long to wait for further replies, counted from the first request. */
    Duration timeout() {
        if (inDoubt.isEmpty() || awaited.isEmpty()) {
            return Duration.ZERO;
        }
        if (awaited.stream().anyMatch(alive::contains)) {
            return BUSY_TIMEOUT;
        }
        return awaited.stream().allMatch(this::isOnLostHost) ? LOST_HOST_TIMEOUT : TIMEOUT;
    }

    private boolean isOnLostHost(InetSocketAddress chunkserver) {
        return lostHost.contains(chunkserver.getAddress().getHostAddress());
    }

    /**
     * Decides which of the operations that no chunkserver is known to have executed are undone. Returns the changelog
     * entries that undo them, and the operations to report to the operator. Reads the source only if one of them
     * creates a chunk. If the source fails, the affected operations are reported as unverified.
     */
    public ChunkResolution resolve(MetadataSource source) {
        return new Resolver(source).resolve();
    }

    private List<String> silentChunkservers(ChunkOperation operation) {
        Set<InetSocketAddress> answered = inDoubt.getOrDefault(operation, new Replies()).answered;
        return chunkservers.stream()
                .filter(server -> !answered.contains(server) && !hasMissed(server, operation))
                .map(server -> server.getAddress().getHostAddress() + ":" + server.getPort())
                .sorted()
                .toList();
    }

    /**
     * Returns whether a chunkserver was absent when the command was sent. It could have returned unnoticed just before,
     * so this is false if it is running now, or if a firewall or the loss of its host may explain its silence.
     */
    private boolean hasMissed(InetSocketAddress chunkserver, ChunkOperation operation) {
        return absentSince.getOrDefault(chunkserver, Long.MAX_VALUE) <= operation.entryVersion()
                && survivorAnswered
                && !alive.contains(chunkserver)
                && !isOnLostHost(chunkserver);
    }

    private boolean isCertainlyLost(ChunkOperation operation) {
        return !chunkservers.isEmpty() && silentChunkservers(operation).isEmpty();
    }

    /**
     * Returns whether a duplication may be undone although a chunkserver that does not answer may have executed
     * it.
     *
     * <p>The undo loses no confirmed data if the changelog is complete, because a mount confirms data to its
     * application only after the end of the write is logged (writedata.c, write_worker). At least one chunkserver
     * outside the lost host must have answered, if there is one. Silence from all of them indicates a firewall or a
     * power failure, and not a lost command.
     */
    private boolean mayUndoInDoubt(ChunkOperation operation) {
        return !chunkservers.isEmpty()
                && (survivorAnswered || chunkservers.stream().allMatch(this::isOnLostHost))
                && end.canFailWrites()
                && operation.entryVersion() >= end.lastGapVersion()
                && end.seconds() - operation.seconds() <= ROLLBACK_SECONDS;
    }

    /** Collects the result of {@link #resolve}. */
    private final class Resolver {
        private final ChunkHistory history;
        private final List<String> entries = new ArrayList<>();
        private final List<Undone> undone = new ArrayList<>();
        private final Set<Long> emptyChunks = new HashSet<>();
        private final List<Unverified> unverified = new ArrayList<>();
        private String failure = "";

        Resolver(MetadataSource source) {
            this.history = new ChunkHistory(source);
        }

        ChunkResolution resolve() {
            List<ChunkOperation> newChunks = new ArrayList<>();
            for (ChunkOperation operation : operations) {
                Replies replies = inDoubt.get(operation);
                if (replies == null) {
                    continue;
                }
                if (operation.createsChunk() && operation.inode() != 0) {
                    newChunks.add(operation);
                } else if (isCertainlyLost(operation)
                        && replies.found.contains(Presence.HAS_PREVIOUS_VERSION)
                        && !replies.found.contains(Presence.HAS_OTHER_VERSION)) {
                    history.ignoreAsLost(operation);
                    entries.add(SETVERSION.format(operation.chunk(), operation.previousVersion()));
                } else {
                    report(operation, "the chunk was left unchanged");
                }
            }
            undo(select(newChunks));
            return new ChunkResolution(entries, undone, emptyChunks, unverified);
        }

        /**
         * Returns those of the given chunk creations that are to be undone, and records the others as unverified,
         * for the report to the operator.
         */
        private List<ChunkOperation> select(List<ChunkOperation> newChunks) {
            Set<ChunkOperation> eligible = newChunks.stream()
                    .filter(operation -> isCertainlyLost(operation) || mayUndoInDoubt(operation))
                    .collect(Collectors.toSet());
            try {
                history.searchRecentEntries(newChunks);
                history.searchEverything(eligible);
            } catch (IOException e) {
                failure = String.valueOf(e.getMessage());
            }
            List<ChunkOperation> selected = new ArrayList<>();
            for (ChunkOperation operation : newChunks) {
                Trace trace = history.of(operation);
                long previous = trace.previous.orElse(-1);
                if (previous == 0 && !isCertainlyLost(operation)) {
                    // The new chunk replaces no data, so an undo would save nothing and could fail a write that is
                    // in progress.
                    if (operation.entryVersion() >= end.lastGapVersion()) {
                        emptyChunks.add(operation.chunk());
                    }
                    report(operation, replaces(previous));
                } else if (previous < 0) {
                    report(
                            operation,
                            "it may replace a chunk that a snapshot still has"
                                    + (eligible.contains(operation) ? ", which was not found: " + failure : ""));
                } else if (trace.previousChanged) {
                    report(operation, replaces(previous) + ", which was changed or deleted afterwards");
                } else if (eligible.contains(operation)) {
                    selected.add(operation);
                } else {
                    report(operation, replaces(previous) + ", which a snapshot may still have");
                }
            }
            return selected;
        }

        /**
         * Adds a ROLLBACK entry for each file that has the new chunk of a selected operation. These files must be known
         * exactly: ROLLBACK aborts the replay if the file no longer exists, and does not check that the file has the
         * chunk (filesystem.c).
         */
        private void undo(List<ChunkOperation> selected) {
            List<ChunkOperation> unlocated = selected.stream()
                    .filter(operation -> history.of(operation).mayBeShared || !isStillInItsFile(operation))
                    .toList();
            List<Long> wanted = Stream.concat(
                            unlocated.stream().map(ChunkOperation::chunk),
                            selected.stream().filter(this::mayBeOnlyCopy).map(this::previous))
                    .toList();
            Map<Long, List<Position>> found = Map.of();
            try {
                found = wanted.isEmpty() ? found : history.positions(wanted, end.nextVersion());
            } catch (IOException e) {
                failure = String.valueOf(e.getMessage());
            }
            for (ChunkOperation operation : selected) {
                long previous = previous(operation);
                if (mayBeOnlyCopy(operation)
                        && found.getOrDefault(previous, List.of()).isEmpty()) {
                    report(operation, replaces(previous) + ", which may have been deleted afterwards");
                    continue;
                }
                Optional<List<Position>> located = Optional.ofNullable(found.get(operation.chunk()));
                List<Position> own = isStillInItsFile(operation)
                        ? List.of(new Position(operation.inode(), operation.index()))
                        : List.of();
                List<Position> positions = located.orElse(own);
                for (Position at : positions) {
                    entries.add(ROLLBACK.format(at.inode(), at.index(), previous, operation.chunk()));
                }
                if (!positions.isEmpty()) {
                    undone.add(new Undone(operation, !isCertainlyLost(operation)));
                }
                if (located.isEmpty() && unlocated.contains(operation)) {
                    report(operation, replaces(previous) + ", but not all files that have it were found: " + failure);
                } else if (!positions.isEmpty() && !isCertainlyLost(operation)) {
                    report(
                            operation,
                            "it was undone and the file has its original " + ChunkOperation.name(previous)
                                    + " again, so a write that was in progress fails");
                }
            }
        }

        private long previous(ChunkOperation operation) {
            return history.of(operation).previous.orElseThrow();
        }

        /**
         * Returns whether an undo could destroy the only copy of the file's data. That is the case if a chunkserver
         * may have created the duplicate, and the original chunk may have been deleted since.
         */
        private boolean mayBeOnlyCopy(ChunkOperation operation) {
            return !isCertainlyLost(operation) && history.of(operation).previousMayBeUnused;
        }

        private boolean isStillInItsFile(ChunkOperation operation) {
            return !history.of(operation).mayBeDetached && end.isOpen().test(operation.inode());
        }

        private static String replaces(long previous) {
            return previous == 0 ? "it replaces no data" : "it replaces " + ChunkOperation.name(previous);
        }

        private void report(ChunkOperation operation, String outcome) {
            List<String> silent = silentChunkservers(operation);
            String cause = silent.isEmpty()
                    ? "no chunkserver has executed the operation"
                    : silent.size() + " chunkservers did not answer or were scanning a disk, such as "
                            + silent.getFirst();
            unverified.add(new Unverified(operation, cause + "; " + outcome));
        }
    }
}
