package org.mfsha.agent.standby.upkeep;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import org.mfsha.agent.master.InterposerVerdict;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.linux.BootClock;
import org.mfsha.node.installation.InterposerProbe.Failure;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Runs the interposer's self-test as soon as another mfsmaster is installed, and repeats it until it passes. If the
 * interposer does not work in the standby's mfsmaster, this class then requests a new process. The cause may have been
 * temporary, such as an overload or a missing file. Only {@link #problem} is thread-safe.
 *
 * @param reloads limits the replacements that do not help, because a standby can also lack the library for a reason
 *     that the self-test does not detect
 */
public record InterposerRepair(InterposerVerdict verdict, ReplicaLifecycle lifecycle, ReloadLimit reloads) {
    private static final Logger LOG = System.getLogger(InterposerRepair.class.getName());

    /** Makes one attempt if anything needs repair. Returns false if the self-test has still not passed. */
    public boolean attempt() throws InterruptedException {
        Optional<Standby> standby = lifecycle.state().ifHot();
        // An unverified standby also needs a new process if the program that has passed is not its own.
        boolean isDefective = (!verdict.needsRepetition()
                        && standby.flatMap(Standby::interposerBlocker).isPresent())
                || standby.flatMap(Standby::interposerDefect).isPresent();
        if (standby.isPresent() && !isDefective) {
            reloads.reset();
        }
        boolean replace = isDefective && reloads.allows(BootClock.nanos());
        if (!verdict.testIfReplaced() && (replace || verdict.needsRepetition())) {
            verdict.test();
        }
        boolean passed = !verdict.needsRepetition();
        if (replace && passed) {
            LOG.log(Level.INFO, "the self-test has passed, so the standby will be reloaded with the interposer");
            standby.orElseThrow().markSuperseded();
            reloads.reloaded(BootClock.nanos());
        }
        return passed;
    }

    /** Returns a problem if the interposer fails in the standby, or with the installed program. Does not block. */
    public Optional<Problem> problem() {
        return lifecycle
                .state()
                .ifHot()
                .flatMap(Standby::interposerDefect)
                .map(reason -> ProblemId.INTERPOSER_INACTIVE.local(
                        "the interposer is inactive, so this node cannot take over",
                        reason,
                        "correct that, and restart the agent"))
                .or(() -> verdict.latestFailure().map(Failure::problem))
                .or(verdict::problem);
    }
}
