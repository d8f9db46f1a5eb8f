package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.testing.StepCounter;
import org.mfsha.moosefs.testing.TestMetadataFiles;
import org.mfsha.moosefs.wire.Packet;

/** Counts the steps that each kind of event takes, at a site whose mounts each write to a file of their own. */
final class WorkPerEventTest {
    private static final long NOW = 1_000;

    @Test
    void doesNotGrowWithTheSessions(@TempDir Path directory) throws Exception {
        Method measure =
                new StepCounter().loadClass(Site.class.getName()).getDeclaredMethod("measure", Path.class, int.class);
        measure.setAccessible(true);

        var small = (Map<?, ?>) measure.invoke(null, directory, 400);
        var large = (Map<?, ?>) measure.invoke(null, directory, 3_200);

        // A search in a tree takes about 1.4 times as long at the larger site, and a scan 8 times.
        assertThat(large)
                .isNotEmpty()
                .allSatisfy((event, steps) ->
                        assertThat((long) steps).as("steps for %s", event).isBetween(1L, 2 * (long) small.get(event)));
    }

    static final class Site {
        private final Map<String, Long> steps = new LinkedHashMap<>();
        private final Map<Integer, Scenario.Mount> mounts = new HashMap<>();
        private final int size;
        private Scenario scenario;

        private Site(int size) {
            this.size = size;
        }

        static Map<String, Long> measure(Path directory, int size) throws IOException {
            var site = new Site(size);
            int[] sessions = IntStream.rangeClosed(1, size).toArray();
            Path file = TestMetadataFiles.write(
                    directory.resolve("base" + size), 10, 7, Map.of("SESS 1.6", TestMetadataFiles.sessions(sessions)));
            try (var planner = TakeoverEntries.from(MetadataFile.open(file), NOW)) {
                site.takeOver(planner);
                site.recover();
            }
            return site.steps;
        }

        /** The session, the inode and the chunk of a mount have the same number. */
        private void takeOver(TakeoverEntries planner) {
            for (String entry : List.of("SESCONNECTED(N)", "ACQUIRE(N,N)", "WRITE(N,0,0,1):N", "LENGTH(N,1,0)")) {
                each(entry, id -> {
                    try {
                        planner.accept(new ChangelogEntry(
                                planner.nextVersion(), NOW + "|" + entry.replaceAll("\\bN\\b", Integer.toString(id))));
                    } catch (MetadataException e) {
                        throw new AssertionError(e);
                    }
                });
            }
            perMount("the takeover", () -> {
                InheritedState inherited =
                        planner.plan(planner.nextVersion(), NOW, LostTail.NONE).inherited();
                assertThat(inherited.writes()).hasSize(size);
                scenario = new Scenario(inherited, true, Duration.ZERO);
            });
        }

        private void recover() {
            RecoveryPolicy policy = scenario.policy;
            each("a reconnection", id -> mounts.put(id, scenario.new Mount(id)));
            each("an append", id -> mounts.get(id).clientSends(ClientPackets.reserve(1, id)));
            assertThat(policy.delayedRequests()).isEqualTo(size);
            scenario.now += Duration.ofSeconds(4).toNanos();
            steps.put(
                    "the ticks of a millisecond",
                    StepCounter.count(() -> scenario.advance(0))
                            / policy.tickInterval().toMillis());
            Packet ended = ClientPackets.status(Messages.WRITE_CHUNK_END, 2, Messages.OK);
            each("the end of an inherited write", id -> exchange(id, ClientPackets.writeEnd(2, id, id), ended));
            each(
                    "a write",
                    id -> exchange(
                            id,
                            ClientPackets.write(2, id),
                            ClientPackets.chunkLocationReply(Messages.WRITE_CHUNK, 2, id, 2)));
            each("the end of a write", id -> exchange(id, ClientPackets.writeEnd(2, id, id), ended));
            scenario.now += Duration.ofSeconds(20).toNanos();
            steps.put("the start of the handover", StepCounter.count(() -> policy.startHandover(scenario.now)));
            each("a direct append", id -> policy.appended(0, id, scenario.now));
            perMount("a handover", () -> scenario.registration(Scenario.FINISHED));
            assertThat(mounts.values()).allMatch(mount -> mount.handedOver);
        }

        private void exchange(int id, Packet request, Packet reply) {
            mounts.get(id).clientSends(request);
            mounts.get(id).masterSends(reply);
        }

        private void each(String event, IntConsumer action) {
            perMount(event, () -> IntStream.rangeClosed(1, size).forEach(action));
        }

        private void perMount(String event, Runnable action) {
            steps.put(event, StepCounter.count(action) / size);
        }
    }
}
