package org.mfsha.moosefs.recovery.caches;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkChanged;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.flock;
import static org.mfsha.moosefs.recovery.ClientPackets.lengthChanged;
import static org.mfsha.moosefs.recovery.ClientPackets.posixLock;
import static org.mfsha.moosefs.recovery.ClientPackets.read;
import static org.mfsha.moosefs.recovery.ClientPackets.reserve;
import static org.mfsha.moosefs.recovery.ClientPackets.status;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.RecentWrite;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.wire.Packet;

/**
 * Simulates a mount on which unrelated programs run through a takeover, while a host that shared their files stays
 * absent. The model knows only the mount: a call locks a page of its file until it is answered, and one thread applies
 * the invalidations in their order, waiting for each locked page.
 */
final class BlockedMountTest {
    private static final int SEEDS = 40;

    /** Each file has one program, whose requests have the inode as their id. */
    private static final int DATABASE = 5;

    private static final int LOG = 6;
    private static final int IMAGE = 7;
    private static final int DOCUMENT = 8;
    private static final List<Integer> FILES = List.of(DATABASE, LOG, IMAGE, DOCUMENT);

    private static final int STEP_MILLIS = 10;

    /** The mount's threads resend their requests within this time. */
    private static final int RESEND_MILLIS = 600;

    @Test
    void holderOfALockNeverReadsOldData() {
        IntStream.range(0, SEEDS).forEach(seed -> {
            var run = new Run(seed, true);

            assertThat(run.staleLocks).as("seed %d", seed).isZero();
            assertThat(run.locks).as("seed %d", seed).isPositive();
        });
    }

    @Test
    void readOfALockedChunkAndLaterAppendsLeaveNoOtherFileOld() {
        IntStream.range(0, SEEDS)
                .forEach(seed -> assertThat(new Run(seed, false).longestStaleMillis)
                        .as("seed %d", seed)
                        .isLessThanOrEqualTo(RESEND_MILLIS));
    }

    private static final class Run {
        final Random random;
        final Scenario scenario;
        final Scenario.Mount mount;

        /** The time at which each unanswered call is sent, or was sent. */
        final Map<Integer, Integer> calls = new HashMap<>();

        /** The time since which the cached data of a file is old. */
        final Map<Integer, Integer> staleSince = new HashMap<>();

        final Deque<Integer> invalidations = new ArrayDeque<>();
        Packet lockRequest = flock(DATABASE, 4);
        int grantAt = -1;
        int millis;
        int locks;
        int staleLocks;
        int longestStaleMillis;

        /** @param unavoidable whether the outage may interrupt an append, and notifications may announce a length */
        Run(int seed, boolean unavoidable) {
            random = new Random(seed * 7_919L);
            var openers = new HashMap<Long, Set<Long>>();
            FILES.forEach(file -> openers.put((long) file, file == LOG || file == IMAGE ? Set.of(1L, 3L) : Set.of(1L)));
            scenario = new Scenario(
                    new InheritedState(
                            List.of(Scenario.openWrite(IMAGE, IMAGE, false)),
                            FILES.stream()
                                    .map(file -> new RecentWrite(file, file, 0, false))
                                    .toList(),
                            Set.of(1L, 3L),
                            new Scenario.Openers(openers),
                            UnansweredChanges.NONE,
                            Map.of()),
                    true,
                    Duration.ofMillis(600));
            FILES.forEach(file -> staleSince.put(file, 0));
            for (int file : List.of(DATABASE, LOG, IMAGE)) {
                if (random.nextBoolean() && (unavoidable || file != LOG)) {
                    calls.put(file, STEP_MILLIS * random.nextInt(RESEND_MILLIS / STEP_MILLIS));
                }
            }
            if (calls.containsKey(LOG) && random.nextBoolean()) {
                invalidations.add(LOG); // The previous master has sent it.
            }
            mount = scenario.new Mount(1);
            for (; millis < 100_000 && (millis < 17_000 || locks == 0); millis += STEP_MILLIS) {
                exchangeMessages();
                runPrograms();
                runOtherMounts(unavoidable);
                exchangeMessages();
                longestStaleMillis = Math.max(longestStaleMillis, millis - staleSince.getOrDefault(DOCUMENT, millis));
                scenario.advance(STEP_MILLIS);
            }
        }

        private void runPrograms() {
            for (int file : List.of(DATABASE, LOG, IMAGE)) {
                if (random.nextInt(file == DATABASE ? 10 : 200) == 0) {
                    calls.putIfAbsent(file, millis);
                }
                if (calls.getOrDefault(file, -1) == millis) {
                    mount.clientSends(requestFor(file));
                }
            }
        }

        private Packet requestFor(int file) {
            if (file == DATABASE) {
                lockRequest = random.nextBoolean() ? flock(file, 4) : posixLock(file, 1, 2);
                return lockRequest;
            }
            return file == LOG ? reserve(file, file) : read(file, file);
        }

        private void runOtherMounts(boolean announcesLengths) {
            for (int file : List.of(LOG, DOCUMENT)) {
                if (random.nextInt(20) == 0) {
                    boolean length = announcesLengths && random.nextInt(10) == 0;
                    change(file, length ? lengthChanged(file, 1) : chunkChanged(file, 0));
                }
            }
            if (millis == grantAt) {
                if (random.nextBoolean()) {
                    change(DATABASE, chunkChanged(DATABASE, 0));
                }
                mount.masterSends(status(lockRequest.type(), DATABASE, 0));
            }
        }

        private void change(int file, Packet notification) {
            staleSince.putIfAbsent(file, millis);
            mount.masterSends(notification);
        }

        private void exchangeMessages() {
            while (!mount.toMaster.isEmpty()) {
                Packet request = mount.toMaster.removeFirst();
                int id = ByteBuffer.wrap(request.payload()).getInt(0);
                switch (id) {
                    case DATABASE -> grantAt = millis + STEP_MILLIS * (1 + random.nextInt(100));
                    case IMAGE -> mount.masterSends(chunkLocationReply(request.type(), id, IMAGE, 2));
                    default -> mount.masterSends(status(request.type(), id, 0));
                }
            }
            while (!mount.toClient.isEmpty()) {
                receive(ByteBuffer.wrap(mount.toClient.removeFirst().payload()));
            }
        }

        private void receive(ByteBuffer message) {
            int id = message.getInt();
            if (id == 0) {
                invalidations.add(message.getInt());
            } else {
                assertThat(calls.remove(id)).as("the call that got a reply").isNotNull();
            }
            while (!invalidations.isEmpty() && !hasLockedPage(invalidations.peek())) {
                staleSince.remove(invalidations.remove());
            }
            if (id == DATABASE) {
                locks++;
                staleLocks += staleSince.containsKey(DATABASE) ? 1 : 0;
            }
        }

        private boolean hasLockedPage(int file) {
            return file != DATABASE && calls.containsKey(file);
        }
    }
}
