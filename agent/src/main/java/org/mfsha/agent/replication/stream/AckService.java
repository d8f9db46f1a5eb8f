package org.mfsha.agent.replication.stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.cluster.transport.Link;
import org.mfsha.agent.serving.AckSubscription;
import org.mfsha.core.NodeId;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.linux.net.AckKey;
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
     * Serves an {@link AckSubscription} until either side ends it. The reply consists of the source port of the
     * acknowledgements, followed by one keepalive byte per second. The reply is empty if this node does not follow that
     * leader, for example just after startup.
     */
    public void handle(InputStream body, OutputStream response) throws IOException {
        var request = new DataInputStream(body);
        var leader = new NodeId(request.readUTF());
        long epoch = request.readLong();
        var key = new AckKey(request.readLong(), request.readLong());
        byte[] leaderAddress = request.readAllBytes();
        var cancelled = new CountDownLatch(1);
        var out = new DataOutputStream(response);
        synchronized (this) {
            if (followedLeader
                    .filter(current -> current.id().equals(leader) && current.epoch() == epoch)
                    .isEmpty()) {
                return;
            }
            Link link = linkTo(leader, leaderAddress);
            cancelSubscription();
            subscription = Optional.of(cancelled);
            out.writeInt(ackSender.start(link.local(), link.remote(), key));
        }
        try {
            do {
                out.writeByte(1);
                out.flush();
            } while (!cancelled.await(KEEPALIVE_MILLIS, TimeUnit.MILLISECONDS));
        } catch (IOException e) { // The leader subscribes again if it still needs acknowledgements.
            LOG.log(Level.DEBUG, () -> leader + " closed its subscription to acknowledgements: " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            endSubscription(cancelled);
        }
    }

    /**
     * Returns the network link over which the leader wants to receive acknowledgements.
     *
     * @param address the leader's address on that link; empty if the leader's agent supports only one link
     */
    private Link linkTo(NodeId leader, byte[] address) throws IOException {
        return links.linksTo(leader).stream()
                .filter(link -> address.length == 0
                        || Arrays.equals(link.remote().getAddress().getAddress(), address))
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
