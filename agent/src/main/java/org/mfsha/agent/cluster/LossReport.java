package org.mfsha.agent.cluster;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RevertedChunks;
import org.mfsha.node.status.TakeoverRecord;

/**
 * Lists the losses of takeovers as problems until the operator has acknowledged them. A loss is listed again if it
 * turns out to be larger. Thread-safe.
 */
final class LossReport {
    private static final Logger LOG = System.getLogger(LossReport.class.getName());
    private static final String HEADER = "mfsha acknowledged-losses 1";
    private static final String ACKNOWLEDGE = "; then run `mfsha history --acknowledge` on this node";

    private final Path file;
    private volatile Set<String> acknowledged;

    /** @param key identifies the loss and its extent in the file */
    private record Loss(String key, Problem problem) {}

    /** Reads the acknowledgements. If they are damaged, all losses are listed again. */
    LossReport(Path dataPath) {
        this.file = dataPath.resolve("acknowledged-losses");
        this.acknowledged = read(file);
    }

    private static Set<String> read(Path file) {
        try {
            return Set.copyOf(DurableFile.read(file).orElse(List.of()));
        } catch (IOException e) {
            LOG.log(Level.WARNING, "listing all losses again: {0}", e.getMessage());
            return Set.of();
        }
    }

    /** Returns the losses of these takeovers that are not acknowledged. Does not block. */
    List<Problem> problems(List<TakeoverRecord> takeovers) {
        return unacknowledged(takeovers)
                .map(problem -> problem.withRemedy(problem.remedy() + ACKNOWLEDGE))
                .toList();
    }

    private Stream<Problem> unacknowledged(List<TakeoverRecord> takeovers) {
        return losses(takeovers)
                .filter(loss -> !acknowledged.contains(loss.key()))
                .map(Loss::problem);
    }

    /** Durably acknowledges all losses of these takeovers, and returns those that were still listed. */
    synchronized List<Problem> acknowledge(List<TakeoverRecord> takeovers) throws IOException {
        List<Problem> listed = unacknowledged(takeovers).toList();
        List<String> lines = Stream.concat(Stream.of(HEADER), losses(takeovers).map(Loss::key))
                .toList();
        DurableFile.rewrite(file, lines);
        acknowledged = Set.copyOf(lines);
        return listed;
    }

    private static Stream<Loss> losses(List<TakeoverRecord> takeovers) {
        return takeovers.stream()
                .flatMap(takeover -> Stream.concat(lostChanges(takeover).stream(), revertedChunks(takeover).stream()));
    }

    /** If the leader had all acknowledged entries, the lost ones concern no client. */
    private static Optional<Loss> lostChanges(TakeoverRecord takeover) {
        long epoch = takeover.epoch();
        long count = takeover.lostCount();
        String key = "changes " + epoch + " " + count;
        if (count > 0 && !takeover.hasAllAcked()) {
            return Optional.of(new Loss(
                    key,
                    ProblemId.CHANGES_LOST.problem(
                            Problem.CLUSTER,
                            count + (count == 1 ? " changelog entry was" : " changelog entries were")
                                    + " lost in the takeover of epoch " + epoch,
                            "run `mfsha history --lost " + epoch + "` for details")));
        }
        if (takeover.wasStartedWithoutProof()) { // The host with the entries may never return.
            return Optional.of(new Loss(
                    key,
                    ProblemId.CHANGES_LOST.problem(
                            Problem.CLUSTER,
                            "the last changes before the takeover of epoch " + epoch + " may have been lost",
                            "check the files that were written last")));
        }
        return Optional.empty();
    }

    private static Optional<Loss> revertedChunks(TakeoverRecord takeover) {
        return takeover.reverted()
                .filter(RevertedChunks::mayLackWrites)
                .map(chunks -> new Loss(
                        "chunks " + takeover.epoch() + " " + (chunks.count() - chunks.harmless()),
                        ProblemId.CHUNKS_REVERTED.problem(
                                Problem.CLUSTER,
                                chunks.warning(takeover.leader()),
                                "check these files, or restore them from a backup")));
    }
}
