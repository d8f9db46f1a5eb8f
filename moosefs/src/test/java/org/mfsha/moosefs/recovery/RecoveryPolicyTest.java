package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.invalidation;
import static org.mfsha.moosefs.recovery.ClientPackets.lookup;
import static org.mfsha.moosefs.recovery.ClientPackets.lookupReply;
import static org.mfsha.moosefs.recovery.ClientPackets.other;
import static org.mfsha.moosefs.recovery.ClientPackets.read;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.truncate;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.END;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.OPEN_IN_BOTH_SESSIONS;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.READ;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;
import static org.mfsha.moosefs.recovery.Scenario.CONNECTED;
import static org.mfsha.moosefs.recovery.Scenario.FINISHED;
import static org.mfsha.moosefs.recovery.Scenario.NO_CHUNKSERVER;
import static org.mfsha.moosefs.recovery.Scenario.REGISTERING;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.RecentWrite;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

/**
 * Tests how {@link RecoveryPolicy} handles unregistered and contended chunks, client caches and unusual input.
 */
final class RecoveryPolicyTest {
    @Nested
    final class UnregisteredChunks {
        final Scenario scenario = new Scenario(Map.of());
        final Mount mount = scenario.reconnect(1);

        @Test
        void retriesReadUntilTheChunkHasACopyAndDelaysNoOtherRequest() {
            mount.assertForwarded(read(1, FILE));
            mount.masterSends(chunkLocationReply(READ, 1, CHUNK, 0));
            mount.assertForwarded(other(408, 2));
            mount.assertDelivered(status(408, 2, 0));
            assertThat(scenario.policy.delayedRequests()).isOne();

            scenario.advance(10);

            mount.assertMasterReceived(read(1, FILE));
            mount.assertDelivered(chunkLocationReply(READ, 1, CHUNK, 1));
            assertThat(scenario.policy.delayedRequests()).isZero();
        }

        @Test
        void retriesAfterTwoTurnsOfPacedRegistrationOrWhenPacingEnds() {
            scenario.policy.updatePacing(OptionalLong.of(7));
            mount.assertForwarded(read(1, FILE));
            for (OptionalLong turn : List.of(OptionalLong.of(9), OptionalLong.empty())) {
                mount.masterSends(chunkLocationReply(READ, 1, CHUNK, 0));
                scenario.advance(200);
                mount.assertMasterReceived();
                scenario.policy.updatePacing(turn);
                scenario.advance(1);
                mount.assertMasterReceived(read(1, FILE));
            }
        }

        @Test
        void demandsFullSpeedWhileRegisteringAChunkFirstDoesNotHelp() {
            assertThat(scenario.policy.demand(scenario.now)).isEqualTo(RegistrationPacer.Demand.NONE);
            OptionalLong sentAt = OptionalLong.of(scenario.now);
            mount.assertForwarded(read(1, FILE));
            for (int attempt = 0; attempt < 10; attempt++) {
                mount.masterSends(chunkLocationReply(READ, 1, CHUNK, 0));
                scenario.advance(160);
                mount.assertMasterReceived(read(1, FILE));
                assertThat(scenario.policy.demand(scenario.now))
                        .isEqualTo(new RegistrationPacer.Demand(sentAt, attempt >= 7));
            }
            mount.assertDelivered(chunkLocationReply(READ, 1, CHUNK, 1));
            scenario.advance(160);
            assertThat(scenario.policy.demand(scenario.now).awaitsRegistration())
                    .isFalse();
        }

        @Test
        void deliversReadReplyForSparseChunkImmediately() {
            mount.assertForwarded(read(1, FILE));
            mount.assertDelivered(chunkLocationReply(READ, 1, 0, 0));
        }

        @ParameterizedTest
        @ValueSource(ints = {8, 12, 21, 43, 45})
        void deliversErrorOnlyFromAnAttemptMadeAfterRegistration(int error) {
            Packet request = truncate(1, FILE, 0, 100);
            mount.assertForwarded(request);
            scenario.registration(FINISHED);
            mount.masterSends(status(464, 1, error));
            mount.assertClientReceived();

            scenario.advance(10);

            mount.assertMasterReceived(request);
            mount.assertDelivered(status(464, 1, error));
        }

        @Test
        void deliversErrorThatDoesNotDependOnRegistration() {
            mount.assertForwarded(write(1, FILE));
            mount.assertDelivered(status(WRITE, 1, 34));
        }

        @Test
        void backsOffAndRetriesImmediatelyWhenAChunkserverConnects() {
            scenario.registration(NO_CHUNKSERVER);
            mount.assertForwarded(read(1, FILE));
            for (int interval : new int[] {10, 20, 40, 80, 160, 160}) {
                mount.masterSends(chunkLocationReply(READ, 1, CHUNK, 0));
                scenario.advance(interval - 1);
                mount.assertMasterReceived();
                scenario.advance(1);
                mount.assertMasterReceived(read(1, FILE));
            }
            mount.masterSends(chunkLocationReply(READ, 1, CHUNK, 0));

            scenario.registration(CONNECTED);

            mount.assertMasterReceived(read(1, FILE));
        }

        @Test
        void removesChunkWithoutCopiesFromLookupReply() {
            mount.assertForwarded(lookup(1, "a"));
            mount.masterSends(lookupReply(1, FILE, CHUNK, 0));
            mount.assertClientReceived(lookupReply(1, FILE, 0xff));

            mount.assertForwarded(lookup(1, "b"));
            mount.assertDelivered(lookupReply(1, FILE, CHUNK, 1));
            mount.assertForwarded(lookup(1, "sparse"));
            mount.masterSends(lookupReply(1, FILE, 0, 0));
            mount.assertClientReceived(lookupReply(1, FILE, 0xff));
        }

        @Test
        void delaysChunkModificationsUntilChunkserversAreConnected() {
            scenario.registration(NO_CHUNKSERVER);
            mount.assertDelayed(write(1, FILE));
            mount.assertDelayed(truncate(2, 6, 0, 100));
            mount.assertForwarded(truncate(3, 7, 0, 0));

            scenario.registration(CONNECTED);

            mount.assertMasterReceived(write(1, FILE), truncate(2, 6, 0, 100));
        }

        @Test
        void bypassesFreeSpaceCheckOnlyUntilMasterHasComputedFreeSpace() {
            scenario.registration(CONNECTED);
            mount.assertForwarded(write(1, FILE));
            mount.masterSends(status(WRITE, 1, 21));
            scenario.advance(10);
            mount.assertMasterReceived(write(1, FILE, 4));

            mount.masterSends(status(WRITE, 1, 21));
            scenario.registration(REGISTERING);
            scenario.advance(20);
            mount.assertMasterReceived(write(1, FILE));
        }

        @Test
        void delaysStatfsUntilSpaceIsKnownAndRepairAndCheckUntilRegistrationHasFinished() {
            scenario.registration(CONNECTED);
            mount.assertDelayed(other(402, 1));
            mount.assertDelayed(other(466, 2));
            mount.assertDelayed(other(440, 3));

            scenario.registration(REGISTERING);
            mount.assertMasterReceived(other(402, 1));
            scenario.registration(FINISHED);
            mount.assertMasterReceived(other(466, 2), other(440, 3));
        }
    }

    @Nested
    final class ContendedChunks {
        final Scenario scenario = new Scenario(Map.of());
        final Mount first = scenario.reconnect(1);
        final Mount second = scenario.reconnect(2);

        @Test
        void forwardsWaitersInOrderWhenTheWriteEndsAndDelaysNoOtherFile() {
            first.assertForwarded(write(1, FILE));
            second.assertDelayed(write(1, FILE));
            first.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
            second.assertDelayed(read(2, FILE));
            second.assertForwarded(write(3, 6));
            second.assertForwarded(truncate(4, FILE, 0, 0));

            first.assertForwarded(writeEnd(1, FILE, CHUNK));
            second.assertMasterReceived();
            first.assertDelivered(status(END, 1, 0));

            second.assertMasterReceived(write(1, FILE));
        }

        @Test
        void allowsConcurrentReadsButDelaysWriteUntilTheyComplete() {
            first.assertForwarded(read(1, FILE));
            second.assertForwarded(read(1, FILE));
            second.assertDelayed(write(2, FILE));
            first.assertDelivered(chunkLocationReply(READ, 1, CHUNK, 1));
            second.assertMasterReceived();

            second.assertDelivered(chunkLocationReply(READ, 1, CHUNK, 1));

            second.assertMasterReceived(write(2, FILE));
        }

        @Test
        void onlyTheHolderOfALockMayContinueItsWrite() {
            first.assertForwarded(write(1, FILE));
            first.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));

            second.assertDelayed(write(1, FILE, 2));
            first.assertForwarded(write(2, FILE, 2));
        }

        @Test
        void delaysTheEndOfAWriteByAnotherSessionUntilTheHolderHasEndedItsOwn() {
            first.assertForwarded(write(1, FILE));
            first.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));

            second.assertForwarded(writeEnd(1, 6, CHUNK + 1));
            second.assertDelayed(writeEnd(2, FILE, CHUNK));
            first.assertForwarded(writeEnd(1, FILE, CHUNK));
            first.assertDelivered(status(END, 1, 0));

            second.assertMasterReceived(writeEnd(2, FILE, CHUNK));
        }

        @Test
        void delaysOnlyATruncationWithinTheLockedChunk() {
            first.assertForwarded(write(1, FILE));

            second.assertDelayed(truncate(1, FILE, 0, (1L << 26) - 1));
            second.assertForwarded(truncate(2, FILE, 0, (1L << 26) + 1));
        }

        @Test
        void releasesTheMemoryOfAnsweredRequests() {
            first.assertForwarded(read(1, FILE));
            assertThat(first.retainedBytes()).isPositive();

            first.assertDelivered(chunkLocationReply(READ, 1, CHUNK, 1));

            assertThat(first.retainedBytes()).isZero();
        }

        @Test
        void keepsTheLockOfADisconnectedSessionUntilItExpires() {
            first.assertForwarded(write(1, FILE));
            first.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
            scenario.policy.close(first.client, scenario.now);
            second.assertDelayed(read(1, FILE));

            scenario.advance(119_990);
            second.assertMasterReceived();
            scenario.advance(10);
            second.assertMasterReceived(read(1, FILE));
        }

        @Test
        void releasesTheChunkWhenTheConnectionOfAForwardedRequestCloses() {
            first.assertForwarded(write(1, FILE));
            second.assertDelayed(read(1, FILE));

            scenario.policy.close(first.client, scenario.now);
            scenario.advance(0);

            second.assertMasterReceived(read(1, FILE));
        }
    }

    @Nested
    final class Caches {
        @Test
        void invalidatesRecentlyWrittenChunksOfOpenFilesAfterTheRegistrationReply() {
            var recent = List.of(new RecentWrite(CHUNK, FILE, 0), new RecentWrite(71, 6, 0));
            var scenario = new Scenario(
                    new InheritedState(
                            List.of(),
                            recent,
                            Set.of(1L),
                            (_, inode) -> inode == FILE,
                            UnansweredChanges.NONE,
                            Map.of()),
                    true,
                    Duration.ZERO);
            Mount mount = scenario.new Mount(1);

            mount.assertClientReceived(invalidation(FILE, 0));
        }

        @Test
        void invalidatesChunksWrittenWhileSessionWasDisconnected() {
            var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
            Mount writer = scenario.reconnect(1);
            writer.assertForwarded(write(1, FILE));
            writer.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
            writer.assertForwarded(writeEnd(1, FILE, CHUNK));
            writer.assertDelivered(status(END, 1, 0));
            Mount late = scenario.new Mount(2);

            late.assertClientReceived(invalidation(FILE, 0));
        }

        @Test
        void delaysTruncationUntilTheOtherOpenersCanReceiveTheNewLength() {
            var scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
            Mount mount = scenario.reconnect(1);
            mount.assertDelayed(truncate(1, FILE, 0, 0));
            scenario.advance(2_000);

            scenario.reconnect(2);
            scenario.advance(0);

            mount.assertMasterReceived(truncate(1, FILE, 0, 0));
        }
    }

    @Nested
    final class UnusualInput {
        final Scenario scenario = new Scenario(Map.of());
        final Mount mount = scenario.reconnect(1);

        @Test
        void forwardsUnknownAndMalformedMessagesUnchanged() {
            scenario.registration(NO_CHUNKSERVER);
            mount.assertForwarded(other(9_000, 1));
            mount.assertDelivered(status(9_000, 1, 45));
            mount.assertForwarded(other(WRITE, 2));
            mount.assertDelivered(status(WRITE, 2, 45));
            mount.assertForwarded(Packet.empty(WRITE));
            mount.assertDelivered(Packet.empty(9_001));
        }

        @Test
        void dropsADelayedRequestWhoseIdTheClientReuses() {
            scenario.registration(NO_CHUNKSERVER);
            mount.assertDelayed(write(1, FILE));
            mount.assertForwarded(other(408, 1));

            scenario.registration(REGISTERING);

            mount.assertMasterReceived();
        }

        @Test
        void rejectsAClientWithTooManyUnansweredRequests() {
            assertThatThrownBy(() -> {
                        for (int id = 1; id < 20_000; id++) {
                            scenario.policy.onRequest(mount.client, other(466, id), scenario.now);
                        }
                    })
                    .isInstanceOf(ProtocolException.class)
                    .hasMessageContaining("unanswered requests");

            scenario.policy.close(mount.client, scenario.now);
            assertThat(scenario.policy.delayedRequests()).isZero();
        }
    }
}
