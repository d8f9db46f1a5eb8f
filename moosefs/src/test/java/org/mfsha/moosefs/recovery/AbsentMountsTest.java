package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mfsha.moosefs.recovery.ClientPackets.onName;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;

import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.Effect;
import org.mfsha.moosefs.takeover.clients.Effect.Append;
import org.mfsha.moosefs.takeover.clients.Effect.Exchange;
import org.mfsha.moosefs.takeover.clients.Effect.Name;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.Roster;
import org.mfsha.moosefs.takeover.clients.RecordedChange;
import org.mfsha.moosefs.takeover.clients.RecordedChange.Repetition;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.wire.Packet;

/** Tests the encoding of {@link AbsentMounts}, and its use by the next leader. */
final class AbsentMountsTest {
    private static final int UNLINK = 420;
    private static final Name NAME = new Name(1, "a");
    private static final AbsentMounts REMOVER = new AbsentMounts(List.of(mount(Effect.removing(NAME), Set.of(5L))));

    private static AbsentMounts.Mount mount(Effect effect, Set<Long> overtaken) {
        var change = new RecordedChange(1, effect, status(UNLINK, 1, 0), Repetition.RESENT);
        return new AbsentMounts.Mount(
                1, Duration.ofSeconds(40), List.of(change), true, overtaken);
    }

    private static Scenario takeOver(Set<Long> disconnected) {
        var changes = new UnansweredChanges(List.of(), Set.of(), Map.of(1L, 1L));
        var inherited =
                new InheritedState(List.of(), List.of(), Set.of(1L), (_, _) -> true, changes, Map.of());
        var scenario = new Scenario(inherited.withRoster(new Roster(Set.of(1L), disconnected)), true, Duration.ZERO);
        scenario.restartWithAbsent(REMOVER);
        return scenario;
    }

    private static void assertAnswered(Scenario scenario, Packet request, int status) {
        Mount mount = scenario.reconnect(1);
        mount.assertDelayed(request);
        mount.assertClientReceived(status(request.type(), 1, status));
    }

    static Stream<Effect> effects() {
        var other = new Name(0xffff_ffffL, Character.toString(0xff).repeat(255));
        return Stream.of(
                Effect.NONE,
                Effect.creating(NAME),
                Effect.removing(NAME),
                Effect.renaming(NAME, other),
                Effect.of(new Exchange(NAME, other)),
                Effect.of(new Append(5, 6)));
    }

    @ParameterizedTest
    @MethodSource("effects")
    void decodesWhatItHasEncoded(Effect effect) throws IOException {
        var absent = new AbsentMounts(List.of(mount(effect, Set.of(0xffff_ffffL)), mount(effect, Set.of())));

        assertThat(AbsentMounts.decode(absent.encode()))
                .usingRecursiveComparison()
                .isEqualTo(absent);
    }

    @Test
    void rejectsATruncatedMount() {
        byte[] bytes = REMOVER.encode();
        for (int length = 1; length < bytes.length; length++) {
            byte[] truncated = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> AbsentMounts.decode(truncated)).isInstanceOf(IOException.class);
        }
    }

    @Test
    void leavesOutOnlyTheMountThatDoesNotFit() {
        Set<Long> files =
                LongStream.range(0, AbsentMounts.MAX_BYTES / Long.BYTES).boxed().collect(Collectors.toSet());
        var absent = new AbsentMounts(
                List.of(mount(Effect.NONE, files), REMOVER.mounts().getFirst()));

        assertThat(absent.encode()).isEqualTo(REMOVER.encode());
    }

    @Test
    void passesAnAbsentMountOnToAThirdLeader() {
        Scenario scenario = takeOver(Set.of(1L));

        assertThat(scenario.policy.absentMounts(scenario.now).encode()).isEqualTo(REMOVER.encode());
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
