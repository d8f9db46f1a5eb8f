package org.mfsha.lab.cli;

import org.mfsha.lab.Layout;
import org.mfsha.lab.LostChunk;
import org.mfsha.lab.SiteHistory;
import org.mfsha.lab.SmallSite;
import picocli.CommandLine.Option;

/** The options of {@code bin/lab up} that describe a {@link SmallSite}. */
final class SiteOptions {
    @Option(
            names = "--layout",
            required = true,
            description = "PAIR or TRIO: two or three candidates are also the chunkservers, and have a mount."
                    + " Replaces --candidates, --witnesses and --chunkservers")
    Layout layout;

    @Option(names = "--copies", paramLabel = "N", description = "copies of each chunk (default: 2)")
    int copies = 2;

    @Option(names = "--chunkservers-per-host", paramLabel = "N", description = "one for each disk (default: 1)")
    int chunkserversPerHost = 1;

    @Option(names = "--retired-chunkserver", description = "mfsmaster lists a chunkserver that no longer exists")
    boolean retiredChunkserver;

    @Option(names = "--private-network", description = "the agents have a second network")
    boolean privateNetwork;

    @Option(names = "--delay", paramLabel = "MILLIS", description = "delay of the links of m2, in each direction")
    int delayMillis;

    @Option(names = "--drained-chunkserver", description = "a further chunkserver has only a disk marked for removal")
    boolean drainedChunkserver;

    @Option(names = "--lost-chunk", description = "the file " + LostChunk.FILE + " has lost both copies")
    boolean lostChunk;

    @Option(names = "--mixed-goals", description = "a few files have other goals than --copies")
    boolean mixedGoals;

    SmallSite site() {
        return new SmallSite(
                copies,
                chunkserversPerHost,
                retiredChunkserver,
                privateNetwork,
                delayMillis,
                new SiteHistory(drainedChunkserver, lostChunk, mixedGoals));
    }
}
