package org.mfsha.agent.replication.upkeep;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import org.mfsha.agent.master.InterposerVerdict;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.replication.state.ReplicaLifecycle;
import org.mfsha.linux.BootClock;

/**
 * Repeats the interposer's self-test until it passes. If the standby's mfsmaster runs without the library, it then
 * requests a new process. The cause may have been temporary, such as an overload or a missing file. Not thread-safe.
 *
 * @param reloads limits the replacements that do not help, because a standby can also lack the library for a reason
 *     that the self-test does not detect
 */
public record InterposerRepair(InterposerVerdict verdict, ReplicaLifecycle lifecycle, ReloadLimit reloads) {
    private static final Logger LOG = System.getLogger(InterposerRepair.class.getName());

    /** Makes one attempt if anything needs repair. Returns false if the self-test has still not passed. */
    public boolean attempt() throws InterruptedException {
        Optional<Standby> standby = lifecycle.state().ifHot();
        if (standby.isPresent() && !standby.get().lacksInterposer()) {
            reloads.reset();
        }
        boolean replace = standby.filter(Standby::lacksInterposer).isPresent() && reloads.allows(BootClock.nanos());
        if (replace || verdict.needsRepetition()) {
            verdict.test();
        }
        boolean passed = !verdict.needsRepetition();
        if (replace && passed) {
            LOG.log(Level.INFO, "the self-test has passed, so the standby will be reloaded with the interposer");
            standby.get().markSuperseded();
            reloads.reloaded(BootClock.nanos());
        }
        return passed;
    }
}
