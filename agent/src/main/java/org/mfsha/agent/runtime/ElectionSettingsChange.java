package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.node.storage.ElectionSettings;
import org.mfsha.node.storage.ElectionSettingsFile;

/**
 * Checks at startup that a change of the election settings in the configuration file is safe for this voter.
 *
 * <ul>
 *   <li>After this node's first vote, only {@code mfsha member} may change the voters. That command stores the
 *       membership in the voter state, which then overrides the file.
 *   <li>If the lease duration was reduced, this voter first waits for the longest lease it may have granted to expire.
 *       It must wait now, because the old duration is then overwritten.
 * </ul>
 */
final class ElectionSettingsChange {
    private static final Logger LOG = System.getLogger(ElectionSettingsChange.class.getName());

    private ElectionSettingsChange() {}

    /** Waits for a previously granted lease to expire. */
    interface Sleeper {
        void sleep(Duration duration) throws InterruptedException;
    }

    /**
     * Compares the election settings with those of the previous start. The node may vote once this method returns.
     *
     * @param marginMillis added to the wait for an earlier lease
     * @param voterState this node's persisted voter state
     * @param external whether an external failover manager elects the leader, which needs no quorum
     * @throws IOException if the node must not vote; the message states the cause and the remedy
     */
    static void check(
            ElectionSettingsFile file,
            ElectionSettings electionSettings,
            long marginMillis,
            VoterState voterState,
            boolean external,
            Sleeper sleeper)
            throws IOException, InterruptedException {
        ElectionSettings before = file.load().orElse(electionSettings);
        electionSettings.requireSafeChange(before, voterState, external);
        if (electionSettings.leaseMillis() < before.leaseMillis()) {
            Duration wait = Duration.ofMillis(before.leaseMillis() + marginMillis);
            LOG.log(
                    Level.INFO,
                    "LEASE_MILLIS was reduced from {0}: waiting {1} ms for earlier leases to expire",
                    before.leaseMillis(),
                    wait.toMillis());
            sleeper.sleep(wait);
        }
        file.save(electionSettings);
    }
}
