package org.mfsha.agent.leader.connections;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.EvictionStore;
import org.mfsha.agent.network.requests.EvictedSessions;
import org.mfsha.agent.network.requests.EvictedSessions.Evicted;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.wire.SessionList.Session;

/** Each request reads the node's file again, as after a restart of its agent. */
final class EvictionFenceTest {
    private final Map<NodeId, Long> reachable = new HashMap<>();
    private final Set<String> refusing = ConcurrentHashMap.newKeySet();
    private final Set<String> earlierRelease = ConcurrentHashMap.newKeySet();
    private final Set<Long> connected = new HashSet<>();
    private final List<Long> removed = new ArrayList<>();
    private boolean needsQuorum = true;
    private long epoch;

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
        var handlers = new RequestHandlers();
        if (!earlierRelease.contains(node.name())) {
            handlers.add(Requests.MERGE_EVICTIONS, storeOf(node.name())::merge);
        }
        handlers.handle(name, new ByteArrayInputStream(body), reply);
        return new ByteArrayInputStream(reply.toByteArray());
    }

    /** Starts a leadership in a cluster of the voters m1, m2 and w1. */
    private EvictionFence lead(String node, String... peers) throws IOException {
        reachable.clear();
        Stream.of(peers).forEach(peer -> reachable.put(new NodeId(peer), 1L));
        Set<NodeId> voters = Stream.of("m1", "m2", "w1")
                .filter(voter -> !voter.equals(node))
                .map(NodeId::new)
                .collect(Collectors.toSet());
        return new EvictionFence(
                storeOf(node),
                ++epoch,
                () -> new EvictionFence.Peers(reachable, voters, 2, needsQuorum),
                ids -> ids.stream().filter(connected::contains).collect(Collectors.toSet()),
                this::transmit,
                (ids, upTo) -> fenced.put(
                        node,
                        LongStream.concat(LongStream.of(ids), LongStream.rangeClosed(1, upTo))
                                .boxed()
                                .toList()),
                new ReturnedMounts(_ -> 0, address -> address));
    }

    private List<Session> evict(EvictionFence leader, long... ids) throws IOException, InterruptedException {
        return leader.remove(
                sessions(ids),
                all -> all.stream()
                        .filter(session -> connected.contains(session.id()) || !removed.add(session.id()))
                        .toList());
    }

    private void assertEvictionFails(EvictionFence leader, String reason) {
        assertThatIOException().isThrownBy(() -> evict(leader, 7)).withMessageContaining(reason);
        assertThat(removed).isEmpty();
    }

    @Test
    void sessionThatReconnectsDuringItsEvictionIsNotFencedUntilTheNextOne() throws Exception {
        EvictionFence leader = lead("m1", "w1");
        connected.add(7L);
        assertThat(evict(leader, 7, 8)).isEqualTo(sessions(7));

        assertThat(leader.runRound()).isPresent();
        assertThat(fenced).containsEntry("m1", List.of(8L));

        connected.clear();
        assertThat(evict(leader, 7)).isEmpty();
        assertThat(fenced).containsEntry("m1", List.of(7L, 8L));
    }

    @Test
    void olderListDoesNotFenceTheMountThatHasReusedAnId() throws Exception {
        assertThat(evict(lead("m1", "m2", "w1"), 7)).isEmpty();
        connected.add(7L);
        assertThat(lead("m1", "w1").runRound()).isPresent();
        connected.clear();

        assertThat(lead("m2", "w1").runRound()).isPresent();

        assertThat(fenced).containsEntry("m2", List.of());
    }

    @Test
    void fenceThatAnEarlierLeaderHasLiftedAloneDoesNotCancelAnEviction() throws Exception {
        EvictionFence isolated = lead("m1");
        assertEvictionFails(isolated, "too few nodes");
        connected.add(7L);
        assertThat(isolated.runRound()).isPresent();
        connected.clear();
        assertThat(evict(lead("m2", "w1"), 7)).isEmpty();

        assertThat(lead("m1", "w1").runRound()).isPresent();

        assertThat(fenced).containsEntry("m1", List.of(7L));
    }

    @Test
    void nothingIsRemovedUnlessTheLeaderHasStoredTheFence() throws Exception {
        EvictionFence leader = lead("m1", "m2", "w1");
        Files.delete(root.resolve("m1"));
        Files.createFile(root.resolve("m1"));

        assertEvictionFails(leader, "the leader cannot store");
    }

    @Test
    void nothingIsRemovedUntilAQuorumOfVotersHasStoredTheFence() throws Exception {
        EvictionFence leader = lead("m1", "m2", "w1", "archive");
        refusing.addAll(List.of("m2", "w1"));
        assertEvictionFails(leader, "too few nodes");

        refusing.remove("w1");

        assertThat(evict(leader, 7)).isEmpty();
        assertThat(removed).containsExactly(7L);
    }

    @Test
    void nodeWithAnEarlierReleaseDoesNotCountForTheQuorum() throws Exception {
        earlierRelease.add("w1");
        assertEvictionFails(lead("m1", "w1"), "too few nodes");

        assertThat(evict(lead("m1", "m2", "w1"), 7)).isEmpty();
        assertThat(removed).containsExactly(7L);
    }

    @Test
    void lastNodeOfAnExternalElectionEvictsAlone() throws Exception {
        needsQuorum = false;

        assertThat(evict(lead("m1"), 7)).isEmpty();
        assertThat(fenced).containsEntry("m1", List.of(7L));
    }

    @Test
    void leaderThatHasMissedAnEvictionFencesAllSessionsUntilTheWitnessHasReportedIt() throws Exception {
        assertThat(evict(lead("m1", "w1"), 7)).isEmpty();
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
        assertThat(evict(leader, 7)).isEmpty();
        Files.writeString(root.resolve("m2/evicted-sessions"), "damaged");
        assertThat(storeOf("m2").get()).isEqualTo(EvictedSessions.NONE);

        reachable.put(new NodeId("m2"), 2L);
        assertThat(leader.runRound()).isPresent();

        assertThat(storeOf("m2").get().sessions()).extracting(Evicted::id).containsExactly(7L);
    }

    @Test
    void nextLeaderFencesMoreSessionsThanTheListHolds() throws Exception {
        long[] many = LongStream.rangeClosed(1, 10_000).toArray();
        assertThat(evict(lead("m1", "w1"), many)).isEmpty();

        assertThat(lead("m2", "w1").runRound()).isPresent();

        assertThat(fenced.values().stream().map(ids -> Set.copyOf(ids).size())).containsExactly(10_000, 10_000);
    }

    @Test
    void fullListKeepsTheLatestEvictionInEitherOrderOfAMerge() {
        EvictedSessions full = EvictedSessions.NONE.plus(
                sessions(LongStream.range(100, 100 + Interposer.MAX_FENCED_SESSIONS)
                        .toArray()),
                1);
        EvictedSessions later = full.plus(sessions(7), 1);

        assertThat(later.sessions()).hasSize(Interposer.MAX_FENCED_SESSIONS);
        assertThat(later.sessions().getFirst().id()).isEqualTo(7);
        assertThat(List.of(later.merge(full), full.merge(later))).containsOnly(later);
    }

    @Test
    void mountIsReportedOnlyWhileItTriesToReconnectAfterItsEviction() {
        long[] refusals = {3};
        var returned = new ReturnedMounts(id -> id == 7 ? refusals[0] : 0, _ -> "client");
        EvictedSessions evicted = EvictedSessions.NONE.plus(sessions(7, 8), 1);
        assertThat(returned.update(evicted, 0)).isEmpty();

        refusals[0]++;

        assertThat(returned.update(evicted, 1).orElseThrow().message()).contains("the evicted mount client:/mnt");
        assertThat(returned.update(evicted, ReturnedMounts.SILENCE.toNanos())).isPresent();
        assertThat(returned.update(evicted, 1 + ReturnedMounts.SILENCE.toNanos()))
                .isEmpty();
    }
}
