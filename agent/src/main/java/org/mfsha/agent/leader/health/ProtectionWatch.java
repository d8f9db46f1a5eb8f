package org.mfsha.agent.leader.health;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.StepDown;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.core.replica.StepDownPolicy.Cause;
import org.mfsha.linux.BootClock;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Requests a switchover when a protection of the clients keeps failing. The protection itself repeats its attempts, and
 * keeps back whatever depends on it. Only {@link #problems} may be called by another thread.
 */
public final class ProtectionWatch implements LeaderTask {
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** The time that a protection gets for its own attempts. */
    static final Duration GRACE = Duration.ofSeconds(5);

    private final Supplier<Optional<Failure>> source;
    private final Switchover switchover;
    private final LongSupplier clock;
    private OptionalLong failingSince = OptionalLong.empty();
    private volatile List<Problem> problems = List.of();

    /**
     * A protection that does not work at the moment.
     *
     * @param blocksClients whether clients wait for it
     */
    public record Failure(String description, boolean blocksClients) {}

    /** See {@link StepDown#reportImpaired}. */
    interface Switchover {
        Optional<String> request(Duration lasted, String description);
    }

    ProtectionWatch(Supplier<Optional<Failure>> source, Switchover switchover, LongSupplier clock) {
        this.source = source;
        this.switchover = switchover;
        this.clock = clock;
    }

    /** Returns a task that polls the source, which must not block. */
    public static ProtectionWatch of(Supplier<Optional<Failure>> source, StepDown stepDown) {
        return new ProtectionWatch(
                source,
                (lasted, description) ->
                        stepDown.reportImpaired(Cause.PROTECTION_FAILED, Optional.empty(), lasted, description),
                BootClock::nanos);
    }

    @Override
    public Duration begin() {
        return INTERVAL;
    }

    @Override
    public Optional<Duration> runRound() {
        long now = clock.getAsLong();
        Optional<Failure> failure = source.get();
        failingSince = failure.isPresent() ? OptionalLong.of(failingSince.orElse(now)) : OptionalLong.empty();
        Duration lasted = Duration.ofNanos(now - failingSince.orElse(now));
        problems = failure.isPresent() && lasted.compareTo(GRACE) >= 0 ? escalate(failure.get(), lasted) : List.of();
        return Optional.of(INTERVAL);
    }

    private List<Problem> escalate(Failure failure, Duration lasted) {
        Optional<String> refusal = switchover.request(lasted, failure.description());
        if (!failure.blocksClients()) {
            return List.of();
        }
        return List.of(ProblemId.CLIENTS_BLOCKED.local(
                "clients wait, because " + failure.description(),
                refusal.map(reason -> "a switchover could end that, but " + reason)
                        .orElse("the leader switches over"),
                "correct that, or restore a standby"));
    }

    @Override
    public List<Problem> problems() {
        return problems;
    }
}
