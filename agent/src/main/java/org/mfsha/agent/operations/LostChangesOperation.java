package org.mfsha.agent.operations;

import java.io.IOException;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.LostChangeList;
import org.mfsha.node.status.TakeoverRecord;

/** Lists the changelog entries that were lost in a takeover, in pages of several thousand. Thread-safe. */
public final class LostChangesOperation implements Operation<Api.LostChanges, LostChangeList> {
    private static final int PAGE_SIZE = 5_000;

    private final String self;
    private final TakeoverHistory history;

    /** @param self this node's name */
    public LostChangesOperation(String self, TakeoverHistory history) {
        this.self = self;
        this.history = history;
    }

    @Override
    public LostChangeList run(Api.LostChanges request, Caller caller) throws OperationException {
        long epoch = request.epoch();
        TakeoverRecord takeover = history.withLossesOf(epoch)
                .orElseThrow(() -> new OperationException(self + " has no record of a takeover in epoch " + epoch
                        + "; `mfsha history` lists the known takeovers"));
        if (takeover.lostCount() == 0) {
            throw new OperationException(noLossMessage(takeover));
        }
        try {
            return new LostChangeList(
                    epoch,
                    takeover.leader(),
                    takeover.previousLeader(),
                    takeover.lostCount(),
                    history.lostEntries(epoch, request.from(), PAGE_SIZE));
        } catch (IOException | IllegalArgumentException e) {
            throw new OperationException(
                    "could not read the lost changelog entries of epoch " + epoch + ": " + e.getMessage());
        }
    }

    private String noLossMessage(TakeoverRecord takeover) {
        String advice = takeover.previousLeader()
                .filter(previous -> !previous.equals(self))
                .map(previous -> "; entries that only " + previous
                        + " had are recorded on that node: run this command on " + previous + " once it has rejoined")
                .orElse("");
        return self + " has no record of changelog entries lost in the takeover of epoch " + takeover.epoch() + advice;
    }
}
