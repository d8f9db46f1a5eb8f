package org.mfsha.agent.master;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import org.mfsha.agent.master.InterposerProbe.Failure;
import org.mfsha.agent.master.MasterProgram.BinaryStamp;
import org.mfsha.agent.status.Problem;
import org.mfsha.agent.status.ProblemId;
import org.mfsha.agent.workers.Failures;

/**
 * Remembers the latest result of the {@link InterposerProbe} for the installed mfsmaster program.
 *
 * <p>If the first test is inconclusive, the library is used. The host is then the likely cause, and a leader cannot
 * load the library later. The test is reported as pending until a {@linkplain #test repetition} passes. Thread-safe.
 */
public final class InterposerVerdict {
    private static final Logger LOG = System.getLogger(InterposerVerdict.class.getName());

    private final MasterProgram program;
    private final SelfTest selfTest;
    private volatile Optional<BinaryStamp> tested = Optional.empty();
    private volatile Optional<Failure> failure = Optional.empty();
    private volatile Optional<String> pending = Optional.empty();

    /** See {@link InterposerProbe#run}. */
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

    /** Returns whether the installed program has been tested, and would get the library. Runs no self-test. */
    public boolean acceptsInstalledProgram() {
        try {
            return tested.equals(Optional.of(program.stamp())) && failure.isEmpty();
        } catch (IOException _) {
            return false; // The program could not be started either.
        }
    }

    /** Returns the failure of the latest self-test. Does not block. */
    public Optional<Failure> latestFailure() {
        return failure;
    }

    /** Returns that failure if an earlier test was inconclusive, so that an mfsmaster may be using the library. */
    public Optional<Failure> lateFailure() {
        return pending.isPresent() ? failure : Optional.empty();
    }

    /** Returns whether the latest self-test has failed or was inconclusive. Does not block. */
    public boolean needsRepetition() {
        return failure.isPresent() || pending.isPresent();
    }

    /** Runs the self-test, which can take many seconds. An inconclusive one does not replace an earlier failure. */
    public synchronized void test() throws InterruptedException {
        try {
            failure = selfTest.run();
            // Only a pass ends the report, because an mfsmaster already runs with the library that has just failed.
            pending = pending.flatMap(_ -> failure).map(found -> found.cause());
        } catch (IOException e) {
            if (!needsRepetition()) {
                pending = Optional.of(Failures.message(e));
                LOG.log(Level.WARNING, "{0}", problem().orElseThrow().message());
            }
        }
    }

    /** Returns a problem if the library is in use without a passed self-test. Does not block. */
    public Optional<Problem> problem() {
        return pending.map(reason -> ProblemId.INTERPOSER_UNVERIFIED.local(
                "could not verify that the interposer holds mfsmaster's replies",
                reason,
                "correct that, and restart the agent if the problem remains"));
    }
}
