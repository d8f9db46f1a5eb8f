package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.onName;
import static org.mfsha.moosefs.recovery.ClientPackets.rename;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.Effect;
import org.mfsha.moosefs.takeover.clients.Effect.Exchange;
import org.mfsha.moosefs.takeover.clients.Effect.Name;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.Roster;
import org.mfsha.moosefs.takeover.clients.RecordedChange;
import org.mfsha.moosefs.takeover.clients.RecordedChange.Repetition;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.wire.Packet;

/** Tests how the next leader uses {@link AbsentMounts}. */
final class AbsentMountsTest {
    private static final int UNLINK = 420;
    private static final Name NAME = new Name(1, "a");
    private static final AbsentMounts REMOVER =
            new AbsentMounts(List.of(mount(Effect.removing(NAME), Set.of(5L))), Set.of());

    private static AbsentMounts.Mount mount(Effect effect, Set<Long> overtaken) {
        var change = new RecordedChange(1, effect, status(UNLINK, 1, 0), Repetition.RESENT);
        return new AbsentMounts.Mount(1, Duration.ofSeconds(40), List.of(change), true, overtaken);
    }

    private static Scenario takeOver(Set<Long> disconnected) {
        var changes = new UnansweredChanges(List.of(), Set.of(), Map.of(1L, 1L, 2L, 1L));
        var inherited = new InheritedState(List.of(), List.of(), Set.of(1L), (_, _) -> true, changes, Map.of());
        var scenario = new Scenario(inherited.withRoster(new Roster(Set.of(1L), disconnected)), true, Duration.ZERO);
        scenario.restartWithAbsent(REMOVER);
        return scenario;
    }

    private static void assertAnswered(Scenario scenario, Packet request, int status) {
        Mount mount = scenario.reconnect(1);
        mount.assertDelayed(request);
        mount.assertClientReceived(status(request.type(), 1, status));
    }

    @Test
    void passesAnAbsentMountOnToAThirdLeader() {
        Scenario scenario = takeOver(Set.of(1L));

        assertThat(scenario.policy.absentMounts(scenario.now))
                .usingRecursiveComparison()
                .isEqualTo(REMOVER);
    }

    @Test
    void failsAnUnrecordedExchangeFromAnEarlierTakeoverOnlyForTheAbsentMount() {
        Scenario scenario = takeOver(Set.of(1L));
        scenario.restartWithAbsent(new AbsentMounts(REMOVER.mounts(), Set.of(new Exchange(NAME, new Name(1, "b")))));
        scenario.restartWithAbsent(scenario.policy.absentMounts(scenario.now));

        scenario.reconnect(2).assertForwarded(rename(1, "a", "b", 1));
        assertAnswered(scenario, rename(1, "a", "b", 1), Messages.EIO);
    }

    @Test
    void replaysTheReplyToAMountThatWasStillAbsentEvenAfterASwitchover() {
        Scenario scenario = takeOver(Set.of(1L));
        scenario.restartWithRepliesDelivered();

        assertAnswered(scenario, onName(UNLINK, 1, "a"), Messages.OK);
    }

    @Test
    void failsTheRemovalOfAMountThatHadReturnedBeforeTheTakeover() {
        assertAnswered(takeOver(Set.of()), onName(UNLINK, 1, "a"), Messages.EIO);
    }

    @Test
    void executesOtherRemovalsOfAMountThatHadReturnedBeforeTheTakeover() {
        Mount mount = takeOver(Set.of()).reconnect(1);

        mount.assertForwarded(onName(UNLINK, 1, "b"));
        mount.assertForwarded(onName(UNLINK, 2, "a"));
    }

    /** A switchover during a recovery counts a mount that had left before the first takeover as carried over. */
    @Test
    void failsTheOvertakenWriteOfAnAbsentMountThatCountsAsCarriedOver() {
        Scenario scenario = takeOver(Set.of(1L));
        scenario.restartWithReservationsOf(Set.of(1L));

        assertAnswered(scenario, write(1, FILE), Messages.EIO);
    }
}
