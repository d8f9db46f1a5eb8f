package org.mfsha.agent.master;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.mfsha.node.installation.InterposerProbe.Failure;
import org.mfsha.node.installation.MasterProgram;
import org.mfsha.node.installation.MasterProgram.BinaryStamp;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;

/**
 * Remembers the latest result of the {@code InterposerProbe} for the installed mfsmaster program.
 *
 * <p>If the first test is inconclusive, the host is the likely cause. mfsmaster then gets the library, so that it need
 * not load its metadata again, but may serve only when a {@linkplain #test repetition} has passed. Thread-safe.
 */
public final class InterposerVerdict {
    private static final Logger LOG = System.getLogger(InterposerVerdict.class.getName());

    private final MasterProgram program;
    private final SelfTest selfTest;
    private volatile Optional<BinaryStamp> tested = Optional.empty();
    private volatile Optional<Failure> failure = Optional.empty();
    private volatile Optional<String> pending = Optional.empty();

    /** Each program has its own flag, because a running mfsmaster keeps its program when another one is installed. */
    private volatile AtomicBoolean hasPassed = new AtomicBoolean();

    /** See {@code InterposerProbe#run}. */
    interface SelfTest {
        Optional<Failure> run() throws IOException, InterruptedException;
    }

    InterposerVerdict(MasterProgram program, SelfTest selfTest) {
        this.program = program;
        this.selfTest = selfTest;
    }

    /** Returns why a new mfsmaster must run without the library. Runs the self-test first if the program is new. */
    Optional<Failure> failure() throws IOException, InterruptedException {
        if (!tested.equals(Optional.of(program.stamp()))) {
            testNewProgram();
        }
        return failure;
    }

    private synchronized void testNewProgram() throws IOException, InterruptedException {
        Optional<BinaryStamp> stamp = Optional.of(program.stamp());
        if (!stamp.equals(tested)) {
            failure = Optional.empty();
            pending = Optional.empty();
            hasPassed = new AtomicBoolean();
            test();
            tested = stamp;
        }
    }

    /** Runs the self-test if another program has been installed since the last one. Returns whether it has done so. */
    public boolean testIfReplaced() throws InterruptedException {
        try {
            if (tested.isEmpty() || tested.equals(Optional.of(program.stamp()))) {
                return false;
            }
            testNewProgram();
            return true;
        } catch (IOException _) {
            return false; // The package is being installed or removed. The next call tests the result.
        }
    }

    /** Returns whether the installed program has passed its latest self-test. Runs no self-test. */
    public boolean acceptsInstalledProgram() {
        try {
            return tested.equals(Optional.of(program.stamp())) && !needsRepetition();
        } catch (IOException _) {
            return false; // The program could not be started either.
        }
    }

    /** Returns a live view of whether the program of the last {@link #failure} call has ever passed. */
    BooleanSupplier verification() {
        return hasPassed::get;
    }

    /** Returns the failure of the latest self-test. Does not block. */
    public Optional<Failure> latestFailure() {
        return failure;
    }

    /** Returns whether the latest self-test has failed or was inconclusive. Does not block. */
    public boolean needsRepetition() {
        return failure.isPresent() || pending.isPresent();
    }

    /** Runs the self-test, which can take many seconds. An inconclusive one does not replace an earlier failure. */
    public synchronized void test() throws InterruptedException {
        try {
            failure = selfTest.run();
            pending = Optional.empty();
            if (failure.isEmpty()) {
                hasPassed.set(true);
            }
        } catch (IOException e) {
            if (!needsRepetition()) {
                pending = Optional.of(Failures.message(e));
                LOG.log(Level.WARNING, "{0}", problem().orElseThrow().message());
            }
        }
    }

    /** Returns a problem while the self-test is inconclusive. Does not block. */
    public Optional<Problem> problem() {
        return pending.map(reason -> ProblemId.INTERPOSER_UNVERIFIED.local(
                "could not verify that the interposer holds the replies of the installed mfsmaster, so it cannot serve",
                reason,
                "correct that, and restart the agent if the problem remains"));
    }
}
