package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.Registration.Progress;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.MooseVersion;

/** Polls a model of the chunkservers as the agent does. All times are milliseconds since the takeover. */
final class SecondRegistrationTest {
    private static final long NEVER = Long.MAX_VALUE / 2;
    private static final long DELETIONS_END = 30_000;

    private final SecondRegistration second = new SecondRegistration(0);
    private final List<Server> servers = new ArrayList<>();
    private Registration registration = expecting(0);
    private Progress progress = Progress.NONE;
    private List<Deletion> unverifiable = List.of(Deletion.unrecorded(0));
    private boolean collected = true;
    private boolean surplus = true;
    private long now;
    private long lastWritableAt;
    private long longestWriteWait;

    private final class Server {
        final int number = servers.size() + 1;
        long period = 5_000;
        long registrationTime = 1_000;
        long connectsAt;
        boolean survivesReset;
        int resets;
        long absence;

        Server(long firstTimer) {
            connectsAt = firstTimer;
            servers.add(this);
        }

        boolean isConnected() {
            return now >= connectsAt;
        }

        boolean isRegistering() {
            return isConnected() && now < connectsAt + registrationTime;
        }

        long connection() {
            return Deletion.connectionOf(new byte[] {10, 0, 0, (byte) number}, survivesReset ? 0 : resets);
        }

        void reset() {
            assertThat(now - lastWritableAt).as("the quiet time").isGreaterThanOrEqualTo(200);
            resets++;
            if (!survivesReset) {
                connectsAt += Math.ceilDiv(now - connectsAt, period) * period;
                absence = connectsAt - now;
            }
        }

        Chunkserver listed() {
            return new Chunkserver("10.0.0." + number, 9422, new MooseVersion(4, 59, 2), isConnected(), false, true);
        }
    }

    private static Registration expecting(int count) {
        return new Registration(
                new Registration.Expectation(count, Set.of(), Duration.ofSeconds(6), Duration.ofMinutes(1)), 0);
    }

    private void poll() {
        long nanos = Duration.ofMillis(now).toNanos();
        long copies = servers.stream()
                .filter(Server::isConnected)
                .mapToLong(server -> Math.min(now - server.connectsAt, server.registrationTime))
                .sum();
        boolean registering = servers.stream().anyMatch(Server::isRegistering);
        registration.observe(
                new ChunkserverList(servers.stream().map(Server::listed).toList()),
                new ChunkProgress(copies, 1_000_000, 0, 0, registering, surplus),
                nanos);
        Set<Long> connections = new HashSet<>();
        servers.stream().filter(Server::isConnected).forEach(server -> connections.add(server.connection()));
        List<Long> due = second.advance(registration, collected, unverifiable, connections, nanos);
        servers.stream().filter(server -> due.contains(server.connection())).forEach(Server::reset);
        progress = registration.progress(nanos);
        if (progress.writable()) {
            longestWriteWait = Math.max(longestWriteWait, now > 20_000 ? now - lastWritableAt : 0);
            lastWritableAt = now;
        }
    }

    private void runUntil(long end) {
        while (now < end && !progress.finished()) {
            now += progress.writable() ? 100 : 10;
            poll();
        }
    }

    private void runUntilFinished() {
        runUntil(300_000);
        assertThat(progress.finished()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {1_000, 5_000})
    void fiftyChunkserversRegisterAgainAfterTheDeletionsAndAreAbsentForHalfASecond(long period) {
        for (int i = 0; i < 50; i++) {
            new Server(303 + i * 1_000L % period).period = period;
        }

        runUntilFinished();

        assertThat(servers).allSatisfy(server -> {
            assertThat(server.resets).isOne();
            assertThat(server.connectsAt).isBetween(DELETIONS_END, now - server.registrationTime);
            assertThat(server.absence).isLessThanOrEqualTo(500);
        });
        assertThat(now).isLessThan(DELETIONS_END + period + 1_000);
        assertThat(longestWriteWait).isLessThan(1_000);
        assertThat(second.verified()).containsExactlyElementsOf(unverifiable);
    }

    @Test
    void nothingIsResetOrAwaitedIfNoCopyIsSurplus() {
        var server = new Server(300);
        surplus = false;

        runUntilFinished();

        assertThat(now).isBetween(1_300L, 1_400L);
        assertThat(server.resets).isZero();
        assertThat(second.verified()).containsExactlyElementsOf(unverifiable);
    }

    @Test
    void absentChunkserverMayHaveTheCopyThatMakesAnotherOneSurplus() {
        registration = expecting(1);
        var present = new Server(300);
        new Server(NEVER);
        surplus = false;

        runUntilFinished();

        assertThat(present.resets).isOne();
        assertThat(now).isLessThan(32_000);
        assertThat(longestWriteWait).isLessThan(1_000);
    }

    @Test
    void chunkserverThatFirstConnectsAfterTheDeletionsIsNotReset() {
        var early = new Server(DELETIONS_END - 200);
        var late = new Server(DELETIONS_END + 200);

        runUntilFinished();

        assertThat(early.resets).isOne();
        assertThat(late.resets).isZero();
    }

    @Test
    void recordedDeletionResetsOnlyItsOwnHostEvenIfNoCopyIsSurplus() {
        var unreachable = new Server(300);
        var other = new Server(300);
        unverifiable = List.of(new Deletion(Deletion.connectionOf(new byte[] {10, 0, 0, 1}, 40_000), 7));
        surplus = false;

        runUntilFinished();

        assertThat(unreachable.resets).isOne();
        assertThat(other.resets).isZero();
        assertThat(second.verified()).containsExactlyElementsOf(unverifiable);
    }

    @Test
    void registrationWaitsForTheOtherNodesAndForTheFirstAnswerOfAChunkserver() {
        var server = new Server(300);
        collected = false;
        unverifiable = List.of();
        runUntil(3_000);
        collected = true;
        unverifiable = List.of(new Deletion(server.connection(), 7));
        runUntil(6_000);
        assertThat(progress.finished()).isFalse();

        unverifiable = List.of();
        runUntil(6_100);

        assertThat(progress.finished()).isTrue();
        assertThat(second.verified()).isEmpty();
    }

    @Test
    void chunkserverThatDoesNotReturnDelaysWritesAndChunkJobsForTheUsualTimeouts() {
        new Server(300);
        new Server(300).period = NEVER;

        runUntilFinished();

        assertThat(longestWriteWait).isBetween(6_000L, 6_500L);
        assertThat(now).isBetween(89_000L, 91_000L);
    }

    @Test
    void secondRegistrationThatTakesMinutesIsAwaited() {
        var server = new Server(300);
        server.registrationTime = 200_000;

        runUntilFinished();

        assertThat(now).isGreaterThanOrEqualTo(DELETIONS_END + server.registrationTime);
    }

    @Test
    void connectionThatSurvivesItsResetIsReportedAndVerifiesNothing() {
        var server = new Server(300);
        server.survivesReset = true;

        runUntilFinished();

        assertThat(server.resets).isOne();
        assertThat(now).isBetween(44_000L, 46_000L);
        assertThat(second.hasFailed()).isTrue();
        assertThat(second.verified()).isEmpty();
    }
}
