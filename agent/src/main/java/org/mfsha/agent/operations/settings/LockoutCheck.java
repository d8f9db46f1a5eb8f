package org.mfsha.agent.operations.settings;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.wire.ClientList;
import org.mfsha.node.workers.Failures;

/**
 * The result of applying the {@link LockoutRule} to the mounts of the serving mfsmaster.
 *
 * @param report the text that follows the list of changes; empty if no mount is affected
 * @param refusal why the exports must not be applied without the operator's consent
 */
record LockoutCheck(Optional<String> report, Optional<String> refusal) {
    /** The result if no mount is affected. */
    static final LockoutCheck PASSED = new LockoutCheck(Optional.empty(), Optional.empty());

    /** Queries the serving mfsmaster. */
    interface Mounts {
        ClientList list() throws IOException;
    }

    /**
     * Runs the check.
     *
     * @param hasLeader without a leader, a failed query is only a warning, because the operator may be correcting the
     *     configuration that keeps mfsmaster from starting
     */
    static LockoutCheck run(LockoutRule rule, Mounts mounts, boolean hasLeader) {
        List<ClientList.Client> connected;
        try {
            connected = mounts.list().clients();
        } catch (IOException e) {
            return new LockoutCheck(
                    Optional.of(
                            "WARNING: could not check whether the new exports lock out mounts: " + Failures.message(e)),
                    hasLeader
                            ? Optional.of("refused, because mfsmaster did not list its mounts. Try again on the leader,"
                                    + " or add --allow-outage to accept that mounts may be locked out")
                            : Optional.empty());
        }
        List<LockoutRule.Loss> losses = rule.losses(connected);
        return losses.isEmpty()
                ? PASSED
                : new LockoutCheck(
                        Optional.of(LockoutRule.describe(losses)),
                        Optional.of(
                                "refused, because the new exports restrict " + losses.size() + " of " + connected.size()
                                        + " connected mounts. Correct mfsexports.cfg, unmount them,"
                                        + " or add --allow-outage"));
    }
}
