package org.mfsha.agent.network.transport;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Tracks the health of the links to one node. Each link is pinged once per round. A link counts as <em>failed</em> only
 * if the node replies on another link but not on this one. If the node is silent on all links, or the local process
 * stalls, nothing can be inferred about a network. Uses no clock. Thread-safe.
 */
public final class Links {
    /** A link fails after this many rounds without a reply, which random packet loss cannot explain. */
    static final int ROUNDS_TO_FAIL = 4;

    /**
     * Connections move back to a failed link only after it has worked for this many rounds, because each move briefly
     * interrupts replication.
     */
    static final int ROUNDS_TO_RECOVER = 20;

    private final List<Link> all;
    private final List<State> states;

    private static final class State {
        private final Link link;
        private boolean answered;

        /** The number of rounds since the last reply. */
        private long silentRounds;

        /** The number of those rounds in which the node replied on another link. */
        private long missedRounds;

        /** The number of successful rounds still needed to recover from a failure. */
        private int probationRounds;

        private State(Link link) {
            this.link = link;
        }
    }

    Links(List<Link> all) {
        this.all = List.copyOf(all);
        this.states = all.stream().map(State::new).toList();
    }

    /** Returns all links in order of preference; empty if the two nodes have no IP version in common. */
    public List<Link> all() {
        return all;
    }

    /** Records a reply to a ping, which shows that the link works in both directions. */
    synchronized void onPong(Link link) {
        states.forEach(state -> state.answered |= state.link.equals(link));
    }

    /** Evaluates the current round. Called just before the next pings are sent. */
    synchronized void endRound() {
        boolean anyAnswered = states.stream().anyMatch(state -> state.answered);
        for (State state : states) {
            if (state.answered) {
                state.silentRounds = 0;
                state.missedRounds = 0;
                state.probationRounds = Math.max(0, state.probationRounds - 1);
            } else {
                state.silentRounds++;
                if (anyAnswered && ++state.missedRounds >= ROUNDS_TO_FAIL) {
                    state.probationRounds = ROUNDS_TO_RECOVER;
                }
            }
            state.answered = false;
        }
    }

    /**
     * Returns the link to use for TCP connections: the first that has not failed recently, or else the one that has
     * worked longest since its failure. An IPv6 link is chosen only while all IPv4 links have failed, because mfsmaster
     * cannot use IPv6.
     */
    public synchronized Optional<Link> best() {
        return states.stream()
                .sorted(Comparator.comparing((State state) -> state.missedRounds >= ROUNDS_TO_FAIL)
                        .thenComparing(state -> state.link.local().getAddress() instanceof Inet6Address)
                        .thenComparingInt(state -> state.probationRounds))
                .map(state -> state.link)
                .findFirst();
    }

    /** Returns the failed links; empty while the node replies on no link at all. */
    public synchronized List<Link> failed() {
        boolean alive = states.stream().anyMatch(state -> state.silentRounds < ROUNDS_TO_FAIL);
        return states.stream()
                .filter(state -> alive && state.missedRounds >= ROUNDS_TO_FAIL)
                .map(state -> state.link)
                .toList();
    }

    private synchronized boolean isSilentAt(InetAddress localAddress) {
        return states.stream()
                .anyMatch(state -> state.silentRounds >= ROUNDS_TO_FAIL
                        && state.link.local().getAddress().equals(localAddress));
    }

    /**
     * Returns whether this node is cut off from one of its networks: a quorum of nodes does not reply on that network,
     * and at least one node replies only on another network. With that network alone, this node could not be the
     * leader. Fewer silent nodes are inconclusive, because the fault may be at their end.
     *
     * @param localAddress this node's address in that network
     * @param peers the links to each of the other nodes
     * @param quorum the number of nodes in a quorum
     */
    public static boolean isCutOff(InetAddress localAddress, Collection<Links> peers, int quorum) {
        return peers.stream().filter(peer -> peer.isSilentAt(localAddress)).count() >= quorum
                && peers.stream()
                        .flatMap(peer -> peer.failed().stream())
                        .anyMatch(link -> link.local().getAddress().equals(localAddress));
    }
}
