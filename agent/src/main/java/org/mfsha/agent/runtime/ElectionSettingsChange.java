package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import org.mfsha.agent.storage.ElectionSettings;
import org.mfsha.agent.storage.ElectionSettingsFile;
import org.mfsha.core.MemberSet;
import org.mfsha.core.protocol.Action.VoterState;

/**
 * Checks at startup that a change of the election settings in the configuration file is safe for this voter.
 *
 * <p>Membership changes made with {@code mfsha member} need no check, because they are part of the voter state. If the
 * operator edits the membership or the lease duration by hand, the nodes are restarted one at a time, so old and new
 * settings are in use at the same time. These rules apply:
 *
 * <ul>
 *   <li>Every quorum of the new voters must intersect every quorum of the old voters, so voters are added or removed
 *       one at a time.
 *   <li>The membership must not change while this voter takes part in a pause. The paused leader may serve without
 *       renewing its lease, and a new voter would not know that.
 *   <li>If the lease duration was reduced, this voter first waits for the longest lease it may have granted to expire.
 *       It must wait now, because the old duration is then overwritten.
 * </ul>
 *
 * <p>Not thread-safe.
 */
final class ElectionSettingsChange {
    private static final Logger LOG = System.getLogger(ElectionSettingsChange.class.getName());

    private final ElectionSettingsFile file;
    private final ElectionSettings electionSettings;
    private final long epochAtStart;
    private boolean votersCommitted;

    private ElectionSettingsChange(
            ElectionSettingsFile file, ElectionSettings electionSettings, long epochAtStart, boolean votersCommitted) {
        this.file = file;
        this.electionSettings = electionSettings;
        this.epochAtStart = epochAtStart;
        this.votersCommitted = votersCommitted;
    }

    /** Waits for a previously granted lease to expire. */
    interface Sleeper {
        void sleep(Duration duration) throws InterruptedException;
    }

    /**
     * Compares the election settings with those of the previous start. The node may vote once this method returns.
     *
     * @param marginMillis added to the wait for an earlier lease
     * @param voterState this node's persisted voter state
     * @throws IOException if the node must not vote; the message states the cause and the remedy
     */
    static ElectionSettingsChange check(
            ElectionSettingsFile file,
            ElectionSettings electionSettings,
            long marginMillis,
            VoterState voterState,
            Sleeper sleeper)
            throws IOException, InterruptedException {
        ElectionSettings before = file.load().orElse(electionSettings);
        boolean changedOnline = !voterState.memberSet().equals(MemberSet.CONFIGURED);
        if (!changedOnline && !electionSettings.overlaps(before)) {
            throw new IOException("the voters changed from [" + String.join(", ", before.voters()) + "] to ["
                    + String.join(", ", electionSettings.voters())
                    + "]: nodes with the old and the new membership could elect two leaders. Add or remove one node at a time, and restart every agent after each change. Alternatively, stop all agents, remove "
                    + file.path() + " on every node, then start the agents");
        }
        if (!changedOnline
                && voterState.pause().durationNanos() > 0
                && !electionSettings.voters().equals(before.voters())) {
            throw new IOException(
                    "the voters changed from [" + String.join(", ", before.voters()) + "] to ["
                            + String.join(", ", electionSettings.voters()) + "] during a pause ("
                            + voterState.pause().note()
                            + "): the paused leader may serve without renewing its lease, and new voters would not know that. Start the agent with the old membership, run `mfsha resume` or wait for the pause to expire, then change the membership");
        }
        if (electionSettings.leaseMillis() < before.leaseMillis()) {
            Duration wait = Duration.ofMillis(before.leaseMillis() + marginMillis);
            LOG.log(
                    Level.INFO,
                    "LEASE_MILLIS was reduced from {0}: waiting {1} ms for earlier leases to expire",
                    before.leaseMillis(),
                    wait.toMillis());
            sleeper.sleep(wait);
        }
        // Keep the old voters on record until a quorum of the new voters has accepted an epoch.
        file.save(new ElectionSettings(before.voters(), electionSettings.leaseMillis()));
        long epoch = voterState.accepted().epoch();
        return new ElectionSettingsChange(
                file, electionSettings, epoch, electionSettings.voters().equals(before.voters()));
    }

    /** Persists the new voters when this node accepts its first new epoch after startup. */
    void onEpochAccepted(long epoch) throws IOException {
        if (!votersCommitted && epoch > epochAtStart) {
            file.save(electionSettings);
            votersCommitted = true;
        }
    }
}
