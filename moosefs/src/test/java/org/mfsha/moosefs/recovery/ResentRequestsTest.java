package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.appendChunks;
import static org.mfsha.moosefs.recovery.ClientPackets.lookup;
import static org.mfsha.moosefs.recovery.ClientPackets.onName;
import static org.mfsha.moosefs.recovery.ClientPackets.onSourceAndName;
import static org.mfsha.moosefs.recovery.ClientPackets.rename;
import static org.mfsha.moosefs.recovery.ClientPackets.status;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.RecentChanges;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Append;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Exchange;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Name;
import org.mfsha.moosefs.wire.Packet;

/** Tests {@link ResentRequests} through the policy. All sessions have mounted the directory with inode 9. */
final class ResentRequestsTest {
    private static final int ENOENT = 3;
    private static final int EIO = 22;
    private static final int UNLINK = 420;

    private Scenario scenario = scenario(true);

    private static Scenario scenario(boolean complete) {
        var changes = new RecentChanges(
                Set.of(new Exchange(new Name(9, "a"), new Name(9, "b")), new Append(5, 6)),
                complete,
                Set.of(1L, 2L),
                Map.of(new Name(9, "gone"), OptionalLong.empty(), new Name(9, "lock"), OptionalLong.of(2)),
                (session, _) -> session == 4,
                Map.of(1L, 9L, 2L, 9L, 3L, 9L, 4L, 9L),
                List.of());
        var inherited =
                new InheritedState(List.of(), List.of(), Set.of(), (_, _) -> false, Map.of(), changes, Map.of());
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
                .startsWith(new ResendReport.Failure("exchange in inode 9 by session 1", "a with b in inode 9"));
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
        mount.assertForwarded(onName(UNLINK, 4, "other"));
        mount.assertForwarded(new Packet(424, new byte[] {0, 0, 0, 5, 0}));
    }

    @Test
    void failsAnyExchangeIfTheChangelogIsTooShort() {
        scenario = scenario(false);

        assertFails(scenario.reconnect(1), rename(1, "a", "c", 1), EIO);
    }

    @Test
    void forwardsExchangeOfThreadThatHasSentAnotherRequest() {
        Mount mount = scenario.reconnect(1);
        mount.assertForwarded(lookup(1, "other"));
        mount.assertDelivered(status(406, 1, ENOENT));

        mount.assertForwarded(exchange(1));
    }

    static Stream<Arguments> requestsAfterALookup() {
        return Stream.of(Arguments.of("lock", rename(2, "lock", "old", 0)), Arguments.of("b", exchange(2)));
    }

    @ParameterizedTest
    @MethodSource("requestsAfterALookup")
    void delaysLookupSoThatTheNewRequestAfterItDoesNotFail(String name, Packet request) {
        Mount mount = scenario.reconnect(1);
        mount.assertDelayed(lookup(1, name));

        scenario.advance(700);

        mount.assertMasterReceived(lookup(1, name));
        mount.assertForwarded(request);
    }

    /** The kernel revalidates a name for {@code stat} while a removal holds the directory's lock. */
    @ParameterizedTest
    @MethodSource("requestsAfterALookup")
    void failsResentRequestThatALookupHasOvertaken(String name, Packet request) {
        Mount mount = scenario.reconnect(1);
        mount.assertDelayed(lookup(1, name));

        assertFails(mount, request, EIO);
    }

    @Test
    void forwardsRemovalOfSessionThatHasReceivedItsReplies() {
        Mount mount = scenario.reconnect(4);

        mount.assertForwarded(lookup(1, "lock"));
        mount.assertForwarded(onName(UNLINK, 2, "lock"));
    }

    @Test
    void repeatsLookupThatACreationHasOvertaken() {
        Mount mount = scenario.reconnect(1);
        mount.assertForwarded(lookup(1, "gone"));
        scenario.reconnect(2).assertForwarded(ClientPackets.create(1, "gone"));
        mount.masterSends(ClientPackets.lookupReply(1, 7, 0));

        scenario.advance(700);

        mount.assertClientReceived();
        mount.assertMasterReceived(lookup(1, "gone"));
    }

    @Test
    void forwardsLookupOfNameWhoseRemovalWouldNotFail() {
        scenario.reconnect(1).assertForwarded(lookup(1, "gone"));
        scenario.reconnect(2).assertForwarded(lookup(1, "lock"));

        scenario.restartWithRepliesDelivered();
        scenario.reconnect(3).assertForwarded(lookup(1, "lock"));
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
    void failsExchangeThatWasInFlightWhenItsConnectionToTheProxyClosed() {
        Mount mount = scenario.reconnect(1);
        mount.assertForwarded(rename(1, "c", "d", 1));
        scenario.policy.close(mount.client, scenario.now);

        assertFails(scenario.reconnect(1), rename(1, "c", "d", 1), EIO);
    }

    @Test
    void switchoverFailsOnlyRequestsOfMountThatReconnectsLate() {
        scenario.restartWithRepliesDelivered();
        Mount prompt = scenario.reconnect(1);
        prompt.assertForwarded(exchange(1));
        prompt.assertForwarded(onName(UNLINK, 2, "lock"));

        scenario.advance(2_000);
        assertFails(scenario.reconnect(2), exchange(1), EIO);
    }

    @Test
    void awaitsPossibleSenderWithoutOpenFilesAndReportsItsAbsence() {
        scenario.reconnect(1);
        scenario.registration(Scenario.FINISHED);
        scenario.advance(14_000);
        assertThat(scenario.policy.isRecovered(scenario.now)).isFalse();
        assertThat(scenario.policy.resendReport(scenario.now)).isEqualTo(ResendReport.NONE);

        scenario.advance(1_000);
        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
        assertThat(scenario.policy.resendReport(scenario.now)).isEqualTo(new ResendReport(List.of(), List.of(2L)));
    }

    static Stream<Packet> removals() {
        return Stream.of(
                onName(UNLINK, 1, "lock"),
                onName(422, 1, "lock"),
                rename(1, "lock", "old", 0),
                onSourceAndName(468, 1, 0, "lock"));
    }

    @ParameterizedTest
    @MethodSource("removals")
    void onlyTheSessionThatHasCreatedNameAgainMayRemoveItImmediately(Packet removal) {
        Mount other = scenario.reconnect(1);
        assertFails(other, removal, EIO);
        other.assertForwarded(onName(UNLINK, 2, "lock"));

        scenario.reconnect(2).assertForwarded(removal);
    }

    static Stream<Packet> creations() {
        return Stream.of(
                ClientPackets.create(1, "gone"),
                onName(414, 1, "gone"),
                onName(416, 1, "gone"),
                onName(418, 1, "gone"),
                rename(1, "new", "gone", 0),
                onSourceAndName(426, 1, 7, "gone"),
                onSourceAndName(468, 1, 7, "gone"));
    }

    @ParameterizedTest
    @MethodSource("creations")
    void failsRemovalOfNameThatAnotherSessionHasCreatedSinceTheTakeover(Packet creation) {
        Mount creator = scenario.reconnect(2);
        creator.assertForwarded(creation);

        assertFails(scenario.reconnect(1), onName(UNLINK, 1, "gone"), EIO);
        creator.assertForwarded(onName(UNLINK, 2, "gone"));
    }

    @Test
    void answersRemovalOfMissingNameItselfSoThatNoCreationCanOvertakeIt() {
        assertFails(scenario.reconnect(1), onName(UNLINK, 1, "gone"), ENOENT);

        assertThat(scenario.policy.resendReport(scenario.now)).isEqualTo(ResendReport.NONE);
    }

    @Test
    void aLateSuspensionDoesNotMakeNewRequestsFail() {
        Mount mount = scenario.reconnect(1);
        scenario.advance(5_000);
        scenario.policy.suspended(Duration.ofMillis(310), scenario.now);

        mount.assertForwarded(exchange(1));
    }

    @Test
    void doesNotClaimThatANameIsAbsentAfterASnapshot() {
        Mount mount = scenario.reconnect(1);
        mount.assertForwarded(ClientPackets.onSourceAndName(468, 1, 7, "parent"));

        assertFails(mount, onName(UNLINK, 2, "gone"), EIO);
    }

    @Test
    void awaitsTheResendsOfAMountWithoutOpenFilesThatHasReconnected() {
        var late = new Scenario(Scenario.inherited(Map.of(), Map.of()), true, Duration.ofMinutes(1));
        late.registration(Scenario.FINISHED);
        late.reconnect(3);

        late.advance(5_000);
        assertThat(late.policy.isRecovered(late.now)).isFalse();
        late.advance(2_000);
        assertThat(late.policy.isRecovered(late.now)).isTrue();
    }
}
