package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

/** Runs {@link RecoveryPolicy} against random traffic with random interleavings. A failure reports its seed. */
final class RandomTrafficTest {
    private static final int FILES = 3;
    private static final int THREADS = 4;

    @Test
    void executesEachRequestOnceAndNeverLetsOneWaitInTheMaster() {
        for (int seed = 0; seed < 200; seed++) {
            try {
                new Run(seed).run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    @Test
    void survivesArbitraryPayloads() throws ProtocolException {
        int[] types = {400, 402, 406, 432, 434, 436, 438, 464, 468, 482, 492, 494, 701};
        for (int seed = 0; seed < 200; seed++) {
            var random = new Random(seed);
            var scenario = new Scenario(Map.of(0L, Set.of(1L)), Scenario.openWrite(0, 1, false));
            Mount mount = random.nextBoolean() ? scenario.reconnect(1) : scenario.new Mount();
            for (int i = 0; i < 500; i++) {
                int type = types[random.nextInt(types.length)];
                scenario.policy.onRequest(mount.client, new Packet(type, payload(random)), scenario.now);
                mount.masterSends(new Packet(type + 1, payload(random)));
                scenario.advance(10);
            }
            scenario.policy.close(mount.client, scenario.now);
            assertThat(scenario.policy.delayedRequests()).as("seed %d", seed).isZero();
        }
    }

    /** Returns a random payload of mostly small bytes with a fixed request id, so that replies match requests. */
    private static byte[] payload(Random random) {
        byte[] payload = new byte[random.nextInt(90)];
        for (int i = 3; i < payload.length; i++) {
            payload[i] = (byte) (i == 3 ? 1 : random.nextInt(4) == 0 ? random.nextInt(256) : random.nextInt(4));
        }
        return payload;
    }

    /**
     * Simulates three mounts whose threads read, write and create directories, and a master whose chunks register one
     * by one.
     */
    private static final class Run {
        final Random random;
        final Scenario scenario = new Scenario(Map.of());
        final List<Mount> mounts = new ArrayList<>();
        final Map<Mount, Map<Integer, Packet>> unanswered = new HashMap<>();
        final Map<Mount, List<Packet>> replies = new HashMap<>();
        final Map<Mount, Map<Integer, Integer>> executions = new HashMap<>();
        final boolean[] locked = new boolean[FILES + 1];
        int registeredFiles;
        int answered;

        Run(int seed) {
            random = new Random(seed);
            for (long session = 1; session <= 3; session++) {
                Mount mount = scenario.reconnect(session);
                mounts.add(mount);
                unanswered.put(mount, new HashMap<>());
                replies.put(mount, new ArrayList<>());
                executions.put(mount, new HashMap<>());
            }
        }

        void run() {
            for (int step = 0; step < 3_000; step++) {
                registeredFiles = Math.min(FILES, step / 400);
                step(true);
            }
            assertThat(answered).isGreaterThan(50);
            for (int step = 0; step < 5_000 && unanswered.values().stream().anyMatch(open -> !open.isEmpty()); step++) {
                step(false);
            }
            assertThat(unanswered.values()).as("requests without a reply").allMatch(Map::isEmpty);

            for (int step = 0; step < 200; step++) {
                step(true);
            }
            scenario.registration(Scenario.FINISHED);
            scenario.policy.startHandover();
            for (int step = 0; step < 5_000 && !mounts.stream().allMatch(mount -> mount.handedOver); step++) {
                step(true);
            }
            for (Mount mount : mounts) {
                assertThat(mount.handedOver).isTrue();
                receiveReplies(mount);
                assertThat(mount.toMaster)
                        .as("requests in flight at the handover")
                        .isEmpty();
                assertThat(executions.get(mount))
                        .as("requests that were executed and would be resent after the handover")
                        .isEmpty();
            }
        }

        void step(boolean newRequests) {
            Mount mount = mounts.get(random.nextInt(mounts.size()));
            int id = 1 + random.nextInt(THREADS);
            int file = 1 + random.nextInt(FILES);
            switch (random.nextInt(8)) {
                case 0 -> scenario.advance(5);
                case 1, 2 -> {
                    if (newRequests && !unanswered.get(mount).containsKey(id)) {
                        send(
                                mount,
                                List.of(
                                                ClientPackets.read(id, file),
                                                ClientPackets.write(id, file),
                                                ClientPackets.other(418, id))
                                        .get(random.nextInt(3)));
                    }
                }
                case 3, 4 -> {
                    if (!mount.toMaster.isEmpty()) {
                        replies.get(mount).add(execute(mount, mount.toMaster.removeFirst()));
                    }
                }
                case 5, 6 -> {
                    if (!replies.get(mount).isEmpty()) {
                        mount.masterSends(replies.get(mount).removeFirst());
                    }
                }
                default -> receiveReplies(mount);
            }
        }

        void send(Mount mount, Packet request) {
            unanswered.get(mount).put(Messages.id(request), request);
            mount.clientSends(request);
        }

        Packet execute(Mount mount, Packet request) {
            int id = Messages.id(request);
            int type = request.type();
            int file = type == 418 ? 0 : (int) Messages.inode(request);
            if (type == 432 || type == 434) {
                // After the first handover, the proxy no longer sees all locks.
                assertThat(locked[file] && mounts.stream().noneMatch(other -> other.handedOver))
                        .as("a request for a locked chunk reached the master")
                        .isFalse();
                if (file > registeredFiles) {
                    return type == 432
                            ? ClientPackets.chunkLocationReply(type, id, file, 0)
                            : ClientPackets.status(type, id, 45);
                }
            }
            executions.get(mount).merge(id, 1, Integer::sum);
            locked[file] = type == 434 || (locked[file] && type != 436);
            return type == 432 || type == 434
                    ? ClientPackets.chunkLocationReply(type, id, file, 2)
                    : ClientPackets.status(type, id, 0);
        }

        void receiveReplies(Mount mount) {
            while (!mount.toClient.isEmpty()) {
                Packet reply = mount.toClient.removeFirst();
                int id = Messages.id(reply);
                Packet request = unanswered.get(mount).remove(id);
                assertThat(reply.type()).isEqualTo(request.type() + 1);
                assertThat(executions.get(mount).remove(id)).isOne();
                answered++;
                if (request.type() == 434) {
                    send(mount, ClientPackets.writeEnd(id, (int) Messages.inode(request), Messages.inode(request)));
                }
            }
        }
    }
}
