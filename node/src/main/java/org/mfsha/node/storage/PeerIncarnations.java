package org.mfsha.node.storage;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Remembers the highest {@link IncarnationNumber} of each peer that has accepted an epoch, also after its removal.
 * Agents recognize the old disk of a replaced node by its lower number. The leader must therefore not add a replacement
 * whose number is lower still, which happens if either host's clock was wrong. Thread-safe.
 */
public final class PeerIncarnations {
    private static final Logger LOG = System.getLogger(PeerIncarnations.class.getName());

    /** A replacement's number must be this much higher, because the old disk may start again. */
    private static final long UNSEEN_STARTS = 1_000;

    private final Path file;
    private final Map<String, Long> highest = new ConcurrentHashMap<>();

    /** Loads the saved numbers. A damaged file is only logged, because the node can vote and serve without it. */
    public PeerIncarnations(Path dataPath) {
        this.file = dataPath.resolve("peer-sessions");
        try {
            for (String line : DurableFile.read(file).orElse(List.of())) {
                int space = line.indexOf(' ');
                highest.put(line.substring(0, space), Long.valueOf(line.substring(space + 1)));
            }
        } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
            LOG.log(Level.WARNING, "could not read {0}; the agent will write it again: {1}", file, e.getMessage());
        }
    }

    /** Records a number in memory, and returns whether the caller must {@link #save}. */
    public boolean raise(String peer, long number) {
        boolean higher = number > highest.getOrDefault(peer, 0L);
        highest.merge(peer, number, Math::max);
        return higher;
    }

    /** Writes and fsyncs the numbers. A failure is logged. */
    public synchronized void save() {
        List<String> lines = highest.keySet().stream()
                .map(peer -> peer + " " + highest.get(peer))
                .toList();
        try {
            DurableFile.rewrite(file, lines);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not write {0}: {1}", file, e.getMessage());
        }
    }

    /**
     * Returns whether all other known disks of a node's name have lower numbers.
     *
     * @param established whether the node has accepted an epoch, so that the recorded number may be its own
     */
    public boolean isNewest(String peer, long number, boolean established) {
        Long known = highest.get(peer);
        return known == null || number >= known + (established ? 0 : UNSEEN_STARTS);
    }
}
