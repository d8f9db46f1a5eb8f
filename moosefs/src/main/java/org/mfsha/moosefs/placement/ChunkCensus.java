package org.mfsha.moosefs.placement;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.mfsha.moosefs.wire.ChunkLocations;
import org.mfsha.moosefs.wire.ChunkLocations.Inode;
import org.mfsha.moosefs.wire.ChunkLocations.Piece;
import org.mfsha.moosefs.wire.ChunkLocations.Position;
import org.mfsha.moosefs.wire.ChunkLocations.Totals;

/**
 * Visits the chunks of all files once, and finds those that depend on a host with several of their pieces. It proceeds
 * in small steps, between which the caller can let mfsmaster do other work. Not thread-safe.
 *
 * <p>mfsmaster does not report its highest inode number, so the census ends when it has seen as many as exist.
 * Files that are created or removed meanwhile make that count inexact. It must then also have passed a long range of
 * unused numbers.
 */
public final class ChunkCensus {
    /** The number of requests in one step. mfsmaster needs constant time for each. */
    private static final int BATCH = 500;

    private static final long GAP_AFTER_ALL = 1 << 16;
    private static final long GAP_AFTER_NEARLY_ALL = 1 << 20;
    private static final long END_OF_INODES = (1L << Integer.SIZE) - BATCH;

    /**
     * The findings of a census. A chunk counts once for each file that has it.
     *
     * @param exposed the number of chunks that cannot be read without some host
     * @param hosts the names of those hosts
     */
    public record Result(long exposed, List<String> hosts) {}

    private final UnaryOperator<String> hostOf;
    private final Map<String, String> hostsByAddress = new HashMap<>();
    private final Deque<Inode> files = new ArrayDeque<>();
    private final Set<String> hosts = new TreeSet<>();
    private Optional<Totals> atStart = Optional.empty();
    private long nextInode = 1;
    private long nextIndex;
    private long seen;
    private long lastSeen;
    private long exposed;

    /** @param hostOf as in {@link Site} */
    public ChunkCensus(UnaryOperator<String> hostOf) {
        this.hostOf = hostOf;
    }

    /** Sends one batch of requests, and returns the result if that has completed the census. */
    public Optional<Result> step(ChunkLocations master) throws IOException {
        if (atStart.isEmpty()) {
            atStart = Optional.of(master.totals());
        }
        if (!files.isEmpty()) {
            master.pieces(nextPositions()).forEach(this::examine);
        } else if (isComplete(atStart.get(), master.totals())) {
            return Optional.of(new Result(exposed, List.copyOf(hosts)));
        } else {
            for (Inode inode : master.inodes(nextInode, BATCH)) {
                seen++;
                lastSeen = inode.number();
                if (inode.chunks() > 0) {
                    files.add(inode);
                }
            }
            nextInode += BATCH;
        }
        return Optional.empty();
    }

    private boolean isComplete(Totals start, Totals now) {
        long changes = now.metaVersion() - start.metaVersion();
        long unseen = Math.min(start.inodes(), now.inodes()) - seen;
        long gap = nextInode - lastSeen;
        return (unseen <= 0 && (changes == 0 || gap > GAP_AFTER_ALL))
                || (unseen <= changes && gap > GAP_AFTER_NEARLY_ALL)
                || nextInode > END_OF_INODES;
    }

    private List<Position> nextPositions() {
        List<Position> positions = new ArrayList<>();
        while (!files.isEmpty() && positions.size() < BATCH) {
            positions.add(new Position(files.getFirst().number(), nextIndex++));
            if (nextIndex == files.getFirst().chunks()) {
                files.removeFirst();
                nextIndex = 0;
            }
        }
        return positions;
    }

    /** If the host has one piece, mfsmaster's own counts show the risk. */
    private void examine(List<Piece> pieces) {
        Set<String> holders = new HashSet<>();
        Set<String> shared = new HashSet<>();
        for (Piece piece : pieces) {
            if (!holders.add(hostOf(piece))) {
                shared.add(hostOf(piece));
            }
        }
        boolean isExposed = false;
        for (String host : shared) {
            long spare = spare(
                    pieces.stream().filter(piece -> !hostOf(piece).equals(host)).toList());
            if (spare < 0 && spare(pieces) >= 0) {
                hosts.add(host);
                isExposed = true;
            }
        }
        exposed += isExposed ? 1 : 0;
    }

    private String hostOf(Piece piece) {
        return hostsByAddress.computeIfAbsent(piece.address(), hostOf);
    }

    /** Returns how many of the pieces are not needed; negative if the chunk cannot be read from them. */
    private static long spare(List<Piece> pieces) {
        long copies = pieces.stream().filter(piece -> piece.needed() == 1).count();
        return IntStream.of(4, 8)
                .mapToLong(needed -> pieces.stream()
                                .filter(piece -> piece.needed() == needed)
                                .map(Piece::part)
                                .distinct()
                                .count()
                        - needed)
                .reduce(copies - 1, Math::max);
    }
}
