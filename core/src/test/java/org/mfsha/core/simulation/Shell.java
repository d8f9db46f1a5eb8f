package org.mfsha.core.simulation;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Report;
import org.mfsha.core.simulation.Settings.Fault;

/** What an agent does besides deciding: keep an image, serve, fetch. Its data survives a crash, its readiness does not. */
final class Shell {
    private static final long SYNC = 1_000 * Dice.MILLI;

    private final Simulation world;
    private final SimNode node;
    private final VirtualTime time;
    private final Dice dice;
    private final Service service;
    private final Replication replication;
    private final Leading leading;
    private int fetches;

    Shell(Simulation world, SimNode node) {
        this.world = world;
        this.node = node;
        this.time = world.time();
        this.dice = world.dice();
        this.service = node.service();
        this.replication = new Replication(world, node, this);
        this.leading = new Leading(world, node, this);
    }

    Replication replication() {
        return replication;
    }

    Leading leading() {
        return leading;
    }

    Optional<Image> image() {
        return replication.image();
    }

    /** Whether the node still has what it was elected with for the latest epoch of a history. */
    boolean reaches(Lineage lineage) {
        return image().filter(data -> data.log().nextVersion() >= lineage.firstVersionOf(lineage.epoch()))
                .isPresent();
    }

    boolean isHot() {
        return replication.isHot();
    }

    Report report() {
        return image().map(
                        data -> new Report(new Position(data.epoch(), end(data)), replication.metadataId(), mayServe()))
                .orElse(Report.EMPTY);
    }

    /** The first version that nobody else is told of: what a master writes before it serves may be taken back. */
    private long end(Image data) {
        return leading.starting()
                .map(lineage -> lineage.firstVersionOf(lineage.epoch()))
                .orElse(data.log().nextVersion());
    }

    private boolean mayServe() {
        return isHot() && (!node.isExcluded() || world.tampering().exclusionIsForgotten());
    }

    void tell() {
        node.deliver(new Event.SelfReported(report()));
    }

    // ---------------------------------------------------------------- starts and ends

    void started() {
        replication.started();
        tell();
    }

    void crashed() {
        leading.crashed();
        replication.crashed();
    }

    /** What was written lately may be gone. */
    void powerCut() {
        if (world.occurs(Fault.LOST_TAIL)) {
            image().ifPresent(data -> {
                int left = dice.between(data.synced(), data.log().size());
                if (left < data.log().size()) {
                    world.tally().count(Fault.LOST_TAIL);
                    data.log().cutTo(left);
                }
            });
        }
    }

    // ---------------------------------------------------------------- standby

    /** Every few hundredths of a second. */
    void tick() {
        image().ifPresent(data -> data.syncEvery(SYNC, time.now()));
        if (service.isRunning()) {
            tell();
            leading.lookAtStandbys();
        }
    }

    boolean stall(long nanos) {
        world.troubles().strikeLightly(node.id());
        replication.stall(nanos);
        return true;
    }

    /** The standby's mfsmaster ended. */
    boolean cool() {
        boolean wasHot = isHot();
        if (wasHot) {
            replication.standbyEnded();
            tell();
        }
        return wasHot;
    }

    /** The image is gone; only a leader can give another one. */
    boolean loseImage() {
        return strike(replication::lose);
    }

    /** The image cannot be loaded any more, but what it says can be read. */
    boolean damageImage() {
        return strike(replication::damage);
    }

    private boolean strike(Runnable how) {
        if (!node.isUp() || service.isRunning() || image().isEmpty()) {
            return false;
        }
        world.troubles().strike(node.id());
        how.run();
        tell();
        return true;
    }

    // ---------------------------------------------------------------- actions

    void execute(Action action) {
        switch (action) {
            case Action.Follow(NodeId leader, Lineage lineage) -> {
                replication.follow(leader, lineage);
                fetches++;
            }
            case Action.LoseLeader _ -> {} // It goes on following the one it had.
            case Action.FetchTail(NodeId from, Position upTo) -> fetch(from, upTo);
            default -> leading.execute(action);
        }
    }

    private void fetch(NodeId from, Position upTo) {
        boolean slow = world.occurs(Fault.SLOW_FETCH);
        if (slow) {
            world.tally().count(Fault.SLOW_FETCH);
        }
        int current = ++fetches;
        later(slow ? dice.millis(1, 1500) : dice.millis(0.5, 10), () -> {
            if (fetches == current) { // Else given up: this node follows somebody, leads, or asks somebody else.
                fetched(from, upTo);
            }
        });
    }

    private void fetched(NodeId from, Position upTo) {
        SimNode peer = world.node(from);
        Optional<Image> theirs = peer.shell().image();
        boolean available = isHot()
                && peer.isResponsive()
                && world.network().connects(node.id(), from)
                && theirs.filter(data -> peer.shell().end(data) >= upTo.version())
                        .filter(data ->
                                data.lineage().relationOf(image().orElseThrow().position())
                                        instanceof Lineage.Relation.Prefix)
                        .isPresent();
        if (!available) {
            node.deliver(new Event.TailFailed(from, "unreachable, or of another history"));
            return;
        }
        Image mine = image().orElseThrow();
        Log tail = theirs.orElseThrow().log();
        if (mine.log().nextVersion() < upTo.version()) { // Else a leader has told it more meanwhile.
            world.watch().joined(node.id(), mine.log(), from, tail);
            mine.log().extendFrom(tail, (int) upTo.version() - 1);
        }
        Lineage fetched = theirs.get().lineage().fetchedUpTo(upTo);
        if (fetched.epoch() > mine.epoch()) {
            mine.belongsTo(fetched);
        }
        world.watch().caughtUp(node);
        node.deliver(new Event.TailFetched(report()));
    }

    void abandonFetch() {
        fetches++;
    }

    /** Unless the agent ends before. */
    void later(long delay, Runnable work) {
        int incarnation = node.incarnation();
        time.in(delay, () -> {
            if (node.incarnation() == incarnation) {
                work.run();
            }
        });
    }
}
