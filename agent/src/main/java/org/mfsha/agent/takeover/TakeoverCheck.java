package org.mfsha.agent.takeover;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.node.checks.ResourceProbes;

/**
 * Tests whether the host would give a takeover its files, descriptors and threads. A standby replicates without
 * acquiring any of these, so it would not notice a shortage. The amounts have no large margin, because a failed test
 * also prevents the last possible takeover. Thread-safe.
 */
public final class TakeoverCheck {
    /** The takeover marker, the leader log, the history, and the temporary file of one replacement at a time. */
    private static final int FILES = 4;

    private static final int DESCRIPTORS = 32;

    /** The platform threads of the leader's tasks and of the recovery, and one run of nft. */
    private static final int THREADS = 16;

    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Duration INTERVAL_AFTER_FAILURE = Duration.ofSeconds(1);
    private static final Duration BLOCKED_AFTER = Duration.ofSeconds(10);

    private final Path dataPath;
    private final Duration blockedAfter;
    private volatile Optional<String> failure = Optional.empty();
    private volatile OptionalLong writingSince = OptionalLong.empty();

    /** Creates the check for a node with the given DATA_PATH. */
    public TakeoverCheck(Path dataPath) {
        this(dataPath, BLOCKED_AFTER);
    }

    TakeoverCheck(Path dataPath, Duration blockedAfter) {
        this.dataPath = dataPath;
        this.blockedAfter = blockedAfter;
    }

    /**
     * Repeats the test on a new thread until {@code stop} is released.
     *
     * @param isLeader suspends the test, which must not compete with a takeover or a serving mfsmaster
     */
    public void repeat(BooleanSupplier isLeader, CountDownLatch stop) throws InterruptedException {
        Duration delay;
        do {
            if (!isLeader.getAsBoolean()) {
                run();
            }
            delay = failure.isEmpty() ? INTERVAL : INTERVAL_AFTER_FAILURE;
        } while (!stop.await(delay.toMillis(), TimeUnit.MILLISECONDS));
    }

    void run() {
        try {
            ResourceProbes.openDescriptors(DESCRIPTORS);
            ResourceProbes.startThreads(THREADS);
            writingSince = OptionalLong.of(System.nanoTime());
            ResourceProbes.createFiles(dataPath, FILES);
            failure = Optional.empty();
        } catch (IOException e) {
            failure = Optional.of("its agent " + e.getMessage());
        } finally {
            writingSince = OptionalLong.empty();
        }
    }

    /** Returns why a takeover would fail, if it would. Does not block. */
    public Optional<Condition> condition() {
        long now = System.nanoTime();
        boolean blocked = now - writingSince.orElse(now) > blockedAfter.toNanos();
        String silent = "its disk does not respond: check the storage that holds DATA_PATH (" + dataPath + ")";
        return (blocked ? Optional.of(silent) : failure).map(message -> new Condition(Reason.NO_RESOURCES, message));
    }
}
