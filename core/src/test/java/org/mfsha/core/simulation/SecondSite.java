package org.mfsha.core.simulation;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Generation;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.replica.SynchronousStandbys;

/**
 * Models internal election with failback and a remote standby. The usual faults and invariants apply first. Afterwards
 * the leadership must return to the preferred candidate, and the operator forces a new cluster on the remote standby.
 * The old site then serves on its own until a single link is restored, which must fence all of its nodes (S12).
 */
final class SecondSite extends InternalElection {
    private static final NodeId REMOTE = new NodeId("r0");
    private static final long STEP = 50 * SeededRandom.MILLI;
    private static final long HEARTBEAT_INTERVAL = 500 * SeededRandom.MILLI;
    /** Long enough for an election, or for several heartbeats on a lossy link. */
    private static final long TIMEOUT = 30_000 * SeededRandom.MILLI;

    private final Simulation world;
    private final SeededRandom random;
    private long failbackNanos;
    private boolean primarySiteLost;

    SecondSite(Simulation world) {
        super(world, world.random().oneOf(List.of(SynchronousStandbys.Mode.OFF, SynchronousStandbys.Mode.ON)));
        this.world = world;
        this.random = world.random();
        this.failbackNanos = random.millis(200, 3_000);
    }

    @Override
    public List<NodeId> remotes() {
        return List.of(REMOTE);
    }

    @Override
    public List<Invariant> invariants() {
        return Stream.concat(super.invariants().stream(), Stream.of(new RemoteStandbyIsPassive()))
                .toList();
    }

    /** Checks that the remote standby never campaigns and is never in the in-sync set. */
    private static final class RemoteStandbyIsPassive implements Invariant {
        @Override
        public void onEventHandled(SimNode node, Event event, List<Action> actions) {
            var view = node.view().orElseThrow();
            if ((node.id().equals(REMOTE) && view.campaignStage().isPresent())
                    || view.inSync().nodes().contains(REMOTE)) {
                throw new Violation("the remote standby takes part in an election: " + view);
            }
        }
    }

    @Override
    public void onAgentStarted(SimNode node) {
        node.deliver(new Event.FailbackConfigured(failbackNanos));
    }

    @Override
    public void heal() {
        setFailback(0); // A failback would look like the loss of the leader in steady state.
    }

    private void setFailback(long nanos) {
        failbackNanos = nanos;
        world.nodes().forEach(this::onAgentStarted);
    }

    @Override
    public void serveClientRequest(SimNode master) {
        if (primarySiteLost) { // The two sites have separate histories from now on.
            master.runtime().replica().orElseThrow().log().append(world.newEntryId());
        } else {
            super.serveClientRequest(master);
        }
    }

    @Override
    public void acknowledgePending(SimNode master) {
        if (!primarySiteLost) {
            super.acknowledgePending(master);
        }
    }

    @Override
    public void afterSteadyState() {
        SimNode preferred = world.nodes().getFirst();
        SimNode remote = world.node(REMOTE);
        List<SimNode> oldSite =
                world.nodes().stream().filter(node -> node != remote).toList();
        // The scheduled end of an earlier fault would restore a link to the lost site.
        world.runFor(SimNetworkFaults.MAX_DURATION_MILLIS * SeededRandom.MILLI);
        setFailback(random.millis(200, 3_000));
        await("L1: the leadership did not return to the preferred candidate", () -> serves(preferred));
        await(
                "L1: the remote standby does not replicate",
                () -> remote.runtime().replication().isConnectedTo(preferred));

        losePrimarySite(oldSite);
        SimChangelog inherited = remote.runtime().replica().orElseThrow().log().copy();
        forceNewCluster(remote);
        long last = inherited.nextVersion() - 1;
        if (remote.runtime().replica().orElseThrow().log().entryIdAt(last) != inherited.entryIdAt(last)) {
            throw new Violation("S12: the new cluster lacks entries that the remote standby had");
        }

        int master = remote.service().serial();
        restoreOneLink(oldSite);
        await(
                "S12: a node of the old site was not fenced",
                () -> oldSite.stream().allMatch(node -> node.voterState().isSuperseded()));
        // The fence must outlast the link and a power failure.
        oldSite.forEach(node -> cut(node.id()));
        for (SimNode node : oldSite) {
            if (random.chance(0.5)) {
                node.crashHost(world.randomClock());
                node.start();
            }
        }
        world.runFor(4 * world.settings().timing().electionTimeoutNanos());
        if (oldSite.stream().anyMatch(node -> node.service().isRunning())) {
            throw new Violation("S12: a fenced node of the old site serves");
        }
        if (!serves(remote) || remote.service().serial() != master) {
            throw new Violation("S12: the old site has interrupted the new cluster");
        }
    }

    /** Cuts off the remote standby. The primary site either loses power or keeps serving. */
    private void losePrimarySite(List<SimNode> oldSite) {
        primarySiteLost = true;
        world.invariants().clear();
        oldSite.forEach(node -> cut(node.id()));
        if (random.chance(0.5)) {
            oldSite.forEach(node -> node.crashHost(world.randomClock()));
        }
        world.runFor(HEARTBEAT_INTERVAL);
    }

    private void cut(NodeId node) {
        world.network().cut(node, REMOTE);
        world.network().cut(REMOTE, node);
    }

    /** Repeats the command until it is accepted. The agent may crash at any point of the takeover. */
    private void forceNewCluster(SimNode remote) {
        await("S12: the new cluster was refused", () -> {
            requestNewCluster(remote);
            return remote.view().orElseThrow().leading().isPresent();
        });
        if (random.chance(0.5)) {
            world.runFor(random.millis(0, 100));
            remote.crashAgent(true);
            remote.start();
        }
        await("S12: the new cluster does not serve", () -> {
            if (Generation.of(remote.voterState().promised()) == 0) { // The crash preceded the write.
                requestNewCluster(remote);
            }
            return serves(remote);
        });
    }

    private static void requestNewCluster(SimNode remote) {
        remote.deliver(new Event.NewClusterRequested(
                "", Map.of(), Optional.of(remote.replicaStatus().position())));
    }

    /** Starts the old site, and connects one of its nodes to the new cluster, before or after their next election. */
    private void restoreOneLink(List<SimNode> oldSite) {
        oldSite.stream().filter(node -> !node.isUp()).forEach(SimNode::start);
        world.runFor(random.millis(0, 3_000));
        world.network().setLoss(random.oneOf(List.of(0.0, 0.2)));
        NodeId contact = random.oneOf(oldSite).id();
        world.network().restore(contact, REMOTE);
        world.network().restore(REMOTE, contact);
        sendHeartbeats(oldSite);
    }

    private void sendHeartbeats(List<SimNode> oldSite) {
        for (SimNode from : oldSite) {
            for (SimNode to : world.nodes()) {
                if (to != from && from.isUp()) {
                    world.network()
                            .transmit(from.id(), to.id(), () -> to.deliver(new Event.HeartbeatReceived(from.id())));
                }
            }
        }
        world.time().schedule(HEARTBEAT_INTERVAL, () -> sendHeartbeats(oldSite));
    }

    private static boolean serves(SimNode node) {
        return node.service().acceptsRequests();
    }

    private void await(String violation, BooleanSupplier condition) {
        for (long end = world.time().now() + TIMEOUT; !condition.getAsBoolean(); world.runFor(STEP)) {
            if (world.time().now() >= end) {
                throw new Violation(violation);
            }
        }
    }
}
