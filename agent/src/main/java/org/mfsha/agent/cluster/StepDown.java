package org.mfsha.agent.cluster;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.replica.StepDownPolicy;
import org.mfsha.core.replica.StepDownPolicy.Cause;
import org.mfsha.core.replica.StepDownPolicy.Decision;
import org.mfsha.core.replica.StepDownPolicy.Write;
import org.mfsha.linux.BootClock;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.workers.Workers;

/**
 * Passes the reports of the leader's monitors to the {@link StepDownPolicy}, and executes its decisions. Thread-safe.
 */
public final class StepDown {
    private static final Logger LOG = System.getLogger(StepDown.class.getName());
    private static final Duration DISK_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration PROMPT_TEST = Duration.ofMillis(200);

    /**
     * The longest time for which a {@link Requests#TEST_DISK} waits for the write. It is shorter than the requester's
     * timeout of 5 s. Without a limit, the requests during a long stall would use up this agent's connections. The
     * agent would then refuse the next request at once, which the requester counts as a successful write.
     */
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(4);

    private final Members members;
    private final Network network;
    private final PeerTable peers;
    private final EventQueue events;
    private final CoreClient core;
    private final DiskProbe disk;
    private final StepDownPolicy policy = new StepDownPolicy(StepDownPolicy.DEFAULT_LIMITS);

    /** The latest test write to each node's disk during the current hang of mfsmaster, by node name. */
    private final Map<String, CompletableFuture<Write>> diskTests = new ConcurrentHashMap<>();

    private volatile long hangEpoch;
    private volatile boolean wasStalled;
    private volatile Duration loadTime = Duration.ZERO;

    public StepDown(Members members, Network network, PeerTable peers, EventQueue events, CurrentView view) {
        this.members = members;
        this.network = network;
        this.peers = peers;
        this.events = events;
        this.core = new CoreClient(events, view);
        this.disk = new DiskProbe(members.config().local().dataPath().resolve("write-test"));
    }

    /** Returns the probe of this node's disk. */
    public DiskProbe disk() {
        return disk;
    }

    /** Records how long this node's mfsmaster took to load the metadata. */
    public void onLoaded(Duration time) {
        loadTime = time;
    }

    /** Returns how long this node's mfsmaster took to load the metadata, as last passed to {@link #onLoaded}. */
    public Duration loadTime() {
        return loadTime;
    }

    /**
     * Reports that a standby would serve better than this leader, and switches over if the policy agrees.
     *
     * @param target the only suitable successor; empty if any standby is
     * @param lasted the time since the first report
     * @return empty if a switchover has started, and otherwise the reason why the leader stays. The reason is an empty
     *     string while the leader only waits for the condition to persist
     */
    public Optional<String> reportImpaired(Cause cause, Optional<NodeId> target, Duration lasted, String description) {
        try {
            Optional<String> refusal = refusal(cause, target, lasted);
            if (refusal.isEmpty()) {
                core.submitOrThrow(new Event.SwitchoverRequested(target), "");
                LOG.log(Level.WARNING, "requested a switchover to another node: {0}", description);
            }
            return refusal;
        } catch (OperationException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Asks the policy whether this leader should switch over for the given cause. Unlike {@link #reportImpaired}, it
     * starts no switchover. Returns why the leader should stay, or empty if the caller should now switch over itself.
     */
    public Optional<String> refusal(Cause cause, Optional<NodeId> target, Duration lasted) throws OperationException {
        var possible = core.submit(new Event.SwitchoverDryRun(target));
        synchronized (policy) {
            return policy.onImpaired(cause, lasted.toNanos(), possible.accepted(), BootClock.nanos())
                            instanceof Decision.Stay(String reason)
                    ? Optional.of(possible.accepted() ? reason : possible.text())
                    : Optional.empty();
        }
    }

    /**
     * Reports that mfsmaster does not respond, and has it killed if the policy agrees. Blocks for up to a second.
     *
     * @return why mfsmaster is kept running, or empty if the hang was passed to the core. The core kills mfsmaster
     *     unless {@code mfsha pause} is in effect
     */
    public Optional<String> reportHang(Event.MasterHangs hang, Duration lasted) {
        if (core.view().pause().isEmpty()) {
            if (hangEpoch != hang.epoch()) {
                hangEpoch = hang.epoch();
                forgetHang();
            }
            boolean isFirstReport = diskTests.isEmpty();
            long start = BootClock.nanos();
            StepDownPolicy.Successors successors = testSuccessors();
            wasStalled = successors.stalled();
            boolean prompt = isFirstReport && BootClock.nanos() - start < PROMPT_TEST.toNanos();
            synchronized (policy) {
                if (policy.onHang(lasted.toNanos(), loadTime.toNanos(), successors, prompt)
                        instanceof Decision.Stay(String reason)) {
                    return Optional.of(reason);
                }
            }
        }
        events.post(hang);
        return Optional.empty();
    }

    /**
     * Makes all reachable voters write to their disks, and returns whether a successor could start. If the nodes share
     * storage, its stall blocks them all, but an idle standby notices that only when it writes.
     */
    private StepDownPolicy.Successors testSuccessors() {
        var enough = new CompletableFuture<Void>();
        List<CompletableFuture<Write>> tests = members.cluster().voters().stream()
                .map(Node::name)
                .filter(name -> isSelf(name) || lastSeen(name).isPresent())
                .map(name -> diskTests.compute(
                        name, (_, earlier) -> earlier == null || isObsolete(earlier) ? startDiskTest(name) : earlier))
                .toList();
        tests.forEach(test -> {
            var _ = test.thenRun(() -> {
                if (successors().canTakeOver() || tests.stream().allMatch(CompletableFuture::isDone)) {
                    enough.complete(null);
                }
            });
        });
        enough.completeOnTimeout(null, DISK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        return successors();
    }

    /**
     * Returns whether a node's disk test must be repeated. While the storage counts as stalled, a test that has ended
     * with a result is kept. Slow disks might otherwise never all respond within the same round.
     */
    private boolean isObsolete(CompletableFuture<Write> test) {
        return test.isDone() && (!wasStalled || test.join() == Write.BLOCKED);
    }

    private StepDownPolicy.Successors successors() {
        ClusterConfig nodes = members.cluster();
        return StepDownPolicy.Successors.of(
                nodes.voters().stream().map(this::observe).toList(), nodes.isExternal());
    }

    private StepDownPolicy.Voter observe(Node node) {
        Optional<PeerTable.LastSeen> peer = lastSeen(node.name());
        CompletableFuture<Write> test = diskTests.get(node.name());
        boolean reachable = isSelf(node.name()) || peer.isPresent();
        return new StepDownPolicy.Voter(
                test != null && reachable ? test.getNow(Write.BLOCKED) : Write.BLOCKED,
                node.kind().hasReplica(),
                peer.map(seen -> seen.status().hot()).orElse(false));
    }

    private boolean isSelf(String node) {
        return node.equals(members.cluster().self().name());
    }

    /**
     * Reports to the core that mfsmaster responds again. Also forgets the disk tests of the hang that has ended,
     * because their results do not apply to the next hang.
     */
    public void reportResponsive(Event.MasterResponsive event) {
        forgetHang();
        events.post(event);
    }

    private void forgetHang() {
        diskTests.clear();
        synchronized (policy) {
            policy.onResponsive();
        }
    }

    private Optional<PeerTable.LastSeen> lastSeen(String node) {
        return peers.of(new NodeId(node)).filter(PeerTable.LastSeen::isReachable);
    }

    private CompletableFuture<Write> startDiskTest(String node) {
        return isSelf(node)
                ? disk.start()
                : CompletableFuture.supplyAsync(
                        () -> requestDiskTest(node),
                        task -> Workers.startVirtual(Requests.TEST_DISK.name(), task::run));
    }

    private Write requestDiskTest(String node) {
        long start = BootClock.nanos();
        try {
            return network.call(new NodeId(node), Requests.TEST_DISK, Requests.EMPTY)
                    .outcome();
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "{0} did not test its disk: {1}", node, e.getMessage());
            // A quick error, such as a port that a firewall refuses, is no sign of a blocked disk.
            boolean rejected = BootClock.nanos() - start < DISK_TIMEOUT.toNanos();
            return rejected ? Write.SUCCEEDED : Write.BLOCKED;
        }
    }

    /** Replies to {@link Requests#TEST_DISK}. Blocks for up to four seconds. */
    public Requests.DiskTest testDisk() {
        return new Requests.DiskTest(disk.test(REPLY_TIMEOUT));
    }
}
