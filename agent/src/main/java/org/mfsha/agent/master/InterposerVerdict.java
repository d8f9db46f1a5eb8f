package org.mfsha.agent.master;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import org.mfsha.agent.master.InterposerProbe.Failure;
import org.mfsha.agent.master.MasterProgram.BinaryStamp;
import org.mfsha.agent.workers.Failures;

/**
 * Remembers the result of the {@link InterposerProbe} until the mfsmaster program changes.
 *
 * <p>After an inconclusive test, the library is used. The host is then the likely cause, and a leader cannot load the
 * library later. The test is reported as pending until a {@linkplain #repeatIfPending repetition} passes. Thread-safe.
 */
public final class InterposerVerdict {
    private static final Logger LOG = System.getLogger(InterposerVerdict.class.getName());

    private final MasterProgram program;
    private final SelfTest selfTest;
    private Optional<BinaryStamp> tested = Optional.empty();
    private Optional<Failure> failure = Optional.empty();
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
    synchronized Optional<Failure> failure() throws IOException, InterruptedException {
        Optional<BinaryStamp> stamp = Optional.of(program.stamp());
        if (!stamp.equals(tested)) {
            failure = Optional.empty();
            pending = Optional.empty();
            runSelfTest();
            tested = stamp;
        }
        return failure;
    }

    /** Repeats an inconclusive self-test. Blocks while it runs. */
    public synchronized void repeatIfPending() throws InterruptedException {
        if (pending.isPresent() && failure.isEmpty()) {
            runSelfTest();
            // A running mfsmaster keeps the library, so this remains a problem.
            failure.ifPresent(found -> pending = Optional.of(found.cause() + "; restart the agent"));
        }
    }

    private void runSelfTest() throws InterruptedException {
        try {
            failure = selfTest.run();
            pending = Optional.empty();
        } catch (IOException e) {
            pending = Optional.of(Failures.message(e));
            LOG.log(Level.WARNING, "{0}", problem().orElseThrow());
        }
    }

    /** Returns a message for the operator if the library is in use without a passed self-test. Does not block. */
    public Optional<String> problem() {
        return pending.map(reason -> "could not verify that the interposer holds mfsmaster's replies: " + reason);
    }
}
