package org.mfsha.agent.standby.stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.network.requests.ReplyWriter;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.network.transport.Link;
import org.mfsha.core.NodeId;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.linux.net.AckSender;

/**
 * The standby side of synchronous replication: acknowledges the leader's changelog entries as soon as they arrive on
 * this host. Thread-safe.
 */
public final class AckService {
    private static final Logger LOG = System.getLogger(AckService.class.getName());
    private static final long KEEPALIVE_MILLIS = 1_000;

    private final LinkLookup links;
    private final AckSender ackSender = new AckSender();

    @GuardedBy("this")
    private Optional<KnownLeader> followedLeader = Optional.empty();

    @GuardedBy("this")
    private Optional<CountDownLatch> subscription = Optional.empty();

    /** Finds the network links to a node. */
    public interface LinkLookup {
        List<Link> linksTo(NodeId node) throws IOException;
    }

    public AckService(LinkLookup links) {
        this.links = links;
    }

    /** Returns the sender of acknowledgements, which tracks entries on arrival, before the agent reads them. */
    public AckSender ackSender() {
        return ackSender;
    }

    /**
     * Sets the leader that this standby follows, or none. Resets the acknowledged version, which is not valid for any
     * other leader.
     */
    public synchronized void follow(Optional<KnownLeader> leader) {
        followedLeader = leader;
        cancelSubscription();
        ackSender.setStoredVersion(0);
    }

    /** Stops sending acknowledgements and rejects all subscriptions until {@link #follow} sets a leader again. */
    public synchronized void stop() {
        followedLeader = Optional.empty();
        cancelSubscription();
    }

    @GuardedBy("this")
    private void cancelSubscription() {
        ackSender.stop();
        subscription.ifPresent(CountDownLatch::countDown);
        subscription = Optional.empty();
    }

    /**
     * Serves {@link Requests#SUBSCRIBE} until either side ends it, with one keep-alive per second. The reply has no
     * port if this node does not follow that leader, for example just after startup.
     */
    public void serve(Requests.Subscription request, ReplyWriter<Requests.AckSource> replies)
            throws IOException, InterruptedException {
        var cancelled = new CountDownLatch(1);
        Optional<Integer> port = startSubscription(request, cancelled);
        try {
            replies.send(new Requests.AckSource(port));
            if (port.isPresent()) {
                do {
                    replies.keepAlive();
                } while (!cancelled.await(KEEPALIVE_MILLIS, TimeUnit.MILLISECONDS));
            }
        } catch (IOException e) { // The leader subscribes again if it still needs acknowledgements.
            LOG.log(
                    Level.DEBUG,
                    () -> request.leader() + " closed its subscription to acknowledgements: " + e.getMessage());
        } finally {
            endSubscription(cancelled);
        }
    }

    /** Returns the source port of the acknowledgements; empty if this node does not follow that leader. */
    private synchronized Optional<Integer> startSubscription(Requests.Subscription request, CountDownLatch cancelled)
            throws IOException {
        if (followedLeader
                .filter(current -> current.id().equals(request.leader()) && current.epoch() == request.epoch())
                .isEmpty()) {
            return Optional.empty();
        }
        Link link = linkTo(request.leader(), request.address());
        cancelSubscription();
        subscription = Optional.of(cancelled);
        return Optional.of(ackSender.start(link.local(), link.remote(), request.key()));
    }

    /** Returns the network link on which the leader has the given address. */
    private Link linkTo(NodeId leader, Inet4Address address) throws IOException {
        return links.linksTo(leader).stream()
                .filter(link -> link.remote().getAddress().equals(address))
                .findFirst()
                .orElseThrow(() -> new IOException("the request uses an address of " + leader
                        + " that is not configured on this node: set CANDIDATES to the same value on all nodes"));
    }

    private synchronized void endSubscription(CountDownLatch cancelled) {
        if (subscription.equals(Optional.of(cancelled))) {
            cancelSubscription();
        }
    }
}
