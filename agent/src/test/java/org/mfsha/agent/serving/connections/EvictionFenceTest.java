package org.mfsha.agent.serving.connections;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.EvictionStore;
import org.mfsha.agent.requests.EvictedSessions;
import org.mfsha.agent.requests.EvictedSessions.Evicted;
import org.mfsha.agent.requests.RequestHandlers;
import org.mfsha.agent.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.wire.SessionList.Session;

/** Each request reads the node's file again, as after a restart of its agent. */
final class EvictionFenceTest {
    private final Map<NodeId, Long> reachable = new HashMap<>();
    private final Set<String> refusing = ConcurrentHashMap.newKeySet();

    /** The sessions that each leader's interposer has been given. Without an entry, it fences all. */
    private final Map<String, List<Long>> fenced = new HashMap<>();

    @TempDir
    private Path root;

    private static List<Session> sessions(long... ids) {
        return LongStream.of(ids)
                .mapToObj(id -> new Session(id, "10.0.0.9", "/mnt", false))
                .toList();
    }

    private EvictionStore storeOf(String node) throws IOException {
        return new EvictionStore(Files.createDirectories(root.resolve(node)));
    }

    private InputStream transmit(NodeId node, String name, byte[] body) throws IOException {
        if (refusing.contains(node.name())) {
            throw new IOException("connection refused");
        }
        var reply = new ByteArrayOutputStream();
        new RequestHandlers()
                .add(Requests.MERGE_EVICTIONS, storeOf(node.name())::merge)
                .handle(name, new ByteArrayInputStream(body), reply);
        return new ByteArrayInputStream(reply.toByteArray());
    }

    private EvictionFence lead(String node, String peer) throws IOException {
        reachable.clear();
        reachable.put(new NodeId(peer), 1L);
        return new EvictionFence(
                storeOf(node),
                () -> reachable,
                this::transmit,
                ids -> fenced.put(node, LongStream.of(ids).boxed().toList()),
                new ReturnedMounts(_ -> 0, address -> address));
    }

    @Test
    void leaderThatHasMissedAnEvictionFencesAllSessionsUntilTheWitnessHasReportedIt() throws Exception {
        lead("m1", "w1").add(sessions(7));
        assertThat(fenced).containsEntry("m1", List.of(7L));
        EvictionFence successor = lead("m2", "w1");
        refusing.add("w1");

        assertThat(successor.runRound()).isPresent();
        assertThat(fenced).doesNotContainKey("m2");

        refusing.clear();
        assertThat(successor.runRound()).isPresent();
        assertThat(fenced).containsEntry("m2", List.of(7L));
    }

    @Test
    void nodeThatRestartsWithADamagedListGetsItAgain() throws Exception {
        EvictionFence leader = lead("m1", "m2");
        leader.add(sessions(7));
        Files.writeString(root.resolve("m2/evicted-sessions"), "damaged");
        assertThat(storeOf("m2").get()).isEqualTo(EvictedSessions.NONE);

        reachable.put(new NodeId("m2"), 2L);
        assertThat(leader.runRound()).isPresent();

        assertThat(storeOf("m2").get().sessions()).extracting(Evicted::id).containsExactly(7L);
    }

    @Test
    void fullListKeepsTheLatestEvictionInEitherOrderOfAMerge() {
        EvictedSessions full = EvictedSessions.NONE.plus(sessions(
                LongStream.range(100, 100 + Interposer.MAX_FENCED_SESSIONS).toArray()));
        EvictedSessions later = full.plus(sessions(7));

        assertThat(later.sessions()).hasSize(Interposer.MAX_FENCED_SESSIONS);
        assertThat(later.sessions().getFirst().id()).isEqualTo(7);
        assertThat(List.of(later.merge(full), full.merge(later))).containsOnly(later);
    }

    @Test
    void mountIsReportedOnlyWhileItTriesToReconnectAfterItsEviction() {
        long[] refusals = {3};
        var returned = new ReturnedMounts(id -> id == 7 ? refusals[0] : 0, _ -> "client");
        EvictedSessions evicted = EvictedSessions.NONE.plus(sessions(7, 8));
        assertThat(returned.update(evicted, 0)).isEmpty();

        refusals[0]++;

        assertThat(returned.update(evicted, 1).orElseThrow().message()).contains("the evicted mount client:/mnt");
        assertThat(returned.update(evicted, ReturnedMounts.SILENCE.toNanos())).isPresent();
        assertThat(returned.update(evicted, 1 + ReturnedMounts.SILENCE.toNanos()))
                .isEmpty();
    }
}
