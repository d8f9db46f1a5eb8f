package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.messages.PeerMessage.Deletions;
import org.mfsha.moosefs.recovery.deletions.Deletion;

/** Tests the cases that {@link DeletionSimulation} omits or rarely reaches, with two candidates and a witness. */
class DeletionProtocolTest {
    private static final Duration LEASE = Duration.ofMillis(500);
    private static final long CONNECTION = 1;
    private static final Deletion DELETION = new Deletion(CONNECTION, 7);

    private final List<Node> nodes = new ArrayList<>();
    private final Deque<Runnable> network = new ArrayDeque<>();
    private final List<String> verdicts = new ArrayList<>();
    private boolean external;
    private long now;
    private final Node m1 = new Node("m1");
    private final Node m2 = new Node("m2");
    private final Node witness = new Node("w1");

    private final class Node implements DeletionProtocol.Environment {
        final String name;
        DeletionProtocol record = new DeletionProtocol(this, LEASE, now);
        boolean reachable = true;
        boolean lease;

        Node(String name) {
            this.name = name;
            nodes.add(this);
        }

        void serve() {
            lease = true;
            record.startServing(now);
        }

        void fail() {
            record.stopServing();
            lease = false;
            reachable = false;
        }

        void restart() {
            record = new DeletionProtocol(this, LEASE, now);
        }

        @Override
        public List<String> peers() {
            return nodes.stream()
                    .filter(node -> node != this)
                    .map(node -> node.name)
                    .toList();
        }

        @Override
        public boolean isVoter(String node) {
            return true;
        }

        @Override
        public int othersInQuorum() {
            return 1;
        }

        @Override
        public boolean isExternal() {
            return external;
        }

        @Override
        public boolean hasLease(long time) {
            return lease;
        }

        @Override
        public void send(String to, Deletions message) {
            assertThat(message.running().size() + message.finished().size()).isLessThanOrEqualTo(Deletions.MAX_ENTRIES);
            for (Node node : nodes) {
                if (node.name.equals(to) && reachable && node.reachable) {
                    network.add(() -> node.record.accept(name, message, now));
                }
            }
        }
    }

    @BeforeEach
    void start() {
        nodes.forEach(Node::restart);
        m1.serve();
        run(10);
    }

    private void run(long millis) {
        for (long elapsed = 0; elapsed < millis; elapsed += 10) {
            now += Duration.ofMillis(10).toNanos();
            nodes.forEach(node -> node.record.advance(now));
            while (!network.isEmpty()) {
                network.removeFirst().run();
            }
        }
    }

    private void offer(Node node, String name, Deletion deletion) {
        node.record.offer(deletion, () -> verdicts.add(name), now);
    }

    private void delete(Node node) {
        offer(node, "deletion", DELETION);
    }

    private Set<Deletion> takeOver(Node from, Node to) {
        from.fail();
        to.reachable = true;
        to.serve();
        for (int i = 0; i < 10_000 && !to.record.isCollected(now); i++) {
            run(10);
        }
        assertThat(to.record.isCollected(now)).isTrue();
        return to.record.inherited();
    }

    @Test
    void onlyLeaderWithNothingToSendOrCollectAdvancesLessOften() {
        assertThat(m1.record.advanceInterval()).isGreaterThan(DeletionProtocol.RETRY);
        assertThat(m2.record.advanceInterval()).isEqualTo(DeletionProtocol.RETRY);

        delete(m1);
        assertThat(m1.record.advanceInterval()).isEqualTo(DeletionProtocol.RETRY);
        run(10);
        m1.record.finished(List.of(DELETION));
        assertThat(m1.record.advanceInterval()).isEqualTo(DeletionProtocol.RETRY);
        run(60);
        assertThat(m1.record.advanceInterval()).isGreaterThan(DeletionProtocol.RETRY);

        takeOver(m1, m2); // m1 does not reply.
        assertThat(m2.record.advanceInterval()).isEqualTo(DeletionProtocol.RETRY);
    }

    @Test
    void pausedLeaderHoldsACommandUntilAQuorumHasRecordedIt() {
        m2.reachable = false;
        witness.reachable = false;
        delete(m1);
        run(60_000);
        assertThat(verdicts).isEmpty();
        assertThat(m1.record.isStalled(now)).isTrue();

        witness.reachable = true;
        run(100);

        assertThat(verdicts).containsExactly("deletion");
        assertThat(m1.record.isStalled(now)).isFalse();
    }

    @Test
    void leaderThatServesWithoutQuorumWaitsOnceAndLaterRestoresTheRecord() {
        external = true;
        m1.reachable = false;
        delete(m1);
        run(LEASE.toMillis() + 100);
        assertThat(verdicts).isEmpty();
        run(200);
        offer(m1, "next", new Deletion(CONNECTION, 8));
        run(10);
        assertThat(verdicts).containsExactly("deletion", "next");

        m1.reachable = true;
        run(1_100);
        witness.reachable = false;
        assertThat(takeOver(m1, m2)).hasSize(2);
    }

    @Test
    void nodeThatTimedOutIsAwaitedAgainOnlyAfterItsReply() {
        external = true;
        m1.reachable = false;
        delete(m1);
        run(LEASE.toMillis() + 300);
        offer(m1, "while silent", new Deletion(CONNECTION, 8));
        run(10);
        assertThat(verdicts).containsExactly("deletion", "while silent");

        m1.reachable = true;
        run(1_100);
        m1.reachable = false;
        offer(m1, "after reply", new Deletion(CONNECTION, 9));
        run(100);
        assertThat(verdicts).doesNotContain("after reply");
    }

    @Test
    void leaderInheritsItsOwnDeletionsWhenTheirConnectionCloses() {
        assertThat(m1.record.awaitsReplies()).isFalse();
        delete(m1);
        offer(m1, "open", new Deletion(CONNECTION + 1, 8));
        run(10);
        long listedAt = now;
        run(10);
        offer(m1, "opened after the listing", new Deletion(CONNECTION + 2, 9));
        assertThat(m1.record.awaitsReplies()).isTrue();
        m1.record.connectionsListed(Set.of(CONNECTION + 1), listedAt);
        m2.record.connectionsListed(Set.of(), now);

        assertThat(m1.record.inherited()).containsExactly(DELETION);
        assertThat(m2.record.inherited()).isEmpty();
    }

    @Test
    void fullRecordEvictsItsOldestEntryThatIsNotInherited() {
        delete(m1);
        m1.serve();
        run(10);
        List<Deletion> many = LongStream.range(0, DeletionProtocol.MAX_ENTRIES)
                .mapToObj(chunk -> new Deletion(CONNECTION + 1, -chunk))
                .toList();
        many.forEach(deletion -> offer(m1, "many", deletion));
        assertThat(m1.record.isBacklogged()).isTrue();
        m1.serve();

        Set<Deletion> kept = m1.record.inherited();
        assertThat(Stream.of(DELETION, many.getFirst(), many.get(1), many.getLast())
                        .map(kept::contains))
                .containsExactly(true, false, true, true);
    }

    @Test
    void finishedAndExpiredDeletionsAreNotInherited() {
        offer(m1, "reply missed", new Deletion(CONNECTION, 8));
        run(Duration.ofNanos(DeletionProtocol.LIFETIME).toMillis() + 2_000);
        delete(m1);
        run(10);
        m1.record.finished(List.of(DELETION));
        run(100);

        assertThat(takeOver(m1, m2)).isEmpty();
    }

    @Test
    void deletionsSurviveSecondTakeoverUntilVerified() {
        List<Deletion> many = LongStream.range(0, 3L * Deletions.MAX_ENTRIES)
                .mapToObj(chunk -> new Deletion(CONNECTION, chunk))
                .toList();
        many.forEach(deletion -> offer(m1, "many", deletion));

        m1.serve();
        run(Duration.ofNanos(DeletionProtocol.LIFETIME).toMillis() + 2_000);
        m1.record.finished(many.subList(0, 1));
        run(100);
        m2.restart();

        assertThat(takeOver(m1, m2)).containsExactlyInAnyOrderElementsOf(many.subList(1, many.size()));
    }
}
