package org.mfsha.moosefs.recovery.resends;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.appendChunks;
import static org.mfsha.moosefs.recovery.ClientPackets.lookup;
import static org.mfsha.moosefs.recovery.ClientPackets.onName;
import static org.mfsha.moosefs.recovery.ClientPackets.rename;
import static org.mfsha.moosefs.recovery.ClientPackets.status;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.Effect.Append;
import org.mfsha.moosefs.takeover.clients.Effect.Exchange;
import org.mfsha.moosefs.takeover.clients.Effect.Name;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.wire.Packet;

/** Tests {@link UnrecordedOperations} through the policy. All sessions have mounted the directory with inode 9. */
final class UnrecordedOperationsTest {
    private static final int ENOENT = 3;
    private static final int EIO = 22;
    private static final int UNLINK = 420;

    private final Scenario scenario = scenario();

    private static Scenario scenario() {
        var changes = new UnansweredChanges(
                List.of(),
                Set.of(new Exchange(new Name(9, "a"), new Name(9, "b")), new Append(5, 6)),
                Map.of(1L, 9L, 2L, 9L));
        var inherited = new InheritedState(List.of(), List.of(), Set.of(), (_, _) -> false, changes, Map.of());
        return new Scenario(inherited, true, Duration.ofMillis(600));
    }

    private static Packet exchange(int id) {
        return rename(id, "a", "b", 1);
    }

    private static void assertFails(Mount mount, Packet request, int status) {
        mount.assertDelayed(request);
        mount.assertClientReceived(status(request.type(), Messages.id(request), status));
    }

    @Test
    void failsLoggedExchangeOnceAndReportsIt() {
        Mount mount = scenario.reconnect(1);

        assertFails(mount, exchange(1), EIO);
        mount.assertForwarded(exchange(2));

        assertFails(scenario.reconnect(2), exchange(1), EIO);
        assertThat(scenario.policy.resendReport(scenario.now).failed())
                .hasSize(2)
                .startsWith(new ResendReport.Failure("exchange in inode 9 by session 1", "with a name in inode 9"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void failsLoggedAppendOnceForEachThread(boolean withSlice) {
        Mount mount = scenario.reconnect(1);

        assertFails(mount, appendChunks(1, 5, 6, withSlice), EIO);
        assertFails(mount, appendChunks(2, 5, 6, withSlice), EIO);
        mount.assertForwarded(appendChunks(1, 5, 6, withSlice));
    }

    @Test
    void forwardsRequestsThatTheChangelogDoesNotShow() {
        Mount mount = scenario.reconnect(1);

        mount.assertForwarded(rename(1, "a", "c", 1));
        mount.assertForwarded(rename(2, "a", "b", 0));
        mount.assertForwarded(appendChunks(3, 6, 5, true));
        mount.assertForwarded(onName(UNLINK, 4, "a"));
        mount.assertForwarded(new Packet(424, new byte[] {0, 0, 0, 5, 0}));
    }

    @Test
    void forwardsExchangeOfThreadThatHasSentAnotherRequest() {
        Mount mount = scenario.reconnect(1);
        mount.assertForwarded(lookup(1, "other"));
        mount.assertDelivered(status(406, 1, ENOENT));

        mount.assertForwarded(exchange(1));
    }

    @Test
    void delaysLookupSoThatTheNewExchangeAfterItDoesNotFail() {
        Mount mount = scenario.reconnect(1);
        mount.assertDelayed(lookup(1, "b"));

        scenario.advance(700);

        mount.assertMasterReceived(lookup(1, "b"));
        mount.assertForwarded(exchange(2));
    }

    /** The kernel revalidates a name for {@code stat} while an exchange holds the directory's lock. */
    @Test
    void failsResentExchangeThatALookupHasOvertaken() {
        Mount mount = scenario.reconnect(1);
        mount.assertDelayed(lookup(1, "b"));

        assertFails(mount, exchange(2), EIO);
    }

    @Test
    void forwardsLookupOfNameWhoseExchangeWouldNotFail() {
        scenario.reconnect(1).assertForwarded(lookup(1, "c"));

        scenario.restartWithRepliesDelivered();
        scenario.reconnect(2).assertForwarded(lookup(1, "b"));
    }

    @Test
    void forwardsExchangeAfterTheTimeForResends() {
        Mount mount = scenario.reconnect(1);
        scenario.advance(700);

        mount.assertForwarded(exchange(1));
    }

    @Test
    void failsExchangeThatHeldRepliesHaveDelayed() {
        Mount mount = scenario.reconnect(1);
        scenario.now += Duration.ofSeconds(5).toNanos();
        scenario.policy.suspended(Duration.ofSeconds(5), scenario.now);

        assertFails(mount, exchange(1), EIO);
    }

    @Test
    void failsExchangeAgainOnNewConnectionBecauseTheErrorMayHaveBeenLost() {
        Mount mount = scenario.reconnect(1);
        assertFails(mount, exchange(1), EIO);
        scenario.policy.close(mount.client, scenario.now);

        assertFails(scenario.reconnect(1), exchange(1), EIO);
    }

    @Test
    void switchoverFailsOnlyRequestsOfMountThatReconnectsLate() {
        scenario.restartWithRepliesDelivered();
        Mount prompt = scenario.reconnect(1);
        prompt.assertForwarded(exchange(1));

        scenario.advance(2_000);
        assertFails(scenario.reconnect(2), exchange(1), EIO);
    }

    @Test
    void aLateSuspensionDoesNotMakeNewRequestsFail() {
        Mount mount = scenario.reconnect(1);
        scenario.advance(5_000);
        scenario.policy.suspended(Duration.ofMillis(310), scenario.now);

        mount.assertForwarded(exchange(1));
    }

    @Test
    void awaitsTheResendsOfAMountWithoutOpenFilesThatHasReconnected() {
        var late = new Scenario(Scenario.inherited(Map.of()), true, Duration.ofMinutes(1));
        late.registration(Scenario.FINISHED);
        late.reconnect(3);

        late.advance(5_000);
        assertThat(late.policy.isRecovered(late.now)).isFalse();
        late.advance(2_000);
        assertThat(late.policy.isRecovered(late.now)).isTrue();
    }
}
