package org.mfsha.agent.leader.sync;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.SyncStandbys;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.core.replica.SynchronousStandbys.Mode;
import org.mfsha.core.replica.SynchronousStandbys.Peers;
import org.mfsha.linux.net.AckKey;
import org.mfsha.linux.net.ReplyControl;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * The leader's side of synchronous replication: turns the decisions of {@link SynchronousStandbys} into the condition
 * under which the interposer releases mfsmaster's replies. It has no thread or clock; {@link StandbyWatch} drives it.
 * Times are nanoseconds on {@code CLOCK_BOOTTIME}. Thread-safe.
 */
public final class SyncReplication {
    private static final Logger LOG = System.getLogger(SyncReplication.class.getName());

    /**
     * The time that a standby has to acknowledge an entry. If a standby fails, clients wait this long, and then until a
     * quorum has recorded the smaller in-sync set.
     */
    static final Duration ACK_TIMEOUT = Duration.ofMillis(700);

    /**
     * The longest time for which clients wait for a standby whose agent responds, if the leader would otherwise be
     * alone. It is well below the 10 s after which mounts and chunkservers reconnect.
     */
    static final Duration LONG_ACK_TIMEOUT = Duration.ofSeconds(3);

    /** A working mfsmaster returns to its main loop every 10 ms (main.c, mainloop; 3.0.117 to 4.59.2). */
    static final Duration MAIN_LOOP_TIMEOUT = Duration.ofMillis(250);

    /** A reply that waits for longer than this is reported to the operator. */
    static final Duration LONG_WAIT = Duration.ofSeconds(5);

    static final Duration STATS_WINDOW = Duration.ofSeconds(5);

    private final ReplyControl replies;
    private final SynchronousStandbys standbys;

    /** All standbys that have ever been subscribed to. The index is the standby's number in {@link #replies}. */
    @GuardedBy("this")
    private final List<NodeId> slots = new ArrayList<>();

    @GuardedBy("this")
    private long nextVersion;

    /**
     * The clock of {@link #standbys}. It does not advance while mfsmaster is busy or stopped, because mfsmaster then
     * neither sends entries nor reads acknowledgements, and a standby must not count as late for that.
     */
    @GuardedBy("this")
    private long runningNanos;

    @GuardedBy("this")
    private long checkedAtNanos;

    @GuardedBy("this")
    private long polledAtNanos;

    @GuardedBy("this")
    private long windowStartNanos;

    @GuardedBy("this")
    private ReplyControl.Observation atWindowStart;

    @GuardedBy("this")
    private Optional<Long> meanWaitMicros = Optional.empty();

    @GuardedBy("this")
    private Set<NodeId> loggedStandbys = Set.of();

    private volatile boolean strict;

    /**
     * Takes control of the replies of an mfsmaster that has started to serve.
     *
     * @param mode the mode that was passed to {@link #prepareTakeover}
     * @param firstVersion the version of the first entry that mfsmaster writes
     */
    public SyncReplication(Mode mode, long firstVersion, ReplyControl replies, long now) {
        this.replies = replies;
        this.strict = mode == Mode.STRICT;
        this.standbys = new SynchronousStandbys(mode, ACK_TIMEOUT.toNanos(), LONG_ACK_TIMEOUT.toNanos(), firstVersion);
        this.nextVersion = firstVersion;
        this.checkedAtNanos = now;
        this.windowStartNanos = now;
        this.atWindowStart = replies.observe();
    }

    /** Holds the first replies after a takeover until {@link #check} has decided whether they wait for a standby. */
    public static void prepareTakeover(Mode mode, ReplyControl replies) {
        var _ = replies.lock();
        replies.unlock(new BitSet(), mode == Mode.OFF ? Long.MAX_VALUE : 0);
    }

    /**
     * Runs a decision while no further reply is released, and then applies its result. The decision thus knows an upper
     * bound of everything that clients have seen.
     *
     * @param decision receives the version of mfsmaster's next entry
     */
    @GuardedBy("this")
    private <T> T decide(LongFunction<T> decision) {
        ReplyControl.Progress progress = replies.lock();
        nextVersion = Math.max(nextVersion, progress.nextVersion());
        for (int slot = 0; slot < slots.size(); slot++) {
            if (progress.ackedVersions().get(slot) > 0) {
                standbys.onAck(slots.get(slot), progress.ackedVersions().get(slot), runningNanos);
            }
        }
        T result = decision.apply(nextVersion);
        var awaited = new BitSet();
        standbys.awaited().forEach(standby -> awaited.set(slots.indexOf(standby)));
        replies.unlock(awaited, standbys.releaseLimit());
        return result;
    }

    /** Applies a mode that the operator has changed. */
    public synchronized void setMode(Mode mode) {
        strict = mode == Mode.STRICT;
        decide(end -> {
            standbys.setMode(mode, end);
            return true;
        });
    }

    /** Returns whether the first replies after a takeover are held for a standby that is about to connect. */
    synchronized boolean isStarting() {
        return standbys.isStarting();
    }

    /** Returns whether acknowledgements are needed: the mode is not off, or a standby is still synchronous. */
    public synchronized boolean needsAcks() {
        return standbys.needsAcks();
    }

    /**
     * Re-evaluates which standbys keep up. Must be called every few tens of milliseconds.
     *
     * @param candidates the nodes that may be synchronous standbys
     * @return the in-sync set to propose to the core, which responds through {@link #onInSyncSetAgreed}
     */
    @SuppressWarnings("GuardedBy") // The lambdas run before the lock is released.
    synchronized Optional<SyncStandbys> check(Set<NodeId> candidates, Peers peers, long now) {
        standbys.setPeers(peers);
        ReplyControl.Observation observed = replies.observe();
        boolean isWorking = observed.polledAtNanos() != polledAtNanos;
        if (isWorking) {
            runningNanos += now - checkedAtNanos;
        }
        polledAtNanos = observed.polledAtNanos();
        checkedAtNanos = now;
        if (now - windowStartNanos >= STATS_WINDOW.toNanos()) {
            long waits = observed.waits() - atWindowStart.waits();
            long waited = observed.waitedNanos() - atWindowStart.waitedNanos();
            meanWaitMicros = waits > 0 && needsAcks() ? Optional.of(waited / waits / 1_000) : Optional.empty();
            windowStartNanos = now;
            atWindowStart = observed;
        }
        return isWorking && !standbys.isDisabled()
                ? decide(end -> standbys.update(end, runningNanos, candidates))
                : Optional.empty();
    }

    /** Applies the core's report that a quorum has recorded the in-sync set. */
    public synchronized void onInSyncSetAgreed(SyncStandbys request) {
        Set<NodeId> after = decide(_ -> {
            standbys.onAgreed(request);
            return standbys.synchronous();
        });
        if (!after.equals(loggedStandbys)) {
            if (after.containsAll(loggedStandbys)) {
                LOG.log(Level.INFO, "synchronous replication is active; synchronous standbys: {0}", after);
            } else {
                LOG.log(
                        Level.WARNING,
                        after.isEmpty()
                                ? "synchronous replication is not active, so new changes have no second copy: {0}"
                                : "{0}; synchronous replication continues with {1}",
                        standbys.removalCause(),
                        after);
            }
            loggedStandbys = after;
        }
    }

    /** Starts to receive a standby's acknowledgements; see {@link ReplyControl#subscribe} for the parameters. */
    synchronized void subscribe(NodeId standby, InetSocketAddress local, InetSocketAddress remote, AckKey key)
            throws IOException {
        if (!slots.contains(standby)) {
            if (slots.size() == ReplyControl.MAX_STANDBYS) {
                throw new IOException(
                        "synchronous replication supports at most " + ReplyControl.MAX_STANDBYS + " standbys");
            }
            slots.add(standby);
        }
        replies.subscribe(slots.indexOf(standby), local, remote, key);
    }

    /** Discards a standby's acknowledgements, because its agent may have restarted and lost the entries. */
    synchronized void onDisconnected(NodeId standby) {
        int slot = slots.indexOf(standby);
        if (slot >= 0) {
            decide(_ -> {
                replies.voidAcks(slot);
                standbys.onDisconnected(standby);
                return true;
            });
        }
    }

    /** Returns the time since which the oldest held reply has waited, or empty if none is held. Does not block. */
    public Optional<Long> heldSinceNanos() {
        return replies.observe().heldSinceNanos();
    }

    /**
     * Returns for how long the oldest reply has been held while mfsmaster is working. Returns empty if none is held, or
     * if mfsmaster has not returned to its main loop, because a hang must not be mistaken for a slow standby.
     */
    public Optional<Duration> waitForStandbys(long now) {
        ReplyControl.Observation observed = replies.observe();
        return now - observed.polledAtNanos() < MAIN_LOOP_TIMEOUT.toNanos()
                ? observed.heldSinceNanos().map(since -> Duration.ofNanos(now - since))
                : Optional.empty();
    }

    /** Returns the recent mean time that a reply was held, or empty if there were no replies or the mode is off. */
    public synchronized Optional<Long> meanReplyWaitMicros() {
        return meanWaitMicros;
    }

    /** Returns a problem if replies are held for long. In any mode, the removal of a standby needs a quorum. */
    public Optional<Problem> problem(long now) {
        return waitForStandbys(now)
                .filter(wait -> wait.compareTo(LONG_WAIT) > 0)
                .map(_ -> ProblemId.CLIENTS_BLOCKED.problem(
                        Problem.CLUSTER,
                        strict
                                ? "clients are waiting for a standby because SYNCHRONOUS is strict"
                                : "clients have been waiting for a standby for more than " + LONG_WAIT.toSeconds()
                                        + " s",
                        strict
                                ? "restore a standby, or set SYNCHRONOUS to on and run `mfsha reload` on the leader"
                                : "check the network and the disks of the other nodes, because the leader needs a"
                                        + " quorum to continue without that standby"));
    }

    /** Returns a problem about each standby that slows the clients, or is left out for that reason. */
    public synchronized List<Problem> slowStandbys() {
        List<Problem> problems = new ArrayList<>();
        for (NodeId standby : slots) {
            String effect = loggedStandbys.contains(standby) ? "which slows all clients" : "so it is not synchronous";
            standbys.slownessNanos(standby)
                    .ifPresent(latency -> problems.add(ProblemId.REPLICATION_LAG.problem(
                            standby.name(),
                            standby + " needs " + latency / 1_000_000 + " ms to acknowledge a change, " + effect,
                            "check its network and its load")));
        }
        return problems;
    }
}
