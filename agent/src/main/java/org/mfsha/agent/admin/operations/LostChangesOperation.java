package org.mfsha.agent.admin.operations;

import java.io.IOException;
import java.util.Map;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.cluster.status.LostChangeList;
import org.mfsha.agent.cluster.status.RecordJson;
import org.mfsha.agent.cluster.status.TakeoverRecord;

/** Lists the changelog entries that were lost in a takeover, in pages of several thousand. Thread-safe. */
public final class LostChangesOperation {
    private static final int PAGE_SIZE = 5_000;

    private final String self;
    private final TakeoverHistory history;

    /** @param self this node's name */
    public LostChangesOperation(String self, TakeoverHistory history) {
        this.self = self;
        this.history = history;
    }

    /**
     * Returns one page, as a {@link LostChangeList} in JSON form.
     *
     * @param arguments {@code epoch}, and {@code from}, the number of entries to skip
     */
    public Map<String, Object> run(Map<String, Object> arguments) throws OperationException {
        long epoch = number(arguments, "epoch");
        TakeoverRecord takeover = history.of(epoch)
                .orElseThrow(() -> new OperationException(self + " has no record of a takeover in epoch " + epoch
                        + "; `mfsha history` lists the known takeovers"));
        if (takeover.lostCount() == 0) {
            throw new OperationException(noLossMessage(takeover));
        }
        try {
            return RecordJson.toMap(new LostChangeList(
                    epoch,
                    takeover.leader(),
                    takeover.previousLeader(),
                    takeover.lostCount(),
                    history.lostEntries(epoch, number(arguments, "from"), PAGE_SIZE)));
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

    private static long number(Map<String, Object> arguments, String name) throws OperationException {
        return switch (arguments.getOrDefault(name, 0)) {
            case Number number when number.longValue() >= 0 -> number.longValue();
            case Object other -> throw new OperationException("invalid number for " + name + ": " + other);
        };
    }
}
